import pytest

from registry.services.authoring import landscape_imports, revisions
from tests.console.authoring.importing.imported import load_draft, load_roles

API = "/api/v1/import/landscape?apply=true"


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


@pytest.mark.parametrize("heading", ["Protocol", "Channel"])
def test_the_api_reads_the_source_as_the_consumer_where_it_would_have_to_guess(ann, client_for, heading):
    cell = {"Protocol": "EDIFACT", "Channel": "SFTP"}[heading]
    client_for(ann).post(API, f"Source,Target,{heading}\nLedger,Bank,{cell}\n", "text/csv")
    assert load_roles("ledger-to-bank") == {"ledger": "consumer", "bank": "provider"}


@pytest.mark.slow
@pytest.mark.parametrize("readings", [(None, {}), ({}, None)], ids=["API first", "console first"])
def test_a_sheet_that_was_read_the_other_way_only_adds_its_new_rows(ann, readings):
    sheet = b"Source,Target,Channel\nLedger,Bank,SFTP\nKiosk,Bank,Kafka\n"
    landscape_imports.apply(landscape_imports.build_plan(sheet, "a.csv", by=ann, answers=readings[0]), by=ann)
    plan = landscape_imports.build_plan(sheet + b"Kiosk,Ledger,SFTP\n", "a.csv", by=ann, answers=readings[1])
    assert [row.action for row in plan.integrations] == ["exists", "exists", "create"]


@pytest.mark.parametrize("later_sheet", ["Source,Target\nLedger,Bank\n", "Source,Target,Protocol\nLedger,Bank,REST\n"])
def test_a_call_beside_a_file_transfer_is_another_integration(ann, client_for, later_sheet):
    client = client_for(ann)
    client.post(API, "Source,Target,Protocol\nLedger,Bank,SFTP\n", "text/csv")
    assert client.post(API, later_sheet, "text/csv").json()["integrations"][0]["action"] == "create"


def test_a_row_without_a_direction_corrects_no_draft_that_has_one(ann, client_for):
    sheet = b"ID,Source,Target,Channel\none,Ledger,Bank,SFTP\n"
    landscape_imports.apply(landscape_imports.build_plan(sheet, "a.csv", by=ann, answers={}), by=ann)
    client_for(ann).post(API + "&correct=true", sheet, "text/csv")
    assert load_roles("one") == {"bank": "consumer", "ledger": "provider"}
