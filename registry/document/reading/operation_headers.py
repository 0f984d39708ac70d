"""Says once which headers all operations of a contract have."""

from django.utils.html import format_html, format_html_join
from django.utils.safestring import SafeString

from registry.design.record.contracts import Contract, Header
from registry.document.nodes import Node


def list_shared(contract: Contract) -> list[Header]:
    if len(contract.operations) < 2:
        return []
    headers = [header for header in contract.operations[0].headers if header.name]
    for operation in contract.operations[1:]:
        headers = [header for header in headers if header in operation.headers]
    return headers


def describe_shared(contract: Node) -> SafeString:
    headers = list_shared(contract.stored)
    if not headers:
        return SafeString()
    return format_html("Headers in every operation: {}.", _join_names(headers))


def describe_own(operation: Node) -> SafeString:
    assert operation.contract is not None
    shared_headers = list_shared(operation.contract.stored)
    headers = [header for header in operation.stored.headers if header not in shared_headers]
    if not headers:
        return SafeString("Headers")
    return format_html("{}: {}", "Further headers" if shared_headers else "Headers", _join_names(headers))


def _join_names(headers: list[Header]) -> SafeString:
    return format_html_join(", ", "<code>{}</code>", ((header.name or "unnamed",) for header in headers))
