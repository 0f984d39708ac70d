"""The values that a record states in words, for pages that draw or add up the other values."""

from registry.design.record import DesignRecord
from registry.design.record.documents import end_answers
from registry.document.blocks.listing import build_tree


def list_signed_words(record: DesignRecord, within: str = "") -> list[tuple[str, str]]:
    """Return the name of each such place below the pointer `within`, with its words."""
    root, pairs = build_tree(record), []
    for answer in end_answers(record).answers:
        if answer.words and answer.about and answer.about.startswith(within):
            pairs.append((root.name_pointer(answer.about), answer.text))
    return pairs
