"""What other settings would have done to the calls that SDKs counted, as far as the counts allow (ADR 56)."""

import math
from collections.abc import Iterator
from dataclasses import dataclass, replace
from typing import ClassVar

from registry.design.phrases import format_count
from registry.design.record.contracts import Contract
from registry.design.record.durations import format_ms
from registry.design.record.policy import FALLBACK_TIMEOUTS_MS, Policy, RateLimit
from registry.design.record.retried_failures import find_retried, name_statuses

from .counted_calls import CountedCalls
from .differences import TIMEOUTS

Side = tuple[Contract, Policy]
"""A contract before or after the change, with its policy for one environment or operation."""
_TIMEOUTS = {("timeouts", "connect_ms"): "connect", **TIMEOUTS}
_LIMITS = {
    "requests_per_minute": "limit per minute",
    "daily_quota": "daily quota",
    "burst_per_second": "limit per second",
    "max_concurrent_calls": "limit of concurrent calls",
}


@dataclass(frozen=True, slots=True)
class Loss:
    """The successful calls of one environment that a change would have ended, at least and at most."""

    counted: CountedCalls
    fewest: int
    most: int
    outcome: str

    @property
    def share(self) -> float:
        return min(self.most / max(self.counted.calls, 1), 1)

    @property
    def sentence(self) -> str:
        percent = math.ceil(round(100 * self.share, 6))
        is_exact = 100 * self.fewest == percent * self.counted.calls
        figure = f"{percent} %" if is_exact else f"Up to {percent} %"
        return f"{figure} of {self.counted.environment_name}'s calls would have {self.outcome}."


@dataclass(frozen=True, slots=True)
class Change:
    title: str
    advice: ClassVar[str] = ""

    def describe_effect(self, counted: CountedCalls) -> str:
        raise NotImplementedError

    def find_loss(self, counted: CountedCalls) -> Loss | None:
        return None


@dataclass(frozen=True, slots=True)
class ShorterTimeout(Change):
    limit_ms: int
    is_whole_call: bool
    """Whether it limits a call with all its retries, and not one attempt."""
    applies_to_all: bool
    """Whether it is known to apply to all counted calls, and not only to some operations."""
    includes_body: bool
    """Whether it runs until the response's body has been read."""
    is_for_connecting: bool

    def describe_effect(self, counted: CountedCalls) -> str:
        slower = counted.describe_lost(
            self.limit_ms, is_whole_call=self.is_whole_call, applies_to_all=self.applies_to_all
        )
        doubts = counted.list_doubts(self.limit_ms) if self.includes_body else []
        return " ".join([f"{counted.span}, {slower}.", *doubts])

    def find_loss(self, counted: CountedCalls) -> Loss | None:
        """Return None for a connect timeout, because the counts don't show how long connecting took."""
        lost = counted.count_lost(self.limit_ms, is_whole_call=self.is_whole_call, applies_to_all=self.applies_to_all)
        return None if self.is_for_connecting else Loss(counted, *lost, "timed out")


class FirstTimeout(ShorterTimeout):
    advice = "A slower call will end with the client's timeout error."


@dataclass(frozen=True, slots=True)
class LongerTimeout(Change):
    old_ms: int

    def describe_effect(self, counted: CountedCalls) -> str:
        """Say what the change would have done. The counts don't say which of the signed timeouts an attempt hit."""
        if counted.own_timeout_ms and counted.own_timeout_ms <= self.old_ms:
            own = f"the service's own timeout was {format_ms(counted.own_timeout_ms)}"
            return f"{counted.span}, {own}. Calls that hit it won't benefit from a longer signed timeout."
        if not counted.timeouts:
            return f"{counted.span}, none of {format_count(counted.calls, 'call')} hit a timeout."
        hits = f"up to {format_count(counted.timeouts, 'attempt')} hit a timeout"
        calls = format_count(counted.calls, "call")
        return f"{counted.span}, {hits}, in {calls}. How long they would have taken isn't known."


@dataclass(frozen=True, slots=True)
class FewerRetries(Change):
    kept_retries: int

    def find_loss(self, counted: CountedCalls) -> Loss:
        """Return an upper bound: each call that would have failed used more retries than the new limit allows."""
        most = min(
            counted.retries // (self.kept_retries + 1), counted.rescued + counted.mixed_calls - counted.mixed_failures
        )
        return Loss(counted, 0, most, "failed")

    def describe_effect(self, counted: CountedCalls) -> str:
        most = self.find_loss(counted).most
        retries = "a retry"
        if self.kept_retries:
            retries = f"more than {format_count(self.kept_retries, 'retry', 'retries')}"
        calls = format_count(counted.calls, "call")
        if most <= 0:
            return f"{counted.span}, none of {calls} needed {retries} to succeed."
        return f"{counted.span}, up to {most:,} of {calls} would have failed, because they needed {retries}."


@dataclass(frozen=True, slots=True)
class LowerLimit(Change):
    name: str
    limit: int
    is_shared: bool

    def describe_effect(self, counted: CountedCalls) -> str:
        doubt = ""
        if self.name == "requests_per_minute":
            if counted.busiest_minute <= self.limit < 2 * counted.busiest_minute:
                doubt = " A burst across a minute boundary may have exceeded the limit."
            peak = f"the busiest minute had about {format_count(counted.busiest_minute, 'call')}"
        elif self.name == "daily_quota":
            peak = f"the busiest day (UTC) had {format_count(counted.busiest_day, 'call')}"
        elif self.name == "max_concurrent_calls":
            return "Concurrent calls aren't counted, so the effect isn't known."
        else:
            return "Calls are only counted by the minute, so the effect isn't known."
        if self.is_shared:
            return f"{counted.span}, {peak}, and the new limit is {self.limit:,}.{doubt}"
        return f"{counted.span}, {peak} from all instances together. The new limit is {self.limit:,} for each.{doubt}"


def list_changes(old: Contract, new: Contract, environment: str) -> list[Change]:
    before, after = old.policy.for_environment(environment), new.policy.for_environment(environment)
    changes = list(_compare_calls((old, before), (new, after), applies_to_all=not after.operations))
    inherited = list(_compare_calls((old, before), (new, after), applies_to_all=False))
    for name in dict.fromkeys(own.operation for own in (*after.operations, *before.operations)):
        old_side, new_side = (old, before.for_operation_named(name)), (new, after.for_operation_named(name))
        for change in _compare_calls(old_side, new_side, applies_to_all=False):
            if change not in inherited:
                changes.append(replace(change, title=f"{change.title} for {name}"))
    if before.retry.max_retries and _is_lower(after.retry_budget.share_percent, before.retry_budget.share_percent):
        changes.append(FewerRetries("A lower retry budget", 0))
    return [*changes, *_compare_limits(before.rate_limit, after.rate_limit)]


def _is_lower(new: int | None, old: int | None) -> bool:
    return (new or math.inf) < (old or math.inf)


def _compare_calls(old: Side, new: Side, *, applies_to_all: bool) -> Iterator[Change]:
    yield from _compare_timeouts(old[1], new[1], applies_to_all=applies_to_all)
    yield from _compare_retries(old, new)


def _compare_timeouts(before: Policy, after: Policy, *, applies_to_all: bool) -> Iterator[Change]:
    for (part, name), label in _TIMEOUTS.items():
        old_ms, new_ms = getattr(getattr(before, part), name), getattr(getattr(after, part), name)
        if old_ms == new_ms:
            continue
        is_whole_call, includes_body = name == "total_ms", name in ("total_ms", "attempt_timeout_ms")
        is_for_connecting = name == "connect_ms"
        if old_ms is None:
            yield FirstTimeout(
                f"A first {label} timeout", new_ms, is_whole_call, applies_to_all, includes_body, is_for_connecting
            )
        elif _is_lower(new_ms, old_ms):
            yield ShorterTimeout(
                f"A shorter {label} timeout", new_ms, is_whole_call, applies_to_all, includes_body, is_for_connecting
            )
        elif new_ms:
            yield LongerTimeout(f"A longer {label} timeout", old_ms)
        elif _is_lower(FALLBACK_TIMEOUTS_MS.get(name), old_ms):
            title = f"The SDKs' own {label} timeout, in “full” mode"
            yield ShorterTimeout(
                title,
                FALLBACK_TIMEOUTS_MS[name],
                is_whole_call,
                applies_to_all=False,
                includes_body=includes_body,
                is_for_connecting=is_for_connecting,
            )
        else:
            yield LongerTimeout(f"No {label} timeout", old_ms)


def _compare_retries(old_side: Side, new_side: Side) -> Iterator[Change]:
    old, new = old_side[1].retry, new_side[1].retry
    if not old.max_retries:
        return
    before, after = find_retried(old_side[0], old), find_retried(new_side[0], new)
    dropped = [f"status {name}" for name in name_statuses(old_side[0], before.statuses - after.statuses)]
    if before.has_network_errors and not after.has_network_errors:
        dropped.append("a network error")
    remaining_retries = new.max_retries or 0
    if remaining_retries < old.max_retries:
        yield FewerRetries("Fewer retries", 0 if dropped else remaining_retries)
    elif dropped:
        yield FewerRetries(f"No retry after {' or '.join(dropped)}", 0)


def _compare_limits(before: RateLimit, after: RateLimit) -> Iterator[Change]:
    is_shared = bool(after.shared_by_instances)
    for name, label in _LIMITS.items():
        limit = getattr(after, name)
        if _is_lower(limit, getattr(before, name)):
            yield LowerLimit(f"A lower {label}", name, limit, is_shared)
        elif limit and is_shared and not before.shared_by_instances and name != "max_concurrent_calls":
            yield LowerLimit(f"A shared {label}", name, limit, is_shared)
