"""The integrations in which a system or a team appears: live, planned, or retired and still called."""

from dataclasses import dataclass
from typing import Any

from django.contrib.postgres.expressions import ArraySubquery
from django.db.models import CharField, Exists, OuterRef, Value
from django.utils import timezone

from console.integration import status
from registry.models import IndexedContract, IndexedParty, InstanceReport, Integration, LivePeriod, Release
from registry.models.authoring.integration_columns import select_overview_value, select_party_systems
from registry.models.live_periods import is_live
from registry.models.monitoring import measurements
from registry.models.sql import ExistsForRow, Sql
from registry.services.authoring.lifecycle import RECENT_USE_WINDOW

MAX_LISTED = 100
MAX_PARTIES = 1_000
_INHERITED_URL = """
    SELECT min(rtrim(served ->> 'url', '/'))
    FROM jsonb_path_query({}, '$.contracts[*].base_urls[*]') served, registry_revision earlier,
        jsonb_path_query(earlier.document, '$.contracts[*]') contract,
        jsonb_path_query(contract, '$.base_urls[*]') former
    WHERE served ->> 'environment' = {} AND earlier.integration_id = {} AND earlier.id < {}
        AND contract ->> 'provider' = {} AND rtrim(served ->> 'url', '/') = rtrim(former ->> 'url', '/')"""


@dataclass(frozen=True, slots=True)
class Appearance:
    integration: Integration
    versions: list[Any]
    """The oldest first."""


def list_appearances(**party: str) -> tuple[list[Appearance], list[Appearance]]:
    """Return the integrations in which such a party is live, and those in which it is only planned."""
    rows = IndexedParty.objects.filter(**party).not_retired().with_live_in()
    rows = rows.annotate(
        party_systems=select_party_systems("revision"), criticality=select_overview_value("revision", "criticality")
    )
    rows = rows.order_by(is_live().desc(), "revision__integration__name", "revision__number")
    columns = ("revision__integration", "revision__major", "revision__minor", "live_in", "party_systems", "criticality")
    live: dict[int, list[Any]] = {}
    planned: dict[int, list[Any]] = {}
    for version in rows.values_list(*columns, named=True)[:MAX_PARTIES]:
        key = version.revision__integration
        if version.live_in and version not in live.get(key, ()):
            live.setdefault(key, []).append(version)
        elif key not in live:
            planned[key] = [version]
    live_keys, planned_keys = list(live)[:MAX_LISTED], list(planned)[:MAX_LISTED]
    integrations = status.annotate(Integration.objects.defer("search_text"))
    # The review of a newer version isn't the status of a live one.
    integrations = integrations.annotate(current_state=Value("")).in_bulk(live_keys + planned_keys)
    return (
        [Appearance(integrations[key], live[key]) for key in live_keys],
        [Appearance(integrations[key], planned[key]) for key in planned_keys if key in integrations],
    )


def list_still_called(system_slug: str) -> list[Integration]:
    """Return the system's retired integrations that instances or telemetry have reported in the last hour."""
    since = timezone.now() - RECENT_USE_WINDOW
    own = {"integration": OuterRef("pk")}
    callers = InstanceReport.objects.filter(**own, reported_at__gte=since).values("instance__system__slug")
    measured = measurements.select_called_since(OuterRef("pk"), since).values("consumer")
    newer = Release.objects.filter(
        integration=OuterRef("integration"), environment=OuterRef("environment"), number__gt=OuterRef("number")
    )
    last_releases = Release.objects.filter(~Exists(newer), revision__indexed_parties__system_slug=system_slug)
    retired = Integration.objects.filter(state=Integration.State.RETIRED, pk__in=last_releases.values("integration"))
    called = retired.annotate(callers=ArraySubquery(callers.order_by().union(measured.order_by())))
    return list(called.exclude(callers=[]).only("slug", "name")[:MAX_LISTED])


def list_inherited_urls(system_slug: str, environment: str = "") -> list[Any]:
    """Return where another provider has replaced the system, but its URL is still served. By default, in production."""
    provided = IndexedContract.objects.filter(provider_slug=system_slug)
    periods = LivePeriod.objects.now(environment).filter(integration__in=provided.values("revision__integration"))
    periods = periods.exclude(ExistsForRow(provided.filter(revision=OuterRef("revision"))))
    if not environment:
        periods = periods.filter(environment__is_production=True)
    arguments = ("revision__document", "environment__slug", "integration", "revision", Value(system_slug))
    rows = periods.annotate(url=Sql(_INHERITED_URL, *arguments, output_field=CharField())).filter(url__isnull=False)
    columns = ("integration__name", "integration__slug", "environment__name", "url")
    return list(rows.order_by(*columns).values_list(*columns, named=True).distinct()[:MAX_LISTED])
