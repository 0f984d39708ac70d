"""Reads the rates of all pairs from each server, and adds them to the summaries of the day.

A reading takes at most seven queries for each source, whatever the number of integrations.
"""

from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from typing import Any

from django.db import transaction
from django.db.models import F
from django.utils import timezone

from registry.formats.monitoring.telemetry import Source
from registry.models import ObservedDay, ObservedPair, TelemetryServer
from registry.services.monitoring.sources import list_sources
from registry.services.observations import charts, instances
from registry.services.observations.rows import upsert
from registry.services.promql import Client, QueryError, ServerError
from registry.services.validation import truncate
from registry.telemetry.readings import PairReading, SourceReading
from registry.telemetry.summary import Summary

WINDOW_S = 300
"""Rates are averages over this time, which has enough samples for any usual scrape interval."""
MAX_GAP_S = 3_600
"""After a pause up to this length, one reading covers the time since the last."""
MAX_PAIRS = 20_000
"""For each source, in one reading."""
MAX_STORED_PAIRS = 100_000
RETENTION = timedelta(days=8)
PairKey = tuple[str, str, str]
"""The source, the client and the server."""


@dataclass(slots=True)
class Reading:
    at: datetime
    seconds: float
    """The time that the rates stand for."""
    has_gap: bool
    pairs: dict[PairKey, PairReading] = field(default_factory=dict)
    sources: list[dict[str, Any]] = field(default_factory=list)
    instance_calls: list[instances.InstanceCalls] = field(default_factory=list)


def read_all() -> None:
    for server in TelemetryServer.objects.order_by(F("read_at").asc(nulls_first=True)):
        read(server)


def read(server: TelemetryServer, *, at: datetime | None = None) -> None:
    """Store one reading, or why there is none. Safe to run concurrently."""
    unchanged = TelemetryServer.objects.filter(pk=server.pk, changed_at=server.changed_at, read_at=server.read_at)
    try:
        reading = _fetch(server, at or timezone.now())
        with transaction.atomic():
            if unchanged.select_for_update(no_key=True).exists():
                _store(server, reading)
    except ServerError as error:
        server.problem = truncate(str(error), 500)
        unchanged.update(problem=server.problem)


def _fetch(server: TelemetryServer, now: datetime) -> Reading:
    elapsed_s = (now - server.read_at).total_seconds() if server.read_at else WINDOW_S
    reading = Reading(now, min(max(elapsed_s, 0), MAX_GAP_S), has_gap=elapsed_s > MAX_GAP_S)
    window = f"{max(round(reading.seconds), WINDOW_S)}s"
    client = Client(server, now.timestamp())
    sources = list_sources(server)
    for source in sources.values():
        report = {"name": source.name, "label": source.label, "pairs": 0, "problem": "", "remarks": []}
        try:
            source_reading = _fetch_source(client, source, window)
        except QueryError as error:
            reading.sources.append(report | {"problem": truncate(str(error), 500)})
            continue
        if source_reading.pairs:
            remarks = [truncate(remark, 500) for remark in source_reading.list_remarks()]
            reading.sources.append(report | {"pairs": len(source_reading.pairs), "remarks": remarks})
            reading.pairs |= {(source.name, *names): pair for names, pair in source_reading.pairs.items()}
    reading.instance_calls = instances.fetch_calls(client, server, sources, now)
    return reading


def _fetch_source(client: Client, source: Source, window: str) -> SourceReading:
    reading = SourceReading(source.client_labels, source.server_labels)
    reading.add_calls(client.query(source.build_query("calls", window)))
    if not reading.pairs:
        return reading
    if new_series_query := source.build_new_series_query(window):
        reading.add_new_series(client.query(new_series_query))
    if len(reading.pairs) > MAX_PAIRS:
        raise QueryError(f"There are more than {MAX_PAIRS:,} pairs, so none was read. Set a label filter.")
    reading.add_errors(client.query(source.build_query("errors", window)))
    if instance_query := source.build_busiest_instance_query(window):
        reading.add_busiest_instances(client.query(instance_query))
    if latency_query := source.build_query("latency", window):
        try:
            reading.add_latency(client.query(latency_query), source.bucket_ms)
        except QueryError as error:
            reading.latency_problem = f"Latency was not read. {error}"
    return reading


def _store(server: TelemetryServer, reading: Reading) -> None:
    now = reading.at
    _prune(server, now)
    pair_ids = _store_pairs(server, reading)
    day = now.astimezone(UTC).date()
    stored = dict(ObservedDay.objects.filter(pair__server=server, day=day).values_list("pair_id", "summary"))
    chart_growth = charts.Growth(server.environment_id, now)
    days = []
    for key, pair in reading.pairs.items():
        if pair.is_unusable:
            continue
        pair_id = pair_ids[key]
        summary = Summary.from_json(stored[pair_id]) if pair_id in stored else Summary()
        with chart_growth.track(key, summary):
            if pair.calls and reading.seconds:
                summary.add_reading(
                    pair.calls, pair.failed, pair.buckets, seconds=reading.seconds, at_s=now.timestamp()
                )
                summary.note_busiest_instance(pair.busiest_instance)
                days.append({"pair_id": pair_id, "day": day, "summary": summary.to_json()})
    upsert(ObservedDay, days, unique=("pair_id", "day"))
    chart_growth.store()
    instances.store_calls(reading.instance_calls, server.environment_id, reading.seconds, now)
    if not reading.sources or any(source["problem"] for source in reading.sources):
        server.complete_since = None
    elif reading.has_gap or server.complete_since is None:
        server.complete_since = now
    server.read_at = now
    server.problem = ""
    server.sources = reading.sources
    server.save(update_fields=("read_at", "problem", "sources", "complete_since"))


def _store_pairs(server: TelemetryServer, reading: Reading) -> dict[PairKey, int]:
    now = reading.at
    key_columns = ("source", "client_name", "server_name")
    stored = server.pairs.values_list(*key_columns, "first_seen_at", "quiet_since", "called_at")
    times_by_key = {row[:3]: row[3:] for row in stored}
    if len(times_by_key.keys() | reading.pairs.keys()) > MAX_STORED_PAIRS:
        raise ServerError(f"There were more than {MAX_STORED_PAIRS:,} different pairs lately. Set a label filter.")
    rows = []
    for key, pair in reading.pairs.items():
        first_seen_at, quiet_since, called_at = times_by_key.get(key, (now, now, None))
        rows.append(
            {
                "server_id": server.pk,
                **dict(zip(key_columns, key, strict=True)),
                "client_label": pair.client_label,
                "server_label": pair.server_label,
                "first_seen_at": first_seen_at,
                "reported_at": now,
                "quiet_since": now if pair.calls or pair.is_unusable or pair.has_new_series else quiet_since,
                "called_at": now if pair.calls and not pair.is_unusable else called_at,
            }
        )
    upsert(ObservedPair, rows, unique=("server_id", *key_columns))
    return {(source, client, name): key for key, source, client, name in server.pairs.values_list("pk", *key_columns)}


def _prune(server: TelemetryServer, now: datetime) -> None:
    ObservedDay.objects.filter(day__lt=(now - RETENTION).date(), pair__server=server).delete()
    retention = max(RETENTION, timedelta(minutes=server.silent_after_minutes))
    server.pairs.filter(reported_at__lt=now - retention).delete()
