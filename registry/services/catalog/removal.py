"""Deletes teams, systems and environments that nothing uses."""

from django.db import transaction
from django.db.models import QuerySet

from registry.access import permissions
from registry.models import (
    ApprovalRule,
    Environment,
    IndexedParty,
    Person,
    Review,
    SearchEntry,
    System,
    Team,
    Token,
    Webhook,
)
from registry.services import locks
from registry.services.audit import events
from registry.services.deletion import delete_row, refuse_if_used


@transaction.atomic
def delete_team(team: Team, *, by: Person) -> None:
    permissions.require_catalog_editor(by)
    name = f"The team {team.slug}"
    team = Team.objects.select_for_update().get(pk=team.pk)
    refuse_if_used(name, team.systems.all(), "systems", "Give them to another team first.", label="slug")
    refuse_if_used(
        name, team.sources.all(), "dead-letter sources", "Delete them, or add them to a design.", label="place"
    )
    _refuse_if_party(name, IndexedParty.objects.filter(team_slug=team.slug))
    reviews = Review.objects.open().filter(requirement__teams__icontains=f'"{team.slug}"')
    refuse_if_used(name, reviews, "open reviews", "Wait until they end.", label="integration__slug")
    _refuse_if_in_rules(name, ApprovalRule.objects.filter(teams__contains=[team.slug]))
    webhooks = Webhook.objects.filter(team=team.slug)
    refuse_if_used(name, webhooks, "webhooks", "Change or delete them first.", label="name")
    members = locks.lock_people(team.memberships.values_list("person", flat=True)).values()
    _delete("team", team, {"people": sorted(member.username for member in members)}, by=by)


@transaction.atomic
def delete_system(system: System, *, by: Person) -> None:
    permissions.require_catalog_editor(by)
    name = f"The system {system.slug}"
    system = System.objects.select_for_update().get(pk=system.pk)
    _refuse_if_party(name, IndexedParty.objects.filter(system_slug=system.slug))
    _refuse_if_in_rules(name, ApprovalRule.objects.filter(systems__contains=[system.slug]))
    _delete_ended_tokens(name, Token.objects.filter(system=system))
    _delete("system", system, {}, by=by)


@transaction.atomic
def delete_environment(environment: Environment, *, by: Person) -> None:
    permissions.require_catalog_editor(by)
    environment = Environment.objects.select_for_update().get(pk=environment.pk)
    name = f"The environment {environment.slug}"
    fix = "Releases are never deleted. Rename it, or promote to it from another one, so that approvals leave it alone."
    refuse_if_used(name, environment.releases.all(), "releases of", fix, label="integration__slug")
    refuse_if_used(name, environment.promotes_to.all(), "environments", "Promote them from another.", label="slug")
    refuse_if_used(name, environment.brokers.all(), "brokers", "Delete them first.", label="slug")
    _delete_ended_tokens(name, Token.objects.filter(environment=environment))
    _delete("environment", environment, {}, by=by)


def _refuse_if_party(name: str, parties: QuerySet[IndexedParty]) -> None:
    current_parties = parties.filter(pk__in=IndexedParty.objects.not_retired().values("pk"))
    fix = "Remove it from their newest and approved versions. Or retire them, or delete those never approved."
    refuse_if_used(name, current_parties, "integrations", fix, label="revision__integration__slug")


def _refuse_if_in_rules(name: str, rules: QuerySet[ApprovalRule]) -> None:
    refuse_if_used(name, rules, "approval rules", "Remove it from them first.", label="name")


def _delete_ended_tokens(name: str, tokens: QuerySet[Token]) -> None:
    """Delete revoked and expired tokens, of which the audit log keeps the history. Refuse if one is still valid."""
    refuse_if_used(name, tokens.filter(Token.is_valid_now()), "service tokens", "Revoke them first.", label="name")
    tokens.delete()


def _delete(noun: str, row: Team | System | Environment, details: dict[str, list[str]], *, by: Person) -> None:
    subject = f"{noun}/{row.slug}"
    delete_row(row, f"The {noun} {row.slug}", "Keep it for as long as these are stored.")
    SearchEntry.objects.filter(integration=None, pointer=subject).delete()
    events.record(f"{noun}.deleted", by=by, subject=subject, data={"before": {"name": row.name, **details}})
