"""Who could change production in a period. Starts from today's accounts, and undoes the logged changes (ADR 60)."""

from collections import defaultdict
from dataclasses import dataclass, field, replace
from datetime import datetime
from typing import Any

from django.contrib.auth.models import Group
from django.db.models import Q
from django.utils import timezone

from registry.audit import events, person_changes
from registry.audit.person_changes import Account
from registry.models import ChainCheckpoint, Event, Person, Token
from registry.models.accounts.people import AUDIT, filter_by_grant, keep_effective

RIGHTS = {
    "override_settings": "Override settings",
    "approve_revision": "Approve and release",
    "redrive_letters": "Redrive dead letters",
    "write_record": "Retire integrations that aren't critical",
    "manage_catalog": "Give anyone a role",
}
SUPERUSER = "Take over any account"
WAS_ACTIVE = {"person.deactivated": True, "person.reactivated": False}
"""Whether an account was active before an event of this kind."""
KINDS = ("person.changed", "person.sso_connected", "group.changed", "team.added", "team.changed", *WAS_ACTIVE)
ADMIN_FIELDS = {"username", "name", "groups", "permissions", "user_permissions", "is_superuser", "is_active"}
"""Up to 0.7.0, Django's admin logged that these changed, but not what they were before."""


@dataclass(frozen=True, slots=True)
class Period:
    starts_at: datetime
    ends_at: datetime
    rights: tuple[str, ...]
    is_external: bool
    teams: tuple[str, ...]
    """The teams of an external user, whose rights are limited to them. Empty for other users."""
    owner: str
    """The username of whoever answered for a machine account."""


@dataclass(slots=True)
class Holder:
    person: Person
    periods: list[Period]
    tokens: list[Token] = field(default_factory=list)
    """The tokens that had write access during one of the periods."""


@dataclass(frozen=True, slots=True)
class PastAccess:
    holders: list[Holder]
    gaps: list[str]
    """What the log can't tell."""


def load(starts_at: datetime, ends_at: datetime) -> PastAccess:
    changes = list(Event.objects.filter(kind__in=KINDS, at__gte=starts_at))
    people = Person.objects.filter(_filter_candidates(changes)).order_by("first_name", "last_name", "username")
    people = people.select_related("owner")
    accounts = person_changes.load_accounts(people)
    for person in people:
        accounts[person.pk]["owner"] = person.owner.username if person.owner else ""
    history = _History(accounts, _load_group_permissions())
    for event in changes:
        history.undo(event)
    holders = {}
    for person in people:
        if periods := history.list_periods(person.pk, max(starts_at, person.date_joined), ends_at):
            holders[person.pk] = Holder(person, periods)
    for token in Token.objects.filter(person__in=holders, is_read_only=False):
        holder = holders[token.person_id or 0]
        if any(is_valid_during(token, period) for period in holder.periods):
            holder.tokens.append(token)
    return PastAccess(list(holders.values()), _list_gaps(changes, starts_at))


def is_valid_during(token: Token, period: Period) -> bool:
    ends_at = min(filter(None, (period.ends_at, token.revoked_at, token.expires_at)))
    return max(period.starts_at, token.created_at) < ends_at


def _filter_candidates(changes: list[Event]) -> Q:
    """Select who has such a right today, or may have lost one."""
    names = {event.subject.partition("/")[2] for event in changes}
    condition = Q(is_superuser=True) | Q(username__in=names)
    condition |= Q(pk__in=Person.objects.filter(groups__name__in=names).values("pk"))
    for codename in RIGHTS:
        condition |= filter_by_grant(codename)
    return condition


def _load_group_permissions() -> dict[str, list[str]]:
    codenames = defaultdict(list)
    for group, codename in Group.objects.values_list("name", "permissions__codename"):
        codenames[group].append(codename)
    return codenames


def _list_gaps(changes: list[Event], starts_at: datetime) -> list[str]:
    gaps = []
    for event in changes:
        if ADMIN_FIELDS.intersection(event.details.get("fields", ())):
            change = f"{event.subject} was changed in /admin/ on {event.at:%Y-%m-%d}"
            gaps.append(f"{change}. Its rights before that aren't known.")
    if ChainCheckpoint.objects.filter(chain=events.REGISTRY).exists():
        oldest = Event.objects.filter(chain=events.REGISTRY).order_by("sequence").first()
        known_since = oldest.at if oldest else timezone.now()
        if known_since > starts_at:
            gaps.append(f"Events before {known_since:%Y-%m-%d} are archived, so earlier changes aren't shown.")
    return gaps


class _History:
    """The accounts and groups at a moment that moves backwards, and the periods after it."""

    def __init__(self, accounts: dict[int, Account], groups: dict[str, list[str]]) -> None:
        self.accounts = accounts
        self.groups = groups
        self.keys = {account["username"]: key for key, account in accounts.items()}
        self.unchanged_until = dict.fromkeys(accounts, timezone.now())
        self.periods: dict[int, list[Period]] = defaultdict(list)

    def undo(self, event: Event) -> None:
        name, before = event.subject.partition("/")[2], event.details.get("before", {})
        if event.kind == "group.changed":
            if before:
                self._undo_group(name, before, event.at)
        elif event.kind.startswith("team."):
            if "people" in before:
                self._undo_team(name, before["people"], event.at)
        elif key := self.keys.pop(name, None):
            self._close_period(key, event.at)
            account = self.accounts[key]
            account |= before
            account["is_active"] = WAS_ACTIVE.get(event.kind, account["is_active"])
            self.keys[account["username"]] = key

    def list_periods(self, key: int, starts_at: datetime, ends_at: datetime) -> list[Period]:
        """Return the periods with any right between these times, the oldest first."""
        self._close_period(key, starts_at)
        periods = []
        for period in reversed(self.periods[key]):
            first, last = max(period.starts_at, starts_at), min(period.ends_at, ends_at)
            if period.rights and first < last:
                periods.append(replace(period, starts_at=first, ends_at=last))
        return periods

    def _undo_group(self, name: str, before: dict[str, Any], at: datetime) -> None:
        for key, account in self.accounts.items():
            if name in account["groups"]:
                self._close_period(key, at)
                account["groups"] = [before["name"] if group == name else group for group in account["groups"]]
        self.groups[before["name"]] = before["permissions"]

    def _undo_team(self, slug: str, earlier_people: list[str], at: datetime) -> None:
        """Older releases logged a change of members only for the team."""
        usernames = {entry.partition(" ")[0] for entry in earlier_people}
        for key, account in self.accounts.items():
            if (slug in account["teams"]) != (account["username"] in usernames):
                self._close_period(key, at)
                account["teams"] = sorted({slug}.symmetric_difference(account["teams"]))

    def _close_period(self, key: int, starts_at: datetime) -> None:
        """Add the period from `starts_at` to the account's next change, or extend the following one if it is equal."""
        account, periods, ends_at = self.accounts[key], self.periods[key], self.unchanged_until[key]
        teams = tuple(sorted(account["teams"])) if account["is_external"] else ()
        period = Period(starts_at, ends_at, self._list_rights(account), account["is_external"], teams, account["owner"])
        if periods and replace(periods[-1], starts_at=starts_at, ends_at=ends_at) == period:
            period = replace(periods.pop(), starts_at=starts_at)
        periods.append(period)
        self.unchanged_until[key] = starts_at

    def _list_rights(self, account: Account) -> tuple[str, ...]:
        granted = frozenset(account["permissions"]).union(*(self.groups[group] for group in account["groups"]))
        if AUDIT in granted or not account["is_active"]:
            return ()
        effective = keep_effective(granted, is_external=account["is_external"])
        rights = [label for codename, label in RIGHTS.items() if codename in effective]
        if account["is_superuser"] and not account["is_external"]:
            rights.append(SUPERUSER)
        return tuple(rights)
