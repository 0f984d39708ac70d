"""What a reviewer meets first: the reason, the changes and their picture, who is away, and notes as they read."""

from datetime import timedelta

import pytest
from django.utils import timezone

from registry.accounts import delegations
from registry.authoring import revisions
from registry.design.record import documents
from registry.models import Membership, Review
from registry.review import submitting
from tests.console.browsing import sign_in
from tests.console.document.blocks import parse, read_text

pytestmark = [pytest.mark.django_db, pytest.mark.slow]

PAGES = "/integrations/orders-to-payments"


def submit_change(approved, author, note=""):
    draft = revisions.start_draft(approved, by=author)
    document = documents.dump(draft.record)
    document["contracts"][0]["policy"]["retry"] = {"max_retries": 1, "strategy": "fixed", "base_delay_ms": 100}
    if note:
        document["notes"] = [{"title": "Scope", "text": note}]
    draft = revisions.save(draft, document, by=author, if_match=draft.etag)
    submitting.submit(draft, by=author, if_match=draft.etag, change_note="Less load.", justification="As agreed.")


def open_review(person, **query):
    return parse(sign_in(person).get(f"{PAGES}/review/", query).content)


def send_away(holder, delegate):
    Membership.objects.get_or_create(team=holder.memberships.get(is_lead=True).team, person=delegate)
    now = timezone.now()
    delegations.delegate(to=delegate, starts_at=now, ends_at=now + timedelta(days=3), reason="Surgery", by=holder)


def test_the_reason_comes_before_the_changes_and_their_picture(approved, ann, cora):
    submit_change(approved, ann)
    reason, changes, picture = open_review(cora).select(".review-reason, .change-list, .review-summary .policy-picture")
    assert "Less load." in read_text(reason) and changes.select(".change-side ins")
    assert [read_text(label) for label in picture.select("strong")] == ["Before.", "After."]


@pytest.mark.long("review")
def test_a_signer_lands_on_the_top_of_the_page(approved, ann, cora, sign):
    submit_change(approved, ann)
    sign(Review.objects.open().get(), "author")
    assert not open_review(cora, signed="author").select(".signed"), "she has yet to sign"
    page = open_review(ann, signed="author")
    assert page.select(".review > .stack > :first-child [autofocus]") and not page.select("aside [autofocus]")


def test_an_absence_names_the_delegate_but_not_the_reason(approved, ann, cora, paul, mallory):
    submit_change(approved, ann)
    send_away(cora, mallory)
    send_away(paul, ann)
    page = open_review(ann)
    first, second = map(read_text, page.select(".seat-absence"))
    assert first.startswith(f"{cora.name} is away until") and first.endswith(f"{mallory.name} can sign instead.")
    assert second.startswith(f"{paul.name} is away until") and second.endswith("Their delegate can't sign this.")
    assert "Surgery" not in read_text(page)


def test_an_external_signer_is_not_told_who_is_away(approved, ann, cora, paul, mallory):
    submit_change(approved, ann)
    send_away(cora, mallory)
    paul.is_external = True
    paul.save()
    page = open_review(paul)
    assert page.select(".seats") and not page.select(".seat-absence")


@pytest.mark.parametrize(
    ("note", "is_open"), [("A **bold** plan", False), ("A **bold** [plan](https://b.example)", True)]
)
def test_a_new_note_is_shown_as_it_reads_and_only_its_links_unfold_its_source(approved, ann, cora, note, is_open):
    submit_change(approved, ann, note)
    [value] = open_review(cora).select(".value:has(.free-text)")
    assert read_text(value.select_one(".free-text strong")) == "bold" and not value.select("details .free-text")
    assert value.details.has_attr("open") == is_open and note in value.details.get_text()


def test_the_head_names_who_is_missing_and_both_answers_stand_together(approved, ann, cora, paul):
    submit_change(approved, ann)
    page = open_review(cora)
    awaited = list(map(read_text, page.select(".review-awaited strong")))
    assert {"you", paul.name} <= set(awaited) and cora.name not in awaited
    answers = [read_text(button) for button in page.select(".yours > form > button, .yours > details > summary")]
    assert answers == ["Sign as consumer team lead", "Request changes…"]
