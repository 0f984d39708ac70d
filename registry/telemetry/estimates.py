"""What was measured about a contract's load, limits and breaker."""

from collections.abc import Iterator
from dataclasses import dataclass, replace

from registry.design.phrases import format_count
from registry.design.record.contracts import Contract
from registry.design.record.durations import format_amount

from .counted_calls import CountedCalls
from .differences import LIMITS, find_peak, locate_contract, locate_setting
from .proposals import LOAD_HEADROOM, MAX_PER_MINUTE, MIN_CALLS, round_up
from .summary import Summary
from .wording import format_percent, format_period, format_rough

AVERAGED = "From 5-minute averages over all instances"
BURSTS = "From 5-minute averages: bursts are missed."


@dataclass(frozen=True, slots=True)
class Estimate:
    """What was measured about one setting, in words. `pointer` is the setting's place in the record."""

    pointer: str
    label: str
    setting: str
    """The value that the design states, or ""."""
    measured: str
    precision: str = ""
    span: str = ""
    """When and where the calls were counted."""
    proposal: str = ""
    """A value for a blank setting, as a person would type it."""


def list_estimates(contract: Contract, environment: str, summary: Summary) -> Iterator[Estimate]:
    policy = contract.policy.for_environment(environment)
    expected = contract.expected_requests_per_minute
    usual_load, peak_load = format_rough(summary.usual_per_minute), format_rough(summary.peak_per_minute)
    pointer = f"{locate_contract(contract)}.expected_requests_per_minute"
    measured = f"Usually {usual_load} a minute, at most {peak_load}"
    proposal = propose_load(contract, summary.usual_per_minute) if summary.calls >= MIN_CALLS else ""
    setting = format_setting(expected, "a minute")
    yield Estimate(pointer, "Expected load", setting, measured, precision=f"{AVERAGED}.", proposal=proposal)
    for name, (_, label) in LIMITS.items():
        pointer = locate_setting(contract, environment, "rate_limit", name)
        setting = format_setting(getattr(policy.rate_limit, name), "a minute")
        peak, scope = find_peak(policy.rate_limit, name, summary)
        measured = (
            f"At most {format_rough(peak)} a minute {scope}" if peak else "The load of one instance is not observed"
        )
        yield Estimate(pointer, label.removeprefix("the ").capitalize(), setting, measured, precision=BURSTS)
    pointer = locate_setting(contract, environment, "circuit_breaker", "failure_percent")
    setting = format_setting(policy.circuit_breaker.failure_percent, "% failures")
    measured = "It isn't known how many calls failed"
    if summary.are_outcomes_known:
        measured = f"{format_percent(summary.failed / summary.calls)} of calls failed"
    yield Estimate(pointer, "Circuit breaker", setting, measured)


def propose_load(contract: Contract, usual_per_minute: float) -> str:
    if contract.expected_requests_per_minute is not None:
        return ""
    return f"{round_up(LOAD_HEADROOM * usual_per_minute, MAX_PER_MINUTE)} per minute"


def format_setting(number: int | None, unit: str) -> str:
    return "" if number is None else format_amount(number, unit)


def estimate_counted_load(contract: Contract, counted: CountedCalls) -> Estimate:
    pointer = f"{locate_contract(contract)}.expected_requests_per_minute"
    setting = format_setting(contract.expected_requests_per_minute, "a minute")
    measured = f"Too few to propose a value: {format_count(counted.calls, 'call')} of the {MIN_CALLS} needed"
    estimate = Estimate(pointer, "Expected load", setting, measured, span=counted.span)
    if counted.calls < MIN_CALLS:
        return estimate
    per_minute = counted.calls / counted.active_minutes
    period = format_period(60 * counted.active_minutes)
    return replace(
        estimate,
        measured=f"About {format_rough(per_minute)} a minute, in {period} of traffic",
        precision=f"The busiest minute had about {format_count(counted.busiest_minute, 'call')}.",
        proposal=propose_load(contract, per_minute),
    )
