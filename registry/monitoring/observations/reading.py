"""Counts the calls of all pairs on each server, and adds them to the summaries of the day."""

import re
from contextlib import nullcontext
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime, timedelta
from typing import Any

from django.db import transaction
from django.db.models import Q
from django.utils import timezone

from registry.models import ObservedDay, ObservedPair, TelemetryServer
from registry.monitoring.observations import charts, fetching, instances
from registry.monitoring.observations.rows import upsert
from registry.monitoring.promql import Client, QueryError, ServerError
from registry.monitoring.sources import list_sources
from registry.support.validation import truncate
from registry.telemetry.current import WINDOW_S
from registry.telemetry.instrumentation import BY_NAME, DISCOVERY, SOURCES, Source
from registry.telemetry.pair_states import PairState, advance
from registry.telemetry.readings import PairReading
from registry.telemetry.summary import Summary

SETTLING_TIME = timedelta(seconds=15)
"""A sample that arrived after the reading of its time would be missing from the summaries."""
MAX_GAP_S = 3_600
"""After a pause up to this length, one reading covers the time since the last."""
MAX_STORED_PAIRS = 100_000
RETENTION = timedelta(days=8)
MAX_METRICS = 100
_METRIC_NAME = re.compile("[a-zA-Z_:][a-zA-Z0-9_:]*")
PairKey = tuple[str, str, str]
"""The source, the client and the server."""


@dataclass(slots=True)
class Reading:
    """All that one server answered at one time."""

    at: datetime
    seconds: float
    """The time that the rates stand for."""
    has_gap: bool = False
    """Whether the last reading is too long ago for this one to cover the time since."""
    is_past: bool = False
    metrics: list[str] = field(default_factory=list)
    pairs: dict[PairKey, PairReading] = field(default_factory=dict)
    sources: list[dict[str, Any]] = field(default_factory=list)
    """For each source, its number of pairs, its problem and its remarks, as they are stored with the server."""
    instance_calls: list[instances.InstanceCalls] = field(default_factory=list)

    @property
    def is_complete(self) -> bool:
        return bool(self.pairs) and not any(source["problem"] for source in self.sources)


def list_server_ids() -> list[int]:
    return list(TelemetryServer.objects.values_list("pk", flat=True))


def read_due(server_id: int) -> None:
    at = timezone.now() - SETTLING_TIME
    for server in TelemetryServer.objects.filter(Q(read_at__isnull=True) | Q(read_at__lt=at), pk=server_id):
        read(server, at=at)


def read(server: TelemetryServer, *, at: datetime | None = None) -> None:
    """Store one reading, or why there is none. Safe to run concurrently."""
    unchanged = TelemetryServer.objects.filter(pk=server.pk, changed_at=server.changed_at, read_at=server.read_at)
    try:
        reading = _fetch(server, at or timezone.now())
        with transaction.atomic():
            if locked_server := unchanged.select_for_update(no_key=True).first():
                # The past is read meanwhile.
                server.past, server.complete_since = locked_server.past, locked_server.complete_since
                _store(server, reading)
    except ServerError as error:
        server.problem = truncate(str(error), 500)
        unchanged.update(problem=server.problem)


def _fetch(server: TelemetryServer, now: datetime) -> Reading:
    elapsed_s = (now - server.read_at).total_seconds() if server.read_at else WINDOW_S
    reading = Reading(now, min(max(elapsed_s, 0), MAX_GAP_S), has_gap=elapsed_s > MAX_GAP_S)
    client = Client(server, now.timestamp())
    sources = fetch_sources(client, server, reading)
    reading.instance_calls = instances.fetch_calls(client, server, sources, now)
    return reading


def fetch_sources(client: Client, server: TelemetryServer, reading: Reading) -> dict[str, Source]:
    """Fill the reading from the sources that the server has, and return those."""
    try:
        discovered = {labels.get("__name__", "") for labels, _ in client.query(DISCOVERY)}
    except QueryError as error:
        discovered = {source.calls[0].partition("{")[0] for source in SOURCES}
        problem = truncate(f"Only metrics with standard names are read. {error}", 500)
        reading.sources.append({"name": "", "label": "Names of metrics", "pairs": 0, "problem": problem, "remarks": []})
    dotted = sorted(name for name in discovered if "." in name)
    if dotted and not server.calls_query:
        problem = truncate(f"Names with dots aren't read. Write your own queries for {dotted[0]}.", 500)
        reading.sources.append({"name": "", "label": "Names of metrics", "pairs": 0, "problem": problem, "remarks": []})
    # A service that is down has no current series, and its calls of the window still count.
    reading.metrics = sorted(name for name in discovered | set(server.metrics) if _METRIC_NAME.fullmatch(name))[
        :MAX_METRICS
    ]
    sources = list_sources(server, reading.metrics)
    for source in sources.values():
        report = {"name": source.name, "label": source.label, "pairs": 0, "problem": "", "remarks": []}
        try:
            source_reading = fetching.fetch_source(client, source, reading.seconds, is_past=reading.is_past)
            report["left_out"] = [] if reading.is_past else fetching.fetch_left_out(client, source)
        except QueryError as error:
            reading.sources.append(report | {"problem": truncate(str(error), 500)})
            continue
        if source_reading.pairs or report["left_out"]:
            remarks = [truncate(remark, 500) for remark in source_reading.list_remarks()]
            reading.sources.append(report | {"pairs": len(source_reading.pairs), "remarks": remarks})
            reading.pairs |= {(source.name, *names): pair for names, pair in source_reading.pairs.items()}
        elif source.label_filter and _has_series(client, replace(source, label_filter="")):
            reading.sources.append(report | {"remarks": ["The label filter removes all of its series."]})
    return sources


def _has_series(client: Client, source: Source) -> bool:
    try:
        return bool(client.query(f"count({source.build_rate('calls', f'{WINDOW_S}s')})"))
    except QueryError:
        return False


def _store(server: TelemetryServer, reading: Reading) -> None:
    now = reading.at
    _prune(server, now)
    chart_growth = charts.Growth(server.environment, now)
    store_summaries(server, reading, chart_growth)
    chart_growth.store()
    instances.store_calls(reading.instance_calls, server.environment_id, reading.seconds, now)
    if server.past.get("is_due"):
        server.past = {"until": now.timestamp() - reading.seconds}
    if not reading.is_complete:
        server.complete_since = None
    elif reading.has_gap or server.complete_since is None:
        server.complete_since = now
    server.read_at = now
    server.problem = ""
    server.sources = reading.sources
    server.metrics = reading.metrics
    server.save(update_fields=("read_at", "problem", "sources", "metrics", "past", "complete_since"))


def store_summaries(server: TelemetryServer, reading: Reading, chart_growth: charts.Growth | None = None) -> None:
    """Add a reading to the summaries of its day. `server` must be locked."""
    first_seen_at, pair_ids = _store_pairs(server, reading)
    day = reading.at.astimezone(UTC).date()
    stored = dict(ObservedDay.objects.filter(pair__server=server, day=day).values_list("pair_id", "summary"))
    days = []
    for key, pair in reading.pairs.items():
        if pair.is_unusable or BY_NAME[key[0]].protocol == "tcp":
            continue
        pair_id = pair_ids[key]
        summary = Summary.from_json(stored[pair_id]) if pair_id in stored else Summary()
        with chart_growth.track(key, summary, pair) if chart_growth else nullcontext():
            if pair.has_calls and reading.seconds:
                addition = pair.summarize(reading.seconds)
                if reading.seconds > WINDOW_S and pair.has_new_series and first_seen_at[key] == reading.at:
                    # Its calls began at some time in the window, so the average is too low.
                    addition.seconds_by_load = {}
                summary.add(addition)
                days.append({"pair_id": pair_id, "day": day, "summary": summary.to_json()})
    upsert(ObservedDay, days, unique=("pair_id", "day"))


def _store_pairs(server: TelemetryServer, reading: Reading) -> tuple[dict[PairKey, datetime], dict[PairKey, int]]:
    """Return when each pair was first seen, and its ID. The reading may be older than those that are stored."""
    now = reading.at
    key_columns = ("source", "client_name", "server_name")
    stored = server.pairs.values_list(*key_columns, "first_seen_at", "quiet_since", "called_at", "reported_at", "state")
    times_by_key = {row[:3]: row[3:] for row in stored}
    if len(times_by_key.keys() | reading.pairs.keys()) > MAX_STORED_PAIRS:
        raise ServerError(f"There were more than {MAX_STORED_PAIRS:,} different pairs lately. Set a label filter.")
    rows, first_seen_by_key, starts_at = [], {}, now - timedelta(seconds=max(reading.seconds, WINDOW_S))
    for key, pair in reading.pairs.items():
        first_seen_at, quiet_since, called_at, reported_at, state = times_by_key.get(
            key, (now, starts_at, None, now, ())
        )
        if not reading.is_past:
            state = advance(PairState(*state), pair, now.timestamp(), reading.seconds)
        # A pair that never had calls is quiet since before it was first seen.
        was_active = quiet_since >= first_seen_at
        if pair.has_calls or pair.is_unusable or pair.has_new_series:
            quiet_since = max(now, quiet_since) if was_active else now
        elif not was_active:
            quiet_since = min(quiet_since, starts_at)
        first_seen_by_key[key] = min(first_seen_at, now)
        rows.append(
            {
                "server_id": server.pk,
                **dict(zip(key_columns, key, strict=True)),
                "client_label": pair.client_label,
                "server_label": pair.server_label,
                "first_seen_at": first_seen_by_key[key],
                "reported_at": max(now, reported_at),
                "quiet_since": quiet_since,
                "called_at": max(now, called_at or now) if pair.has_calls and not pair.is_unusable else called_at,
                "state": state,
            }
        )
    upsert(ObservedPair, rows, unique=("server_id", *key_columns))
    return first_seen_by_key, {row[1:]: row[0] for row in server.pairs.values_list("pk", *key_columns)}


def _prune(server: TelemetryServer, now: datetime) -> None:
    ObservedDay.objects.filter(day__lt=(now - RETENTION).date(), pair__server=server).delete()
    retention = max(RETENTION, timedelta(minutes=server.silent_after_minutes))
    server.pairs.filter(reported_at__lt=now - retention).delete()
