"""Adds a block to a list, from the one line that was typed or pasted for it."""

import re
from typing import Any, get_args
from urllib.parse import parse_qsl, urlsplit

from console.document import pickers
from console.document.nodes import Node
from registry.design.record import DesignRecord, addresses, documents, labels
from registry.design.record.contracts import Contract, Method
from registry.design.record.derived_names import derive_operation_name
from registry.design.record.findings import InvalidRecord
from registry.design.writing import new_items
from registry.design.writing.defaults import MarkedRecord
from registry.design.writing.deriving import strip_base_url
from registry.formats.pasted import PastedItem, UnreadableText, curl, json_bodies
from registry.formats.pasted.note_tables import convert_cells
from registry.support.names import derive_slug

MAX_TITLE_LENGTH = 120
REQUEST_LINE = re.compile(rf"({'|'.join(get_args(Method))})\s+(\S+)(?:\s+HTTP/[\d.]+)?(?:\s+(.+))?$", re.IGNORECASE)


def add_items(marked: MarkedRecord, items: Node, text: str, slug: str) -> tuple[MarkedRecord, list[str]]:
    """Append the item, or one for each line of a list. Return the record, and remarks on what was left out.

    Raises UnreadableText or InvalidRecord.
    """
    text = text.strip()
    is_one_text = not items.block.adds_each_line or curl.is_curl(text) or text.startswith(("{", "["))
    lines = [text] if is_one_text else [line.strip() for line in text.splitlines() if line.strip()]
    if not lines:
        raise UnreadableText(f"{items.block.prompt}.")
    addresses.parse_at(items.address, [{}] * (len(items.stored) + len(lines)))
    parts = list(items.stored)
    remarks: list[str] = []
    defaults: list[str] = []
    for line in lines:
        pasted, offers = _read_item(marked.record, items, line, slug, [part.item_key for part in parts])
        if items.pattern == "events" and parts and parts[-1].name is None:
            # The template's event waits for its name.
            offers, pasted.fields = {}, documents.dump(parts.pop()) | pasted.fields
        address = addresses.join(items.address, len(parts))
        part = addresses.parse_at(address, offers | pasted.fields)
        for name in offers.keys() - pasted.fields.keys():
            defaults += addresses.iter_stated(getattr(part, name), addresses.join(address, name))
        parts.append(part)
        remarks += pasted.remarks
    record = addresses.replace(marked.record, items.address, tuple(parts))
    marked = MarkedRecord(record, marked.defaults).mark(defaults)
    if items.contract and curl.is_curl(text) and curl.uses_basic_authentication(text):
        method = items.contract["authentication"]["type"]
        if not method.is_stated or method.address in marked.defaults:
            marked = marked.offer(method.address, "basic")
            remarks.append("The command uses Basic authentication, so that is the contract's default now.")
    return marked, list(dict.fromkeys(remarks))


def _read_item(
    record: DesignRecord, items: Node, text: str, slug: str, taken: list[str | None]
) -> tuple[PastedItem, dict[str, Any]]:
    """Return what the text states, and the defaults for the rest."""
    contract = items.contract.stored if items.contract else Contract()
    match items.pattern:
        case "contracts":
            return PastedItem(new_items.start_contract(record, slug, text)), new_items.offer_for_contract(text)
        case "contracts.*.operations":
            operation = read_operation(contract, text)
            method, path = operation.fields["method"], operation.fields["path"]
            operation.fields["name"] = derive_operation_name(method, path, set(filter(None, taken)))
            return operation, new_items.offer_for_operation(contract, method)
        case "events":
            event = json_bodies.read_event(text) if text.startswith(("{", "[")) else PastedItem({"name": text})
            event.fields["name"] = new_items.choose_free_name(event.fields.get("name", "event"), taken)
            return event, new_items.offer_for_event(record)
        case "notes":
            return _read_note(text, taken), {}
    key = derive_slug(text) or text
    if items.spec.name == "environments":
        key = next(iter(pickers.find_slugs("environments", text)), key)
    if key in taken:
        raise UnreadableText(f"{text} is already listed.")
    return PastedItem({str(items.spec.inner.KEY): key}), {}


def _read_note(text: str, taken: list[str | None]) -> PastedItem:
    """The first line names the chapter. The next is the title, unless it is a whole paragraph."""
    chapter, _, typed = text.partition("\n")
    title, _, body = typed.strip().partition("\n")
    if len(title) > MAX_TITLE_LENGTH:
        title, body = "", typed
    title = new_items.choose_free_name(title.strip() or "Note", taken, " ")
    return PastedItem({"title": title, "section": chapter, "text": convert_cells(body.replace("\r\n", "\n"), "")})


def read_operation(contract: Contract, text: str) -> PastedItem:
    """Read a curl command, or a line such as `GET /refunds/{id}`, which a summary may follow."""
    if curl.is_curl(text):
        operation = curl.read_operation(text)
    elif line := REQUEST_LINE.match(text):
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
        path, remarks = strip_typed_base_path(contract, path)
        operation.remarks.extend(remarks)
    operation.fields["path"] = "/" + path.removeprefix("/")
    return operation


def strip_typed_base_path(contract: Contract, path: str) -> tuple[str, list[str]]:
    """Documentation gives paths with the base URL's /v1, which a call would then have twice."""
    short_path = _strip_base_path(contract, path)
    if short_path == path:
        return path, []
    return short_path, [f"{path.removesuffix(short_path)} was left out of the path, because the base URL has it."]


def _strip_base_path(contract: Contract, path: str) -> str:
    """A command for another host, such as localhost, still has the base URL's /v1."""
    for row in contract.base_urls:
        base_path = urlsplit(re.sub(r"^(\w+://)?[^/]*", "", row.url or "")).path.rstrip("/")
        if base_path and path.startswith(f"{base_path}/"):
            return path.removeprefix(base_path)
    return path


def describe_error(error: UnreadableText | InvalidRecord) -> str:
    if isinstance(error, UnreadableText):
        return str(error)
    problem = error.problems[0]
    name = next((step for step in reversed(problem.location) if isinstance(step, str)), "text")
    return f"{labels.format_field(name)} {problem.message}. {problem.fix}"
