"""Tells each signer what has changed since the round that they know."""

from collections.abc import Collection

from registry.design.change_sets.summaries import summarize
from registry.design.diff import Verdict
from registry.models import Description, Person, Review, Visit
from registry.notifications import review_links, sign_requests


def describe_for_people(review: Review, people: Collection[Person]) -> dict[Person, str]:
    """Describe for each person what changed since the last round that they answered, or else opened, as the page does.

    People who saw no earlier round are left out.
    """
    if review.round == 1:
        return {}
    known_rounds = _find_opened_rounds(review) | review_links.find_answered_rounds(review)
    numbers = {person: known_rounds[person.pk] for person in people if person.pk in known_rounds}
    earlier_rounds = Review.objects.rounds_of(review.revision).filter(round__in=numbers.values())
    texts = {earlier.round: _describe(earlier, review) for earlier in earlier_rounds}
    return {person: texts[number] for person, number in numbers.items() if number in texts}


def _find_opened_rounds(review: Review) -> dict[int, int]:
    visits = Visit.objects.filter(revision=review.revision_id)
    numbers = {}
    for person_id, last_round, earlier_round in visits.values_list("person", "review__round", "earlier_round"):
        if last_round < review.round:
            numbers[person_id] = last_round
        elif earlier_round:
            numbers[person_id] = earlier_round
    return numbers


def list_changed_descriptions(earlier: Review, review: Review) -> list[str]:
    descriptions = Description.objects.filter(
        integration=review.integration_id,
        revision__number__range=(earlier.revision.number, review.revision.number),
        saved_at__gt=earlier.submitted_at,
        saved_at__lte=review.submitted_at,
    )
    return sorted(set(descriptions.values_list("name", flat=True)))


def _describe(earlier: Review, review: Review) -> str:
    changes = sign_requests.list_changes(summarize(earlier.record, review.record, Verdict()))
    changes += [f"The API description {name}" for name in list_changed_descriptions(earlier, review)]
    since = "since you last read this version"
    if changes:
        return sign_requests.format_list(f"Changes {since}:", changes, sign_requests.MAX_LINES)
    if earlier.document != review.document:
        return f"The page shows what has changed {since}."
    return f"Nothing has changed {since}."
