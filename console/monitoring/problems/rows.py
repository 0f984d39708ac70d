"""Turns the entries of the lists behind *Problems* into rows.

An `ActionRow` begins with its urgency, a time with its verb, an icon, a title, a detail, a text, a URL and an action. A
stored condition's `step` is a label and a path.
"""

from collections.abc import Iterable, Iterator
from typing import Any

from django.urls import reverse

from registry.design.record.pointers import get_section
from registry.design.rules import RULES
from registry.inbox.action_rows import DISCUSSION, LATE, NEWS, NOW, ActionRow
from registry.models import Alert, Observation, StoredCondition, SurveyFinding


def describe_alerts(alerts: Iterable[Alert]) -> Iterator[ActionRow]:
    for alert in alerts:
        environment = alert.environment
        query = {"environment": environment.slug} if environment else None
        yield ActionRow(
            NOW if alert.is_urgent else LATE,
            alert.started_at,
            "began",
            "bell",
            f"{alert.title}: {alert.integration.name}",
            environment.name if environment else "",
            " · ".join(filter(None, (alert.severity.capitalize(), alert.describe()))),
            reverse("integration-alerts", args=[alert.integration.slug], query=query),
            "Investigate",
        )


def describe_missing_set_up(conditions: Iterable[StoredCondition]) -> Iterator[ActionRow]:
    for condition in conditions:
        names = condition.integration.name, condition.environment.name
        yield ActionRow(NEWS, None, "", "outline", *names, f"{condition.title}.", condition.step[1], "Set up")


def describe_missed_levels(conditions: Iterable[StoredCondition]) -> Iterator[ActionRow]:
    for condition in conditions:
        names = condition.integration.name, condition.environment.name
        yield ActionRow(
            NEWS, None, "", "half", *names, f"{condition.title}. {condition.detail}", condition.step[1], "Show"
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
            **action,
        )


def describe_findings(findings: Iterable[SurveyFinding], *, names_rule: bool) -> Iterator[ActionRow]:
    for finding in findings:
        title = RULES[finding.code].title if finding.code in RULES else finding.code
        query = {"revision": finding.version}
        yield ActionRow(
            NEWS if finding.severity == "hint" else DISCUSSION,
            None,
            "",
            finding.severity,
            f"{title}: {finding.integration.name}" if names_rule else finding.integration.name,
            finding.severity,
            f"{finding.message} {finding.fix}",
            reverse("design", args=[finding.integration.slug], query=query, fragment=get_section(finding.path)),
            "Show",
            finding=finding,
        )
