"""Saving one block: what can't be read stays, and two people can work at once."""

from unittest import mock
from urllib.parse import urlencode

import pytest

from registry.authoring import integrations, revisions
from registry.design import rules
from registry.models import Event
from registry.review import submitting
from tests import sample_data
from tests.console.browsing import form, sign_in, text
from tests.console.document.blocks import (
    DESIGN,
    SCRIPT,
    OpenBlock,
    PlainForm,
    Window,
    load_revision,
    parse,
    run_command,
)

CONTRACT = "contracts[payments-api]"
ERRORS = f"{CONTRACT}.errors"
OPERATION = f"{CONTRACT}.operations[create-payment]"


@pytest.fixture
def ben(draft):
    return sample_data.create_person("ben", "Ben Osei", group="lead-architects")


def load_contract():
    return load_revision().record.contracts[0]


@pytest.mark.long("document")
def test_consecutive_saves_build_on_each_other(draft, ann):
    block = OpenBlock(ann, "sla").save({"sla.rto": "4h"}).save({"sla.rpo": "none"}).save()
    assert load_revision().document["sla"] == {"rto": "PT4H", "rpo": "PT0S"}
    assert block.fields["sla.rto"] == "4 h"
    assert Event.objects.filter(kind="revision.saved").count() == 2


@pytest.mark.long("document")
def test_an_unreadable_value_keeps_its_text_and_the_others_are_saved(draft, ann):
    block = PlainForm(ann, "sla").save({"sla.rto": "4 hours"}).save({"sla.rto": "soon", "sla.rpo": "1 day"})
    assert (block.status, block.fields["sla.rto"]) == (400, "soon")
    assert "Write 15 minutes, 4 hours or 7 days" in block.text
    assert load_revision().document["sla"] == {"rto": "PT4H", "rpo": "P1D"}


@pytest.mark.long("document")
def test_an_unreadable_value_moves_with_its_row(draft, ann):
    block = PlainForm(ann, ERRORS).press("Move up: Error 401", {"contracts.0.errors.1.status": "x!"})
    assert block.fields["contracts.0.errors.0.status"] == "x!"
    assert [row.status for row in load_contract().errors[:2]] == ["401", "400"]


def test_a_new_row_is_saved_with_its_first_value_and_goes_with_its_last(draft, ann):
    window = Window(sign_in(ann))
    cell = {"place": "contracts.~0.errors.~mine.status", "row_above": "contracts.~0.errors.~0", "is_new_row": True}
    for typed, second_status in (("", "401"), ("402", "402"), ("", "401"), ("403", "403")):
        assert window.send(texts=[cell | {"text": typed}])["unsaved"] == []
        assert load_contract().errors[1].status == second_status


@pytest.mark.long("document")
def test_a_plain_form_keeps_the_unreadable_text_of_a_new_row(draft, ann):
    block = PlainForm(ann, ERRORS).save({"contracts.0.errors.5.status": "x!"})
    assert (block.fields["contracts.0.errors.5.status"], load_revision().etag) == ("x!", draft.etag)
    block.save({"contracts.0.errors.5.status": "402"})
    assert [row.status for row in load_contract().errors[4:]] == ["502/503", "402"]


def test_saving_a_contract_keeps_the_blocks_inside_it(draft, ann):
    OpenBlock(ann, CONTRACT).save({"contracts.0.name": "Refunds API"})
    assert load_contract() == draft.record.contracts[0].model_copy(update={"name": "refunds-api"})


@pytest.mark.long("document")
def test_only_a_change_of_an_approved_version_starts_a_draft(approved, ann):
    block = OpenBlock(ann, "sla").save()
    assert load_revision().state == "approved"
    block.save({"sla.rto": "4 hours"})
    assert "Your edits go into draft 1.1. Version 1.0 stays live" in text(block.client.get(DESIGN))
    assert "sla" not in load_revision().based_on.document


@pytest.mark.long("document")
@pytest.mark.parametrize("open_block", [OpenBlock, PlainForm])
def test_a_row_is_edited_while_someone_deletes_the_one_above(ann, ben, open_block):
    mine = open_block(ann, ERRORS)
    OpenBlock(ben, ERRORS).save(act="delete:contracts.0.errors.0")
    mine.save({"contracts.0.errors.1.code": "EXPIRED"})
    assert (load_contract().errors[0].status, load_contract().errors[0].code) == ("401", "EXPIRED")


def test_a_page_that_missed_its_answers_does_not_clash_with_itself(draft, ann):
    window, other_window = Window(sign_in(ann)), Window(sign_in(ann))
    window.type("sla.rto", "1 hour")
    window.type("sla.rto", "2 hours")
    [clash] = other_window.type("sla.rto", "3 hours")["unsaved"]
    assert (clash["reason"], clash["theirs"], load_revision().record.sla.rto) == ("clash", "2 h", "PT2H")


@pytest.mark.long("document")
def test_an_edit_that_is_sent_twice_is_applied_once(draft, ann):
    window = Window(sign_in(ann))
    first, second = (window.press("add", "events", text="order.PAID", key="same") for _ in range(2))
    assert (first, len(load_revision().record.events)) == (second, 1)


@pytest.mark.parametrize(("verb", "address"), [("delete", "contracts.0"), ("paste", "contracts.0.errors.0.code")])
def test_nobody_deletes_or_overwrites_what_they_have_not_seen(ann, ben, verb, address):
    mine = Window(sign_in(ann))
    Window(sign_in(ben)).type("contracts.0.errors.1.code", "BENS")
    assert "Ben Osei changed" in mine.press(verb, address, text="A\nB")["refusal"]
    assert load_contract().errors[1].code == "BENS"
    mine.look()
    mine.press(verb, address, text="A\nB")
    assert "BENS" not in str(load_revision().document)


@pytest.mark.long("document")
def test_a_block_is_found_after_a_move_and_a_rename(ann, ben):
    run_command(sign_in(ben), "add", f"{CONTRACT}.operations", "GET /payments")
    mine = OpenBlock(ann, OPERATION)
    OpenBlock(ben, OPERATION).save(act="down:contracts.0.operations.0")
    OpenBlock(ben, CONTRACT).save({"contracts.0.name": "cards"})
    mine.save({"contracts.0.operations.0.summary": "Mine."})
    assert [operation.summary for operation in load_contract().operations] == [None, "Mine."]
    assert mine.element["data-pointer"] == "contracts[cards].operations[create-payment]"


@pytest.mark.long("document")
@pytest.mark.parametrize("successor", ["", "GET /other"])
def test_text_for_a_deleted_block_stays_and_goes_nowhere_else(ann, ben, successor):
    mine = PlainForm(ann, OPERATION)
    OpenBlock(ben, OPERATION).save(act="delete:contracts.0.operations.0")
    run_command(sign_in(ben), "add", f"{CONTRACT}.operations", successor)
    mine.save({"contracts.0.operations.0.summary": "Mine."})
    assert "Not saved. Ben Osei deleted this operation. Mine." in mine.text
    assert "Mine." not in str(load_revision().document)


@pytest.mark.long("document")
def test_a_choice_only_counts_for_the_value_that_was_seen(ann, ben):
    mine, theirs = PlainForm(ann, "topology"), OpenBlock(ben, "topology")
    theirs.save({"topology.gateway": "Kong"})
    assert "Mine: Tyk Theirs: Kong" in mine.save({"topology.gateway": "Tyk"}).text
    theirs.save({"topology.gateway": "Envoy"})
    assert "Theirs: Envoy" in mine.save({"take-topology.gateway": "mine"}).text
    mine.save({"take-topology.gateway": "mine"})
    assert load_revision().record.topology.gateway == "Tyk"


def test_text_stays_when_a_review_starts_meanwhile(draft, ann):
    block = PlainForm(ann, "topology")
    submitting.submit(draft, by=ann, if_match=draft.etag, change_note="First.")
    block.save({"topology.gateway": "Kong"})
    assert (block.status, block.fields["topology.gateway"]) == (409, "Kong")
    assert "is in review and can't be edited" in block.text


@pytest.mark.long("document")
def test_a_form_that_is_incomplete_or_of_another_record_changes_nothing(draft, ann):
    integrations.create(name="Other", slug="other", by=ann)
    for base in ("", "forged", PlainForm(ann, "sla", slug="other").fields["base"]):
        for action in ("save", "edits"):
            response = sign_in(ann).post(f"{DESIGN}{action}/", {"sla.rto": "1h", "base": base})
            assert response.status_code == 400
    assert load_revision().etag == draft.etag


@pytest.mark.slow
@pytest.mark.parametrize(
    "action", ["save", "add", "insert", "repair", "take", "tick", "metric", "undo", "redo", "edits", "restore"]
)
def test_only_an_architect_writes(draft, ann, cora, action):
    fields = PlainForm(ann, "sla").fields | {"sla.rto": "1h", "at": "events", "text": "a.B"}
    assert sign_in(cora).post(f"{DESIGN}{action}/", fields).status_code == 403
    assert load_revision().etag == draft.etag


@pytest.mark.long("sweeps")
@pytest.mark.slow
@pytest.mark.parametrize("odd", ["\x00", "9" * 5_000, "<script>", "²", "a\nb", ",", "curl '", "{"], ids=range(8))
def test_odd_text_never_breaks_a_block(draft, ann, odd):
    client = sign_in(ann)
    for line in parse(client.get(DESIGN).content).select("[data-command] [name=at][value]"):
        assert Window(client).post([{"verb": "add", "place": line["value"], "text": odd}]).status_code == 200
    for pointer in ("parties", "sla", OPERATION, f"{CONTRACT}.policy.retry", "monitoring.metrics", "topics"):
        block = OpenBlock(ann, pointer)
        texts = {slot["data-address"]: odd for slot in block.html.select(".slot")}
        assert PlainForm(ann, pointer).save(texts).status in (200, 400, 409)
        block.save().save({slot["data-address"]: odd for slot in block.html.select(".slot")})
        block.save(act=f"paste:{block.place}", pasted=odd)
        assert not block.html.script
    assert client.get(DESIGN, {"edit": odd}).status_code == 200


@pytest.mark.long("document")
def test_a_plain_form_goes_back_to_its_block(draft, ann):
    client = sign_in(ann)
    page = client.get(DESIGN, {"edit": "sla.support_hours"})
    assert parse(page.content).select_one("details[open] [autofocus]")["name"] == "sla.support_hours"
    response = client.post(f"{DESIGN}save/", form(page, "form-sla") | {"sla.rto": "1h", "act": "done"})
    assert (response["Location"], load_revision().record.sla.rto) == (f"{DESIGN}#block-sla", "PT1H")


@pytest.mark.long("document")
def test_a_long_list_has_a_line_for_each_item_until_it_is_opened(draft, ann):
    operations = [{"name": f"get-{number}", "method": "GET", "path": f"/things/{number}"} for number in range(200)]
    revisions.save(draft, {"contracts": [{"name": "api", "operations": operations}]}, by=ann, if_match=draft.etag)
    page = parse(sign_in(ann).get(DESIGN, {"show": "contracts[api].operations[get-7].path"}).content)
    assert len(page.select(".folded-line")) == 199
    assert page.find(id="contracts[api].operations[get-7].path").text == "/things/7"
    assert "more than 200 items" in run_command(sign_in(ann), "add", "contracts[api].operations", "GET /x")["message"]


@pytest.mark.long("document")
def test_a_draft_leaves_the_header_of_a_live_integration_as_it_is(approved, ann):
    block = OpenBlock(ann, "overview").save({"overview.criticality": "critical"})
    header = parse(block.client.get(DESIGN).content).select_one(".page-head").text
    assert ("Low" in header, "Critical" in header) == (True, False)


def test_a_finding_comes_and_goes_with_a_save_that_runs_the_rules_once(draft, ann):
    block = OpenBlock(ann, "overview")
    with mock.patch.object(revisions, "check", wraps=rules.check) as check:
        assert "Purpose" in block.save({"overview.purpose": ""}).margin
    assert check.call_count == 1
    assert "Purpose" not in block.save({"overview.purpose": "Pay."}).margin


@pytest.mark.long("document")
def test_a_plain_form_keeps_an_unreadable_value_and_saves_the_others(draft, ann):
    block = PlainForm(ann, "sla")
    page = block.client.post(f"{DESIGN}save/", block.fields | {"sla.rto": "soon", "sla.rpo": "1 day", "act": "done"})
    assert (page.status_code, form(page, "form-sla")["sla.rto"]) == (400, "soon")
    assert load_revision().document["sla"] == {"rpo": "P1D"}


@pytest.mark.slow
@pytest.mark.parametrize("pointer", ["", "nonsense[", "contracts", "contracts[gone].policy"])
def test_a_link_to_no_value_shows_the_document(draft, ann, pointer):
    assert sign_in(ann).get(DESIGN, {"edit": pointer}).status_code == 200


def test_a_script_is_told_that_the_session_has_ended(client, draft):
    assert client.post(f"{DESIGN}edits/", headers=SCRIPT).status_code == 401
    for url in (f"{DESIGN}names/", "/integrations/orders-to-payments/edit/overview/here/"):
        assert client.get(url, headers=SCRIPT).status_code == 401
    assert client.post(f"{DESIGN}save/").status_code == 302


@pytest.mark.long("document")
@pytest.mark.parametrize("url", [f"{DESIGN}save/", "/integrations/orders-to-payments/edit/yaml/"])
def test_oversized_form_returns_413_with_a_message(draft, ann, url):
    browser = sign_in(ann)
    for typed in ({"overview.purpose": "x" * 2_100_000}, {f"overview.{place}": "" for place in range(20_001)}):
        page = browser.post(url, typed)
        assert page.status_code == 413
        assert "larger than the limit of 2 MB" in page.content.decode()
        response = browser.post(url, urlencode(typed), "application/x-www-form-urlencoded", headers=SCRIPT)
        assert (response.status_code, response["Content-Type"]) == (413, "text/plain")
    assert load_revision().etag == draft.etag


def test_text_for_ones_own_deleted_row_makes_no_row_of_one_cell(draft, ann):
    """A page that is reloaded while the deletion is on its way still shows the row."""
    window = Window(sign_in(ann))
    window.press("delete", "contracts.0.errors.1")
    [unsaved] = window.type("contracts.0.errors.1.code", "LATE")["unsaved"]
    assert (unsaved["reason"], unsaved["text"]) == ("gone", "LATE")
    assert len(load_revision().record.contracts[0].errors) == 4
