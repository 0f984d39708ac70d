"""Words what the import of a sheet leaves out, and what someone should check."""

from collections import defaultdict
from collections.abc import Iterable, Mapping
from dataclasses import dataclass

from registry.design.phrases import format_count, join_first, keep_first
from registry.importers.coercion import to_line
from registry.importers.sheets import SheetContents
from registry.importers.sheets.assignments import (
    CALLER,
    COLUMN,
    ENDED,
    ENVIRONMENT,
    FIRST_ROW,
    KEEP,
    NOT_RUNNING,
    STATUS,
    TAKE,
    VALUES,
    WORDS,
    Question,
)
from registry.importers.sheets.model import FilePosition

MAX_PLACES = 3


@dataclass(frozen=True, slots=True)
class LeftOut:
    text: str
    question: str
    """The key of the question whose answer would change it, or ""."""


def list_left_out(contents: SheetContents) -> list[LeftOut]:
    """Settings come first. Whole columns come last, because a sheet usually has some that no field is meant for."""
    questions = contents.assignments.questions.values()
    return [
        *_list_losses(question for question in questions if question.subject == WORDS),
        *_list_losses(question for question in questions if question.subject not in (WORDS, COLUMN)),
        *_list_unread_cells(contents),
        *_list_losses(question for question in questions if question.subject == COLUMN),
    ]


def _list_losses(questions: Iterable[Question]) -> list[LeftOut]:
    return [LeftOut(text, question.key) for question in questions if (text := _describe_loss(question))]


def _list_unread_cells(contents: SheetContents) -> list[LeftOut]:
    places = defaultdict(list)
    for cell in contents.unread_cells:
        places[cell.heading, cell.reason, cell.question].append(cell.place)
    left_out = []
    for (heading, reason, key), cell_places in places.items():
        cells = format_count(len(cell_places), "cell")
        text = f"Kept as a note: {cells} of “{to_line(heading, 60)}” ({_format_places(cell_places)}). {reason}"
        left_out.append(LeftOut(text, key))
    return left_out


def _describe_loss(question: Question) -> str:
    name = to_line(question.text, 60)
    rows = format_count(question.count, "row")
    if question.subject == COLUMN and (question.answer == KEEP or question.obstacle):
        return f"Kept as a note: the column “{name}”."
    if question.subject == WORDS and question.answer != TAKE:
        return f"Kept as text: {format_count(question.count, 'setting')} that the words in “{name}” may limit."
    if question.subject == STATUS and question.answer == ENDED:
        return f"Not created: {rows} with the status “{name}”."
    if question.subject == ENVIRONMENT and question.answer == NOT_RUNNING:
        return f"Left as planned: {format_count(question.count, 'integration')} under “{name}”."
    if question.answer:
        return ""
    if question.subject == FIRST_ROW:
        return f"Not imported: the table at {name}, whose first row may be a header or data."
    if question.subject == CALLER:
        return f"Left empty: the sides and contracts of {rows} with {name}, because it isn't known who calls."
    if question.subject in VALUES and name:
        return f"Left empty: the {question.subject} of {rows}, because “{name}” isn't known."
    if question.subject in VALUES:
        return f"Left empty: the sides of {rows} without a protocol."
    return ""


def list_notes(contents: SheetContents, owners: Mapping[str, str | None]) -> list[str]:
    """`owners` has the team of each existing system."""
    notes = [f"{text} ({_format_places(places)})" for text, places in contents.notes.items()]
    slugs = []
    for slug, system in contents.systems.items():
        if slug in owners and system.get("team") not in (None, "", owners[slug]):
            slugs.append(slug)
    if slugs:
        names = join_first(slugs, MAX_PLACES)
        notes.insert(
            0, f"The file names another team for {names}. An import doesn't change existing systems: edit them."
        )
    return notes


def _format_places(repeated_places: Iterable[FilePosition]) -> str:
    places = [str(place) for place in dict.fromkeys(repeated_places)]
    return "; ".join(keep_first(places, MAX_PLACES, "and {} more"))
