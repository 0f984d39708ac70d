"""Finds the instances that don't run what is served, or that fell silent. Read-only."""

from dataclasses import dataclass
from datetime import datetime
from typing import Any

from django.db.models import Exists, F, Max, OuterRef, Q, Subquery
from django.utils import timezone

from registry.delivery import uptake
from registry.models import InstanceReport, Release
from registry.models.live.instances import HAS_ENDED, SILENT_AFTER
from registry.services.live import board

PLACE_FIELDS = ("integration__name", "integration__slug", "environment__name", "environment__slug")
_GROUP_FIELDS = ("integration_id", "environment_id", "environment__is_production", *PLACE_FIELDS)
_WORST_FIRST = ("-environment__is_production", "-integration__criticality_rank", "integration__name")


@dataclass(frozen=True, slots=True)
class Lag:
    """The instances of an integration in one environment, of which some don't run what is served."""

    place: Any
    uptake: board.Uptake
    since: datetime


def _match_places(places: list[Any]) -> Q:
    conditions = (Q(integration=place.integration_id, environment=place.environment_id) for place in places)
    return Q(*conditions, _connector=Q.OR)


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
    """Return the places where instances reported in the last day, but none does now. `last_at` is the last report.

    It is no problem if the last instance ended normally, or was a short script. Older SDKs don't say when they end.
    """
    is_service = ~HAS_ENDED & Q(instance__started_at__lt=F("reported_at") - SILENT_AFTER)
    places: Any = InstanceReport.objects.values(*_GROUP_FIELDS).annotate(last_at=Max("reported_at"))
    places = places.alias(service_at=Max("reported_at", filter=is_service)).filter(service_at=F("last_at"))
    silent = places.filter(last_at__lt=timezone.now() - SILENT_AFTER).order_by(*_WORST_FIRST)
    return list(silent.values_list(*PLACE_FIELDS, "last_at", named=True)[:limit])
