"""Every edit can be undone, and a block or the whole draft can be restored."""

import json
import random
from datetime import timedelta

import pytest
from django.db.models import F

from registry.authoring import corrections, revisions
from registry.design.record import documents
from registry.models import DraftEdit
from registry.operations import clean_up
from registry.review import threads
from tests import sample_data
from tests.console.browsing import sign_in, text
from tests.console.document.blocks import DESIGN, Window, load_revision, parse, read_text

CODE = "contracts.0.errors.1.code"


@pytest.fixture
def mine(draft, ann):
    return Window(sign_in(ann))


@pytest.fixture
def theirs(draft):
    return Window(sign_in(sample_data.create_person("ben", "Ben Osei", group="lead-architects")))


def save_whole(change, by):
    draft = load_revision()
    document = documents.dump(draft.record)
    change(document)
    revisions.save(draft, document, by=by, if_match=draft.etag)


def restore(window, label, **query):
    form = parse(window.client.get(f"{DESIGN}history/", query).content).select_one(".draft-history form")
    fields = {field["name"]: field["value"] for field in form.select("input")}
    fields["block"] = form.find("button", attrs={"aria-label": label}).get("value", "")
    return text(window.client.post(form["action"], fields, follow=True))


def iter_items(node):
    for child in node:
        if child.index is not None:
            yield child
        yield from iter_items(child)


@pytest.mark.long("sweeps")
@pytest.mark.slow
@pytest.mark.parametrize("seed", range(3))
def test_undo_and_redo_pass_through_every_state_that_the_draft_had(mine, ann, seed):
    dice, states = random.Random(seed), [load_revision().document]
    for number in range(14):
        mine.look()
        item, step = dice.choice(list(iter_items(mine.root))), dice.randrange(6)
        if step == 0:
            mine.press("add", "contracts", text="rest")
        elif step == 1:
            mine.press("paste", "topics", text=f"Name\tPartitions\na{number}\t3\nb{number}\t6")
        elif step == 2:
            save_whole(lambda document: dice.shuffle(document["parties"]), ann)
        elif step == 3:
            mine.type(item.children[0].address, f"name-{number}")
        else:
            mine.press(dice.choice(("up", "down", "copy", "delete", "keep")), item.address)
        if load_revision().edit_count == len(states):
            states.append(load_revision().document)
    assert len(states) > 6
    for verb, expected_states in (("undo", states[-2::-1]), ("redo", states[1:]), ("undo", states[-2:-4:-1])):
        for state in expected_states:
            mine.press(verb)
            assert load_revision().document == state


@pytest.mark.long("document")
def test_undo_passes_over_what_a_colleague_has_built_on(mine, theirs):
    mine.type("topology.gateway", "Kong")
    mine.press("add", "events", text="order.PAID")
    mine.type(CODE, "MINE")
    theirs.look()
    theirs.type(CODE, "THEIRS")
    theirs.type("events.0.source", "/theirs")
    theirs.type("sla.rto", "1 hour")
    assert [mine.press("undo")["remarks"] for _ in range(4)] == [
        ["Not undone: Code of error 401. Ben Osei has changed it since."],
        ["Not undone: Event order.PAID added. Ben Osei has changed it since."],
        ["Undone: Components, Gateway."],
        ["You have nothing to undo."],
    ]
    record = load_revision().record
    assert (record.contracts[0].errors[1].code, record.events[0].source) == ("THEIRS", "/theirs")
    assert (record.sla.rto, record.topology.gateway) == ("PT1H", None)


@pytest.mark.long("document")
def test_nothing_is_redone_after_a_new_edit(mine):
    mine.type("topology.gateway", "Kong")
    mine.press("undo")
    mine.type(CODE, "MINE")
    mine.press("redo")
    assert load_revision().record.topology.gateway is None


@pytest.mark.long("document")
def test_one_stay_in_a_field_is_one_step_and_a_repeated_undo_is_one_too(mine):
    mine.type("topology.gateway", "Tyk")
    for typed in ("K", "Kong"):
        mine.type("topology.gateway", typed, turn="one")
    for _ in range(2):
        mine.press("undo", key="same")
    assert load_revision().record.topology.gateway == "Tyk"
    mine.type("sla.rto", "1 hour")
    assert mine.press("redo")["remarks"] == ["You have nothing to redo."]


@pytest.mark.long("document")
def test_a_deleted_contract_is_restored_after_other_edits(mine, theirs, draft):
    mine.press("delete", "contracts.0")
    mine.type("sla.rto", "1 hour")
    assert "Contracts, payments-api deleted" in text(theirs.client.get(f"{DESIGN}history/"))
    assert "Restored." in restore(theirs, "Restore Contract payments-api")
    assert load_revision().document == draft.document | {"sla": {"rto": "PT1H"}}
    assert theirs.type(CODE, "STILL_401")["unsaved"] == []


@pytest.mark.long("document")
def test_a_block_or_everything_is_restored_after_a_save_of_the_whole_record(mine, ann, draft):
    def change(document):
        document["contracts"][0] |= {"errors": [{"status": "418"}], "idempotent": False}

    save_whole(change, ann)
    restore(mine, "Restore Error handling")
    assert load_revision().document["contracts"] == [draft.document["contracts"][0] | {"idempotent": False}]
    restore(mine, "Restore the whole draft", **{"from": 1, "to": 1})
    assert load_revision().content_hash == draft.content_hash


def test_a_restore_from_an_old_page_changes_nothing(mine, draft):
    mine.type("sla.rto", "1 hour")
    page = mine.client.post(f"{DESIGN}restore/", {"etag": draft.etag, "number": 0}, follow=True)
    assert ("Nothing was restored" in text(page), load_revision().record.sla.rto) == (True, "PT1H")


@pytest.mark.long("document")
def test_a_pause_or_another_person_begins_a_sitting(mine, theirs):
    mine.type("sla.rto", "1 hour")
    DraftEdit.objects.update(at=F("at") - timedelta(hours=1))
    mine.type("sla.rto", "2 hours")
    mine.type("sla.rpo", "1 hour")
    theirs.type(CODE, "THEIRS")
    page = parse(mine.client.get(f"{DESIGN}history/").content)
    assert [read_text(name) for name in page.select(".sittings strong")] == ["Ben Osei", "Ann Archer", "Ann Archer"]
    assert "UNAUTHORIZED THEIRS" in read_text(page.select_one(".change-list"))
    assert mine.client.get(f"{DESIGN}history/?from=99").status_code == 404


@pytest.mark.long("document")
def test_the_history_grows_with_the_edit_and_not_with_the_record(mine, ann):
    save_whole(lambda document: document.update(topics=[{"name": f"t{number}"} for number in range(200)]), ann)
    mine.look()
    for verb in ("down", "delete"):
        mine.press(verb, "topics.100")
        assert len(json.dumps(load_revision().edits.first().changes)) < 200


@pytest.mark.long("document")
def test_the_history_ends_with_its_draft(approved, ann):
    Window(sign_in(ann)).type("sla.rto", "1 hour")
    threads.open_thread(load_revision(), path="sla.rto", text="Why?", by=ann)
    clean_up.prune()
    assert DraftEdit.objects.count() == 1
    corrections.discard_draft(load_revision(), by=ann)
    clean_up.prune()
    assert DraftEdit.objects.count() == 0


@pytest.mark.long("document")
def test_an_edit_is_named_after_what_was_typed_and_not_after_what_followed(mine):
    mine.press("paste", "topics", text="Name\tPartitions\norders\t3")
    mine.press("add", "events", text="order.PAID")
    mine.look()
    mine.type("events.0.topic", "orders")
    mine.type("topics.0.name", "sales")
    assert mine.press("undo")["remarks"] == ["Undone: Name of topic orders, and 1 more."]
