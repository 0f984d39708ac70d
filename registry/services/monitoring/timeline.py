"""What happened to an integration in operation: releases with overrides, alerts, failed checks and redrives."""

import heapq
from collections.abc import Iterator
from dataclasses import dataclass
from datetime import datetime
from operator import attrgetter
from typing import Any

from registry.models import Alert, Environment, Integration, RedriveJob, Release, SyntheticCheckOutage


@dataclass(frozen=True, slots=True)
class Moment:
    """Something that happened. `row` is the release, alert, outage or redrive."""

    at: datetime
    kind: str
    environment: Environment | None
    row: Any


def latest(
    integration: Integration | int,
    *,
    environment: Environment | None = None,
    since: datetime | None = None,
    until: datetime | None = None,
    limit: int = 20,
) -> list[Moment]:
    """Return the last moments, newest first, with one query for each kind."""
    releases = Release.objects.filter(integration=integration).with_actor()
    releases = releases.select_related("revision", "released_by", "environment", "rollout__revision")
    releases = releases.defer("body", "revision__document", "rollout__revision__document")
    outages = SyntheticCheckOutage.objects.filter(synthetic_check__integration=integration)
    alerts = Alert.objects.filter(integration=integration).select_related("environment")
    redrives = RedriveJob.objects.filter(source__integration=integration, started_at__isnull=False)
    found: tuple[tuple[str, str, str, Any], ...] = (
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

    def moments(kind: str, time: str, place: str, rows: Any) -> Iterator[Moment]:
        wanted: dict[str, Any] = {f"{time}__gt": since, f"{time}__lte": until, place: environment}
        rows = rows.filter(**{name: value for name, value in wanted.items() if value is not None})
        for row in rows.order_by(f"-{time}", "-pk")[:limit]:
            yield Moment(getattr(row, time), kind, attrgetter(place.replace("__", "."))(row), row)

    merged = heapq.merge(*(moments(*each) for each in found), key=lambda each: each.at, reverse=True)
    return [moment for moment, _ in zip(merged, range(limit), strict=False)]
