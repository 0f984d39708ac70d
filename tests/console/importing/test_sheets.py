"""A sheet's preview asks what columns and values mean, and offers to correct the drafts of an earlier file."""

import io
import itertools

import openpyxl
import pytest
from django.db import transaction
from openpyxl.styles import Font

from registry.authoring import uploads
from registry.models import Integration
from tests.console.browsing import read_fragment_form
from tests.console.document.blocks import parse, read_text
from tests.console.importing.imported import load_draft, load_roles
from tests.console.importing.sheet_previews import assign, upload
from tests.sheets import SOURCE_CALLS, plan_sheet, save_sheet

pytestmark = pytest.mark.quick

SHEET = "Source,Target,Protocol,Status\nLedger,Bank,EDIFACT,Live\nKiosk,Prices,REST,*Paused*\n"
FIRST_ROW = f"{uploads.PASTED}, line 1"
CORRECTED = SHEET.replace("EDIFACT", "file")


@pytest.mark.slow
def test_columns_and_values_are_assigned_and_the_rest_becomes_a_note(client, ann):
    url = upload(client, ann, SHEET.replace("Source,Target,Protocol", "Giver,Taker,How"))
    preview = client.get(url)
    assert "Ledger · Kiosk" in preview.text
    answers = assign(preview, {FIRST_ROW: "header", "Giver": "source", "Taker": "target", "How": "protocol"})
    preview = client.post(url, answers | {"refresh": "1"})
    assert "ledger, bank (sides unknown)" in preview.text
    assert not Integration.objects.exists()

    client.post(url, answers | assign(preview, {"Protocol: EDIFACT": "file", "REST": "source"}))

    assert load_roles("ledger-to-bank") == {"bank": "consumer", "ledger": "provider"}
    assert load_draft("ledger-to-bank").record.notes[0].text == "- Status: Live\n- Protocol: EDIFACT"
    assert load_draft("kiosk-to-prices").record.notes[0].text == r"- Status: \*Paused\*"


@pytest.mark.long("importing")
def test_a_corrected_file_decides_the_sides_that_an_unknown_protocol_left_open(client, ann):
    assert client.post(upload(client, ann, SHEET), follow=True).status_code == 200
    assert load_roles("ledger-to-bank") == {"ledger": None, "bank": None}
    url = upload(client, ann, CORRECTED)
    assert "Correct 1 unedited draft" in " ".join(client.get(url).text.split())

    client.post(url, {"corrects": "on"})
    client.post(url)

    assert load_roles("ledger-to-bank") == {"bank": "consumer", "ledger": "provider"}
    assert Integration.objects.count() == 2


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
    plan = plan_sheet(sheet, ann, SOURCE_CALLS)
    assert [(row.slug, row.name, row.detail) for row in plan.integrations] == [
        ("shop-to-tax", "Shop to Tax", "shop → tax · synchronous · rest"),
        ("hr-to-payroll", "HR to Payroll", "hr → payroll · file-based · file"),
    ]


@pytest.mark.long("sweeps")
@pytest.mark.parametrize("readings", list(itertools.product(({}, SOURCE_CALLS), repeat=2)), ids=str)
@pytest.mark.parametrize("size", [1, pytest.param(2, marks=pytest.mark.long("sweeps"))])
def test_a_sheet_makes_no_twins_with_or_without_the_answer_who_calls(ann, readings, size):
    rows = map(",".join, itertools.product(("A,B", "B,A"), ("REST,", "REST,Async", "SFTP,", "Kafka,Sync")))
    for chosen in itertools.combinations(rows, size):
        sheet = "\n".join(("Source,Target,Protocol,Mode", *chosen)).encode()
        with transaction.atomic():
            save_sheet(sheet, ann, readings[0])
            assert save_sheet(sheet + b"\n", ann, readings[1]).count == 0, chosen
            transaction.set_rollback(True)


@pytest.mark.slow
@pytest.mark.parametrize(("row", "slug"), [(b"B,A,SFTP", "b-to-a"), (b"A,B,REST", "a-to-b-2")])
def test_a_flow_doesnt_hide_another_integration_of_its_systems(ann, row, slug):
    header = b"Source,Target,Protocol\n"
    save_sheet(header + b"A,B,SFTP", ann)
    save_sheet(header + row, ann, SOURCE_CALLS)
    assert load_roles(slug) == {"a": "consumer", "b": "provider"}
    assert save_sheet(header + row, ann, SOURCE_CALLS).integrations[0].slug == slug


@pytest.mark.slow
@pytest.mark.parametrize("name", ["42", "00042"])
def test_a_workbook_keeps_its_zeros_and_names_struck_rows(ann, name):
    if name == "42":
        # An earlier release read the number without its zeros.
        save_sheet("Name,Consumer,Provider\n42,7,Stock", ann)
    workbook, file = openpyxl.Workbook(), io.BytesIO()
    [sheet] = workbook.worksheets
    sheet.append(["Name", "Consumer", "Provider"])
    sheet.append([42, 7, "Stock"])
    sheet["A2"].number_format = sheet["B2"].number_format = "00000"
    sheet["C2"].font = Font(strike=True)
    workbook.save(file)
    first, second = (save_sheet(file.getvalue(), ann) for _ in range(2))
    assert "Struck rows and cells are imported too. (a.csv, sheet Sheet, row 2)" in first.notes
    assert (Integration.objects.get().name, second.count) == (name, 0)


@pytest.mark.long("importing")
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
    answers |= assign(preview, {"Unit: Wait": "s"})
    preview = client.post(url, answers | {"refresh": "1"})
    assert "rest · URL in Staging: https://b.example.com · Total timeout: 2.5 s" in preview.text
    assert "rest · Total timeout: 800 ms" not in preview.text
    client.post(url, answers | assign(preview, {"Words in Host": "take", "Words in Again": "take"}))
    plain, worded, events = (load_draft(f"a-to-{provider}").document for provider in "bcd")
    assert plain["contracts"][0]["base_urls"] == [{"environment": "staging", "url": "https://b.example.com"}]
    assert plain["contracts"][0]["policy"] == {"retry": {"max_retries": 0}, "timeouts": {"total_ms": 2_500}}
    assert worded["contracts"][0]["policy"] == {"timeouts": {"total_ms": 800}}
    assert worded["notes"][0]["text"] == "- Host: ask Bob\n- Again: 3 for reads"
    assert "Wait: 9" in plain["notes"][0]["text"] and "Wait: 1" in events["notes"][0]["text"]


@pytest.mark.slow
@pytest.mark.parametrize(("column", "answer"), [("Remarks", ""), ("Purpose", "text"), ("Remarks", "take")])
def test_the_settings_of_a_row_with_other_words_wait_for_an_answer(client, ann, column, answer):
    words = "agreed " * 20 + "for staging only"
    url = upload(client, ann, f"Consumer,Provider,Protocol,Retries,{column}\nA,B,REST,5,{words}\nA,C,REST,none,")
    preview = client.get(url)
    assert words in preview.text
    page = client.post(url, assign(preview, {f"Words in {column}": answer}), follow=True)
    worded, plain = (load_draft(f"a-to-{provider}").record for provider in "bc")
    is_taken = answer == "take"
    assert worded.contracts[0].policy.retry.max_retries == (5 if is_taken else None)
    assert ("Retries: 5" in worded.notes[0].text) != is_taken
    assert (f"Kept as text: 1 setting that the words in “{column}” may limit." in page.text) != is_taken
    assert plain.contracts[0].policy.retry.max_retries == 0


@pytest.mark.long("importing")
def test_words_are_asked_about_once_for_each_column_and_one_button_answers_for_all(client, ann):
    rows = [f"A,B{number},REST,2,3,Purpose {number},{'' if number else 'Staging only'}" for number in range(12)]
    url = upload(client, ann, "\n".join(("Consumer,Provider,Protocol,Read timeout (s),Retries,Purpose,Remark", *rows)))
    page = parse(client.get(url).content)
    card = page.select_one("[aria-labelledby=words]")
    purposes, remarks = (read_text(select.find_parent("li")) for select in card.select("select"))
    assert "24 settings stay text" in purposes and all(f"Purpose {number}" in purposes for number in range(12))
    assert "2 settings stay text" in remarks and "Staging only" in remarks
    assert not card.find_parent("details") and not card.select("input")

    form = read_fragment_form(page.find(id="assignments").decode_contents()) | {"means:words:Remark": "text"}
    page = parse(client.post(url, form | {card.button["name"]: card.button["value"]}).content)
    assert not Integration.objects.exists()
    client.post(url, read_fragment_form(page.find(id="assignments").decode_contents()))

    policies = [load_draft(f"a-to-b{number}").record.contracts[0].policy for number in range(12)]
    assert {(policy.timeouts.read_ms, policy.retry.max_retries) for policy in policies} == {(2_000, 3)}
