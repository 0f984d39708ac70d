"""The design records in force, as the files for monitoring tools are written from them. Read-only."""

import hashlib
from collections.abc import Iterator
from functools import cache
from pathlib import Path
from typing import Any

from django.conf import settings
from django.contrib.postgres.fields import ArrayField
from django.db.models import Func, JSONField, TextField, Value
from django.db.models.functions import Cast

from registry.design import alerts
from registry.design.record import SECTIONS, DesignRecord
from registry.design.record.upgrades import upgrade
from registry.formats import monitoring
from registry.formats.monitoring import MonitoredEnvironment, Subject
from registry.formats.monitoring.subject import ObservedCalls
from registry.models import Compatibility, Environment, Integration, Measurement, TelemetryServer
from registry.services.monitoring.sources import list_sources
from registry.support import streaming

UNUSED = [name for name in SECTIONS if name not in ("overview", "sla", "parties", "monitoring")]
"""The sections that are not read whole. They are much larger than the others."""
CHUNK = 500
_BREAKERS = """coalesce((
    SELECT jsonb_agg(jsonb_strip_nulls(jsonb_build_object('name', contract -> 'name',
        'provider', contract -> 'provider', 'policy', jsonb_build_object(
        'circuit_breaker', contract #> '{policy,circuit_breaker}', 'environments', contract #> '{policy,environments}'
    ))) ORDER BY position)
    FROM jsonb_array_elements(%(expressions)s -> 'contracts') WITH ORDINALITY AS contracts(contract, position)
), '[]')"""
"""The only part of the contracts that is read."""
_NAMES = ArrayField(TextField())


def compute_fingerprint(slug: str = "", environment: str = "") -> str:
    """Return a hash of everything the files depend on, for one integration or for all. Empty if none is in force."""
    columns = ("slug", "name", "in_force__major", "in_force__minor", "in_force__content_hash")
    rows = list(_select_in_force(slug).values_list(*columns))
    if not rows:
        return ""
    inputs = (
        _hash_generator_code(),
        settings.PUBLIC_URL,
        _load_environments(),
        rows,
        Compatibility.is_on(),
        _load_observed(slug, environment),
    )
    return hashlib.sha256(repr(inputs).encode()).hexdigest()


def iter_subjects(slug: str = "", environment: str = "") -> Iterator[Subject]:
    """Yield one integration or all, by slug. `environment` chooses the telemetry server that rules are written for."""
    observed = _load_observed(slug, environment)
    environments = _load_environments()
    follows_0_4 = Compatibility.is_on()
    url = settings.PUBLIC_URL.rstrip("/")
    unused = Cast(Value(UNUSED, output_field=_NAMES), _NAMES)
    used = Func("in_force__document", unused, template="(%(expressions)s)", arg_joiner=" - ", output_field=JSONField())
    columns = ("slug", "name", "in_force__major", "in_force__minor", "in_force__format", "used", "breakers")
    breakers = Func("in_force__document", template=_BREAKERS, output_field=JSONField())
    rows = _select_in_force(slug).annotate(used=used, breakers=breakers).values_list(*columns)
    for slug_, name, major, minor, stored_as, document, contracts in streaming.iterate(rows, CHUNK):
        record = DesignRecord.model_validate(upgrade(document | {"contracts": contracts}, stored_format=stored_as))
        yield Subject(
            slug_,
            name,
            f"{major}.{minor}",
            record,
            environments,
            url,
            observed=tuple(observed.get(slug_, ())),
            follows_0_4=follows_0_4,
        )


def _load_observed(slug: str, environment: str) -> dict[str, list[ObservedCalls]]:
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


def _select_in_force(slug: str) -> Any:
    integrations = Integration.objects.filter(in_force__isnull=False).exclude(state=Integration.State.RETIRED)
    return (integrations.filter(slug=slug) if slug else integrations).order_by("slug")


def _load_environments() -> tuple[MonitoredEnvironment, ...]:
    rows = Environment.objects.order_by("slug").values_list("slug", "is_production")
    return tuple(MonitoredEnvironment(slug, is_production) for slug, is_production in rows)


@cache
def _hash_generator_code() -> str:
    """Return a hash of the code that writes the files, so that their ETags change when it does."""
    files = sorted([*Path(monitoring.__file__).parent.glob("*.py"), *Path(alerts.__file__).parent.glob("*.py")])
    return hashlib.sha256(b"".join(file.read_bytes() for file in files)).hexdigest()
