"""People and machine accounts."""

from datetime import datetime
from typing import Annotated

from django.contrib.auth.models import Group
from django.db.models import QuerySet

from registry.access import permissions
from registry.accounts import machines, people
from registry.configuration.base import Entry, Fields, Names, Reference, Resource, Saved, refuse
from registry.configuration.validation import suggest
from registry.models import Person, locks


class PersonEntry(Entry):
    """A person, or the machine account of a pipeline. A new person gets an invitation by e-mail."""

    username: str
    """The name for signing in."""
    name: str = ""
    """The full name, as on signatures."""
    email: str = ""
    """The e-mail address. Required for a new person."""
    roles: Names = []
    """Roles, such as architects or approvers."""
    is_external: bool = False
    """Whether the account only sees the integrations of its own teams."""
    is_active: bool = True
    """Without it, sessions and tokens stop working."""
    is_machine: bool = False
    """Whether the account belongs to a pipeline. It only uses tokens, and never signs."""
    owner: Annotated[str | None, Reference(Person, "person", "username")] = None
    """For a machine account: the username of the person who answers for it."""


class PersonFacts(Entry):
    teams: list[str]
    """The slugs of their teams. Members are changed at the team."""
    last_login: datetime | None
    """When they last signed in."""
    is_superuser: bool
    """Whether they can take over any account."""
    permissions: list[str]
    """The permissions that they have beside those of their roles."""


class People(Resource[Person]):
    name = "people"
    noun = "person"
    entry = PersonEntry
    facts = PersonFacts
    key = ("username",)
    address = "username"
    fixed = ("username", "is_machine")
    deletion = "deactivate"
    require_reader = staticmethod(permissions.require_people_reader)
    require_writer = staticmethod(permissions.require_people_manager)

    def select(self) -> QuerySet[Person]:
        accounts = Person.objects.select_related("owner").prefetch_related(
            "groups", "user_permissions", "memberships__team"
        )
        return accounts.order_by("username")

    def read_special(self, row: Person) -> Fields:
        return {
            "name": row.get_full_name(),
            "roles": sorted(group.name for group in row.groups.all()),
            "permissions": sorted(permission.codename for permission in row.user_permissions.all()),
            "teams": sorted(membership.team.slug for membership in row.memberships.all()),
        }

    def is_deleted(self, row: Person) -> bool:
        return not row.is_active

    def save(self, arguments: Fields, row: Person | None, *, by: Person) -> Saved[Person]:
        _validate(arguments)
        roles = frozenset(arguments["roles"])
        is_external = arguments["is_external"]
        if row is None:
            return Saved(_create(arguments, people.Access(roles, is_external=is_external), by=by))
        # Its teams are written again, so a removal must not happen in between.
        locks.lock_people([row.pk, by.pk])
        before = people.get_access(row)
        if (access := people.Access(roles, before.teams, before.leads, is_external)) != before:
            people.change_access(row, access, by=by)
        if row.is_active != arguments["is_active"]:
            people.set_active(row, is_active=arguments["is_active"], by=by)
        if row.owner != arguments["owner"]:
            machines.change_owner(row, arguments["owner"], by=by)
        people.change_profile(row, name=arguments["name"], email=arguments["email"], by=by)
        return Saved(row)

    def delete(self, row: Person, *, by: Person) -> None:
        people.set_active(row, is_active=False, by=by)


def _validate(arguments: Fields) -> None:
    roles = list(Group.objects.order_by("name").values_list("name", flat=True))
    for role in arguments["roles"]:
        if role not in roles:
            refuse("roles", f"there is no role {role[:150]!r}", suggest(role, roles))
    if arguments["is_machine"] and arguments["email"]:
        refuse("email", "is not for machine accounts", "Leave it out. Notifications go to the owner.")
    if arguments["owner"] and not arguments["is_machine"]:
        refuse("owner", "is only for machine accounts", "Leave it out, or set is_machine to true.")


def _create(arguments: Fields, access: people.Access, *, by: Person) -> Person:
    username = arguments["username"]
    name = arguments["name"]
    if not arguments["is_active"]:
        refuse("is_active", "can't be false for a new account", "Leave the account out.")
    if arguments["is_machine"]:
        return machines.create(username=username, name=name, owner=arguments["owner"], access=access, by=by)
    if not arguments["email"]:
        refuse("email", "is missing", "Add the e-mail address for the invitation.")
    return people.invite(username=username, name=name, email=arguments["email"], access=access, by=by)
