"""Where measured calls and brokers contradict a design. A difference is only stated if it is certain.

A share of slower calls above 0.01 means that the p99 is above that limit. Its `low` is the share that is certain.
"""

from collections.abc import Collection, Iterator
from dataclasses import dataclass, field
from typing import Any

from registry.design.record import pointers
from registry.design.record.base import format_duration, to_seconds
from registry.design.record.contracts import Contract
from registry.design.record.durations import format_ms
from registry.design.record.policy import DAY_MS, Policy, RateLimit
from registry.design.record.sla import ServiceLevels
from registry.design.record.topics import Topic

from . import proposals
from .proposals import MAX_PER_MINUTE, MIN_CALLS, round_up
from .summary import Summary
from .wording import format_p99, format_percent, format_rough

LOAD_TOLERANCE = 1.2
NEAR_LIMIT = 0.8
MIN_FAILURES = 5
FAILING_PERCENT = 5
TIMEOUTS = {
    ("retry", "attempt_timeout_ms"): "attempt",
    ("timeouts", "read_ms"): "read",
    ("timeouts", "total_ms"): "total",
}
LIMITS = {
    "requests_per_minute": ("limit", "the limit"),
    "provider_requests_per_minute": ("provider_limit", "the provider's limit"),
}
FOREVER = -1


@dataclass(frozen=True, slots=True)
class Difference:
    kind: str
    title: str
    designed: str
    observed: str
    fix: dict[str, Any] = field(default_factory=dict)
    """The values that would make the design true, by their pointers."""


@dataclass(frozen=True, slots=True)
class BrokerTopic:
    """What a broker reports about a topic. Unknown values are None."""

    exists: bool | None = None
    partitions: int | None = None
    retention_ms: int | None = None
    consumer_groups: Collection[str] | None = None


def locate_contract(contract: Contract) -> str:
    return f"contracts{pointers.format_key_step(contract.name or '')}"


def locate_setting(contract: Contract, environment: str, part: str, name: str) -> str:
    """Return the pointer of the value that applies in an environment."""
    overrides = (policy for policy in contract.policy.environments if policy.environment == environment)
    is_overridden = any(getattr(getattr(policy, part), name) is not None for policy in overrides)
    step = f".environments{pointers.format_key_step(environment)}" if is_overridden else ""
    return f"{locate_contract(contract)}.policy{step}.{part}.{name}"


def find_shortest_timeout_ms(policy: Policy) -> int | None:
    return min(filter(None, (getattr(getattr(policy, part), name) for part, name in TIMEOUTS)), default=None)


def compare_policy(contract: Contract, environment: str, summary: Summary) -> Iterator[Difference]:
    policy = contract.policy.for_environment(environment)
    summary = summary.apply_timeout(find_shortest_timeout_ms(policy))
    yield from _compare_timeouts(contract, environment, summary)
    limits = policy.rate_limit
    for name, (kind, label) in LIMITS.items():
        limit = getattr(limits, name)
        (peak, scope) = find_peak(limits, name, summary)
        if limit is None or peak < NEAR_LIMIT * limit:
            continue
        title = f"Load {'above' if peak > limit else 'near'} {label}"
        yield Difference(kind, title, f"{limit:,} a minute", f"up to {format_rough(peak)} a minute {scope}")
    if _is_frequent(summary.cut_off, summary):
        observed = f"{format_percent(summary.cut_off / summary.calls)} of calls hit the timeout"
        yield Difference("cut_off", "Calls hit the timeout", "answers in time", observed)
    if _is_frequent(summary.refused, summary):
        designed = (
            f"{limits.provider_requests_per_minute:,} a minute are accepted"
            if limits.provider_requests_per_minute
            else "no limit of the provider"
        )
        observed = f"{format_percent(summary.refused / summary.calls)} of calls were refused as too many"
        yield Difference("refused", "The provider refuses calls", designed, observed)


def _is_frequent(count: float, summary: Summary) -> bool:
    return count >= max(MIN_FAILURES, summary.calls / 100)


def find_peak(limits: RateLimit, name: str, summary: Summary) -> tuple[float, str]:
    """Return the highest load that a limit applies to, and whose it is. It is 0 if it isn't known."""
    if name == "requests_per_minute" and not limits.shared_by_instances:
        return summary.instance_peak_per_minute, "from one instance"
    return summary.peak_per_minute, "from all instances"


def explain_unknown_load(contract: Contract, environment: str, summary: Summary) -> str:
    """Return why the limit can't be compared although it may be near, or ""."""
    limits = contract.policy.for_environment(environment).rate_limit
    limit = limits.requests_per_minute
    (peak, _) = find_peak(limits, "requests_per_minute", summary)
    if limit and not peak and summary.peak_per_minute >= NEAR_LIMIT * limit:
        return "The limit is for each instance, and the metric doesn't tell instances apart."
    return ""


def _find_longest_ms(policy: Policy, setting: tuple[str, str]) -> int:
    """Return the longest of the contract's timeout and those of its operations. Telemetry doesn't tell them apart."""
    part, name = setting
    return max(getattr(getattr(settings, part), name) or 0 for settings in (policy, *policy.operations))


def _compare_timeouts(contract: Contract, environment: str, summary: Summary) -> Iterator[Difference]:
    policy = contract.policy.for_environment(environment)
    p99 = summary.estimate_p99_ms()
    if p99 is None or summary.timed_calls < MIN_CALLS:
        return
    stated = {setting: ms for setting in TIMEOUTS if (ms := getattr(getattr(policy, setting[0]), setting[1]))}
    too_short = {
        setting: ms
        for setting, ms in stated.items()
        if summary.estimate_share_slower(_find_longest_ms(policy, setting)).low > 0.01
    }
    if not too_short:
        return
    fix = {}
    if not _is_frequent(summary.cut_off, summary) and (timeout_ms := proposals.propose_timeout_ms(summary)):
        new_values = {setting: timeout_ms for setting, ms in stated.items() if ms < timeout_ms}
        total = ("timeouts", "total_ms")
        if total in stated:
            longest_ms = (policy.retry.attempts or 1) * timeout_ms + sum(policy.retry.waits_ms() or ())
            new_values[total] = max(stated[total], round_up(longest_ms, DAY_MS))
        fix = {locate_setting(contract, environment, *setting): ms for setting, ms in new_values.items()}
    designed = ", ".join(f"{TIMEOUTS[setting]} timeout {format_ms(ms)}" for setting, ms in too_short.items())
    yield Difference("timeout", "Timeout below the measured p99", designed, format_p99(p99), fix)


def compare_promises(contract: Contract, sla: ServiceLevels, summary: Summary) -> Iterator[Difference]:
    """Compare the expected load and the service levels, which are about production."""
    expected = contract.expected_requests_per_minute
    usual_load = summary.usual_per_minute
    if expected is not None and usual_load > LOAD_TOLERANCE * expected:
        fix = {f"{locate_contract(contract)}.expected_requests_per_minute": round_up(usual_load, MAX_PER_MINUTE)}
        observed = f"{format_rough(usual_load)} a minute"
        yield Difference("load", "More load than expected", f"{expected:,} a minute", observed, fix)
    p99 = summary.estimate_p99_ms() if summary.timed_calls >= MIN_CALLS else None
    if p99 and sla.latency_p99_ms and summary.estimate_share_slower(sla.latency_p99_ms).low > 0.01:
        yield Difference("latency", "Latency level missed", f"p99 {format_ms(sla.latency_p99_ms)}", format_p99(p99))
    yield from _compare_errors(sla, summary)


def _compare_errors(sla: ServiceLevels, summary: Summary) -> Iterator[Difference]:
    if summary.failed < MIN_FAILURES:
        return
    missed = []
    if sla.error_rate_percent is not None and summary.error_percent > float(sla.error_rate_percent):
        missed.append(f"at most {sla.error_rate_percent} % errors")
    if sla.availability_percent is not None and 100 - summary.error_percent < float(sla.availability_percent):
        missed.append(f"{sla.availability_percent} % available")
    observed = f"{format_percent(summary.failed / summary.calls)} of calls failed"
    has_level = sla.error_rate_percent is not None or sla.availability_percent is not None
    if missed:
        yield Difference("errors", "Error level missed", ", ".join(missed), observed)
    elif not has_level and summary.error_percent >= FAILING_PERCENT:
        yield Difference("errors", "Calls fail", "no error level", observed)


def explain_unknown_latency(contract: Contract, environment: str, sla: ServiceLevels, summary: Summary) -> str:
    """Return why the timeouts and the latency level can be neither confirmed nor contradicted, or ""."""
    if summary.timed_calls < MIN_CALLS:
        return "The metric has no usable histogram, so timeouts and latency weren't compared."
    policy = contract.policy.for_environment(environment)
    for part, name in TIMEOUTS:
        timeout_ms = getattr(getattr(policy, part), name)
        longest_ms = _find_longest_ms(policy, (part, name))
        if (
            timeout_ms
            and summary.estimate_share_slower(timeout_ms).low > 0.01 >= summary.estimate_share_slower(longest_ms).low
        ):
            return "The slow calls may be those of an operation with a longer timeout of its own."
    limits = {getattr(getattr(policy, part), name) for part, name in TIMEOUTS} | {sla.latency_p99_ms}
    for limit_ms in sorted(filter(None, limits)):
        share = summary.estimate_share_slower(limit_ms)
        if share.low <= 0.01 < share.high:
            return f"The histogram's buckets are too coarse to tell whether the p99 is above {format_ms(limit_ms)}."
    return ""


def compare_topic(
    topic: Topic, actual: BrokerTopic, dead_letter: BrokerTopic, known_groups: Collection[str]
) -> Iterator[Difference]:
    """`known_groups` are the consumer groups that any design in force names for this topic."""
    pointer = f"topics{pointers.format_key_step(topic.name or '')}"
    if actual.exists is False:
        yield Difference("topic", "Topic missing on the broker", topic.name or "", "doesn't exist")
        return
    if topic.partitions and actual.partitions and topic.partitions != actual.partitions:
        fix: dict[str, Any] = {f"{pointer}.partitions": actual.partitions}
        yield Difference("partitions", "Other partitions", f"{topic.partitions:,}", f"{actual.partitions:,}", fix)
    if topic.retention and actual.retention_ms is not None:
        yield from _compare_retention(topic.retention, actual.retention_ms, pointer)
    if topic.consumer_groups and actual.consumer_groups is not None:
        remaining = [group for group in topic.consumer_groups if group in actual.consumer_groups]
        added = sorted(set(actual.consumer_groups) - set(known_groups))
        if added or len(remaining) < len(topic.consumer_groups):
            fix = {f"{pointer}.consumer_groups": [*remaining, *added]}
            observed = ", ".join(sorted(actual.consumer_groups)) or "none"
            yield Difference(
                "consumer_groups", "Consumer groups differ", ", ".join(topic.consumer_groups), observed, fix
            )
    if topic.dead_letter and dead_letter.exists is False:
        yield Difference("dead_letter", "Dead-letter queue missing on the broker", topic.dead_letter, "doesn't exist")


def _compare_retention(designed: str, retention_ms: int, pointer: str) -> Iterator[Difference]:
    if retention_ms == FOREVER:
        yield Difference("retention", "Other retention", format_duration(designed), "no time limit")
        return
    seconds = retention_ms // 1_000
    if seconds != to_seconds(designed):
        units = ((86_400, "P{}D"), (3_600, "PT{}H"), (60, "PT{}M"), (1, "PT{}S"))
        actual = next(form.format(seconds // unit) for unit, form in units if not seconds % unit)
        fix = {f"{pointer}.retention": actual}
        yield Difference("retention", "Other retention", format_duration(designed), format_duration(actual), fix)


def list_unreported(topic: Topic, actual: BrokerTopic, dead_letter: BrokerTopic) -> list[str]:
    """Return what the design states and the broker didn't report."""
    if actual.exists is False:
        return []
    is_unreported = {
        "partitions": (topic.partitions or 1) > 1 and actual.partitions is None,
        "retention": topic.retention and actual.retention_ms is None,
        "consumer groups": topic.consumer_groups and actual.consumer_groups is None,
        "dead-letter queue": topic.dead_letter and dead_letter.exists is None,
    }
    return [label for label, is_missing in is_unreported.items() if is_missing]
