"""A sheet's column can go to any simple field. The judge is the editor, into which the same text is typed."""

import csv
import io

import openpyxl
import pytest
from django.core.files.uploadedfile import SimpleUploadedFile
from django.db import transaction

from registry.design.fields.specs import get_specs
from registry.design.record import DesignRecord
from registry.document.fields.text import format_example
from registry.models import Integration, System
from tests.console.browsing import read_fragment_form
from tests.console.document.blocks import Window, parse, read_text
from tests.console.importing.imported import load_draft
from tests.console.importing.sheet_previews import TAKE_SETTINGS, assign, upload
from tests.sheets import plan_sheet

CONTRACT = "field:contracts.0"
FILE_COLUMNS = {
    "Via": f"{CONTRACT}.through",
    "Frequency": f"{CONTRACT}.definition.schedule",
    "File name": f"{CONTRACT}.definition.file_pattern",
    "Due": f"{CONTRACT}.definition.deadline",
    "Calendar": f"{CONTRACT}.definition.holiday_calendar",
}
FILES = """Consumer,Provider,Protocol,Via,Frequency,File name,Due,Calendar
Bank,Ledger,file,Group ESB,weekdays at 02:00,pay-YYYYMMDD.csv,04:00 Europe/London,GB-ENG
Tax,Ledger,file,group-esb,when Bob says so,tax.csv,soonish,Atlantis
Kiosk,Ledger,REST,none,,prices.csv,,
Depot,Ledger,Kafka,Bus,,,,
Shop,Ledger,REST,"Proxy, Firewall",,,,
"""
NOT_OFFERED = {
    *(f"overview.{name}" for name in ("project", "type", "criticality", "purpose")),
    *(f"contracts.0.{name}" for name in ("name", "protocol", "consumer", "provider")),
    *(f"contracts.0.{name}" for name in ("idempotent_by_nature", "retries_only_queries")),
}
"""Every sheet has the first ones as columns. The last two are chosen under *Idempotent*."""


def list_simple_fields(part=DesignRecord, prefix=""):
    for spec in get_specs(part):
        address = prefix + spec.name
        if spec.kind == "group" or address == "contracts":
            yield from list_simple_fields(spec.inner, f"{address}.0." if spec.kind == "items" else f"{address}.")
        elif spec.kind not in ("items", "code") and address not in NOT_OFFERED:
            yield address, spec


def import_sheet(client, person, text, meanings):
    url = upload(client, person, text)
    answers = assign(client.get(url), meanings)
    preview = client.post(url, answers | {"refresh": "1"})
    return preview, client.post(url, answers | TAKE_SETTINGS)


def write_sheet(protocol, cell):
    text = io.StringIO()
    csv.writer(text).writerows([("Consumer", "Provider", "Protocol", "Extra"), ("A", "B", protocol, cell)])
    return text.getvalue()


@pytest.mark.long("sweeps")
def test_each_field_gets_what_the_editor_makes_of_the_same_text(client, ann, catalog):
    System.objects.create(slug="edge-gateway", name="Edge gateway")
    differences = []
    for address, spec in list_simple_fields():
        text = dict(spec.choices)[spec.example] if spec.choices else format_example(spec)
        if spec.unit in ("ms", "s", "per second", "per minute", "per day"):
            text = f"{text} {spec.unit}"
        documents = []
        for is_typed in (False, True):
            with transaction.atomic():
                sheet = write_sheet((*spec.protocols, "REST")[0], "" if is_typed else text)
                import_sheet(client, ann, sheet, {"Extra": f"field:{address}"})
                if is_typed:
                    assert Window(client, "a-to-b").type(address, spec.example if spec.choices else text)["saved"]
                documents.append(load_draft("a-to-b").document)
                transaction.set_rollback(True)
        if documents[0] != documents[1]:
            differences.append((address, *documents))
    assert differences == []


@pytest.mark.quick
def test_each_simple_field_is_offered_under_a_name_of_its_own(client, ann):
    column = parse(client.get(upload(client, ann, write_sheet("REST", "1"))).content).select("select")[-1]
    options = [option for option in column.select("optgroup option") if "base_urls" not in option["value"]]
    assert {option["value"] for option in options} == {f"field:{address}" for address, _ in list_simple_fields()}
    assert len({(option.parent["label"], option.text) for option in options}) == len(options)


@pytest.mark.long("importing")
@pytest.mark.quick
def test_a_cell_that_is_not_understood_stays_a_note_and_its_row_is_named(client, ann):
    preview, saved = import_sheet(client, ann, FILES, FILE_COLUMNS)

    assert saved["Location"] == "/integrations/?revision_state=draft"
    [bank], [tax] = (load_draft(f"{name}-to-ledger").record.contracts for name in ("bank", "tax"))
    assert (bank.through, tax.through) == ("group-esb", "group-esb")
    assert (bank.definition.schedule, bank.definition.holiday_calendar) == ("weekdays at 02:00", "GB-ENG")
    assert load_draft("tax-to-ledger").document["contracts"][0]["definition"] == {"file_pattern": "tax.csv"}
    assert sorted(load_draft("tax-to-ledger").record.notes[0].text.splitlines()) == [
        "- Calendar: Atlantis",
        "- Due: soonish",
        "- Frequency: when Bob says so",
    ]
    assert [answer.text for answer in load_draft("kiosk-to-ledger").record.answers] == ["none"]
    assert {system.name for system in System.objects.all()} == {
        "Group ESB",
        *["Bank", "Tax", "Kiosk", "Depot", "Shop", "Ledger"],
    }
    rows = [(row.q.text, read_text(row.select_one(".end"))) for row in parse(preview.content).select("#unread li")]
    assert sorted(rows) == [
        ("Atlantis", "Tax to Ledger, line 3"),
        ("Bus", "Depot to Ledger, line 5"),
        ("Proxy, Firewall", "Shop to Ledger, line 6"),
        ("prices.csv", "Kiosk to Ledger, line 4"),
        ("soonish", "Tax to Ledger, line 3"),
        ("when Bob says so", "Tax to Ledger, line 3"),
    ]
    assert "Gateway or middleware: Group ESB" in preview.text
    again, _ = import_sheet(client, ann, FILES, FILE_COLUMNS)
    assert (again.context["plan"].count, again.context["plan"].corrections, Integration.objects.count()) == (0, {}, 5)


@pytest.mark.long("importing")
@pytest.mark.parametrize(
    ("heading", "cell", "total_ms"),
    [
        *(("Wait", cell, None) for cell in ("30", "max 30", "30 max", "~30", "1,500", "30.")),
        ("Wait", "30 s", 30_000),
        ("Wait (seconds)", "30", 30_000),
        ("Wait (s)", "300 ms", 300),
    ],
)
def test_a_time_gets_its_unit_from_the_cell_or_the_heading(client, ann, heading, cell, total_ms):
    sheet = write_sheet("REST", cell).replace("Extra", heading)
    import_sheet(client, ann, sheet, {heading: f"{CONTRACT}.policy.timeouts.total_ms"})
    record = load_draft("a-to-b").record
    assert (record.contracts[0].policy.timeouts.total_ms, bool(record.notes)) == (total_ms, total_ms is None)


@pytest.mark.parametrize(
    ("heading", "cell", "field", "words"),
    [
        ("Rate limit (per second)", "50", "", "3,000 per minute"),
        ("Rate limit [req/s]", "1.2k", "", "72,000 per minute"),
        ("Rate limit (per second)", "600 per minute", "", "600 per minute"),
        ("Requests per minute", "50", "", "50 per minute"),
        ("Daily quota", "500", "", "500 per day"),
        ("Read timeout (s)", "2.5", "", "2.5 s"),
        ("Total timeout in seconds", "30 max", "", "30 s"),
        ("Connect timeout (ms)", "200", "", "200 ms"),
        ("total_ms", "200", "", "200 ms"),
        ("Availability (%)", "99.9%", "", "99.9 %"),
        ("Retries", "3", "", "3"),
        ("Calls per day", "14400", "rate_limit.requests_per_minute", "10 per minute"),
        ("Calls/h", "100", "rate_limit.daily_quota", "2,400 per day"),
        ("Calls per day", "20000", "rate_limit.requests_per_minute", None),
        ("Rate limit", "50", "rate_limit.requests_per_minute", None),
        ("Rate limit (calls)", "50", "rate_limit.requests_per_minute", None),
        ("Wait (max)", "five", "timeouts.total_ms", None),
        ("Max retries (GET only)", "3", "retry.max_retries", None),
        ("Read timeout (staging)", "2 s", "", None),
    ],
)
def test_the_unit_of_a_heading_counts_for_every_quantity(ann, heading, cell, field, words):
    """Without `field`, the heading has to tell it. Without `words`, the cell has to stay a note."""
    answers = {f"column:{heading}": f"{CONTRACT}.policy.{field}"} if field else {}
    plan = plan_sheet(write_sheet("REST", cell).replace("Extra", heading), ann, answers)
    [integration] = plan.contents.integrations.values()
    assert [text for _, text in integration.values] == ([words] if words else [])
    assert ("notes" in integration.document, bool(plan.left_out)) == (not words, not words)


@pytest.mark.long("importing")
def test_nothing_is_created_from_assignments_that_the_preview_has_not_shown(client, ann):
    url = upload(client, ann, FILES)
    preview = client.get(url)
    for meanings, count in ((FILE_COLUMNS, 0), ({}, 5)):
        form = read_fragment_form(parse(preview.content).find(id="assignments").decode_contents())
        preview = client.post(url, form | assign(preview, meanings))
        assert Integration.objects.count() == count


@pytest.mark.long("importing")
def test_a_correction_keeps_the_fields_that_the_new_sheet_lacks(client, ann):
    import_sheet(client, ann, write_sheet("file", "a.csv"), {"Extra": FILE_COLUMNS["File name"]})
    url = upload(client, ann, write_sheet("file", "hourly"))
    client.post(url, assign(client.get(url), {"Extra": FILE_COLUMNS["Frequency"]}) | {"corrects": "on"})
    assert load_draft("a-to-b").document["contracts"][0]["definition"] == {
        "file_pattern": "a.csv",
        "schedule": "hourly",
    }


@pytest.mark.slow
def test_a_workbooks_percentage_is_read_as_it_is_shown(client, ann):
    workbook, file = openpyxl.Workbook(), io.BytesIO()
    [sheet] = workbook.worksheets
    sheet.append(["Consumer", "Provider", "Uptime"])
    sheet.append(["A", "B", 0.9995])
    sheet["C2"].number_format = "0.00%"
    workbook.save(file)
    client.force_login(ann)
    url = client.post("/landscape/import/", {"file": SimpleUploadedFile("a.xlsx", file.getvalue())})["Location"]
    client.post(url, assign(client.get(url), {"Uptime": "field:sla.availability_percent"}))
    assert load_draft("a-to-b").record.sla.availability_percent == "99.95"


AWKWARD_CELLS = (
    *("0", "-1", "9" * 40, "1,500", "5 min", "6m", "99.9%", "P1D", "25:61", "61 2 * * *", "1-3", "5 in a row"),
    *("yes", "N", "O", "unlimited", "1 business day", "not published", "https://[", "a\nb", "<b>*", "“”", "!!!"),
    *("Заказы", "🙂", "word " * 80),
)


@pytest.mark.long("sweeps")
@pytest.mark.parametrize("protocol", ["REST", "file", "gRPC", "WebSocket", "Kafka"])
def test_any_cell_is_shown_as_read_or_kept_as_a_note(client, ann, catalog, protocol):
    addresses = [*(address for address, _ in list_simple_fields()), "contracts.0.base_urls.staging"]
    headings = [f"Extra {number}" for number in range(len(addresses))]
    text = io.StringIO()
    rows = [(f"A{number}", "B", protocol, *[cell] * len(headings)) for number, cell in enumerate(AWKWARD_CELLS)]
    csv.writer(text).writerows([("Consumer", "Provider", "Protocol", *headings), *rows])
    meanings = {heading: f"field:{address}" for heading, address in zip(headings, addresses, strict=True)}
    url = upload(client, ann, text.getvalue())
    answers = assign(client.get(url), meanings)
    answers |= TAKE_SETTINGS
    preview = client.post(url, answers | {"refresh": "1"})
    assert preview.status_code == 200, preview.context["refused"].message
    plan = preview.context["plan"]
    for integration in plan.contents.integrations.values():
        unread = [cell for cell in plan.contents.unread_cells if cell.integration == integration.name]
        assert len(integration.values) + len(unread) == len(headings)
        assert all(f"- {cell.heading}: " in integration.document["notes"][0]["text"] for cell in unread)
    saved = client.post(url, answers)
    assert saved.status_code == 302, saved.context["refused"].message
