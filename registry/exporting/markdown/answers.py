"""Puts each answer, such as "not known", where its value would stand. An import reads their table at the end."""

import re
from collections.abc import Iterator, Sequence
from typing import Any

from registry.design.record import DesignRecord, documents, labels, pointers
from registry.design.record.answers import Answer, find_answer

from .cells import RawMarkdown, emphasize, escape_line_start, format_choice, write_heading, write_table
from .notes import BlockEnd, ChapterEnd, Piece

ANSWER_COLUMNS = ("About", "Answer")
_FITS_CODE_TYPE = re.compile(r"[\w.\[\]#-]+", re.ASCII)


class AnswerWriter:
    """Remembers which answers stand in a line or cell, so that the others can follow their blocks."""

    def __init__(self, record: DesignRecord) -> None:
        self._all = documents.end_answers(record).answers
        self._with_place = [
            answer
            for answer in self._all
            if answer.text and answer.about and documents.is_empty_place(record, answer.about)
        ]
        self._placed: set[Answer] = set()

    def fill(self, pointer: str, text: Any = None) -> Any:
        """Return the text of a value, or else the answer for it or for the block around it."""
        if text in (None, "") and (answer := find_answer(self._with_place, pointer)):
            self._placed.add(answer)
            return emphasize(answer.text)
        return text

    def fill_row(self, pointer: str, **texts_by_field: Any) -> list[Any]:
        return [self.fill(f"{pointer}.{field}", text) for field, text in texts_by_field.items()]

    def insert_remaining(self, pieces: Sequence[Piece]) -> Iterator[Piece]:
        """Add a line for each answer whose value the document leaves out while it is empty."""
        block_ends = [piece for piece in pieces if isinstance(piece, BlockEnd)]
        lines_by_end: dict[Piece, list[str]] = {}
        for answer in self._with_place:
            if answer not in self._placed:
                pointer = answer.about or ""
                label = escape_line_start(labels.format_path(pointer)).replace(":", "\\:")
                lines = lines_by_end.setdefault(_find_end(pointer, block_ends), [])
                lines.append(f"- {label}: {emphasize(answer.text)}")
        for piece in pieces:
            yield "\n".join(lines_by_end.pop(piece, ()))
            yield piece

    def write_table(self) -> Iterator[str]:
        if self._all:
            yield write_heading(2, "Answers in place of values")
            rows = [(_name_place(answer.about), format_choice(answer.kind), answer.words) for answer in self._all]
            yield write_table(ANSWER_COLUMNS, rows, optional=("In words",))


def _find_end(pointer: str, block_ends: Sequence[BlockEnd]) -> Piece:
    """Return the end of the innermost block around a place."""
    around = [end for end in block_ends if f"{pointer}.".startswith((f"{end.pointer}.", f"{end.pointer}["))]
    if around:
        return max(around, key=lambda end: len(end.pointer))
    return ChapterEnd("monitoring" if pointers.get_section(pointer) == "monitoring" else None)


def _name_place(pointer: str | None) -> str | None:
    if pointer and _FITS_CODE_TYPE.fullmatch(pointer):
        return RawMarkdown(f"{emphasize(labels.format_path(pointer))} (`{pointer}`)")
    return pointer
