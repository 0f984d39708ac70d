"""All that a person may do, holds and has under way: for their page, its export and a hand-over."""

from collections.abc import Callable, Iterator
from dataclasses import dataclass
from typing import Any

from django.db.models import F, Q, QuerySet
from django.utils import timezone

from registry import models
from registry.accounts import delegations, grants
from registry.models import Person, Token
from registry.support import streaming
from registry.support.page_paths import build_path


@dataclass(frozen=True, slots=True)
class Holding:
    name: str
    detail: str = ""
    page: str = ""


@dataclass(frozen=True, slots=True)
class Kind:
    """One kind of holding, such as tokens: how to select its rows, and how to show one."""

    key: str
    title: str
    holder: str
    """The lookup that leads from a row to its person. Empty if the row is the person."""
    select: Callable[[], QuerySet[Any]]
    describe: Callable[[Any], Holding]

    def select_for(self, person: Person) -> QuerySet[Any]:
        return self.select().filter(Q((self.holder or "pk", person.pk))).order_by("pk")

    def list_names(self, person: Person) -> list[str]:
        return sorted(self.describe(row).name for row in self.select_for(person))

    def iterate_all(self) -> Iterator[tuple[str, bool, Holding]]:
        """Yield the holdings of all users, each after its holder's username and whether the holder is active."""
        prefix = self.holder and f"{self.holder}__"
        rows = self.select().annotate(held_by=F(f"{prefix}username"), is_holder_active=F(f"{prefix}is_active"))
        for row in streaming.iterate(rows.filter(held_by__isnull=False).order_by("held_by", "pk")):
            yield row.held_by, row.is_holder_active, self.describe(row)


def _select_tokens() -> QuerySet[Token]:
    return Token.objects.filter(Token.is_valid_now()).select_related("system", "environment", "person")


def _select_delegations() -> QuerySet[models.Delegation]:
    return models.Delegation.objects.not_ended(timezone.now()).select_related("holder", "delegate")


def _describe_account(person: Person) -> Holding:
    marks = {"external": person.is_external, "machine account": person.is_machine, person.email: person.email}
    return Holding(person.name, ", ".join(mark for mark, applies in marks.items() if applies))


def _describe_role(link: Any) -> Holding:
    rights = map(grants.describe_permission, link.group.permissions.all())
    return Holding(link.group.name, ". ".join(rights) or "No permissions")


def _describe_token(token: Token) -> Holding:
    facts = [f"Settings of {token.system} in {token.environment}"]
    if token.person:
        facts = [f"{'Reads' if token.is_read_only else 'Reads and writes'} as {token.person.name}"]
    if token.person and not token.person.is_active:
        facts.append("paused with the account")
    facts.append(f"issued {token.created_at:%Y-%m-%d}")
    facts.append(f"last used {token.last_used_at:%Y-%m-%d %H:%M} UTC" if token.last_used_at else "never used")
    facts.append(f"expires {token.expires_at:%Y-%m-%d}" if token.expires_at else "never expires")
    if token.pinned_release:
        facts.append(f"pinned to {token.pinned_release}")
    return Holding(str(token), ", ".join(facts), f"{build_path('audit-log')}?token={token.prefix}")


def _describe_delegation(delegation: models.Delegation) -> Holding:
    detail = f"{delegation.starts_at:%Y-%m-%d} to {delegation.last_moment:%Y-%m-%d}: {delegation.reason}"
    if obstacle := delegations.find_obstacle(delegation):
        detail = f"Has no effect. {obstacle} {detail}"
    return Holding(f"{delegation.delegate.name} for {delegation.holder.name}", detail)


def _describe_machine(machine: Person) -> Holding:
    roles = ", ".join(group.name for group in machine.groups.all())
    return Holding(machine.name, roles or "No roles", build_path("person", machine.pk))


def _describe_work(row: Any, detail: str, page: str, *arguments: int) -> Holding:
    return Holding(row.integration.name, detail, build_path(page, row.integration.slug, *arguments))


ACCOUNT = Kind("account", "Account", "", Person.objects.all, _describe_account)
ROLES = Kind(
    "roles",
    "Roles and groups",
    "person",
    lambda: Person.groups.through.objects.select_related("group").prefetch_related("group__permissions"),
    _describe_role,
)
TEAMS = Kind(
    "teams",
    "Teams",
    "person",
    lambda: models.Membership.objects.select_related("team"),
    lambda row: Holding(row.team.name, "Lead" if row.is_lead else "Member", build_path("team", row.team.slug)),
)
SUPERUSER = Kind(
    "superuser",
    "Superuser",
    "",
    lambda: Person.objects.filter(is_superuser=True),
    lambda _: Holding("Can take over any account"),
)
STAFF = Kind("staff", "Staff", "", lambda: Person.objects.filter(is_staff=True), lambda _: Holding("Can open /admin/"))
PERMISSIONS = Kind(
    "permissions",
    "Direct permissions",
    "person",
    lambda: Person.user_permissions.through.objects.select_related("permission"),
    lambda row: Holding(row.permission.codename, grants.describe_permission(row.permission)),
)
RIGHTS = (ROLES, TEAMS, SUPERUSER, STAFF, PERMISSIONS)

TOKENS = Kind("tokens", "Personal tokens", "person", _select_tokens, _describe_token)
ISSUED_TOKENS = Kind(
    "issued_tokens",
    "Other tokens that they issued",
    "created_by",
    lambda: _select_tokens().exclude(person=F("created_by")),
    _describe_token,
)
MACHINE_TOKENS = Kind(
    "machine_tokens",
    "Other tokens of their machine accounts",
    "person__owner",
    lambda: _select_tokens().exclude(created_by=F("person__owner")),
    _describe_token,
)
MACHINES = Kind(
    "machines",
    "Machine accounts",
    "owner",
    lambda: Person.objects.filter(is_active=True).prefetch_related("groups"),
    _describe_machine,
)
GIVEN_DELEGATIONS = Kind("delegations_given", "Who signs for them", "holder", _select_delegations, _describe_delegation)
HELD_DELEGATIONS = Kind("delegations_held", "For whom they sign", "delegate", _select_delegations, _describe_delegation)
WEBHOOKS = Kind(
    "webhooks",
    "Webhooks",
    "created_by",
    models.Webhook.objects.all,
    lambda row: Holding(row.name, "Sends events" if row.is_active else "Switched off", build_path("webhook", row.pk)),
)
POSSESSIONS = (TOKENS, ISSUED_TOKENS, MACHINES, MACHINE_TOKENS, GIVEN_DELEGATIONS, HELD_DELEGATIONS, WEBHOOKS)

REVIEWS = Kind(
    "reviews",
    "Reviews",
    "submitted_by",
    lambda: models.Review.objects.open().select_related("integration", "submitted_by").defer("document"),
    lambda row: _describe_work(row, f"Submitted {row.submitted_at:%Y-%m-%d}", "review"),
)
REDRIVES = Kind(
    "redrives",
    "Redrives",
    "requested_by",
    lambda: models.RedriveJob.objects.under_way().listing(),
    lambda row: Holding(f"{row.source.place} ({row.pk})", row.get_state_display(), build_path("redrive", row.pk)),
)
SCHEDULES = Kind(
    "schedules",
    "Scheduled releases",
    "scheduled_by",
    lambda: models.ScheduledRelease.objects.waiting().select_related("integration", "environment", "scheduled_by"),
    lambda row: _describe_work(row, f"{row.environment}, at {row.due_at:%Y-%m-%d %H:%M} UTC", "live"),
)
OVERRIDES = Kind(
    "overrides",
    "Overrides",
    "begun_by",
    lambda: models.Override.objects.running().select_related("integration", "environment"),
    lambda row: _describe_work(row, f"{row.environment}, until {row.expires_at:%H:%M} UTC", "override", row.pk),
)
ROLLOUTS = Kind(
    "rollouts",
    "Rollouts",
    "started_by",
    lambda: models.Rollout.objects.running().select_related("integration", "environment"),
    lambda row: _describe_work(row, row.environment.name, "rollout", row.pk),
)
REORGANISATIONS = Kind(
    "reorganisations",
    "Reorganisations",
    "requested_by",
    lambda: models.Reorganisation.objects.filter(state=models.Reorganisation.State.WAITING),
    lambda row: Holding(row.title, "Waits for a second person"),
)
DRAFTS = Kind(
    "drafts",
    "Drafts",
    "current__created_by",
    lambda: models.Integration.objects.filter(current__state=models.Revision.State.DRAFT).only("name", "slug"),
    lambda row: Holding(row.name, page=build_path("design", row.slug)),
)
INTEGRATIONS = Kind(
    "integrations",
    "Owner of",
    "owner",
    lambda: models.Integration.objects.exclude(state=models.Integration.State.RETIRED).only("name", "slug"),
    lambda row: Holding(row.name, page=build_path("integration", row.slug)),
)
FOLLOWED_URLS = Kind(
    "followed_urls",
    "Followed URLs",
    "followed_by",
    lambda: models.FollowedSource.objects.select_related("integration"),
    lambda row: _describe_work(row, "", "design"),
)
WORK = (OVERRIDES, ROLLOUTS, SCHEDULES, REDRIVES, REVIEWS, REORGANISATIONS, DRAFTS, INTEGRATIONS, FOLLOWED_URLS)
