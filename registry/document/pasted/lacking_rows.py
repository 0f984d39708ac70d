"""Asks whether to remove the rows that a paste lacks. It may be a part of the table, or its new version."""

from collections.abc import Sequence
from dataclasses import dataclass

from registry.design.phrases import format_count

from . import UnreadableText
from .tables import PREFIX, Table, compute_checksum


@dataclass(frozen=True, slots=True)
class RemovalQuestion:
    message: str
    hidden_fields: dict[str, str]
    lacking_names: list[str]


class UnclearRemoval(UnreadableText):
    def __init__(self, question: RemovalQuestion) -> None:
        super().__init__(question.message)
        self.question = question


def is_removal_wanted(table: Table, names: Sequence[str]) -> bool:
    """Raises UnclearRemoval until the person has answered for exactly the rows with these names."""
    if not names:
        return False
    checksum = compute_checksum(names)
    choice = table.posted_fields.get(f"{PREFIX}lacking")
    if choice in ("keep", "remove") and table.posted_fields.get(f"{PREFIX}lacking-checksum") == checksum:
        return choice == "remove"
    hidden_fields = {**table.answers, **table.hidden_fields, f"{PREFIX}lacking-checksum": checksum}
    hidden_fields.pop(f"{PREFIX}lacking", None)
    message = f"The paste lacks {format_count(len(names), 'row')} of this table."
    raise UnclearRemoval(RemovalQuestion(message, hidden_fields, list(names)))
