"""The roles that a review still lacks."""

from api.shapes import MissingRole
from registry.models.review.reviews import SIDES, Review


def list_missing_roles(review: Review) -> list[MissingRole]:
    """Return the roles that still have to sign. This needs the review's document and signatures."""
    if not review.is_open:
        return []
    missing_roles = []
    for role, count in review.count_missing_signatures().items():
        teams = sorted(review.find_teams_to_sign(role)) if role in SIDES else []
        missing_roles.append(MissingRole(role=role.value, count=count, teams=teams))
    return missing_roles
