"""A sheet has one reading. The judge gives the same sheet and answers to the console and to the API."""

from urllib.parse import urlencode

import pytest
from django.core.files.uploadedfile import SimpleUploadedFile
from django.db import transaction
from django.test import Client

from registry.models import Integration, Revision, System, Team
from tests.console.browsing import read_fragment_form
from tests.console.document.blocks import parse
from tests.console.importing.imported import load_draft, load_roles
from tests.registry.importers.samples import CATALOG, SHEET

POLICY = "field:contracts.0.policy"
SETTINGS = """Source,Target,Protocol,Wait,Limit,Max retries,Purpose,Priority
Till,Stock,REST,2.5,50,3,Shows what is left,urgent
Kiosk,Stock,REST,800 ms,10,1,,low
Stock,Bank,EDIFACT,,,,,
"""
COLUMNS = {"column:Wait": f"{POLICY}.timeouts.total_ms", "column:Limit": f"{POLICY}.rate_limit.requests_per_minute"}
ANSWERS = COLUMNS | {
    "caller:REST": "target",
    "unit:Wait": "s",
    "unit:Limit": "/s",
    "words:Purpose": "take",
    "words:Criticality": "take",
    "protocol:edifact": "file",
    "criticality:urgent": "critical",
}
CASES = {
    "plain": (SHEET, {}),
    "catalog": (CATALOG, {}),
    "systems": ("System,Team,Cost\nTill,Shops,12\n", {}),
    "no answers": (SETTINGS, {}),
    "some answers": (SETTINGS, COLUMNS | {"caller:REST": "source"}),
    "all answers": (SETTINGS, ANSWERS),
    "type against protocol": ("From,To,Protocol,Mode\nShop,Tax,REST,Batch\nHR,Payroll,SFTP,\nHR,Tax,,\n", {}),
    "unknown column": ("From,To,Via\nKiosk,Ledger,Kafka\nDepot,Ledger,SFTP\n", {}),
    "assigned column": ("From,To,Via\nKiosk,Ledger,Kafka\nDepot,Ledger,SFTP\n", {"column:Via": "protocol"}),
    "no header": (
        "Till,Stock\nDesk,Clock\n",
        {"first-row:a.csv, line 1": "data", "column:Till": "consumer", "column:Stock": "provider"},
    ),
}


def send(client, sheet, answers=(), **params):
    pairs = [f"{key}={answer}" for key, answer in dict(answers).items()]
    query = urlencode({"filename": "a.csv", "apply": "true", "answer": pairs} | params, doseq=True)
    return client.post(f"/api/v1/import/landscape?{query}", sheet, "text/csv")


def import_in_console(person, sheet, answers):
    """Choose each answer once the preview asks for it, and send the page's own form."""
    client = Client()
    client.force_login(person)
    url = client.post("/landscape/import/", {"file": SimpleUploadedFile("a.csv", sheet.encode())})["Location"]
    response, open_answers = client.get(url), {f"means:{key}": answer for key, answer in answers.items()}
    while True:
        form = read_fragment_form(parse(response.content).find(id="assignments").decode_contents())
        chosen = {name: open_answers.pop(name) for name in form if name in open_answers}
        if not chosen:
            break
        response = client.post(url, form | chosen | {"refresh": "1"})
    assert open_answers == {}
    assert client.post(url, form).status_code == 302


def load_everything():
    return (
        sorted(Team.objects.values_list("slug", "name", "contact")),
        list(System.objects.order_by("slug").values_list("slug", "name", "description", "team__slug")),
        sorted(Revision.objects.values_list("integration__slug", "integration__name", "document")),
    )


@pytest.mark.long("importing")
@pytest.mark.parametrize(("sheet", "answers"), CASES.values(), ids=CASES)
def test_the_console_and_the_api_store_the_same(ann, ada, client_for, sheet, answers):
    ann.groups.add(*ada.groups.all())
    before = load_everything()
    with transaction.atomic():
        import_in_console(ann, sheet, answers)
        from_console = load_everything()
        transaction.set_rollback(True)

    assert send(client_for(ann), sheet, answers).status_code == 200

    assert load_everything() == from_console != before


@pytest.mark.quick
def test_a_program_answers_the_questions_of_the_preview(ann, client_for):
    response = send(client_for(ann), SETTINGS, ANSWERS).json()

    assert response["left_out"] == []
    assert ANSWERS.items() <= {question["key"]: question["answer"] for question in response["questions"]}.items()
    assert load_roles("till-to-stock") == {"stock": "consumer", "till": "provider"}
    assert load_draft("till-to-stock").document["contracts"][0]["policy"] == {
        "retry": {"max_retries": 3},
        "rate_limit": {"requests_per_minute": 3_000},
        "timeouts": {"total_ms": 2_500},
    }


@pytest.mark.parametrize("key", ANSWERS)
def test_a_question_without_an_answer_is_listed_as_left_out(ann, client_for, key):
    answers = {other: answer for other, answer in ANSWERS.items() if other != key}
    response = send(client_for(ann), SETTINGS, answers, apply="false").json()
    assert key in [left_out["question"] for left_out in response["left_out"]]


@pytest.mark.parametrize("params", [{}, {"guess_sides": "true"}])
@pytest.mark.parametrize(("heading", "cell"), [("Protocol", "REST"), ("Protocol", "EDIFACT"), ("Channel", "SFTP")])
def test_the_sides_are_never_guessed(ann, client_for, heading, cell, params):
    send(client_for(ann), f"Source,Target,{heading}\nLedger,Bank,{cell}\n", **params)
    assert load_roles("ledger-to-bank") == {"ledger": None, "bank": None}


def test_a_subject_answers_all_its_questions_that_have_no_answer_of_their_own(ann, client_for):
    sheet = "ID,Source,Target,Protocol\none,A,B,REST\ntwo,A,B,SOAP\n"
    send(client_for(ann), sheet, {"caller": "source", "caller:SOAP": "target"})
    assert (load_roles("one")["a"], load_roles("two")["a"]) == ("consumer", "provider")


def test_columns_with_the_same_heading_have_their_own_answers(ann, client_for):
    send(client_for(ann), "Consumer,Provider,Remark,Remark\nA,B,first,second\n", {"column:Remark #2": "skip"})
    assert load_draft("a-to-b").record.notes[0].text == "- Remark: first"


@pytest.mark.parametrize(
    ("sheet", "params", "message"),
    [
        (SETTINGS, {"answer": "caller:REST=nobody"}, "“nobody” doesn't answer the question caller:REST"),
        (SETTINGS, {"answer": "source"}, "names no question"),
        ("Till,Stock\nDesk,Clock\n", {}, "a.csv, line 1: may be a header or data"),
        ("Consumer,Other,Criticality,Team\nTill,Stock,high,Shops\n", {}, "a.csv: has no row that can be imported"),
    ],
    ids=["unknown option", "no key", "first row", "one side"],
)
def test_a_wrong_answer_or_a_missing_one_that_a_table_needs_is_refused(ann, client_for, sheet, params, message):
    response = send(client_for(ann), sheet, **params)
    assert response.status_code == 422
    assert message in str(response.json())
    assert not Integration.objects.exists()
