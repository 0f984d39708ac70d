"""Reads tables of systems and of integrations."""

import itertools
import re
from collections import defaultdict
from collections.abc import Iterator

from registry.design.record.base import MAX_LIST_LENGTH

from ..coercion import make_unique, to_line
from ..reading.files import refuse
from . import spellings
from .model import Landscape, NewIntegration, Place, normalize_name, to_title
from .spellings import identify_column, match_choice, score_header
from .tables import MAX_TITLE_ROWS, Table

Row = defaultdict[str, str]
MAX_SYSTEMS_IN_CELL = 30
COMMON_COLUMNS = ("name", "id", "description")
SYSTEM_COLUMNS = (*COMMON_COLUMNS, "system", "team", "contact")
INTEGRATION_COLUMNS = (*COMMON_COLUMNS, "integration", "protocol", "type", "criticality", "project", "topic")
CHOICES = {
    "protocol": "REST, gRPC, GraphQL, WebSocket, AMQP, SOAP, database, events, file or other",
    "type": "synchronous, asynchronous, bidirectional or file-based",
    "criticality": "critical, high, medium or low",
}
CUSTOM_PREFIX = "cf_"
PAIRS = (("consumer", "provider"), ("source", "target"))
INTEGRATION_SIGNS = frozenset({"protocol", *PAIRS[0], *PAIRS[1]})
HEADER_FIX = "Name the columns Consumer and Provider, or Source and Target. For a list of systems, name one System."
DIRECTION = (
    "The source is read as the caller, but for events and files as the provider."
    " To decide this yourself, name the columns Consumer and Provider."
)
_NO_VALUE = re.compile(r"[-–—?]+|#?n/?a|n\.a\.|tb[dc]|none|null|nan|unknown|\\N", re.IGNORECASE)
_ERROR = re.compile(r"#(?:REF!|VALUE!|NAME\?|DIV/0!|NUM!)")
_REMARK = re.compile(r"(?:(?:grand |sub)?totals?|sum|summe|gesamt)[\s:\d]*|(?:# |//).*|\(?\d+ rows?\b.*", re.IGNORECASE)


def read(tables: list[Table], landscape: Landscape) -> None:
    """Systems are read first, so that integrations can use their names and IDs."""
    starts = [_find_header(table) for table in tables]
    if tables and all(start is None for start in starts):
        refuse(f"has no known header in its first {MAX_TITLE_ROWS} rows", HEADER_FIX, tables[0].place.file)
    rows: list[tuple[Place, Row]] = []
    for table, start in zip(tables, starts, strict=True):
        if start is not None:
            rows += _read_rows(table, start, landscape)
        elif table.rows:
            landscape.note(table.place, f"This sheet has no known header, and is not imported. {HEADER_FIX}")
    for place, row in sorted(rows, key=lambda entry: _is_integration(entry[1])):
        (_add_integration if _is_integration(row) else _add_system)(row, place, landscape)


def _is_integration(row: Row) -> bool:
    return "consumer" in row or "source" in row


def _find_header(table: Table) -> int | None:
    scores = [min(score_header(cells), 2) for _, cells in table.rows[:MAX_TITLE_ROWS]]
    widths = [sum(map(bool, cells)) for _, cells in table.rows[:MAX_TITLE_ROWS]]
    # A single known word above a wider table is its title.
    ranks = [score if width > 1 or max(widths) == 1 else 0 for score, width in zip(scores, widths, strict=True)]
    return ranks.index(max(ranks)) if any(ranks) else None


def _read_rows(table: Table, start: int, landscape: Landscape) -> Iterator[tuple[Place, Row]]:
    """Yield the rows below a header. Another header may follow an empty row."""
    header: list[str] = []
    columns: dict[str, int] = {}
    is_after_gap = True
    for place, cells in table.rows[:start]:
        if sum(map(bool, cells)) > 1:
            landscape.note(place, "Rows above the header are not imported.")
    for place, cells in table.rows[start:]:
        filled = [cell for cell in cells if cell]
        if not header or (is_after_gap and score_header(cells) > max(1, len(filled) / 2)):
            header = cells
            columns = _map_columns(cells, place, landscape)
        elif filled and cells != header:
            is_sentence = is_after_gap or ":" in filled[0] or filled[0].count(" ") > 3
            if _REMARK.fullmatch(filled[0]) or (len(filled) == 1 < len(columns) and is_sentence):
                remark = to_line(filled[0], 60)
                landscape.note(place, f"“{remark}” looks like a heading or remark, and is not imported.")
            else:
                _check_width(cells, header, place, table, landscape)
                yield place, _build_row(cells, columns, place)
        is_after_gap = not filled


def _check_width(cells: list[str], header: list[str], place: Place, table: Table, landscape: Landscape) -> None:
    if table.is_text and any(cells[len(header) :]):
        place.refuse("has more cells than the header", "Put text that contains the separator in quotes.")
    if any(cell and not heading for cell, heading in zip(cells, header, strict=False)):
        landscape.note(place, "Cells in a column without a header are not imported.")


def _build_row(cells: list[str], columns: dict[str, int], place: Place) -> Row:
    row: Row = defaultdict(str)
    for name, index in columns.items():
        cell = cells[index] if index < len(cells) else ""
        if _ERROR.fullmatch(cell):
            place.refuse(f"the {name} is {cell}", "Correct the formula.")
        row[name] = "" if _NO_VALUE.fullmatch(cell) else cell
    return row


def _map_columns(header: list[str], place: Place, landscape: Landscape) -> dict[str, int]:
    meanings = [identify_column(heading) for heading in header]
    pair = next((sides for sides in PAIRS if set(sides) <= set(meanings)), ())
    is_about_systems = "system" in meanings or ("name" in meanings and INTEGRATION_SIGNS.isdisjoint(meanings))
    if not pair and not is_about_systems:
        place.refuse("the header doesn't name both sides of an integration", HEADER_FIX)
    supported = (*pair, *(f"{side} team" for side in pair), *INTEGRATION_COLUMNS) if pair else SYSTEM_COLUMNS
    custom_columns = {
        normalize_name(spelling): CUSTOM_PREFIX + definition.slug
        for definition in landscape.custom_fields.get("integration" if pair else "system", ())
        for spelling in (definition.name, definition.slug, CUSTOM_PREFIX + definition.slug)
    }
    columns: dict[str, int] = {}
    for index, (name, heading) in enumerate(zip(meanings, header, strict=True)):
        if name in pair and name in columns:
            place.refuse(f"two columns name the {name}", "Rename or remove one.")
        if name in supported and name not in columns:
            columns[name] = index
        elif heading and (custom := custom_columns.get(normalize_name(heading))) and custom not in columns:
            columns[custom] = index
        elif heading:
            landscape.note(place, f"The column “{to_line(heading, 60)}” is not imported.")
    if "source" in columns:
        landscape.note(place, DIRECTION)
    return columns


def _get_identifier(row: Row) -> str:
    """A running number would make a poor address."""
    return row["id"] if any(map(str.isalpha, row["id"])) else ""


def _add_system(row: Row, place: Place, landscape: Landscape) -> None:
    name = row["name"] or row["system"] or _get_identifier(row)
    if not name:
        landscape.note(place, "This row names no system, and is not imported.")
        return
    if row["contact"] and not row["team"]:
        landscape.note(place, "A contact without a team is not imported.")
    team = landscape.add_team(row["team"], place, contact=to_title(row["contact"]))
    identifier = _get_identifier(row) or row["system"]
    slug = landscape.add_system(name, place, identifier, description=row["description"], team=team)
    if values := _read_custom_values(row, "system", place, landscape):
        landscape.fill(landscape.systems[slug].setdefault("custom_fields", {}), values, slug, place)
    if row["id"]:
        landscape.system_names.add(row["id"], place, slug)


def _add_integration(row: Row, place: Place, landscape: Landscape) -> None:
    protocol, kind, criticality = _read_choices(row, place, landscape)
    sides = PAIRS[0] if "consumer" in row else PAIRS[1]
    if "consumer" not in row and kind in ("asynchronous", "file_based"):
        sides = sides[::-1]
    if missing := [side for side in sides if not row[side].strip(",; \n")]:
        landscape.note(place, f"This row has no {missing[0]}, and is not imported.")
        return
    consumers, providers = (_add_systems(row[side], row[f"{side} team"], place, landscape) for side in sides)
    if set(consumers) & set(providers):
        landscape.note(place, "This row has the same system on both sides, and is not imported.")
        return
    integration = landscape.get_or_add_integration(
        consumers, providers, place, to_title(row["integration"] or row["name"]), _get_identifier(row)
    )
    custom_values = _read_custom_values(row, "integration", place, landscape)
    overview = {
        "type": kind,
        "criticality": criticality,
        "purpose": row["description"],
        "project": to_title(row["project"]),
        "custom_fields": [{"name": slug, "value": value} for slug, value in custom_values.items()],
    }
    landscape.fill(integration.document.setdefault("overview", {}), overview, integration.name, place)
    if protocol not in ("", "events"):
        _add_contracts(integration, protocol, consumers, providers)
    topic = {"name": to_line(row["topic"]), "producer": providers[0]}
    if row["topic"] and topic not in integration.document.setdefault("topics", []):
        integration.document["topics"].append(topic)


def _read_custom_values(row: Row, subject: str, place: Place, landscape: Landscape) -> dict[str, str]:
    values = {}
    for definition in landscape.custom_fields.get(subject, ()):
        cell = row[CUSTOM_PREFIX + definition.slug]
        if cell and (normalized := definition.normalize(cell)):
            values[definition.slug] = normalized
        elif cell:
            problem = f"{definition.name} “{to_line(cell, 60)}” {definition.find_problem(cell)}, and is left empty."
            landscape.note(place, f"{problem} {definition.fix}")
    return values


def _read_choices(row: Row, place: Place, landscape: Landscape) -> tuple[str, str, str]:
    """Return the protocol, type and criticality. People put protocols and types in either column."""
    protocols, types = (
        {column: match_choice(row[column], meanings) for column in ("protocol", "type")}
        for meanings in (spellings.PROTOCOLS, spellings.TYPES)
    )
    protocol = protocols["protocol"] or protocols["type"]
    criticality = match_choice(row["criticality"], spellings.CRITICALITIES)
    meanings = {name: protocols[name] or types[name] for name in protocols} | {"criticality": criticality}
    for name, valid in CHOICES.items():
        if (cell := to_line(row[name], 60)) and not meanings[name]:
            landscape.note(place, f"The {name} “{cell}” is unknown, and is left empty. Write {valid}.")
    return protocol, types["type"] or types["protocol"] or spellings.TYPE_OF_PROTOCOL.get(protocol, ""), criticality


def _add_systems(cell: str, team: str, place: Place, landscape: Landscape) -> list[str]:
    parts = [cell] if landscape.system_names.find(cell) else re.split("[,;\n]", cell)
    names = [part.strip() for part in parts if part.strip()]
    if len(names) > MAX_SYSTEMS_IN_CELL:
        place.refuse(f"a cell names more than {MAX_SYSTEMS_IN_CELL} systems", "Use several rows.")
    if len(names) > 1:
        landscape.note(place, f"“{to_line(cell, 60)}” is read as {len(names)} systems.")
    return [landscape.add_system(name, place, team=landscape.add_team(team, place)) for name in names]


def _add_contracts(integration: NewIntegration, protocol: str, consumers: list[str], providers: list[str]) -> None:
    contracts = integration.document.setdefault("contracts", [])
    for consumer, provider in itertools.product(consumers, providers):
        contract = {"protocol": protocol, "consumer": consumer, "provider": provider}
        if len(contracts) <= MAX_LIST_LENGTH and not any(contract.items() <= other.items() for other in contracts):
            name = make_unique(f"{provider[:80]}-{protocol}", {existing["name"] for existing in contracts})
            contracts.append({"name": name, **contract})
