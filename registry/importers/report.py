"""Collects what an import took and what it left out, line by line."""

from collections import Counter
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from typing import Any

from .base import DescribedApi, Group, ImportResult, Kind, Note, Offer, Path
from .invalid_values import drop_invalid_values
from .reference.entries import Entry

MAX_NOTES = 2_000
MAX_GROUPS = 200


@dataclass(slots=True)
class ImportReport:
    """Collects the notes of an import. `line_at` returns the line of a location in the source."""

    line_at: Callable[[Path], int | None] = lambda path: None
    format_path: Callable[[Path], str] = lambda path: to_json_pointer(path)
    file_at: Callable[[Path], str] = lambda path: ""
    counts: Counter[Kind] = field(default_factory=Counter)
    understood: list[Note] = field(default_factory=list)
    left_out: list[Note] = field(default_factory=list)

    @classmethod
    def by_line(cls) -> ImportReport:
        """Return a report for locations that start with their line number: (12, "KV", "Range")."""
        return cls(
            lambda path: path[0] if path and isinstance(path[0], int) else None,
            lambda path: " › ".join(str(step)[:100] for step in path[1:]),
        )

    def note_taken(self, path: Path, target: str, text: str) -> None:
        """Report that something was imported, and where it is in the record."""
        self._add(self.understood, path, target, text, "taken")

    def note_guessed(self, path: Path, target: str, text: str) -> None:
        """Report that something was inferred that the source does not state explicitly."""
        self._add(self.understood, path, target, text, "guessed")

    def note_left_out(self, path: Path, text: str, target: str = "") -> None:
        """Report that something was not imported, and why."""
        self._add(self.left_out, path, target, text, "left")

    def note_skipped(self, path: Path, text: str) -> None:
        """Report that something was skipped because a design record does not need it."""
        self._add(self.left_out, path, "", text, "passed")

    def finish(
        self,
        format: str,  # noqa: A002
        document: dict[str, Any],
        *,
        title: str = "",
        groups: Iterable[Group] = (),
        offers: Iterable[Offer] = (),
        reference: Callable[[], Iterable[Entry]] | None = None,
        build_api: Callable[[], DescribedApi] | None = None,
    ) -> ImportResult:
        valid_document = drop_invalid_values(document, self.note_left_out)
        understood, left_out = tuple(_sort_notes(self.understood)), tuple(_sort_notes(self.left_out))
        return ImportResult(
            format,
            valid_document,
            understood,
            left_out,
            title,
            tuple(groups)[:MAX_GROUPS],
            reference,
            build_api,
            offers=tuple(offers),
        )

    def _add(self, notes: list[Note], path: Path, target: str, text: str, kind: Kind) -> None:
        self.counts[kind] += 1
        if self.counts[kind] <= MAX_NOTES:
            notes.append(Note(self.line_at(path), self.format_path(path), target, text, kind, self.file_at(path)))
        elif self.counts[kind] == MAX_NOTES + 1:
            notes.append(Note(None, "", "", f"More than {MAX_NOTES:,} notes; the rest is not listed.", kind))


def _sort_notes(notes: list[Note]) -> Iterable[Note]:
    return sorted(dict.fromkeys(notes), key=lambda note: (note.file, note.line is None, note.line or 0))


def to_json_pointer(path: Path) -> str:
    """Return a location as a JSON pointer: `/paths/~1pets/get`."""
    return "".join("/" + str(step).replace("~", "~0").replace("/", "~1") for step in path)
