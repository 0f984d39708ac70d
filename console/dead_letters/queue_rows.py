"""The rows of a queue's page: one for each message, named by what tells it apart."""

import re
from collections.abc import Collection
from dataclasses import dataclass

from registry.dead_letters import duplicates, edits, lineages
from registry.dead_letters.content import shared_values
from registry.dead_letters.content.excerpts import load_excerpts
from registry.dead_letters.content.masking import HIDDEN
from registry.dead_letters.content.visible_fields import VisibleFields
from registry.models import DeadLetter, DeadLetterSource, LetterNote, PayloadEdit

MAX_DETAILS = 3
ID_NAME = re.compile(r"(?:(?:^|[._-])(?i:id|no|number|key|ref|reference)|Id|ID|No|Number|Key|Ref|Reference)$")


@dataclass(frozen=True, slots=True, kw_only=True)
class Row:
    letter: DeadLetter
    title: str
    details: str
    note: str
    edit: PayloadEdit | None
    twin: duplicates.Twin | None


def build_rows(source: DeadLetterSource, letters: list[DeadLetter], detail_paths: list[str]) -> list[Row]:
    notes = lineages.load_latest_notes(letters)
    read_letters = {*letters, *(note.letter for note in notes.values())}
    fields = shared_values.read_fields(source, sorted(read_letters, key=lambda letter: letter.size))
    id_paths = _rank_id_paths(fields.values())
    names = {letter.pk: _list_values(fields.get(letter.pk), id_paths) for letter in letters}
    details = {letter.pk: _list_values(fields.get(letter.pk), detail_paths) for letter in letters}
    excerpts = load_excerpts(source, [letter for letter in letters if not (names[letter.pk] and details[letter.pk])])
    newest_edits = {edit.letter_id: edit for edit in edits.select_newest(letters)}
    twins = duplicates.load_twins(letters)
    return [
        Row(
            letter=letter,
            title=next(iter(names[letter.pk]), letter.own_id or f"Message {letter.pk}"),
            details=excerpts.get(letter.pk) or ", ".join(details[letter.pk][:MAX_DETAILS]),
            note=_mask_note(source, letter, notes.get(lineages.get_first_id(letter)), fields),
            edit=newest_edits.get(letter.pk),
            twin=twins.get(letter.twin_id or 0),
        )
        for letter in letters
    ]


def _rank_id_paths(messages: Collection[VisibleFields]) -> list[str]:
    """Return the fields that are named like an ID, the one with the most different values first."""
    values: dict[str, set[str]] = {}
    for message in messages:
        for path in message.body_paths:
            if len(message.values[path]) == 1 and ID_NAME.search(message.names[path]):
                values.setdefault(path, set()).update(message.values[path])
    return sorted(values, key=lambda path: -len(values[path]))


def _list_values(message: VisibleFields | None, paths: list[str]) -> list[str]:
    if message is None:
        return []
    texts = [message.values[path][0] for path in paths if message.values.get(path)]
    return [text for text in texts if text.strip()]


def _mask_note(
    source: DeadLetterSource, letter: DeadLetter, note: LetterNote | None, fields: dict[int, VisibleFields]
) -> str:
    """A note may quote a masked value of the failure at which it was written."""
    if note is None:
        return ""
    text = note.text
    for key in (note.letter_id, letter.pk):
        if key in fields:
            text = fields[key].mask.redact(text)
        elif source.masked:
            return HIDDEN
    return text
