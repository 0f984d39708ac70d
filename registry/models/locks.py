"""Locks rows, so that what a service has checked is still true when it writes.

Every change to an integration locks its row first. Of two changes at the same time, the second waits and then sees the
first. Use the rows that these functions return, because rows read before the lock may be out of date.

Two transactions that lock in opposite orders deadlock. So always keep this order: integration, version, review, users
by ID, release counters by environment, audit log.
"""

from collections.abc import Iterable

from registry.models import DeadLetterSource, Delegation, Integration, Person, Review, Revision, Team


def lock_integration(key: int) -> Integration:
    # FOR NO KEY UPDATE doesn't block transactions that only insert rows referring to the integration.
    return Integration.objects.select_for_update(no_key=True).get(pk=key)


def lock_team(key: int) -> Team:
    return Team.objects.select_for_update(no_key=True).get(pk=key)


def lock_owner(source: DeadLetterSource) -> None:
    """Lock the source's integration or team, and load it into `source`."""
    if source.integration_id:
        source.integration = lock_integration(source.integration_id)
    elif source.team_id:
        source.team = lock_team(source.team_id)


def lock_revision(key: int) -> tuple[Integration, Revision]:
    """Return the version, locked after its integration."""
    integration = lock_integration(Revision.objects.values_list("integration_id", flat=True).get(pk=key))
    revision = Revision.objects.select_for_update(no_key=True).get(pk=key)
    revision.integration = integration
    return integration, revision


def lock_review(key: int) -> tuple[Integration, Revision, Review]:
    """Return the review, locked after its integration and version."""
    revision_id = Review.objects.values_list("revision_id", flat=True).get(pk=key)
    integration, revision = lock_revision(revision_id)
    review = Review.objects.select_for_update(no_key=True).get(pk=key)
    review.integration = integration
    review.revision = revision
    return integration, revision, review


def lock_people(keys: Iterable[int]) -> dict[int, Person]:
    """Lock and return these users.

    Signing and removing the right to sign both take this lock. So a signature is either complete before the removal, or
    refused after it.
    """
    people = Person.objects.select_for_update(no_key=True).filter(pk__in=set(keys)).order_by("pk")
    return {person.pk: person for person in people}


def lock_members(team: Team, *, joining: Iterable[Person]) -> None:
    """Lock current and new members. A person's page removes memberships while locking only the person, not the team."""
    lock_people([*team.memberships.values_list("person", flat=True), *(person.pk for person in joining)])


def lock_signer(by: Person) -> Person:
    """Return the locked user. Also locks all users for whom they may sign, so that these permissions can't change."""
    holders = Delegation.objects.filter(delegate=by, revoked_at__isnull=True).values_list("holder", flat=True)
    return lock_people([by.pk, *holders])[by.pk]
