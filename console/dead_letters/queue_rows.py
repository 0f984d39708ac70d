"""The rows of a queue's page: one for each message, named by what tells it apart."""

from collections.abc import Iterator
from dataclasses import dataclass

from console.dead_letters.queue_cards import list_shared_fields
from registry.dead_letters import duplicates, edits, lineages
from registry.dead_letters.content import business_keys, shared_values
from registry.dead_letters.content.excerpts import load_excerpts
from registry.dead_letters.content.masking import HIDDEN
from registry.dead_letters.content.visible_fields import VisibleFields
from registry.models import DeadLetter, DeadLetterSource, LetterNote, PayloadEdit
from registry.models.dead_letters.letters import strip_package

MAX_DETAILS = 3


@dataclass(frozen=True, slots=True, kw_only=True)
class Row:
    letter: DeadLetter
    key_name: str
    title: str
    details: list[tuple[str, str]]
    """Names and values."""
    excerpt: str
    """The beginning of a body without fields."""
    note: str
    edit: PayloadEdit | None
    twin: duplicates.Twin | None

    @property
    def error_name(self) -> str:
        return strip_package(self.letter.error_class)


def build_rows(source: DeadLetterSource, letters: list[DeadLetter]) -> list[Row]:
    notes = lineages.load_latest_notes(letters)
    read_letters = {*letters, *(note.letter for note in notes.values())}
    fields = shared_values.read_fields(source, sorted(read_letters, key=lambda letter: letter.size))
    messages = {letter: fields[letter.pk] for letter in letters if letter.pk in fields}
    key_paths = business_keys.rank_paths(messages.values())
    shared_fields = list_shared_fields(messages)
    varied_paths = [field.path for field in shared_fields if not field.is_common]
    common_paths = {field.path for field in shared_fields if field.is_common}
    titles = {field.path: field.title for field in shared_fields}
    plain_letters = [letter for letter in letters if letter not in messages or not messages[letter].body_paths]
    excerpts = load_excerpts(source, plain_letters)
    newest_edits = {edit.letter_id: edit for edit in edits.select_newest(letters)}
    twins = duplicates.load_twins(letters)
    rows = []
    for letter in letters:
        key_name, title, details = "", letter.own_id or f"Message {letter.pk}", []
        if message := messages.get(letter):
            key_path = next(_filter_filled(message, key_paths), "")
            if key_path:
                key_name, title = _describe_field(message, key_path, titles)
            paths = varied_paths or _list_own_paths(message, key_path, common_paths)
            paths = [path for path in _filter_filled(message, paths) if path != key_path]
            details = [_describe_field(message, path, titles) for path in paths[:MAX_DETAILS]]
        rows.append(
            Row(
                letter=letter,
                key_name=key_name,
                title=title,
                details=details,
                excerpt=excerpts.get(letter.pk, ""),
                note=_mask_note(source, letter, notes.get(lineages.get_first_id(letter)), fields),
                edit=newest_edits.get(letter.pk),
                twin=twins.get(letter.twin_id or 0),
            )
        )
    return rows


def _list_own_paths(message: VisibleFields, key_path: str, common_paths: set[str]) -> list[str]:
    """Return the fields that differ between messages. The key's siblings come first, as others may be an envelope's."""
    paths = [path for path in message.body_paths if path not in common_paths]
    return sorted(paths, key=lambda path: not path.startswith(key_path.rpartition(".")[0]))


def _filter_filled(message: VisibleFields, paths: list[str]) -> Iterator[str]:
    return (path for path in paths if any(map(str.strip, message.values.get(path, ()))))


def _describe_field(message: VisibleFields, path: str, titles: dict[str, str]) -> tuple[str, str]:
    return titles.get(path, message.names[path].removeprefix("data.")), ", ".join(dict.fromkeys(message.values[path]))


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
