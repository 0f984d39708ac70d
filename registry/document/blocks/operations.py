"""Operations, which are typed as a request line or pasted as a curl command."""

import re
from typing import Any, get_args
from urllib.parse import parse_qsl, urlsplit

from registry.design.definitions import graphql_operations, proto
from registry.design.record import DesignRecord, addresses, documents
from registry.design.record.base import MAX_LIST_LENGTH
from registry.design.record.contracts import Contract, Method, Operation
from registry.design.record.derived_names import derive_operation_name
from registry.design.record.findings import InvalidRecord, Problem
from registry.design.writing import grpc
from registry.design.writing.deriving import strip_base_url
from registry.document.blocks.lists import ListBlock, NewLine
from registry.document.inputs import typed_values
from registry.document.nodes import Block, Node
from registry.document.pasted import PastedItem, UnreadableText, curl
from registry.document.pickers import Names
from registry.importers.coercion import make_unique

_REQUEST_LINE = re.compile(rf"({'|'.join(get_args(Method))})\s+(\S+)(?:\s+HTTP/[\d.]+)?(?:\s+(.+))?$", re.IGNORECASE)
_GRAPHQL_LINE = re.compile(r"(?:(query|mutation|subscription)\s+)?([a-z_]\w*)", re.IGNORECASE | re.ASCII)


class OperationList(ListBlock):
    def write_prompt(self, node: Node) -> str:
        if node.contract and node.contract.stored.protocol == "grpc":
            return "Type a method, such as shop.Stock/Reserve"
        if node.contract and node.contract.stored.protocol == "graphql":
            return "Paste a query, or type one, such as query search"
        return self.prompt

    def read_item(self, items: Node, line: NewLine) -> PastedItem:
        if line.contract.protocol == "graphql":
            return _read_graphql_operation(line)
        if line.contract.protocol == "grpc":
            grpc_method = grpc.build_operation(line.text, line.taken_names)
            if grpc_method is None:
                raise UnreadableText("Type the service with its package, and the method, such as shop.Stock/Reserve.")
            return PastedItem(documents.dump(grpc_method))
        operation = _read_operation(line.contract, line.text)
        method, path = operation.fields["method"], operation.fields["path"]
        operation.fields["name"] = derive_operation_name(method, path, set(filter(None, line.taken_names)))
        return operation


class OperationBlock(Block):
    line_template = "operation_line"
    buttons_template = "document/blocks/operation_buttons.html"

    def name_item(self, node: Node) -> str:
        if title := find_graphql_names(node).graphql_title:
            return title
        if node.stored.path:
            return f"{node.stored.method or ''} {node.stored.path}".strip()
        return super().name_item(node)

    def write_title(self, node: Node) -> str:
        return self.name_item(node)

    def summarize(self, node: Node) -> str:
        if node.stored.deprecation.is_stated:
            return f"Deprecated. {super().summarize(node)}"
        return super().summarize(node)

    def list_showing_blocks(self, node: Node, changed_id: str) -> list[Node]:
        """Redraw all operations after a header has changed, because each only lists the headers that aren't shared."""
        if node.parent and ".headers." in changed_id:
            return node.parent.children
        if node.contract and node.contract.stored.protocol == "graphql":
            return [node, *_list_graphql_settings(node.contract)]
        return [node]

    def complete(self, node: Node, record: DesignRecord, names: Names) -> list[str]:
        return _read_request_line(node)


class DefinitionBlock(Block):
    question_template = "document/blocks/timing_questions.html"

    def list_showing_blocks(self, node: Node, changed_id: str) -> list[Node]:
        if node.contract and changed_id.endswith(".graphql"):
            return [node, *node.contract["operations"], *_list_graphql_settings(node.contract)]
        return [node]

    def complete(self, node: Node, record: DesignRecord, names: Names) -> list[str]:
        """The methods of a .proto are the contract's operations. One that the author has deleted stays deleted."""
        assert node.contract
        paths = proto.read_methods(node["proto"].stored)
        if paths is None or node["proto"].stored == node.stored.proto:
            return []
        old_paths = proto.read_methods(node.stored.proto) or {}
        operations = node.contract["operations"]
        used_names = {settings.operation for settings in node.contract.stored.policy.operations}
        rows = []
        for row in operations:
            is_bare = row.stored == Operation(name=row.stored.name, path=row.stored.path)
            if row.stored.path in paths or row.stored.name in used_names or not is_bare:
                rows.append(row)
        known_paths = {*old_paths, *(row.stored.path for row in rows)}
        for path in paths:
            operation = grpc.build_operation(path, [row.stored.name for row in rows])
            if operation and path not in known_paths and len(rows) < MAX_LIST_LENGTH:
                rows.append(operations.build_row(operation))
        operations.set_rows(rows)
        return []


def _list_graphql_settings(contract: Node) -> list[Node]:
    """Return the blocks that depend on the types and real names of operations."""
    return [contract, contract["policy"]["retry"], *contract["policy"]["operations"]]


def find_graphql_names(node: Node) -> Operation:
    """Return what is known of the GraphQL operation that a block describes, or has the settings of."""
    if node.contract is None or node.contract.stored.protocol != "graphql":
        return Operation()
    contract = (node.contract.earlier_self if node.change == "removed" else node.contract).stored
    if isinstance(node.stored, Operation):
        return graphql_operations.complete_operation(contract, node.stored)
    return graphql_operations.find_graphql_operation(contract, node.stored.operation) or Operation()


def _read_graphql_operation(line: NewLine) -> PastedItem:
    """Read a line such as `query search`. The type may be left out if the definition has it."""
    advice = "Type query, mutation or subscription, and then the name, such as query search."
    typed = _GRAPHQL_LINE.fullmatch(line.text)
    if typed is None:
        raise UnreadableText(advice)
    types = [typed[1].lower()] if typed[1] else graphql_operations.list_source_types(line.contract, typed[2])
    if len(types) != 1:
        raise UnreadableText(advice)
    title = f"{types[0]} {typed[2]}"
    operations = graphql_operations.list_graphql_operations(line.contract)
    names = {operation.graphql_title: operation.name for operation in operations}
    if title in names and names[title] in line.taken_names:
        raise UnreadableText(f"{title} is already listed.")
    name = names.get(title) or graphql_operations.derive_name(typed[2]) or types[0]
    name = make_unique(name, set(filter(None, line.taken_names)))
    return PastedItem({"name": name, "graphql_type": types[0], "operation_id": typed[2]})


def _read_request_line(operation: Node) -> list[str]:
    """Fill an operation from a request line or curl command in its path, or shorten the path. Return remarks."""
    path = operation["path"]
    text = (path.typed or "").strip()
    if not text or text == operation.stored.path or operation.contract is None:
        return []
    contract = operation.contract.stored
    if not curl.is_curl(text) and not _REQUEST_LINE.match(text):
        if path.stored and path.stored.startswith("/"):
            path.stored, remarks = _strip_typed_base_path(contract, path.stored)
            return remarks
        path.stored = path.stored and strip_base_url(contract, path.stored)
        return []
    try:
        pasted = _read_operation(contract, text)
        addresses.parse_at(operation.address, pasted.fields)
    except (UnreadableText, InvalidRecord) as error:
        path.stored, path.problem = (
            operation.stored.path,
            Problem("", "can't be read", typed_values.describe_error(error)),
        )
        return []
    replaced: dict[str, Any] = {}
    if curl.is_curl(text):
        replaced = dict.fromkeys(("request_example", "request_media_type"))
    for name, plain in (replaced | pasted.fields).items():
        typed_values.fill(operation[name], plain)
    return pasted.remarks


def _read_operation(contract: Contract, text: str) -> PastedItem:
    """Read a curl command, or a line such as `GET /refunds/{id}`, which a summary may follow."""
    if curl.is_curl(text):
        operation = curl.read_operation(text)
    elif line := _REQUEST_LINE.match(text):
        path, _, query = line[2].partition("?")
        operation = PastedItem({"method": line[1].upper(), "path": path})
        if names := dict(parse_qsl(query, keep_blank_values=True)):
            operation.fields["parameters"] = [{"name": name, "location": "query"} for name in names]
        if line[3]:
            operation.fields["summary"] = line[3]
    else:
        raise UnreadableText("Begin with the method, such as GET /refunds/{refundId}, or paste a curl command.")
    path = strip_base_url(contract, operation.fields["path"])
    if origin := re.match(r"(\w+://)(?:[^/]*@)?([^/]*)", path):
        operation.remarks.append(f"{origin[1]}{origin[2]} was left out. The contract's base URLs say where calls go.")
        path = _strip_base_path(contract, path[origin.end() :])
    elif path == operation.fields["path"]:
        path, remarks = _strip_typed_base_path(contract, path)
        operation.remarks.extend(remarks)
    operation.fields["path"] = "/" + path.removeprefix("/")
    return operation


def _strip_typed_base_path(contract: Contract, path: str) -> tuple[str, list[str]]:
    """Return the path without that of a base URL, and a remark.

    Documentation gives paths with the base URL's /v1, which a call would then have twice.
    """
    short_path = _strip_base_path(contract, path)
    if short_path == path:
        return path, []
    return short_path, [f"{path.removesuffix(short_path)} was left out of the path, because the base URL has it."]


def _strip_base_path(contract: Contract, path: str) -> str:
    """Remove a base URL's path from the start.

    A command for another host, such as localhost, still has the base URL's /v1.
    """
    for row in contract.base_urls:
        base_path = urlsplit(re.sub(r"^(\w+://)?[^/]*", "", row.url or "")).path.rstrip("/")
        if base_path and path.startswith(f"{base_path}/"):
            return path.removeprefix(base_path)
    return path
