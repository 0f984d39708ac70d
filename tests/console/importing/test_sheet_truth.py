"""A sheet's preview and its last message are true, and its records say only what the sheet or a person did."""

import csv
import io

import pytest

from registry.models import Integration, System, Team
from tests.console.browsing import read_fragment_form, text
from tests.console.document.blocks import Window, parse, read_text
from tests.console.importing.imported import load_draft, load_roles
from tests.console.importing.sheet_previews import assign, upload

pytestmark = pytest.mark.slow
CONTRACT = "field:contracts.0"
ROW = {
    "ID": "feed",
    "Name": "Feed",
    "Source": "Ledger",
    "Target": "Bank",
    "Target team": "",
    "Protocol": "file",
    "Via": "Bus",
    "Pattern of the name": "a.csv",
    "Criticality": "low",
    "Description": "Pay",
    "Remark": "Old",
}
MEANINGS = {"Via": f"{CONTRACT}.through", "Pattern of the name": f"{CONTRACT}.definition.file_pattern"}
CHANGES = [
    {"Via": "Boomi"},
    {"Pattern of the name": "b.csv"},
    {"Target": "Tax", "Target team": "Revenue"},
    {"Protocol": "AMQP"},
    {"Criticality": "high"},
    {"Description": "Refund"},
    {"Remark": "New"},
    {"Name": "Payments"},
]


def write_sheet(*rows):
    text = io.StringIO()
    csv.writer(text).writerows([rows[0].keys(), *(row.values() for row in rows)])
    return text.getvalue()


def import_sheet(client, person, text, meanings=(), **choices):
    """Return the last preview, and the page after it."""
    url = upload(client, person, text)
    preview = client.post(url, assign(client.get(url), dict(meanings)) | {"refresh": "1"})
    page = parse(preview.content)
    form = read_fragment_form(page.find(id="assignments").decode_contents())
    return page, read_text(parse(client.post(url, form | choices, follow=True).content))


def load_catalog():
    return set(System.objects.values_list("slug")), set(Team.objects.values_list("slug"))


@pytest.mark.long("importing")
@pytest.mark.parametrize("is_edited", [False, True])
@pytest.mark.parametrize("change", CHANGES, ids=lambda change: next(iter(change)))
def test_a_row_that_differs_says_so_and_creates_nothing(client, ann, ada, change, is_edited):
    ann.groups.add(*ada.groups.all())
    import_sheet(client, ann, write_sheet(ROW), MEANINGS)
    if is_edited:
        assert Window(client, "feed").type("overview.project", "Move")["saved"]
    before = load_draft("feed").document, load_catalog()
    preview, _ = import_sheet(client, ann, write_sheet(ROW), MEANINGS)
    assert "not taken" not in preview.text

    preview, page = import_sheet(client, ann, write_sheet(ROW | change), MEANINGS)

    assert (load_draft("feed").document, load_catalog()) == before
    assert "Differs, not taken" in read_text(preview.select_one("details[open]#integrations"))
    assert "was imported" not in page and "differs from 1 integration. Those values were not taken." in page


@pytest.mark.long("importing")
def test_a_correction_takes_the_values_and_creates_their_system(client, ann):
    import_sheet(client, ann, write_sheet(ROW), MEANINGS)
    _, page = import_sheet(client, ann, write_sheet(ROW | CHANGES[0] | CHANGES[1]), MEANINGS, corrects="on")
    [contract] = load_draft("feed").record.contracts
    assert (contract.through, contract.definition.file_pattern) == ("boomi", "b.csv")
    assert System.objects.filter(slug="boomi").exists() and "Corrected drafts: 1." in page and "differs" not in page


def test_the_source_writes_the_file_and_nobody_is_said_to_connect(client, ann):
    import_sheet(client, ann, "Source,Target,Protocol\nLedger,Bank,SFTP")
    [contract] = load_draft("ledger-to-bank").record.contracts
    assert getattr(contract, contract.definition.written_by or "name") == "ledger"
    page = text(client.get("/integrations/ledger-to-bank/design/"))
    assert "Bank receives files from Ledger" in page
    assert "connects to" not in page and "direction not stated" not in page


def test_consumer_and_provider_dont_tell_who_writes(client, ann):
    import_sheet(client, ann, "Consumer,Provider,Protocol\nLedger,Bank,SFTP")
    assert load_draft("ledger-to-bank").record.contracts[0].definition.written_by is None


@pytest.mark.long("importing")
@pytest.mark.parametrize("protocol", ["REST", "gRPC", "GraphQL", "WebSocket", "SOAP", "Database"])
def test_who_connects_is_asked_once(client, ann, protocol):
    url = upload(client, ann, f"ID,Source,Target,Protocol\none,A,B,{protocol}\ntwo,C,D,{protocol}")
    [question] = parse(client.get(url).content).select("[aria-labelledby=callers] select")
    client.post(url, {question["name"]: "target"})
    assert load_roles("one") == {"b": "consumer", "a": "provider"}
    assert load_roles("two") == {"d": "consumer", "c": "provider"}


@pytest.mark.parametrize("protocol", ["JDBC", "REST"])
def test_nobody_is_said_to_connect_without_an_answer(client, ann, protocol):
    preview, page = import_sheet(client, ann, f"Source,Target,Protocol\nOracle,Reports,{protocol}")
    loss = "Left empty: the sides and contracts of 1 row"
    assert loss in read_text(preview.select_one("[aria-labelledby=callers]")) and loss in page
    assert load_roles("oracle-to-reports") == {"oracle": None, "reports": None}
    assert "from Oracle to Reports" in load_draft("oracle-to-reports").record.notes[0].text


@pytest.mark.long("importing")
@pytest.mark.parametrize(
    "cells",
    [
        {"Ticket": ("R-1", "R-2"), "Pattern of the name": ("a.csv", "b.csv"), "Description": ("Codes", "Countries")},
        {"ID": ("4711", "4712")},
        {"ID": ("feed", "feed"), "Name": ("Codes", "Countries")},
        {"Interface": ("Feed", "Feed"), "Name": ("Codes", "Countries")},
    ],
    ids=" ".join,
)
def test_rows_that_become_one_integration_are_named_and_lose_no_cell(client, ann, cells):
    sides = {"Source": "Ledger", "Target": "Bank", "Protocol": "file"}
    rows = [sides | {heading: pair[index] for heading, pair in cells.items()} for index in (0, 1)]
    meanings = {heading: meaning for heading, meaning in MEANINGS.items() if heading in cells}
    preview, _ = import_sheet(client, ann, write_sheet(*rows), meanings)
    integration = Integration.objects.get()
    stored = f"{integration.slug} {integration.name} {integration.revisions.get().document}"
    assert [cell for pair in cells.values() for cell in pair if cell not in stored] == []
    assert "2 rows in one: line 2, line 3" in read_text(preview.select_one("details[open]#integrations"))


def test_a_heading_that_is_the_label_or_name_of_one_field_is_preselected(client, ann):
    meanings = {
        "FILE_NAME": f"{CONTRACT}.definition.file_pattern",
        "holiday-calendar": f"{CONTRACT}.definition.holiday_calendar",
        "Gateway or middleware": f"{CONTRACT}.through",
        "total_ms": f"{CONTRACT}.policy.timeouts.total_ms",
        "File name": "note",
        "Frequency": "note",
        "Strategy": "note",
        "Type": "type",
    }
    row = {"Source": "A", "Target": "B", "Protocol": "file"} | dict.fromkeys(meanings, "x")
    preview = client.get(upload(client, ann, write_sheet(row)))
    form = read_fragment_form(parse(preview.content).find(id="assignments").decode_contents())
    assert assign(preview, meanings).items() <= form.items()
