"""Chooses the earlier round that a review is compared with. Opening the review never changes that choice."""

from dataclasses import dataclass

from registry.models import Person, Review, Visit
from registry.notifications.round_changes import list_changed_descriptions

OWN_ROUND = "seen"
"""In place of a round's number: the round that the user knows."""


@dataclass(frozen=True, slots=True)
class EarlierRound:
    review: Review
    own_action: str
    """What the user did with it: signed, returned, opened, or nothing."""
    is_requested: bool
    has_other_text: bool
    changed_descriptions: list[str]

    @property
    def moment(self) -> str:
        """The words after "since"."""
        if self.own_action:
            return f"you {self.own_action} it"
        return f"the submission of {self.review.submitted_at:%-d %b, %H:%M} UTC"

    @property
    def is_compared(self) -> bool:
        """Whether the page compares with this round.

        An empty comparison would leave nothing to read beside the form for signing.
        """
        return self.is_requested and self.has_other_text


def choose_earlier_round(
    review: Review, rounds: list[Review], since: str, visit: Visit | None, *, by: Person
) -> EarlierRound | None:
    """Return the round with the number `since`, or else the last that the user answered, or else opened.

    Without `since`, the page compares with a round that the user answered. With 0, it compares with no round.
    """
    earlier_rounds = {
        str(other.round): other
        for other in rounds
        # Revisions with the same `work_number` are one piece of work, which may have been put aside in between.
        if other.revision.work_number == review.revision.work_number and other.round < review.round
    }
    own_actions = _list_own_actions(list(earlier_rounds.values()), visit, by)
    earlier = earlier_rounds.get(since) or next(iter(own_actions), None)
    if earlier is None:
        return None
    has_decided = own_actions.get(earlier) in ("signed", "returned")
    return EarlierRound(
        earlier,
        own_actions.get(earlier, ""),
        is_requested=since == OWN_ROUND or since in earlier_rounds or (has_decided and not since),
        has_other_text=earlier.document != review.document,
        changed_descriptions=list_changed_descriptions(earlier, review),
    )


def _list_own_actions(rounds: list[Review], visit: Visit | None, by: Person) -> dict[Review, str]:
    """Return what the user did with these rounds, in their order, but answers before visits."""
    answers, visits = {}, {}
    for review in rounds:
        if review.state == Review.State.CHANGES_REQUESTED and review.ended_by_id == by.pk:
            answers[review] = "returned"
        elif any(sign_off.person_id == by.pk and not sign_off.is_withdrawn for sign_off in review.sign_offs.all()):
            answers[review] = "signed"
        elif visit and review.round in (visit.review.round, visit.earlier_round):
            visits[review] = "opened"
    return answers | visits
