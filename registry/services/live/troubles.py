"""Finds the integrations that fail now, and the instances that don't run what is served. Read-only.

The queries start from the last minutes' samples and from the reports, so they don't depend on the number of
integrations.
"""

from collections import defaultdict
from dataclasses import dataclass
from datetime import datetime
from typing import Any

from django.db.models import Count, Exists, F, Max, Min, OuterRef, Q, QuerySet, Subquery
from django.utils import timezone

from registry.delivery import uptake
from registry.models import HealthPoint, InstanceReport, Release
from registry.models.live.instances import SILENT_AFTER
from registry.models.monitoring.health import CURRENT_WITHIN, FAILING_PERCENT, WINDOW, Health, Sample
from registry.services.live import board

PLACE_FIELDS = ("integration__name", "integration__slug", "environment__name", "environment__slug")
_GROUP_FIELDS = ("integration_id", "environment_id", "environment__is_production", *PLACE_FIELDS)
_WORST_FIRST = ("-environment__is_production", "-integration__criticality_rank", "integration__name")


@dataclass(frozen=True, slots=True)
class Outage:
    """An integration with open breakers or many errors in one environment."""

    place: Any
    """A row with `PLACE_FIELDS` and `environment__is_production`."""
    health: Health
    since: datetime
    is_start_known: bool
    """False if the history doesn't go back to a minute without it."""


@dataclass(frozen=True, slots=True)
class Lag:
    """The instances of an integration in one environment, of which some don't run what is served."""

    place: Any
    uptake: board.Uptake
    since: datetime


def list_outages(*, limit: int, only_production: bool = False) -> list[Outage]:
    """Return the outages, those of production and of critical integrations first."""
    now = timezone.now()
    points = HealthPoint.objects.filter(step_seconds=60)
    recent = points.filter(starts_at__gte=now - WINDOW)
    if only_production:
        recent = recent.filter(environment__is_production=True)
    places: Any = recent.values_list(*_GROUP_FIELDS, named=True).alias(
        breakers=Max("open_breakers", filter=Q(sampled_at__gte=now - CURRENT_WITHIN)),
        new_calls=Max("calls") - Min("calls"),
        new_failures=Max("failed") - Min("failed"),
        source_count=Count("source", distinct=True, filter=Q(calls__isnull=False)),
    )
    places = places.annotate(newest=Max("sampled_at")).filter(newest__gte=now - CURRENT_WITHIN)
    has_errors = Q(new_calls__gt=0, new_failures__gte=F("new_calls") * (FAILING_PERCENT / 100))
    # The totals of two sources say nothing until they are taken apart.
    suspects = list(places.filter(Q(breakers__gt=0) | has_errors | Q(source_count__gt=1)).order_by(*_WORST_FIRST))
    outages: list[Outage] = []
    while suspects and len(outages) < limit:
        batch, suspects = suspects[:limit], suspects[limit:]
        history = _load_samples(points.filter(_match_places(batch)))
        candidates = (_find_outage(place, history[place.integration_id, place.environment_id]) for place in batch)
        outages += filter(None, candidates)
    return outages[:limit]


def _match_places(places: list[Any]) -> Q:
    conditions = (Q(integration=place.integration_id, environment=place.environment_id) for place in places)
    return Q(*conditions, _connector=Q.OR)


def _load_samples(
    points: QuerySet[HealthPoint],
) -> dict[board.IntegrationEnvironmentKey, list[tuple[datetime, Sample]]]:
    """Return the samples of each place with the start of their minute, the oldest first."""
    history = defaultdict(list)
    columns = ("integration", "starts_at", "environment", "sampled_at", "calls", "failed", "open_breakers", "source")
    rows = points.order_by("starts_at").values_list(*columns)
    for integration, minute, environment, sampled_at, calls, failed, breakers, source in rows:
        sample = Sample(environment, int(sampled_at.timestamp()), calls, failed, breakers, None, bool(source))
        history[integration, environment].append((minute, sample))
    return history


def _find_outage(place: Any, history: list[tuple[datetime, Sample]]) -> Outage | None:
    window_start = timezone.now() - WINDOW
    health = Health.add_up(sample for minute, sample in history if minute >= window_start)
    if not health.failure:
        return None
    since = None
    samples = [sample for _, sample in history]
    for index in reversed(range(len(samples))):
        minute = Health()
        minute.add(samples[max(index - 1, 0) : index + 1])
        if minute.failure:
            since = history[index][0]
        elif since and index and samples[index].is_from_telemetry == samples[index - 1].is_from_telemetry:
            return Outage(place, health, since, is_start_known=True)
    return Outage(place, health, since or history[-1][0], is_start_known=False)


def list_lags(*, limit: int) -> list[Lag]:
    """Return the places where an instance refused its settings, has others, or is behind for too long."""
    now = timezone.now()
    releases = Release.objects.filter(integration=OuterRef("integration"), environment=OuterRef("environment"))
    reported = releases.filter(number=OuterRef("release_number"))
    has_hash = Q(content_hash=OuterRef("content_hash")) | Q(sha256=OuterRef("content_hash"))
    reports: Any = InstanceReport.objects.filter(reported_at__gte=now - SILENT_AFTER).alias(
        newest=Subquery(releases.order_by("-number").values("number")[:1])
    )
    has_other_content = ~Q(content_hash="") & ~Exists(reported.filter(has_hash))
    suspects = reports.filter(~Q(release_number=F("newest")) | Q(release_number=None) | has_other_content)
    places = suspects.values_list(*_GROUP_FIELDS, "integration__criticality_rank", named=True).distinct()
    places = list(places.order_by(*_WORST_FIRST)[:limit])
    if not places:
        return []
    in_force = Release.objects.filter(_match_places(places)).defer("body").in_force()
    served = {(release.integration_id, release.environment_id): release for release in in_force}
    uptakes = board.count_uptake(served.values())
    lags = []
    for place in places:
        key = (place.integration_id, place.environment_id)
        if key in uptakes and key in served and _is_lagging(uptakes[key], served[key], now):
            lags.append(Lag(place, uptakes[key], served[key].released_at))
    return lags


def _is_lagging(instances: board.Uptake, release: Release, now: datetime) -> bool:
    if instances.counts.get("refused") or instances.counts.get("differs") or instances.counts.get("unknown"):
        return True
    return bool(instances.counts.get("behind")) and now - release.released_at > uptake.GRACE_PERIOD


def list_silent_places(*, limit: int) -> list[Any]:
    """Return the places where instances reported in the last day, but none does now. `last_at` is the last report."""
    places: Any = InstanceReport.objects.values(*_GROUP_FIELDS).annotate(last_at=Max("reported_at"))
    silent = places.filter(last_at__lt=timezone.now() - SILENT_AFTER).order_by(*_WORST_FIRST)
    return list(silent.values_list(*PLACE_FIELDS, "last_at", named=True)[:limit])
