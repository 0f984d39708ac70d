"""A layout is pasted as people have it. The judge is the layout from which each sheet was written."""

import random

import pytest

from registry.authoring import revisions
from registry.design.record import documents
from registry.design.record.findings import InvalidRecord
from registry.document.pasted import UnreadableText
from registry.document.pasted.layout_headings import LAYOUT
from registry.document.pasted.layouts import parse_layout
from registry.document.pasted.tables import UnclearTable, read_table
from tests.console.browsing import text
from tests.console.document.blocks import DESIGN, SLUG, OpenBlock, PlainForm, load_revision, start
from tests.console.document.sheets import TROUBLES, Sheet, fill_in, name_columns

HEADER = "Header record\nName\tFrom\tTo\nKind\t1\t2\nDate\t3\t10\nReserved\t11\t14\nReserved\t15\t20"


def read_sheet(sheet, answers=()):
    table = read_table(sheet, LAYOUT, dict(answers))
    table.require_roles()
    return parse_layout(table)


def ask(sheet, answers=()):
    with pytest.raises(UnclearTable) as unclear:
        read_sheet(sheet, answers)
    return unclear.value.question


def paste(person, sheet, cell=""):
    block = OpenBlock(person, f"contracts[{SLUG}-files].definition")
    return block.save(act=f"paste:contracts.0.definition.columns{cell}", pasted=sheet)


def list_fields():
    columns = load_revision().record.contracts[0].definition.columns
    return [(column.item_key, column.start, column.length) for column in columns]


def test_every_spelling_of_a_sheet_gives_its_layout():
    for seed in range(300):
        sheet = Sheet(seed)
        assert read_sheet(sheet.text).fields == sheet.fields, sheet.text


@pytest.mark.long("document")
def test_a_troubled_sheet_gives_its_layout_at_once_or_after_its_author_has_answered():
    for seed in range(1000):
        sheet = Sheet(seed, random.Random(-seed).sample(TROUBLES, 1 + seed % 3))
        try:
            layout = read_sheet(sheet.text)
        except UnclearTable as unclear:
            layout = read_sheet(sheet.text, sheet.answer(fill_in(unclear.question)))
        assert layout.fields == sheet.fields, sheet.text


@pytest.mark.parametrize(
    ("sheet", "doubt"),
    [
        ("Name;Offset;Length\nKind;4;2", "counted from 0"),
        ("Name;Length\nKind;2\nSee the header\nDate;8", "may not be fields"),
        ("Name;Start;End\n;de;à\nKind;1;2", "may not be fields"),
        ("Details;Place\nName;Start;End\nKind;1;2", "may not be fields"),
        ("Name;Start;End\n;1;2", "names of the fields"),
        ("Name;Position\nKind;1\nDate;2", "No column has the ends"),
        ("Name;Length\nKind;2\nDate;8\nRest;10", "may not be fields"),
        ("Name;Start;Length\nKind;1;2\nTrailer\nName;Start;Fin\nKind;1;2", "Row 4 has other headings"),
        ("Name;Length\n" + "A;2\nB;3\nSee below\n" * 60, "Too many rows"),
    ],
    ids=range(9),
)
def test_known_headings_that_leave_a_doubt_ask(sheet, doubt):
    assert doubt in ask(sheet).message


@pytest.mark.parametrize(
    ("roles", "cause"),
    [
        (("name", "start", "start"), "Only one column can be"),
        (("name", "start", "offset"), "only one start"),
        (("name", "start", "colour"), "these columns hold: Fin"),
        (("skip", "start", "end"), "names of the fields"),
        (("skip", "skip", "skip"), "Every column"),
        (("start", "name", "end"), "not a position"),
    ],
)
def test_an_impossible_answer_is_asked_again(roles, cause):
    sheet = "Zone;Début;Fin\nCode;1;2"
    question = ask(sheet, fill_in(ask(sheet), *roles))
    assert question.is_error
    assert cause in question.message


def test_answers_do_not_count_for_another_text():
    answers = fill_in(ask("Zone;Début;Fin\nCode;3;4"), "name", "start", "end")
    assert [column.chosen for column in ask("Zone;Début;Taille\nCode;3;4", answers).columns] == [""] * 3


def test_a_text_file_is_split_despite_padded_ranges_and_a_long_name():
    sheet = """
Item       Columns  Type
------------------------
ID         1 -  4   "SITE  "
SITE       5 - 12   Text
LOCAL CODE 13       Flag
HEIGHT    14 - 20   Real"""
    fields = read_sheet(sheet, fill_in(ask(sheet))).fields
    positions = [(field["name"], field["start"], field["length"]) for field in fields]
    assert positions == [("ID", 1, 4), ("SITE", 5, 8), ("LOCAL CODE", 13, 1), ("HEIGHT", 14, 7)]


@pytest.mark.long("document")
def test_columns_are_assigned_without_javascript(catalog, ann):
    start(ann, "files")
    form = PlainForm(ann, f"contracts[{SLUG}-files].definition")
    box = form.html.select_one("[name^='pasted.'][name$='.columns']")["name"]
    typed = {box: "Zone\tDébut\tFin\r\nCode\t1\t4\r\n<b>Prix\t5\t12", "contracts.0.definition.first_load": "A year"}
    form.save(typed, act=box.replace("pasted.", "paste:"))
    assert "<b>Prix" in form.html.select_one(".pasted-columns table").text
    assert (list_fields(), load_revision().record.contracts[0].definition.first_load) == ([], "A year")
    assert "Only one column" in form.save(name_columns(["name", "end", "end"])).text
    form.save({"paste-column-1": "start"})
    assert list_fields() == [("Code", 1, 4), ("<b>Prix", 5, 8)]


@pytest.mark.long("document")
def test_a_new_version_asks_about_the_fields_and_record_types_that_it_lacks(catalog, ann):
    start(ann, "files")
    sheet = "Header\nName;From;To\nKind;1;2\nDate;3;10"
    assert "lacks" not in paste(ann, f"{sheet}\nTime;11;14\nTrailer\nKind;1;2").text
    assert "Removed: Time (Header); Kind (Trailer)." in paste(ann, sheet).assign(lacking="remove").text
    assert list_fields() == [("Kind (Header)", 1, 2), ("Date (Header)", 3, 8)]


@pytest.mark.long("document")
def test_the_dictionary_of_a_csv_file_is_pasted_and_renewed(catalog, ann):
    start(ann, "files")
    OpenBlock(ann, f"contracts[{SLUG}-files].definition").save({"contracts.0.definition.file_format": "csv"})
    paste(ann, "Field Name\tField Description\nid\tOurs\nprice\tNet")
    block = paste(ann, "Position\tField Name\tUnit\n2\tprice\tcents").assign("skip", "name", "remark")
    assert "The paste lacks 1 row" in block.text
    block.keep_rows()
    assert load_revision().document["contracts"][0]["definition"]["columns"] == [
        {"name": "id", "description": "Ours"},
        {"name": "price", "description": "Unit: cents"},
    ]


def test_what_has_no_field_is_kept_or_named():
    sheet = "Bank format\nField;Position;;Size;Usage;Value\n;From;To\nKind;1;2;2;C;01\n"
    sheet += "See page 4\nText;3;1,002;1.000;M\nTotal;;;1002"
    layout = read_sheet(sheet, fill_in(ask(sheet)) | {"paste-column-5": "remark"})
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
        read_sheet(f"Name;Position;Length\n{rows}")


@pytest.mark.long("document")
def test_record_types_are_pasted_one_by_one_and_again(catalog, ann):
    client = start(ann, "files", written_by="consumer")
    paste(ann, HEADER)
    paste(ann, "Trailer\nName;Start;Length\nKind;1;2\nCount;5;6")
    assert "Gap at positions 3 to 4" in text(client.get(DESIGN))
    assert [finding.message for finding in revisions.list_findings(load_revision()) if "columns" in finding.path] == [
        "No field covers positions 3 to 4, before Count."
    ]
    paste(ann, HEADER.replace("Reserved\t11", "Time\t11")).keep_rows()
    paste(ann, "Name,Start,Length\nBatch,3,2", ".5.name").keep_rows()
    assert list_fields() == [
        ("Kind (Header record)", 1, 2),
        ("Date (Header record)", 3, 8),
        ("Time (Header record)", 11, 4),
        ("Reserved (Header record)", 15, 6),
        ("Kind (Trailer)", 1, 2),
        ("Batch (Trailer)", 3, 2),
        ("Count (Trailer)", 5, 6),
    ]


@pytest.mark.long("document")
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


@pytest.mark.long("document")
def test_a_part_with_only_lengths_is_asked_for_its_starts(catalog, ann):
    start(ann, "files")
    paste(ann, "Name;Length\nKind;2\nDate;8\nAmount;9")
    assert "Add their starts, or paste the whole layout" in paste(ann, "Name;Length\nAmount;12\nTax;7").text
    assert list_fields() == [("Kind", 1, 2), ("Date", 3, 8), ("Amount", 11, 9)]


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
    fields = read_sheet(sheet).fields
    assert [(field["record_type"], field["type"]) for field in fields] == [
        ("Detail", "'6'"),
        ("Detail", "N"),
        ("File Control (9)", "N"),
    ]


@pytest.mark.parametrize("end", ["16¹", "16₁", "16①", "1½", "16<sup>1</sup>"])
def test_a_footnote_is_no_digit_of_a_position(end):
    rows = "<tr><th>Name<th>From<th>To<tr><td>Kind<td>1<td>7<tr><td>Count<td>8<td>"
    assert "not a position" in ask(f"<!--clipboard--><table>{rows}{end}</table>").message


@pytest.mark.long("document")
@pytest.mark.parametrize("order", [1, -1])
def test_the_parts_of_a_record_keep_their_fields_of_the_same_name(catalog, ann, order):
    start(ann, "files")
    for rows in ["Kind;1;2\nDate;3;8\nAmount;11;10", "Date;21;8\nAmount;29;10\nKind;39;2"][::order]:
        paste(ann, f"Name;Start;Length\n{rows}").keep_rows()
    assert [position for _, position, _ in list_fields()] == [1, 3, 11, 21, 29, 39]


@pytest.mark.long("document")
def test_a_shorter_version_moves_its_last_field(catalog, ann):
    start(ann, "files")
    paste(ann, "Name;Start;Length\nKind;1;2\nDate;3;8\nCode;11;2")
    paste(ann, "Name;Start;Length\nKind;1;2\nDate;3;6\nCode;9;2")
    assert list_fields() == [("Kind", 1, 2), ("Date", 3, 6), ("Code", 9, 2)]


@pytest.mark.long("document")
def test_a_further_part_that_may_count_from_zero_asks(catalog, ann):
    start(ann, "files")
    paste(ann, "Name;Position\nKind;0-1\nDate;2-9")
    assert "counted from 0" in paste(ann, "Name;Position\nAmount;10-19").text
    assert list_fields() == [("Kind", 1, 2), ("Date", 3, 8)]


@pytest.mark.parametrize("numbers", [("2.1", "2.2"), ("2a", "2b"), ("2-01", "2-02")])
def test_a_numbered_group_without_a_start_is_asked_for(numbers):
    sheet = "No;Name;Length\n1;Kind;2\n2;Account;20\n{};Bank;8\n{};Number;12\n3;Amount;9".format(*numbers)
    fields = read_sheet(sheet, fill_in(ask(sheet)) | {"paste-row-2": "skip"}).fields
    assert [field["start"] for field in fields] == [1, 3, 11, 23]


def test_a_possible_group_without_a_start_is_named():
    remarks = read_sheet("Name\tLength\nKind\t2\nAccount\t20\n  Bank\t8\n  Number\t12").remarks
    assert "Account may only group the next fields" in " ".join(remarks)


def test_the_marks_of_markdown_are_no_part_of_a_name():
    fields = read_sheet("| Name | Length |\n|--|--|\n| **Kind** | 2 |\n| `Date` | **8** |").fields
    assert [(field["name"], field["length"]) for field in fields] == [("Kind", 2), ("Date", 8)]
