"""Deletes teams, systems and environments that nothing uses."""

from collections import defaultdict
from typing import Any

from django.db import transaction
from django.db.models import Q, QuerySet
from django.forms import model_to_dict

from registry.access import permissions
from registry.audit import events, person_changes
from registry.catalog import mentions, needed_signers
from registry.catalog.deletion_plans import DeletionPlan, list_names
from registry.catalog.map_rows import MapFilters
from registry.models import (
    TEAM_ROLES,
    ApprovalRule,
    Environment,
    IndexedParty,
    IndexedSystem,
    Integration,
    Person,
    Review,
    SearchEntry,
    System,
    Team,
    Token,
    Webhook,
    locks,
)
from registry.support.errors import Conflict

Entry = Team | System | Environment
REMOVE_FROM_RECORDS = (
    "Remove it from their newest, approved and live versions. Or retire them, or delete those never approved."
)
USES = {
    "party": "integrations",
    "middleware": "integrations that pass through it",
    "orchestrator": "sagas that it runs",
    "step": "sagas in which it performs a step",
    "writer": "integrations whose messages it writes",
    "group": "integrations with a consumer group that is named like it",
    "reader": "integrations whose messages it reads",
}


@transaction.atomic
def delete_team(team: Team, *, by: Person, seen_plan: str = "") -> None:
    permissions.require_catalog_editor(by)
    # Two teams that sign for one role must not be deleted at once, each relying on the other.
    signs = Q(*((mark, True) for mark in TEAM_ROLES.values()), _connector=Q.OR)
    list(Team.objects.filter(signs | Q(pk=team.pk)).order_by("pk").select_for_update(no_key=True))
    _lock(team)
    plan = plan_team_deletion(team)
    plan.require_possible(seen_plan)
    members = locks.lock_people(team.memberships.values_list("person", flat=True)).values()
    with person_changes.record(members, by=by):
        team.memberships.all().delete()
    _delete("team", team, plan, {"people": sorted(member.username for member in members)}, by=by)


@transaction.atomic
def delete_system(system: System, *, by: Person, seen_plan: str = "") -> None:
    permissions.require_catalog_editor(by)
    _lock(system)
    plan = plan_system_deletion(system)
    plan.require_possible(seen_plan)
    Token.objects.filter(system=system).delete()
    _delete("system", system, plan, {}, by=by)


@transaction.atomic
def delete_environment(environment: Environment, *, by: Person, seen_plan: str = "") -> None:
    permissions.require_catalog_editor(by)
    _lock(environment)
    plan = plan_environment_deletion(environment)
    plan.require_possible(seen_plan)
    Token.objects.filter(environment=environment).delete()
    _delete("environment", environment, plan, {}, by=by)


def plan_team_deletion(team: Team) -> DeletionPlan:
    plan = DeletionPlan(f"The team {team.name}", model_to_dict(team))
    plan.add_dependents(team)
    _block_if_party(plan, IndexedParty.objects.filter(Q(team_slug=team.slug) | Q(named_team_slug=team.slug)))
    reviews = Review.objects.open().filter(requirement__teams__icontains=f'"{team.slug}"')
    plan.block_if_used("open reviews", list_names(reviews, "integration__name"), "Wait until they end.")
    _block_if_in_rules(plan, ApprovalRule.objects.filter(teams__contains=[team.slug]))
    webhooks = Webhook.objects.filter(team=team.slug)
    plan.block_if_used("webhooks", list_names(webhooks, "name"), "Change or delete them first.")
    needed_signers.block_if_needed(plan, team)
    plan.add_loss("the lead role of", list_names(team.memberships.filter(is_lead=True), "person__username"))
    plan.add_loss("its right to sign for", [role.value for role in needed_signers.list_roles(team)])
    return plan


def plan_system_deletion(system: System) -> DeletionPlan:
    plan = DeletionPlan(f"The system {system.name}", model_to_dict(system))
    rows = IndexedSystem.objects.not_retired()
    involvements = rows.filter(system=system.slug) | rows.spelled_like(system)
    roles_by_integration = defaultdict(set)
    columns = ("revision__integration__slug", "revision__integration__name", "role")
    for slug, name, role in involvements.values_list(*columns).distinct():
        roles_by_integration[slug, name].add(role)
    names_by_use = defaultdict(list)
    for (_, name), roles in roles_by_integration.items():
        names_by_use[next((use for role, use in USES.items() if role in roles), "integrations")].append(name)
    for use, names in sorted(names_by_use.items()):
        plan.block_if_used(use, names, REMOVE_FROM_RECORDS)
    _block_if_in_rules(plan, ApprovalRule.objects.filter(systems__contains=[system.slug]))
    _block_if_valid(plan, Token.objects.filter(system=system))
    plan.add_dependents(system)
    if not plan.blockers:
        for mention in mentions.list_mentions(system, MapFilters()):
            plan.doubts.append(f"{mention.integration_name} mentions it in its text.")
        for unmatched in mentions.list_unmatched_names(MapFilters()):
            plan.doubts.append(f"{unmatched.integration_name} names “{unmatched.text}”, which matches no system.")
    return plan


def plan_environment_deletion(environment: Environment) -> DeletionPlan:
    plan = DeletionPlan(f"The environment {environment.name}", model_to_dict(environment))
    plan.add_dependents(environment)
    _block_if_valid(plan, Token.objects.filter(environment=environment))
    plan.block_if_used("integrations", list_names(_select_naming(environment), "name"), REMOVE_FROM_RECORDS)
    return plan


def _select_naming(environment: Environment) -> QuerySet[Integration]:
    """Select the integrations whose records would get an error without the environment."""
    rows = [{"environment": environment.slug}]
    fragments: list[dict[str, Any]] = [
        {"contracts": [{"base_urls": rows}]},
        {"contracts": [{"policy": {"environments": rows}}]},
        {"monitoring": {"tracing": {"sampling": rows}}},
    ]
    is_named = Q()
    for fragment in fragments:
        is_named |= Q(current__document__contains=fragment) | Q(in_force__document__contains=fragment)
    return Integration.objects.filter(is_named).exclude(state=Integration.State.RETIRED)


def _block_if_party(plan: DeletionPlan, parties: QuerySet[IndexedParty]) -> None:
    current_parties = parties.filter(pk__in=IndexedParty.objects.not_retired().values("pk"))
    plan.block_if_used("integrations", list_names(current_parties, "revision__integration__name"), REMOVE_FROM_RECORDS)


def _block_if_in_rules(plan: DeletionPlan, rules: QuerySet[ApprovalRule]) -> None:
    plan.block_if_used("approval rules", list_names(rules, "name"), "Remove it from them first.")


def _block_if_valid(plan: DeletionPlan, tokens: QuerySet[Token]) -> None:
    plan.block_if_used("service tokens", list_names(tokens.filter(Token.is_valid_now()), "name"), "Revoke them first.")


def _lock(entry: Entry) -> None:
    """Lock the entry, so that nothing starts to use it between the check and the deletion. Then read it again."""
    if not type(entry).objects.select_for_update().filter(pk=entry.pk).exists():
        raise Conflict(f"{entry.name} is deleted already.", "There is nothing left to do.")
    entry.refresh_from_db()


def _delete(noun: str, entry: Entry, plan: DeletionPlan, details: dict[str, list[str]], *, by: Person) -> None:
    subject = f"{noun}/{entry.slug}"
    type(entry).objects.filter(pk=entry.pk).delete()
    SearchEntry.objects.filter(integration=None, pointer=subject).delete()
    event_data = {"before": {"name": entry.name, **details}, "also_deleted": plan.losses}
    events.record(f"{noun}.deleted", by=by, subject=subject, data=event_data)
