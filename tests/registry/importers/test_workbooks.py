"""Headers of several rows, words outside the columns, and further sheets."""

import datetime

import pytest

from registry.design.record.findings import InvalidRecord
from registry.document.sheet_editor import SheetEditor
from registry.importers import sheets as sheet_importer
from registry.importers.reading import archives
from tests.sheets import read_sheet, write_workbook

HEADER = ["Name", "Consumer", "Provider", "Protocol", "Read timeout"]
ROW = ["Orders", "Shop", "Ledger", "REST", "30 s"]
OTHER_ROW = ["Stock", "Shop", "Depot", "REST", "2 s"]
WORDS = "Staging only"


def read(sheets, answers=(), **layout):
    return read_sheet(write_workbook(sheets, **layout), "a.xlsx", answers=answers)


def list_values(contents, slug="orders"):
    return [words for _, words in contents.integrations[slug].values]


def get_note(contents, slug="orders"):
    return contents.integrations[slug].document["notes"][0]["text"]


@pytest.mark.parametrize(
    ("heading", "sheets", "layout"),
    [
        ("Cell comment", {"List": [HEADER, ROW]}, {"comments": {"E2": WORDS}}),
        ("Cell comment", {"List": [HEADER, ROW]}, {"comments": {"E1": WORDS}}),
        ("Cell comment", {"List": [HEADER, ROW]}, {"comments": {"G2": f"[Threaded comment]\nA…\nComment:\n {WORDS}"}}),
        ("Cell comment", {"List": [HEADER, OTHER_ROW, ROW[:4]]}, {"comments": {"E2": WORDS}, "merged": ["E2:E3"]}),
        ("Sheet name", {WORDS: [HEADER, ROW]}, {}),
        ("Above the header", {"List": [[WORDS], HEADER, ROW]}, {"merged": ["A1:E1"]}),
        ("Above the header", {"List": [[None, None, None, WORDS], HEADER, ROW]}, {"merged": ["D1:E1"]}),
        ("Between the rows", {"List": [HEADER, [WORDS], OTHER_ROW, ROW]}, {"merged": ["A2:E2"]}),
        ("Between the rows", {"List": [HEADER, [WORDS], ROW]}, {}),
        ("Between the rows", {"List": [HEADER, ROW, [], [WORDS]]}, {}),
    ],
)
def test_words_outside_the_columns_hold_settings_back_until_they_are_answered(heading, sheets, layout):
    held = read(sheets, **layout)
    assert list(held.assignments.questions[f"words:{heading}"].samples) == [WORDS]
    assert not list_values(held)
    assert f"- {heading}: {WORDS}\n- Read timeout: " in get_note(held)
    assert list_values(read(sheets, {f"words:{heading}": "take"}, **layout))


def test_a_comment_or_band_leaves_the_rows_before_it_alone():
    contents = read({"List": [HEADER, ROW, [WORDS], OTHER_ROW]}, merged=["A3:E3"], comments={"E4": "Ask Bob"})
    assert (list_values(contents), list_values(contents, "stock")) == (["30 s"], [])


def test_the_names_of_several_sheets_of_integrations_are_words():
    assert list_values(read({"Europe": [HEADER, ROW], "Systems": [["Name"], ["Shop"]]})) == ["30 s"]
    contents = read({"Europe": [HEADER, ROW], "Asia": [HEADER, OTHER_ROW]})
    assert list(contents.assignments.questions["words:Sheet name"].samples) == ["Europe", "Asia"]
    assert not list_values(contents)


@pytest.mark.parametrize(
    ("header", "merged"),
    [
        ([["Name", "Consumer", None, "Provider"], [None, *["System", "Team"] * 2]], ["A1:A2", "B1:C1", "D1:E1"]),
        ([["Name", "Consumer", None, "Provider"], [None, *["Name", "Owner"] * 2]], ["B1:C1", "D1:E1"]),
        ([["List"], [None, "Consumer", None, "Provider"], ["Name", *["App", "Team"] * 2]], ["A1:E1", "B2:C2", "D2:E2"]),
        (
            [["Name", "Parties"], [None, "Consumer", None, "Provider"], [None, *["System", "Team"] * 2]],
            ["A1:A3", "B1:E1", "B2:C2", "D2:E2"],
        ),
    ],
)
def test_a_header_can_have_several_rows(header, merged):
    contents = read({"List": [*header, ["Orders", "Shop", "Sales", "Ledger", "Books"]]}, merged=merged)
    assert contents.systems == {
        "shop": {"name": "Shop", "team": "sales"},
        "ledger": {"name": "Ledger", "team": "books"},
    }
    assert (list(contents.integrations), contents.notes) == (["orders"], {})


@pytest.mark.parametrize("merged", [["A1:B1", "C1:D1"], ["A1:B1", "C1:D1", "E1:E1"], []])
@pytest.mark.parametrize("heading", ["Status", "Since"])
def test_a_group_heading_needs_no_merged_cell(heading, merged):
    header = [["Interface", None, "Systems", None, "Lifecycle"], ["ID", *HEADER[:3], heading]]
    contents = read({"List": [*header, ["IF-1", *ROW[:3], "Live"]]}, merged=merged)
    assert (list(contents.integrations), list(contents.systems)) == (["if-1"], ["shop", "ledger"])


def test_a_column_rto_is_that_of_the_whole_integration():
    header = [["Interface", *[None] * 3, "Service level"], [*HEADER[:4], "RTO", "Other"]]
    contents = read({"List": [*header, [*ROW[:4], "4 h"]]}, merged=["A1:D1", "E1:F1"])
    assert contents.integrations["orders"].document["sla"]["rto"] == "PT4H"


def test_bands_tell_equal_headings_apart():
    header = [[*HEADER[:4], "Staging", None, "Production"], [*[None] * 4, *["Read timeout", "Retries"] * 2]]
    sheets = {"List": [*header, [*ROW, 5, "2 s", 1]]}
    for merged in (["E1:F1", "G1:H1"], ["E1:F1", "G1:H1", "A1:A2", "B1:B2", "C1:C2", "D1:D2"]):
        contents = read(sheets, merged=merged)
        assert not list_values(contents)
        assert "- Staging Retries: 5\n- Production Read timeout: 2 s" in get_note(contents)


def test_wide_headings_dont_swallow_the_first_row():
    contents = read(
        {"List": [["Consumer", None, "Provider"], ["Shop", "new", "Bank", "old"]]}, merged=["A1:B1", "C1:D1"]
    )
    assert list(contents.integrations) == ["shop-to-bank"]


@pytest.mark.parametrize(
    ("name", "heading", "is_taken"),
    [
        ("Change log", "Name", False),
        ("Application owners", "Name", False),
        ("Our applications", "Name", True),
        ("Other", "System", True),
    ],
)
def test_a_further_sheet_gives_systems_only_if_it_says_so(name, heading, is_taken):
    further = {name: [["Interface", heading, "Description"], ["Orders", "Bob", "First version"]]}
    for sheets in (further | {"List": [HEADER, ROW]}, {"List": [HEADER, ROW]} | further):
        contents = read(sheets)
        assert ("bob" in contents.systems) is is_taken
        assert any("doesn't say what it lists" in note for note in contents.notes) is not is_taken
    assert "bob" in read(further).systems


@pytest.mark.parametrize(
    ("cell", "text"),
    [
        ((datetime.date(2026, 3, 4), "mm-dd-yy"), "2026-03-04"),
        ((1500, "0.00E+00"), "1500"),
        ((1.5, "# ?/?"), "1.5"),
        ((1.1, "0.00"), "1.10"),
        ((2.5, '0.000" s"'), "2.5 s"),
        ((0.99995, "0%"), "99.995%"),
    ],
)
def test_a_cell_is_unambiguous_where_its_format_is_not(cell, text):
    assert get_note(read({"List": [[*HEADER[:4], "Other"], [*ROW[:4], cell]]})) == f"- Other: {text}"


def test_a_sheet_that_is_named_after_an_own_environment_is_words():
    workbook = write_workbook({"Blue Lab list": [HEADER, ROW]})
    contents = sheet_importer.read(workbook, "a.xlsx", {}, {}, {}, {}, SheetEditor({"blue-lab": "Blue Lab"}))
    assert "words:Sheet name" in contents.assignments.questions


def test_a_workbook_in_strict_open_xml_has_to_be_saved_anew():
    parts = dict(archives.unpack(write_workbook({"List": [HEADER, ROW]})))
    usual = b"http://schemas.openxmlformats.org/officeDocument/2006/relationships"
    strict = b"http://purl.oclc.org/ooxml/officeDocument/relationships"
    parts["xl/workbook.xml"] = parts["xl/workbook.xml"].replace(usual, strict)
    with pytest.raises(InvalidRecord, match="has no sheet that can be read"):
        read_sheet(archives.pack(parts.items()), "a.xlsx")


def test_an_error_in_a_cell_that_names_nothing_is_kept_as_a_note():
    contents = read_sheet("Name,Consumer,Provider,Provider team\nOrders,Shop,Bank,#REF!")
    assert (contents.teams, get_note(contents)) == ({}, "- Provider team: #REF!")


@pytest.mark.parametrize(
    ("cell", "protocol"),
    [
        *[("REST OAuth2", "rest"), ("SFTP Batch", "file"), ("MQTT Broker", "events"), ("SOAP over HTTPS", "soap")],
        *[("Batch File", "file"), ("Batch REST", "")],
        *[("not REST", ""), ("REST or SOAP", ""), ("REST async", ""), ("HTTPS AS2", ""), ("EDIFACT", "")],
    ],
)
def test_a_cell_that_begins_with_a_protocol_preselects_it(cell, protocol):
    contents = read_sheet(f"Name,Consumer,Provider,Protocol\nOrders,Shop,Bank,{cell}")
    assert contents.assignments.questions[f"protocol:{cell.lower()}"].answer == protocol
    assert get_note(contents) == f"- Protocol: {cell}"


def test_a_preselected_protocol_can_be_left_empty():
    sheet = "Name,Consumer,Provider,Protocol\nOrders,Shop,Bank,REST OAuth2"
    assert read_sheet(sheet).integrations["orders"].document["contracts"][0]["protocol"] == "rest"
    assert "contracts" not in read_sheet(sheet, answers={"protocol": "skip"}).integrations["orders"].document


@pytest.mark.parametrize(("cell", "through"), [("Kong", "kong"), ("none", None), ("-", None), ("direct", None)])
def test_a_column_middleware_is_preselected(cell, through):
    contents = read_sheet(f"Name,Consumer,Provider,Protocol,Middleware\nOrders,Shop,Bank,REST,{cell}")
    assert contents.integrations["orders"].document["contracts"][0].get("through") == through
    assert contents.systems.keys() - {"shop", "bank"} == {through} - {None}
