"""Reviews with few people: review modes, one lead on both sides, outside parties, and reviews that can't finish."""

import json

import pytest
from django.db import IntegrityError, transaction

from registry.access.permissions import RoleOffer
from registry.access.signers import list_signers
from registry.accounts import machines
from registry.accounts.people import Access
from registry.authoring import labels, revisions
from registry.catalog import entries
from registry.design.record.findings import Severity
from registry.models import Event, Integration, Membership, Notice, Release, Review, Role, SignOff, System
from registry.review import approvals, reviews, verification
from registry.set_up import organisation
from registry.signing import coverage
from registry.support.errors import Conflict, Invalid, NotAllowed
from tests import sample_data
from tests.console.browsing import sign_in, text
from tests.drafts import save_section
from tests.registry.review.signing_steps import ALL_FIVE, CONSUMER, PROVIDER, find_waiting, sign_as, submit

TWO = {"author": 1, "approver": 1}
TEAMLESS_PROVIDER = {name: text for name, text in PROVIDER.items() if name != "team"}


@pytest.fixture
def alone(draft, ann, ada):
    ann.groups.add(sample_data.get_group("approvers"))
    organisation.change(name="", review_mode="alone", by=ada)


@pytest.fixture
def one_team(draft, catalog):
    """The parties, with checkout on both sides."""
    System.objects.update(team=catalog.teams["checkout"])
    return [CONSUMER, PROVIDER | {"team": "checkout"}]


def assess(review):
    review = Review.objects.get(pk=review.pk)
    return coverage.assess(review, list_signers(review, review.minimums))


def list_shortages(review):
    return [(shortage.roles, shortage.names) for shortage in assess(review).shortages]


# --- review modes -----------------------------------------------------------------------------------------------------


def test_author_and_one_approver_approve_in_that_mode(draft, ann, zoe, ada):
    organisation.change(name="", review_mode="one_approver", by=ada)
    review = submit(ann)
    assert not sign_as(review, "author", ann).is_alone
    assert not Release.objects.exists()
    sign_as(review, "approver", zoe)
    assert Release.objects.exists()


def test_a_signature_given_alone_approves_and_its_mark_is_signed(alone, ann):
    review = submit(ann)
    sign_off = sign_as(review, "author", ann)
    assert Release.objects.exists()
    assert "no second person has reviewed it" in sign_off.meaning
    assert b'"alone":true' in sign_off.signed_bytes
    assert json.loads(Event.objects.get(kind="revision.approved").data)["is_alone"] is True
    assert verification.verify(review.content_hash).is_genuine


def test_an_author_who_is_no_approver_cannot_work_alone(draft, ann, ada):
    organisation.change(name="", review_mode="alone", by=ada)
    assert submit(ann).requirement["minimums"] == TWO


def test_a_matching_rule_applies_to_someone_who_works_alone(alone, ann, ada):
    approvals.save_rule(name="Payments", weight=1, minimums=TWO, systems=["payment-service"], by=ada)
    review = submit(ann)
    assert (review.is_alone, review.requirement["minimums"]) == (False, TWO)


def test_an_open_review_is_not_approved_alone_after_the_mode_ends(alone, ann, ada):
    review = submit(ann)
    organisation.change(name="", review_mode="five_roles", by=ada)
    with pytest.raises(NotAllowed, match="Working alone has been turned off"):
        sign_as(review, "author", ann)


def test_an_open_review_is_not_approved_alone_without_the_right_to_approve(alone, ann):
    review = submit(ann)
    ann.groups.remove(sample_data.get_group("approvers"))
    with pytest.raises(NotAllowed, match="Only approvers can approve alone"):
        sign_as(review, "author", ann)


def test_changing_the_mode_is_an_event_and_needs_an_administrator(ann, ada):
    with pytest.raises(NotAllowed):
        organisation.change(name="", review_mode="alone", by=ann)
    for _ in range(2):
        organisation.change(name="", review_mode="alone", by=ada)
    event_data = json.loads(Event.objects.get(kind="organisation.review_mode_changed").data)
    assert (event_data["before"]["review_mode"], event_data["after"]["review_mode"]) == ("five_roles", "alone")


# --- one team on both sides -------------------------------------------------------------------------------------------


@pytest.mark.long("review")
@pytest.mark.parametrize("role", ["consumer_lead", "provider_lead"])
def test_the_lead_of_a_team_on_both_sides_signs_both_at_once(one_team, ann, cora, sign, role):
    review = submit(ann, parties=one_team)
    assert list_shortages(review) == []
    sign(review, "author", "platform", "approver")
    sign_as(review, role, cora)
    assert set(cora.sign_offs.values_list("role", flat=True)) == {"consumer_lead", "provider_lead"}
    assert Release.objects.exists()
    assert verification.verify(review.content_hash).is_genuine


@pytest.mark.slow
def test_both_signatures_are_carried_over(one_team, ann, cora, ada):
    review = submit(ann, parties=one_team)
    sign_as(review, "consumer_lead", cora)
    restarted = reviews.restart(review, by=ada, reason="New rules")
    reviews.sign(
        restarted, carry_over=True, role="consumer_lead", by=cora, password="cora", seen_hash=review.content_hash
    )
    carried = set(restarted.sign_offs.values_list("role", "carried_from__role"))
    assert carried == {("consumer_lead", "consumer_lead"), ("provider_lead", "provider_lead")}


def test_the_lead_of_two_different_teams_signs_one_side(draft, catalog, ann, cora):
    Membership.objects.create(team=catalog.teams["payments"], person=cora, is_lead=True)
    review = submit(ann)
    sign_as(review, "consumer_lead", cora)
    assert review.sign_offs.count() == 1


def test_adding_an_own_system_as_provider_does_not_take_the_providers_turn(draft, catalog, ann, cora, paul, ada):
    entries.save_system(slug="cart", name="Cart", team=catalog.teams["checkout"], by=ada)
    review = submit(ann, parties=[CONSUMER, PROVIDER, CONSUMER | {"role": "provider", "system": "cart"}])
    sign_as(review, "consumer_lead", cora)
    assert find_waiting(review, cora, paul) == ["paul"]


@pytest.mark.parametrize("role", ["consumer_lead", "provider_lead", "approver"])
def test_the_database_refuses_a_third_signature_of_one_lead(one_team, ann, cora, role):
    sign_off = sign_as(submit(ann, parties=one_team), "consumer_lead", cora)
    sign_off.pk, sign_off.role = None, role
    # The row violates both, and PostgreSQL names the one that was created first.
    with pytest.raises(IntegrityError, match=r"sign_off_(person|authority)_once"), transaction.atomic():
        sign_off.save()


# --- reviews that can't finish ----------------------------------------------------------------------------------------


def test_roles_that_depend_on_one_person_are_a_shortage(draft, catalog, ann, cora, ivy):
    Membership.objects.filter(person=ivy).update(person=cora)
    review = submit(ann)
    assert (["consumer_lead", "platform"], ["Cora Cole"]) in list_shortages(review)
    assert assess(review).possible_minimums["platform"] == 0


def test_a_signature_that_leaves_another_role_empty_is_foreseen(draft, catalog, ann, zoe):
    Membership.objects.create(team=catalog.teams["checkout"], person=zoe, is_lead=True)
    review = submit(ann)
    assert list_shortages(review) == []
    assert assess(review).find_roles_left_empty(zoe, RoleOffer(Role.APPROVER, allowed=True)) == []
    assert assess(review).find_roles_left_empty(zoe, RoleOffer(Role.CONSUMER_LEAD, allowed=True)) == ["approver"]
    sign_as(review, "consumer_lead", zoe)
    assert list_shortages(review) == [(["approver"], [])]


def test_a_restart_applies_the_current_rules_to_the_same_text_and_author(review, sign, ann, cora, zoe, ada):
    sign(review, "consumer_lead")
    approvals.save_rule(name="Two", weight=1, minimums=TWO, by=ada)
    restarted = reviews.restart(review, by=ada, reason="We have no platform team.")
    assert (restarted.round, restarted.submitted_by, restarted.content_hash) == (2, ann, review.content_hash)
    assert restarted.requirement["restarted"] == {"by": ada.name, "reason": "We have no platform team."}
    assert "Restarted under the current rules" in str(SignOff.objects.get().void_reason)
    assert Event.objects.get(kind="review.restarted").actor == ada
    assert {notice.person for notice in Notice.objects.filter(kind="review.restarted")} == {ann, cora}
    sign(restarted, "author", "approver")
    assert Release.objects.exists()
    with pytest.raises(Conflict):
        reviews.restart(restarted, by=ada, reason="Again")


def test_a_restart_needs_an_administrator_and_a_reason(review, ann, ada):
    with pytest.raises(NotAllowed):
        reviews.restart(review, by=ann, reason="Faster")
    with pytest.raises(Invalid):
        reviews.restart(review, by=ada, reason=" ")


# --- outside parties --------------------------------------------------------------------------------------------------


def test_only_an_external_system_needs_no_team(draft, ann, ada):
    draft = save_section(draft, "parties", [CONSUMER, TEAMLESS_PROVIDER], by=ann, if_match=draft.etag)

    def list_errors():
        return [finding.code for finding in revisions.list_findings(draft) if finding.severity == Severity.ERROR]

    assert list_errors() == ["party-incomplete"]
    entries.save_system(slug="payment-service", name="Stripe", is_external=True, by=ada)
    assert list_errors() == []


@pytest.mark.slow
def test_the_other_side_signs_for_an_external_system_without_a_team(draft, ann, cora, paul, ada, sign):
    entries.save_system(slug="payment-service", name="Stripe", is_external=True, by=ada)
    review = submit(ann, parties=[CONSUMER, TEAMLESS_PROVIDER])
    assert review.requirement["teams"]["provider_lead"] == [
        {"teams": ["checkout"], "reason": "owns the relationship with payment-service", "is_external": True}
    ]
    assert find_waiting(review, cora, paul) == ["cora"]
    page = text(sign_in(cora).get(f"/integrations/{review.integration.slug}/review/"))
    assert page.count("so a lead of the team “Checkout” signs instead.") == 1
    assert "“Another company runs the provider. My team manages" in page and "“My team accepts the consumer's" in page
    sign(review, "author", "consumer_lead", "platform", "approver")
    assert Release.objects.exists()


def test_the_team_that_owns_the_relationship_signs_for_an_external_system(draft, catalog, ann, cora, paul, ada):
    entries.save_system(slug="payment-service", name="Stripe", is_external=True, team=catalog.teams["payments"], by=ada)
    review = submit(ann, parties=[CONSUMER, TEAMLESS_PROVIDER])
    sign_as(review, "consumer_lead", cora)
    assert find_waiting(review, cora, paul) == ["paul"]


def test_a_status_page_must_be_a_web_address(ada):
    with pytest.raises(Invalid, match="is not a web address"):
        entries.save_system(slug="stripe", name="Stripe", status_page_url="status page", by=ada)


# --- rules by system, team and tag ------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("condition", "rule"),
    [
        ({"systems": ["payment-service"]}, "Two"),
        ({"systems": ["ledger"]}, ""),
        ({"teams": ["payments", "platform"]}, "Two"),
        ({"teams": ["platform"]}, ""),
        ({"tags": ["pci"]}, "Two"),
        ({"tags": ["gdpr"]}, ""),
        ({"tags": ["pci"], "teams": ["platform"]}, ""),
    ],
)
def test_rules_match_by_system_team_and_tag(integration, ann, ada, condition, rule):
    entries.save_system(slug="ledger", name="Ledger", by=ada)
    labels.tag([integration.pk], ["pci"], by=ann)
    approvals.save_rule(name="Two", weight=1, minimums=TWO, **condition, by=ada)
    assert submit(ann).requirement["rule"] == rule


def test_adding_a_tag_does_not_lighten_the_next_change(approved, ann, ada):
    approvals.save_rule(name="Light", weight=1, minimums=TWO, tags=["internal"], by=ada)
    labels.tag([approved.pk], ["internal"], by=ann)
    assert submit(ann, consistency={"notes": "Changed"}).requirement["minimums"] == ALL_FIVE


def test_removing_a_tag_does_not_escape_its_rule(approved, ann, ada):
    approvals.save_rule(name="Strict", weight=1, minimums=ALL_FIVE | {"approver": 2}, tags=["pci"], by=ada)
    for change in (labels.tag, labels.untag):
        change([Integration.objects.get().pk], ["pci"], by=ann)
    assert submit(ann, consistency={"notes": "Changed"}).requirement["minimums"]["approver"] == 2


@pytest.mark.parametrize("condition", [{"systems": ["nothing"]}, {"teams": ["no\x00one"]}, {"tags": ["Two words"]}])
def test_a_rule_cannot_name_what_cannot_match(ada, condition):
    with pytest.raises(Invalid) as refusal:
        approvals.save_rule(name="Two", weight=1, minimums=TWO, **condition, by=ada)
    assert [problem.path for problem in refusal.value.problems] == list(condition)


def test_a_pipeline_submits_for_someone_who_works_alone(alone, ann, ada):
    access = Access(roles=frozenset({"lead-architects"}))
    pipeline = machines.create(username="pipeline", name="Pipeline", owner=ann, access=access, by=ada)
    assert submit(pipeline).is_alone
