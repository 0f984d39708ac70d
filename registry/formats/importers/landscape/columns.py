"""Decides what each column of a sheet contains: by a person's answer, by its heading, or by its cells."""

from collections import defaultdict
from collections.abc import Sequence

from ..coercion import to_line
from .assignments import COLUMN
from .model import FilePosition, Landscape, normalize_name
from .spellings import identify_column, mentions_protocol

COMMON_COLUMNS = ("name", "id", "description")
SYSTEM_COLUMNS = (*COMMON_COLUMNS, "system", "team", "contact")
INTEGRATION_COLUMNS = (*COMMON_COLUMNS, "integration", "protocol", "type", "criticality", "project", "topic")
CUSTOM_PREFIX = "cf_"
NOTE, SKIP = "note:", "skip"
PAIRS = (("consumer", "provider"), ("source", "target"))
SIDES = (*PAIRS[0], *PAIRS[1])
HEADER_FIX = "Name the columns Consumer and Provider, or Source and Target. For a list of systems, name one System."
DIRECTION = (
    "The source is read as the caller, but for events and files as the provider."
    " To decide this yourself, name the columns Consumer and Provider."
)


def map_columns(
    header: list[str], rows: Sequence[list[str]], place: FilePosition, landscape: Landscape
) -> dict[str, int]:
    """Return the position of each meaning. A column for the note has NOTE, its position and its heading as meaning."""
    meanings = _ask_for_meanings(header, rows, place, landscape)
    supported = _list_supported(meanings, landscape)
    can_ask = landscape.assignments.can_ask
    if not supported:
        if not can_ask:
            place.refuse("the header doesn't name both sides of an integration", HEADER_FIX)
        landscape.note(place, "Choose the columns for Consumer and Provider, for Source and Target, or for System.")
        return {}
    columns: dict[str, int] = {}
    for index, (name, heading) in enumerate(zip(meanings, header, strict=True)):
        if name in SIDES and name in columns and not can_ask:
            place.refuse(f"two columns name the {name}", "Rename or remove one.")
        if name in supported and name not in columns:
            columns[name] = index
        elif name == SKIP:
            continue
        elif can_ask or "protocol" in supported:
            columns[f"{NOTE}{index}:{heading}"] = index
            if can_ask and name != NOTE:
                obstacle = _explain_misfit(name, header, columns, supported)
                landscape.assignments.reject_meaning(f"{place} {index}", obstacle)
            elif not can_ask:
                landscape.note(place, f"The column “{to_line(heading, 60)}” fills no field, and is kept as a note.")
        else:
            landscape.note(place, f"The column “{to_line(heading, 60)}” is not imported.")
    if "source" in columns and not can_ask:
        landscape.note(place, DIRECTION)
    return columns


def _explain_misfit(meaning: str, header: list[str], columns: dict[str, int], supported: dict[str, str]) -> str:
    if meaning in columns:
        return f"the column “{to_line(header[columns[meaning]], 60)}” has this meaning already."
    if "system" in supported:
        return "this is for integrations, and the table lists systems."
    first, second = PAIRS[0] if "consumer" in supported else PAIRS[1]
    if meaning in SIDES:
        return f"the table has its two sides already, as {first} and {second}."
    if meaning.endswith("team"):
        return f"choose {supported[f'{first} team']} or {supported[f'{second} team']}."
    return "this is for a list of systems, and the table lists integrations."


def _list_supported(meanings: Sequence[str], landscape: Landscape) -> dict[str, str]:
    """Return the meanings that fit this kind of table with their labels, or nothing if its kind is unknown."""
    for pair in PAIRS:
        if set(pair) <= set(meanings):
            owners = (*pair, *PAIRS[0]) if landscape.assignments.can_ask else pair
            teams = [f"{side} team" for side in owners]
            return _label((*pair, *teams, *INTEGRATION_COLUMNS), "integration", landscape)
    if "system" in meanings or ("name" in meanings and {"protocol", *SIDES}.isdisjoint(meanings)):
        return _label(SYSTEM_COLUMNS, "system", landscape)
    return {}


def _label(meanings: Sequence[str], subject: str, landscape: Landscape) -> dict[str, str]:
    labels = {meaning: meaning.capitalize().replace("Id", "ID") for meaning in meanings}
    for definition in landscape.custom_fields.get(subject, ()):
        labels[CUSTOM_PREFIX + definition.slug] = f"Custom field: {definition.name}"
    if subject == "integration" and landscape.editor:
        labels |= {meaning: field.label for meaning, field in landscape.editor.fields.items()}
    return labels


def _ask_for_meanings(
    header: list[str], rows: Sequence[list[str]], place: FilePosition, landscape: Landscape
) -> list[str]:
    options = {NOTE: "Keep as a note", SKIP: "Leave out"}
    options |= _label((*SIDES, *(f"{side} team" for side in SIDES), *INTEGRATION_COLUMNS), "integration", landscape)
    options |= _label(SYSTEM_COLUMNS, "system", landscape)
    guesses = _read_headings(header, landscape)
    meanings = []
    for index, heading in enumerate(header):
        if not heading:
            meanings.append(SKIP)
            continue
        cells = [row[index] for row in rows if any(row[index : index + 1])]
        lacks_protocol = landscape.guesses_sides and "source" in guesses and "protocol" not in guesses
        is_guessed = lacks_protocol and guesses[index] == NOTE and sum(map(mentions_protocol, cells)) > len(cells) / 2
        if is_guessed:
            guesses[index] = "protocol"
        scope = f"{place} {index}"
        meanings.append(landscape.assignments.ask(COLUMN, heading, options, cells, default=guesses[index], scope=scope))
        if is_guessed and meanings[-1] == "protocol":
            landscape.has_guessed_protocol = True
            landscape.note(place, f"The column “{to_line(heading, 60)}” is read as the protocol.")
    return meanings


def _read_headings(header: list[str], landscape: Landscape) -> list[str]:
    names = [identify_column(heading) for heading in header]
    supported = _list_supported(names, landscape)
    custom_columns = {}
    for definition in landscape.custom_fields.get("system" if "system" in supported else "integration", ()):
        for spelling in (definition.name, definition.slug, CUSTOM_PREFIX + definition.slug):
            custom_columns[normalize_name(spelling)] = CUSTOM_PREFIX + definition.slug
    field_columns = {} if "system" in supported else _index_fields(landscape)
    meanings: list[str] = []
    for name, heading in zip(names, header, strict=True):
        if name and (name in supported or not supported) and (name in SIDES or name not in meanings):
            meanings.append(name)
        elif custom_column := custom_columns.get(normalize_name(heading)):
            meanings.append(custom_column)
        else:
            meaning = field_columns.get(normalize_name(heading), NOTE)
            meanings.append(NOTE if name or meaning in meanings else meaning)
    return meanings


def _index_fields(landscape: Landscape) -> dict[str, str]:
    """Return the meaning of each label or name that only one field has."""
    meanings = defaultdict(set)
    for meaning, field in landscape.editor.fields.items() if landscape.editor else ():
        for spelling in (field.label, field.spec.name):
            meanings[normalize_name(spelling)].add(meaning)
    return {spelling: candidates.pop() for spelling, candidates in meanings.items() if len(candidates) == 1}
