"""Circuit breakers: whether they can open at all, and whether anybody hears of it."""

from decimal import Decimal

from ...phrases import format_count
from ...record.durations import format_ms, format_seconds
from ...record.findings import Severity
from ...record.policy import CircuitBreaker, Policy
from ..base import RuleResults, Scope, rule
from ..repairs import set_value

USUAL_MINIMUM_CALLS = 10
DEFAULT_MINIMUM_CALLS = 100
"""What resilience4j and .NET take where the design says nothing."""


@rule("breaker-never-opens", Severity.ERROR, "The breaker can never open", on=CircuitBreaker)
def check_never_opens(scope: Scope[CircuitBreaker]) -> RuleResults:
    """A circuit breaker only opens if its window contains the minimum number of calls. With less traffic it stays
    closed, even if every call fails.

    Bad: 30 calls a minute, window 10 s, minimum 20: only 5 calls are ever in the window. Good: window 60 s, minimum 10.

    Use a longer window or a lower minimum, or correct the expected calls per minute.
    """
    breaker, expected = scope.part, scope.contract.expected_requests_per_minute
    if breaker.window_seconds is None or breaker.minimum_calls is None or breaker.consecutive_failures is not None:
        return
    # What was measured only warns, because the design may be for traffic that is still to come.
    for load, origin, severity in (
        (expected, "", Severity.ERROR),
        (scope.measured_load, "measured ", Severity.WARNING),
    ):
        if load is not None and (calls := load * breaker.window_seconds // 60) < breaker.minimum_calls:
            yield (
                "minimum_calls",
                f"At {format_count(load, origin + 'call')} a minute, "
                f"a window of {format_seconds(breaker.window_seconds)} "
                f"has only {calls:,}. The breaker needs {breaker.minimum_calls:,} calls to open.",
                _suggest_minimum(calls),
                severity,
            )
            return


def _suggest_minimum(calls: int) -> str:
    return f"Use {calls // 2} or a longer window." if calls >= 4 else "Use a longer window and a lower minimum."


@rule("breaker-minimum-missing", Severity.WARNING, "No minimum number of calls", on=CircuitBreaker)
def check_minimum_missing(scope: Scope[CircuitBreaker]) -> RuleResults:
    """If the minimum number of calls is not stated, common libraries use 100. With little traffic, the breaker then
    never opens.

    Bad: 50 percent in 30 s, 40 calls a minute, minimum not stated. Good: the same with a minimum of 10.

    State the minimum: about half the calls expected in one window.
    """
    breaker, expected = scope.part, scope.contract.expected_requests_per_minute
    if breaker.failure_percent is None or breaker.minimum_calls is not None:
        return
    message = f"No minimum is stated; common libraries then wait for {DEFAULT_MINIMUM_CALLS} calls."
    fix = "Enter about half of the calls that you expect in one window."
    minimum = USUAL_MINIMUM_CALLS
    if expected is not None and breaker.window_seconds is not None:
        calls = expected * breaker.window_seconds // 60
        minimum = max(calls // 2, 2)
        message += f" About {calls:,} are expected in the window."
        fix = f"State it, such as {minimum:,}."
    elif not scope.requires_details:
        # The template has no blank for the minimum, and nothing says that there is little traffic.
        return
    yield "minimum_calls", message, fix, set_value(f"Decide after {minimum:,} calls", "minimum_calls", minimum)


@rule("breaker-hair-trigger", Severity.ERROR, "One failure opens the breaker", on=CircuitBreaker)
def check_hair_trigger(scope: Scope[CircuitBreaker]) -> RuleResults:
    """With a minimum of 1, a single failed call opens the breaker when there is little traffic. The .NET resilience
    library refuses a minimum below 2: a service doesn't start with it, and a running service keeps its old settings and
    ignores later changes.

    Bad: minimum 1. Good: minimum 10.

    Raise the minimum.
    """
    if scope.part.minimum_calls == 1:
        yield "minimum_calls", "The breaker opens after a single failed call.", "Use 2 or more, such as 10."
    if scope.part.consecutive_failures == 1:
        yield "consecutive_failures", "The breaker opens after a single failed call.", "Use 2 or more, such as 5."


@rule("breaker-all-must-fail", Severity.WARNING, "The breaker opens only when everything fails", on=CircuitBreaker)
def check_all_must_fail(scope: Scope[CircuitBreaker]) -> RuleResults:
    """At 100 percent, one successful call in the window keeps the breaker closed. Providers rarely fail completely:
    health checks and cached responses still succeed.

    Bad: 100 percent in 30 s. Good: 50 percent in 30 s.

    Lower the threshold.
    """
    if scope.part.failure_percent == 100:
        yield "failure_percent", "One success in the window keeps the breaker closed.", "Use less, such as 50."


@rule("breaker-alert-never", Severity.HINT, "The alert waits longer than the breaker is open", on=CircuitBreaker)
def check_alert_never(scope: Scope[CircuitBreaker]) -> RuleResults:
    """After the open duration, the breaker lets a trial call through and is half open. The registry's alert counts
    that as open. An alert of your own on a library's state “open” never fires if it waits longer than that.

    Bad: open for 30 s, alert after 60 s. Good: open for 30 s, alert after 20 s.

    If you only use the generated alerts, no change is needed. Otherwise, alert after less than the open duration.
    """
    open_seconds, alert_seconds = scope.part.open_seconds, scope.part.alert_after_seconds
    if open_seconds is not None and alert_seconds is not None and alert_seconds > open_seconds:
        yield "alert_after_seconds", *describe_late_alert(open_seconds, alert_seconds)


def describe_late_alert(open_seconds: int, alert_seconds: int) -> tuple[str, str]:
    """Return the message and the fix for an alert that waits longer than the breaker is open."""
    cause = f"The breaker tries again every {format_seconds(open_seconds)}"
    message = f"{cause}, so an alert of your own that waits {format_seconds(alert_seconds)} may never fire."
    return message, f"Use the generated alert, which allows for this, or wait {format_seconds(open_seconds)} at most."


@rule("breaker-window-short", Severity.ERROR, "The window is shorter than two attempts", on=Policy)
def check_window_short(scope: Scope[Policy]) -> RuleResults:
    """Calls are counted when they end. If the window is shorter than two timeouts, slow failures are never counted
    together. The .NET resilience library refuses a window shorter than twice the attempt timeout: a service doesn't
    start with it, and a running service keeps its old settings and ignores later changes.

    Bad: window 5 s, attempt timeout 4 s. Good: window 30 s, attempt timeout 2 s.

    Use a window of at least twice the attempt timeout.
    """
    window, attempt = scope.part.circuit_breaker.window_seconds, scope.part.retry.attempt_timeout_ms
    if window is not None and attempt is not None and window * 1_000 < 2 * attempt:
        message = f"The window is {format_seconds(window)}; two attempts may take {format_ms(2 * attempt)}."
        path, seconds = "circuit_breaker.window_seconds", -(-2 * attempt // 1_000)
        yield (
            path,
            message,
            f"Use {format_seconds(seconds)} or more.",
            set_value(f"Set the window to {format_seconds(seconds)}", path, seconds),
        )


@rule("breaker-one-call", Severity.HINT, "A single call can open the breaker", on=Policy)
def check_one_call(scope: Scope[Policy]) -> RuleResults:
    """The breaker counts every attempt. If one call makes as many attempts as the breaker's minimum, a single failing
    call stops all other calls too.

    Bad: 3 retries (4 attempts), minimum 4. Good: 3 retries, minimum 20.

    Raise the minimum above the number of attempts.
    """
    attempts, minimum = scope.part.retry.attempts, scope.part.circuit_breaker.minimum_calls
    if attempts is not None and minimum is not None and 1 < minimum <= attempts:
        message = f"One call makes up to {attempts} attempts; the breaker decides after {minimum}."
        yield "circuit_breaker.minimum_calls", message, f"Use more than {attempts}."


@rule("breaker-below-normal", Severity.WARNING, "The breaker opens at a normal error rate", on=CircuitBreaker)
def check_below_normal(scope: Scope[CircuitBreaker]) -> RuleResults:
    """The service levels state how many calls may fail on a normal day. A breaker that opens at that rate stops all
    calls because of failures that both sides accepted.

    Bad: 5 percent may fail, the breaker opens at 5 percent. Good: 0.5 percent may fail, the breaker opens at 50.

    Set the threshold well above the error rate, or promise a lower error rate.
    """
    threshold, normal = scope.part.failure_percent, scope.record.sla.error_rate_percent
    if threshold is not None and normal is not None and threshold <= Decimal(normal):
        message = f"The breaker opens at {threshold} % of failures, but the service levels allow {normal} %."
        yield "failure_percent", message, f"Use much more than {normal} %, or promise a lower error rate."


@rule("breaker-slow-unreachable", Severity.WARNING, "No call can be slow", on=Policy)
def check_slow_unreachable(scope: Scope[Policy]) -> RuleResults:
    """An attempt that reaches its timeout has failed. If the threshold for slow calls is no shorter, no successful call
    is ever slow.

    Bad: slow after 3 s, attempt timeout 2 s. Good: slow after 1.5 s, attempt timeout 2 s.

    Use a threshold below the attempt timeout.
    """
    threshold_ms, attempt_ms = scope.part.circuit_breaker.slow_call_threshold_ms, scope.part.retry.attempt_timeout_ms
    if threshold_ms is not None and attempt_ms is not None and threshold_ms >= attempt_ms:
        message = f"A call is slow after {format_ms(threshold_ms)}, but an attempt ends after {format_ms(attempt_ms)}."
        yield "circuit_breaker.slow_call_threshold_ms", message, f"Use less than {format_ms(attempt_ms)}."
