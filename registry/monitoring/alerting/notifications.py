"""Follows Alertmanager's counters of notifications. They usually name only the channel, such as Slack."""

import re
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator
from typing import Any, NamedTuple

from prometheus_client.parser import text_string_to_metric_families

from registry.design.alerts.routes import format_receivers
from registry.monitoring.alerting.clusters import Member

CHANNELS = {"pagerduty": "PagerDuty", "slack": "Slack", "email": "e-mail", "webhook": "webhook"}
MAX_PAUSE_S = 120
"""Longer than the pause between two tries of one notification."""
MAX_MEMBERS = 20
"""How many processes are remembered. One that misses a reading may be back at the next."""
_PREFIX = "alertmanager_notification"
_SECONDS = {"ms": 0.001, "s": 1, "m": 60, "h": 3_600, "d": 86_400, "w": 604_800, "y": 31_536_000}


class Count(NamedTuple):
    """The notifications of one channel and receiver. These two fields, `count[:2]`, are its key."""

    channel: str
    receiver: str
    """Empty unless Alertmanager has the feature `receiver-name-in-metrics`."""
    failed: float = 0
    accepted: float = 0
    retried_until_s: float = 0
    """When Alertmanager will have tried the last failed notification again. 0 if none is failing."""
    failed_tries: float = 0
    next_try_by_s: float = 0
    """Alertmanager keeps trying a receiver that is down, and counts the failure only after a `group_interval`."""
    has_given_up: bool = False
    """Whether the retries had stopped at this reading. Only then is what the next one counts known to be later."""


MemberCounts = list[tuple[str, list[Count]]]
"""The key of each process with its counters, the most recently read first."""


def measure_increases(
    members: Iterable[Member], earlier: MemberCounts, last_read_s: float
) -> tuple[list[Count], MemberCounts]:
    """Return what is proven to have been counted since the last reading, and what the next one has to know.

    Each process is compared with itself. Sums would fall and rise as members leave and return.
    """
    known = dict(earlier)
    current = {member.key: (member, list(_parse_counts(member.metrics))) for member in members}
    increases: dict[tuple[str, str], Count] = {}
    for key, (member, counts) in current.items():
        before = {count[:2]: count for count in map(Count._make, known.get(key, ()))}
        if key not in known and member.started_at_s < last_read_s:
            before = {count[:2]: count for count in counts}  # Nobody knows when it counted these.
        for count in counts:
            nothing = Count(*count[:2])
            increase = _add(count, before.get(count[:2], nothing), factor=-1)
            if min(increase.failed, increase.failed_tries) < 0:  # It has restarted, and doesn't say when.
                increase = count
            increases[count[:2]] = _add(increases.get(count[:2], nothing), increase)
    remembered = []
    for key, (_, counts) in current.items():
        remembered.append((key, [count for count in counts if count != Count(*count[:2])]))
    remembered += [(key, counts) for key, counts in earlier if key not in current]
    return sorted(increases.values()), remembered[:MAX_MEMBERS]


def _add(count: Count, other: Count, *, factor: int = 1) -> Count:
    return count._replace(
        failed=count.failed + factor * other.failed,
        accepted=count.accepted + factor * other.accepted,
        failed_tries=count.failed_tries + factor * other.failed_tries,
    )


def count_notifications(
    increases: Iterable[Count], earlier: Iterable[Count], route: dict[str, Any], now_s: float
) -> list[Count]:
    """Return the counters that have had failures.

    A failure lasts until a notification is accepted. That may be another receiver's, so where counters name none,
    it only counts after the retries have stopped.
    """
    before = {count[:2]: count for count in earlier}
    counts = []
    for increase in increases:
        last = before.get(increase[:2], Count(*increase[:2]))
        retried_until_s = last.retried_until_s
        next_try_by_s = last.next_try_by_s if last.next_try_by_s > now_s else 0
        if increase.failed_tries and (increase.accepted <= 0 or not increase.receiver):
            next_try_by_s = now_s + MAX_PAUSE_S
        if increase.failed:
            next_try_by_s = 0
            retried_until_s = now_s + 2 * _parse_seconds(route.get("group_interval", "5m"))
        elif increase.accepted > 0 and (increase.receiver or last.has_given_up):
            retried_until_s = 0
        count = _add(last, increase)
        if count.failed or count.failed_tries or retried_until_s:
            counts.append(
                count._replace(
                    retried_until_s=retried_until_s, next_try_by_s=next_try_by_s, has_given_up=now_s > retried_until_s
                )
            )
    return counts


def _parse_counts(metrics: str) -> Iterator[Count]:
    totals: dict[tuple[str, str], Counter[str]] = defaultdict(Counter)
    lines = [line for line in metrics.splitlines() if line.startswith(_PREFIX) and "_total{" in line]
    for family in text_string_to_metric_families("\n".join(lines)):
        for name, labels, amount, *_ in family.samples:
            totals[labels.get("integration", ""), labels.get("receiver_name", "")][name] += int(amount)
    for (channel, receiver), own in sorted(totals.items()):
        if channel in CHANNELS:
            failed_tries = own[f"{_PREFIX}_requests_failed_total"]
            accepted = own[f"{_PREFIX}_requests_total"] - failed_tries
            yield Count(channel, receiver, own[f"{_PREFIX}s_failed_total"], accepted, failed_tries=failed_tries)


def _parse_seconds(duration: str) -> float:
    return sum(int(number) * _SECONDS[unit] for number, unit in re.findall(r"(\d+)(ms|\w)", duration))


def list_failing(stored: Iterable[Iterable[Any]]) -> list[Count]:
    return [count for count in map(Count._make, stored) if count.retried_until_s or count.next_try_by_s]


def describe_failures(failing: list[Count]) -> str:
    if channels := [CHANNELS[count.channel] for count in failing if not count.receiver]:
        return f"Alertmanager failed to send notifications by {' and '.join(channels)}. Only its log says to whom."
    return f"Alertmanager failed to send notifications to {format_receivers([count.receiver for count in failing])}."
