"""The served design records, as the files for monitoring tools are written from them. Read-only.

A `Subject` is an integration with the versions that its files are written for.
"""

import hashlib
from collections.abc import Iterable, Iterator
from dataclasses import replace
from datetime import timedelta
from functools import cache
from itertools import groupby
from pathlib import Path
from typing import Any

from django.conf import settings
from django.contrib.postgres.expressions import ArraySubquery
from django.contrib.postgres.fields import ArrayField
from django.db.models import Exists, F, Func, JSONField, OuterRef, Q, Subquery, TextField, Value
from django.db.models.functions import Cast
from django.utils import timezone

from registry import telemetry
from registry.design import alerts
from registry.design.record import SECTIONS, DesignRecord
from registry.design.record.upgrades import upgrade
from registry.models import (
    Environment,
    Integration,
    LivePeriod,
    Measurement,
    Release,
    Revision,
    Rollout,
    TelemetryServer,
)
from registry.monitoring import rendering
from registry.monitoring.rendering import MonitoredEnvironment, Subject
from registry.monitoring.rendering.subject import ObservedCalls, ServedVersion
from registry.monitoring.sources import list_sources
from registry.support import streaming

UNUSED = [name for name in SECTIONS if name not in ("overview", "sla", "parties", "monitoring")]
"""The sections that are not read whole. They are much larger than the others."""
CHUNK = 500
ROUTES_OUTLAST_RULES = timedelta(hours=1)
"""How long a retired integration keeps its routes, so that their receivers hear that its last alerts have ended."""
_COLUMNS = ("integration__slug", "integration__name", "major", "minor", "served_in", "rolled_out_in")
_BREAKERS = """coalesce((
    SELECT jsonb_agg(jsonb_strip_nulls(jsonb_build_object('name', contract -> 'name',
        'provider', contract -> 'provider', 'policy', jsonb_build_object(
        'circuit_breaker', contract #> '{policy,circuit_breaker}', 'environments', contract #> '{policy,environments}'
    ))) ORDER BY position)
    FROM jsonb_array_elements(%(expressions)s -> 'contracts') WITH ORDINALITY AS contracts(contract, position)
), '[]')"""
"""The only part of the contracts that is read."""
_NAMES = ArrayField(TextField())


def compute_fingerprint(slug: str = "", environment: str = "", *, with_retired: bool = False) -> str:
    """Return a hash of everything the files depend on, for one integration or for all. Empty if none is in force."""
    revisions = _select_revisions(slug, with_retired=with_retired)
    rows = list(revisions.values_list(*_COLUMNS, "content_hash"))
    if not rows:
        return ""
    inputs = (
        _hash_generator_code(),
        settings.PUBLIC_URL,
        load_environments(),
        environment,
        rows,
        load_observed(slug, environment),
    )
    return hashlib.sha256(repr(inputs).encode()).hexdigest()


def iter_subjects(slug: str = "", environment: str = "", *, with_retired: bool = False) -> Iterator[Subject]:
    """Yield one integration or all, by slug. `environment` chooses the telemetry server that rules are written for."""
    observed = load_observed(slug, environment)
    for subject in _read_subjects(_select_revisions(slug, with_retired=with_retired)):
        yield replace(subject, observed=tuple(observed.get(subject.slug, ())), requested_environment=environment)


def load_subjects(integration_ids: Iterable[int]) -> dict[str, Subject]:
    """Return these integrations by their slugs, without their telemetry."""
    revisions = _select_revisions().filter(integration__in=integration_ids)
    return {subject.slug: subject for subject in _read_subjects(revisions, is_streamed=False)}


def build_live_subjects(releases: Iterable[Release]) -> dict[int, Subject]:
    """Return what is live with each release, by its integration's key. Unlike `load_subjects`, it reads no record."""
    environments = load_environments()
    subjects = {}
    for release in releases:
        served: tuple[ServedVersion, ...] = ()
        if release.kind == Release.Kind.ROLLOUT:
            canary = release.rollout.revision
            served = (ServedVersion(release.environment.slug, canary.version, canary.record, is_rolled_out=True),)
        names = release.integration.slug, release.integration.name, release.revision.version
        subject = Subject(*names, release.revision.record, environments, "", served=served)
        subjects[release.integration_id] = subject
    return subjects


def iter_alerting_metrics() -> Iterator[tuple[str, str]]:
    """Yield the integration's slug and the name of each served metric that has a condition."""
    for slug, metrics in _select_revisions().values_list("integration__slug", "document__monitoring__metrics"):
        yield from ((slug, metric.get("name") or "") for metric in metrics or () if metric.get("condition"))


def _read_subjects(revisions: Any, *, is_streamed: bool = True) -> Iterator[Subject]:
    environments = load_environments()
    url = settings.PUBLIC_URL.rstrip("/")
    unused = Cast(Value(UNUSED, output_field=_NAMES), _NAMES)
    used = Func("document", unused, template="(%(expressions)s)", arg_joiner=" - ", output_field=JSONField())
    breakers = Func("document", template=_BREAKERS, output_field=JSONField())
    rows = revisions.annotate(used=used, breakers=breakers)
    rows = rows.values_list(*_COLUMNS, "format", "used", "breakers", named=True)
    rows = streaming.iterate(rows, CHUNK) if is_streamed else rows
    for (slug, name), own_rows in groupby(rows, key=lambda row: row[:2]):
        served: list[ServedVersion] = []
        for row in own_rows:
            version = f"{row.major}.{row.minor}"
            document = upgrade(row.used | {"contracts": row.breakers}, stored_format=row.format)
            record = DesignRecord.model_validate(document)
            served += (ServedVersion(place, version, record, place in row.rolled_out_in) for place in row.served_in)
        # The last version is the newest approved one.
        yield Subject(slug, name, version, record, environments, url, served=tuple(served))


def load_observed(slug: str, environment: str) -> dict[str, list[ObservedCalls]]:
    """Return where one server has the calls of integrations: that of the environment, or else that of production.

    Another server has the same names for other calls. Environments that share a server differ by their label filters.
    """
    servers = list(TelemetryServer.objects.select_related("environment"))
    candidates = [server for server in servers if environment in ("", server.environment.slug)]
    chosen = min(candidates, key=lambda server: server.environment.distance, default=None)
    if chosen is None:
        return {}
    sources = {
        server.environment.slug: list_sources(server)
        for server in servers
        if (server.url, server.tenant) == (chosen.url, chosen.tenant)
    }
    measurements = Measurement.objects.filter(environment__slug__in=sources, integration__isnull=False)
    measurements = measurements.filter(integration__slug=slug) if slug else measurements
    columns = ("integration__slug", "environment__slug", "contract", "counted_parts")
    observed: dict[str, list[ObservedCalls]] = {}
    for owner, place, contract, parts in measurements.order_by(*columns).values_list(*columns):
        for name in sorted(parts.keys() & sources[place].keys()):
            selectors = tuple(map(tuple, parts[name]))
            observed.setdefault(owner, []).append(ObservedCalls(place, contract, sources[place][name], selectors))
    return observed


def _select_revisions(slug: str = "", *, with_retired: bool = False) -> Any:
    """Select the served versions of each integration, and its newest approved one."""
    is_retired = Q(integration__state=Integration.State.RETIRED)
    is_open = Q(ended_at=None)
    if with_retired:
        periods = LivePeriod.objects.filter(integration=OuterRef("integration")).order_by("-ended_at")
        retired_at = Subquery(periods.values("ended_at")[:1])
        is_open |= is_retired & Q(ended_at=retired_at, ended_at__gt=timezone.now() - ROUTES_OUTLAST_RULES)
    open_periods = LivePeriod.objects.filter(is_open, revision=OuterRef("pk")).order_by("environment_id")
    rollouts = Rollout.objects.running().filter(revision=OuterRef("pk"))
    revisions = Revision.objects.filter(Exists(open_periods) | Q(integration__in_force=F("pk")) & ~is_retired)
    if slug:
        revisions = revisions.filter(integration__slug=slug)
    return revisions.annotate(
        served_in=ArraySubquery(open_periods.values("environment__slug")),
        rolled_out_in=ArraySubquery(rollouts.values("environment__slug")),
    ).order_by("integration__slug", "number")


def load_environments() -> tuple[MonitoredEnvironment, ...]:
    environments = sorted(Environment.objects.order_by("slug"), key=lambda environment: environment.distance)
    return tuple(MonitoredEnvironment(environment.slug, environment.is_production) for environment in environments)


@cache
def _hash_generator_code() -> str:
    """Return a hash of the code that writes the files, so that their ETags change when it does."""
    files = []
    for package in (rendering, telemetry, alerts):
        files += sorted(Path(str(package.__file__)).parent.glob("*.py"))
    return hashlib.sha256(b"".join(file.read_bytes() for file in files)).hexdigest()
