"""Invites a reviewer with just the right that a missing signature needs."""

from collections.abc import Collection
from dataclasses import dataclass

from django.db import transaction
from django.db.models import Q

from registry.access import permissions
from registry.accounts import people
from registry.accounts.people import Access
from registry.catalog import entries
from registry.models import SIDES, TEAM_ROLES, IndexedParty, Integration, Person, Role, Team


@dataclass(frozen=True, slots=True)
class Position:
    """What makes someone a signer in a role. A team's role without a team needs a new one."""

    role: Role
    team: Team | None = None

    @property
    def key(self) -> str:
        if self.team:
            return f"{self.role.value}:{self.team.slug}"
        return self.role.value

    @property
    def label(self) -> str:
        if self.role == Role.APPROVER:
            return "Approver"
        if self.team is None:
            return f"{self.role.label}: joins a new {self.role.value} team"
        if self.role in SIDES:
            return f"{self.role.label}: leads {self.team.name}"
        return f"{self.role.label}: joins {self.team.name}"


def list_positions(integration: Integration, *, other_teams: Collection[str] = ()) -> list[Position]:
    """Return the positions that the open review waits for. Without one, return all, also as lead of `other_teams`."""
    review = integration.reviews.open().first()
    roles = list(review.count_missing_signatures()) if review else list(Role)
    positions = []
    for role in roles:
        if role in SIDES:
            slugs = review.find_teams_to_sign(role) if review else {*_list_party_teams(integration, role), *other_teams}
            positions += [Position(role, team) for team in Team.objects.filter(slug__in=slugs)]
        elif role in TEAM_ROLES:
            teams = Team.objects.filter(**{TEAM_ROLES[role]: True})
            positions += [Position(role, team) for team in teams] or [Position(role)]
        elif role == Role.APPROVER:
            positions.append(Position(role))
    return positions


def _list_party_teams(integration: Integration, role: Role) -> list[str]:
    parties = IndexedParty.objects.filter(revision__in=(integration.current_id, integration.in_force_id))
    return list(parties.filter(role=SIDES[role]).values_list("team_slug", flat=True))


@transaction.atomic
def invite(position: Position, *, username: str, name: str, email: str, by: Person) -> Person:
    """Create the account. Its user gets the invitation, and a request to sign each review that waits for them."""
    permissions.require_people_manager(by)
    if position.role == Role.APPROVER:
        access = Access(roles=frozenset({"approvers"}))
    else:
        team = position.team or _create_team(position.role, by)
        slugs = frozenset({team.slug})
        access = Access(leads=slugs) if position.role in SIDES else Access(teams=slugs)
    return people.invite(username=username, name=name, email=email, access=access, by=by)


def _create_team(role: Role, by: Person) -> Team:
    """A team that only has the role's name is left alone, or all its members would get the right to sign."""
    slug, number = role.value, 1
    while Team.objects.filter(Q(slug=slug) | Q(name__iexact=slug.replace("-", " "))).exists():
        number += 1
        slug = f"{role.value}-{number}"
    return entries.save_team(
        slug=slug,
        name=slug.replace("-", " ").capitalize(),
        is_platform=role == Role.PLATFORM,
        is_privacy=role == Role.PRIVACY,
        is_security=role == Role.SECURITY,
        by=by,
    )
