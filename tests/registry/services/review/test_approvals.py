"""The requirements of a review, delegations, and carried-over signatures."""

from collections.abc import Callable
from datetime import datetime, timedelta
from typing import Any

import pytest
from django.core.cache import cache
from django.utils import timezone

from registry import permissions, signing
from registry.errors import Conflict, Invalid, NotAllowed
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
from registry.services.accounts import delegations
from registry.services.authoring import revisions
from registry.services.review import approvals, reviews, submitting
from tests import landscape

Sign = Callable[..., None]
LIGHT = {"author": 1, "platform": 1, "approver": 1}


@pytest.fixture(autouse=True)
def _no_tries_so_far() -> None:
    cache.clear()


def rule(by: Person, **fields: Any) -> ApprovalRule:
    stated: dict[str, Any] = {"name": "Light", "weight": 10, "minimums": LIGHT}
    return approvals.save_rule(by=by, **(stated | fields))


def away(holder: Person, to: Person, **fields: Any) -> Delegation:
    now = timezone.now()
    stated: dict[str, Any] = {"to": to, "starts_at": now, "ends_at": now + timedelta(days=7), "reason": "On leave"}
    return delegations.delegate(by=holder, **(stated | fields))


def submitted(draft: Revision, by: Person, **justifications: str) -> Review:
    return submitting.submit(draft, by=by, if_match=draft.etag, change_note="x", justifications=justifications)


def roles_waiting_for(person: Person) -> list[str]:
    return [vars(each)["role"] for each in Review.objects.waiting_for(person)]


def signs(review: Review, role: str, by: Person) -> SignOff:
    return reviews.sign(review, role=role, by=by, password=by.username, seen_hash=review.content_hash)


# --- rules ----------------------------------------------------------------------------------------------------------


def test_without_a_rule_all_five_sign(review: Review) -> None:
    assert review.requirement == {
        "rule": "",
        "minimums": {"author": 1, "consumer_lead": 1, "provider_lead": 1, "platform": 1, "approver": 1},
        "threads_block": True,
    }


def test_the_heaviest_rule_that_applies_says_what_a_review_needs(draft: Revision, ann: Person, ada: Person) -> None:
    rule(ada, name="Low", criticalities=["low"])
    rule(ada, name="Two approvers", weight=20, types=["synchronous"], minimums=LIGHT | {"approver": 2})
    rule(ada, name="Critical", weight=30, criticalities=["critical"], minimums=LIGHT | {"approver": 3})
    rule(ada, name="Off", weight=40, is_active=False)
    review = submitted(draft, ann)
    assert (review.requirement["rule"], review.minimums) == (
        "Two approvers",
        {"author": 1, "platform": 1, "approver": 2},
    )


def test_conditions_on_what_a_change_touches(ada: Person) -> None:
    touching, only = (
        rule(ada, name="Touches", touches=["contracts", "topics"]),
        rule(ada, name="Only", weight=11, within=["monitoring", "testing"]),
    )
    about = {"criticality": "low", "type": "synchronous"}
    assert [touching.applies(**about, sections=each) for each in (["contracts", "sla"], ["sla"])] == [True, False]
    assert [only.applies(**about, sections=each) for each in (["testing"], ["testing", "sla"])] == [True, False]


def test_a_light_rule_approves_with_fewer_and_a_changed_rule_does_not_touch_open_reviews(
    draft: Revision, ann: Person, ivy: Person, zoe: Person, ada: Person, cora: Person
) -> None:
    light = rule(ada)
    review = submitted(draft, ann)
    approvals.save_rule(rule=light, name="Light", weight=10, minimums=LIGHT | {"approver": 2}, by=ada)
    with pytest.raises(NotAllowed, match="doesn't need a signature as consumer team lead"):
        signs(review, "consumer_lead", cora)
    signs(review, "author", ann)
    signs(review, "platform", ivy)
    assert list(Review.objects.waiting_for(zoe)) == [review]
    signs(review, "approver", zoe)
    assert Integration.objects.get().in_force is not None


def test_two_approvers_are_two_people(
    draft: Revision, ann: Person, ivy: Person, zoe: Person, ada: Person, mallory: Person
) -> None:
    rule(ada, minimums=LIGHT | {"approver": 2})
    mallory.groups.add(landscape.group_of("approvers"))
    review = submitted(draft, ann)
    signs(review, "author", ann)
    signs(review, "platform", ivy)
    signs(review, "approver", zoe)
    assert list(Review.objects.waiting_for(zoe)) == []
    assert roles_waiting_for(mallory) == ["approver"]
    with pytest.raises(NotAllowed, match="No one can sign for two roles"):
        signs(review, "approver", zoe)
    signs(review, "approver", mallory)
    assert Integration.objects.get().in_force is not None


def test_a_rule_says_what_is_wrong_with_it(ada: Person, ann: Person) -> None:
    rule(ada)
    with pytest.raises(Invalid) as refused:
        rule(ada, minimums={"author": 0, "approver": 0, "platform": 9}, criticalities=["huge"], within=["nothing"])
    assert [each.path for each in refused.value.problems] == [
        "criticalities",
        "within",
        "minimums.author",
        "minimums.platform",
        "minimums.approver",
        "name",
        "weight",
    ]
    with pytest.raises(NotAllowed):
        rule(ann, name="Mine", weight=11)
    assert Event.objects.filter(kind="approval_rule.added").count() == 1


# --- delegation -----------------------------------------------------------------------------------------------------


def test_a_delegate_signs_in_the_holders_name_and_both_are_printed(
    review: Review, cora: Person, mia: Person, sign: Sign
) -> None:
    assert list(Review.objects.waiting_for(mia)) == []
    away(cora, mia)
    assert roles_waiting_for(mia) == ["consumer_lead"]
    signed = signs(review, "consumer_lead", mia)
    assert (signed.person, signed.authority, signed.printed_name) == (mia, cora, "Mia Marsh")
    assert signed.on_behalf_of.startswith("Cora Cole (cora), who is away until ")
    assert signed.statement["on_behalf_of"] == signed.on_behalf_of
    assert signing.verify(signed.signed_bytes, key_id=signed.key_id, signature=signed.signature)
    assert list(Review.objects.waiting_for(cora)) == []
    assert Event.objects.get(kind="review.signed").details["on_behalf_of"] == signed.on_behalf_of


def test_a_delegation_gives_no_second_role(
    review: Review, catalog: landscape.Catalog, cora: Person, paul: Person, mia: Person
) -> None:
    """cora leads both teams and delegates to mia. paul also delegates to mia."""
    Membership.objects.create(team=catalog.teams["payments"], person=cora, is_lead=True)
    Membership.objects.create(team=catalog.teams["payments"], person=mia)
    away(cora, mia)
    away(paul, mia)
    signs(review, "consumer_lead", mia)
    with pytest.raises(NotAllowed, match="No one can sign for two roles"):
        signs(review, "provider_lead", mia)
    with pytest.raises(NotAllowed, match="Mia Marsh signed as consumer team lead on your behalf"):
        signs(review, "provider_lead", cora)
    assert list(Review.objects.waiting_for(mia)) == []
    signs(review, "provider_lead", paul)


def test_a_delegate_cannot_approve_what_either_wrote(draft: Revision, ann: Person, zoe: Person, mia: Person) -> None:
    mia.groups.add(landscape.group_of("approvers"))
    for each in (zoe, mia):
        each.groups.add(landscape.group_of("lead-architects"))
    away(zoe, mia)
    draft = revisions.save_section(draft, "sla", {"rto": "PT4H"}, by=mia, if_match=draft.etag)
    review = submitted(draft, ann)
    with pytest.raises(NotAllowed):
        signs(review, "approver", mia)
    assert list(Review.objects.waiting_for(mia)) == []


def test_a_submitters_own_roles_cannot_be_handed_on(
    draft: Revision, ann: Person, catalog: landscape.Catalog, mia: Person
) -> None:
    Membership.objects.create(team=catalog.teams["checkout"], person=ann, is_lead=True)
    away(ann, mia)
    review = submitted(draft, ann)
    for role in ("author", "consumer_lead"):
        with pytest.raises(NotAllowed):
            signs(review, role, mia)
    assert list(Review.objects.waiting_for(mia)) == []


@pytest.mark.parametrize("days", [(-9, -2), (2, 9)], ids=["over", "not yet"])
def test_a_delegation_counts_from_its_start_to_its_end(
    review: Review, cora: Person, mia: Person, days: tuple[int, int]
) -> None:
    start, end = (timezone.now() + timedelta(days=each) for each in days)
    Delegation.objects.create(
        holder=cora, delegate=mia, starts_at=start, ends_at=end, reason="x", created_at=timezone.now()
    )
    with pytest.raises(NotAllowed):
        signs(review, "consumer_lead", mia)
    assert list(Review.objects.waiting_for(mia)) == []


def test_a_delegation_that_was_ended_counts_no_more(review: Review, cora: Person, mia: Person, ann: Person) -> None:
    given = away(cora, mia)
    with pytest.raises(NotAllowed):
        delegations.end_delegation(given, by=ann)
    delegations.end_delegation(given, by=mia)
    with pytest.raises(Conflict):
        delegations.end_delegation(given, by=cora)
    with pytest.raises(NotAllowed):
        signs(review, "consumer_lead", mia)


def test_a_delegation_says_what_is_wrong_with_it(cora: Person, mia: Person) -> None:
    now = timezone.now()

    def paths(**fields: Any) -> list[str]:
        with pytest.raises(Invalid) as refused:
            away(cora, **({"to": mia} | fields))
        return [each.path for each in refused.value.problems]

    assert paths(to=cora, reason=" ") == ["reason", "delegate"]
    assert paths(ends_at=now - timedelta(days=1)) == ["ends_at"]
    assert paths(ends_at=now + timedelta(days=200)) == ["ends_at"]
    away(cora, mia)
    assert paths(starts_at=now + timedelta(days=6), ends_at=now + timedelta(days=8)) == ["starts_at"]


def test_a_deputy_needs_the_right_they_use(
    review: Review, ada: Person, cora: Person, zoe: Person, ivy: Person, mia: Person, mallory: Person
) -> None:
    """A user without rights can't be chosen as a deputy, and an existing delegation to such a user has no effect."""
    for holder in (cora, zoe, ivy):
        with pytest.raises(Invalid) as refused:
            away(holder, mallory)
        assert [each.path for each in refused.value.problems] == ["delegate"]
    now = timezone.now()
    for holder in (zoe, ivy):
        days = {"starts_at": now, "ends_at": now + timedelta(days=1)}
        Delegation.objects.create(holder=holder, delegate=mia, reason="x", created_at=now, **days)
    for role in ("approver", "platform"):
        with pytest.raises(NotAllowed):
            signs(review, role, mia)
    assert roles_waiting_for(mia) == []


def test_only_people_who_may_sign_are_offered_as_deputies(
    catalog: landscape.Catalog, cora: Person, paul: Person, ivy: Person, zoe: Person, mia: Person, mallory: Person
) -> None:
    def offered(holder: Person) -> set[str]:
        return {each.username for each in permissions.select_deputies(holder)}

    mallory.groups.add(landscape.group_of("approvers"))
    assert (offered(cora), offered(paul)) == ({"paul", "ivy", "mia"}, {"cora", "ivy"})
    assert (offered(zoe), offered(ivy), offered(mia)) == ({"mallory"}, {"cora", "paul"}, set())


def test_both_hear_when_a_delegation_is_made_begins_and_is_used(review: Review, cora: Person, mia: Person) -> None:
    def told(kind: str) -> list[str]:
        return list(
            Notice.objects.filter(kind=kind).order_by("person__username").values_list("person__username", flat=True)
        )

    now = timezone.now()
    given = away(cora, mia, starts_at=now + timedelta(days=1))
    assert told("delegation.given") == ["cora", "mia"]
    assert delegations.announce_started(now=now) == 0
    assert delegations.announce_started(now=given.starts_at) == 1
    assert delegations.announce_started(now=given.starts_at) == 0
    assert told("delegation.given") == ["cora", "cora", "mia", "mia"]
    delegations.end_delegation(given, by=cora)
    away(cora, mia)
    assert delegations.announce_started() == 0
    signs(review, "consumer_lead", mia)
    assert told("delegation.used") == ["cora", "mia"]


# --- carrying over --------------------------------------------------------------------------------------------------


def again(review: Review, by: Person, section: str, value: Any) -> Review:
    """Start the next round, with a change in only this section."""
    reviews.withdraw(review, by=by, reason="A better text")
    draft = Revision.objects.select_related("integration").get(pk=review.revision_id)
    return submitted(revisions.save_section(draft, section, value, by=by, if_match=draft.etag), by)


def test_a_signature_is_carried_over_where_its_sections_are_as_they_were(
    review: Review, ann: Person, cora: Person, paul: Person, sign: Sign
) -> None:
    sign(review, "consumer_lead", "provider_lead")
    first = SignOff.objects.get(role="consumer_lead")
    second = again(review, ann, "consistency", {"model": "strong", "notes": "One ledger."})
    carried = reviews.carry_over(second, role="consumer_lead", by=cora, password="cora", seen_hash=second.content_hash)
    assert (carried.carried_from, carried.carried_signature) == (first, first.signature)
    assert (carried.content_hash, carried.section_hashes) == (second.content_hash, first.section_hashes)
    assert carried.statement["carried_from"] == first.signature
    assert signing.verify(carried.signed_bytes, key_id=carried.key_id, signature=carried.signature)
    assert Event.objects.filter(kind="review.signed").latest("id").details["carried_from_round"] == 1
    with pytest.raises(Conflict, match="have changed"):
        reviews.carry_over(second, role="provider_lead", by=paul, password="paul", seen_hash=second.content_hash)


def test_only_ones_own_signature_is_carried_over(
    review: Review, ann: Person, cora: Person, catalog: landscape.Catalog, mallory: Person, sign: Sign
) -> None:
    Membership.objects.create(team=catalog.teams["checkout"], person=mallory, is_lead=True)
    sign(review, "consumer_lead")
    second = again(review, ann, "consistency", {"model": "strong"})
    with pytest.raises(Conflict):
        reviews.carry_over(second, role="consumer_lead", by=mallory, password="mallory", seen_hash=second.content_hash)


def test_a_lead_no_more_carries_nothing_over(review: Review, ann: Person, cora: Person, sign: Sign) -> None:
    sign(review, "consumer_lead")
    second = again(review, ann, "consistency", {"model": "strong"})
    Membership.objects.filter(person=cora).delete()
    with pytest.raises(NotAllowed):
        reviews.carry_over(second, role="consumer_lead", by=cora, password="cora", seen_hash=second.content_hash)


def test_moments_are_read_once(cora: Person, mia: Person) -> None:
    at = datetime(2026, 1, 1, tzinfo=timezone.get_default_timezone())
    given = away(cora, mia, starts_at=at, ends_at=at + timedelta(days=3), now=at)
    assert given.created_at == at
    assert not Delegation.objects.in_force(at + timedelta(days=3)).exists()
    assert Delegation.objects.in_force(at).get() == given
