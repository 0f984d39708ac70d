"""Stores many reports with a fixed number of statements (ADR 15). The front and the web processes both use it.

A place is a system, an environment and an integration. An instance is a name, which several processes may have.
Unserved calls are those for which a service had no settings.
"""

from collections import Counter, defaultdict
from collections.abc import Mapping, Sequence
from dataclasses import asdict, dataclass, field, replace
from datetime import UTC, datetime
from typing import Any, NamedTuple

from pydantic_core import from_json, to_json

from . import message_store, share_store, totals, unserved_store, version_totals
from .features import CONSUMER_STATE, CREDENTIAL_FAILURES, GRANTS, NOT_FOUND_CALLS, REFUSED_CALLS, ROLLOUTS, WHOLE_CALLS
from .increases import Addition, advance_totals
from .reports import (
    COUNTERS,
    SILENT_RETENTION,
    Breaker,
    IntegrationReport,
    Report,
    ShareRequest,
    is_late,
    shorten_reason,
)
from .share_store import LimitKey
from .shares import Claim, Share
from .version_totals import VersionKey

Allotments = dict[str, dict[str, Share]]
"""The shares of one instance, by integration and contract."""

_UNSTORED_FEATURES = {
    ROLLOUTS,
    GRANTS,
    WHOLE_CALLS,
    REFUSED_CALLS,
    NOT_FOUND_CALLS,
    CREDENTIAL_FAILURES,
    CONSUMER_STATE,
}
_FIND_PLACES = """
    SELECT place.system, place.environment, place.integration, system.id, environment.id, integration.id,
        running.id, running.number, running.content_hash
    FROM unnest(%s::text[], %s::text[], %s::text[]) AS place (system, environment, integration)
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
# `seen_at` only decides when an instance is deleted. While it stays the same, PostgreSQL needn't update any index.
_LOCK_INSTANCES = """
    INSERT INTO registry_instance AS stored
        (system_id, environment_id, name, sdk, features, follows_rollouts, started_at, seen_at)
    SELECT system, environment, name, sdk, features, follows_rollouts, started_at, %(now)s
    FROM json_to_recordset(%(rows)s::json) AS instance (system bigint, environment bigint, name text, sdk text,
        features text[], follows_rollouts boolean, started_at timestamptz)
    ON CONFLICT (system_id, environment_id, name) DO UPDATE SET
        sdk = EXCLUDED.sdk, features = EXCLUDED.features, follows_rollouts = EXCLUDED.follows_rollouts,
        started_at = greatest(stored.started_at, EXCLUDED.started_at),
        seen_at = CASE WHEN stored.seen_at > EXCLUDED.seen_at - interval '10 minutes'
            THEN stored.seen_at ELSE EXCLUDED.seen_at END
    RETURNING system_id, environment_id, name, id
"""
# A report stands in for the totals of its process if these are empty, or were stored by an earlier release.
_READ_PREVIOUS = """
    WITH process (instance_id, started_at) AS (SELECT * FROM unnest(%(ids)s::bigint[], %(starts)s::timestamptz[]))
    SELECT instance_id, integration_id, release_number, reported_at, counters::text, shares::text, messages::text,
        postponements::text
    FROM process JOIN registry_processtotal USING (instance_id, started_at)
    UNION ALL
    SELECT instance_id, integration_id, release_number, reported_at, counters::text, shares::text, '[]', '[]'
    FROM process JOIN registry_instancereport report USING (instance_id)
    WHERE reported_at >= started_at AND NOT EXISTS (
        SELECT FROM registry_processtotal
        WHERE instance_id = report.instance_id AND integration_id = report.integration_id
    )
"""
# An instance shows the last report of any process with its name. A breaker keeps the time of its first opening.
_SAVE_REPORTS = """
    WITH report AS (
        SELECT * FROM json_to_recordset(%(rows)s::json) AS sent (instance bigint, started_at timestamptz,
            integration bigint, environment bigint, release bigint, content_hash text, applied_at timestamptz,
            refused_number bigint, refused_reason text, breakers jsonb, counters jsonb, shares jsonb, last_calls jsonb,
            messages jsonb, postponements jsonb, own_urls jsonb)
    ), totals AS (
        INSERT INTO registry_processtotal (instance_id, started_at, integration_id, reported_at, release_number,
            counters, shares, last_calls, messages, postponements)
        SELECT instance, started_at, integration, %(now)s, release, counters, shares, last_calls, messages,
            postponements
        FROM report WHERE counters <> '{}' OR shares <> '{}' OR messages <> '[]'
        ON CONFLICT (instance_id, started_at, integration_id) DO UPDATE SET reported_at = EXCLUDED.reported_at,
            release_number = EXCLUDED.release_number, counters = EXCLUDED.counters, shares = EXCLUDED.shares,
            last_calls = EXCLUDED.last_calls, messages = EXCLUDED.messages, postponements = EXCLUDED.postponements
    )
    INSERT INTO registry_instancereport (instance_id, integration_id, environment_id, reported_at, release_number,
        content_hash, applied_at, refused_number, refused_reason, breakers, counters, shares, own_urls)
    SELECT instance, integration, environment, %(now)s, release,
        content_hash, applied_at, refused_number, refused_reason, breakers, counters, shares, own_urls FROM report
    ON CONFLICT (instance_id, integration_id) DO UPDATE SET
        reported_at = EXCLUDED.reported_at, release_number = EXCLUDED.release_number,
        content_hash = EXCLUDED.content_hash, applied_at = EXCLUDED.applied_at,
        refused_number = EXCLUDED.refused_number, refused_reason = EXCLUDED.refused_reason,
        counters = EXCLUDED.counters, shares = EXCLUDED.shares, own_urls = EXCLUDED.own_urls,
        breakers = CASE WHEN EXCLUDED.breakers @? '$.*.state ? (@ == "open" || @ == "half_open")' THEN (
            SELECT jsonb_object_agg(key, CASE
                WHEN value ->> 'state' IN ('open', 'half_open') AND before ->> 'state' IN ('open', 'half_open')
                THEN value || jsonb_build_object('opened_at', coalesce(before -> 'opened_at', before -> 'since'))
                ELSE value END)
            FROM jsonb_each(EXCLUDED.breakers), jsonb_extract_path(registry_instancereport.breakers, key) before
        ) ELSE EXCLUDED.breakers END
"""
_ROLLOUT_COUNTS = ("new_calls", "new_errors", "new_declined", "old_calls", "old_errors", "old_declined")
_COUNT_IN_ROLLOUT = """
    UPDATE registry_rollout SET new_calls = new_calls + %(new_calls)s, new_errors = new_errors + %(new_errors)s,
        old_calls = old_calls + %(old_calls)s, old_errors = old_errors + %(old_errors)s,
        new_declined = new_declined + %(new_declined)s, old_declined = old_declined + %(old_declined)s
    WHERE id = %(id)s AND state = 'running'
"""


class ReportTarget(NamedTuple):
    """The IDs for the slugs in a report, and the running rollout there."""

    system_id: int
    environment_id: int
    integration_id: int
    rollout_id: int | None
    rollout_release: int | None
    rollout_hash: str | None


@dataclass(frozen=True, slots=True)
class Previous:
    """What a process last reported about one integration."""

    release: int | None = None
    reported_at: datetime | None = None
    counters: Mapping[str, Any] = field(default_factory=dict)
    shares: Mapping[str, Any] = field(default_factory=dict)
    messages: message_store.StoredTotals = ()
    postponements: Sequence[Mapping[str, Any]] = ()


Places = dict[tuple[str, str, str], ReportTarget]
"""By the slugs of the system, the environment and the integration, which is "" for the instance itself."""


@dataclass(slots=True)
class Batch:
    """What a number of reports change."""

    now: datetime
    interval_s: int
    rows: list[dict[str, Any]] = field(default_factory=list)
    additions: dict[totals.ContractKey, list[Addition]] = field(default_factory=lambda: defaultdict(list))
    senders: dict[totals.ContractKey, list[tuple[int, str]]] = field(default_factory=lambda: defaultdict(list))
    """For each of the additions, the ID of its system and the slug of the integration."""
    versions: dict[VersionKey, list[Addition]] = field(default_factory=lambda: defaultdict(list))
    messages: list[dict[str, Any]] = field(default_factory=list)
    rollouts: dict[int, Counter[str]] = field(default_factory=lambda: defaultdict(Counter))
    claims: dict[LimitKey, dict[str, Claim]] = field(default_factory=lambda: defaultdict(dict))

    def add(
        self, report: Report, slug: str, instance_id: int, place: ReportTarget, earlier: Mapping[int, Previous]
    ) -> None:
        """Add the part of a report about one integration. `earlier` has the earlier reports of its process."""
        reported, previous = report.integrations[slug], earlier.get(place.integration_id, Previous())
        if is_late(reported, previous.counters, previous.shares):
            return
        is_fresh = report.started_at > self.now - SILENT_RETENTION
        # The totals of an old process that is unknown may have been counted and deleted, so counting starts here.
        is_counted = is_fresh or bool(earlier)
        counters = dict(previous.counters)
        last_calls = {}
        gap_s = (self.now - (previous.reported_at or report.started_at)).total_seconds()
        for contract, reported_counters in reported.counters.items():
            before = counters.get(contract, {})
            counters[contract], addition = advance_totals(reported_counters, before, self.now, gap_s, is_fresh=is_fresh)
            growth = addition.growth
            if is_counted and not addition.is_empty:
                self.additions[place.integration_id, place.environment_id, contract].append(addition)
                self.senders[place.integration_id, place.environment_id, contract].append((place.system_id, slug))
                self.versions[self._find_version(place, contract, reported, previous)].append(addition)
                if gap_s <= 2 * self.interval_s:
                    calls, failures, _, rejected, *_ = growth
                    last_calls[contract] = (calls + rejected, min(failures, calls) + rejected)
                if place.rollout_id and place.rollout_release == reported.release == previous.release:
                    self._count_in_rollout(place, reported, addition)
        # A contract whose limits are no longer shared keeps its totals, in case they are shared again.
        shares = {contract: use | {"share_ppm": None} for contract, use in previous.shares.items()}
        for contract, request in reported.shares.items():
            before = shares.get(contract, {"demand": 0, "sent": 0} if is_counted else asdict(request))
            elapsed_s = (self.now - (previous.reported_at or self.now)).total_seconds() if contract in shares else 0
            new_demand, new_calls = request.demand - before["demand"], request.sent - before["sent"]
            claim = Claim(request, new_demand, new_calls, elapsed_s, obeys_grants=GRANTS in report.features)
            # The first three fields are the IDs of the system, the environment and the integration.
            self.claims[*place[:3], contract][report.process] = claim
            shares[contract] = asdict(request)
        for contract in previous.shares.keys() - reported.shares.keys():
            self._give_back(report, (*place[:3], contract), previous.shares[contract])
        messages, new_messages = message_store.advance(reported.messages, previous.messages)
        for row in new_messages if is_counted else ():
            self.messages.append(row | {"integration": place.integration_id, "environment": place.environment_id})
        process = {"instance": instance_id, "started_at": report.started_at.astimezone(UTC)}
        counts = {"counters": counters, "shares": shares, "last_calls": last_calls, "messages": messages}
        postponements = message_store.advance_postponements(reported.postponements, previous.postponements, self.now)
        self.rows.append(_build_row(reported, place) | process | counts | {"postponements": postponements})

    def _find_version(
        self, place: ReportTarget, contract: str, reported: IntegrationReport, previous: Previous
    ) -> VersionKey:
        """Return the release and version with which the report's new calls were made.

        An SDK reports as soon as it has a new release, so the calls in that report are taken as earlier ones.
        """
        key = (place.integration_id, place.environment_id, contract)
        has_called_url = contract not in reported.own_urls or not reported.own_urls[contract].differs
        if previous.reported_at and previous.release not in (None, reported.release):
            return VersionKey(*key, previous.release, None, previous.reported_at, has_called_url)
        return VersionKey(*key, reported.release, reported.content_hash, self.now, has_called_url)

    def _give_back(self, report: Report, key: LimitKey, last_use: Mapping[str, Any]) -> None:
        """Free the share of a limit that is no longer shared. The process won't name it in its last report."""
        request = ShareRequest(**last_use)
        if request.share_ppm is not None:
            self.claims[key][report.process] = Claim(replace(request, is_last=True), 0, 0, 0)

    def _count_in_rollout(self, place: ReportTarget, reported: IntegrationReport, addition: Addition) -> None:
        """Add the calls between two reports of the same release to the version that the instance uses."""
        assert place.rollout_id
        group = "new" if reported.content_hash == place.rollout_hash else "old"
        counts = dict(zip(COUNTERS, addition.growth, strict=False))
        self.rollouts[place.rollout_id][f"{group}_calls"] += counts["calls"] + counts["rejected"]
        self.rollouts[place.rollout_id][f"{group}_errors"] += counts["failures"] + counts["rejected"]
        for count in (addition.refused, addition.not_found, addition.declined):
            self.rollouts[place.rollout_id][f"{group}_declined"] += count or 0


def store_reports(cursor: Any, reports: Sequence[Report], now: datetime, interval_s: int) -> list[Allotments]:
    """Store valid reports of different instances, and return the shares of each. Must run in a transaction.

    `interval_s` is how often instances report. Raises LookupError if something that they name was just renamed.
    """
    places = _find_places(cursor, reports)
    instance_ids = _lock_instances(cursor, reports, places, now)
    previous_reports = _read_previous(cursor, reports, instance_ids)
    batch = Batch(now, interval_s)
    for report, instance_id in zip(reports, instance_ids, strict=True):
        for slug in report.integrations:
            place = places[report.system, report.environment, slug]
            batch.add(report, slug, instance_id, place, previous_reports[instance_id])
    cursor.execute(_SAVE_REPORTS, {"now": now, "rows": _encode(batch.rows)})
    for rollout_id, counts in sorted(batch.rollouts.items()):
        increments = {name: counts[name] for name in _ROLLOUT_COUNTS}
        cursor.execute(_COUNT_IN_ROLLOUT, {"id": rollout_id, **increments})
    reporters = [
        unserved_store.Reporter(report, instance_id, *places[report.system, report.environment, ""][:2])
        for report, instance_id in zip(reports, instance_ids, strict=True)
        if report.unserved
    ]
    _add_calls(cursor, batch, reporters, places)
    version_totals.add(cursor, batch.versions, now)
    message_store.add(cursor, batch.messages, now)
    allotments = share_store.divide_limits(cursor, batch.claims, now, interval_s)
    return [_select_allotments(report, places, allotments) for report in reports]


def _add_calls(cursor: Any, batch: Batch, reporters: list[unserved_store.Reporter], places: Places) -> None:
    """Store the batch's calls. Those of a contract that no released design has count as calls without settings."""
    unserved = unserved_store.advance(cursor, reporters, batch.now)
    for name_key, key in _find_lost_contracts(cursor, reporters, places).items():
        for addition in unserved.pop(name_key, ()):
            batch.additions[key].append(addition)
            batch.senders[key].append((name_key.system_id, name_key.integration_name))
    for key in totals.add(cursor, batch.additions, batch.now, batch.interval_s):
        _, environment_id, contract = key
        for (system_id, slug), addition in zip(batch.senders[key], batch.additions[key], strict=True):
            unserved[unserved_store.NameKey(system_id, environment_id, slug, contract)].append(addition)
    unserved_store.add(cursor, unserved, batch.now, batch.interval_s)


def _find_lost_contracts(
    cursor: Any, reporters: list[unserved_store.Reporter], places: Places
) -> dict[unserved_store.NameKey, totals.ContractKey]:
    """Find called names that a release has, but not that of the process. A restart must not hide their calls."""
    keys = {}
    for report, _, system_id, environment_id in reporters:
        for slug, contract in report.unserved:
            reported = report.integrations.get(slug)
            if reported and reported.release and contract not in reported.contract_names:
                name_key = unserved_store.NameKey(system_id, environment_id, slug, contract)
                integration_id = places[report.system, report.environment, slug].integration_id
                keys[name_key] = (integration_id, environment_id, contract)
    released = totals.find_released(cursor, keys.values())
    return {name_key: key for name_key, key in keys.items() if key in released}


def _find_places(cursor: Any, reports: Sequence[Report]) -> Places:
    keys: set[tuple[str, str, str]] = set()
    for report in reports:
        keys.update((report.system, report.environment, slug) for slug in ("", *report.integrations))
    cursor.execute(_FIND_PLACES, list(map(list, zip(*keys, strict=True))))
    places = {row[:3]: ReportTarget(*row[3:]) for row in cursor.fetchall() if row[5] or not row[2]}
    if missing_keys := keys - places.keys():
        raise LookupError(min(missing_keys))
    return places


def _lock_instances(cursor: Any, reports: Sequence[Report], places: Places, now: datetime) -> list[int]:
    """Return the ID of each report's instance. Rows are locked in a fixed order, so that two batches can't deadlock."""
    keys = [(*places[report.system, report.environment, ""][:2], report.instance) for report in reports]
    rows = [
        {
            "system": key[0],
            "environment": key[1],
            "name": report.instance,
            "sdk": report.sdk,
            "features": sorted(report.features - _UNSTORED_FEATURES),
            "follows_rollouts": ROLLOUTS in report.features,
            "started_at": report.started_at.astimezone(UTC),
        }
        for key, report in sorted(zip(keys, reports, strict=True), key=lambda pair: pair[0])
    ]
    cursor.execute(_LOCK_INSTANCES, {"now": now, "rows": _encode(rows)})
    instance_ids = {row[:3]: row[3] for row in cursor.fetchall()}
    return [instance_ids[key] for key in keys]


def _read_previous(cursor: Any, reports: Sequence[Report], instance_ids: list[int]) -> dict[int, dict[int, Previous]]:
    """Return what the processes of these reports last reported, by the IDs of the instance and the integration."""
    cursor.execute(_READ_PREVIOUS, {"ids": instance_ids, "starts": [report.started_at for report in reports]})
    previous: dict[int, dict[int, Previous]] = defaultdict(dict)
    for instance_id, integration_id, release, reported_at, *json_columns in cursor.fetchall():
        previous[instance_id][integration_id] = Previous(release, reported_at, *map(from_json, json_columns))
    return previous


def _build_row(reported: IntegrationReport, place: ReportTarget) -> dict[str, Any]:
    refused = reported.refused
    return {
        "integration": place.integration_id,
        "environment": place.environment_id,
        "release": reported.release,
        "content_hash": reported.content_hash,
        "applied_at": reported.applied_at and reported.applied_at.astimezone(UTC),
        "refused_number": refused.release if refused else None,
        "refused_reason": shorten_reason(refused.reason) if refused else "",
        "breakers": {name: _describe_breaker(breaker) for name, breaker in reported.breakers.items()},
        "own_urls": {name: asdict(own_url) for name, own_url in reported.own_urls.items()},
    }


def _describe_breaker(breaker: Breaker) -> dict[str, Any]:
    since = breaker.since.astimezone(UTC).isoformat(timespec="milliseconds")
    description: dict[str, Any] = {"state": breaker.state, "since": since}
    if breaker.caller_timeout_ms is not None:
        description["caller_timeout_ms"] = breaker.caller_timeout_ms
    return description


def _select_allotments(
    report: Report, places: Places, allotments: Mapping[LimitKey, Mapping[str, Share]]
) -> Allotments:
    selected: Allotments = {}
    for slug, reported in report.integrations.items():
        for contract in reported.shares:
            key = (*places[report.system, report.environment, slug][:3], contract)
            if allotment := allotments.get(key, {}).get(report.process):
                selected.setdefault(slug, {})[contract] = allotment
    return selected


def _encode(rows: list[dict[str, Any]]) -> str:
    return to_json(rows).decode()
