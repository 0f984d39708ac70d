"""The users that lists, menus and search results may name."""

from django.db.models import Q, QuerySet

from registry.models import Membership, Person

from .statements import get_restricted_user


def select_people() -> QuerySet[Person]:
    """Select all users, or for an external user the members of the teams that they see."""
    if person := get_restricted_user():
        return Person.objects.filter(Q(pk=person.pk) | Q(pk__in=Membership.objects.values("person")))
    return Person.objects.all()
