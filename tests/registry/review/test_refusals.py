"""What signing and submitting refuse, most of it because something changed after the page was opened."""

import pytest
import yaml

from registry.access import permissions
from registry.design.record import documents
from registry.importing.record_plans import PlanRequest
from registry.models import ApprovalRule, Membership, Role, SignOff
from registry.releases.forecasts import forecast_approval
from registry.review import applying, approvals, invitations, obstacles, quick_changes, reviews
from registry.support.errors import Conflict, Invalid, NotAllowed, Stale
from tests import sample_data
from tests.registry.review.delegating import delegate
from tests.registry.review.signing_steps import sign_as, submit

TWO = {"author": 1, "approver": 1}
FILE = "orders-to-payments.yaml"
TOTAL_TIMEOUT = "contracts[payments-api].policy.timeouts.total_ms"


def find_reason(review, role, person):
    """Return why the person can't sign."""
    signature_count = SignOff.objects.count()
    with pytest.raises(NotAllowed) as refusal:
        sign_as(review, role, person)
    assert SignOff.objects.count() == signature_count
    return refusal.value.message


def test_a_delegate_does_not_give_the_holder_a_second_signature(review, catalog, cora, mia):
    Membership.objects.create(team=catalog.teams["payments"], person=cora, is_lead=True)
    delegate(cora, to=mia)
    sign_as(review, "provider_lead", cora)
    assert "Only a lead of the consumer's team" in find_reason(review, "consumer_lead", mia)


def test_a_delegate_who_left_the_team_does_not_sign_for_its_lead(review, cora, mia):
    delegate(cora, to=mia)
    Membership.objects.filter(person=mia).delete()
    assert "Only a lead of the consumer's team" in find_reason(review, "consumer_lead", mia)


def test_a_disabled_account_is_offered_no_role(review, cora):
    cora.is_active = False
    offers = permissions.list_role_offers(cora, review)
    assert {(offer.allowed, offer.reason) for offer in offers} == {(False, "Your account is disabled.")}


def test_a_review_that_has_ended_cannot_end_again(review, ann, cora, ada):
    reviews.withdraw(review, by=ann, reason="Too early")
    with pytest.raises(Conflict, match="has ended: withdrawn by Ann"):
        reviews.request_changes(review, by=cora, comment="Too slow")
    with pytest.raises(Conflict, match="has ended: withdrawn by Ann"):
        reviews.revise(review, review.record, by=ann, reason="A typo")
    with pytest.raises(Conflict, match="has ended: withdrawn by Ann"):
        reviews.restart(review, by=ada, reason="New rules")


def test_an_author_cannot_invite_an_approver(ann):
    with pytest.raises(NotAllowed, match="Only administrators"):
        invitations.invite(invitations.Position(Role.APPROVER), username="eve", name="Eve", email="", by=ann)


def test_an_author_cannot_delete_an_approval_rule(ada, ann):
    rule = approvals.save_rule(name="Light", weight=1, minimums=TWO, by=ada)
    with pytest.raises(NotAllowed, match="Only administrators"):
        approvals.delete_rule(rule, by=ann)
    assert ApprovalRule.objects.get() == rule


def test_settings_that_are_too_large_to_serve_are_not_submitted(draft, ann, monkeypatch):
    monkeypatch.setattr(obstacles, "MAX_BODY_SIZE", 1_500)
    with pytest.raises(Invalid, match="bytes of settings in Local; the limit is 1,500"):
        submit(ann)
    [step] = applying.plan(build_request(), by=ann)
    assert "the limit is 1,500" in step.obstacles[0]


# --- files ------------------------------------------------------------------------------------------------------------


def build_request():
    return PlanRequest({FILE: yaml.safe_dump(sample_data.build_document(sla={"rto": "PT1H"}))}, submit=True, force=True)


def test_only_architects_apply_files(draft, zoe):
    with pytest.raises(NotAllowed, match="Only architects can import"):
        applying.apply(build_request(), states={}, change_note="Faster", by=zoe)


# --- quick changes ----------------------------------------------------------------------------------------------------


def open_quick_change(integration, by):
    """Return a function that sends the form."""
    base = integration.in_force
    record = documents.replace_value(base.record, TOTAL_TIMEOUT, 9_000)
    preview = quick_changes.preview(base, record, by=by)
    warning_keys = [warning.key for warning in preview.new_warnings]
    seen = quick_changes.Seen(base.etag, warning_keys, preview.meaning, forecast_approval(integration, record).digest)
    return lambda: quick_changes.submit_and_sign(
        integration, record, by=by, note="Faster", seen=seen, password=by.username
    )


def test_only_architects_make_a_quick_change(approved, zoe):
    send = open_quick_change(approved, zoe)
    with pytest.raises(NotAllowed, match="Only architects"):
        send()


@pytest.mark.long("review")
def test_a_quick_change_does_not_undo_a_later_approval(approved, ann, sign):
    send = open_quick_change(approved, ann)
    sign(submit(ann, sla={"rto": "PT4H"}))
    with pytest.raises(Stale):
        send()
