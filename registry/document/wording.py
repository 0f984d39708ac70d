"""A value in the document's words."""

import re

from registry.catalog.catalog_names import MODELS
from registry.design.diff.matching import find_shared_keys
from registry.design.fields.specs import Spec
from registry.design.phrases import join_words
from registry.design.record.contracts import Contract
from registry.design.record.policy import CircuitBreaker
from registry.design.record.repeats import is_safe_by_nature
from registry.design.record.retried_failures import find_retried, name_statuses
from registry.document.nodes import Node
from registry.document.pickers import Names


def format_value(node: Node, names: Names) -> str:
    """Return a value as plain text with its unit, or "" if it isn't stated."""
    if node.stored and node.spec.name == "about":
        return node.name_pointer(node.stored)
    if node.spec.name == "graphql_type":
        return node.stored or ""
    is_by_nature = node.spec.name == "idempotent_by_nature" and node.stored
    if is_by_nature and node.parent and is_safe_by_nature(node.parent.stored):
        return "by its nature"
    if node.stored and node.spec.suggestions in MODELS:
        return node.spec.format_value(node.stored, names.get_by_slug(node.spec.suggestions))
    return _format_unbroken(node.spec, node.stored)


def choose_contract_verb(contract: Contract) -> str:
    """Return the words between the consumer and the provider."""
    if contract.protocol == "file":
        verbs = {"consumer": "uploads files to", "provider": "receives files from"}
        return verbs.get(contract.definition.written_by or "", "exchanges files with")
    if contract.traits.is_transfer:
        return "connects to"
    return "reads from" if contract.protocol == "amqp" else "calls"


def format_contract_title(contract: Node, names: Names) -> str:
    """Say who calls whom, for a contract of which only the heading is drawn."""
    consumer, provider = (format_value(contract[role], names) for role in ("consumer", "provider"))
    return f"{consumer} {choose_contract_verb(contract.stored)} {provider}" if consumer and provider else "Contract"


def explain_errors(contract: Contract) -> list[str]:
    """Say which rows of the error table the SDKs don't follow."""
    if not contract.traits.is_call:
        return []
    shared_statuses = find_shared_keys(contract.errors) - {None}
    applied = [row for row in contract.applied_errors if row.status in shared_statuses]
    if contract.is_graphql:
        applied = [row for row in applied if row.list_error_statuses()]
    sentences = []
    if applied:
        rows = join_words([f"{row.code or 'the one without a code'} for {row.status}" for row in applied])
        opening = "" if contract.is_graphql else "Codes are for readers. "
        sentences.append(f"{opening}For each status, services get the row that repeats least: {rows}.")
    for row in applied:
        if row not in contract.errors:
            sentences.append(
                f"Not every {row.status} is a duplicate, so they are told to escalate instead of skipping it."
            )
    fails_fast = any(row.action == "fail_fast" for row in contract.applied_errors)
    if fails_fast and contract.policy.circuit_breaker == CircuitBreaker():
        sentences.append("Failing fast needs a signed breaker.")
    if any(row.covers(200) for row in contract.errors):
        sentences.append("The SDKs never retry an answer with status 200. Your own code has to act on its errors.")
    return sentences


def format_applied_statuses(retry: Node) -> str:
    """Return what the SDKs retry if that isn't the list, as with gRPC, or if the error table overrules it."""
    contract = retry.contract and retry.contract.stored
    if not (contract and contract.traits.is_call):
        return ""
    statuses = find_retried(contract, retry.stored).statuses
    if contract.traits.is_http and statuses == set(retry.stored.retry_on_statuses):
        return ""
    return join_words(name_statuses(contract, statuses)) or ("no status" if retry.stored.retry_on_statuses else "")


def retries_nothing(retry: Node) -> bool:
    contract = retry.contract and retry.contract.stored
    return bool(contract and contract.traits.is_call and find_retried(contract, retry.stored).is_empty)


def format_waits(retry: Node) -> str:
    return _format_unbroken(retry["delays_ms"].spec, retry.stored.waits_ms())


def has_jitter(retry: Node) -> bool:
    """Where a call's jitter isn't stated, the SDKs use full jitter."""
    if retry.stored.jitter is None:
        return bool(retry.contract and retry.contract.stored.traits.is_call)
    return bool(retry.stored.jitter != "none")


def format_applied_waits(retry: Node) -> str:
    """Return the waits if they aren't the listed delays, as with fewer retries than delays."""
    if retry["delays_ms"].is_stated and retry.stored.delays_ms != retry.stored.waits_ms():
        return format_waits(retry)
    return ""


def _format_unbroken(spec: Spec, stored: object) -> str:
    """A line doesn't break between a number and its unit."""
    text = spec.format_value(stored)
    if spec.quantity and not spec.is_duration:
        return re.sub(r"(?<=\d) ", "\N{NO-BREAK SPACE}", text)
    return text
