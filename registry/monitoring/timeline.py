"""What happened to an integration in operation: releases with overrides, alerts, failed checks and redrives."""

import heapq
from collections.abc import Iterator
from dataclasses import dataclass
from datetime import datetime
from operator import attrgetter
from typing import Any

from registry.models import Alert, Environment, Integration, RedriveJob, Release, SyntheticCheckOutage
from registry.support.shortening import shorten, widen


@dataclass(frozen=True, slots=True)
class TimelineEntry:
    """Something that happened. `row` is the release, alert, outage or redrive."""

    at: datetime
    kind: str
    environment: Environment | None
    row: Any


def list_latest(
    integration: Integration | int,
    *,
    environment: Environment | None = None,
    since: datetime | None = None,
    until: datetime | None = None,
    limit: int = 20,
) -> list[TimelineEntry]:
    """Return the last moments, newest first, with one query for each kind."""
    releases = Release.objects.filter(integration=integration).with_actor()
    releases = releases.select_related("revision", "released_by", "environment", "rollout__revision")
    releases = releases.defer("body", "revision__document", "rollout__revision__document")
    outages = SyntheticCheckOutage.objects.filter(synthetic_check__integration=integration)
    alerts = Alert.objects.filter(integration=integration).select_related("environment")
    redrives = RedriveJob.objects.filter(source__integration=integration, started_at__isnull=False)
    queries: tuple[tuple[str, str, str, Any], ...] = (
        ("release", "released_at", "environment", releases),
        ("alert", "started_at", "environment", alerts),
        (
            "outage",
            "started_at",
            "synthetic_check__environment",
            outages.select_related("synthetic_check__environment"),
        ),
        (
            "redrive",
            "started_at",
            "source__broker__environment",
            redrives.select_related("source__broker__environment", "requested_by"),
        ),
    )

    def iter_entries(kind: str, time_field: str, environment_field: str, rows: Any) -> Iterator[TimelineEntry]:
        filters: dict[str, Any] = {
            f"{time_field}__gt": since,
            f"{time_field}__lte": until,
            environment_field: environment,
        }
        rows = rows.filter(**{name: value for name, value in filters.items() if value is not None})
        for row in rows.order_by(f"-{time_field}", "-pk")[: widen(limit) + 1]:
            yield TimelineEntry(
                getattr(row, time_field), kind, attrgetter(environment_field.replace("__", "."))(row), row
            )

    merged = heapq.merge(*(iter_entries(*query) for query in queries), key=lambda entry: entry.at, reverse=True)
    return shorten(list(merged), limit, "events")
