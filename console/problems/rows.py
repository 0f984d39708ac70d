"""Turns each kind of problem into rows."""

from collections import defaultdict
from collections.abc import Container, Iterable, Iterator
from typing import Any

from django.urls import reverse

from console.problems import outage_cards
from console.templatetags.formatting import describe_alert_state, describe_instances
from registry.design.quantities.plurals import join_words
from registry.design.record.pointers import get_section
from registry.design.rules import RULES
from registry.inbox.action_rows import DISCUSSION, DUE, LATE, NEWS, NOW, ActionRow
from registry.models import Alert, DeadLetterSource, Observation, SurveyFinding
from registry.services.authoring import older_versions
from registry.services.live import lagging_instances
from registry.services.monitoring.outages import Caller
from registry.telemetry.current import Doubt

URGENT_SEVERITIES = ("critical", "high")


def _build_url(page: str, place: Any) -> str:
    return reverse(page, args=[place.integration__slug], query={"environment": place.environment__slug})


def describe_doubts(callers: Iterable[Caller]) -> Iterator[ActionRow]:
    """One row for each consumer and reason. A telemetry server that isn't read has its own notice."""
    groups = defaultdict(list)
    for caller in callers:
        reading = caller.reading
        if not reading.is_failing and reading.doubt not in (Doubt.SAMPLED, Doubt.UNREAD):
            groups[caller.consumer.slug, caller.environment.pk, reading.doubt].append(caller)
    for group in groups.values():
        first = group[0]
        providers = join_words(sorted({caller.provider.name for caller in group}))
        yield ActionRow(
            DUE,
            first.reading.ends_at if first.reading.ends_s else None,
            "last seen",
            "dashed",
            f"Status unknown: calls from {first.consumer.name}",
            first.environment.name,
            f"{first.reading.reason} It calls {providers}.",
            outage_cards.build_url("integration", first),
            "Show",
        )


def describe_alerts(alerts: Iterable[Alert], outlived: Container[Alert] = ()) -> Iterator[ActionRow]:
    for alert in alerts:
        environment = alert.environment
        is_urgent = alert.severity in URGENT_SEVERITIES and (environment is None or environment.is_production)
        query = {"environment": environment.slug} if environment else None
        yield ActionRow(
            NOW if is_urgent and alert not in outlived and not alert.is_silenced else DUE,
            alert.started_at,
            "began",
            "bell",
            f"{alert.name}: {alert.integration.name}",
            environment.name if environment else "",
            ". ".join(filter(None, (alert.severity.capitalize(), alert.summary, describe_alert_state(alert)))),
            reverse("integration-alerts", args=[alert.integration.slug], query=query),
            "Investigate",
        )


def describe_unread_sources(sources: Iterable[DeadLetterSource]) -> Iterator[ActionRow]:
    for source in sources:
        yield ActionRow(
            NOW if source.broker.environment.is_production else LATE,
            source.read_through_at,
            "last read",
            "error",
            f"Dead letters can't be read: {source.place}",
            source.broker.environment.name,
            source.trouble,
            reverse("source", args=[source.pk]),
            "Investigate",
            integration_slug=source.integration.slug if source.integration else "",
            team_slug=source.team.slug if source.team else "",
        )


def describe_lags(lags: Iterable[lagging_instances.Lag]) -> Iterator[ActionRow]:
    for lag in lags:
        yield ActionRow(
            DUE,
            lag.since,
            "live",
            "past",
            f"Instances lag: {lag.place.integration__name}",
            lag.place.environment__name,
            ", ".join(describe_instances(state, count) for state, count in lag.uptake.in_order),
            _build_url("live", lag.place),
            "Show",
        )


def describe_silent_places(places: Iterable[Any]) -> Iterator[ActionRow]:
    for place in places:
        yield ActionRow(
            DISCUSSION,
            place.last_at,
            "last report",
            "dashed",
            f"No instance reports: {place.integration__name}",
            place.environment__name,
            "It isn't known which settings they use.",
            _build_url("live", place),
            "Show",
        )


def describe_differences(entries: Iterable[Any], *, may_edit: bool) -> Iterator[ActionRow]:
    """`entries` are observations with `has_other_traffic`."""
    for entry in entries:
        slug = entry.integration.slug
        text = f"Designed: {entry.designed}. Observed: {entry.observed.rstrip('.')}."
        if entry.evidence:
            text += f" Evidence: {entry.evidence.rstrip('.')}."
        if entry.kind in ("load", "retired") and entry.calls_per_minute:
            text += " Rates are five-minute averages."
        action: dict[str, Any] = {"action": "Show"}
        if entry.state == Observation.State.SILENT and entry.has_other_traffic:
            text += " The integration has other calls."
        elif may_edit and entry.fix:
            action = {
                "action": "Propose a fix",
                "action_url": reverse("observation-fix", args=[entry.pk]),
                "posts": ("fix", ""),
            }
        elif may_edit and entry.state == Observation.State.SILENT:
            step = "retire" if entry.integration.state == "deprecated" else "deprecate"
            action = {"action": f"{step.capitalize()}…", "action_url": reverse(step, args=[slug])}
        yield ActionRow(
            DISCUSSION,
            entry.started_at,
            "first seen",
            "half",
            f"{entry.title}: {entry.integration.name}",
            f"{entry.subject} in {entry.environment.name}",
            text,
            reverse("observed-calls", query=entry.query)
            if entry.consumer
            else reverse("integration", args=[slug], query={"show": "observed"}, fragment="observed"),
            integration_slug=slug,
            **action,
        )


def describe_undesigned(entries: Iterable[Observation], *, names: dict[str, str]) -> Iterator[ActionRow]:
    """`names` are the names of the systems by slug."""
    for entry in entries:
        consumer, provider = (names.get(side, side) for side in (entry.consumer, entry.provider))
        yield ActionRow(
            NEWS,
            entry.started_at,
            "first seen",
            "dashed",
            f"{'Design not in force yet' if entry.draft_slug else 'No design'}: {consumer} → {provider}",
            entry.environment.name,
            f"{entry.calls_per_minute:,.0f} calls a minute. {entry.observed}",
            reverse("problems", query={"source": "undesigned"}),
            "Show" if entry.draft_slug else "Decide",
            system_slugs=frozenset((entry.consumer, entry.provider)),
        )


def describe_findings(findings: Iterable[SurveyFinding], *, names_rule: bool) -> Iterator[ActionRow]:
    for finding in findings:
        title = RULES[finding.code].title if finding.code in RULES else finding.code
        query = {"revision": finding.version}
        message, *older = finding.message.split(f" {older_versions.LEAD_IN} ")
        yield ActionRow(
            NEWS if finding.severity == "hint" else DISCUSSION,
            None,
            "",
            finding.severity,
            f"{title}: {finding.integration.name}" if names_rule else finding.integration.name,
            finding.severity,
            f"{message} {finding.fix}",
            reverse("design", args=[finding.integration.slug], query=query, fragment=get_section(finding.path)),
            "Show",
            finding=finding,
            aside=" ".join(older),
        )
