"""What a review still lacks, and whom it waits for."""

from api.shapes import MissingRole, ReviewWait
from registry.access import scoping
from registry.models.review.reviews import SIDES, Review
from registry.signing.waits import Wait, hide_absences


def list_missing_roles(review: Review) -> list[MissingRole]:
    """Return the roles that still have to sign. This needs the review's document and signatures."""
    if not review.is_open:
        return []
    missing_roles = []
    for role, count in review.count_missing_signatures().items():
        teams = sorted(review.find_teams_to_sign(role)) if role in SIDES else []
        missing_roles.append(MissingRole(role=role.value, count=count, teams=teams))
    return missing_roles


def serialize_waits(waits: list[Wait]) -> list[ReviewWait]:
    if reader := scoping.get_restricted_user():
        waits = hide_absences(waits, reader)
    return [
        ReviewWait(
            action=wait.act.value,
            people=[person.username for person in wait.everyone],
            role=wait.role and wait.role.value,
            thread=wait.thread.pk if wait.thread else None,
            is_held=wait.is_held,
        )
        for wait in waits
    ]
