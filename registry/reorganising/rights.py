"""Carries out a confirmed reorganisation, and compares people's actual permissions before and after."""

from dataclasses import dataclass

from django.db.models import Q

from registry.access import permissions, scoping
from registry.models import (
    TEAM_ROLES,
    Integration,
    Person,
    System,
    Team,
)

from .kinds import Change, Leaving

SEE = "See"
EDIT = "Edit"
READ_MESSAGES = "Read the dead letters of"
MANAGE = "Manage the sources and checks of"
SIGN = "Sign new reviews for"
RIGHTS = (SEE, EDIT, READ_MESSAGES, MANAGE, SIGN)
Rights = dict[str, set[object]]


@dataclass(frozen=True, slots=True)
class RightChange:
    is_gain: bool
    right: str
    names: list[str]

    def __str__(self) -> str:
        outcome = "Gained" if self.is_gain else "Lost"
        return f"{outcome}: {self.right.lower()} {', '.join(self.names)}"


def carry_out(change: Change, *, by: Person) -> dict[Person, list[RightChange]]:
    """Return the rights that each affected person has gained and lost. A leaver's account stays active."""
    integrations = lock(change)
    is_concerned = Q(memberships__team__in=list(change.select_teams()))
    if isinstance(change, Leaving):
        is_concerned |= Q(pk__in=(change.leaver.pk, change.successor.pk))
    people = Person.objects.filter(pk__in=list(Person.objects.filter(is_concerned).values_list("pk", flat=True)))
    before = {person: _read_rights(person, integrations) for person in people}
    change.carry_out(by=by)
    changes = {}
    for person in people.order_by("username"):
        if isinstance(change, Leaving) and person == change.leaver:
            person.is_active = False
        changes[person] = _compare(before[person], _read_rights(person, integrations))
    return changes


def lets_read_messages(changes: dict[Person, list[RightChange]], requester: Person) -> bool:
    """Whether the requester, or one of their machine accounts, has gained the right to read dead letters."""
    for person, own_changes in changes.items():
        is_reader = any(change.is_gain and change.right == READ_MESSAGES for change in own_changes)
        if is_reader and requester.pk in (person.pk, person.owner_id):
            return True
    return False


def lock(change: Change) -> list[int]:
    """Lock the integrations and the teams, and return the IDs of the integrations."""
    keys = list(change.select_integrations().values_list("pk", flat=True))
    list(Integration.objects.filter(pk__in=keys).order_by("pk").select_for_update(no_key=True).values("pk"))
    list(change.select_teams().order_by("pk").select_for_update(no_key=True))
    return keys


def _read_rights(person: Person, keys: list[int]) -> Rights:
    """Return to which integrations, sources and systems each right extends."""
    rights: Rights = {right: set() for right in RIGHTS}
    if not person.is_active:
        return rights
    integrations = Integration.objects.filter(pk__in=keys).only("name")
    if person.is_restricted:
        rights[SEE].update(integrations.filter(pk__in=scoping.select_own_integrations(person)))
    rights[EDIT].update(permissions.select_editable_integrations(person).filter(pk__in=keys).only("name"))
    rights[READ_MESSAGES].update(permissions.select_readable_integrations(person).filter(pk__in=keys).only("name"))
    team_sources = permissions.select_readable_sources(person).filter(team__isnull=False)
    rights[READ_MESSAGES].update(
        f"{place} on {broker}" for place, broker in team_sources.values_list("place", "broker__slug")
    )
    led_teams = Team.objects.filter(memberships__person=person, memberships__is_lead=True)
    if not person.is_external and not permissions.may_manage_catalog(person):
        rights[MANAGE].update(integrations.filter(in_force__indexed_parties__team_slug__in=led_teams.values("slug")))
    if not person.is_machine:
        rights[SIGN].update(System.objects.filter(team__in=led_teams))
        for team in Team.objects.filter(memberships__person=person):
            rights[SIGN].update(role.label for role, mark in TEAM_ROLES.items() if getattr(team, mark))
    return rights


def _compare(before: Rights, after: Rights) -> list[RightChange]:
    changes = []
    for right in RIGHTS:
        for is_gain, subjects in ((True, after[right] - before[right]), (False, before[right] - after[right])):
            if subjects:
                changes.append(RightChange(is_gain, right, sorted(map(str, subjects))))
    return changes
