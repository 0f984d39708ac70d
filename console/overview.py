"""The first page of an integration: what it is for, how it is doing, what needs attention, and who to call."""

from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

from django.http import HttpResponse
from django.shortcuts import render
from django.urls import reverse
from django.utils import timezone
from django.utils.safestring import mark_safe

from console import history_charts, subject
from console.current_user import get_user
from console.document import page as document
from console.document.pickers import load_names
from console.monitoring import monitoring
from console.requests import PageRequest
from registry.delivery.overrides import narrow_to_environment
from registry.design.quantities.plurals import format_count
from registry.design.record import DesignRecord
from registry.formats.exporters.topology import LiveState, render_topology_svg
from registry.models import Alert, DeadLetterSource, Environment, Integration, Observation, Revision
from registry.services.live import board
from registry.services.live.board import Breaker
from registry.services.monitoring import waiting_letters
from registry.services.observations.estimates import load_estimates

MAX_ALERTS = 5
MAX_OBSERVATIONS = 200
OPEN_STATES = ("open", "forced_open", "half_open")


@dataclass(frozen=True, slots=True)
class Concern:
    """Something that needs attention, with the page that has the details."""

    level: str
    text: str
    url: str


def overview(request: PageRequest, slug: str) -> HttpResponse:
    """Addresses with a version are those of the document."""
    if "revision" in request.GET:
        return document.document(request, slug)
    integration = subject.find(slug)
    revision = integration.in_force or integration.current
    assert revision is not None
    # Checks and alert rules cost more than the rest. A browser asks for them when they are scrolled to.
    checks = monitoring.build_context(request, integration) if request.GET.get("show") == "checks" else {}
    if request.htmx.target == "monitoring":
        return render(request, "console/monitoring/monitoring.html", checks)
    record = revision.record
    system_names, team_names, owner_names = load_names(record)
    environments = list(Environment.objects.all())
    environment = history_charts.choose_environment(request, environments) if integration.in_force else None
    breakers = board.load_breakers(integration, environment) if environment else {}
    has_sources = vars(integration)["has_sources"]
    letter_counts = waiting_letters.count_by_source(integration, environment) if environment and has_sources else {}
    live_state = LiveState(
        {contract: _summarize_breakers(states) for contract, states in breakers.items()},
        {source.place: count for source, count in letter_counts.items()},
    )
    concerns = [*_list_operating_concerns(integration, environment, breakers, letter_counts)] if environment else []
    live_record = _get_live_record(integration, environment) or record
    observations = _describe_observations(integration, record)
    if count := len(observations["differences"]):
        concerns.append(Concern("warn", f"{format_count(count, 'difference')} from the design", "#observed"))
    context = subject.build_head_context(integration, by=get_user(request), tab="overview") | {
        "record": record,
        "parties": [
            (party, system_names.get(party.system or "", party.system), team_names.get(party.team or "", party.team))
            for party in record.parties
        ],
        "owner_names": owner_names,
        "environment": environment,
        "environments": environments,
        # The exporter escapes its text.
        "topology": mark_safe(render_topology_svg(live_record, live_state, system_names, team_names)),  # noqa: S308
        "concerns": [*concerns, *_list_design_concerns(integration)],
        "has_reports": bool(breakers or vars(integration)["reporting"]),
        **(history_charts.build_context(request, integration, environment, record) if environment else {}),
        **observations,
        **checks,
    }
    return render(request, "console/overview.html", context)


def _get_live_record(integration: Integration, environment: Environment | None) -> DesignRecord | None:
    """Return the record that the environment serves, with its own values."""
    versions = {release["slug"]: release["version"] for release in integration.served}
    if environment is None or environment.slug not in versions:
        return None
    return narrow_to_environment(subject.get_version(integration, versions[environment.slug]).record, environment.slug)


def _describe_observations(integration: Integration, record: DesignRecord) -> dict[str, Any]:
    entries = Observation.objects.current().filter(integration=integration).select_related("environment")
    rows = list(entries.with_other_traffic().order_by("-calls_per_minute", "id")[:MAX_OBSERVATIONS])
    for entry in rows:
        entry.integration = integration
    return {
        "differences": [entry for entry in rows if entry.state != Observation.State.NOT_OBSERVED],
        "gaps": [entry for entry in rows if entry.state == Observation.State.NOT_OBSERVED],
        "is_cut": len(rows) == MAX_OBSERVATIONS,
        "measured_contracts": load_estimates(record),
    }


def _summarize_breakers(breakers: list[Breaker]) -> tuple[int, int]:
    """Return the number of instances whose breaker isn't closed, and the number of all."""
    open_count = sum(breaker.instances for breaker in breakers if breaker.state in OPEN_STATES)
    return open_count, sum(breaker.instances for breaker in breakers)


def _list_operating_concerns(
    integration: Integration,
    environment: Environment,
    breakers: dict[str, list[Breaker]],
    letter_counts: dict[DeadLetterSource, int],
) -> Iterator[Concern]:
    live_url = reverse("live", args=[integration.slug], query={"environment": environment.slug})
    alerts = Alert.objects.firing().filter(integration=integration)
    for name, summary, environment_name in alerts.values_list("name", "summary", "environment__name")[:MAX_ALERTS]:
        place = f" in {environment_name}" if environment_name else ""
        yield Concern("bad", f"Alert{place}: {summary or name}", live_url)
    for contract, states in breakers.items():
        open_count, total = _summarize_breakers(states)
        if open_count:
            text = f"The breaker of {contract} is open in {open_count:,} of {format_count(total, 'instance')}"
            yield Concern("bad", text, live_url)
    if vars(integration)["overridden"]:
        yield Concern("warn", "An override replaces the approved settings", live_url)
    for source, count in letter_counts.items():
        if count:
            text = f"{format_count(count, 'dead letter')} in {source.place}"
            yield Concern("warn", text, reverse("source", args=[source.pk]))


def _list_design_concerns(integration: Integration) -> Iterator[Concern]:
    current = integration.current
    due_on = integration.review_due_on
    if due_on and due_on < timezone.now().date():
        text = f"The design had to be checked by {due_on:%d %B %Y}"
        yield Concern("warn", text, reverse("confirm", args=[integration.slug]))
    if current and current.state == Revision.State.IN_REVIEW:
        yield Concern("note", f"{current.version} waits for signatures", reverse("review", args=[integration.slug]))
    elif current and current.state == Revision.State.DRAFT:
        errors = f" with {format_count(integration.errors, 'error')}" if integration.errors else ""
        yield Concern("note", f"{current.version} is a draft{errors}", reverse("design", args=[integration.slug]))
