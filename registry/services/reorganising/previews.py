"""Finds out what a reorganisation does by carrying it out, asking the real permissions, and rolling it back."""

import hashlib
from dataclasses import dataclass

from django.db import transaction
from django.db.models import Q

from registry.access import permissions, scoping
from registry.models import (
    TEAM_ROLES,
    DeadLetterSource,
    Integration,
    Person,
    Review,
    Revision,
    System,
    Team,
)
from registry.services import obstacles
from registry.services.audit import events

from .kinds import Change, Effects, Leaving

SEE = "See"
EDIT = "Edit"
READ_MESSAGES = "Read the dead letters of"
MANAGE = "Manage the sources and checks of"
SIGN = "Sign new reviews for"
RIGHTS = (SEE, EDIT, READ_MESSAGES, MANAGE, SIGN)
Rights = dict[str, set[object]]


@dataclass(frozen=True, slots=True)
class RightChange:
    person: Person
    is_gain: bool
    right: str
    names: list[str]


@dataclass(frozen=True, slots=True)
class Preview:
    title: str
    people: list[Person]
    """Who is told."""
    rights: list[RightChange]
    reviews: list[tuple[Review, str]]
    """Each open review, and why it can't finish afterwards, if so."""
    effects: Effects
    needs_second_person: bool

    @property
    def fingerprint(self) -> str:
        return hashlib.sha256(repr((self.title, self.rights, self.effects)).encode()).hexdigest()

    @property
    def external_gainers(self) -> list[str]:
        return sorted({row.person.name for row in self.rights if row.is_gain and row.person.is_external})


@transaction.atomic
def build(change: Change, *, by: Person) -> Preview:
    permissions.require_catalog_editor(by)
    integrations = lock(change)
    teams = list(change.select_teams())
    is_concerned = Q(memberships__team__in=teams)
    if isinstance(change, Leaving):
        is_concerned |= Q(pk__in=(change.leaver.pk, change.successor.pk))
    people = Person.objects.filter(pk__in=list(Person.objects.filter(is_concerned).values_list("pk", flat=True)))
    sources = DeadLetterSource.objects.filter(Q(integration__in=integrations) | Q(team__in=teams)).order_by("place")
    drafts = Integration.objects.filter(pk__in=integrations, current__state=Revision.State.DRAFT)
    effects = change.list_effects() | {
        "Drafts, which stay as they are": list(drafts.values_list("name", flat=True)),
        "Dead-letter sources of these teams and integrations": list(sources.values_list("place", flat=True)),
    }
    before = {person: _read_rights(person, integrations) for person in people.order_by("username")}
    open_reviews = (
        Review.objects.open().filter(integration__in=integrations).select_related("integration", "submitted_by")
    )
    earlier_obstacles = {}
    if isinstance(change, Leaving):
        # A review that is stuck already, because of other teams, is no matter of the handover.
        for review in open_reviews:
            short_teams = {slug for shortage in obstacles.list_shortages(review) for slug in shortage.teams}
            if short_teams.isdisjoint(team.slug for team in teams):
                earlier_obstacles[review.pk] = obstacles.find(review)
    with events.postpone() as postponed_events:
        change.carry_out(by=by)
        postponed_events.clear()
    if isinstance(change, Leaving):
        Person.objects.filter(pk=change.leaver.pk).update(is_active=False)
    rights = []
    for person in people.order_by("username"):
        rights += _compare(person, before[person], _read_rights(person, integrations))
    reviews = []
    for review in open_reviews.all():
        obstacle = obstacles.find(review)
        if not obstacle or obstacle != earlier_obstacles.get(review.pk):
            reviews.append((review, obstacle))
    new_readers = {row.person.owner_id or row.person.pk for row in rights if row.is_gain and row.right == READ_MESSAGES}
    needs_second_person = by.pk in new_readers and not permissions.works_alone(by)
    effects = {title: names for title, names in effects.items() if names}
    preview = Preview(change.title, list(people.filter(is_active=True)), rights, reviews, effects, needs_second_person)
    transaction.set_rollback(True)
    return preview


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


def _compare(person: Person, before: Rights, after: Rights) -> list[RightChange]:
    changes = []
    for right in RIGHTS:
        for is_gain, subjects in ((True, after[right] - before[right]), (False, before[right] - after[right])):
            if subjects:
                changes.append(RightChange(person, is_gain, right, sorted(map(str, subjects))))
    return changes
