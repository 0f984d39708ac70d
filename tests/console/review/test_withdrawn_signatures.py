"""A withdrawn signature counts nowhere, and stays on record."""

import io
import json
import zipfile

import pytest

from registry.access import permissions
from registry.access.signers import list_signers
from registry.models import FIVE_ROLES, Notice, Person, Review, Role, SignOff, System, Team
from registry.models.review.reviews import MEANINGS
from registry.review import evidence, reviews, verification
from registry.review.evidence_files.check import BundleCheck
from registry.signing import coverage
from registry.support.errors import Conflict
from tests import sample_data
from tests.console.browsing import sign_in, text
from tests.console.review.rounds import REVIEW, submit_again
from tests.registry.review.signing_steps import submit

WITHDRAW = f"{REVIEW}withdraw-signature/"


def describe_waiting(review):
    """Return every answer to "who still has to sign?"."""
    review = Review.objects.get(pk=review.pk)
    people = Person.objects.order_by("pk")
    return (
        review.count_missing_signatures(),
        coverage.assess(review, list_signers(review, review.minimums)),
        [permissions.list_role_offers(person, review) for person in people],
        [Review.objects.waiting_for(person).count() for person in people],
        [Review.objects.waiting_for_team(team).count() for team in ("checkout", "payments")],
    )


def move_to_one_team(author):
    return submit(author, parties=[party | {"team": "checkout"} for party in sample_data.DOCUMENT["parties"]])


@pytest.mark.long("review")
@pytest.mark.parametrize("role", FIVE_ROLES)
def test_the_review_waits_as_if_it_was_never_signed(review, sign, role):
    before = describe_waiting(review)
    sign(review, role.value)
    reviews.withdraw_signature(review, by=SignOff.objects.get().person)
    assert describe_waiting(review) == before


@pytest.mark.long("review")
def test_a_team_that_leaves_the_record_is_awaited_again(approved, ann, paul, sign):
    review = move_to_one_team(ann)
    assert "teams" in review.requirement
    before = describe_waiting(review)
    sign(review, "provider_lead")
    reviews.withdraw_signature(review, by=paul)
    assert describe_waiting(review) == before


@pytest.mark.long("review")
def test_the_lead_of_both_sides_withdraws_both(draft, ann, cora, sign):
    System.objects.update(team=Team.objects.get(slug="checkout"))
    review = move_to_one_team(ann)
    sign(review, "consumer_lead")
    reviews.withdraw_signature(review, by=cora)
    assert [sign_off.is_withdrawn for sign_off in SignOff.objects.all()] == [True, True]


@pytest.mark.long("review")
def test_both_acts_are_in_the_evidence_of_the_approval(review, sign, ann, cora, tmp_path):
    sign(review, "consumer_lead", "author")
    assert "Withdraw my signature" in text(sign_in(cora).get(REVIEW))
    page = text(sign_in(cora).post(WITHDRAW, {"review": review.pk, "reason": "Wrong tab"}, follow=True))
    assert "Signatures 1 of 5" in page
    assert "Withdraw my signature" not in page
    assert Notice.objects.get(kind="review.signature_withdrawn").person == ann
    sign(review, "provider_lead", "platform", "approver")
    assert Review.objects.get().is_open
    sign(review, "consumer_lead")
    assert sign_in(cora).post(WITHDRAW, {"review": review.pk}).status_code == 409
    assert verification.verify(review.content_hash).is_genuine
    assert "Signature withdrawn by Cora Cole: Wrong tab" in text(sign_in(ann).get(f"/verify/{review.content_hash}/"))
    zipfile.ZipFile(io.BytesIO(evidence.build_bundle(Review.objects.get()))).extractall(tmp_path)
    [folder] = tmp_path.glob("evidence-*")
    assert BundleCheck(folder).run()
    sign_offs = json.loads((folder / "review.json").read_text())["sign_offs"]
    assert [bool(sign_off["voided_at"]) for sign_off in sign_offs] == [True, *[False] * 5]
    assert "review.signature_withdrawn" in (folder / "trail.jsonl").read_text()


@pytest.mark.long("review")
def test_neither_it_nor_an_older_one_is_carried_over(review, sign, ann, cora):
    def carry(later_round):
        reviews.sign(
            later_round, role="consumer_lead", by=cora, password="cora", seen_hash=review.content_hash, carry_over=True
        )

    sign(review, "consumer_lead")
    second = submit_again(review, ann)
    carry(second)
    reviews.withdraw_signature(second, by=cora)
    for get_round in (lambda: second, lambda: submit_again(second, ann)):
        with pytest.raises(Conflict, match="carried over"):
            carry(get_round())


def test_a_signature_keeps_the_statement_of_its_time(review, sign, monkeypatch):
    with monkeypatch.context() as patch:
        patch.setitem(MEANINGS, Role.AUTHOR, "I wrote this design record or answer for it.")
        sign(review, "author")
    assert SignOff.objects.get().meaning.startswith("I wrote")
    assert verification.verify(review.content_hash).is_genuine
