"""Determines who can sign each role of a review, before and during the review."""

from collections.abc import Collection, Iterable
from copy import copy
from dataclasses import dataclass, replace
from functools import cached_property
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
    Membership,
    Organisation,
    Person,
    Review,
    ReviewMode,
    Role,
    Team,
    Thread,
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


@dataclass(frozen=True)
class Candidates:
    """Everyone who might sign some reviews, or resolve their comments."""

    members: list[Membership]
    people: dict[int, Person]
    """Those who may change anything, by ID. Each has `is_approver`, the integrations whose change they wrote as
    `edited_ids`, and those that they see as `visible_ids`, which is None unless they are external.
    """
    has_alone_reviews: bool

    @cached_property
    def delegations(self) -> list[Delegation]:
        """Those of all who are away now."""
        in_force = Delegation.objects.in_force(timezone.now())
        return list(in_force.select_related("holder", "delegate").order_by("starts_at", "id"))

    @cached_property
    def is_alone_allowed(self) -> bool:
        return self.has_alone_reviews and Organisation.load_review_mode() == ReviewMode.ALONE

    def may_act(self, person_id: int, review: Review) -> bool:
        if person_id not in self.people:
            return False
        visible_ids = vars(self.people[person_id])["visible_ids"]
        return visible_ids is None or review.integration_id in visible_ids

    def is_present(self, person_id: int, review: Review) -> bool:
        """Whether they may act, and are neither away nor a machine account."""
        is_away = any(delegation.holder_id == person_id for delegation in self.delegations)
        return self.may_act(person_id, review) and not is_away and not self.people[person_id].is_machine

    def list_approvers(self, review: Review) -> tuple[Person, ...]:
        """Return the approvers who haven't edited the change."""
        approvers = []
        for person in self.people.values():
            facts = vars(person)
            has_edited = review.integration_id in facts["edited_ids"]
            if facts["is_approver"] and not has_edited and self.may_act(person.pk, review):
                approvers.append(person)
        return tuple(approvers)

    def get_signer(self, person_id: int, review: Review) -> permissions.Signer:
        person = self.people[person_id]
        received_delegations = [delegation for delegation in self.delegations if delegation.delegate_id == person_id]
        return permissions.Signer(
            person,
            [delegation for delegation in received_delegations if delegation.holder_id in self.people],
            self.members,
            is_auditor=False,
            is_approver=vars(person)["is_approver"],
            has_edited=review.integration_id in vars(person)["edited_ids"],
            is_alone_allowed=self.is_alone_allowed,
        )


def load_candidates(reviews: Collection[Review], *, without_draft: bool = False) -> Candidates:
    """The number of queries doesn't depend on the number of reviews."""
    teams = set().union(*map(_list_named_teams, reviews))
    is_named = Q(team__slug__in=teams) | Q(team__merged_teams__has_any_keys=sorted(teams))
    delegations = Delegation.objects.in_force(timezone.now())
    delegates = Q(person__in=delegations.values("holder")) | Q(person__in=delegations.values("delegate"))
    memberships = Membership.objects.filter(Q(is_named, is_lead=True) | filter_by_team_role(TEAM_ROLES) | delegates)
    memberships = memberships.filter(filter_acting("person"), person__is_machine=False)
    members = list(memberships.select_related("person", "team"))
    contributions = Contribution.objects.none()
    for review in reviews:
        contributions |= permissions.select_contributions_since_approval(review.integration)
    if without_draft:
        contributions = contributions.exclude(revision__in=[review.integration.current_id for review in reviews])
    edited_ids = ArraySubquery(contributions.filter(person=OuterRef("pk")).values("revision__integration"))
    is_approver = filter_by_permission("approve_revision") & Q(is_machine=False)
    known_ids = {review.submitted_by_id for review in reviews} | {member.person_id for member in members}
    threads = Thread.objects.filter(revision__in=[review.revision_id for review in reviews], resolved_at=None)
    is_concerned = is_approver | Q(pk__in=known_ids) | Q(pk__in=threads.values("opened_by"))
    people = Person.objects.filter(filter_acting(), is_concerned).order_by("username")
    people = people.annotate(is_approver=is_approver, edited_ids=edited_ids, visible_ids=scoping.select_visible_ids())
    return Candidates(members, {person.pk: person for person in people}, any(review.is_alone for review in reviews))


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
    members = [member for member in members if candidates.may_act(member.person_id, review)]
    approvers = [person for person in candidates.list_approvers(review) if person != author]
    authors = [author] if candidates.may_act(author.pk, review) else []
    by_role = {
        Role.AUTHOR: _build_signers(Role.AUTHOR, authors, "The author has lost access."),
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


def copy_with_signatures(review: Review) -> Review:
    """The caller's own object must not keep them, because it may go on to sign."""
    duplicate = copy(review)
    prefetch_related_objects([duplicate], "sign_offs")
    return duplicate


def find_offers(review: Review, candidates: Candidates) -> dict[Role, dict[Person, permissions.RoleOffer]]:
    """Return the roles that lack a signature, each with the people whose signature would be accepted."""
    sign_offs = [sign_off for sign_off in review.sign_offs.all() if sign_off.voided_at is None]
    offers: dict[Role, dict[Person, permissions.RoleOffer]] = {}
    for signers in choose_signers(review, review.count_missing_signatures(), candidates):
        deputies = [delegation.delegate for delegation in candidates.delegations if delegation.holder in signers.people]
        offers[signers.role] = {}
        for person in (*signers.people, *deputies):
            if candidates.may_act(person.pk, review):
                signer = candidates.get_signer(person.pk, review)
                offer = permissions.Eligibility(signer, review, sign_offs).offer(signers.role)
                if offer.allowed:
                    offers[signers.role][person] = offer
    return offers


def find_first_roles(review: Review, candidates: Candidates | None = None) -> dict[Person, Role]:
    """Return everybody who can give a missing signature, also as a delegate, each with their first such role."""
    review = copy_with_signatures(review)
    roles: dict[Person, Role] = {}
    for role, offers in find_offers(review, candidates or load_candidates([review])).items():
        for person in offers:
            roles.setdefault(person, role)
    return roles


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
