"""Stores many reports with a fixed number of statements (ADR 15). The front and the web processes both use it."""

from collections import Counter, defaultdict
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from typing import Any, NamedTuple

from pydantic_core import from_json, to_json

from . import share_store, totals
from .features import ROLLOUTS
from .reports import (
    COUNTERS,
    Growth,
    IntegrationReport,
    Report,
    complete_counters,
    compute_growth,
    dump_counters,
    shorten_reason,
)
from .share_store import LimitKey
from .shares import Allotment, Claim

Allotments = dict[str, dict[str, Allotment]]
"""The shares of one instance, by integration and contract."""

_FIND_PLACES = """
    SELECT place.system, place.environment, place.integration, system.id, environment.id, integration.id,
        running.id, running.number, running.content_hash
    FROM json_to_recordset(%(rows)s::json) AS place (system text, environment text, integration text)
    JOIN registry_system system ON system.slug = place.system
    JOIN registry_environment environment ON environment.slug = place.environment
    LEFT JOIN LATERAL (SELECT id FROM registry_integration WHERE slug = place.integration LIMIT 1) integration ON true
    LEFT JOIN LATERAL (
        SELECT rollout.id, release.number, revision.content_hash
        FROM registry_rollout rollout
        JOIN registry_release release ON release.id = rollout.release_id
        JOIN registry_revision revision ON revision.id = rollout.revision_id
        WHERE rollout.integration_id = integration.id AND rollout.environment_id = environment.id
        AND rollout.state = 'running' LIMIT 1
    ) running ON true
"""
# Locks the instances, and returns the start times of their previous reports. `seen_at` only decides when an instance
# is deleted. While it stays the same, PostgreSQL needn't update any index.
_LOCK_INSTANCES = """
    INSERT INTO registry_instance AS stored
        (system_id, environment_id, name, sdk, features, follows_rollouts, started_at, seen_at)
    SELECT system, environment, name, sdk, features, follows_rollouts, started_at, %(now)s
    FROM json_to_recordset(%(rows)s::json) AS instance (system bigint, environment bigint, name text, sdk text,
        features text[], follows_rollouts boolean, started_at timestamptz)
    ON CONFLICT (system_id, environment_id, name) DO UPDATE SET
        sdk = EXCLUDED.sdk, features = EXCLUDED.features, follows_rollouts = EXCLUDED.follows_rollouts,
        seen_at = CASE WHEN stored.seen_at > EXCLUDED.seen_at - interval '10 minutes'
            THEN stored.seen_at ELSE EXCLUDED.seen_at END
    RETURNING system_id, environment_id, name, id, started_at
"""
_NOTE_RESTARTS = """
    UPDATE registry_instance stored SET started_at = restart.started_at
    FROM json_to_recordset(%(rows)s::json) AS restart (id bigint, started_at timestamptz) WHERE stored.id = restart.id
"""
_READ_PREVIOUS = """
    SELECT instance_id, integration_id, release_number, reported_at, counters::text, shares::text
    FROM registry_instancereport WHERE instance_id = ANY(%(ids)s::bigint[])
"""
_SAVE_REPORTS = """
    INSERT INTO registry_instancereport (instance_id, integration_id, environment_id, reported_at, release_number,
        content_hash, applied_at, refused_number, refused_reason, breakers, counters, shares)
    SELECT instance, integration, environment, %(now)s, release,
        content_hash, applied_at, refused_number, refused_reason, breakers, counters, shares
    FROM json_to_recordset(%(rows)s::json) AS report (instance bigint, integration bigint, environment bigint,
        release bigint, content_hash text, applied_at timestamptz, refused_number bigint, refused_reason text,
        breakers jsonb, counters jsonb, shares jsonb)
    ON CONFLICT (instance_id, integration_id) DO UPDATE SET
        reported_at = EXCLUDED.reported_at, release_number = EXCLUDED.release_number,
        content_hash = EXCLUDED.content_hash, applied_at = EXCLUDED.applied_at,
        refused_number = EXCLUDED.refused_number, refused_reason = EXCLUDED.refused_reason,
        breakers = EXCLUDED.breakers, counters = EXCLUDED.counters, shares = EXCLUDED.shares
"""
_COUNT_IN_ROLLOUT = """
    UPDATE registry_rollout SET new_calls = new_calls + %(new_calls)s, new_errors = new_errors + %(new_errors)s,
        old_calls = old_calls + %(old_calls)s, old_errors = old_errors + %(old_errors)s
    WHERE id = %(id)s AND state = 'running'
"""


class UnknownName(LookupError):
    """A system, environment or integration was renamed after its report was checked."""


class Place(NamedTuple):
    """The IDs for the slugs in a report, and the running rollout there."""

    system_id: int
    environment_id: int
    integration_id: int
    rollout_id: int | None
    rollout_release: int | None
    rollout_hash: str | None


@dataclass(frozen=True, slots=True)
class Previous:
    """An instance's stored report about one integration. It has no totals if the instance has restarted since."""

    release: int | None = None
    reported_at: datetime | None = None
    counters: Mapping[str, Any] | None = None
    shares: Mapping[str, Any] = field(default_factory=dict)


Places = dict[tuple[str, str, str], Place]
"""By the slugs of the system, the environment and the integration, which is "" for the instance itself."""


@dataclass(slots=True)
class Batch:
    """What a number of reports change."""

    now: datetime
    fresh_after: datetime
    """All calls of a new instance that started after this time are counted."""
    rows: list[dict[str, Any]] = field(default_factory=list)
    growths: dict[totals.ContractKey, list[Growth]] = field(default_factory=lambda: defaultdict(list))
    rollouts: dict[int, Counter[str]] = field(default_factory=lambda: defaultdict(Counter))
    claims: dict[LimitKey, dict[str, Claim]] = field(default_factory=lambda: defaultdict(dict))

    def add(self, report: Report, slug: str, instance_id: int, place: Place, previous: Previous) -> None:
        reported = report.integrations[slug]
        counters = {
            contract: complete_counters(contract_counters, (previous.counters or {}).get(contract, {}))
            for contract, contract_counters in reported.counters.items()
        }
        dumped_counters = {contract: dump_counters(values) for contract, values in counters.items()}
        self.rows.append(_build_row(reported, instance_id, place) | {"counters": dumped_counters})
        is_in_rollout = place.rollout_id and place.rollout_release == reported.release == previous.release
        for contract, growth in compute_growth(
            previous.counters, counters, is_fresh=report.started_at > self.fresh_after
        ):
            self.growths[place.integration_id, place.environment_id, contract].append(growth)
            if is_in_rollout:
                self._count_in_rollout(place, reported, growth)
        for contract in reported.shares:
            claim = self._build_claim(reported, contract, previous)
            self.claims[_get_limit_key(place, contract)][report.instance] = claim

    def _count_in_rollout(self, place: Place, reported: IntegrationReport, growth: Growth) -> None:
        """Add the calls between two reports of the same release to the version that the instance uses."""
        assert place.rollout_id
        group = "new" if reported.content_hash == place.rollout_hash else "old"
        counts = dict(zip(COUNTERS, growth.counts, strict=False))
        self.rollouts[place.rollout_id][f"{group}_calls"] += counts["calls"] + counts["rejected"]
        self.rollouts[place.rollout_id][f"{group}_errors"] += counts["failures"] + counts["rejected"]

    def _build_claim(self, reported: IntegrationReport, contract: str, previous: Previous) -> Claim:
        request = reported.shares[contract]
        before = previous.shares.get(contract)
        if before is None or previous.reported_at is None:
            return Claim(request, request.demand, request.sent, None)
        elapsed_s = (self.now - previous.reported_at).total_seconds()
        new_demand, new_calls = max(0, request.demand - before["demand"]), max(0, request.sent - before["sent"])
        return Claim(request, new_demand, new_calls, elapsed_s)


def store_reports(cursor: Any, reports: Sequence[Report], now: datetime, interval_s: int) -> list[Allotments]:
    """Store valid reports of different instances, and return the shares of each. Must run in a transaction.

    `interval_s` is how often instances report. Raises UnknownName.
    """
    places = _find_places(cursor, reports)
    instances = _lock_instances(cursor, reports, places, now)
    previous_reports = _read_previous(cursor, dict(instances))
    batch = Batch(now, now - timedelta(seconds=3 * interval_s))
    for report, (instance_id, _) in zip(reports, instances, strict=True):
        for slug in report.integrations:
            place = places[report.system, report.environment, slug]
            previous = previous_reports.get((instance_id, place.integration_id)) or Previous()
            batch.add(report, slug, instance_id, place, previous)
    cursor.execute(_SAVE_REPORTS, {"now": now, "rows": _encode(batch.rows)})
    for rollout_id, counts in sorted(batch.rollouts.items()):
        increments = {name: counts[name] for name in ("new_calls", "new_errors", "old_calls", "old_errors")}
        cursor.execute(_COUNT_IN_ROLLOUT, {"id": rollout_id, **increments})
    totals.add(cursor, batch.growths, now)
    allotments = share_store.divide_limits(cursor, batch.claims, now, interval_s)
    return [_select_allotments(report, places, allotments) for report in reports]


def _find_places(cursor: Any, reports: Sequence[Report]) -> Places:
    keys: set[tuple[str, str, str]] = set()
    for report in reports:
        keys.update((report.system, report.environment, slug) for slug in ("", *report.integrations))
    rows = [dict(zip(("system", "environment", "integration"), key, strict=True)) for key in keys]
    cursor.execute(_FIND_PLACES, {"rows": _encode(rows)})
    places = {row[:3]: Place(*row[3:]) for row in cursor.fetchall() if row[5] or not row[2]}
    if missing_keys := keys - places.keys():
        raise UnknownName(min(missing_keys))
    return places


def _lock_instances(cursor: Any, reports: Sequence[Report], places: Places, now: datetime) -> list[tuple[int, bool]]:
    """Return the ID of each report's instance, and whether it has restarted. Locks are taken in a fixed order."""
    keys = [(*places[report.system, report.environment, ""][:2], report.instance) for report in reports]
    rows = [
        {
            "system": key[0],
            "environment": key[1],
            "name": report.instance,
            "sdk": report.sdk,
            "features": sorted(report.features - {ROLLOUTS}),
            "follows_rollouts": ROLLOUTS in report.features,
            "started_at": report.started_at.astimezone(UTC),
        }
        for key, report in sorted(zip(keys, reports, strict=True), key=lambda pair: pair[0])
    ]
    cursor.execute(_LOCK_INSTANCES, {"now": now, "rows": _encode(rows)})
    stored = {row[:3]: row[3:] for row in cursor.fetchall()}
    instances, restarts = [], []
    for key, report in zip(keys, reports, strict=True):
        instance_id, started_at = stored[key]
        instances.append((instance_id, started_at != report.started_at))
        if started_at != report.started_at:
            restarts.append({"id": instance_id, "started_at": report.started_at.astimezone(UTC)})
    if restarts:
        cursor.execute(_NOTE_RESTARTS, {"rows": _encode(restarts)})
    return instances


def _read_previous(cursor: Any, has_restarted: Mapping[int, bool]) -> dict[tuple[int, int], Previous]:
    cursor.execute(_READ_PREVIOUS, {"ids": f"{{{','.join(map(str, has_restarted))}}}"})
    return {
        (instance_id, integration_id): Previous(release)
        if has_restarted[instance_id]
        else Previous(release, reported_at, from_json(counters), from_json(shares))
        for instance_id, integration_id, release, reported_at, counters, shares in cursor.fetchall()
    }


def _build_row(reported: IntegrationReport, instance_id: int, place: Place) -> dict[str, Any]:
    refused = reported.refused
    return {
        "instance": instance_id,
        "integration": place.integration_id,
        "environment": place.environment_id,
        "release": reported.release,
        "content_hash": reported.content_hash,
        "applied_at": reported.applied_at and reported.applied_at.astimezone(UTC),
        "refused_number": refused.release if refused else None,
        "refused_reason": shorten_reason(refused.reason) if refused else "",
        "breakers": {
            name: {"state": breaker.state, "since": breaker.since.astimezone(UTC).isoformat(timespec="milliseconds")}
            for name, breaker in reported.breakers.items()
        },
        "shares": {
            name: {"demand": request.demand, "sent": request.sent, "share_ppm": request.share_ppm}
            for name, request in reported.shares.items()
        },
    }


def _select_allotments(
    report: Report, places: Places, allotments: Mapping[LimitKey, Mapping[str, Allotment]]
) -> Allotments:
    selected: Allotments = {}
    for slug, reported in report.integrations.items():
        for contract in reported.shares:
            key = _get_limit_key(places[report.system, report.environment, slug], contract)
            if allotment := allotments[key].get(report.instance):
                selected.setdefault(slug, {})[contract] = allotment
    return selected


def _get_limit_key(place: Place, contract: str) -> LimitKey:
    return place.system_id, place.environment_id, place.integration_id, contract


def _encode(rows: list[dict[str, Any]]) -> str:
    return to_json(rows).decode()
