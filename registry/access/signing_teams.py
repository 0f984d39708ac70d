"""Chooses the teams whose leads sign a change, so that its author can't choose them.

A group is a list of teams of which one lead has to sign. The main group of a side has the teams that stay. A team that
is added or removed, or owns a system without being named for it, can get a group of its own.
"""

from collections import Counter, defaultdict
from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from registry.design.record import DesignRecord
from registry.design.record.parties import Party
from registry.models import SIDES, Handover, Membership, Person, Role, System

REMOVED = "removed by this change"
ADDED = "added by this change"
AFFECTED = "its contract, event or step is new or changed"


@dataclass(frozen=True, slots=True)
class Ownership:
    """The team that signs for each system whichever team a record names, and the systems of other companies."""

    owners: Mapping[str, str]
    external_systems: frozenset[str]
    successors: Mapping[tuple[str, str], str]
    """By system and the team that a record names for it: the team to which it was handed over."""

    def find_team_with_rights(self, party: Party) -> str:
        """Return the team that the party names, or the one to which its system was handed over since."""
        return self.successors.get((party.system or "", party.team or ""), party.team or "")

    def find_responsible_teams(self, parties: Iterable[Party]) -> set[str]:
        teams = {self.owners.get(party.system or "", self.find_team_with_rights(party)) for party in parties}
        return {team for team in teams if team}

    def describe(self, system: str) -> str:
        if system in self.external_systems:
            return f"owns the relationship with {system}"
        return f"owns {system} in the catalog"


def load_ownership(before: DesignRecord | None, after: DesignRecord, integration_id: int | None) -> Ownership:
    """Return who owns the systems of a change. If neither the catalog nor the record has a team for an external system,
    the first team on the other side owns the relationship.
    """
    parties = (*(before.parties if before else ()), *after.parties)
    systems = System.objects.filter(slug__in={party.system for party in parties})
    rows = list(systems.values_list("slug", "team__slug", "is_external"))
    owners = {system: team for system, team, _ in rows if team}
    external_systems = frozenset(system for system, _, is_external in rows if is_external)
    handovers = Handover.objects.filter(integration=integration_id)
    successors = {(handover.system_slug, handover.named_team_slug): handover.team_slug for handover in handovers}
    for party in after.parties:
        if party.system and (successor := successors.get((party.system, party.team or ""))):
            owners.setdefault(party.system, successor)
    for party in after.parties:
        if party.team or party.system is None or party.system not in external_systems:
            continue
        partners = [other for other in after.parties if other.role != party.role]
        partner_teams = (owners.get(partner.system or "", partner.team) for partner in partners)
        if team := next(filter(None, partner_teams), None):
            owners.setdefault(party.system, team)
    return Ownership(owners, external_systems, successors)


def choose_teams(
    before: DesignRecord | None,
    after: DesignRecord,
    roles: Mapping[str, int],
    author: Person,
    ownership: Ownership,
    affected: Collection[str] = (),
) -> dict[str, Any]:
    """Return the entries `teams` and `teams_without_lead` of a requirement, which says who has to sign a review.

    Both are left out in the usual case, in which the lead of any team that the record names for a side signs for it.
    `affected` has the systems that a changed contract, event or saga step names. Their teams sign for themselves.
    `roles` has the number of signatures of each role.
    """
    old_parties = before.parties if before else ()
    sides = {role: _Side(side, old_parties, after.parties, ownership) for role, side in SIDES.items() if role in roles}
    is_default = all(side.is_default for side in sides.values())
    if is_default and not affected:
        return {}
    leads = _load_leads({team for side in sides.values() for team in side.old_teams | side.new_teams}, author)
    groups: dict[Role, list[dict[str, Any]]] = {role: side.list_main_group() for role, side in sides.items()}
    without_lead = []
    for role, side in sides.items():
        for team, reason, is_removed in side.list_further_teams():
            if is_removed and not leads[team]:
                # A team that was dissolved must not block the change that replaces it.
                without_lead.append(team)
            elif not groups[role] or not _is_represented(team, groups, leads):
                group: dict[str, Any] = {"teams": [team], "reason": reason}
                if side.unnamed_owners.get(team) in ownership.external_systems:
                    group["is_external"] = True
                groups[role].append(group)
    for role, side in sides.items():
        if _split_main_group(groups, role, side.find_own_teams(affected), roles[role], leads):
            is_default = False
    if is_default:
        return {}
    return {"teams": {role.value: groups[role] for role in groups}, "teams_without_lead": without_lead}


def has_shared_side(record: DesignRecord, roles: Collection[str]) -> bool:
    """Whether the lead of one party could sign for another."""
    counts = Counter[str](party.role or "" for party in record.parties)
    return any(counts[side] > 1 for role, side in SIDES.items() if role in roles)


def _split_main_group(
    groups: dict[Role, list[dict[str, Any]]],
    role: Role,
    affected: set[str],
    minimum: int,
    leads: Mapping[str, set[int]],
) -> bool:
    """Give each affected team that shares a signature its own, if it has a lead. Return whether any got one."""
    if not groups[role] or len(groups[role][0]["teams"]) == 1:
        return False
    # Taken out, so that `_is_represented` doesn't count it. It is put back unless the split leaves enough groups.
    main_group = groups[role].pop(0)
    is_split = False
    for team in sorted(affected.intersection(main_group["teams"]), key=lambda team: (len(leads[team]), team)):
        if leads[team] and not _is_represented(team, groups, leads):
            groups[role].append({"teams": [team], "reason": AFFECTED})
            is_split = True
    if not is_split or len(groups[role]) < minimum:
        groups[role].insert(0, main_group)
    return is_split


class _Side:
    """The teams of the consumers or of the providers, before and after a change."""

    def __init__(self, side: str, before: tuple[Party, ...], after: tuple[Party, ...], ownership: Ownership) -> None:
        self.ownership = ownership
        old_parties = [party for party in before if party.role == side]
        new_parties = [party for party in after if party.role == side]
        self.parties = new_parties
        self.named_teams = {party.team for party in new_parties if party.team}
        self.new_teams = ownership.find_responsible_teams(new_parties)
        self.old_teams = ownership.find_responsible_teams(old_parties)
        self.old_teams |= {
            ownership.find_team_with_rights(party) for party in old_parties if party.team
        } - self.named_teams
        self.unnamed_owners: dict[str, str] = {}
        """The owners that the record doesn't name for their system, each with such a system."""
        for party in new_parties:
            owner = ownership.owners.get(party.system or "")
            if party.system and owner and owner != party.team:
                self.unnamed_owners[owner] = party.system

    @property
    def is_default(self) -> bool:
        """Whether the record names each system's owner, and the change keeps the side's teams."""
        return not self.unnamed_owners and self.old_teams in (set(), self.new_teams)

    def find_own_teams(self, systems: Collection[str]) -> set[str]:
        """Return the teams of these systems, unless another company runs them."""
        own_systems = set(systems) - self.ownership.external_systems
        return self.ownership.find_responsible_teams(party for party in self.parties if party.system in own_systems)

    def list_main_group(self) -> list[dict[str, Any]]:
        """Return the teams that stay as one group, for which any of their leads signs."""
        staying = self.new_teams & self.old_teams if self.old_teams else self.new_teams
        teams = sorted(staying - self.unnamed_owners.keys())
        return [{"teams": teams, "reason": ""}] if teams else []

    def list_further_teams(self) -> Iterator[tuple[str, str, bool]]:
        """Yield each team that needs a signature of its own, the reason, and whether the change removes it."""
        for team, system in sorted(self.unnamed_owners.items()):
            yield team, self.ownership.describe(system), False
        if self.old_teams:
            yield from (
                (team, ADDED, False) for team in sorted(self.new_teams - self.old_teams - self.unnamed_owners.keys())
            )
        yield from ((team, REMOVED, True) for team in sorted(self.old_teams - self.new_teams))


def _load_leads(teams: set[str], author: Person) -> defaultdict[str, set[int]]:
    """Return the IDs of the leads who can sign, by team."""
    memberships = Membership.objects.filter(
        team__slug__in=teams, is_lead=True, person__is_active=True, person__is_machine=False
    )
    leads = defaultdict(set)
    for team, person in memberships.exclude(person=author).values_list("team__slug", "person"):
        leads[team].add(person)
    return leads


def _is_represented(team: str, groups: Mapping[Role, list[dict[str, Any]]], leads: Mapping[str, set[int]]) -> bool:
    """Whether one of the team's leads signs anyway. Nobody can sign twice."""
    for role_groups in groups.values():
        for group in role_groups:
            signers = {person for member in group["teams"] for person in leads[member]}
            if signers and signers <= leads[team]:
                return True
    return False
