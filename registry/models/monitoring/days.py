"""The calls that SDKs reported for each contract in the last week."""

import math
from collections.abc import Collection
from dataclasses import fields
from datetime import UTC, date, datetime, timedelta
from itertools import pairwise
from typing import Any

from django.db.models import Exists, F, Max, OuterRef, Sum, Value
from django.utils import timezone

from registry.delivery.reports import LATENCY_BUCKETS_MS
from registry.telemetry.counted_calls import CountedCalls
from registry.telemetry.summary import Buckets

from ..authoring.integrations import Integration
from ..catalog import Environment, System
from ..releases.instances import InstanceReport
from .traffic import DayOfCalls, TrafficDay, UnservedDay

KEPT_DAYS = 7
BUCKET_LIMITS = tuple(pairwise((0, *LATENCY_BUCKETS_MS, math.inf)))
_ENVIRONMENT_FIELDS = ("slug", "name", "is_production", "position")
_DAY_FIELDS = [field.name for field in DayOfCalls._meta.fields]
_COPIED_FIELDS = {field.name for field in fields(CountedCalls)}.intersection(_DAY_FIELDS) - {"environment"}
_COLUMNS = (*_DAY_FIELDS, *(f"environment__{name}" for name in _ENVIRONMENT_FIELDS), "system_slug")


def find_first_day(now: datetime) -> date:
    """Whole days are kept, so the period is a week to within half a day."""
    return (now.astimezone(UTC) - timedelta(days=KEPT_DAYS, hours=-12)).date()


def load(integration: Integration, systems: Collection[str]) -> list[CountedCalls]:
    """Return each day of the integration's calls, also of those that these systems made without settings. One query."""
    now = timezone.now()
    served = TrafficDay.objects.filter(integration=integration).annotate(system_slug=Value(""))
    unserved = UnservedDay.objects.filter(integration_name=integration.slug, system__slug__in=systems)
    # Both tables get a column `system_slug`, so that they can be united.
    tables = (served, unserved.annotate(system_slug=F("system__slug")))
    first, second = (rows.filter(day__gte=find_first_day(now)).values(*_COLUMNS) for rows in tables)
    return [_read_day(row, now) for row in first.union(second, all=True).order_by()]


def _read_day(row: dict[str, Any], now: datetime) -> CountedCalls:
    environment = Environment(**{name: row[f"environment__{name}"] for name in _ENVIRONMENT_FIELDS})
    return CountedCalls(
        **{name: row[name] for name in _COPIED_FIELDS},
        environment=environment.slug,
        environment_name=environment.name,
        distance=environment.distance,
        system=row["system_slug"],
        period_s=(now - row["first_minute"]).total_seconds(),
        first_s=row["first_minute"].timestamp(),
        last_s=row["last_minute"].timestamp(),
        successes=_read_buckets(row["success_latency"]),
        failed=_read_buckets(row["failure_latency"]),
        mixed=_read_buckets(row["latency"]),
        busiest_minute=row["busiest_minute_attempts"],
        busiest_day=row["calls"] + row["retries"],
    )


def _read_buckets(counts: list[int]) -> Buckets:
    return {limits: calls for limits, calls in zip(BUCKET_LIMITS, counts, strict=False) if calls}


def list_unserved_names(system: System) -> list[Any]:
    """Return the names under which a system made calls without settings in each environment, the busiest first."""
    rows = UnservedDay.objects.filter(system=system, day__gte=find_first_day(timezone.now()))
    names = rows.values("integration_name", "contract", environment_name=F("environment__name"))
    return list(names.annotate(call_count=Sum("calls"), last_at=Max("last_minute")).order_by("-call_count"))


def list_unserved_contracts(integration: Integration, environment: Environment, *, after: datetime) -> set[str]:
    """Return the contract names under which its reporting systems have called without settings."""
    reports = InstanceReport.objects.filter(
        integration=integration, environment=environment, instance__system=OuterRef("system")
    )
    rows = UnservedDay.objects.filter(integration_name=integration.slug, environment=environment, last_minute__gt=after)
    return set(rows.filter(Exists(reports)).exclude(contract="").values_list("contract", flat=True))


def prune(now: datetime) -> None:
    TrafficDay.objects.filter(day__lt=find_first_day(now)).delete()
    UnservedDay.objects.filter(day__lt=find_first_day(now)).delete()
