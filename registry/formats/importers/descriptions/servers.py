"""Converts the servers of an OpenAPI file to base URLs, one for each environment."""

from collections.abc import Iterator
from typing import Any

from ..base import Path
from ..coercion import as_dict, as_list, as_text, make_unique, to_line, to_url
from ..report import ImportReport
from .environments import guess_environment
from .paths import Operation

Servers = list[tuple[Path, Any]]
"""Servers with their locations."""


def read_base_urls(
    value: dict[str, Any], operations: list[Operation], pointer: str, report: ImportReport
) -> Iterator[dict[str, str]]:
    """Return the servers of the whole file, or those that all its operations use instead. Others are reported."""
    main_servers: Servers = [(("servers", index), server) for index, server in enumerate(as_list(value.get("servers")))]
    operation_servers = _list_operation_servers(operations)
    if len(operation_servers) == 1 and all(operation.servers for operation in operations):
        for path, server in main_servers:
            report.note_skipped(
                path, f"No operation is at {to_line(_expand_url(server), 200)}: they have their own servers."
            )
        main_servers = operation_servers[0]
        operation_servers = []
    for servers in operation_servers:
        path, first = servers[0]
        note = (
            f"Some operations are at {to_line(_expand_url(first), 200)} instead: create a separate contract for them."
        )
        report.note_left_out(path, note)
    yield from _read_servers(main_servers, pointer, report)


def _list_operation_servers(operations: list[Operation]) -> list[Servers]:
    """Return the distinct lists of servers that operations or their paths have."""
    by_addresses: dict[str, Servers] = {}
    for operation in operations:
        if operation.servers:
            by_addresses.setdefault(
                " ".join(_expand_url(server) for _, server in operation.servers), list(operation.servers)
            )
    return list(by_addresses.values())


def _read_servers(servers: Servers, pointer: str, report: ImportReport) -> Iterator[dict[str, str]]:
    used_names: set[str] = set()
    for path, server in servers:
        address = to_url(_expand_url(server))
        if address is None:
            report.note_left_out(path, "This server has no complete URL (https://…): enter the base URLs yourself.")
            continue
        base_name, is_named = guess_environment(
            address, as_text(server.get("description")), as_text(server.get("name"))
        )
        environment = make_unique(base_name, used_names)
        reason = "by description and address" if is_named else "as nothing names another environment"
        report.note_guessed(
            path, f"{pointer}.base_urls[{environment}]", f"{environment} is {to_line(address)}, {reason}."
        )
        yield {"environment": environment, "url": address}


def _expand_url(server: Any) -> str:
    """Return a server's address with the default values of its variables."""
    address = as_text(as_dict(server).get("url"))
    for name, variable in as_dict(as_dict(server).get("variables")).items():
        address = address.replace("{" + name + "}", as_text(as_dict(variable).get("default")))[:4_000]
    return address
