"""Adds a block to a list, from the one line that was typed or pasted for it."""

from registry.design.record import DesignRecord, addresses
from registry.design.record.contracts import Contract
from registry.document.blocks.lists import ListBlock, NewLine
from registry.document.blocks.operations import OperationList
from registry.document.inputs import graphql_queries
from registry.document.nodes import Node
from registry.document.pasted import UnreadableText, curl


def add_items(record: DesignRecord, items: Node, text: str, slug: str) -> tuple[DesignRecord, list[str]]:
    """Append the item, or one for each line of a list. Return the record, and remarks on what was left out.

    Raises UnreadableText or InvalidRecord.
    """
    block = items.block
    assert isinstance(block, ListBlock)
    contract = items.contract.stored if items.contract else Contract()
    text = text.strip()
    is_one_text = not block.adds_each_line or curl.is_curl(text) or text.startswith(("{", "["))
    lines = [text] if is_one_text else [line.strip() for line in text.splitlines() if line.strip()]
    remarks: list[str] = []
    if items.contract and contract.protocol == "graphql" and isinstance(block, OperationList) and "{" in text:
        definition = items.contract["definition"]["graphql"]
        queries = graphql_queries.read_queries(text, definition.stored or "")
        lines, remarks = queries.lines, [queries.remark] if queries.remark else []
        if queries.definition:
            record = addresses.replace(
                record, definition.address, addresses.parse_at(definition.address, queries.definition)
            )
    if not lines:
        raise UnreadableText(f"{block.prompt}.")
    # This only raises if the list would get too long.
    addresses.parse_at(items.address, [{}] * (len(items.stored) + len(lines)))
    parts = list(items.stored)
    for line in lines:
        taken_names = [part.item_key for part in parts]
        pasted = block.read_item(items, NewLine(line, record, slug, contract, taken_names))
        parts.append(addresses.parse_at(addresses.join(items.address, len(parts)), pasted.fields))
        remarks += pasted.remarks
    record = addresses.replace(record, items.address, tuple(parts))
    if items.contract and curl.is_curl(text) and curl.uses_basic_authentication(text):
        method = items.contract["authentication"]["type"]
        if not method.is_stated:
            record = addresses.replace(record, method.address, "basic")
            remarks.append("The command uses Basic authentication, so the contract says that now.")
    return record, list(dict.fromkeys(remarks))
