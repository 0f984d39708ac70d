"""Reads tables of systems and of integrations.

A value that is assigned to `row[f"{NOTE}:Heading"]` is kept as a remark with that heading.
"""

import itertools
import re
from collections import Counter, defaultdict
from collections.abc import Iterator
from typing import Any

from registry.design.record import characters, labels
from registry.design.record.base import MAX_LIST_LENGTH
from registry.support.names import derive_slug

from ..coercion import make_unique, to_line
from ..descriptions.environments import list_named_environments
from ..reading.files import refuse
from . import editors, fields, spellings
from .assignments import CALLER, ENDED, FIRST_ROW, NOT_RUNNING, RUNNING, SKIP, STATUS
from .columns import CUSTOM_PREFIX, HEADER_FIX, NOTE, PAIRS, SIDES, Column, map_columns
from .headers import ABOVE_HEADER, find_first_row, find_header, join_header_rows
from .model import TYPES_FROM_PROVIDER, FilePosition, NewIntegration, SheetContents, normalize_name, to_title
from .spellings import identify_column, match_choice, score_header
from .tables import MAX_TITLE_ROWS, Table

MAX_SYSTEMS_IN_CELL = 30
MAX_SAMPLE_ROWS = 50
MAX_OUTSIDE_WORDS = 10
COMMENT, BETWEEN_ROWS, SHEET_NAME = "Cell comment", "Between the rows", "Sheet name"
"""They stand for a heading, where words are in no column."""
KIND_OPTIONS = {
    "": "Leave empty",
    **{protocol: labels.format_choice(protocol) for protocol in spellings.PROTOCOLS.values()},
    **{kind: f"Only the type: {labels.format_choice(kind).lower()}" for kind in spellings.TYPES.values()},
}
CRITICALITY_OPTIONS = {"": "Leave empty"} | {level: level.capitalize() for level in spellings.CRITICALITIES.values()}
FIRST_ROW_OPTIONS = {"": "Choose", "header": "It names the columns", "data": "It is data"}
CALLER_OPTIONS = {"": "Not known", "source": "The source", "target": "The target"}
STATUS_OPTIONS = {NOT_RUNNING: "It doesn't run", RUNNING: "It runs in production"}
ENDED_OPTIONS = STATUS_OPTIONS | {ENDED: "It has ended, and isn't created"}
_NO_VALUE = re.compile(r"[-–—?]+|#?n/?a|n\.a\.|tb[dc]|none|null|nan|unknown|\\N", re.IGNORECASE)
_ERROR = re.compile(r"#(?:REF!|VALUE!|NAME\?|DIV/0!|NUM!)")
_REMARK = re.compile(r"(?:(?:grand |sub)?totals?|sum|summe|gesamt)[\s:\d]*|(?:# |//).*|\(?\d+ rows?\b.*", re.IGNORECASE)


class Row(defaultdict[str, str]):
    """The cells by their meanings."""

    def __init__(self, columns: dict[str, Column], assigned_columns: dict[str, editors.AssignedColumn]) -> None:
        super().__init__(str)
        self.columns = columns
        self.assigned_columns = assigned_columns
        self.words: list[tuple[str, str]] = []
        """Those outside the row that may limit its settings, each after the name of its place."""


def read(tables: list[Table], contents: SheetContents) -> None:
    """Systems are read first, so that integrations can use their names and IDs."""
    for table in tables:
        join_header_rows(table, contents)
    tables = [table for table in tables if not _skip_further_sheet(table, tables, contents)]
    starts = list(map(find_header, tables))
    if all(start is None for start in starts):
        starts = list(map(find_first_row, tables))
    if tables and all(start is None for start in starts):
        refuse(f"has no known header in its first {MAX_TITLE_ROWS} rows", HEADER_FIX, tables[0].place.file)
    rows: list[tuple[Table, FilePosition, Row]] = []
    for table, start in zip(tables, starts, strict=True):
        if start is not None:
            rows += [(table, place, row) for place, row in _read_rows(table, start, contents)]
        elif table.rows:
            contents.note(table.place, f"This sheet has no known header, and is not imported. {HEADER_FIX}")
    sheet_counts = Counter(file for file, _ in {table.place for table, _, row in rows if _is_integration(row)})
    for table in tables:
        if table.sheet_name and (sheet_counts[table.place.file] > 1 or _list_environments(table.sheet_name, contents)):
            table.words[SHEET_NAME, table.sheet_name] = None
    for table, place, row in sorted(rows, key=lambda entry: _is_integration(entry[2])):
        row.words += table.words
        (_add_integration if _is_integration(row) else _add_system)(row, place, contents)
    for integration in contents.integrations.values():
        if text := _format_remarks(integration):
            integration.document["notes"] = [{"title": "From the sheet", "section": "overview", "text": text}]


def _skip_further_sheet(table: Table, tables: list[Table], contents: SheetContents) -> bool:
    """A change log or a list of contacts has a column Name too, so that alone makes no further sheet one of systems."""
    sheets = [other for other in tables if other.place.file == table.place.file and other.rows]
    is_further = table.rows and (table is not sheets[0] or any(map(_states_subject, sheets)))
    if is_further and find_header(table) is not None and not _states_subject(table):
        contents.note(table.place, f"This sheet doesn't say what it lists, and is not imported. {HEADER_FIX}")
        return True
    return False


def _states_subject(table: Table) -> bool:
    """A sheet's name counts by its last word, because “Application owners” lists people."""
    if (start := find_header(table)) is None:
        return False
    columns = set(map(identify_column, table.rows[start][1]))
    is_named_systems = identify_column((table.sheet_name or "").rpartition(" ")[2]) == "system"
    return is_named_systems or "name" not in columns or not columns.isdisjoint(("system", "protocol", *SIDES))


def _list_environments(text: str, contents: SheetContents) -> list[str]:
    """The organisation's own environments count too, and so does “not in production”."""
    names = list_named_environments(text)
    if not names and any(map(list_named_environments, text.split())):
        names.append("not production")
    slug = f"-{derive_slug(text)}-"
    for field in contents.editor.fields.values():
        if field.environment and f"-{field.environment}-" in slug:
            names += list_named_environments(field.environment) or [field.environment]
    return names


def _find_other_environment(row: Row, contents: SheetContents) -> str:
    """Return the words that name another environment than production for the whole row, or ""."""
    texts = [text for heading, text in row.words if heading != COMMENT]
    for meaning, column in row.columns.items():
        if normalize_name(column.heading.text) in spellings.ENVIRONMENT_HEADINGS:
            texts.append(row[meaning])
    for text in texts:
        if text not in contents.environments:
            contents.environments[text] = set(_list_environments(text, contents))
        if contents.environments[text] - {"production"}:
            return to_title(text)
    return ""


def _format_remarks(integration: NewIntegration) -> str:
    """If the rows of an integration differ, each has its own heading."""
    paragraphs = []
    has_one_file = len({place.file for place in integration.remarks.values()}) == 1
    for remarks, place in integration.remarks.items():
        if remarks and len(integration.remarks) > 1:
            heading = to_title(place.position if has_one_file else str(place))
            paragraphs.append(f"### From {_escape(heading)}")
        if remarks:
            paragraphs.append("\n".join(f"- {_escape(remark)}" for remark in remarks))
    return "\n\n".join(paragraphs)


def _escape(text: str) -> str:
    return re.sub(r"[\\`*_<\[~&]", r"\\\g<0>", text)


def _ask_about_first_row(place: FilePosition, cells: list[str], contents: SheetContents) -> str:
    """Return "header", "data", or "" while that is open.

    Systems may be called Client and App, so a few known words don't prove a header.
    """
    has_value = any(match_choice(cell, spellings.PROTOCOLS) for cell in cells)
    if score_header(cells) > min(1 + has_value, len(cells) - 1):
        return "header"
    default = "header" if score_header(cells) and not has_value else ""
    return contents.assignments.ask(FIRST_ROW, str(place), FIRST_ROW_OPTIONS, cells, default=default).answer


def _list_remarks(row: Row) -> list[str]:
    remarks = []
    for name, cell in row.items():
        if name.startswith(NOTE) and cell:
            remark = characters.remove_hidden(f"{name.split(':', 2)[2]}: {cell}")
            remarks.append(" ".join(re.sub(r"[\x00-\x1f\x7f]", " ", remark).split()))
    return remarks


def _is_integration(row: Row) -> bool:
    return "consumer" in row or "source" in row


def _read_rows(table: Table, start: int, contents: SheetContents) -> Iterator[tuple[FilePosition, Row]]:
    """Yield the rows below a header. Another header may follow an empty row.

    The text of any other row may limit settings: those below it, or all if it is a title or a footnote.
    """
    header: list[str] = []
    columns: dict[str, Column] = {}
    assigned_columns: dict[str, editors.AssignedColumn] = {}
    field_count = 0
    is_after_gap = True
    bands: list[tuple[str, str]] = []
    footnotes: list[tuple[str, str]] = []
    above, rows = table.rows[:start], table.rows[start:]
    first_cells = rows[0][1]
    if (first_row := _ask_about_first_row(*rows[0], contents)) == "data":
        width = max(len(cells) for _, cells in table.rows)
        above, rows = [], [(rows[0][0], [f"Column {number + 1}" for number in range(width)]), *table.rows]
    for place, cells in above:
        table.words |= {(ABOVE_HEADER, cell): None for cell in cells if cell and not cell.startswith("sep=")}
        if sum(map(bool, cells)) > 1:
            contents.note(place, "Rows above the header are not imported.")
    for next_index, (place, cells) in enumerate(rows, 1):
        filled = [cell for cell in cells if cell]
        if not header or (is_after_gap and score_header(cells) > max(1, len(filled) / 2)):
            names = cells if header else first_cells
            header = cells
            samples = [sample for _, sample in rows[next_index : next_index + MAX_SAMPLE_ROWS]]
            columns = map_columns(header, names, samples, place, contents)
            assigned_columns = _assign_columns(columns, rows[next_index:], contents)
            field_count = sum(not name.startswith(NOTE) for name in columns)
        elif first_row and columns and filled and cells != header:
            is_alone = len(filled) == 1 < field_count
            is_sentence = is_after_gap or place in table.bands or ":" in filled[0] or filled[0].count(" ") > 3
            if is_alone and any(map(str.isalpha, filled[0])):
                footnotes.append((BETWEEN_ROWS, filled[0]))
            if _REMARK.fullmatch(filled[0]) or (is_alone and is_sentence):
                remark = to_line(filled[0], 60)
                contents.note(place, f"“{remark}” looks like a heading or remark, and is not imported.")
            else:
                _check_width(cells, header, place, table, contents)
                row = _build_row(cells, columns, assigned_columns, place, contents)
                if not is_alone or not _is_integration(row):
                    bands, footnotes = footnotes or bands, []
                    row[f"{NOTE}:{COMMENT}"] = " ".join(table.comments.pop(place, ()))
                row.words += bands
                yield place, row
        is_after_gap = not filled
    table.words |= dict.fromkeys(footnotes)
    table.words |= {(COMMENT, comment): None for comment in itertools.chain(*table.comments.values())}


def _assign_columns(
    columns: dict[str, Column], rows_below: list[tuple[FilePosition, list[str]]], contents: SheetContents
) -> dict[str, editors.AssignedColumn]:
    assigned_columns = {}
    for meaning, column in columns.items():
        if field := contents.editor.fields.get(meaning):
            cells = [cells[column.index] for _, cells in rows_below if column.index < len(cells)]
            assigned_columns[meaning] = fields.assign_column(field, column, cells, contents)
    return assigned_columns


def _check_width(
    cells: list[str], header: list[str], place: FilePosition, table: Table, contents: SheetContents
) -> None:
    if table.sheet_name is None and any(cells[len(header) :]):
        place.refuse("has more cells than the header", "Put text that contains the separator in quotes.")
    if any(cell and not heading for cell, heading in zip(cells, header, strict=False)):
        contents.note(place, "Cells in a column without a header are not imported.")


def _build_row(
    cells: list[str],
    columns: dict[str, Column],
    assigned_columns: dict[str, editors.AssignedColumn],
    place: FilePosition,
    contents: SheetContents,
) -> Row:
    row = Row(columns, assigned_columns)
    for name, column in columns.items():
        cell = cells[column.index] if column.index < len(cells) else ""
        if name.startswith(NOTE):
            row[name] = cell
            continue
        if _ERROR.fullmatch(cell):
            if name in (*SIDES, "id", "name", "system", "integration"):
                place.refuse(f"the {name} is {cell}", "Correct the formula.")
            contents.note(place, f"“{to_line(column.heading.text, 60)}” is {cell}, which is kept as a note.")
            row[f"{NOTE}{column.index}:{column.heading.text}"], cell = cell, ""
        is_stated = name in assigned_columns and cell.lower() == "none"
        row[name] = "" if not is_stated and _NO_VALUE.fullmatch(cell) else cell
    return row


def _get_identifier(row: Row) -> str:
    """Return the row's ID if it contains a letter. A serial number would make a poor slug."""
    return row["id"] if any(map(str.isalpha, row["id"])) else ""


def _add_system(row: Row, place: FilePosition, contents: SheetContents) -> None:
    name = row["name"] or row["system"] or _get_identifier(row)
    if not name:
        contents.note(place, "This row names no system, and is not imported.")
        return
    if row["contact"] and not row["team"]:
        contents.note(place, "A contact without a team is not imported.")
    team = contents.add_team(row["team"], place, contact=to_title(row["contact"]))
    identifier = _get_identifier(row) or row["system"]
    description = "\n".join(filter(None, (row["description"], *_list_remarks(row))))
    slug = contents.add_system(name, place, identifier, description=description, team=team)
    if values := _read_custom_values(row, "system", place, contents):
        contents.fill(contents.systems[slug].setdefault("custom_fields", {}), values, slug, place)
    if row["id"]:
        contents.system_names.add(row["id"], place, slug)


def _add_integration(row: Row, place: FilePosition, contents: SheetContents) -> None:
    protocol, kind, criticality = _read_choices(row, contents)
    sides = PAIRS[0] if "consumer" in row else PAIRS[1]
    kind, other_kind = _follow_protocol(row, protocol, kind)
    if missing := [side for side in sides if not row[side].strip(",; \n")]:
        contents.note(place, f"This row has no {missing[0]}, and is not imported.")
        return
    consumer_side = _choose_consumer_side(row, protocol, kind, contents)
    if consumer_side == "target":
        sides = sides[::-1]
    if "source" in row:
        _give_teams_to_sides(row, sides if consumer_side else None, place, contents)
    consumers, providers = (_add_systems(row[side], row[f"{side} team"], place, contents) for side in sides)
    _keep_overruled_teams(row, dict(zip(sides, (consumers, providers), strict=True)), place, contents)
    if set(consumers) & set(providers):
        contents.note(place, "This row has the same system on both sides, and is not imported.")
        return
    has_sides = bool(consumer_side)
    title = to_title(row["integration"] or row["name"])
    is_flow = consumer_side == "target"
    integration = contents.get_or_add_integration(
        consumers, providers, place, title, _get_identifier(row), has_sides=has_sides, is_flow=is_flow
    )
    integration.other_type = integration.other_type or other_kind
    integration.rows.append(place)
    integration.systems.update(consumers, providers)
    contracts = []
    if has_sides and protocol not in ("", "events"):
        contracts = _add_contracts(integration, protocol, consumers, providers)
    _write_fields(row, integration, contracts, place, contents)
    if is_flow and protocol == "file":
        for contract in contracts:
            contract.setdefault("definition", {}).setdefault("written_by", "provider")
    custom_values = _read_custom_values(row, "integration", place, contents)
    overview = {
        "type": kind,
        "criticality": criticality,
        "purpose": row["description"],
        "project": to_title(row["project"]),
        "custom_fields": [{"name": slug, "value": value} for slug, value in custom_values.items()],
    }
    contents.fill(integration.document.setdefault("overview", {}), overview, integration.name, place)
    for name in ("type", "criticality", "purpose", "project"):
        if overview[name] and overview[name] != integration.document["overview"][name]:
            row.setdefault(f"{NOTE}:{name.capitalize()}", str(overview[name]))
    _keep_unused_cells(row, integration, overview["custom_fields"], contents)
    integration.sheet_id = integration.sheet_id or to_title(row["id"])
    other_environment = _find_other_environment(row, contents)
    integration.other_environments.append(other_environment)
    integration.statuses.add(_ask_about_status(row, other_environment, contents) if row[STATUS] else "")
    if not has_sides:
        row[f"{NOTE}:Protocol"] = row["protocol"]
        row[f"{NOTE}:Direction"] = f"from {row['source']} to {row['target']}"
    remarks = tuple(dict.fromkeys(_list_remarks(row)))
    integration.remarks.setdefault(remarks, place)
    if "source" in row:
        integration.has_other_reading = True
    topic = {"name": to_line(row["topic"]), "producer": providers[0]}
    if not has_sides:
        del topic["producer"]
    if row["topic"] and topic not in integration.document.setdefault("topics", []):
        integration.document["topics"].append(topic)


def _ask_about_status(row: Row, other_environment: str, contents: SheetContents) -> str:
    """Return whether the status means running, not running or ended.

    The cell is kept in the note too, because it may say more.
    """
    status = row[STATUS]
    row[f"{NOTE}:Status"] = status
    options, default = STATUS_OPTIONS, NOT_RUNNING
    if normalize_name(status) in spellings.RUNNING_STATUSES and other_environment:
        status = f"{status} under {other_environment}"
    elif normalize_name(status) in spellings.RUNNING_STATUSES:
        default = RUNNING
    elif normalize_name(status) in spellings.ENDED_STATUSES:
        options, default = ENDED_OPTIONS, ENDED
    scope = to_line(status.casefold(), 200) or ""
    return contents.assignments.ask(STATUS, status, options, (), default=default, scope=scope).answer


def _give_teams_to_sides(row: Row, sides: tuple[str, str] | None, place: FilePosition, contents: SheetContents) -> None:
    """Copy the consumer's and the provider's team to the source or the target.

    `sides` are the columns of this row's consumer and provider, if they are known.
    """
    for index, role in enumerate(PAIRS[0]):
        team = row[f"{role} team"]
        if not team:
            continue
        if sides and row[f"{sides[index]} team"] in ("", team):
            row[f"{sides[index]} team"] = team
            continue
        row[f"{NOTE}:{role.capitalize()} team"] = team
        reason = "has two teams" if sides else "isn't known"
        contents.note(place, f"The {role} of this row {reason}, so its team is kept as a note.")


def _keep_overruled_teams(
    row: Row, systems: dict[str, list[str]], place: FilePosition, contents: SheetContents
) -> None:
    """Keep a team as a remark if its system has another.

    A system has one team, which its first row names. `systems` are those of each side.
    """
    for side, slugs in systems.items():
        cell = row[f"{side} team"]
        team = contents.add_team(cell, place)
        if team and any(contents.systems[slug]["team"] != team for slug in slugs):
            row[f"{NOTE}:{side.capitalize()} team"] = cell
            contents.note(place, "Teams own systems. If your column says who owns the row, keep it as a note instead.")


def _keep_unused_cells(row: Row, integration: NewIntegration, custom_values: Any, contents: SheetContents) -> None:
    """Keep as remarks the ID, names and custom values that the integration didn't take.

    A serial number makes no slug, and an integration has only one name and one set of custom values.
    """
    if not _get_identifier(row):
        row[f"{NOTE}:ID"] = row["id"]
    for meaning in ("integration", "name"):
        if to_title(row[meaning]) != integration.name:
            row[f"{NOTE}{meaning}:Name"] = row[meaning]
    if custom_values and custom_values != integration.document["overview"]["custom_fields"]:
        for definition in contents.custom_fields["integration"]:
            row[f"{NOTE}:{definition.name}"] = row[CUSTOM_PREFIX + definition.slug]


def _choose_consumer_side(row: Row, protocol: str, kind: str, contents: SheetContents) -> str:
    """Return the meaning of the consumer's column, or "". Where data goes doesn't tell who calls, so that is asked."""
    if "consumer" in row:
        return "consumer"
    if not kind:
        return ""
    if kind in TYPES_FROM_PROVIDER and protocol != "other":
        return "target"
    sample = f"{row['source']} → {row['target']}"
    label = labels.format_choice(protocol or kind)
    return contents.assignments.ask(CALLER, label, CALLER_OPTIONS, [sample]).answer


def _follow_protocol(row: Row, protocol: str, kind: str) -> tuple[str, str]:
    """Return the type, and the other one if the row's type and its protocol give opposite sides."""
    implied = spellings.TYPE_OF_PROTOCOL.get(protocol, kind)
    if "consumer" in row or (implied in TYPES_FROM_PROVIDER) == (kind in TYPES_FROM_PROVIDER):
        return kind, ""
    row[f"{NOTE}:Type"] = row["type"]
    return implied, kind


def _write_fields(
    row: Row, integration: NewIntegration, contracts: list[dict[str, Any]], place: FilePosition, contents: SheetContents
) -> None:
    cells = {column: row[meaning] for meaning, column in row.assigned_columns.items() if row[meaning]}
    if not cells:
        return
    other_words = list(row.words)
    for name, cell in row.items():
        if cell and name.startswith(NOTE):
            other_words.append((name.split(":", 2)[2], cell))
        elif cell and name.startswith(("description", CUSTOM_PREFIX)):
            other_words.append((row.columns[name].heading.text, cell))
    writer = fields.RowWriter(integration, contracts, place, contents)
    writer.write(cells, other_words)
    is_held_back = any(column.field.is_live and column not in writer.texts for column in cells)
    outside_words = row.words[:MAX_OUTSIDE_WORDS] if is_held_back else []
    for number, (heading, cell) in enumerate(outside_words + writer.remarks):
        row[f"{NOTE}field {number}:{heading}"] = cell


def _read_custom_values(row: Row, subject: str, place: FilePosition, contents: SheetContents) -> dict[str, str]:
    values = {}
    for definition in contents.custom_fields.get(subject, ()):
        cell = row[CUSTOM_PREFIX + definition.slug]
        if cell and (normalized := definition.normalize(cell)):
            values[definition.slug] = normalized
        elif cell:
            problem = f"{definition.name} “{to_line(cell, 60)}” {definition.find_problem(cell)}, and is left empty."
            contents.note(place, f"{problem} {definition.fix}")
            row[f"{NOTE}:{definition.name}"] = cell
    return values


def _read_choices(row: Row, contents: SheetContents) -> tuple[str, str, str]:
    """Return the protocol, type and criticality. People put protocols and types in either column."""
    protocols, types = {}, {}
    for column in ("type", "protocol"):
        protocols[column] = match_choice(row[column], spellings.PROTOCOLS)
        types[column] = match_choice(row[column], spellings.TYPES)
        if protocols[column] and not spellings.is_plain_protocol(row[column], protocols[column]):
            row[f"{NOTE}:{column.capitalize()}"] = row[column]
        is_unknown = row[column] and not (protocols[column] or types[column])
        has_kind = any(types.values()) or any(map(spellings.TYPE_OF_PROTOCOL.get, protocols.values()))
        if is_unknown or (column == "protocol" and "source" in row and not has_kind):
            answer = _ask_for_value(row, column, KIND_OPTIONS, contents, spellings.propose_protocol(row[column]))
            protocols[column] = match_choice(answer, spellings.PROTOCOLS) or protocols[column]
            types[column] = match_choice(answer, spellings.TYPES)
    protocol = protocols["protocol"] or protocols["type"]
    criticality = match_choice(row["criticality"], spellings.CRITICALITIES)
    if row["criticality"] and not criticality:
        criticality = _ask_for_value(row, "criticality", CRITICALITY_OPTIONS, contents)
    return protocol, types["type"] or types["protocol"] or spellings.TYPE_OF_PROTOCOL.get(protocol, ""), criticality


def _ask_for_value(row: Row, column: str, options: dict[str, str], contents: SheetContents, default: str = "") -> str:
    """Return the choice that a person has given an unknown value, or "".

    The cell is kept in the note too, because it may say more than the choice, as “SFTP PGP” does.
    """
    row[f"{NOTE}:{column.capitalize()}"] = row[column]
    sides = PAIRS[0] if "consumer" in row else PAIRS[1]
    sample = " → ".join(row[side] for side in sides)
    scope = to_line(row[column].casefold(), 200) or ""
    if default:
        # An empty answer would mean the default.
        options = {choice or SKIP: label for choice, label in options.items()}
    return contents.assignments.ask(column, row[column], options, [sample], default=default, scope=scope).answer


def _add_systems(cell: str, team: str, place: FilePosition, contents: SheetContents) -> list[str]:
    parts = [cell] if contents.system_names.find(cell) else re.split("[,;\n]", cell)
    names = [part.strip() for part in parts if part.strip()]
    if len(names) > MAX_SYSTEMS_IN_CELL:
        place.refuse(f"a cell names more than {MAX_SYSTEMS_IN_CELL} systems", "Use several rows.")
    if len(names) > 1:
        contents.note(place, f"“{to_line(cell, 60)}” is read as {len(names)} systems.")
    return [contents.mention_system(name, place, team=contents.add_team(team, place)) for name in names]


def _add_contracts(
    integration: NewIntegration, protocol: str, consumers: list[str], providers: list[str]
) -> list[dict[str, Any]]:
    contracts = integration.document.setdefault("contracts", [])
    row_contracts = []
    for consumer, provider in itertools.product(consumers, providers):
        contract = {"protocol": protocol, "consumer": consumer, "provider": provider}
        if len(contracts) <= MAX_LIST_LENGTH and not any(contract.items() <= other.items() for other in contracts):
            name = make_unique(f"{provider[:80]}-{protocol}", {existing["name"] for existing in contracts})
            contracts.append({"name": name, **contract})
        row_contracts += [other for other in contracts if contract.items() <= other.items()]
    return row_contracts
