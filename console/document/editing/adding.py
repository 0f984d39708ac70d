"""Adds a block to a list, from the one line that was typed or pasted for it."""

from console.document.blocks.base import ListBlock, NewLine
from console.document.nodes import Node
from registry.design.record import addresses, documents, labels
from registry.design.record.contracts import Contract
from registry.design.record.findings import InvalidRecord
from registry.design.writing.defaults import MarkedRecord
from registry.formats.pasted import UnreadableText, curl


def add_items(marked: MarkedRecord, items: Node, text: str, slug: str) -> tuple[MarkedRecord, list[str]]:
    """Append the item, or one for each line of a list. Return the record, and remarks on what was left out.

    Raises UnreadableText or InvalidRecord.
    """
    block = items.block
    assert isinstance(block, ListBlock)
    contract = items.contract.stored if items.contract else Contract()
    text = text.strip()
    is_one_text = not block.adds_each_line or curl.is_curl(text) or text.startswith(("{", "["))
    lines = [text] if is_one_text else [line.strip() for line in text.splitlines() if line.strip()]
    if not lines:
        raise UnreadableText(f"{block.prompt}.")
    addresses.parse_at(items.address, [{}] * (len(items.stored) + len(lines)))
    parts = list(items.stored)
    remarks: list[str] = []
    defaults: list[str] = []
    for line in lines:
        taken_names = [part.item_key for part in parts]
        pasted, offers = block.read_item(items, NewLine(line, marked.record, slug, contract, taken_names))
        if block.fills_unnamed_item and parts and parts[-1].name is None:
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


def describe_error(error: UnreadableText | InvalidRecord) -> str:
    if isinstance(error, UnreadableText):
        return str(error)
    problem = error.problems[0]
    name = next((step for step in reversed(problem.location) if isinstance(step, str)), "text")
    return f"{labels.format_field(name)} {problem.message}. {problem.fix}"
