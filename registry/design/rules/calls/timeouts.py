"""Timeouts: each must be able to fire, and the whole call must fit its budget."""

from ...record.durations import format_ms
from ...record.findings import Repair, Severity
from ...record.policy import Policy
from ..base import MergedResults, RuleResults, Scope, merged_rule, rule
from ..repairs import set_time, set_value

MIN_MS = 10
"""What Polly takes at least."""


@merged_rule("Retries do not fit the total timeout", on=Policy, errors="budget-exceeded waits-above-total")
def check_budget_exceeded(scope: Scope[Policy]) -> MergedResults:
    """The total timeout covers the whole call: all attempts and the waits between them. If they don't fit, the last
    retries are never made.

    Bad: 4 attempts of 2 s and waits of 1.4 s need 9.4 s; the total is 5 s. Good: the total is
    10 s, or the attempt timeout 900 ms.

    Raise the total timeout, lower the attempt timeout, or make fewer retries. Systems that call yours need a longer
    total timeout than you do.
    """
    retry, total = scope.part.retry, scope.part.timeouts.total_ms
    longest = retry.compute_longest_ms()
    waiting = sum(retry.waits_ms() or ())
    if total is None:
        return
    excess = f"more than the total of {format_ms(total)}."
    if retry.attempt_timeout_ms and retry.max_retries and longest is not None and longest > total:
        attempts = f"{retry.attempts} attempts of {format_ms(retry.attempt_timeout_ms)}"
        message = f"{attempts} and waits of {format_ms(waiting)} come to {format_ms(longest)}, {excess}"
        fix = f"Raise the total to {format_ms(longest)}, shorten the attempts, or make fewer retries."
        repair = _raise_total(scope.part)
        if retry.attempt_timeout_ms == total and scope.common is None:
            repair = set_value("Use one deadline for all attempts", "retry.attempt_timeout_ms", None)
        yield "budget-exceeded", "timeouts.total_ms", message, fix, repair
    if retry.attempt_timeout_ms is None and waiting > total:
        fix = f"Raise the total well above {format_ms(waiting)}, or wait less."
        yield "waits-above-total", "timeouts.total_ms", f"The waits come to {format_ms(waiting)}, {excess}", fix


def _raise_total(policy: Policy) -> Repair:
    """Make room for all attempts and all other timeouts, in whole seconds."""
    retry, timeouts = policy.retry, policy.timeouts
    durations_ms = (retry.compute_longest_ms(), retry.attempt_timeout_ms, timeouts.read_ms, timeouts.connect_ms)
    seconds = -(-max(duration or 0 for duration in durations_ms) // 1_000)
    return set_time("the total", "timeouts.total_ms", seconds * 1_000)


@rule("timeout-tiny", Severity.ERROR, "Timeout too short", on=Policy)
def check_tiny_timeout(scope: Scope[Policy]) -> RuleResults:
    """A call within one network takes milliseconds, so a timeout of a few milliseconds ends almost every call. The .NET
    resilience library refuses timeouts below 10 ms: a service doesn't start with them, and a running service keeps its
    old settings and ignores later changes.

    Bad: attempt timeout 5 ms. Good: attempt timeout 500 ms.

    Use a longer timeout. Check whether you meant seconds.
    """
    timeouts = {
        "retry.attempt_timeout_ms": scope.part.retry.attempt_timeout_ms,
        "timeouts.total_ms": scope.part.timeouts.total_ms,
    }
    for path, value in timeouts.items():
        if value is not None and value < MIN_MS:
            message = f"{value} ms is below the minimum of common libraries."
            yield path, message, f"Use {MIN_MS} ms or more, such as 500."


@merged_rule(
    "A timeout that can never fire", on=Policy, errors="attempt-above-total read-above-total connect-above-total"
)
def check_above_total(scope: Scope[Policy]) -> MergedResults:
    """The total timeout ends the whole call, so a longer attempt, read or connect timeout never has an effect, and a
    call that times out is never retried. Some libraries don't start with such settings.

    Bad: attempt 5 s, total 3 s. Good: attempt 1 s, total 3 s.

    Lower that timeout, or raise the total timeout.
    """
    timeouts, total = scope.part.timeouts, scope.part.timeouts.total_ms
    for name, path, limit in (
        ("attempt", "retry.attempt_timeout_ms", scope.part.retry.attempt_timeout_ms),
        ("read", "timeouts.read_ms", timeouts.read_ms),
        ("connect", "timeouts.connect_ms", timeouts.connect_ms),
    ):
        if limit is not None and total is not None and limit > total:
            message = f"The {name} timeout of {format_ms(limit)} is longer than the total of {format_ms(total)}."
            fix = f"Lower it to {format_ms(total)} or less, or raise the total."
            yield f"{name}-above-total", path, message, fix, _raise_total(scope.part)


@rule("connect-above-read", Severity.WARNING, "Connect timeout exceeds read timeout", on=Policy)
def check_connect_above_read(scope: Scope[Policy]) -> RuleResults:
    """Connecting is usually much faster than waiting for a response. If the connect timeout is longer than the read
    timeout, the two may be swapped.

    Bad: connect 5 s, read 2 s. Good: connect 500 ms, read 2 s.

    Swap them, or lower the connect timeout.
    """
    connect, read = scope.part.timeouts.connect_ms, scope.part.timeouts.read_ms
    if connect is not None and read is not None and connect > read:
        message = f"The connect timeout of {format_ms(connect)} is longer than the read timeout of {format_ms(read)}."
        yield "timeouts.connect_ms", message, "Lower it; within one network, 500 ms is enough."


@rule("attempt-below-read", Severity.WARNING, "The attempt ends before its own timeouts", on=Policy)
def check_attempt_below_read(scope: Scope[Policy]) -> RuleResults:
    """The attempt timeout ends each attempt, so a longer read or connect timeout never has an effect.

    Bad: attempt 1 s, read 2 s. Good: attempt 2.5 s, read 2 s.

    Raise the attempt timeout, or lower the other timeout.
    """
    attempt, timeouts = scope.part.retry.attempt_timeout_ms, scope.part.timeouts
    for name, value in (("read", timeouts.read_ms), ("connect", timeouts.connect_ms)):
        if attempt is not None and value is not None and attempt < value:
            message = f"An attempt ends after {format_ms(attempt)}, before the {name} timeout of {format_ms(value)}."
            fix = f"Raise it to {format_ms(value)} or more, or lower the {name} timeout."
            repair = set_time("the timeout per attempt", "retry.attempt_timeout_ms", value)
            yield "retry.attempt_timeout_ms", message, fix, repair


@merged_rule("Timeout below the agreed latency", on=Policy, warnings="total-below-latency attempt-below-latency")
def check_below_latency(scope: Scope[Policy]) -> MergedResults:
    """The service levels promise that 99 of 100 calls finish within the p99 latency. With a shorter timeout, calls fail
    although the provider keeps its promise, and retries add load exactly when it is slow.

    Bad: p99 of 3 s, total or attempt timeout 2 s. Good: p99 of 800 ms, timeout 2 s.

    Raise the timeout above the p99, or promise a lower p99.
    """
    promised, retry = scope.record.sla.latency_p99_ms, scope.part.retry
    for name, subject, path, limit in (
        ("total", "Calls", "timeouts.total_ms", scope.part.timeouts.total_ms),
        ("attempt", "Attempts", "retry.attempt_timeout_ms", retry.attempt_timeout_ms if retry.max_retries else None),
    ):
        if promised is not None and limit is not None and limit < promised:
            message = f"{subject} end after {format_ms(limit)}, but the promised p99 is {format_ms(promised)}."
            yield (
                f"{name}-below-latency",
                path,
                message,
                f"Raise it above {format_ms(promised)}, or promise a lower p99.",
            )
