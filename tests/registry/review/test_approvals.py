"""The requirements of a review, delegations, and carried-over signatures."""

from collections.abc import Callable
from datetime import datetime, timedelta
from typing import Any

import pytest
from django.core.cache import cache
from django.utils import timezone
from model_bakery import baker

from registry.access import permissions
from registry.accounts import delegations, people
from registry.models import (
    ApprovalRule,
    Delegation,
    Event,
    Integration,
    Membership,
    Notice,
    Person,
    Review,
    Revision,
    SignOff,
)
from registry.review import approvals, reviews, submitting
from registry.support import signing
from registry.support.errors import Conflict, Invalid, NotAllowed
from tests import sample_data
from tests.drafts import save_section
from tests.registry.review.delegating import delegate

Sign = Callable[..., None]
LIGHT = {"author": 1, "platform": 1, "approver": 1}


@pytest.fixture(autouse=True)
def _no_tries_so_far() -> None:
    cache.clear()


def save_rule(by: Person, **fields: Any) -> ApprovalRule:
    defaults: dict[str, Any] = {"name": "Light", "weight": 10, "minimums": LIGHT}
    return approvals.save_rule(by=by, **(defaults | fields))


def submit(draft: Revision, by: Person, **justifications: str) -> Review:
    return submitting.submit(draft, by=by, if_match=draft.etag, change_note="x", justifications=justifications)


def list_waiting_roles(person: Person) -> list[str]:
    return [vars(review)["role"] for review in Review.objects.waiting_for(person)]


def sign_as(review: Review, role: str, by: Person) -> SignOff:
    return reviews.sign(review, role=role, by=by, password=by.username, seen_hash=review.content_hash)


# --- rules ----------------------------------------------------------------------------------------------------------


def test_without_a_rule_all_five_sign(review: Review) -> None:
    assert review.requirement == {
        "rule": "",
        "minimums": {"author": 1, "consumer_lead": 1, "provider_lead": 1, "platform": 1, "approver": 1},
        "threads_block": True,
    }


def test_heaviest_matching_rule_sets_the_requirement(draft: Revision, ann: Person, ada: Person) -> None:
    save_rule(ada, name="Low", criticalities=["low"])
    save_rule(ada, name="Two approvers", weight=20, types=["synchronous"], minimums=LIGHT | {"approver": 2})
    save_rule(ada, name="Critical", weight=30, criticalities=["critical"], minimums=LIGHT | {"approver": 3})
    save_rule(ada, name="Off", weight=40, is_active=False)
    review = submit(draft, ann)
    assert (review.requirement["rule"], review.minimums) == (
        "Two approvers",
        {"author": 1, "platform": 1, "approver": 2},
    )


def test_rule_conditions_match_the_changed_sections(ada: Person) -> None:
    touching, only = (
        save_rule(ada, name="Touches", touches=["contracts", "topics"]),
        save_rule(ada, name="Only", weight=11, within=["monitoring", "testing"]),
    )
    about: dict[str, Any] = {"criticality": "low", "type": "synchronous"}
    assert [touching.applies(**about, sections=sections) for sections in (["contracts", "sla"], ["sla"])] == [
        True,
        False,
    ]
    assert [only.applies(**about, sections=sections) for sections in (["testing"], ["testing", "sla"])] == [True, False]


@pytest.mark.slow
def test_light_rule_needs_fewer_signatures_and_is_frozen_per_review(
    draft: Revision, ann: Person, ivy: Person, zoe: Person, ada: Person, cora: Person
) -> None:
    light = save_rule(ada)
    review = submit(draft, ann)
    approvals.save_rule(rule=light, name="Light", weight=10, minimums=LIGHT | {"approver": 2}, by=ada)
    with pytest.raises(NotAllowed, match="doesn't need a signature as consumer team lead"):
        sign_as(review, "consumer_lead", cora)
    sign_as(review, "author", ann)
    sign_as(review, "platform", ivy)
    assert list(Review.objects.waiting_for(zoe)) == [review]
    sign_as(review, "approver", zoe)
    assert Integration.objects.get().in_force is not None


@pytest.mark.slow
def test_two_approvers_are_two_people(
    draft: Revision, ann: Person, ivy: Person, zoe: Person, ada: Person, mallory: Person
) -> None:
    save_rule(ada, minimums=LIGHT | {"approver": 2})
    mallory.groups.add(sample_data.get_group("approvers"))
    review = submit(draft, ann)
    sign_as(review, "author", ann)
    sign_as(review, "platform", ivy)
    sign_as(review, "approver", zoe)
    assert list(Review.objects.waiting_for(zoe)) == []
    assert list_waiting_roles(mallory) == ["approver"]
    with pytest.raises(NotAllowed, match="No one can sign for two roles"):
        sign_as(review, "approver", zoe)
    sign_as(review, "approver", mallory)
    assert Integration.objects.get().in_force is not None


def test_invalid_rule_is_refused_by_field(ada: Person, ann: Person) -> None:
    save_rule(ada)
    with pytest.raises(Invalid) as raised:
        save_rule(ada, minimums={"author": 0, "approver": 0, "platform": 9}, criticalities=["huge"], within=["nothing"])
    assert [problem.path for problem in raised.value.problems] == [
        "criticalities",
        "within",
        "minimums.author",
        "minimums.platform",
        "minimums.approver",
        "name",
        "weight",
    ]
    with pytest.raises(NotAllowed):
        save_rule(ann, name="Mine", weight=11)
    assert Event.objects.filter(kind="approval_rule.added").count() == 1


# --- delegation -----------------------------------------------------------------------------------------------------


def test_a_delegate_signs_in_the_holders_name_and_both_are_printed(
    review: Review, cora: Person, mia: Person, sign: Sign
) -> None:
    assert list(Review.objects.waiting_for(mia)) == []
    delegate(cora, mia)
    assert list_waiting_roles(mia) == ["consumer_lead"]
    signed = sign_as(review, "consumer_lead", mia)
    assert (signed.person, signed.authority, signed.printed_name) == (mia, cora, "Mia Marsh")
    assert signed.on_behalf_of.startswith("Cora Cole (cora), who is away until ")
    assert signed.statement["on_behalf_of"] == signed.on_behalf_of
    assert signing.verify(signed.signed_bytes, key_id=signed.key_id, signature=signed.signature)
    assert list(Review.objects.waiting_for(cora)) == []
    assert Event.objects.get(kind="review.signed").details["on_behalf_of"] == signed.on_behalf_of


@pytest.mark.slow
def test_a_delegation_gives_no_second_role(
    review: Review, catalog: sample_data.Catalog, cora: Person, paul: Person, mia: Person
) -> None:
    """cora leads both teams and delegates to mia. paul also delegates to mia."""
    Membership.objects.create(team=catalog.teams["payments"], person=cora, is_lead=True)
    Membership.objects.create(team=catalog.teams["payments"], person=mia)
    delegate(cora, mia)
    delegate(paul, mia)
    sign_as(review, "consumer_lead", mia)
    with pytest.raises(NotAllowed, match="No one can sign for two roles"):
        sign_as(review, "provider_lead", mia)
    with pytest.raises(NotAllowed, match="Mia Marsh signed as consumer team lead on your behalf"):
        sign_as(review, "provider_lead", cora)
    assert list(Review.objects.waiting_for(mia)) == []
    sign_as(review, "provider_lead", paul)


@pytest.mark.slow
def test_delegate_cannot_approve_own_edits(draft: Revision, ann: Person, zoe: Person, mia: Person) -> None:
    mia.groups.add(sample_data.get_group("approvers"))
    for person in (zoe, mia):
        person.groups.add(sample_data.get_group("lead-architects"))
    delegate(zoe, mia)
    draft = save_section(draft, "sla", {"rto": "PT4H"}, by=mia, if_match=draft.etag)
    review = submit(draft, ann)
    with pytest.raises(NotAllowed):
        sign_as(review, "approver", mia)
    assert list(Review.objects.waiting_for(mia)) == []


def test_submitters_roles_cannot_be_delegated(
    draft: Revision, ann: Person, catalog: sample_data.Catalog, mia: Person
) -> None:
    Membership.objects.create(team=catalog.teams["checkout"], person=ann, is_lead=True)
    delegate(ann, mia)
    review = submit(draft, ann)
    for role in ("author", "consumer_lead"):
        with pytest.raises(NotAllowed):
            sign_as(review, role, mia)
    assert list(Review.objects.waiting_for(mia)) == []


@pytest.mark.parametrize("days", [(-9, -2), (2, 9)], ids=["over", "not yet"])
def test_a_delegation_counts_from_its_start_to_its_end(
    review: Review, cora: Person, mia: Person, days: tuple[int, int]
) -> None:
    start, end = (timezone.now() + timedelta(days=offset) for offset in days)
    baker.make(Delegation, holder=cora, delegate=mia, starts_at=start, ends_at=end)
    with pytest.raises(NotAllowed):
        sign_as(review, "consumer_lead", mia)
    assert list(Review.objects.waiting_for(mia)) == []


def test_ended_delegation_no_longer_applies(review: Review, cora: Person, mia: Person, ann: Person) -> None:
    delegation = delegate(cora, mia)
    with pytest.raises(NotAllowed):
        delegations.end_delegation(delegation, by=ann)
    delegations.end_delegation(delegation, by=mia)
    with pytest.raises(Conflict):
        delegations.end_delegation(delegation, by=cora)
    with pytest.raises(NotAllowed):
        sign_as(review, "consumer_lead", mia)


def test_invalid_delegation_is_refused_by_field(cora: Person, mia: Person) -> None:
    now = timezone.now()

    def list_problem_paths(**fields: Any) -> list[str]:
        with pytest.raises(Invalid) as raised:
            delegate(cora, **({"to": mia} | fields))
        return [problem.path for problem in raised.value.problems]

    assert list_problem_paths(to=cora, reason=" ") == ["reason", "delegate"]
    assert list_problem_paths(ends_at=now - timedelta(days=1)) == ["ends_at"]
    assert list_problem_paths(ends_at=now + timedelta(days=200)) == ["ends_at"]
    delegate(cora, mia)
    assert list_problem_paths(starts_at=now + timedelta(days=6), ends_at=now + timedelta(days=8)) == ["starts_at"]


def test_a_deputy_needs_the_right_they_use(
    review: Review, ada: Person, cora: Person, zoe: Person, ivy: Person, mia: Person, mallory: Person
) -> None:
    """A user without rights can't be chosen as a deputy, and an existing delegation to such a user has no effect."""
    for holder in (cora, zoe, ivy):
        with pytest.raises(Invalid) as raised:
            delegate(holder, mallory)
        assert [problem.path for problem in raised.value.problems] == ["delegate"]
    now = timezone.now()
    for holder in (zoe, ivy):
        days = {"starts_at": now, "ends_at": now + timedelta(days=1)}
        Delegation.objects.create(holder=holder, delegate=mia, reason="x", created_at=now, **days)
    for role in ("approver", "platform"):
        with pytest.raises(NotAllowed):
            sign_as(review, role, mia)
    assert list_waiting_roles(mia) == []


def test_only_people_who_may_sign_are_offered_as_deputies(
    catalog: sample_data.Catalog, cora: Person, paul: Person, ivy: Person, zoe: Person, mia: Person, mallory: Person
) -> None:
    def list_deputies(holder: Person) -> set[str]:
        return {person.username for person in permissions.select_deputies(holder)}

    mallory.groups.add(sample_data.get_group("approvers"))
    assert (list_deputies(cora), list_deputies(paul)) == ({"paul", "ivy", "mia"}, {"cora", "ivy"})
    assert (list_deputies(zoe), list_deputies(ivy), list_deputies(mia)) == ({"mallory"}, {"cora", "paul"}, set())


def test_both_people_are_notified_when_a_delegation_is_created_starts_and_is_used(
    review: Review, cora: Person, mia: Person
) -> None:
    def list_notified(kind: str) -> list[str]:
        return list(
            Notice.objects.filter(kind=kind).order_by("person__username").values_list("person__username", flat=True)
        )

    now = timezone.now()
    delegation = delegate(cora, mia, starts_at=now + timedelta(days=1))
    assert list_notified("delegation.given") == ["cora", "mia"]
    assert delegations.announce_started(now=now) == 0
    assert delegations.announce_started(now=delegation.starts_at) == 1
    assert delegations.announce_started(now=delegation.starts_at) == 0
    assert list_notified("delegation.given") == ["cora", "cora", "mia", "mia"]
    delegations.end_delegation(delegation, by=cora)
    delegate(cora, mia)
    assert delegations.announce_started() == 0
    sign_as(review, "consumer_lead", mia)
    assert list_notified("delegation.used") == ["cora", "mia"]


# --- carrying over --------------------------------------------------------------------------------------------------


def start_next_round(review: Review, by: Person, section: str, value: Any) -> Review:
    """Start the next round, with a change in only this section."""
    reviews.withdraw(review, by=by, reason="A better text")
    draft = Revision.objects.select_related("integration").get(pk=review.revision_id)
    return submit(save_section(draft, section, value, by=by, if_match=draft.etag), by)


@pytest.mark.long("review")
def test_signature_is_carried_over_if_its_sections_are_unchanged(
    review: Review, ann: Person, cora: Person, paul: Person, sign: Sign
) -> None:
    sign(review, "consumer_lead", "provider_lead")
    first = SignOff.objects.get(role="consumer_lead")
    second = start_next_round(review, ann, "consistency", {"model": "strong", "notes": "One ledger."})
    carried = reviews.sign(
        second, carry_over=True, role="consumer_lead", by=cora, password="cora", seen_hash=second.content_hash
    )
    assert (carried.carried_from, carried.carried_signature) == (first, first.signature)
    assert (carried.content_hash, carried.section_hashes) == (second.content_hash, first.section_hashes)
    assert carried.statement["carried_from"] == first.signature
    assert signing.verify(carried.signed_bytes, key_id=carried.key_id, signature=carried.signature)
    assert Event.objects.filter(kind="review.signed").latest("id").details["carried_from_round"] == 1
    with pytest.raises(Conflict, match="have changed"):
        reviews.sign(
            second, carry_over=True, role="provider_lead", by=paul, password="paul", seen_hash=second.content_hash
        )


@pytest.mark.slow
def test_only_the_signer_can_carry_over_a_signature(
    review: Review, ann: Person, cora: Person, catalog: sample_data.Catalog, mallory: Person, sign: Sign
) -> None:
    Membership.objects.create(team=catalog.teams["checkout"], person=mallory, is_lead=True)
    sign(review, "consumer_lead")
    second = start_next_round(review, ann, "consistency", {"model": "strong"})
    with pytest.raises(Conflict):
        reviews.sign(
            second, carry_over=True, role="consumer_lead", by=mallory, password="mallory", seen_hash=second.content_hash
        )


@pytest.mark.slow
def test_former_lead_cannot_carry_over_a_signature(review: Review, ann: Person, cora: Person, sign: Sign) -> None:
    sign(review, "consumer_lead")
    second = start_next_round(review, ann, "consistency", {"model": "strong"})
    Membership.objects.filter(person=cora).delete()
    with pytest.raises(NotAllowed):
        reviews.sign(
            second, carry_over=True, role="consumer_lead", by=cora, password="cora", seen_hash=second.content_hash
        )


def test_delegation_uses_the_given_time(cora: Person, mia: Person) -> None:
    at = datetime(2026, 1, 1, tzinfo=timezone.get_default_timezone())
    delegation = delegate(cora, mia, starts_at=at, ends_at=at + timedelta(days=3), now=at)
    assert delegation.created_at == at
    assert not Delegation.objects.in_force(at + timedelta(days=3)).exists()
    assert Delegation.objects.in_force(at).get() == delegation


def test_nobody_signs_for_a_deactivated_holder(review, cora, mia, ada):
    delegate(cora, mia)
    people.set_active(cora, is_active=False, by=ada)
    with pytest.raises(NotAllowed, match="Only a lead"):
        sign_as(review, "consumer_lead", mia)


def test_a_delegation_is_of_no_use_to_a_third_person(review, cora, paul, mia):
    delegate(cora, paul)
    with pytest.raises(NotAllowed, match="Only a lead"):
        sign_as(review, "consumer_lead", mia)


def test_a_delegate_who_moved_to_another_team_does_not_sign(review, catalog, cora, mia):
    delegate(cora, mia)
    mia.memberships.update(team=catalog.teams["payments"])
    with pytest.raises(NotAllowed, match="Only a lead"):
        sign_as(review, "consumer_lead", mia)


@pytest.mark.slow
def test_a_signature_for_someone_else_is_not_carried_over_as_ones_own(review, ann, cora, mia):
    delegate(cora, mia)
    sign_as(review, "consumer_lead", mia)
    mia.memberships.update(is_lead=True)
    second = start_next_round(review, ann, "consistency", {"model": "strong"})
    assert [offer.carries for offer in permissions.list_role_offers(mia, second) if offer.allowed] == [None]


def test_delegations_can_follow_each_other_without_a_gap(cora, paul, mia):
    middle = delegate(cora, mia, starts_at=timezone.now() + timedelta(days=1))
    delegate(cora, paul, ends_at=middle.starts_at)
    delegate(cora, paul, starts_at=middle.ends_at, ends_at=middle.ends_at + timedelta(days=1))
    assert Delegation.objects.count() == 3


def test_deleting_a_rule_keeps_the_others(ada):
    kept = save_rule(ada, name="Kept", weight=20)
    approvals.delete_rule(save_rule(ada), by=ada)
    assert list(ApprovalRule.objects.all()) == [kept]
