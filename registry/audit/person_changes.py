"""Logs a change of a person with the values before and after, in one form wherever it is made."""

from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from typing import Any

from django.contrib.auth.models import Group, Permission
from django.contrib.postgres.expressions import ArraySubquery
from django.db.models import OuterRef, QuerySet

from registry.access import scoping
from registry.audit import events
from registry.models import Membership, Person

Account = dict[str, Any]
COLUMNS = ("username", "email", "is_active", "is_external", "is_staff", "is_superuser")


def load_accounts(people: QuerySet[Person]) -> dict[int, Account]:
    """Return what the log says of each user, by their ID."""
    teams = Membership.objects.filter(person=OuterRef("pk")).order_by().values("team__slug")
    lists: dict[str, Any] = {
        "groups": Group.objects.filter(user=OuterRef("pk")).values("name"),
        "permissions": Permission.objects.filter(user=OuterRef("pk")).order_by().values("codename"),
        "teams": teams,
        "leads": teams.filter(is_lead=True),
    }
    accounts = {}
    with scoping.lift_limits():
        for person in people.annotate(**{f"{name}_list": ArraySubquery(rows) for name, rows in lists.items()}):
            account = {column: getattr(person, column) for column in COLUMNS}
            account |= {name: sorted(getattr(person, f"{name}_list")) for name in lists}
            accounts[person.pk] = account | {"name": person.get_full_name()}
    return accounts


def load_account(person: Person) -> Account:
    return load_accounts(Person.objects.filter(pk=person.pk))[person.pk]


@contextmanager
def record(people: Iterable[Person], kind: str = "person.changed", *, by: Person | None) -> Iterator[None]:
    """Add an event for each of these locked users whom the block changes."""
    rows = Person.objects.filter(pk__in=[person.pk for person in people]).order_by("pk")
    before = load_accounts(rows)
    yield
    for key, after in load_accounts(rows).items():
        if after != before[key]:
            difference = {"before": before[key], "after": after}
            events.record(kind, by=by, subject=f"person/{after['username']}", data=difference)
