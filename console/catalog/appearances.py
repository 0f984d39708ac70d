"""Where a system that no live record names may still be in use."""

from datetime import datetime, timedelta
from functools import cache
from typing import Any

from django.contrib.postgres.expressions import ArraySubquery
from django.db.models import CharField, Exists, OuterRef, Q, Value
from django.utils import timezone

from registry.authoring.lifecycle import RECENT_USE_WINDOW
from registry.catalog import map_rows, mentions
from registry.catalog.map_rows import MapFilters
from registry.models import (
    IndexedContract,
    IndexedSystem,
    InstanceReport,
    Integration,
    LivePeriod,
    Release,
    System,
    Token,
)
from registry.models.monitoring import measurements
from registry.models.sql import ExistsForRow, Sql
from registry.support.shortening import shorten

MAX_LISTED = 100
RECENT_FETCH_WINDOW = timedelta(days=8)
"""Long enough for a weekly job."""
_INHERITED_URL = """
    SELECT min(rtrim(served ->> 'url', '/'))
    FROM jsonb_path_query({}, '$.contracts[*].base_urls[*]') served, registry_revision earlier,
        jsonb_path_query(earlier.document, '$.contracts[*]') contract,
        jsonb_path_query(contract, '$.base_urls[*]') former
    WHERE served ->> 'environment' = {} AND earlier.integration_id = {} AND earlier.id < {}
        AND contract ->> 'provider' = {} AND rtrim(served ->> 'url', '/') = rtrim(former ->> 'url', '/')"""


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
    called = retired.annotate(callers=ArraySubquery(callers.order_by().union(measured.order_by()).order_by()))
    return shorten(called.exclude(callers=[]).only("slug", "name"), MAX_LISTED, "retired integrations")


def find_last_fetch(system_slug: str) -> datetime | None:
    """Return when the system last asked for settings, if that was lately. A service that only polls reports nothing."""
    tokens = Token.objects.filter(Token.is_valid_now(), system__slug=system_slug)
    recent = tokens.filter(last_used_at__gte=timezone.now() - RECENT_FETCH_WINDOW)
    return recent.order_by("last_used_at").values_list("last_used_at", flat=True).last()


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
    return shorten(rows.order_by(*columns).values_list(*columns, named=True).distinct(), MAX_LISTED, "live URLs")


def describe_doubts(system_slug: str, filters: MapFilters) -> dict[str, Any]:
    """Return the records that may depend on the system, but don't say so in a field.

    "stopped" has the integrations in which it runs a saga or a step, or writes a topic. A "sideless" record names it as
    a party, but names no provider.
    """
    system = System.objects.filter(slug=system_slug).first()
    files = IndexedContract.objects.not_retired().filter(filters.is_in_environment(), protocol="file", written_by="")
    files = files.filter(Q(consumer_slug=system_slug) | Q(through_slug=system_slug))
    integrations = Integration.objects.filter(pk__in=files.values("revision__integration")).only("slug", "name")
    involvements = IndexedSystem.objects.running().filter(filters.is_in_environment(), system=system_slug)
    duties = involvements.filter(role__in=("orchestrator", "step", "writer"))
    stopped = Integration.objects.filter(pk__in=duties.values("revision__integration")).values_list("name", flat=True)
    # A page only asks for the first two if it has found no system that depends on this one.
    return {
        "stopped": cache(lambda: shorten(stopped.order_by("name"), mentions.MAX_LISTED, "sagas and topics")),
        "unmatched_names": cache(lambda: mentions.list_unmatched_names(filters, with_groups=False)),
        "mentions": mentions.list_mentions(system, filters) if system else [],
        "sideless": map_rows.list_sideless_integrations(system_slug, filters),
        "undirected_files": shorten(integrations.order_by("name"), mentions.MAX_LISTED, "files without a writer"),
    }
