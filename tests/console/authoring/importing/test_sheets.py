"""A sheet's preview asks what columns and values mean, and offers to correct the drafts of an earlier file."""

import io
import itertools

import openpyxl
import pytest
from django.db import transaction
from openpyxl.styles import Font

from registry.models import Integration
from registry.services.authoring import landscape_imports, uploads
from tests.console.authoring.importing.imported import load_draft, load_roles
from tests.console.authoring.importing.sheet_previews import assign, tick_rows, upload

pytestmark = pytest.mark.quick

SHEET = "Source,Target,Method,Status\nLedger,Bank,SFTP PGP,Live\nKiosk,Prices,REST,*Retired*\n"
FIRST_ROW = f"{uploads.PASTED}, line 1"
CORRECTED = SHEET.replace("SFTP PGP", "file")


@pytest.mark.slow
def test_columns_and_values_are_assigned_and_the_rest_becomes_a_note(client, ann):
    url = upload(client, ann, SHEET.replace("Source,Target,Method", "Giver,Taker,How"))
    preview = client.get(url)
    assert "Ledger · Kiosk" in preview.text
    answers = assign(preview, {FIRST_ROW: "header", "Giver": "source", "Taker": "target", "How": "protocol"})
    preview = client.post(url, answers | {"refresh": "1"})
    assert "ledger, bank (sides unknown)" in preview.text
    assert not Integration.objects.exists()

    client.post(url, answers | assign(preview, {"Protocol: SFTP PGP": "file"}))

    assert load_roles("ledger-to-bank") == {"bank": "consumer", "ledger": "provider"}
    assert load_draft("ledger-to-bank").record.notes[0].text == "- Status: Live\n- Protocol: SFTP PGP"
    assert load_draft("kiosk-to-prices").record.notes[0].text == r"- Status: \*Retired\*"


@pytest.mark.slow
def test_a_corrected_file_decides_the_sides_that_an_unknown_protocol_left_open(client, ann):
    assert client.post(upload(client, ann, SHEET), follow=True).status_code == 200
    assert load_roles("ledger-to-bank") == {"ledger": None, "bank": None}
    url = upload(client, ann, CORRECTED)
    assert "Correct 1 unedited draft" in " ".join(client.get(url).text.split())

    client.post(url, {"corrects": "on"})
    client.post(url)

    assert load_roles("ledger-to-bank") == {"bank": "consumer", "ledger": "provider"}
    assert Integration.objects.count() == 2


def import_sheet(content, person, answers):
    plan = landscape_imports.build_plan(content, "a", by=person, answers=answers)
    landscape_imports.apply(plan, by=person)
    return plan


@pytest.mark.slow
@pytest.mark.parametrize("row", ["Till,Stock,REST", "Client,Server,REST", "Till;Stock;REST"])
def test_a_first_row_that_may_be_data_is_asked_about(client, ann, row):
    separator = row[-5]
    url = upload(client, ann, f"{row}\nDesk{separator}Clock\n")
    preview = client.get(url)
    answers = assign(preview, dict(zip(row.split(separator), ("consumer", "provider", "protocol"), strict=True)))
    assert "Say whether the first row is data." in client.post(url, answers).text
    assert not Integration.objects.exists()
    client.post(url, answers | assign(preview, {FIRST_ROW: "data"}))
    assert Integration.objects.count() == 2


def test_the_protocol_decides_the_sides_and_a_flow_is_named_from_its_source(ann):
    sheet = b"Source,Target,Protocol,Mode\nShop,Tax,REST,Batch\nHR,Payroll,SFTP,\n"
    console = landscape_imports.build_plan(sheet, "a", by=ann, answers={})
    api = landscape_imports.build_plan(sheet, "a", by=ann)
    assert [(row.slug, row.name, row.detail) for row in console.integrations] == [
        ("shop-to-tax", "Shop to Tax", "shop → tax · synchronous · rest"),
        ("hr-to-payroll", "HR to Payroll", "hr → payroll · file-based · file"),
    ]
    assert [row.slug for row in api.integrations] == ["tax-to-shop", "payroll-to-hr"]
    assert "the protocol suggests the opposite" in str(api.notes)


@pytest.mark.slow
@pytest.mark.parametrize("readings", [(None, {}), ({}, None), ({}, {})])
@pytest.mark.parametrize("size", [1, pytest.param(2, marks=pytest.mark.long("sweeps"))])
def test_neither_way_makes_twins_of_what_the_other_imported(ann, readings, size):
    rows = map(",".join, itertools.product(("A,B", "B,A"), ("REST,", "REST,Async", "SFTP,", "Kafka,Sync")))
    for chosen in itertools.combinations(rows, size):
        sheet = "\n".join(("Source,Target,Protocol,Mode", *chosen)).encode()
        with transaction.atomic():
            import_sheet(sheet, ann, readings[0])
            assert import_sheet(sheet + b"\n", ann, readings[1]).count == 0, chosen
            transaction.set_rollback(True)


@pytest.mark.parametrize(("row", "slug"), [(b"B,A,SFTP", "b-to-a"), (b"A,B,REST", "a-to-b-2")])
def test_a_flow_doesnt_hide_another_integration_of_its_systems(ann, row, slug):
    header = b"Source,Target,Protocol\n"
    import_sheet(header + b"A,B,SFTP", ann, {})
    assert "a-to-b exists with the opposite sides" in str(import_sheet(header + row, ann, None).notes)
    import_sheet(header + row, ann, {})
    assert load_roles(slug) == {"a": "consumer", "b": "provider"}
    assert import_sheet(header + row, ann, None).integrations[0].slug == slug


@pytest.mark.parametrize(("readings", "name"), [((None, {}), "42"), (({}, None), "00042")])
def test_a_workbook_keeps_its_zeros_and_names_struck_rows(ann, readings, name):
    workbook, file = openpyxl.Workbook(), io.BytesIO()
    [sheet] = workbook.worksheets
    sheet.append(["Name", "Consumer", "Provider"])
    sheet.append([42, 7, "Stock"])
    sheet["A2"].number_format = sheet["B2"].number_format = "00000"
    sheet["C2"].font = Font(strike=True)
    workbook.save(file)
    first, second = (import_sheet(file.getvalue(), ann, answers) for answers in readings)
    assert "Struck rows and cells are imported too. (a, sheet Sheet, row 2)" in first.notes
    assert (Integration.objects.get().name, second.count) == (name, 0)


@pytest.mark.slow
def test_columns_give_the_url_timeout_and_retries_only_from_plain_cells(client, ann, catalog):
    rows = [
        "A,B,REST,https://b.example.com,2.5,0",
        "A,B,REST,,9,",
        "A,C,REST,ask Bob,800 ms,3 for reads",
        "A,D,Kafka,,1,",
    ]
    url = upload(client, ann, "\n".join(("Consumer,Provider,Protocol,Host,Wait,Again", *rows)))
    meanings = {"Host": "base_urls.staging", "Wait": "policy.timeouts.total_ms", "Again": "policy.retry.max_retries"}
    answers = assign(client.get(url), {column: f"field:contracts.0.{name}" for column, name in meanings.items()})
    preview = client.post(url, answers | {"refresh": "1"})
    assert "The number has no unit." in preview.text and "Total timeout: 2" not in preview.text
    answers |= assign(preview, {"Wait": "s"})
    preview = client.post(url, answers | {"refresh": "1"})
    assert "rest · URL in Staging: https://b.example.com · Total timeout: 2.5 s" in preview.text
    assert "rest · Total timeout: 800 ms" not in preview.text
    client.post(url, answers | tick_rows(preview))
    plain, worded, events = (load_draft(f"a-to-{provider}").document for provider in "bcd")
    assert plain["contracts"][0]["base_urls"] == [{"environment": "staging", "url": "https://b.example.com"}]
    assert plain["contracts"][0]["policy"] == {"retry": {"max_retries": 0}, "timeouts": {"total_ms": 2_500}}
    assert worded["contracts"][0]["policy"] == {"timeouts": {"total_ms": 800}}
    assert worded["notes"][0]["text"] == "- Host: ask Bob\n- Again: 3 for reads"
    assert "Wait: 9" in plain["notes"][0]["text"] and "Wait: 1" in events["notes"][0]["text"]


@pytest.mark.slow
@pytest.mark.parametrize(("column", "is_ticked"), [("Remarks", False), ("Description", False), ("Remarks", True)])
def test_the_settings_of_a_row_with_other_words_wait_for_a_tick(client, ann, column, is_ticked):
    words = "agreed " * 20 + "for staging only"
    url = upload(client, ann, f"Consumer,Provider,Protocol,Retries,{column}\nA,B,REST,5,{words}\nA,C,REST,none,")
    answers = assign(client.get(url), {"Retries": "field:contracts.0.policy.retry.max_retries"})
    preview = client.post(url, answers | {"refresh": "1"})
    assert words in preview.text
    client.post(url, answers | (tick_rows(preview) if is_ticked else {}))
    worded, plain = (load_draft(f"a-to-{provider}").record for provider in "bc")
    assert worded.contracts[0].policy.retry.max_retries == (5 if is_ticked else None)
    assert ("Retries: 5" in worded.notes[0].text) != is_ticked
    assert plain.contracts[0].policy.retry.max_retries == 0
