"""What a contract's settings would have done to the measured calls."""

from collections.abc import Iterator
from dataclasses import dataclass, replace

from registry.design.quantities.plurals import format_count
from registry.design.record.contracts import Contract
from registry.design.record.policy import CircuitBreaker

from .differences import LIMITS, TIMEOUTS, find_peak, locate_contract, locate_setting
from .proposals import MIN_CALLS
from .summary import MIN_EPISODE_PERCENT, Summary
from .wording import format_p99, format_percent, format_rough

AVERAGED = "From 5-minute averages over all instances"


@dataclass(frozen=True, slots=True)
class Estimate:
    pointer: str
    label: str
    setting: str
    measured: str
    effect: str = ""
    precision: str = ""
    has_effect: bool = False


def list_estimates(contract: Contract, environment: str, summary: Summary) -> Iterator[Estimate]:
    policy = contract.policy.for_environment(environment)
    expected = contract.expected_requests_per_minute
    usual_load, peak_load = format_rough(summary.usual_per_minute), format_rough(summary.peak_per_minute)
    pointer = f"{locate_contract(contract)}.expected_requests_per_minute"
    measured = f"Usually {usual_load} a minute, at most {peak_load}"
    yield Estimate(pointer, "Expected load", _format_setting(expected, "a minute"), measured, precision=f"{AVERAGED}.")
    for (part, name), label in TIMEOUTS.items():
        pointer = locate_setting(contract, environment, part, name)
        estimate = _estimate_timeout(
            pointer, f"{label.capitalize()} timeout", getattr(getattr(policy, part), name), summary
        )
        if policy.operations and estimate.effect:
            estimate = replace(estimate, precision=f"{estimate.precision} This includes operations with own timeouts.")
        yield estimate
    for name, (_, label) in LIMITS.items():
        pointer = locate_setting(contract, environment, "rate_limit", name)
        limit = getattr(policy.rate_limit, name)
        yield _estimate_limit(
            pointer,
            label.removeprefix("the ").capitalize(),
            limit,
            summary,
            *find_peak(policy.rate_limit, name, summary),
        )
    pointer = locate_setting(contract, environment, "circuit_breaker", "failure_percent")
    yield _estimate_breaker(pointer, policy.circuit_breaker, summary)


def _format_setting(number: int | None, unit: str) -> str:
    return "" if number is None else f"{number:,} {unit}"


def _estimate_timeout(pointer: str, label: str, timeout_ms: int | None, summary: Summary) -> Estimate:
    setting = _format_setting(timeout_ms, "ms")
    p99 = summary.estimate_p99_ms()
    if p99 is None:
        return Estimate(pointer, label, setting, "Latency not observed", precision="The source has no histogram.")
    if summary.timed_calls < MIN_CALLS:
        return Estimate(pointer, label, setting, "Latency not observed", precision="There were too few calls.")
    if timeout_ms is None:
        return Estimate(pointer, label, setting, format_p99(p99))
    share = summary.estimate_share_slower(timeout_ms)
    if not share.high:
        precision = "Calls that an earlier timeout ended count with that duration."
        return Estimate(pointer, label, setting, format_p99(p99), "Would have cut off no calls.", precision)
    effect = f"Would have cut off about {format_percent(share.likely)} of calls."
    precision = f"The buckets allow {format_percent(share.low)} to {format_percent(share.high)}."
    if share.low == share.high:
        precision = "Counted per attempt."
    return Estimate(pointer, label, setting, format_p99(p99), effect, precision, share.likely >= 0.01)


def _estimate_limit(pointer: str, label: str, limit: int | None, summary: Summary, peak: float, scope: str) -> Estimate:
    setting = _format_setting(limit, "a minute")
    measured = f"At most {format_rough(peak)} a minute {scope}"
    if not peak:
        return Estimate(pointer, label, setting, "The load of one instance is not observed")
    if limit is None:
        return Estimate(pointer, label, setting, measured)
    # An instance is assumed to have the same share of the calls as at the peak.
    share_of_load = peak / summary.peak_per_minute
    levels = [(load * share_of_load, seconds) for load, seconds in summary.seconds_by_load.items()]
    refused = sum(max(load - limit, 0) * seconds for load, seconds in levels)
    effect = "Would have refused no calls."
    if refused:
        share = refused / sum(load * seconds for load, seconds in levels)
        effect = f"Would have refused about {format_percent(share)} of calls."
    return Estimate(
        pointer, label, setting, measured, effect, "From 5-minute averages: bursts are missed.", bool(refused)
    )


def _estimate_breaker(pointer: str, breaker: CircuitBreaker, summary: Summary) -> Estimate:
    label = "Circuit breaker"
    setting = _format_setting(breaker.failure_percent, "% failures")
    measured = f"{format_percent(summary.failed / summary.calls)} of calls failed"
    if breaker.failure_percent is None or breaker.window_seconds is None:
        return Estimate(pointer, label, setting, measured)
    needed_per_minute = 60 * (breaker.minimum_calls or 0) / breaker.window_seconds
    count = sum(
        episode.error_percent >= breaker.failure_percent and episode.per_minute >= needed_per_minute
        for episode in summary.episodes
    )
    effect = f"Would have opened {format_count(count, 'time')}." if count else "Would not have opened."
    precision = f"{AVERAGED}: short outages are missed, and a long one counts once."
    if breaker.consecutive_failures or breaker.slow_calls_percent:
        precision += " Consecutive failures and slow calls aren't estimated."
    if breaker.failure_percent < MIN_EPISODE_PERCENT:
        precision += f" Periods with less than {MIN_EPISODE_PERCENT} % failures aren't stored."
    return Estimate(pointer, label, setting, measured, effect, precision, bool(count))
