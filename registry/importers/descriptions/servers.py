"""Converts the servers of an OpenAPI file to base URLs."""

from collections.abc import Iterator
from typing import Any

from ..base import Path
from ..coercion import as_dict, as_list, as_text, to_line, to_url
from ..report import ImportReport
from .environments import list_named_environments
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
            address = to_line(expand_url(server), 200)
            report.note_skipped(path, f"No operation is at {address}: they have their own servers.")
        main_servers = operation_servers[0]
        operation_servers = []
    for (path, server), *_ in operation_servers:
        address = to_line(expand_url(server), 200)
        report.note_left_out(path, f"Some operations are at {address} instead: create a separate contract for them.")
    yield from read_servers(main_servers, pointer, report)


def _list_operation_servers(operations: list[Operation]) -> list[Servers]:
    """Return the distinct lists of servers that operations or their paths have."""
    by_addresses: dict[str, Servers] = {}
    for operation in operations:
        if operation.servers:
            addresses = " ".join(expand_url(server) for _, server in operation.servers)
            by_addresses.setdefault(addresses, list(operation.servers))
    return list(by_addresses.values())


def read_servers(
    servers: Servers, pointer: str, report: ImportReport, *, has_any_scheme: bool = False
) -> Iterator[dict[str, str]]:
    """Yield a base URL for each server with a complete address.

    A server only has an environment if its description or name states exactly one, and no earlier server has it.
    """
    used_names: set[str] = set()
    for path, server in servers:
        address = to_url(expand_url(server), has_any_scheme=has_any_scheme)
        if address is None:
            report.note_left_out(path, "This server has no complete URL (https://…): enter the base URLs yourself.")
            continue
        names = set(list_named_environments(f"{as_text(server.get('description'))}. {as_text(server.get('name'))}"))
        if len(names) != 1 or names <= used_names:
            yield {"url": address}
            continue
        used_names |= names
        environment = names.pop()
        report.note_taken(path, f"{pointer}.base_urls[{environment}]", f"{environment} is {to_line(address)}.")
        yield {"environment": environment, "url": address}


def expand_url(server: Any) -> str:
    """Return a server's address with the default values of its variables."""
    address = as_text(as_dict(server).get("url"))
    for name, variable in as_dict(as_dict(server).get("variables")).items():
        address = address.replace("{" + name + "}", as_text(as_dict(variable).get("default")))[:4_000]
    return address
