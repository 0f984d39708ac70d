"""Links to a review that name both rounds, so that they show the same changes whenever they are opened."""

from collections.abc import Collection
from urllib.parse import urlencode

from django.db.models import Exists, F, OuterRef, Q, QuerySet, Subquery

from registry.models import Person, Review, SignOff
from registry.support.page_paths import build_path


def build_for_people(review: Review, people: Collection[Person]) -> dict[Person, str]:
    """Return each person's link, which compares with the last earlier round that they answered."""
    last_rounds = find_answered_rounds(review)
    slug = review.integration.slug
    return {person: _build_url(slug, review.version, review.round, last_rounds.get(person.pk)) for person in people}


def find_answered_rounds(review: Review) -> dict[int, int]:
    """Return the last earlier round that each person signed or returned, by the person's ID."""
    if review.round == 1:
        return {}
    earlier_rounds = Review.objects.rounds_of(review.revision).filter(round__lt=review.round)
    returns = earlier_rounds.filter(state=Review.State.CHANGES_REQUESTED).values_list("ended_by", "round")
    signatures = _select_sign_offs().filter(review__in=earlier_rounds).values_list("person", "review__round")
    return dict(sorted([*returns, *signatures]))


def build_for_integrations(slugs: Collection[str], person: Person) -> dict[str, str]:
    """Return the person's link to the newest round of each integration's newest version, by slug."""
    if not slugs:
        return {}
    has_signed = Exists(_select_sign_offs().filter(review=OuterRef("pk"), person=person))
    has_returned = Q(state=Review.State.CHANGES_REQUESTED, ended_by=person)
    first_number = OuterRef("revision__first_number")
    is_same_work = Q(revision=OuterRef("revision")) | Q(revision__number=first_number)
    is_same_work |= Q(revision__first_number=first_number)
    answered = Review.objects.filter(
        has_returned | has_signed, is_same_work, integration=OuterRef("integration"), round__lt=OuterRef("round")
    )
    rounds = Review.objects.filter(integration__slug__in=slugs, revision=F("integration__current")).order_by("round")
    rows = rounds.values_list(
        "integration__slug", "version", "round", Subquery(answered.order_by("-round").values("round")[:1])
    )
    return {slug: _build_url(slug, version, number, since) for slug, version, number, since in rows}


def _select_sign_offs() -> QuerySet[SignOff]:
    return SignOff.objects.exclude(is_withdrawn=True)


def _build_url(slug: str, version: str, number: int, since: int | None) -> str:
    query = urlencode({"version": version, "round": number, "since": since or 0})
    return f"{build_path('review', slug)}?{query}"
