"""A layout is pasted as people have it. The judge is the layout from which each sheet was written."""

import csv
import io
import random

import pytest

from console.document.editing.clipboard import split_cells
from registry.design.record import documents
from registry.design.record.findings import InvalidRecord
from registry.formats.pasted import UnreadableText
from registry.formats.pasted.layouts import parse_layout
from registry.services.authoring import revisions
from tests.console.browsing import text
from tests.console.document.blocks import DESIGN, SLUG, OpenBlock, load_revision, start
from tests.layouts import generate_layout

SPELLINGS = {
    ("Start", "Length"): lambda start, length: (start, length),
    ("From", "To"): lambda start, length: (f"{start:03}", f"{start + length - 1:03}"),
    ("Start Position", "End Position", "Field Size"): lambda start, length: (start, start + length - 1, f"{length}.0"),
    ("Position", "Size"): lambda start, length: (f"{start} – {start + length - 1}", length),
    ("Pos.",): lambda start, length: (f"{start}-{start + length - 1}" if length > 1 else start,),
    ("Offset", "Length (bytes)"): lambda start, length: (start - 1, length),
    ("Width",): lambda start, length: (length,),
}
HEADER = "Header record\nName\tFrom\tTo\nKind\t1\t2\nDate\t3\t10\nReserved\t11\t14\nReserved\t15\t20"


def write_sheet(columns, rng):
    position_headings, spell = rng.choice(list(SPELLINGS.items()))
    types_as = rng.choice(("titles", "titles and headings", "column", "merged cells"))
    headings = [rng.choice(("#", "Field")), rng.choice(("Field name", "Data element")), "Data type", *position_headings]
    if "titles" not in types_as:
        headings.append("Record")
    order = rng.sample(range(len(headings)), len(headings))
    headings = [rng.choice((str, str.upper, str.lower))(headings[index]) for index in order]
    rows = rng.choice(([], [["Clearing, version 3"], [], ["Printed", "2026-03-01"]]))
    if types_as != "titles and headings":
        rows.append(headings)
    for number, column in enumerate(columns, 1):
        is_first = column["start"] == 1
        if is_first and "titles" in types_as:
            rows += [[], [column["record_type"]], headings if "headings" in types_as else []]
        record_type = column["record_type"] if is_first or types_as == "column" else ""
        cells = [number, column["name"], column["type"], *spell(column["start"], column["length"]), record_type]
        rows.append([cells[index] for index in order])
    sheet, separator = io.StringIO(), rng.choice("\t;,")
    csv.writer(sheet, delimiter=separator).writerows(rows)
    return sheet.getvalue(), separator


def read_sheet(sheet, separator):
    return parse_layout(split_cells(sheet, separator))


def paste(person, sheet, cell=""):
    block = OpenBlock(person, f"contracts[{SLUG}-files].definition")
    return block.save(act=f"paste:contracts.0.definition.columns{cell}", pasted=sheet)


def list_fields():
    columns = load_revision().record.contracts[0].definition.columns
    return [(column.item_key, column.start, column.length) for column in columns]


def test_every_spelling_of_a_sheet_gives_its_layout():
    for seed in range(300):
        rng = random.Random(seed)
        columns = generate_layout(rng)
        sheet, separator = write_sheet(columns, rng)
        assert read_sheet(sheet, separator).fields == columns, sheet


def test_what_has_no_field_is_kept_or_named():
    sheet = "Bank format\nField;Position;;Size;Usage;Value\n;From;To\nKind;1;2;2;C;01\n"
    sheet += "See page 4\nText;3;1,002;1.000;M\nTotal;;;1002"
    layout = read_sheet(sheet, ";")
    assert layout.fields == [
        {"name": "Kind", "start": 1, "length": 2, "required": None, "description": "Usage: C; Value: 01"},
        {"name": "Text", "start": 3, "length": 1000, "required": True},
    ]
    assert sorted(layout.skipped_rows) == ["Bank format", "See page 4", "Total 1002"]


@pytest.mark.parametrize(
    ("rows", "cause"),
    [
        ("Kind;02-Jan;2", "makes a date of it"),
        ("Kind;1-2;3", "from 1 to 2, but its length is 3"),
        ("Kind;5-2;", "before its start"),
        ("Amount;1;9,2", "not a position or a length"),
        ("Kind;1;2\nDate;3;8\nKind;1;2", "restart at Kind"),
    ],
)
def test_an_unclear_sheet_is_refused_with_its_cause(rows, cause):
    with pytest.raises(UnreadableText, match=cause):
        read_sheet(f"Name;Position;Length\n{rows}", ";")


@pytest.mark.slow
def test_record_types_are_pasted_one_by_one_and_again(catalog, ann):
    client = start(ann, "files", written_by="consumer")
    paste(ann, HEADER)
    paste(ann, "Trailer\nName;Start;Length\nKind;1;2\nCount;5;6")
    assert "Gap at positions 3 to 4" in text(client.get(DESIGN))
    assert [finding.message for finding in revisions.list_findings(load_revision()) if "columns" in finding.path] == [
        "No field covers positions 3 to 4, before Count."
    ]
    paste(ann, HEADER.replace("Reserved\t11", "Time\t11"))
    paste(ann, "Name,Start,Length\nBatch,3,2", ".5.name")
    assert list_fields() == [
        ("Kind (Header record)", 1, 2),
        ("Date (Header record)", 3, 8),
        ("Time (Header record)", 11, 4),
        ("Reserved (Header record)", 15, 6),
        ("Kind (Trailer)", 1, 2),
        ("Batch (Trailer)", 3, 2),
        ("Count (Trailer)", 5, 6),
    ]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("rows", "cause"),
    [
        ("Kind;1;2\nCount;3;8", "Other fields have these positions"),
        ("Kind;1;1\nDate;2;0", "Date: Length is less than 1"),
        ("", "No row below its headings"),
        ("\n".join(f"F{number};{number};1" for number in range(30, 1029)), "The limit is 1,000"),
    ],
    ids=["another record", "no length", "no rows", "too many"],
)
def test_a_refused_paste_changes_nothing(catalog, ann, rows, cause):
    start(ann, "files")
    paste(ann, HEADER.partition("\n")[2])
    before = list_fields()
    assert cause in paste(ann, f"Name;Start;Length\n{rows}").text
    assert list_fields() == before


@pytest.mark.parametrize(
    "typed",
    ["16:00 America/New_York", "by 4 p.m. (america/new york)", "16.00, AMERICA/NEW_YORK", "1600 America/New_York"],
)
def test_a_deadline_has_one_stored_spelling(typed):
    record = documents.parse({"contracts": [{"definition": {"deadline": typed}}]})
    assert record.contracts[0].definition.deadline == "16:00 America/New_York"


@pytest.mark.parametrize(
    ("typed", "cause"),
    [("04:00", "no time zone"), ("4:00 EST", "named after a city"), ("25:00 UTC", "not a time of day")],
)
def test_an_unclear_deadline_is_refused(typed, cause):
    with pytest.raises(InvalidRecord, match=cause):
        documents.parse({"contracts": [{"definition": {"deadline": typed}}]})


def test_a_title_names_the_record_type_of_a_few_later_fields():
    sheet = "Detail\nName;Position;Contents\nKind;1-2;'6'\nDetail, continued\nSum;3-94;N\nFile Control (9)\nRun;56-61;N"
    fields = read_sheet(sheet, ";").fields
    assert [(field["record_type"], field["type"]) for field in fields] == [
        ("Detail", "'6'"),
        ("Detail", "N"),
        ("File Control (9)", "N"),
    ]
