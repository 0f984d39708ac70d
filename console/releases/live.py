"""The live settings of one integration: the values in an environment, how to change them, and what instances report.

`served` has the status of each environment, and `selected` that of the one shown. An instance's uptake says whether it
uses the served settings.
"""

import json
from datetime import datetime, timedelta
from typing import Any, NamedTuple

from django.http import HttpResponse
from django.shortcuts import render
from django.utils import timezone
from django_htmx.http import HttpResponseClientRefresh

from console.current_user import get_user
from console.integration import subject
from console.integration.environment_menu import build_menu
from console.releases import settings_table
from console.releases.release_comparison import apply_override
from console.requests import PageRequest
from registry.access import permissions
from registry.delivery.document import compile_settings, extract_served_part
from registry.delivery.overrides import narrow_to_environment
from registry.delivery.reports import COUNTERS
from registry.design.phrases import format_count
from registry.design.record import SECTIONS
from registry.document.pictures import policy_picture
from registry.models import Alert, Environment, Integration, Override, Person, Release
from registry.models.monitoring import days, minutes
from registry.monitoring import effects
from registry.releases import board, own_urls, safeguard
from registry.releases.board import EnvironmentStatus
from registry.releases.plans.loading import load_state, make_plans
from registry.releases.plans.notes import Note, describe_later_ending, describe_remnant
from registry.releases.plans.obstacles import find_schedule_obstacle
from registry.releases.plans.planning import plan_waiting_schedule
from registry.releases.plans.remnants import iter_remnants, list_standing_remnants
from registry.releases.plans.risks import list_standing_rollbacks
from registry.releases.plans.state import Action, EnvironmentState, State, Step
from registry.support.shortening import shorten, widen
from registry.telemetry.reported import add_minutes

MAX_INSTANCES = 50
MAX_ALERTS = 10


class Headline(NamedTuple):
    mark: str
    text: str


def live(request: PageRequest, slug: str) -> HttpResponse:
    """Show the page, or for htmx only the instances, whose part refreshes every few seconds."""
    integration = subject.find(slug)
    served = board.list_environment_statuses(integration)
    requested_slug = request.GET.get("environment", "")
    nearest = min(served, key=lambda status: status.environment.distance, default=None)
    selected = next((status for status in served if status.environment.slug == requested_slug), nearest)
    release = selected.release if selected else None
    is_poll = request.htmx.target == "board"
    if is_poll and release and request.GET.get("seen", str(release.number)) != str(release.number):
        # The values on the page are no longer the live ones.
        return HttpResponseClientRefresh()
    context: dict[str, Any] = {
        "integration": integration,
        "served": served,
        "selected": selected,
        **(_build_instance_context(integration, selected) if selected else {}),
    }
    if is_poll:
        return render(request, "console/releases/update.html", context)
    by = get_user(request)
    may_release = _may_release(integration, by)
    chosen = selected.environment if selected and requested_slug else None
    context |= subject.build_head_context(integration, by=by, tab="live", environment=chosen) | {
        "banner_query": f"environment={chosen.slug}" if chosen else "watch=banner",
        "may_release": may_release,
        "may_override": permissions.may_override(by) and integration.state != Integration.State.RETIRED,
        "quick_effects": effects.QUICK_EFFECTS,
        "may_end_override": selected and selected.override and permissions.may_end_override(by),
        "earlier": _find_earlier_release(release) if release and may_release else None,
        **_build_alert_context(integration, selected),
        "to_review": _list_overrides_to_review(integration),
        "url": request.build_absolute_uri(f"/api/v1/settings/{integration.slug}"),
        **(_build_settings_context(release) if release else {}),
    }
    if selected and integration.in_force:
        environments = [status.environment for status in served]
        notes = {status.environment.slug: _describe_pending(status) for status in served}
        context["environment_menu"] = build_menu(integration, environments, selected.environment, notes=notes)
    is_behind = any(status.release and status.release.revision_id != integration.in_force_id for status in served)
    if selected and (context["may_override"] or selected.override or selected.scheduled or is_behind):
        context |= _build_plan_context(integration, selected.environment)
    return render(request, "console/releases/live.html", context)


def _describe_pending(status: EnvironmentStatus) -> str:
    notes = ["Overridden"] if status.override else []
    if status.scheduled:
        notes.append(f"{status.scheduled.revision.version} is scheduled")
    return " · ".join(notes)


def _describe_uptake(status: EnvironmentStatus, release: Release, *, has_differing_urls: bool) -> Headline:
    """Say how many instances use the release.

    Silent instances aren't counted, because each deployment leaves some behind.
    """
    version, counts = release.revision.version, status.uptake.counts
    reporting, current = status.uptake.total - counts.get("silent", 0), counts.get("on", 0)
    if not reporting:
        return Headline("unknown", f"{version} is live in {status.environment.name}")
    text = f"{current:,} of {format_count(reporting, 'instance')} {'uses' if current == 1 else 'use'} {version}"
    if status.rollout:
        text += f" or {status.rollout.revision.version}"
    if status.override:
        text += " with the override"
    if has_differing_urls:
        return Headline("attention", f"{text}, but not every call goes to the signed URL")
    return Headline("met" if current == reporting else "attention", text)


def _load_versions(release: Release, lines: list[board.InstanceStatus]) -> dict[int | None, str]:
    """Return the version of each release that these instances report, by its number."""
    versions: dict[int | None, str] = {release.number: release.revision.version}
    reported = {line.report.release_number for line in lines}
    if numbers := {number for number in reported if number and number != release.number}:
        releases = Release.objects.filter(integration=release.integration_id, environment=release.environment_id)
        rows = releases.filter(number__in=numbers).values_list("number", "revision__major", "revision__minor")
        versions |= {number: f"{major}.{minor}" for number, major, minor in rows}
    return versions


def _build_plan_context(integration: Integration, environment: Environment) -> dict[str, Any]:
    state = load_state(integration)
    [end_plan] = make_plans([(state, Step(action=Action.END_OVERRIDE, environment=environment))])
    schedule = end_plan.before.schedule
    return {
        "end_plan": end_plan,
        "schedule_obstacle": find_schedule_obstacle(end_plan.state, environment),
        "sections_to_restore": _list_sections_to_restore(integration, end_plan.before),
        "schedule_effects": [
            describe_later_ending(schedule, ending) for ending in plan_waiting_schedule(state, environment) if schedule
        ],
        "remnants": _describe_remnants(state, end_plan.before),
    }


def _describe_remnants(state: State, current: EnvironmentState) -> dict[str, list[Note]]:
    """Return notes on rolled-back values that remain in another environment, under a heading for each rollback.

    They cover what remains here after rollbacks elsewhere, and what remains in production after the last one here.
    """
    remnants = list_standing_remnants(state, current)
    for rollback in list_standing_rollbacks(current)[-1:]:
        for holder in state.environments.values():
            if holder.environment.is_production:
                remnants += iter_remnants(current, rollback, holder)
    notes: dict[str, list[Note]] = {}
    for remnant in remnants:
        heading = f"{remnant.rollback.withdrawn.version} was rolled back in {remnant.origin.environment.name}."
        notes.setdefault(heading, []).append(describe_remnant(remnant, state.integration.slug))
    return notes


def _build_settings_context(release: Release) -> dict[str, Any]:
    body = release.settings
    designed = compile_settings(release.revision.record, release.environment.slug) if release.override else body
    # The served part lacks the definitions, which say what is a stream or a mutation.
    record = narrow_to_environment(apply_override(release), release.environment.slug)
    drawn_contracts = shorten(record.contracts, policy_picture.MAX_PICTURES, "pictures of calls")
    pictures = {contract.name: policy_picture.draw(contract) for contract in drawn_contracts}
    return {
        "blocks": [(block, pictures.pop(block.name, None)) for block in settings_table.build_blocks(body, designed)],
        "body": json.dumps(body),
        "contract_names": [contract.name for contract in record.contracts if contract.name],
    }


def _list_sections_to_restore(integration: Integration, current: EnvironmentState) -> list[str]:
    """After a roll-back, return the sections in which the newest version has other settings than the served one."""
    if current.revision is None or not list_standing_rollbacks(current):
        return []
    newest, served = subject.get_revision(integration, "").record, current.revision.record
    newest_part, served_part = (extract_served_part(record, current.environment.slug) for record in (newest, served))
    return [section for section in SECTIONS if getattr(newest_part, section) != getattr(served_part, section)]


def _find_earlier_release(release: Release) -> Release | None:
    """Return the target of a rollback. A rollout's own release has the earlier version, so it is its own target."""
    if release.kind == Release.Kind.ROLLOUT:
        return release
    releases = Release.objects.filter(integration=release.integration_id, environment=release.environment_id)
    older = releases.filter(revision__number__lt=release.revision.number)
    return older.only("number", "revision").order_by("-number").first()


def _build_instance_context(integration: Integration, selected: EnvironmentStatus) -> dict[str, Any]:
    """Return what the instances in one environment report, including the results of their calls."""
    environment = selected.environment
    breakers = board.load_breakers(integration, environment)
    caller_timeouts = board.find_caller_timeouts(breakers)
    served_contracts = selected.release.settings["contracts"] if selected.release else {}
    for name, contract in served_contracts.items():
        if name in breakers and "circuit_breaker" not in contract:  # The SDKs report these as closed.
            breakers[name] = [breaker for breaker in breakers[name] if breaker.state != "closed"]
    hour_ago = timezone.now() - timedelta(hours=1)
    minutes_by_contract = minutes.load(integration.pk, environment.pk, after=hour_ago)
    contracts = []
    for name in sorted({*breakers, *minutes_by_contract}):
        last_hour = minutes_by_contract.get(name, [])
        sums = []
        if last_hour:
            total = add_minutes(last_hour)
            sums = [(counter, getattr(total, counter)) for counter in COUNTERS]
        action_result = effects.describe_result(selected.release, last_hour, _find_opening(breakers.get(name, [])))
        contracts.append((name, breakers.get(name, []), sums, action_result))
    lines = board.list_instance_statuses(integration, environment, selected.release, limit=widen(MAX_INSTANCES) + 1)
    unserved = days.list_unserved_contracts(integration, environment, after=hour_ago) if lines else set()
    differing_urls = own_urls.list_differing(integration, environment.slug) if lines else []
    headline = selected.release and _describe_uptake(
        selected, selected.release, has_differing_urls=bool(differing_urls)
    )
    return {
        "unknown_contracts": sorted(unserved - {*served_contracts, *breakers, *minutes_by_contract}),
        "headline": headline,
        "differing_urls": differing_urls,
        "versions": _load_versions(selected.release, lines) if selected.release else {},
        "lines": shorten(lines, MAX_INSTANCES, "instances"),
        "caller_timeouts": caller_timeouts,
        "ignored_settings": board.count_ignoring_instances(integration, selected.release) if selected.release else [],
        "contracts": contracts,
        "served_contracts": list(served_contracts),
    }


def _find_opening(breakers: list[board.Breaker]) -> float:
    """Return the Unix time at which the first of the open breakers opened, or 0 if none is open."""
    times = [datetime.fromisoformat(breaker.opened_at).timestamp() for breaker in breakers if breaker.is_open]
    return min(times, default=0)


def _build_alert_context(integration: Integration, selected: EnvironmentStatus | None) -> dict[str, Any]:
    """Return the firing alerts, and the release that one in the shown environment followed."""
    firing = Alert.objects.firing().filter(integration=integration).select_related("environment", "integration")
    alerts = shorten(firing.of_environment(selected.environment if selected else None), MAX_ALERTS, "alerts")
    own_alerts = [alert for alert in alerts if selected and alert.environment_id == selected.environment.pk]
    alert = own_alerts[-1] if own_alerts else None
    readings = subject.get_health(integration).readings
    suspicion = safeguard.find_suspicion(alert) if alert else None
    return {
        "alerts": [alert for alert in alerts if not alert.is_explained_by(readings)],
        "suspicion": suspicion,
        "suspicion_minutes": suspicion.count_minutes_until(alert) if suspicion and alert else 0,
    }


def _may_release(integration: Integration, by: Person) -> bool:
    """Whether this user may release the version in force. Only approved versions can be released."""
    may_be_served = integration.in_force is not None and integration.state != Integration.State.RETIRED
    return may_be_served and permissions.may_release(by)


def _list_overrides_to_review(integration: Integration) -> list[Override]:
    """Return the ended overrides that wait for a review.

    Leave out environments that are still overridden, where "ended" would mislead: adding values ends an override.
    """
    overrides = Override.objects.filter(integration=integration).select_related("environment")
    return list(overrides.to_review().exclude(environment__in=overrides.running().values("environment")))
