"""Determines who can sign each role of a review, before and during the review."""

from collections import Counter
from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass, replace
from typing import Any

from django.contrib.postgres.expressions import ArraySubquery
from django.db.models import OuterRef, Q, prefetch_related_objects
from django.utils import timezone

from registry.access import permissions, scoping
from registry.models import (
    ROLE_SECTIONS,
    SIDES,
    TEAM_ROLES,
    Contribution,
    Delegation,
    Integration,
    Membership,
    Person,
    Review,
    Role,
    Team,
    filter_acting,
    filter_by_permission,
)

Lead = tuple[Person, str]
"""A lead, with the slug of a team that they sign for."""


@dataclass(frozen=True, slots=True)
class TeamGroup:
    """Teams of which one lead has to sign, the reason, and the names of the leads."""

    teams: list[str]
    reason: str
    leads: str
    is_for_external_system: bool


@dataclass(frozen=True, slots=True)
class Signers:
    """The users who can sign a role, or the reason why there are none."""

    role: Role
    people: tuple[Person, ...]
    reason_if_empty: str = ""
    teams: frozenset[str] = frozenset()
    """For a lead's role, the teams that may sign."""
    groups: tuple[TeamGroup, ...] = ()
    """The teams that sign, if they differ from those that the record names."""
    leads: tuple[Lead, ...] = ()

    @property
    def gap(self) -> str:
        """Why no one can sign, or "". It may need a query."""
        if self.people:
            return ""
        if not self.teams:
            return self.reason_if_empty
        names = ", ".join(Team.load_names(sorted(self.teams)))
        return f"No one leads {names}. The author, auditors and deactivated people don't count."

    def list_leads(self, teams: Collection[str]) -> tuple[Person, ...]:
        """Return the leads of these teams who can sign."""
        return tuple(_list_leads(teams, self.leads))

    @property
    def sections(self) -> tuple[str, ...]:
        """The sections for which this role is responsible."""
        return ROLE_SECTIONS[self.role]

    @property
    def names(self) -> str:
        return ", ".join(person.name for person in self.people)


@dataclass(frozen=True, slots=True)
class Absence:
    delegation: Delegation
    has_delegate: bool
    """Whether the delegate can sign this role of this review."""


@dataclass(frozen=True, slots=True)
class Candidates:
    """Everyone who might sign some reviews."""

    members: list[Membership]
    people: list[Person]
    """Approvers and authors, with `is_approver`, and the integrations whose change they wrote as `edited_ids`."""
    visible_ids: dict[Person, set[int]]
    """The integrations that each external person sees."""

    def may_see(self, person: Person, review: Review) -> bool:
        return person not in self.visible_ids or review.integration_id in self.visible_ids[person]

    def may_approve(self, person: Person, review: Review) -> bool:
        return bool(vars(person)["is_approver"]) and review.integration_id not in vars(person)["edited_ids"]


def load_candidates(reviews: Collection[Review], *, without_draft: bool = False) -> Candidates:
    """The number of queries doesn't depend on the number of reviews."""
    teams = set().union(*map(_list_named_teams, reviews))
    is_named = Q(team__slug__in=teams) | Q(team__merged_teams__has_any_keys=sorted(teams))
    memberships = Membership.objects.filter(Q(is_named, is_lead=True) | filter_by_team_role(TEAM_ROLES))
    memberships = memberships.filter(filter_acting("person"), person__is_machine=False)
    members = list(memberships.select_related("person", "team"))
    contributions = Contribution.objects.none()
    for review in reviews:
        contributions |= permissions.select_contributions_since_approval(review.integration)
    if without_draft:
        contributions = contributions.exclude(revision__in=[review.integration.current_id for review in reviews])
    edited_ids = ArraySubquery(contributions.filter(person=OuterRef("pk")).values("revision__integration"))
    is_approver = filter_by_permission("approve_revision") & Q(is_machine=False)
    is_author = Q(filter_acting(), pk__in=[review.submitted_by_id for review in reviews])
    accounts = Person.objects.filter(is_approver | is_author).order_by("username")
    people: list[Person] = list(accounts.annotate(is_approver=is_approver, edited_ids=edited_ids))
    # External leads see what their teams are asked to sign. Other external people may not.
    integration_ids = Integration.objects.filter(pk__in=[review.integration_id for review in reviews]).values_list(
        "pk", flat=True
    )
    visible_ids = {}
    for person in {*people, *(member.person for member in members)}:
        if person.is_restricted:
            with scoping.lift_limits():
                visible_ids[person] = set(integration_ids.filter(pk__in=scoping.select_own_integrations(person)))
    return Candidates(members, people, visible_ids)


def _list_named_teams(review: Review) -> set[str]:
    teams: set[str] = set()
    for role in SIDES.keys() & review.minimums.keys():
        teams.update(*review.list_groups(role))
    return teams


def list_signers(review: Review, roles: Iterable[Role], *, without_draft: bool = False) -> list[Signers]:
    """Return who can sign each of these roles, in their order. The review may be an unsaved preview.

    `without_draft` is for a change that puts the open draft aside, so that its editors can approve.
    """
    return choose_signers(review, roles, load_candidates([review], without_draft=without_draft))


def choose_signers(review: Review, roles: Iterable[Role], candidates: Candidates) -> list[Signers]:
    author = review.submitted_by
    teams = {role: review.find_teams_to_sign(role) for role in SIDES if role in review.minimums}
    groups = review.requirement.get("teams", {})
    members = [member for member in candidates.members if member.person != author]
    leads = []
    for membership in members:
        if membership.is_lead:
            leads += [(membership.person, slug) for slug in membership.team.list_signed_slugs(review.pk)]
    people = [person for person in candidates.people if candidates.may_see(person, review)]
    members = [member for member in members if candidates.may_see(member.person, review)]
    approvers = [person for person in people if person != author and candidates.may_approve(person, review)]
    by_role = {
        Role.AUTHOR: _build_signers(Role.AUTHOR, [author] if author in people else [], "The author has lost access."),
        **{role: _build_side_signers(role, teams[role], groups.get(role, ()), leads) for role in teams},
        **{role: _build_team_signers(role, members) for role in TEAM_ROLES},
        Role.APPROVER: _build_signers(Role.APPROVER, approvers, "There is no approver who hasn't edited it."),
    }
    requested_roles = set(roles)
    return [signers for role, signers in by_role.items() if role in requested_roles]


def filter_by_team_role(roles: Iterable[Role]) -> Q:
    """Return the condition for memberships of teams that sign one of these roles."""
    return Q(*(Q(**{f"team__{TEAM_ROLES[role]}": True}) for role in roles), _connector=Q.OR)


def get_signed_ids(review: Review) -> frozenset[int]:
    """Return the IDs of all users named on the review: those who signed, and those for whom they signed. None of
    them can sign again.
    """
    sign_offs = [sign_off for sign_off in review.sign_offs.all() if sign_off.voided_at is None]
    return frozenset(key for sign_off in sign_offs for key in (sign_off.person_id, sign_off.authority_id))


def list_deputies(review: Review, people: Iterable[Person]) -> dict[Person, Role]:
    """Return the delegates of these users who may sign the review, each with their first such role."""
    delegations = Delegation.objects.usable(timezone.now()).filter(holder__in=list(people))
    roles = {}
    for delegation in delegations.select_related("delegate"):
        offers = [offer for offer in permissions.list_role_offers(delegation.delegate, review) if offer.allowed]
        if offers and scoping.is_visible(review.integration, delegation.delegate):
            roles[delegation.delegate] = offers[0].role
    return roles


def find_absences(review: Review, awaited: Mapping[Role, list[Person]]) -> dict[Role, list[Absence]]:
    """Return who of these people is away, for each role."""
    people = {person for role_people in awaited.values() for person in role_people}
    delegations = Delegation.objects.in_force(timezone.now()).filter(holder__in=people)
    absences: dict[Role, list[Absence]] = {}
    for delegation in delegations.select_related("holder", "delegate"):
        offers = permissions.list_role_offers(delegation.delegate, review)
        open_roles = {offer.role for offer in offers if offer.allowed}
        is_visible = scoping.is_visible(review.integration, delegation.delegate)
        for role, role_people in awaited.items():
            if delegation.holder in role_people:
                absences.setdefault(role, []).append(Absence(delegation, is_visible and role in open_roles))
    return absences


def _build_team_signers(role: Role, members: list[Membership]) -> Signers:
    people = (member.person for member in members if getattr(member.team, TEAM_ROLES[role]))
    return _build_signers(role, people, f"No {role.value} team has members, or the author is its only member.")


def _build_side_signers(role: Role, teams: set[str], groups: Iterable[dict[str, Any]], leads: list[Lead]) -> Signers:
    signers = _build_signers(role, _list_leads(teams, leads), f"The record names no team for the {SIDES[role]}.")
    team_groups = []
    for group in groups:
        names = ", ".join(lead.name for lead in _list_leads(group["teams"], leads))
        team_groups.append(TeamGroup(group["teams"], group["reason"], names, group.get("is_external", False)))
    return replace(signers, teams=frozenset(teams), groups=tuple(team_groups), leads=tuple(leads))


def _list_leads(teams: Collection[str], leads: Iterable[Lead]) -> list[Person]:
    return list(dict.fromkeys(person for person, slug in leads if slug in teams))


def _build_signers(role: Role, people: Iterable[Person], reason_if_empty: str) -> Signers:
    return Signers(role, tuple(dict.fromkeys(people)), reason_if_empty)


def list_awaited_signers(open_review: Review, candidates: Candidates | None = None) -> list[tuple[Role, list[Person]]]:
    """Return the roles that still lack a signature, each with the people who can give it."""
    prefetch_related_objects([open_review], "sign_offs")
    signed_counts = Counter(sign_off.role for sign_off in open_review.sign_offs.all() if sign_off.voided_at is None)
    signer_ids = get_signed_ids(open_review)
    return [
        (signers.role, [person for person in signers.people if person.pk not in signer_ids])
        for signers in choose_signers(open_review, open_review.minimums, candidates or load_candidates([open_review]))
        if signed_counts[signers.role] < open_review.minimums[signers.role]
    ]
