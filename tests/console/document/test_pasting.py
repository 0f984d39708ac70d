"""Paste what you have. What wasn't understood stays visible."""

import json

import pytest

from registry.design.record.base import MAX_LINE_LENGTH
from tests.console.browsing import sign_in
from tests.console.document.blocks import DESIGN, OpenBlock, PlainForm, Window, load_revision, parse, run_command

CONTRACT = "contracts[payments-api]"
CURL = """curl https://payments.example.com/v1/refunds \\\n -H 'Authorization: Bearer s3cr3t' -d '{"amount": 49.90}'"""
DECLINED = {"status": "402", "code": "DECLINED", "action": "alert_and_stop"}
pytestmark = pytest.mark.usefixtures("draft")


def paste_errors(person, cells, cell="", roles=None):
    block = OpenBlock(person, f"{CONTRACT}.errors").save(act=f"paste:contracts.0.errors{cell}", pasted=cells)
    if roles is not None:
        block.assign(*roles)
    return block.keep_rows(), load_revision().document["contracts"][0]["errors"]


@pytest.mark.slow
def test_a_paste_changes_only_its_columns(ann, draft):
    old_row = draft.document["contracts"][0]["errors"][1]
    assert old_row["action"]
    _, errors = paste_errors(ann, "403\tFORBIDDEN", ".1.status", roles=())
    assert errors[1] == old_row | {"status": "403", "code": "FORBIDDEN"}
    _, errors = paste_errors(ann, "Status\tCode\n403\t\n")
    assert (errors[1].get("code"), errors[1]["action"]) == (None, old_row["action"])


@pytest.mark.long("document")
@pytest.mark.parametrize("cells", ["Status\t410\nCode\tGONE\n", "| Status | 410 |\n|--|--|\n| Code | GONE |"])
def test_a_table_with_its_labels_in_the_first_column_is_one_row(ann, draft, cells):
    _, errors = paste_errors(ann, cells)
    assert errors == [*draft.document["contracts"][0]["errors"], {"status": "410", "code": "GONE"}]


@pytest.mark.long("document")
def test_words_that_fit_no_choice_are_added_to_the_notes_once(ann):
    paste_errors(ann, "Status\tNotes\n401\tOurs\n")
    for _ in range(2):
        block, errors = paste_errors(ann, "402\tDECLINED\tCall the bank", ".1.status", roles=())
    assert errors[1] == {"status": "402", "code": "DECLINED", "notes": "Call the bank; Ours"}
    assert "“Call the bank” in row 2 was not understood" in block.text


@pytest.mark.parametrize(
    ("action", "expected"),
    [
        ("Call the bank", {"notes": "Call the bank; Card blocked Ask for another"}),
        ("fail fast", {"action": "fail_fast", "notes": "Card blocked Ask for another"}),
    ],
)
def test_a_cell_with_several_lines_keeps_them_all(ann, action, expected):
    _, errors = paste_errors(ann, f'Status\tAction\tNotes\n402\t{action}\t"Card blocked\nAsk for another"')
    assert errors[-1] == {"status": "402", **expected}


@pytest.mark.long("document")
def test_notes_that_are_too_long_stay_in_their_cell_beside_words_that_fit_no_choice(ann):
    notes = "x" * (MAX_LINE_LENGTH + 1)
    block = OpenBlock(ann, f"{CONTRACT}.errors")
    block.save(act="paste:contracts.0.errors", pasted=f"Status\tAction\tNotes\n402\tCall the bank\t{notes}")
    assert [cell["text"] for cell in block.keep_rows().outcome["unsaved"]] == [f"Call the bank; {notes}"]


@pytest.mark.long("document")
@pytest.mark.parametrize(
    ("words", "action"), [("Fix the request", "fix_request"), ("check the resource", "check_resource")]
)
def test_the_end_of_an_actions_label_names_it(ann, words, action):
    _, errors = paste_errors(ann, f"Status\tAction\n402\t{words}")
    assert errors[-1] == {"status": "402", "action": action}


def test_rows_are_not_pasted_over_others_than_the_page_shows(ann):
    window, cell = Window(sign_in(ann)), "contracts.0.errors.0.code"
    window.press("up", "contracts.0.errors.2")
    assert "have moved meanwhile" in window.press("paste", cell, text="A\nB")["refusal"]
    window.look()
    window.press("paste", cell, text="A\nB")
    assert [(row.status, row.code) for row in load_revision().record.contracts[0].errors[:2]] == [
        ("400", "A"),
        ("429", "B"),
    ]


def test_sentences_with_commas_can_stay_in_one_column(ann):
    block, _ = paste_errors(ann, "Rare, harmless\nOften, at night", ".0.notes")
    block.assign(split="line ends")
    assert [row.notes for row in load_revision().record.contracts[0].errors[:2]] == [
        "Rare, harmless",
        "Often, at night",
    ]


def test_one_column_changes_only_its_cells(ann):
    _, errors = paste_errors(ann, "A\n\nC\n", ".0.code")
    assert [(row["status"], row["code"]) for row in errors[:3]] == [("400", "A"), ("401", "UNAUTHORIZED"), ("429", "C")]


@pytest.mark.long("document")
@pytest.mark.parametrize(
    "cells",
    [
        "Status\tCode\tAction\r\n402\tDECLINED\tAlert engineering, do NOT retry\r\n\r\n",
        "Error Code\tHTTP Status\tConsumer Action\nDECLINED\t402\talert, do not retry",
        "Errors of March\n\nstatus;code;action\n402;DECLINED;alert_and_stop",
        'STATUS,CODE,ACTION\n402,DECLINED,"Alert engineering, do not retry"',
        "| Status | Code | Action |\n|---|---|---|\n| 402 | DECLINED | Alert engineering, do not retry |",
    ],
)
def test_rows_are_read_as_people_have_them(ann, cells):
    assert paste_errors(ann, cells)[1][5:] == [DECLINED]


@pytest.mark.long("document")
def test_a_header_finds_rows_by_name_and_a_column_can_be_left_out(ann, draft):
    block, errors = paste_errors(ann, "Status\tAction\tOwner\n429\tRetry\tPaul", roles=("status", "action", "skip"))
    assert (len(errors), errors[2]) == (
        5,
        {**draft.document["contracts"][0]["errors"][2], "action": "retry_with_backoff"},
    )
    block.save(act="undo")
    assert load_revision().document == draft.document


@pytest.mark.parametrize(
    ("cells", "cell", "message"),
    [
        ("\n", "", "clipboard is empty"),
        ("Status\tCode\n" + "400\tA\n" * 200, "", "exceed the limit"),
        ("a\n" * 20_001, "", "rows exceed the limit"),
        ("a\t" * 61, "", "columns exceed the limit"),
        ("Status\tCode", "", "No row below"),
        ("400\tA", ".0.status", "no headings"),
        ("Statut\tErreur\n400\tA", ".0.status", "these columns hold: Statut, Erreur"),
        ("Status\tCode\tCode\n400\tA\tB", "", "these columns hold: Column 2, Column 3"),
        ("a", ".~9.x", "Nothing was pasted"),
        ("Status\t410\tor 404\nCode\tGONE\t\n", "", "labels are in the first column"),
    ],
    ids=lambda text: text[:20],
)
def test_a_refused_paste_changes_nothing(ann, draft, cells, cell, message):
    assert message in paste_errors(ann, cells, cell)[0].text
    assert load_revision().etag == draft.etag


@pytest.mark.long("document")
def test_the_templates_topics_become_rows(ann):
    header = "Topic/Queue\tPartitions\tRetention\tConsumers\tProducer\n"
    cells = header + 'refunds\t12\t7 days\t"portal\nmail"\tPayment service'
    PlainForm(ann, "topics").save({"pasted.topics": cells}, act="paste:topics")
    [topic] = load_revision().record.topics
    assert (topic.name, topic.partitions, topic.retention) == ("refunds", 12, "P7D")
    assert (topic.consumer_groups, topic.producer) == (("portal", "mail"), "payment-service")


@pytest.mark.long("document")
@pytest.mark.parametrize("header", ["", "Metric\tType\tAlert Condition\tSeverity\n"])
def test_the_templates_metrics_become_rows(ann, header):
    cells = header + "error_rate\tGauge\t> 5% for 5m\tHIGH"
    block = OpenBlock(ann, "monitoring.metrics").save(act="paste:monitoring.metrics", pasted=cells)
    if not header:
        assert "Choose the row with the headings" in block.assign("name", "type", "alert condition", "severity").text
        block.assign(headings="0")
    metric = load_revision().record.monitoring.metrics[-1]
    assert (metric.condition, metric.threshold, metric.lasting, metric.severity) == ("above", "5", "PT5M", "high")


@pytest.mark.long("document")
def test_a_cell_without_a_place_for_notes_keeps_its_words(ann):
    block = OpenBlock(ann, "parties").save(act="paste:parties.0.role", pasted="Bystander\tOrder service")
    block.assign(headings="0")
    assert [(cell["place"], cell["text"]) for cell in block.outcome["unsaved"]] == [("parties.~0.role", "Bystander")]
    assert load_revision().document["parties"][0] == {
        "system": "order-service",
        "team": "checkout",
        "contact": "checkout@example.com",
    }


@pytest.mark.long("document")
def test_a_curl_command_becomes_an_operation_wherever_it_is_pasted(ann):
    reply = run_command(sign_in(ann), "add", f"{CONTRACT}.operations", CURL)
    assert reply["message"] == "Credentials were left out: Authorization."
    OpenBlock(ann, f"{CONTRACT}.operations[create-payment]").save({"contracts.0.operations.0.path": CURL})
    operations = load_revision().record.contracts[0].operations
    assert [(row.path, row.request_example) for row in operations] == [("/refunds", '{\n  "amount": 49.90\n}')] * 2
    assert "s3cr3t" not in str(load_revision().document)


@pytest.mark.long("document")
def test_a_cloud_event_becomes_an_event_and_offers_a_schema(ann):
    envelope = {"specversion": "1.0", "type": "com.example.refund.paid.v1", "source": "/r", "id": "1", "data": {"a": 1}}
    block = OpenBlock(ann, run_command(sign_in(ann), "add", "events", json.dumps(envelope, indent=2))["opens"])
    assert "Valid against its schema" in block.save(act=block.html.find(string="Derive a schema").parent["value"]).text
    [event] = load_revision().record.events
    assert (event.name, event.source, json.loads(event.example)) == ("refund.paid", "/r", envelope)
    assert json.loads(event.data_schema) == {"type": "object", "properties": {"a": {"type": "integer"}}}


@pytest.mark.long("document")
def test_cells_become_a_table_in_a_note(ann):
    block = OpenBlock(ann, run_command(sign_in(ann), "add", "notes", "events")["opens"])
    block.save({"notes.0.text": 'Mapping:\r\nOurs\tTheirs\r\na|b\t"two\nlines"\r\n```\nx\ty\nx\ty\n```'})
    note = parse(block.client.get(DESIGN).content).find(id="note-1")
    assert [cell.text for cell in note.select("th, td")] == ["Ours", "Theirs", "a|b", "two lines"]
    assert note.pre.text == "x\ty\nx\ty\n"
