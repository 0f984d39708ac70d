"""Who can sign the records of a change set, and what they are told."""

from dataclasses import replace

import pytest

from registry.authoring import attachments, revisions
from registry.background import acting
from registry.catalog import entries
from registry.change_sets import previews, proposing, reading, runs, signing
from registry.models import Membership, Review, SignOff
from registry.review import grouping
from registry.support.errors import Conflict, NotAllowed
from tests.change_sets import steps
from tests.registry.change_sets.actions import submit
from tests.registry.change_sets.samples import FACT

pytestmark = pytest.mark.quick


def submit_as_set(draft, by):
    draft.refresh_from_db()
    return grouping.group([steps.submit_alone(draft, by)], title="From files", reason="", by=by)


@pytest.mark.slow
def test_a_signature_needs_a_record(preview, zoe):
    with pytest.raises(Conflict, match="No record is selected"):
        signing.sign(preview, [], by=zoe, password="zoe")


@pytest.mark.slow
def test_a_record_with_new_files_is_not_signed_in_a_set(draft, ann, zoe):
    attachments.attach(draft, {"notes.txt": b"Notes"}, by=ann)
    change_set = submit_as_set(draft, ann)
    [waiting] = signing.list_waiting(change_set, reading.list_entries(change_set), zoe)
    run = signing.sign(change_set, [waiting.choice], by=zoe, password="zoe")
    assert "Sign it on its own page" in run.steps.get().refusal
    assert not SignOff.objects.exists()


@pytest.mark.slow
def test_a_statement_that_changed_since_the_page_is_not_signed(draft, ann, zoe, monkeypatch):
    change_set = submit_as_set(draft, ann)
    [waiting] = signing.list_waiting(change_set, reading.list_entries(change_set), zoe)
    monkeypatch.setattr(Review, "get_meaning", lambda *_: "I accept other words.")
    run = signing.sign(change_set, [waiting.choice], by=zoe, password="zoe")
    assert "The statement that you would sign has changed" in run.steps.get().refusal
    assert not SignOff.objects.exists()


@pytest.mark.slow
def test_whoever_proposed_a_set_cannot_approve_it(approved, catalog, ann, zoe, sign):
    Membership.objects.create(team=catalog.teams["payments"], person=zoe)
    change_set = proposing.change_fact("payment-service", **FACT, by=zoe)
    previews.hand_over(change_set, "ann", by=zoe)
    submit(change_set, ann)
    with pytest.raises(NotAllowed, match="You edited this record"):
        sign(Review.objects.open().get(), "approver")


@pytest.mark.long("review")
def test_the_lead_of_both_sides_is_told_that_their_signature_is_the_last(draft, catalog, ada, ann, cora, sign):
    entries.save_system(slug="payment-service", name="Payments", team=catalog.teams["checkout"], by=ada)
    draft.document["parties"][1]["team"] = "checkout"
    change_set = submit_as_set(revisions.save(draft, draft.document, by=ann, if_match=draft.etag), ann)
    sign(Review.objects.get(), "author", "platform", "approver")
    [waiting] = signing.list_waiting(change_set, reading.list_entries(change_set), cora)
    assert (waiting.capacity, waiting.is_last) == ("consumer and provider team lead", True)


@pytest.mark.slow
def test_the_worker_signs_for_an_external_person(preview, ann, paul, monkeypatch):
    submit(preview, ann)
    paul.is_external = True
    paul.save()
    monkeypatch.setattr(acting, "MAX_IN_REQUEST", 0)
    [waiting] = signing.list_waiting(preview, reading.list_entries(preview), paul)
    run = signing.sign(preview, [waiting.choice], by=paul, password="paul")
    runs.continue_all()
    assert run.steps.get().refusal == ""
    assert Review.objects.open().get().sign_offs.filter(person=paul).exists()


@pytest.mark.slow
@pytest.mark.parametrize("max_in_request", [0, 25])
def test_a_second_press_gets_the_result_of_the_first(draft, ann, zoe, monkeypatch, max_in_request):
    change_set = submit_as_set(draft, ann)
    monkeypatch.setattr(acting, "MAX_IN_REQUEST", max_in_request)
    [waiting] = signing.list_waiting(change_set, reading.list_entries(change_set), zoe)
    for _ in range(2):
        signing.sign(change_set, [waiting.choice], by=zoe, password="zoe")
    runs.continue_all()
    progress = reading.find_progress(change_set, zoe)
    assert progress and (progress.success_count, progress.refusals) == (1, [])


@pytest.mark.long("review")
def test_a_refused_signature_can_be_tried_again(draft, ann, zoe):
    change_set = submit_as_set(draft, ann)
    [waiting] = signing.list_waiting(change_set, reading.list_entries(change_set), zoe)
    assert (
        signing.sign(change_set, [replace(waiting.choice, statement="0")], by=zoe, password="zoe").steps.get().refusal
    )
    assert not signing.sign(change_set, [waiting.choice], by=zoe, password="zoe").steps.get().refusal
    assert SignOff.objects.filter(person=zoe).exists()
