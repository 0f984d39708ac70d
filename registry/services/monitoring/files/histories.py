"""Loads the deliveries of any number of contracts with two queries, which read a few rows for each."""

import json
from collections.abc import Sequence
from datetime import datetime

from registry.design.definitions.due_times import MAX_LISTED, list_windows
from registry.models import sql
from registry.services.monitoring.files.punctuality import Arrival, FileHistory, Terms

_FEEDS = """
    SELECT feed.id, reported_since, listed_since, listed_at,
        ARRAY(SELECT json_build_array(arrived_at, name, source) FROM registry_filedelivery
            WHERE feed_id = feed.id ORDER BY arrived_at DESC LIMIT %(limit)s) AS arrivals,
        coalesce(
            (SELECT ended_at FROM registry_liveperiod period
                JOIN registry_revision revision ON revision.id = revision_id
                WHERE (period.integration_id, environment_id) = (terms.integration_id, terms.environment_id)
                    AND ended_at IS NOT NULL AND NOT document @> fragment ORDER BY ended_at DESC LIMIT 1),
            (SELECT min(started_at) FROM registry_liveperiod
                WHERE (integration_id, environment_id) = (terms.integration_id, terms.environment_id))) AS served_since
    FROM json_to_recordset(%(terms)s::json)
        AS terms(place int, integration_id bigint, environment_id bigint, contract text, fragment jsonb)
    LEFT JOIN registry_filefeed feed USING (integration_id, environment_id, contract)
    ORDER BY place"""
_FIRST_ARRIVALS = """
    SELECT arrival.* FROM unnest(%(feeds)s::bigint[], %(starts)s::timestamptz[], %(ends)s::timestamptz[])
        WITH ORDINALITY AS period(feed, opens_at, closes_at, place)
    LEFT JOIN LATERAL (SELECT arrived_at, name, source FROM registry_filedelivery
        WHERE feed_id = feed AND arrived_at >= opens_at AND arrived_at < closes_at
        ORDER BY arrived_at LIMIT 1) arrival ON true
    ORDER BY place"""


def load_histories(all_terms: Sequence[Terms], now: datetime) -> list[FileHistory]:
    """Return one history for each entry of `all_terms`, in the same order."""
    if not all_terms:
        return []
    histories, deadlines = [], []
    feeds = sql.select(_FEEDS, terms=_write_terms(all_terms), limit=MAX_LISTED)
    for terms, feed in zip(all_terms, feeds, strict=True):
        arrivals = [Arrival(datetime.fromisoformat(at), name, source) for at, name, source in feed.arrivals]
        history = FileHistory(terms, feed.reported_since, feed.listed_since, feed.listed_at, arrivals)
        histories.append(history)
        for window in list_windows(terms.schedule, terms.deadline, now) if terms.deadline else ():
            if window.due_at > (feed.served_since or now):
                deadlines.append((history, feed.id, window))
    rows = sql.select(
        _FIRST_ARRIVALS,
        feeds=[feed_id for _, feed_id, _ in deadlines],
        starts=[window.opens_at for *_, window in deadlines],
        ends=[window.closes_at for *_, window in deadlines],
    )
    for (history, _, window), row in zip(deadlines, rows, strict=True):
        history.due_files.append(history.judge(window.due_at, Arrival(*row) if row.arrived_at else None, now))
    return histories


def _write_terms(all_terms: Sequence[Terms]) -> str:
    """Return the terms as JSON for `_FEEDS`, which uses `fragment` to find versions with this deadline and schedule."""
    rows = []
    for place, terms in enumerate(all_terms):
        contract = {"name": terms.contract, "definition": {"schedule": terms.schedule, "deadline": terms.deadline}}
        rows.append({"place": place, **terms._asdict(), "fragment": {"contracts": [contract]}})
    return json.dumps(rows)
