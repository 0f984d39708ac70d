"""What each kind of reorganisation touches, and how it is carried out."""

from dataclasses import dataclass, replace
from itertools import chain
from typing import Any

from django.db.models import Max, Q, QuerySet
from django.forms import model_to_dict

from registry.accounts import holdings, machines, people
from registry.audit import events
from registry.catalog import entries
from registry.design.record.findings import Problem
from registry.models import (
    TEAM_ROLES,
    ApprovalRule,
    DeadLetterSource,
    FollowedSource,
    IndexedParty,
    Integration,
    Person,
    Reorganisation,
    Review,
    Revision,
    System,
    Team,
    Token,
    Webhook,
)
from registry.models.authoring.index import NEWEST_STATES
from registry.models.reorganising import find_merger
from registry.support.errors import Invalid
from registry.support.page_paths import build_path

from .handovers import hand_over

Effects = dict[str, list[str]]
"""The names of what is touched, by what happens to it."""


@dataclass(frozen=True, slots=True)
class Transfer:
    """People who gain or lose the rights of a team or a system, as far as their roles go."""

    who: str
    people: dict[Person, str]
    """Each with their name, and whether they lead."""
    is_gain: bool
    whose_rights: str
    integrations: list[str]

    @property
    def names(self) -> list[str]:
        return list(self.people.values())


@dataclass(frozen=True, slots=True)
class Move:
    """A system goes to another team."""

    system: System
    team: Team

    @property
    def title(self) -> str:
        return f"Move {self.system} to {self.team}"

    @property
    def page(self) -> str:
        return build_path("system", self.system.slug)

    def select_integrations(self) -> QuerySet[Integration]:
        return _select_integrations(self._select_parties())

    def select_teams(self) -> QuerySet[Team]:
        slugs = IndexedParty.objects.standing().filter(system_slug=self.system.slug).values("team_slug")
        return Team.objects.filter(Q(pk__in=(self.team.pk, self.system.team_id)) | Q(slug__in=slugs))

    def list_transfers(self) -> list[Transfer]:
        parties = self._select_parties().exclude(team_slug=self.team.slug)
        transfers = [_build_transfer(self.team, self.system.name, parties, is_gain=True)]
        for team in self.select_teams().exclude(pk=self.team.pk):
            transfers.append(
                _build_transfer(team, self.system.name, parties.filter(team_slug=team.slug), is_gain=False)
            )
        return transfers

    def list_effects(self) -> Effects:
        old_teams = list(self.select_teams().exclude(pk=self.team.pk).values_list("slug", flat=True))
        rules = ApprovalRule.objects.filter(is_active=True, teams__overlap=old_teams).exclude(
            teams__contains=[self.team.slug]
        )
        return {
            "Service tokens that stay valid, although the old team may know them": _list_tokens(system=self.system),
            "Approval rules of the old team that stop applying to the system": _list_names(rules),
            "Webhooks of the old team that stop reporting the system": _list_names(
                Webhook.objects.filter(team__in=old_teams)
            ),
        }

    def carry_out(self, *, by: Person) -> None:
        _set_team(self.system, self.team, by=by)
        hand_over(self._select_parties(), self.team, by=by)

    def _select_parties(self) -> QuerySet[IndexedParty]:
        return IndexedParty.objects.filter(system_slug=self.system.slug)


@dataclass(frozen=True, slots=True)
class Merger:
    """One team joins another. The old team stays in the catalog, empty, because signed records name it."""

    old_team: Team
    team: Team

    @property
    def title(self) -> str:
        return f"Merge {self.old_team} into {self.team}"

    @property
    def page(self) -> str:
        return build_path("team", self.team.slug)

    def select_integrations(self) -> QuerySet[Integration]:
        return _select_integrations(_select_parties_of(self.select_teams()))

    def select_teams(self) -> QuerySet[Team]:
        return Team.objects.filter(pk__in=(self.old_team.pk, self.team.pk))

    def list_transfers(self) -> list[Transfer]:
        staying, moving = (
            _build_transfer(team, _name_rights(other), IndexedParty.objects.filter(team_slug=other.slug), is_gain=True)
            for team, other in ((self.team, self.old_team), (self.old_team, self.team))
        )
        if not moving.people:
            return [staying]
        return [staying, replace(moving, who=f"Everyone who moves from {self.old_team.name}")]

    def list_effects(self) -> Effects:
        members = Person.objects.filter(memberships__team=self.old_team)
        return {
            f"Systems that move to {self.team}": _list_names(self.old_team.systems.all()),
            f"People who move to {self.team}, where leads stay leads": _list_names(members),
            "Service tokens that stay valid": _list_tokens(system__team=self.old_team),
            f"Approval rules that will apply to all of {self.team}": _list_names(self._select_rules()),
            f"Webhooks that will report all of {self.team}": _list_names(
                Webhook.objects.filter(team=self.old_team.slug)
            ),
        }

    def carry_out(self, *, by: Person) -> None:
        old_team, team = self.old_team, self.team
        for system in old_team.systems.all():
            _set_team(system, team, by=by)
        DeadLetterSource.objects.filter(team=old_team).update(team=team)
        Webhook.objects.filter(team=old_team.slug).update(team=team.slug)
        for rule in self._select_rules():
            rule.teams.append(team.slug)
            rule.save(update_fields=("teams",))
        last_review_id = Review.objects.aggregate(last=Max("pk", default=0))["last"]
        merged_teams = team.merged_teams | old_team.merged_teams | {old_team.slug: last_review_id}
        Team.objects.filter(pk=team.pk).update(merged_teams=merged_teams)
        Team.objects.filter(pk=old_team.pk).update(merged_teams={})
        teams = (old_team, team)
        entries.save_team(
            slug=team.slug,
            name=team.name,
            contact=team.contact or old_team.contact,
            leads=list(Person.objects.filter(memberships__team__in=teams, memberships__is_lead=True)),
            members=list(Person.objects.filter(memberships__team__in=teams)),
            by=by,
            **{mark: getattr(team, mark) or getattr(old_team, mark) for mark in TEAM_ROLES.values()},
        )
        entries.save_team(slug=old_team.slug, name=old_team.name, leads=[], members=[], by=by)
        hand_over(IndexedParty.objects.filter(team_slug=old_team.slug), team, by=by)

    def _select_rules(self) -> QuerySet[ApprovalRule]:
        return ApprovalRule.objects.filter(teams__contains=[self.old_team.slug]).exclude(
            teams__contains=[self.team.slug]
        )


@dataclass(frozen=True, slots=True)
class Leaving:
    """A successor gets the teams, integrations and machine accounts of someone who leaves."""

    leaver: Person
    successor: Person

    @property
    def title(self) -> str:
        return f"Hand over from {self.leaver.name} to {self.successor.name}"

    @property
    def page(self) -> str:
        return build_path("people")

    def select_integrations(self) -> QuerySet[Integration]:
        of_teams = _select_integrations(_select_parties_of(self.select_teams())).order_by().values("pk")
        others = (self._select_owned().order_by().values("pk"), self._select_unfinished().values("integration"))
        return Integration.objects.filter(pk__in=of_teams.union(*others))

    def select_teams(self) -> QuerySet[Team]:
        return Team.objects.filter(pk__in=self.leaver.memberships.values("team"))

    def list_transfers(self) -> list[Transfer]:
        leaver, successor = self.leaver, self.successor
        owned = _list_names(self._select_owned())
        transfers = (
            [Transfer(successor.name, {successor: ""}, True, f"the owner {leaver.name}", owned)] if owned else []
        )
        for membership in leaver.memberships.select_related("team").order_by("team"):
            place = "a lead" if membership.is_lead else "a member"
            names = _name_integrations(IndexedParty.objects.filter(team_slug=membership.team.slug))
            for person in (successor, leaver):
                whose_rights = f"{place} of {_name_rights(membership.team)}"
                transfers.append(Transfer(person.name, {person: ""}, person == successor, whose_rights, names))
        return transfers

    def list_effects(self) -> Effects:
        name = self.successor.name

        def list_held(*kinds: holdings.Kind) -> list[str]:
            return list(chain.from_iterable(kind.list_names(self.leaver) for kind in kinds))

        return {
            "Account that is deactivated": [self.leaver.username],
            f"Teams in which {name} takes their place": list_held(holdings.TEAMS),
            f"Integrations that {name} will own": _list_names(self._select_owned()),
            f"Machine accounts that {name} will answer for": list_held(holdings.MACHINES),
            f"Integrations whose URLs {name} will follow": sorted(set(list_held(holdings.FOLLOWED_URLS))),
            "Personal tokens that stop working": list_held(holdings.TOKENS),
            "Tokens that stay valid, although the leaver may know them": list_held(
                holdings.MACHINE_TOKENS, holdings.ISSUED_TOKENS
            ),
            "Delegations that stop working": list_held(holdings.GIVEN_DELEGATIONS, holdings.HELD_DELEGATIONS),
            "Webhooks that stay, although the leaver may know their secrets": list_held(holdings.WEBHOOKS),
            "Redrives that pass to the people on call": list_held(holdings.REDRIVES),
            "Scheduled releases that won't run": list_held(holdings.SCHEDULES),
            "Overrides and rollouts that go on": list_held(holdings.OVERRIDES, holdings.ROLLOUTS),
            f"Roles that {name} lacks and doesn't get here": _list_names(
                self.leaver.groups.exclude(pk__in=self.successor.groups.all())
            ),
        }

    def carry_out(self, *, by: Person) -> None:
        """Hand everything over, but don't deactivate the leaver yet.

        Deactivating ends sessions, which can't be rolled back if a second person turns out to be needed.
        """
        leaver, successor = self.leaver, self.successor
        old, own = people.get_access(leaver), people.get_access(successor)
        people.change_access(successor, replace(own, teams=own.teams | old.teams, leads=own.leads | old.leads), by=by)
        people.change_access(leaver, replace(old, teams=frozenset(), leads=frozenset()), by=by)
        for machine in leaver.machines.all():
            machines.change_owner(machine, successor, by=by)
        FollowedSource.objects.filter(followed_by=leaver).update(followed_by=successor)
        changes = []
        for integration in self._select_owned():
            before = {"owner": leaver.username if integration.owner_id else None}
            changes.append((integration, {"before": before, "after": {"owner": successor.username}}))
        self._select_owned().update(owner=successor)
        events.record_many("integration.owner_set", changes, by=by)

    def _select_owned(self) -> QuerySet[Integration]:
        """Without an owner, an integration is that of its creator or of the author of its open version."""
        is_theirs = Q(created_by=self.leaver) | Q(pk__in=self._select_unfinished().values("integration"))
        owned = Integration.objects.filter(Q(owner=self.leaver) | Q(is_theirs, owner=None))
        return owned.exclude(state=Integration.State.RETIRED)

    def _select_unfinished(self) -> QuerySet[Revision]:
        is_author = Q(created_by=self.leaver) | Q(reviews__submitted_by=self.leaver)
        return Revision.objects.filter(is_author, state__in=(Revision.State.DRAFT, Revision.State.IN_REVIEW)).order_by()


Change = Move | Merger | Leaving


def load(kind: str, subject: str, target: str, *, by: Person) -> Change:
    """Return the change for a request. `subject` and `target` are slugs or usernames. Raises Invalid."""
    if kind == Reorganisation.Kind.MOVE:
        return Move(_find(System, "subject", slug=subject), _find_receiving_team(target))
    if subject == target:
        raise Invalid([Problem("target", "both are the same", "Choose another one.")])
    if kind == Reorganisation.Kind.MERGE:
        return Merger(_find(Team, "subject", slug=subject), _find_receiving_team(target))
    if subject == by.username:
        raise Invalid([Problem("subject", "you can't deactivate your own account", "Ask another administrator.")])
    leaver = _find(Person, "subject", username=subject, is_machine=False)
    return Leaving(leaver, _find(Person, "target", username=target, is_machine=False, is_active=True))


def _find(model: Any, field: str, **lookup: object) -> Any:
    row = model.objects.filter(**lookup).first()
    if row is None:
        raise Invalid([Problem(field, f"there is no such {model._meta.verbose_name}", "Choose one of the list.")])
    return row


def _find_receiving_team(slug: str) -> Team:
    team: Team = _find(Team, "target", slug=slug)
    if merger := find_merger(slug):
        fix = "Choose another team, or give this one members first."
        raise Invalid([Problem("target", f"this team was merged into {merger.target}", fix)])
    return team


def _set_team(system: System, team: Team, *, by: Person) -> None:
    locked_system = System.objects.select_for_update(no_key=True).get(pk=system.pk)
    entries.save_system(**model_to_dict(locked_system, exclude=("id", "team", "custom_fields")), team=team, by=by)


def _select_parties_of(teams: QuerySet[Team]) -> QuerySet[IndexedParty]:
    systems = list(System.objects.filter(team__in=teams).values_list("slug", flat=True))
    return IndexedParty.objects.filter(Q(team_slug__in=[team.slug for team in teams]) | Q(system_slug__in=systems))


def _select_integrations(parties: QuerySet[IndexedParty]) -> QuerySet[Integration]:
    return Integration.objects.filter(pk__in=parties.values("revision__integration"))


def _build_transfer(team: Team, whose_rights: str, parties: QuerySet[IndexedParty], *, is_gain: bool) -> Transfer:
    members = {}
    for membership in team.memberships.filter(person__is_active=True).select_related("person"):
        members[membership.person] = membership.person.name + (" (lead)" if membership.is_lead else "")
    return Transfer(team.name, members, is_gain, whose_rights, _name_integrations(parties))


def _name_integrations(parties: QuerySet[IndexedParty]) -> list[str]:
    return _list_names(_select_integrations(parties.filter(revision__state__in=NEWEST_STATES)).only("name"))


def _name_rights(team: Team) -> str:
    roles = [role.label.lower() for role, mark in TEAM_ROLES.items() if getattr(team, mark)]
    return f"{team.name}, which signs as {' and '.join(roles)}" if roles else team.name


def _list_tokens(**lookup: object) -> list[str]:
    return [str(token) for token in Token.objects.filter(Token.is_valid_now(), **lookup)]


def _list_names(rows: QuerySet[Any]) -> list[str]:
    return sorted(row.name for row in rows)
