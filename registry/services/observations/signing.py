"""Signs many adopted designs in one sitting. The signer confirms who they are once, and each gets its own signature."""

from collections.abc import Sequence
from dataclasses import dataclass

from django.db.models import Q, QuerySet

from registry.models import Person, Review, Role
from registry.services.accounts.identities import Identity
from registry.services.review import reviews
from registry.support.errors import Conflict, DomainError

MAX_AT_ONCE = 50
IS_ADOPTED = Q(describes_observed_calls=True, integration__in_force__isnull=True, round=1)


@dataclass(frozen=True, slots=True)
class Choice:
    """A review as the signer saw it."""

    review_id: int
    role: Role
    content_hash: str
    forecast: str


def select_waiting(by: Person) -> QuerySet[Review]:
    """Select the adopted designs that wait for this person, each with its `role`."""
    return Review.objects.waiting_for(by).filter(IS_ADOPTED)


def sign_all(
    choices: Sequence[Choice], *, by: Person, password: str = "", identity: Identity | None = None
) -> tuple[int, list[str]]:
    """Return how many were signed, and why the others weren't. Each signature is a transaction of its own."""
    adopted = Review.objects.open().filter(IS_ADOPTED).select_related("integration")
    by_id = adopted.in_bulk([choice.review_id for choice in choices])
    current = [choice for choice in choices if choice.review_id in by_id]
    if not current:
        raise Conflict("None of these designs waits for a signature.", "Select at least one from the list.")
    proof = reviews.confirm_signer(by, password, identity, signed=by_id[current[0].review_id], role=current[0].role)
    refusals = []
    for choice in current:
        try:
            reviews.sign_confirmed(
                choice.review_id,
                choice.role,
                by=by,
                proof=proof,
                seen_hash=choice.content_hash,
                seen_forecast=choice.forecast,
            )
        except DomainError as error:
            refusals.append(f"{by_id[choice.review_id].integration.name}: {error.message}")
    signed_count = len(current) - len(refusals)
    if len(current) < len(choices):
        refusals.append(f"No longer in review: {len(choices) - len(current)}.")
    return signed_count, refusals
