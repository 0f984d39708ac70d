"""The users that lists, menus and search results may name."""

from django.db.models import Q, QuerySet
from django.db.models.expressions import RawSQL

from registry.models import Membership, Person

from .statements import get_restricted_user, restrict_sql


def select_people() -> QuerySet[Person]:
    """Select all users, or for an external user the members of the teams that they see."""
    if person := get_restricted_user():
        return Person.objects.filter(Q(pk=person.pk) | Q(pk__in=Membership.objects.values("person")))
    return Person.objects.all()


def select_people_seen_by(person: Person) -> QuerySet[Person]:
    """Like `select_people`, for code that reads all rows: under `lift_limits`, or after a lock."""
    if not person.is_restricted:
        return Person.objects.all()
    members = RawSQL(restrict_sql("SELECT person_id FROM registry_membership", person), ())  # noqa: S611
    return Person.objects.filter(Q(pk=person.pk) | Q(pk__in=members))
