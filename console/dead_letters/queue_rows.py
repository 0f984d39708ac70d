"""The table of a queue's page: one line for each message, with what tells it from the others."""

import re
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass

from console.dead_letters import statuses
from console.dead_letters.queue_cards import ReadLetters, list_shared_fields
from registry.dead_letters import duplicates, edits, lineages
from registry.dead_letters.content import business_keys, credentials, shared_values
from registry.dead_letters.content.excerpts import load_excerpts
from registry.dead_letters.content.masking import HIDDEN
from registry.dead_letters.content.visible_fields import VisibleFields
from registry.models import DeadLetter, DeadLetterSource, LetterNote, Page, PayloadEdit

MAX_DETAILS = 2
UUID = re.compile(r"([0-9a-f]{8})(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}", re.IGNORECASE)


@dataclass(frozen=True, slots=True, kw_only=True)
class Row:
    letter: DeadLetter
    key_name: str
    """The field that names the message. Empty if it has none."""
    title: str
    details: list[str]
    excerpt: str
    """The beginning of a body without fields."""
    note: str
    edit: PayloadEdit | None
    twin: duplicates.Twin | None

    @property
    def short_title(self) -> str:
        return shorten_id(self.title)

    @property
    def failure_words(self) -> str:
        return statuses.count_failures(self.letter)

    @property
    def state_words(self) -> str:
        """Empty for the usual row: a message that waits."""
        status, note = statuses.describe_state(self.letter)
        if status == "open":
            return note
        return ", ".join(filter(None, [statuses.LABELS.get(status, "").lower(), note]))


@dataclass(frozen=True, slots=True, kw_only=True)
class Table:
    rows: list[Row]
    key_name: str
    detail_names: list[str]
    has_causes: bool
    """Whether the rows differ in their cause."""
    has_states: bool
    shared_state_words: str
    """What the header says instead, if all matching messages are listed and have the same state."""
    has_excerpts: bool

    @property
    def time_name(self) -> str:
        """Where the headers don't say when a message failed, its time is that of its collection."""
        names = {"Failed" if row.letter.is_failure_time_known else "Collected" for row in self.rows}
        return names.pop() if len(names) == 1 else "Age"


def build_table(source: DeadLetterSource, page: Page[DeadLetter]) -> Table:
    letters = page.rows
    notes = lineages.load_latest_notes(letters)
    read_letters = {*letters, *(note.letter for note in notes.values())}
    fields = shared_values.read_fields(source, sorted(read_letters, key=lambda letter: letter.size))
    messages = {letter: fields[letter.pk] for letter in letters if letter.pk in fields}
    key_paths = business_keys.rank_paths(messages.values())
    has_causes = len({letter.group_id for letter in letters}) > 1
    detail_names = {} if has_causes else _choose_details(messages, key_paths)
    plain_letters = [letter for letter in letters if letter not in messages or not messages[letter].body_paths]
    excerpts = load_excerpts(source, plain_letters)
    newest_edits = {edit.letter_id: edit for edit in edits.select_newest(letters)}
    twins = duplicates.load_twins(letters)
    rows = []
    for letter in letters:
        message = messages.get(letter)
        key_name, title = "", letter.own_id or f"Message {letter.pk}"
        if message and (key_path := next(_filter_filled(message, key_paths), "")):
            key_name, title = _name_field(message, key_path), _join_values(message, key_path)
        rows.append(
            Row(
                letter=letter,
                key_name=key_name,
                title=title,
                details=[shorten_id(_join_values(message, path)) if message else "" for path in detail_names],
                excerpt=excerpts.get(letter.pk, ""),
                note=_mask_note(source, letter, notes.get(lineages.get_first_id(letter)), fields),
                edit=newest_edits.get(letter.pk),
                twin=twins.get(letter.twin_id or 0),
            )
        )
    usual_key_name = Counter(row.key_name for row in rows).most_common(1)[0][0]
    state_words = {row.state_words for row in rows}
    shares_state = len(state_words) == 1 and not page.next and not page.previous
    return Table(
        rows=rows,
        key_name=usual_key_name,
        detail_names=list(detail_names.values()),
        has_causes=has_causes,
        has_states=any(letter.twin_id for letter in letters) or (any(state_words) and not shares_state),
        shared_state_words=rows[0].state_words if shares_state else "",
        has_excerpts=any(excerpts.values()),
    )


def shorten_id(text: str) -> str:
    match = UUID.fullmatch(text)
    return f"{match[1]}…" if match else text


def _choose_details(messages: ReadLetters, key_paths: list[str]) -> dict[str, str]:
    """Return the names of fields that differ between the messages, by their paths. Those with few values come first."""
    shared_fields = list_shared_fields(messages)
    body_paths = {path for message in messages.values() for path in message.body_paths}
    varied_fields = [field for field in shared_fields if not field.is_common]
    # The headers of a framework differ by times and counts, which say nothing about the message.
    names = {field.path: field.title for field in varied_fields if field.path in body_paths or not body_paths}
    common_paths = {field.path for field in shared_fields if field.is_common}
    key_path = key_paths[0] if key_paths else ""
    for message in messages.values():
        if len(names) > MAX_DETAILS:
            break
        for path in _rank_own_paths(message, key_path):
            if path not in common_paths:
                names.setdefault(path, _name_field(message, path))
    names.pop(key_path, None)
    return dict(list(names.items())[:MAX_DETAILS])


def _rank_own_paths(message: VisibleFields, key_path: str) -> list[str]:
    """The key's siblings come first, as other fields may be an envelope's. A random ID tells a reader least."""
    key_parent = key_path.rpartition(".")[0]

    def rank(path: str) -> tuple[bool, bool]:
        return not path.startswith(key_parent), bool(UUID.fullmatch(message.values[path][0]))

    return sorted(_filter_filled(message, message.body_paths), key=rank)


def _filter_filled(message: VisibleFields, paths: list[str]) -> Iterator[str]:
    return (path for path in paths if any(map(str.strip, message.values.get(path, ()))))


def _name_field(message: VisibleFields, path: str) -> str:
    return message.names[path].removeprefix("data.")


def _join_values(message: VisibleFields, path: str) -> str:
    return ", ".join(dict.fromkeys(message.values.get(path, ())))


def _mask_note(
    source: DeadLetterSource, letter: DeadLetter, note: LetterNote | None, fields: dict[int, VisibleFields]
) -> str:
    """Return the note's text without the masked values of this failure, and of the one at which it was written."""
    if note is None:
        return ""
    text = note.text
    for key in (note.letter_id, letter.pk):
        if key in fields:
            text = fields[key].mask.redact(text)
        elif source.masked:
            return HIDDEN
    return credentials.NONE.redact(text)
