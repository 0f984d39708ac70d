"""Finds the calls of instances that fetch settings but count no calls, so that rollouts can be judged."""

import re
from collections import defaultdict
from collections.abc import Mapping
from dataclasses import dataclass
from datetime import datetime

from django.db.models import F

from registry.models import InstanceReport, Measurement, Rollout, TelemetryServer
from registry.models.releases.instances import SILENT_AFTER
from registry.monitoring.promql import Client, QueryError
from registry.telemetry.instrumentation import INSTANCE_LABELS, Measure, Source
from registry.telemetry.outcomes import FAILURES
from registry.telemetry.readings import SourceReading

WINDOW = "2m"
"""Shorter than that of summaries, because calls from before the rollout hide a difference."""
_PROCESS_SUFFIX = re.compile(r"-\d+-[0-9a-f]{6}$")
"""What the SDKs add to the host name."""
_PORT = re.compile(r":\d+$")


@dataclass(slots=True)
class InstanceCalls:
    """Rates per second."""

    report: InstanceReport
    calls: float = 0
    errors: float = 0
    declined: float = 0
    """The calls that neither failed nor succeeded."""


def fetch_calls(
    client: Client, server: TelemetryServer, sources: Mapping[str, Source], now: datetime
) -> list[InstanceCalls]:
    """Return the calls of each instance that a label names, with two queries for each source that is needed."""
    reports = InstanceReport.objects.filter(environment=server.environment_id, reported_at__gte=now - SILENT_AFTER)
    measurements = Measurement.objects.filter(
        environment=server.environment_id, integration__in=reports.values("integration")
    )
    measurements = measurements.exclude(integration__in=reports.counting_calls(now).values("integration"))
    integrations: dict[str, dict[tuple[str, str], int]] = defaultdict(dict)
    for parts, integration_id in measurements.values_list("counted_parts", "integration"):
        for name in parts.keys() & sources.keys():
            integrations[name] |= {(selector[1], selector[3]): integration_id for selector in parts[name]}
    if not integrations:
        return []
    by_host: dict[tuple[int, str], list[InstanceCalls]] = defaultdict(list)
    for report in reports.filter(integration__in=measurements.values("integration")).select_related("instance"):
        by_host[report.integration_id, _PROCESS_SUFFIX.sub("", report.instance.name)].append(InstanceCalls(report))
    # Several processes of one host share their series, and may have different versions.
    unique = {key: instances[0] for key, instances in by_host.items() if len(instances) == 1}
    try:
        for name, integration_ids in integrations.items():
            _add_rates(client, sources[name], "calls", integration_ids, unique)
            _add_rates(client, sources[name], "errors", integration_ids, unique)
    except QueryError:
        return []  # A rollout without calls is rolled back, and none can start.
    return [instance for instance in unique.values() if instance.calls]


def _add_rates(
    client: Client,
    source: Source,
    measure: Measure,
    integration_ids: Mapping[tuple[str, str], int],
    instances: Mapping[tuple[int, str], InstanceCalls],
) -> None:
    reading = SourceReading(source.client_labels, source.server_labels)
    for labels, rate in client.query(source.build_query(measure, WINDOW, *INSTANCE_LABELS, *source.outcomes.labels)):
        outcome, _ = source.outcomes.classify(labels)
        if outcome == "unknown":
            continue
        integration_id = integration_ids.get(reading.find_names(labels), 0)
        keys = ((integration_id, _PORT.sub("", labels.get(label, ""))) for label in INSTANCE_LABELS)
        instance = next((instances[key] for key in keys if key in instances), None)
        if instance and 0 <= rate < float("inf"):
            setattr(instance, measure, getattr(instance, measure) + rate)
            if measure == "calls" and outcome not in ("good", *FAILURES):
                instance.declined += rate


def store_calls(instances: list[InstanceCalls], environment_id: int, seconds: float, now: datetime) -> None:
    if not instances:
        return
    InstanceReport.objects.filter(pk__in=[instance.report.pk for instance in instances]).update(observed_at=now)
    rollouts = Rollout.objects.running().filter(environment=environment_id).exclude(source="")
    for rollout in rollouts.with_related().without_documents():
        counted_s = min(seconds, max((now - rollout.started_at).total_seconds(), 0))
        counts: dict[str, float] = defaultdict(float)
        for instance in instances:
            report = instance.report
            if report.integration_id == rollout.integration_id and report.release_number == rollout.release.number:
                group = "new" if report.content_hash == rollout.revision.content_hash else "old"
                counts[f"{group}_calls"] += instance.calls * counted_s
                counts[f"{group}_errors"] += instance.errors * counted_s
                counts[f"{group}_declined"] += instance.declined * counted_s
        if counts:
            rollouts.filter(pk=rollout.pk).update(
                **{column: F(column) + round(count) for column, count in counts.items()}
            )
