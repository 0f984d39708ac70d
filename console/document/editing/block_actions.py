"""What can be said about a whole block: a paragraph beside it, the usual values, or an answer in place of it."""

from console.document.editing.workspace import Workspace
from registry.design.record import addresses
from registry.document import offers
from registry.document.inputs import typed_values
from registry.document.note_places import find_chapter
from registry.document.pasted.note_tables import convert_cells
from registry.support.errors import Conflict


def add_paragraph(work: Workspace) -> None:
    block = work.require_node(work.edit.place).find_block()
    if not work.edit.text.strip():
        return
    fields = {"about": block.pointer, "section": find_chapter(block).name, "text": convert_cells(work.edit.text, "")}
    notes = work.root["notes"]
    notes.set_rows([*notes, notes.build_row(addresses.parse_at("notes.0", fields))])


def insert_usual(work: Workspace) -> None:
    """Fill a block with the usual values. The edit's text is the checksum of the offer that was shown."""
    block = work.require_node(work.edit.place)
    offer = offers.find_offer(block, work.revision.integration.slug, work.names)
    if offer is None or not offer.offer.content or offer.checksum != work.edit.text:
        raise Conflict("The record has changed, and these values no longer fit.", "Read them again.")
    offers.insert(block, offer.offer.content)
    work.outcome.remarks.append(f"Inserted into {block.block_path}. You can undo this.")


def answer_block(work: Workspace) -> None:
    """Empty the block, and keep why. The verb is the kind of the answer."""
    block = work.require_node(work.edit.place)
    if not block.is_block or not block.is_removable:
        raise Conflict("This block can't be removed.", "")
    work.require_seen(block)
    for node in [block] if block.spec.kind == "items" else block.children:
        typed_values.fill(node, None)
        node.set_answer(None)
    block.set_answer(addresses.parse_at("answers.0", {"kind": work.edit.verb}))
    work.outcome.remarks.append(f"{block.block_path}: {block.answer_text}. Undo brings it back.")
