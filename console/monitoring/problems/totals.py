"""What *Problems* only counts: what there is to tidy up, and what isn't set up. One query, with capped counts.

The constants with SQL are what follows FROM. `shared` has the problems that all records have, such as with alerting.
"""

from typing import Any

from django.utils import timezone

from console.forms.form_pages import Link
from console.monitoring.problems.board import Row
from console.monitoring.problems.tabs import TIDY
from registry.models import sql
from registry.models.monitoring.alerts import REPEATED_WITHIN
from registry.models.monitoring.conditions import Level
from registry.monitoring.promises.condition import Condition
from registry.monitoring.promises.promise import Kind, Step
from registry.monitoring.promises.situation import OVERDUE_AFTER

MAX_COUNT = 999
_OBSERVED = "registry_observation WHERE ended_at IS NULL AND coalesce(accepted_until <= %(now)s, true) AND"
_UNREVIEWED = """registry_override own WHERE ended_at IS NOT NULL AND reviewed_at IS NULL AND NOT EXISTS (
    SELECT FROM registry_override WHERE original_id = coalesce(own.original_id, own.id) AND id > own.id)"""
_STUCK_REVIEWS = """registry_review
    WHERE state = 'open' AND id IN (SELECT review_id FROM registry_reviewcheck WHERE obstacle <> '')"""
_STORED = "registry_storedcondition WHERE environment_id = ANY(%(environments)s)"
UNTIDY = (
    ("missed-levels", "Missed service levels", f"{_STORED} AND level = {Level.UNTIDY}"),
    ("undesigned", "Calls without a design", f"{_OBSERVED} state = 'undesigned'"),
    ("conflicts", "Conflicts between designs", "registry_surveyfinding"),
    ("differences", "Retired, but still called", f"{_OBSERVED} state = 'different' AND kind = 'retired'"),
    ("differences", "Live, but not called", f"{_OBSERVED} state = 'silent'"),
    ("overrides", "Overrides to review", _UNREVIEWED),
    ("reviews", "Reviews that can't finish", _STUCK_REVIEWS),
)
"""The list behind each count, its label, and its rows."""
NOT_SET_UP: dict[str, str] = {
    Kind.SETTINGS: "SDKs",
    Kind.SERVICE_LEVEL: "Call counts",
    Kind.GRAPHQL_ERRORS: "GraphQL errors",
    Kind.ALERT: "Alerts",
    Kind.ROLLBACK: "Automatic rollbacks",
    Kind.SYNTHETIC_CHECK: "Synthetic checks",
    Kind.SCENARIO: "Test results",
    Kind.PACT: "Pacts",
    Kind.DEDUPLICATION: "Consumers",
    Kind.FILE: "File deliveries",
    Kind.TOPIC: "Brokers",
    Kind.DEAD_LETTER_QUEUE: "Queues",
}


def _write_count(rows: str, columns: str = "") -> str:
    return f"(SELECT count(*) FROM (SELECT {columns} FROM {rows} LIMIT {MAX_COUNT + 1}) capped)"  # noqa: S608


_LIVE = "registry_liveperiod WHERE environment_id = ANY(%(environments)s) AND ended_at IS NULL"
_FIRING = "registry_alert WHERE ended_at IS NULL AND greatest(seen_at, polled_at) >= %(heard_since)s"
_DIFFERENT = f"{_OBSERVED} state IN ('different', 'silent')"
_TOTALS = f"""
    SELECT {_write_count(_FIRING)} AS firing, {_write_count(_DIFFERENT)} AS different,
        ARRAY[{", ".join(_write_count(rows) for *_, rows in UNTIDY)}] AS untidy,
        ARRAY(SELECT {_write_count(f"{_STORED} AND level = {Level.NOT_SET_UP} AND kind = asked")}
            FROM unnest(%(kinds)s::text[]) asked) AS not_set_up,
        {_write_count(_LIVE, "DISTINCT integration_id")} AS live,
        coalesce((SELECT max(judged_at) FROM registry_judgement), (SELECT min(started_at) FROM {_LIVE})) AS judged_at,
        ARRAY(SELECT DISTINCT ARRAY[title, step ->> 0, step ->> 1] FROM (SELECT title, step FROM {_STORED}
            AND level < {Level.NOT_SET_UP} AND is_installation_wide LIMIT {MAX_COUNT}) capped) AS shared"""  # noqa: S608


def _format_count(count: int) -> str:
    return f"{MAX_COUNT}+" if count > MAX_COUNT else str(count)


def load_totals(environment_ids: list[int], side: str) -> dict[str, Any]:
    now, kinds = timezone.now(), list(map(str, NOT_SET_UP))
    [totals] = sql.select(
        _TOTALS, environments=environment_ids, kinds=kinds, now=now, heard_since=now - REPEATED_WITHIN
    )
    untidy, not_set_up, shared_rows = [], [], []
    for (source, label, _), count in zip(UNTIDY, totals.untidy, strict=True):
        if count:
            url = f"?source={source}&in={side}" if source == "missed-levels" else f"?source={source}"
            untidy.append((Link(label, url), _format_count(count)))
    for (kind, label), count in zip(NOT_SET_UP.items(), totals.not_set_up, strict=True):
        if count:
            not_set_up.append((Link(label, f"?source=not-set-up&kind={kind}&in={side}"), _format_count(count)))
    for title, label, path in totals.shared:
        problem = Condition(Kind.ALERT, Level.ATTENTION, "", title, "", Step(label, path), environment_id=None)
        shared_rows.append(Row("All alerts", path, [problem]))
    is_overdue = totals.live and totals.judged_at < now - OVERDUE_AFTER
    tab_counts = {"alerts": totals.firing, "differences": totals.different, TIDY: sum(totals.untidy)}
    return {
        "tab_counts": {tab: _format_count(count) for tab, count in tab_counts.items() if count},
        "judged_at": totals.judged_at,
        "untidy": untidy,
        "not_set_up": not_set_up,
        "shared_rows": shared_rows,
        "live_count": _format_count(totals.live),
        "is_overdue": is_overdue,
    }
