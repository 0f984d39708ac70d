"""Loads the stored runs of any number of contracts, and judges those since. It reads a few rows for each contract.

In the SQL, `place` is the index of the terms in their list, and `open_since` is the time from which runs aren't stored
yet.
"""

import json
from collections import defaultdict
from collections.abc import Sequence
from datetime import datetime, timedelta
from typing import Any

from django.db.models import Exists, JSONField, OuterRef, QuerySet

from registry.design.definitions.due_times import NEVER, Run, Timing
from registry.design.record.documents import hash_plain
from registry.file_deliveries.punctuality import Arrival, FileHistory, Terms
from registry.models import FileExcuse, FileFeed, FileRun, Integration, Release, sql

MAX_LISTED = 7
EXCUSES_LISTED_FOR = timedelta(days=62)
LOOK_BACK_DAYS = (1, 16, 370)
_CONTRACTS = """
    SELECT jsonb_object_agg(contract ->> 'name', coalesce(contract -> 'definition', jsonb_build_object()) - 'columns')
    FROM jsonb_array_elements({} -> 'contracts') contract
    WHERE contract ->> 'protocol' = 'file' AND contract ? 'name'"""
_FEEDS = """
    SELECT feed.*, place,
        ARRAY(SELECT json_build_array(arrived_at, name, source) FROM registry_filedelivery
            WHERE feed_id = feed.id ORDER BY arrived_at DESC LIMIT %(limit)s) AS arrivals,
        CASE WHEN settled_at IS NOT NULL THEN greatest(settled_at, (SELECT min(started_at) FROM registry_liveperiod
            WHERE (integration_id, environment_id) = (terms.integration_id, terms.environment_id) AND ended_at IS NULL))
        ELSE coalesce(
            (SELECT ended_at FROM registry_liveperiod period
                JOIN registry_revision revision ON revision.id = revision_id
                WHERE (period.integration_id, environment_id) = (terms.integration_id, terms.environment_id)
                    AND ended_at IS NOT NULL AND NOT document @> fragment ORDER BY ended_at DESC LIMIT 1),
            (SELECT min(started_at) FROM registry_liveperiod
                WHERE (integration_id, environment_id) = (terms.integration_id, terms.environment_id)))
        END AS open_since
    FROM json_to_recordset(%(terms)s::json)
        AS terms(place int, integration_id bigint, environment_id bigint, contract text, fragment jsonb)
    JOIN registry_filefeed feed USING (integration_id, environment_id, contract)"""
_RUNS = """
    SELECT run.* FROM unnest(%(feeds)s::bigint[]) feed, LATERAL (
        (SELECT * FROM registry_filerun WHERE feed_id = feed ORDER BY scheduled_at DESC LIMIT %(limit)s)
        UNION SELECT * FROM registry_filerun WHERE feed_id = feed AND closes_at > %(changed_at)s
        UNION SELECT * FROM registry_filerun WHERE feed_id = feed AND outcome IN ('late', 'missing')
            AND scheduled_at > (SELECT max(scheduled_at) - interval '1 day' FROM registry_filerun WHERE feed_id = feed)
    ) run ORDER BY scheduled_at"""
_ARRIVALS = r"""
    SELECT feed, arrived_at, name, source,
        (SELECT min(arrived_at) FROM registry_filedelivery WHERE feed_id = feed
            AND regexp_replace(name, '.*[/\\]', '') = regexp_replace(arrival.name, '.*[/\\]', '')
        ) < arrived_at AS is_repeated,
        ARRAY(SELECT timing_hash FROM registry_filerun WHERE feed_id = feed AND arrived_at = arrival.arrived_at
            AND file_name = name AND closes_at <= %(changed_at)s AND id <= last_run) AS taken_by,
        former_pattern
    FROM unnest(%(feeds)s::bigint[], %(starts)s::timestamptz[], %(last_runs)s::bigint[])
        AS period(feed, opens_at, last_run), LATERAL (
        SELECT DISTINCT ON (arrived_at, name) * FROM registry_filedelivery
        WHERE feed_id = feed AND arrived_at >= opens_at ORDER BY arrived_at, name) arrival
    ORDER BY arrived_at, name"""


def load_terms(feeds: QuerySet[FileFeed]) -> list[Terms]:
    """Return the terms of all contracts for files that are served where these feeds are."""
    has_feed = Exists(feeds.filter(integration=OuterRef("integration"), environment=OuterRef("environment")))
    releases = Release.objects.filter(has_feed).exclude(integration__state=Integration.State.RETIRED).in_force()
    contracts = sql.Sql(_CONTRACTS, "revision__document", output_field=JSONField())
    all_terms = []
    for integration_id, environment_id, definitions in releases.values_list("integration", "environment", contracts):
        for contract, definition in (definitions or {}).items():
            timing = Timing(*(definition.get(name) or "" for name in Timing._fields))
            all_terms.append(Terms(integration_id, environment_id, contract, timing))
    return all_terms


def load_histories(all_terms: Sequence[Terms], now: datetime, *, changed_at: datetime = NEVER) -> list[FileHistory]:
    """Return one history for each entry of `all_terms`. Stored runs that close after `changed_at` are judged again."""
    histories = [FileHistory(terms, FileFeed(), now) for terms in all_terms]
    by_feed, open_since = {}, {}
    feeds: Any = FileFeed.objects.raw(_FEEDS, {"terms": _write_terms(all_terms), "limit": MAX_LISTED})
    for feed in feeds if all_terms else ():
        history = by_feed[feed.pk] = histories[feed.place]
        history.feed, open_since[feed.pk] = feed, feed.open_since
        history.last_arrivals = [
            Arrival(datetime.fromisoformat(at), name, source) for at, name, source in feed.arrivals
        ]
    stored_runs = FileRun.objects.raw(_RUNS, {"feeds": list(by_feed), "limit": MAX_LISTED, "changed_at": changed_at})
    for run in stored_runs if by_feed else ():
        by_feed[run.feed_id].runs.append(run)
    for history in histories:
        history.runs += _build_new_runs(history, open_since.get(history.feed.pk) or now)
        history.runs.sort(key=lambda run: (run.due_at, run.scheduled_at))
        history.open_runs = [run for run in history.runs if _is_open(run, changed_at)]
    arrivals = _load_arrivals(by_feed, changed_at) if by_feed else {}
    _add_excuses(by_feed, now)
    for history in histories:
        history.judge(arrivals.get(history.feed.pk, ()))
    return histories


def _load_arrivals(by_feed: dict[int, FileHistory], changed_at: datetime) -> dict[int, list[Arrival]]:
    """Return the files that may count for the open runs, by the ID of the feed.

    A run that another process has stored meanwhile is still open here, so it mustn't take its file away.
    """
    starts, last_runs = [], []
    for history in by_feed.values():
        starts.append(min((run.opens_at for run in history.open_runs), default=NEVER))
        last_runs.append(max((run.pk or 0 for run in history.runs), default=0))
    rows = sql.select(_ARRIVALS, feeds=list(by_feed), starts=starts, last_runs=last_runs, changed_at=changed_at)
    arrivals = defaultdict(list)
    for feed_id, *columns in rows:
        arrivals[feed_id].append(Arrival(*columns))
    return arrivals


def _add_excuses(by_feed: dict[int, FileHistory], now: datetime) -> None:
    starts = [history.open_runs[0].scheduled_at for history in by_feed.values() if history.open_runs]
    since = min([now, *starts]) - EXCUSES_LISTED_FOR
    for excuse in FileExcuse.objects.filter(feed__in=by_feed, ends_at__gte=since).order_by("starts_at"):
        by_feed[excuse.feed_id].excuses.append(excuse)


def _is_open(run: FileRun, changed_at: datetime) -> bool:
    return run.pk is None or run.outcome == FileRun.Outcome.AWAITED or run.closes_at > changed_at


def _build_new_runs(history: FileHistory, since: datetime) -> list[FileRun]:
    """Build the runs that aren't stored yet: those that have opened, and at least one that is still to be due."""
    terms, now = history.terms, history.now
    planned = terms.timetable.list_runs(since, now) if history.feed.settled_at else _list_first_runs(terms, since, now)
    stored_times = {run.scheduled_at for run in history.runs}
    shared = {"feed_id": history.feed.pk, "contract": terms.contract, "file_pattern": terms.timing.file_pattern}
    timing_hash = hash_plain(list(terms.timing))[-16:]
    runs: list[FileRun] = []
    for run in planned:
        has_next = bool(runs) and runs[-1].due_at >= now
        if run.scheduled_at not in stored_times and (run.opens_at <= now or not has_next):
            runs.append(FileRun(**run._asdict(), **shared, timing_hash=timing_hash))
    return runs


def _list_first_runs(terms: Terms, served_since: datetime, now: datetime) -> list[Run]:
    """A new feed begins with its last few deadlines, so that their files can still be reported."""
    for days in LOOK_BACK_DAYS:
        runs = terms.timetable.list_runs(max(served_since, now - timedelta(days=days)), now)
        passed_count = sum(run.due_at < now for run in runs)
        if passed_count >= MAX_LISTED:
            break
    return runs[max(passed_count - MAX_LISTED, 0) :]


def _write_terms(all_terms: Sequence[Terms]) -> str:
    """Return the terms as JSON for `_FEEDS`, which uses `fragment` to find the versions with the same deadlines."""
    rows = []
    for place, terms in enumerate(all_terms):
        stated = {name: text for name, text in terms.timing._replace(file_pattern="")._asdict().items() if text}
        contract = {"name": terms.contract, "definition": stated}
        rows.append({"place": place, **terms._asdict(), "fragment": {"contracts": [contract]}})
    return json.dumps(rows)
