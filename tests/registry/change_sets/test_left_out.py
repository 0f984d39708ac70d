"""Why a change set leaves a record out."""

import pytest

from registry.authoring import attachments, lifecycle, revisions
from registry.catalog import entries
from registry.change_sets import finishing, previews, proposing, reading
from registry.models import Review, Revision
from registry.set_up import organisation
from tests import sample_data
from tests.change_sets import steps
from tests.change_sets.sample_changes import add_region, get_contract, reword
from tests.registry.change_sets.actions import API, SLUG, add_house_rule, submit


def read_obstacle(change_set):
    return change_set.entries.get().obstacle


def test_a_record_that_names_the_successor_is_left_out(approved, ann):
    change_set = steps.start(ann, system="payment-service", successor="order-service")
    assert read_obstacle(change_set) == "It names order-service already."


def test_a_record_in_review_is_left_out(review, ann):
    assert read_obstacle(steps.start(ann)) == "Version 0.1 is in review."


def test_a_record_that_was_retired_since_the_preview_is_left_out(preview, approved, ann):
    lifecycle.retire(approved, by=ann, reason="Replaced")
    submit(preview, ann)
    assert read_obstacle(preview) == "It is retired."


@pytest.mark.long("review")
def test_a_draft_with_new_files_is_left_out(approved, ann):
    attachments.attach(steps.edit(SLUG, reword, ann), {"notes.txt": b"Notes"}, by=ann)
    assert "Submit it on its own" in read_obstacle(steps.start(ann, draft=SLUG))


def test_a_finding_about_a_whole_part_cannot_be_fixed_by_a_value(approved, ann, ada):
    code = add_house_rule({"authentication": {"present": False}}, by=ada)
    assert "not about one value" in read_obstacle(steps.start(ann, rule=code))


def test_the_author_does_not_approve_alone_if_the_preview_did_not_say_so(preview, ann, ada):
    ann.groups.add(sample_data.get_group("approvers"))
    organisation.change(review_mode="alone", by=ada)
    submit(preview, ann, password="ann")
    assert read_obstacle(preview) == "Its warnings, its files or its rule have changed since the preview."
    assert (Revision.objects.count(), Review.objects.open().count()) == (1, 0)


@pytest.fixture
def overtake(approved, ann, sign):
    """Starts a set while the record has a draft, and checks it again once that draft is approved with a change."""

    def run(start, change):
        draft = revisions.start_draft(approved, by=ann)
        change_set = start()
        change(draft.document)
        sign(steps.submit_alone(revisions.save(draft, draft.document, by=ann, if_match=draft.etag), ann))
        previews.correct(change_set, {}, by=ann)
        return read_obstacle(change_set)

    return run


@pytest.mark.long("review")
def test_a_record_that_has_changed_its_provider_is_left_out(overtake, catalog, ada, ann):
    entries.save_system(slug="bank", name="Bank", team=catalog.teams["payments"], by=ada)

    def use_bank(document):
        get_contract(document)["provider"] = document["parties"][1]["system"] = "bank"

    def start():
        return steps.start(ann, values={steps.URL: steps.NEW_URL}, provider="payment-service")

    assert overtake(start, use_bank) == "It has no such contract."


@pytest.mark.long("review")
def test_a_record_that_has_dropped_the_operation_is_left_out(overtake, ann):
    def start():
        route = "POST /payments"
        return proposing.deprecate("payment-service", api=API, route=route, sunset="2031-03-31", successor="", by=ann)

    def move_operation(document):
        get_contract(document)["operations"][0]["path"] = "/charges"

    assert overtake(start, move_operation) == "Its approved version no longer uses this."


@pytest.mark.long("review")
def test_a_record_that_has_got_its_url_is_left_out(overtake, ann, ada):
    entries.save_environment(slug="asia", name="Asia", position=9, by=ada)
    assert overtake(lambda: steps.start(ann, environment="asia"), add_region) == "It needs no further URL."


@pytest.mark.long("review")
def test_a_record_whose_finding_was_fixed_is_left_out(overtake, ann, ada):
    def retry_once(document):
        get_contract(document)["policy"]["retry"]["max_retries"] = 1

    code = add_house_rule({"policy.retry.max_retries": {"max": 1}}, by=ada)
    assert overtake(lambda: steps.start(ann, rule=code), retry_once) == "It no longer has this finding."


def test_a_record_remains_while_its_next_set_is_only_a_preview(preview, approved, ann):
    revisions.start_draft(approved, by=ann)
    submit(preview, ann)
    finishing.start_for_remaining(preview, by=ann)
    remainder = finishing.find_remainder(preview, reading.list_entries(preview))
    assert (remainder.entries, remainder.later_sets) == ([preview.entries.get()], {})
