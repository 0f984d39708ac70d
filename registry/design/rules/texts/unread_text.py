"""Notes that speak of live settings, such as the text that an import couldn't read."""

from collections.abc import Sequence

from ...record import DesignRecord, pointers
from ...unread_text import MAIN_FIELDS, Statement, list_doubts
from ..base import MergedResults, Scope, merged_rule

CODES = ("note-beside-blank", "note-contradicts")
MAX_QUOTATIONS = 3
MAX_SOURCES = 4


@merged_rule("A note about a live setting", on=DesignRecord, hints=" ".join(CODES))
def check_notes_about_settings(scope: Scope[DesignRecord]) -> MergedResults:
    """Services follow the fields, and never the notes. An import keeps the text that it can't read as a note. Up to
    version 0.5.0, it then added default settings, which may contradict that text.

    Bad: the note says “Never send a refund twice”, and max retries is blank or 3. Good: max retries is 0.

    Enter the values that the note means. Then remove its text, unless it explains them.
    """
    contracts = scope.part.contracts
    steps = pointers.list_item_steps(contracts)
    for step, doubts in zip(steps, list_doubts(scope.part, contracts), strict=True):
        for doubt in doubts:
            path = f"contracts{step}.policy.{doubt.subject}.{MAIN_FIELDS[doubt.subject]}"
            if doubt.is_blank:
                yield "note-beside-blank", path, _quote(doubt.statements), "Enter these values in their fields."
            else:
                yield "note-contradicts", path, _quote(doubt.statements), "Check that the values agree with it."


def _quote(statements: Sequence[Statement]) -> str:
    texts_by_source: dict[str, list[str]] = {}
    for statement in statements:
        texts_by_source.setdefault(statement.source, []).append(f"“{statement.text}”")
    sentences = []
    quoted_count = 0
    for source, texts in list(texts_by_source.items())[:MAX_SOURCES]:
        sentences.append(f"{source} says: {' '.join(texts[:MAX_QUOTATIONS])}")
        quoted_count += len(texts[:MAX_QUOTATIONS])
    if quoted_count < len(statements):
        sentences.append("The text says more about this.")
    return " ".join(sentences)
