"""Finds the signed timeout that ended an SDK's attempts. Reports don't name it, but say how long the calls took."""

import math
from collections.abc import Iterable, Mapping
from typing import NamedTuple

from registry.design.record.durations import format_ms

from .summary import NEAR_TIMEOUT

MAX_NAMED = 3


class Timeout(NamedTuple):
    ms: int
    name: str


class FailedCalls(NamedTuple):
    """Bounds on the durations of the latest calls that timed out. The defaults say nothing."""

    shortest_ms: float = 0
    longest_ms: float = math.inf
    were_retried: bool = False


def find_timeouts(policies: Iterable[Mapping[str, int]], calls: FailedCalls) -> list[Timeout]:
    """Each policy has the timeouts, by name, of one operation in one release. Return those that may have expired."""
    fitting, shortest, of_connections = set(), set(), set()
    for policy in policies:
        timeouts = [Timeout(ms, name) for name, ms in policy.items() if name != "connect"]
        timeouts.sort(key=lambda timeout: timeout.ms)
        shortest.update(timeouts[:1])
        for index, timeout in enumerate(timeouts):
            if _fits(timeout, calls):
                fitting.update(timeouts[: index + 1])
                break
            # Only the read timeout lets an attempt outlast it: it begins again with each part of an answer.
            if timeout.name != "read":
                break
        if "connect" in policy and _fits(connect := Timeout(policy["connect"], "connect"), calls):
            of_connections.add(connect)
    return sorted(fitting or of_connections or shortest)


def _fits(timeout: Timeout, calls: FailedCalls) -> bool:
    """Whether calls that this timeout ends would take about as long as these did."""
    if NEAR_TIMEOUT * timeout.ms > calls.longest_ms:
        return False
    may_add_up = calls.were_retried and timeout.name != "total"
    return may_add_up or timeout.ms >= NEAR_TIMEOUT * calls.shortest_ms


def describe_timeouts(timeouts: list[Timeout]) -> str:
    if len(timeouts) > MAX_NAMED:
        return f"Calls hit a signed timeout, between {format_ms(timeouts[0].ms)} and {format_ms(timeouts[-1].ms)}."
    phrases = [f"the {timeout.name} timeout of {format_ms(timeout.ms)}" for timeout in timeouts]
    return f"Calls hit {' or '.join(phrases)}."
