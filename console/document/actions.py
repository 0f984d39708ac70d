"""The buttons of an open block. Each changes the form, which is then saved like typed text."""

from collections.abc import Callable, Set
from typing import TypeVar

from console.document import pasting, typed_values
from console.document.block_form import BlockForm
from console.document.nodes import Node
from console.document.pickers import Names
from console.forms import sealing
from registry.design.definitions import bodies, examples
from registry.design.record import documents
from registry.design.record.base import MAX_LIST_LENGTH
from registry.design.record.events import Event
from registry.design.record.findings import InvalidRecord
from registry.formats.pasted import UnreadableText, json_bodies
from registry.support.errors import Conflict

Row = TypeVar("Row")
ROW_ACTIONS = ("up", "down", "copy", "insert", "delete")


def add_row(form: BlockForm, address: str) -> None:
    node = form.find(address)
    if node is not None and node.spec.kind == "items":
        _require_room(node.children)
        form.focus = node.build_row()
        node.children.append(form.focus)


def rearrange(rows: list[Row], verb: str, index: int, build_row: Callable[[], Row]) -> int:
    """Move, add or delete a row in place. Return the position at which the user goes on."""
    if verb == "delete":
        del rows[index]
        return min(index, len(rows) - 1)
    if verb in ("copy", "insert"):
        _require_room(rows)
        rows.insert(index + 1, build_row())
        return index + 1
    target = max(index - 1, 0) if verb == "up" else min(index + 1, len(rows) - 1)
    rows.insert(target, rows.pop(index))
    return target


def _require_room(rows: list[Row]) -> None:
    if len(rows) >= MAX_LIST_LENGTH:
        raise Conflict(f"A list holds at most {MAX_LIST_LENGTH} items.", "Split the integration in two.")


def rearrange_row(form: BlockForm, verb: str, address: str) -> None:
    row = form.find(address)
    if row is None or row.index is None or row.is_block:
        return
    items = row.parent
    assert items is not None
    if verb == "delete":
        row.stored = row.collect()
        form.undo = _seal_rows(items)
        form.remarks.append(f"Deleted: {row.label}.")
    rows = list(items)
    index = rearrange(rows, verb, rows.index(row), lambda: items.build_row(row.collect() if verb == "copy" else None))
    items.set_rows(rows)
    if verb not in ("up", "down") or form.focus is None:
        form.focus = rows[index] if rows else items


def paste(form: BlockForm, address: str, text: str, names: Names, defaults: Set[str]) -> None:
    for items in form.node.walk_block():
        if start := pasting.find_start(items, address):
            sealed_rows = _seal_rows(items)
            form.focus, remarks = pasting.paste(start, text, names, defaults)
            form.remarks += remarks
            form.undo = sealed_rows if form.focus else ""
            return
    form.remarks.append("Nothing was pasted, because that table no longer exists.")


def _seal_rows(items: Node) -> str:
    return sealing.seal([items.address, documents.dump(items.collect())])


def undo(form: BlockForm, sealed: str) -> None:
    match sealing.unseal(sealed):
        case [str(address), list(rows)] if items := form.find(address):
            typed_values.fill(items, rows)
            form.focus = items


def generate(form: BlockForm, verb: str, address: str, names: Names) -> None:
    """Derive the schema from the example, or the reverse. Neither replaces what is written."""
    node = form.find(address)
    if node is None or not isinstance(node.stored, bodies.WITH_JSON):
        return
    part = node.collect()
    body = bodies.get_body(part)
    form.focus = target = node[body.schema_field if verb == "schema" else body.example_field]
    if target.is_stated:
        return
    try:
        if verb == "schema":
            text = json_bodies.infer_schema(body.example or "", is_event=isinstance(part, Event))
        else:
            text = examples.generate(part) or ""
    except (UnreadableText, InvalidRecord) as error:
        form.remarks.append(f"No schema can be derived. {error}")
        return
    if not text:
        form.remarks.append("No example can be derived. The schema has to be valid first.")
    form.added.discard(target)
    typed_values.read_text(target, text, names)
