"""Checks whether an integration can be retired, and gives the reasons."""

from datetime import timedelta
from typing import Any

from django.utils import timezone

from registry.models import (
    DeadLetterSource,
    IndexedParty,
    InstanceReport,
    Integration,
    Observation,
    Review,
)
from registry.models.monitoring import measurements
from registry.models.monitoring.observations import DETOUR
from registry.monitoring import queue_states
from registry.monitoring.gates.checks import Check, check_requirement
from registry.monitoring.queue_counts import QUEUE
from registry.releases import retiring
from registry.releases.plans import obstacles
from registry.telemetry.instrumentation import LABELS

HOUR = timedelta(hours=1)


def check_retirement(integration: Integration) -> list[Check]:
    """Check whether an integration can be retired."""
    return [
        check_requirement(
            "state", lambda: obstacles.require_not_retired(integration), f"{integration.name} is not retired yet."
        ),
        _check_review(integration),
        _check_use(integration),
        *_check_observed_use(integration),
        _check_open_messages(integration),
    ]


def list_retirement_warnings(integration: Integration) -> list[str]:
    """Say for which consumers the integration is live. That fails no check, because it is live until it is retired."""
    parties: Any = IndexedParty.objects.live().with_live_in()
    consumers = parties.filter(revision__integration=integration, role="consumer")
    rows = consumers.order_by("revision_id", "id").values_list(
        "revision__major", "revision__minor", "system_slug", "live_in"
    )
    warnings = [f"{major}.{minor} is live for {system} in {', '.join(names)}." for major, minor, system, names in rows]
    return warnings + retiring.describe_endings(integration)


def _check_observed_use(integration: Integration) -> list[Check]:
    recent = measurements.select_called_since(integration.pk, timezone.now() - HOUR)
    measurement = recent.select_related("environment").first()
    if measurement is None:
        # A detour is a way that calls may take without being counted, such as through a gateway.
        detours = Observation.objects.unaccepted().filter(integration=integration, kind=DETOUR)
        fix = "Make sure that the integration is unused. Then accept this entry under Observed calls on its overview."
        return [Check("observed_calls", "failed", f"{entry.subject}: {entry.observed}", fix) for entry in detours[:1]]
    text = f"{LABELS[measurement.source]} counted calls in {measurement.environment.name} in the last hour."
    return [Check("observed_calls", "failed", text, "Stop these calls first.")]


def _check_review(integration: Integration) -> Check:
    if Review.objects.open().filter(integration=integration).exists():
        return Check("review", "failed", "A version is in review.", "Withdraw the review first.")
    return Check("review", "passed", "No version is in review.")


def _check_use(integration: Integration) -> Check:
    since = timezone.now() - HOUR
    count = InstanceReport.objects.filter(integration=integration, reported_at__gte=since).count()
    if count:
        text = f"Instances that reported using its settings in the last hour: {count:,}."
        return Check("instances", "failed", text, "Stop using it in these services first.")
    return Check("instances", "not_checked", "No instance reported in the last hour. Not all services report.")


def _check_open_messages(integration: Integration) -> Check:
    sources = DeadLetterSource.objects.active().filter(integration=integration)
    queues = [queue for queue in map(queue_states.parse, sources.values_list(QUEUE, flat=True)) if queue.is_read]
    if not queues:
        return Check("dead_letters", "not_checked", "No dead-letter source is read.")
    if sources.filter(pk__in=[queue.source_id for queue in queues], open_since__isnull=False).exists():
        return Check("dead_letters", "failed", "Some of its dead letters are open.", "Redrive or archive them first.")
    if doubt := next((queue.doubt_text for queue in queues if queue.doubt), ""):
        return Check("dead_letters", "not_checked", f"{doubt}.")
    return Check("dead_letters", "passed", "None of its dead letters are open.")
