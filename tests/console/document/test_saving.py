"""Saving one block: what can't be read stays, and two people can work at once."""

from unittest import mock
from urllib.parse import urlencode

import pytest

from registry.design import rules
from registry.models import Event
from registry.services.authoring import integrations, revisions
from registry.services.review import submitting
from tests import landscape
from tests.console.browsing import browse, form, text
from tests.console.document.blocks import DESIGN, SCRIPT, OpenBlock, load_revision, parse, run_command

CONTRACT = "contracts[payments-api]"
ERRORS = f"{CONTRACT}.errors"
OPERATION = f"{CONTRACT}.operations[create-payment]"


@pytest.fixture
def ben(draft):
    return landscape.create_person("ben", "Ben Osei", group="lead-architects")


def load_contract():
    return load_revision().record.contracts[0]


def test_consecutive_saves_build_on_each_other(draft, ann):
    block = OpenBlock(ann, "sla").save({"sla.rto": "4h"}).save({"sla.rpo": "none"}).save()
    assert load_revision().document["sla"] == {"rto": "PT4H", "rpo": "PT0S"}
    assert (block.fields["sla.rto"], block.reply["was_merged"]) == ("4h", False)
    assert Event.objects.filter(kind="revision.saved").count() == 2


def test_an_unreadable_value_keeps_its_text_and_the_others_are_saved(draft, ann):
    block = OpenBlock(ann, "sla").save({"sla.rto": "4 hours"}).save({"sla.rto": "soon", "sla.rpo": "1 day"})
    assert (block.status, block.fields["sla.rto"]) == (400, "soon")
    assert "Write 15 minutes, 4 hours or 7 days" in block.text
    assert load_revision().document["sla"] == {"rto": "PT4H", "rpo": "P1D"}


def test_an_unreadable_value_moves_with_its_row(draft, ann):
    block = OpenBlock(ann, ERRORS).save({"contracts.0.errors.1.status": "x!"}, act="up:contracts.0.errors.1")
    assert block.fields["contracts.0.errors.0.status"] == "x!"
    assert [row.status for row in load_contract().errors[:2]] == ["401", "400"]


def test_a_blank_row_stays_in_the_form_and_is_not_saved(draft, ann):
    block = OpenBlock(ann, ERRORS).save(act="insert:contracts.0.errors.0")
    assert (block.fields["contracts.0.errors.1.status"], load_revision().etag) == ("", draft.etag)
    block.save({"contracts.0.errors.1.status": "402"})
    assert [row.status for row in load_contract().errors[:3]] == ["400", "402", "401"]


def test_saving_a_contract_keeps_the_blocks_inside_it(draft, ann):
    OpenBlock(ann, CONTRACT).save({"contracts.0.name": "Refunds API"})
    assert load_contract() == draft.record.contracts[0].model_copy(update={"name": "refunds-api"})


def test_only_a_change_of_an_approved_version_starts_a_draft(approved, ann):
    block = OpenBlock(ann, "sla").save()
    assert load_revision().state == "approved"
    assert block.save({"sla.rto": "4 hours"}).reply["is_draft"]
    assert "Your edits go into draft 1.1. 1.0 stays live" in text(block.client.get(DESIGN))
    assert "sla" not in load_revision().based_on.document


def test_a_row_is_edited_while_someone_deletes_the_one_above(ann, ben):
    mine = OpenBlock(ann, ERRORS)
    OpenBlock(ben, ERRORS).save(act="delete:contracts.0.errors.0")
    mine.save({"contracts.0.errors.1.code": "EXPIRED"}, focus="contracts.0.errors.1.code")
    assert (load_contract().errors[0].status, load_contract().errors[0].code) == ("401", "EXPIRED")
    assert mine.reply["focus"] == "contracts.0.errors.0.code"
    assert "Ben Osei also changed this" in mine.text


def test_a_page_that_missed_a_merge_goes_on_from_what_it_sent(ann, ben):
    mine = OpenBlock(ann, "sla")
    typed = mine.fields | {"sla.rto": "1 hour"}
    OpenBlock(ben, "sla").save({"sla.rpo": "1 day"})
    mine.save(typed).save(typed | {"sla.rto": "2 hours"}, base=mine.reply["sent_base"])
    assert load_revision().document["sla"] == {"rto": "PT2H", "rpo": "P1D"}


def test_a_block_is_found_after_a_move_and_a_rename(ann, ben):
    run_command(browse(ben), "add", f"{CONTRACT}.operations", "GET /payments")
    mine = OpenBlock(ann, OPERATION)
    OpenBlock(ben, OPERATION).save(act="down:contracts.0.operations.0")
    OpenBlock(ben, CONTRACT).save({"contracts.0.name": "cards"})
    mine.save({"contracts.0.operations.0.summary": "Mine."})
    assert [operation.summary for operation in load_contract().operations] == [None, "Mine."]
    assert mine.reply["pointer"] == "contracts[cards].operations[create-payment]"


@pytest.mark.parametrize("successor", ["", "GET /other"])
def test_text_for_a_deleted_block_stays_and_goes_nowhere_else(ann, ben, successor):
    mine = OpenBlock(ann, OPERATION)
    OpenBlock(ben, OPERATION).save(act="delete:contracts.0.operations.0")
    run_command(browse(ben), "add", f"{CONTRACT}.operations", successor)
    mine.save({"contracts.0.operations.0.summary": "Mine."})
    assert "Someone has deleted this operation" in mine.text
    assert "Mine." not in str(load_revision().document)
    page = mine.client.post(f"{DESIGN}save/", mine.fields)
    assert form(page, "form-contracts.0.operations.0")["contracts.0.operations.0.summary"] == "Mine."


def test_a_choice_only_counts_for_the_value_that_was_seen(ann, ben):
    mine, theirs = OpenBlock(ann, "topology"), OpenBlock(ben, "topology")
    theirs.save({"topology.gateway": "Kong"})
    assert "Mine: Tyk Theirs: Kong" in mine.save({"topology.gateway": "Tyk"}).text
    theirs.save({"topology.gateway": "Envoy"})
    assert "Theirs: Envoy" in mine.save({mine.html.find(type="radio")["name"]: "mine"}).text
    mine.save({mine.html.find(type="radio")["name"]: "mine"})
    assert load_revision().record.topology.gateway == "Tyk"


def test_text_stays_when_a_review_starts_meanwhile(draft, ann):
    block = OpenBlock(ann, "topology")
    submitting.submit(draft, by=ann, if_match=draft.etag, change_note="First.")
    block.save({"topology.gateway": "Kong"})
    assert (block.status, block.fields["topology.gateway"]) == (409, "Kong")
    assert "is in review and can't be edited" in block.text


def test_a_form_that_is_incomplete_or_of_another_record_changes_nothing(draft, ann):
    integrations.create(name="Other", slug="other", by=ann)
    for base in ("", "forged", OpenBlock(ann, "sla", slug="other").fields["base"]):
        for headers in ({}, SCRIPT):
            response = browse(ann).post(f"{DESIGN}save/", {"sla.rto": "1h", "base": base}, headers=headers)
            assert response.status_code == 400
    assert load_revision().etag == draft.etag


@pytest.mark.parametrize("action", ["save", "add", "keep", "repair", "undo"])
def test_only_an_architect_writes(draft, ann, cora, action):
    fields = OpenBlock(ann, "sla").fields | {"sla.rto": "1h", "at": "events", "text": "a.B"}
    assert browse(cora).post(f"{DESIGN}{action}/", fields).status_code == 403
    assert load_revision().etag == draft.etag


@pytest.mark.slow
@pytest.mark.parametrize("odd", ["\x00", "9" * 5_000, "<script>", "²", "a\nb", ",", "curl '", "{"], ids=range(8))
def test_odd_text_never_breaks_a_block(draft, ann, odd):
    client = browse(ann)
    for line in parse(client.get(DESIGN).content).select("[data-command] [name=at]"):
        assert run_command(client, "add", line["value"], odd)["state"] in ("saved", "refused")
    for pointer in ("parties", "sla", OPERATION, f"{CONTRACT}.policy.retry", "monitoring.metrics", "topics"):
        block = OpenBlock(ann, pointer)
        block.save({name: odd for name in block.fields if name != "base"}, act=f"paste:{pointer}", focus=odd)
        assert not block.html.script
    assert client.get(DESIGN, {"edit": odd}).status_code == 200


def test_a_plain_form_goes_back_to_its_block(draft, ann):
    client = browse(ann)
    page = client.get(DESIGN, {"edit": "sla.support_hours"})
    assert parse(page.content).select_one("details[open] [autofocus]")["name"] == "sla.support_hours"
    response = client.post(f"{DESIGN}save/", form(page, "form-sla") | {"sla.rto": "1h", "act": "done"})
    assert (response["Location"], load_revision().record.sla.rto) == (f"{DESIGN}#block-sla", "PT1H")


@pytest.mark.parametrize(
    ("address", "target"),
    [("", ""), ("contracts/", "#contracts"), ("sla/?at=sla.rto", "?edit=sla.rto"), ("rename/", "")],
)
def test_the_addresses_of_the_chapter_forms_redirect(draft, ann, address, target):
    assert browse(ann).get(f"/integrations/orders-to-payments/edit/{address}")["Location"] == DESIGN + target


def test_a_long_list_has_a_line_for_each_item_until_it_is_opened(draft, ann):
    operations = [{"name": f"get-{number}", "method": "GET", "path": f"/things/{number}"} for number in range(200)]
    revisions.save(draft, {"contracts": [{"name": "api", "operations": operations}]}, by=ann, if_match=draft.etag)
    page = parse(browse(ann).get(DESIGN, {"show": "contracts[api].operations[get-7].path"}).content)
    assert len(page.select(".folded-line")) == 199
    assert page.find(id="contracts[api].operations[get-7].path").text == "/things/7"
    assert "more than 200 items" in run_command(browse(ann), "add", "contracts[api].operations", "GET /x")["message"]


def test_a_draft_leaves_the_header_of_a_live_integration_as_it_is(approved, ann):
    block = OpenBlock(ann, "overview").save({"overview.project": "Unsigned", "overview.criticality": "critical"})
    header = parse(block.client.get(DESIGN).content).select_one(".page-head").text
    assert ("Checkout renewal" in header, "Low" in header, "Unsigned" in header) == (True, True, False)


def test_a_finding_comes_and_goes_with_a_save_that_runs_the_rules_once(draft, ann):
    block = OpenBlock(ann, "overview")
    with mock.patch.object(revisions, "check", wraps=rules.check) as check:
        assert "Purpose" in block.save({"overview.purpose": ""}).margin
    assert check.call_count == 1
    assert "Purpose" not in block.save({"overview.purpose": "Pay."}).margin


def test_a_plain_form_keeps_an_unreadable_value_and_saves_the_others(draft, ann):
    block = OpenBlock(ann, "sla")
    page = block.client.post(f"{DESIGN}save/", block.fields | {"sla.rto": "soon", "sla.rpo": "1 day", "act": "done"})
    assert (page.status_code, form(page, "form-sla")["sla.rto"]) == (400, "soon")
    assert load_revision().document["sla"] == {"rpo": "P1D"}


@pytest.mark.slow
@pytest.mark.parametrize("pointer", ["", "nonsense[", "contracts", "contracts[gone].policy"])
def test_a_link_to_no_value_shows_the_document(draft, ann, pointer):
    assert browse(ann).get(DESIGN, {"edit": pointer}).status_code == 200


def test_a_script_is_told_that_the_session_has_ended(client, draft):
    assert client.post(f"{DESIGN}save/", headers=SCRIPT).status_code == 401
    for url in (f"{DESIGN}open/", "/integrations/orders-to-payments/edit/overview/here/"):
        assert client.get(url, headers=SCRIPT).status_code == 401
    assert client.post(f"{DESIGN}save/").status_code == 302


def test_a_chapter_form_from_before_an_upgrade_is_told_that_nothing_was_saved(draft, ann):
    client, url = browse(ann), "/integrations/orders-to-payments/edit/sla/"
    assert client.post(f"{url}autosave/", {"sla.rto": "1h"}).json()["state"] == "refused"
    assert "Nothing was saved" in client.post(url, {"sla.rto": "1h"}, follow=True).text
    assert load_revision().etag == draft.etag


@pytest.mark.slow
@pytest.mark.parametrize("url", [f"{DESIGN}save/", "/integrations/orders-to-payments/edit/yaml/"])
def test_oversized_form_returns_413_with_a_message(draft, ann, url):
    browser = browse(ann)
    for typed in ({"overview.purpose": "x" * 2_100_000}, {f"overview.{place}": "" for place in range(20_001)}):
        page = browser.post(url, typed)
        assert page.status_code == 413
        assert "larger than the limit of 2 MB" in page.content.decode()
        response = browser.post(url, urlencode(typed), "application/x-www-form-urlencoded", headers=SCRIPT)
        assert (response.status_code, response["Content-Type"]) == (413, "text/plain")
    assert load_revision().etag == draft.etag
