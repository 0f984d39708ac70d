import itertools

import pytest

from registry.authoring import revisions
from tests.console.importing.imported import load_draft, load_roles
from tests.sheets import SOURCE_CALLS, plan_sheet, save_sheet

API = "/api/v1/import/landscape?apply=true&answer=caller=source"
VIA = {"column:Via": "protocol"}


@pytest.mark.slow
def test_the_api_corrects_only_on_request_and_only_untouched_drafts(ann, client_for):
    client = client_for(ann)
    sheet = "ID,Source,Target,Protocol\none,Ledger,Bank,{0}\ntwo,Kiosk,Bank,{0}\n"
    client.post(API, sheet.format("REST"), "text/csv")
    edited = load_draft("two")
    revisions.save(edited, edited.document | {"sla": {"rto": "PT1H"}}, by=ann, if_match=edited.etag)

    for query, actions in (("", ["exists", "exists"]), ("&correct=true", ["correct", "exists"])):
        plan = client.post(API + query, sheet.format("SFTP"), "text/csv").json()
        assert [row["action"] for row in plan["integrations"]] == actions

    assert (load_roles("one")["bank"], load_roles("two")["bank"]) == ("consumer", "provider")


def test_the_api_names_the_values_that_are_not_taken(ann, client_for):
    client = client_for(ann)
    sheet = "ID,Consumer,Provider,Protocol,Read timeout\none,Ledger,Bank,REST,{0}\ntwo,Kiosk,Bank,REST,{0}\n"
    client.post(API, sheet.format("2 s"), "text/csv")
    edited = load_draft("two")
    revisions.save(edited, edited.document | {"sla": {"rto": "PT1H"}}, by=ann, if_match=edited.etag)

    plan = client.post(API + "&correct=true", sheet.format("5 s"), "text/csv").json()

    outcomes = [(row["action"], row["differences"]) for row in plan["integrations"]]
    assert outcomes == [("correct", []), ("exists", ["Read timeout"])]


def test_the_api_names_the_rows_that_become_one_integration(ann, client_for):
    sheet = "Consumer,Provider,Protocol\nLedger,Bank,REST\nKiosk,Bank,REST\nLedger,Bank,SOAP\n"
    plan = client_for(ann).post(API, sheet, "text/csv").json()
    assert [row["joined_rows"] for row in plan["integrations"]] == [["line 2", "line 4"], []]


@pytest.mark.parametrize(("first", "second"), list(itertools.permutations([{}, VIA, VIA | SOURCE_CALLS], 2)), ids=str)
def test_a_longer_sheet_with_other_answers_only_adds_its_new_row(ann, first, second):
    sheet = "From,To,Via\nKiosk,Ledger,Kafka\nDepot,Ledger,SFTP\nKiosk,Depot,REST\nBank,Depot,EDIFACT\n"
    save_sheet(sheet, ann, first)
    plan = plan_sheet(f"{sheet}Bank,Kiosk,Kafka\n", ann, second)
    assert [row.action for row in plan.integrations] == ["exists", "exists", "exists", "exists", "create"]


@pytest.mark.parametrize(
    ("later_sheet", "action"),
    [("Source,Target\nLedger,Bank\n", "exists"), ("Source,Target,Protocol\nLedger,Bank,REST\n", "create")],
)
def test_only_a_call_beside_a_file_transfer_is_another_integration(ann, client_for, later_sheet, action):
    client = client_for(ann)
    client.post(API, "Source,Target,Protocol\nLedger,Bank,SFTP\n", "text/csv")
    assert client.post(API, later_sheet, "text/csv").json()["integrations"][0]["action"] == action


def test_a_row_without_a_direction_corrects_no_draft_that_has_one(ann, client_for):
    sheet = b"ID,Source,Target,Channel\none,Ledger,Bank,SFTP\n"
    save_sheet(sheet, ann, {"column:Channel": "protocol"})
    client_for(ann).post(API + "&correct=true", sheet, "text/csv")
    assert load_roles("one") == {"bank": "consumer", "ledger": "provider"}
