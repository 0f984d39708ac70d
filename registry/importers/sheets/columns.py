"""Decides what each column of a sheet contains, by an answer or by its heading."""

from collections import defaultdict
from collections.abc import Sequence
from dataclasses import dataclass

from ..coercion import to_line
from .assignments import COLUMN, KEEP, SKIP, STATUS
from .editors import PREFIX
from .headings import Heading, split_heading
from .model import FilePosition, SheetContents, normalize_name
from .spellings import FIELD_NAMES, STATUS_HEADINGS, identify_column

COMMON_COLUMNS = ("name", "id", "description")
SYSTEM_COLUMNS = (*COMMON_COLUMNS, "system", "team", "contact")
INTEGRATION_COLUMNS = (*COMMON_COLUMNS, "integration", "protocol", "type", "criticality", "project", "topic", STATUS)
CUSTOM_PREFIX = "cf_"
NOTE = "note:"
PAIRS = (("consumer", "provider"), ("source", "target"))
SIDES = (*PAIRS[0], *PAIRS[1])
HEADER_FIX = "Name the columns Consumer and Provider, or Source and Target. For a list of systems, name one System."


@dataclass(frozen=True, slots=True)
class Column:
    index: int
    heading: Heading
    scope: str
    """Its name in the keys of questions."""


def map_columns(
    header: list[str], names: list[str], rows: Sequence[list[str]], place: FilePosition, contents: SheetContents
) -> dict[str, Column]:
    """Return the column of each meaning. A column for the note has NOTE, its position and its heading as meaning.

    `names` are the cells of the table's first row, so that a column keeps its answer if that row turns out to be data.
    """
    options = {KEEP: "Keep as a note", SKIP: "Leave out"}
    options |= _label((*SIDES, *(f"{side} team" for side in SIDES), *INTEGRATION_COLUMNS), "integration", contents)
    options |= _label(SYSTEM_COLUMNS, "system", contents)
    questions = {}
    for index, meaning in enumerate(read_meanings(header, contents)):
        if not header[index]:
            continue
        scope = contents.assignments.name_scope("".join(names[index : index + 1]) or header[index])
        cells = [row[index] for row in rows if index < len(row)]
        question = contents.assignments.ask(COLUMN, header[index], options, cells, default=meaning, scope=scope)
        questions[Column(index, split_heading(header[index]), scope)] = question
    supported = _list_supported([question.answer for question in questions.values()], contents)
    if not supported:
        contents.note(place, "Choose the columns for Consumer and Provider, for Source and Target, or for System.")
        return {}
    columns: dict[str, Column] = {}
    for column, question in questions.items():
        meaning = question.answer
        if meaning in supported and meaning not in columns:
            columns[meaning] = column
        elif meaning != SKIP:
            if meaning != KEEP:
                question.obstacle = _explain_misfit(meaning, columns, supported)
            columns[f"{NOTE}{column.index}:{column.heading.text}"] = column
    return columns


def _explain_misfit(meaning: str, columns: dict[str, Column], supported: dict[str, str]) -> str:
    if meaning in columns:
        return f"the column “{to_line(columns[meaning].heading.text, 60)}” has this meaning already."
    if "system" in supported:
        return "this is for integrations, and the table lists systems."
    first, second = PAIRS[0] if "consumer" in supported else PAIRS[1]
    if meaning in SIDES:
        return f"the table has its two sides already, as {first} and {second}."
    if meaning.endswith("team"):
        return f"choose {supported[f'{first} team']} or {supported[f'{second} team']}."
    return "this is for a list of systems, and the table lists integrations."


def _list_supported(meanings: Sequence[str], contents: SheetContents) -> dict[str, str]:
    """Return the meanings that fit this kind of table with their labels, or nothing if its kind is unknown."""
    for pair in PAIRS:
        if set(pair) <= set(meanings):
            teams = [f"{side} team" for side in (*pair, *PAIRS[0])]
            return _label((*pair, *teams, *INTEGRATION_COLUMNS), "integration", contents)
    if "system" in meanings or ("name" in meanings and {"protocol", *SIDES}.isdisjoint(meanings)):
        return _label(SYSTEM_COLUMNS, "system", contents)
    return {}


def _label(meanings: Sequence[str], subject: str, contents: SheetContents) -> dict[str, str]:
    labels = {meaning: meaning.capitalize().replace("Id", "ID") for meaning in meanings}
    for definition in contents.custom_fields.get(subject, ()):
        labels[CUSTOM_PREFIX + definition.slug] = f"Custom field: {definition.name}"
    if subject == "integration":
        labels |= {meaning: field.label for meaning, field in contents.editor.fields.items()}
    return labels


def read_meanings(header: list[str], contents: SheetContents) -> list[str]:
    names = list(map(identify_column, header))
    supported = _list_supported(names, contents)
    custom_columns = {}
    for definition in contents.custom_fields.get("system" if "system" in supported else "integration", ()):
        for spelling in (definition.name, definition.slug, CUSTOM_PREFIX + definition.slug):
            custom_columns[normalize_name(spelling)] = CUSTOM_PREFIX + definition.slug
    field_columns = {} if "system" in supported else _index_fields(contents)
    meanings: list[str] = []
    for name, heading in zip(names, map(split_heading, header), strict=True):
        if name and (name in supported or not supported) and (name in SIDES or name not in meanings):
            meanings.append(name)
        elif custom_column := custom_columns.get(normalize_name(heading.text)):
            meanings.append(custom_column)
        elif normalize_name(heading.text) in STATUS_HEADINGS and STATUS in supported and STATUS not in meanings:
            meanings.append(STATUS)
        else:
            meaning = _find_field(heading, field_columns, contents)
            meanings.append(KEEP if name or meaning in meanings else meaning)
    return meanings


def _find_field(heading: Heading, field_columns: dict[str, str], contents: SheetContents) -> str:
    """`Read timeout (s)` names a field, but `Read timeout (staging)` doesn't."""
    meaning = field_columns.get(normalize_name(heading.label))
    if meaning and contents.editor.fields[meaning].takes_unit(heading.unit):
        return meaning
    return field_columns.get(normalize_name(heading.text), KEEP)


def _index_fields(contents: SheetContents) -> dict[str, str]:
    """Return the meaning of each label or name that only one field has.

    A row describes the whole integration, so a contract's exception to a service level doesn't compete with it.
    """
    meanings = defaultdict(set)
    for meaning, field in contents.editor.fields.items():
        if field.is_in_contract and f"{PREFIX}sla.{field.spec.name}" in contents.editor.fields:
            continue
        for spelling in (field.label, field.spec.name, *FIELD_NAMES.get(field.spec.name, ())):
            meanings[normalize_name(spelling)].add(meaning)
    return {spelling: candidates.pop() for spelling, candidates in meanings.items() if len(candidates) == 1}
