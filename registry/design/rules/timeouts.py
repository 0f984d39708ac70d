"""Timeouts: each must be able to fire, and the whole call must fit its budget."""

from ..record.findings import Severity
from ..record.policy import Policy
from .base import Place, RuleResults, rule

MIN_MS = 10
"""What Polly takes at least."""


@rule("budget-exceeded", Severity.ERROR, "Retries do not fit the total timeout", on=Policy)
def check_budget_exceeded(place: Place[Policy]) -> RuleResults:
    """The total timeout covers the whole call: all attempts and the waits between them. If they don't fit, the last
    retries are never made.

    Bad: 4 attempts of 2,000 ms and waits of 1,400 ms need 9,400 ms; the total is 5,000 ms. Good: the total is 10,000
    ms, or the attempt timeout 900 ms.

    Raise the total timeout, lower the attempt timeout, or make fewer retries. Systems that call yours need a longer
    total timeout than you do.
    """
    retry, total = place.part.retry, place.part.timeouts.total_ms
    longest = retry.compute_longest_ms()
    waits = retry.waits_ms()
    if not retry.max_retries or longest is None or waits is None or total is None or longest <= total:
        return
    yield (
        "timeouts.total_ms",
        f"{retry.attempts} attempts of {retry.attempt_timeout_ms:,} ms and waits of {sum(waits):,} ms "
        f"come to {longest:,} ms, more than the total of {total:,} ms.",
        f"Raise the total to {longest:,} ms, shorten the attempts, or make fewer retries.",
    )


@rule("waits-above-total", Severity.ERROR, "The waits alone are longer than the whole call", on=Policy)
def check_waits_above_total(place: Place[Policy]) -> RuleResults:
    """The total timeout covers the whole call, including the waits between attempts. If the waits alone take longer,
    there is no time for the last attempt.

    Bad: waits of 1, 2 and 4 s, total 5,000 ms. Good: the same with a total of 15,000 ms.

    Raise the total timeout, or use shorter waits.
    """
    retry, total = place.part.retry, place.part.timeouts.total_ms
    waits = retry.waits_ms()
    if waits and total is not None and retry.attempt_timeout_ms is None and sum(waits) > total:
        yield (
            "timeouts.total_ms",
            f"The waits come to {sum(waits):,} ms, more than the total of {total:,} ms.",
            f"Raise the total well above {sum(waits):,} ms, or wait less.",
        )


@rule("timeout-tiny", Severity.ERROR, "Timeout too short", on=Policy)
def check_tiny_timeout(place: Place[Policy]) -> RuleResults:
    """A call within one network takes milliseconds, so a timeout of a few milliseconds ends almost every call. The .NET
    resilience library refuses timeouts below 10 ms: a service doesn't start with them, and a running service keeps its
    old settings and ignores later changes.

    Bad: attempt timeout 5 ms. Good: attempt timeout 500 ms.

    Use a longer timeout. Check whether you meant seconds.
    """
    timeouts = {
        "retry.attempt_timeout_ms": place.part.retry.attempt_timeout_ms,
        "timeouts.total_ms": place.part.timeouts.total_ms,
    }
    for path, value in timeouts.items():
        if value is not None and value < MIN_MS:
            yield (
                path,
                f"{value} ms is below the minimum of common libraries.",
                f"Use {MIN_MS} ms or more, such as 500.",
            )


@rule("attempt-above-total", Severity.ERROR, "One attempt is longer than the whole call", on=Policy)
def check_attempt_above_total(place: Place[Policy]) -> RuleResults:
    """The total timeout ends the whole call. If the attempt timeout is longer, it never has an effect, and a call that
    times out is never retried. Some libraries don't start with such settings.

    Bad: attempt 5,000 ms, total 3,000 ms. Good: attempt 1,000 ms, total 3,000 ms.

    Lower the attempt timeout, or raise the total timeout.
    """
    attempt, total = place.part.retry.attempt_timeout_ms, place.part.timeouts.total_ms
    if attempt is not None and total is not None and attempt > total:
        yield (
            "retry.attempt_timeout_ms",
            f"One attempt may take {attempt:,} ms, but the whole call only {total:,} ms.",
            f"Lower the attempt timeout to {total:,} ms or less, or raise the total.",
        )


@rule("read-above-total", Severity.ERROR, "The read timeout can never fire", on=Policy)
def check_read_above_total(place: Place[Policy]) -> RuleResults:
    """The total timeout ends the whole call, so a longer read timeout never has an effect.

    Bad: read 10,000 ms, total 5,000 ms. Good: read 2,000 ms, total 5,000 ms.

    Lower the read timeout, or raise the total timeout.
    """
    read, total = place.part.timeouts.read_ms, place.part.timeouts.total_ms
    if read is not None and total is not None and read > total:
        yield (
            "timeouts.read_ms",
            f"The read timeout of {read:,} ms is longer than the total of {total:,} ms.",
            f"Lower it to {total:,} ms or less, or raise the total.",
        )


@rule("connect-above-total", Severity.ERROR, "The connect timeout can never fire", on=Policy)
def check_connect_above_total(place: Place[Policy]) -> RuleResults:
    """The total timeout ends the whole call. If connecting may take longer, there is no time to retry with another
    host.

    Bad: connect 5,000 ms, total 3,000 ms. Good: connect 500 ms, total 3,000 ms.

    Lower the connect timeout. Within one network, 500 ms is enough.
    """
    connect, total = place.part.timeouts.connect_ms, place.part.timeouts.total_ms
    if connect is not None and total is not None and connect > total:
        yield (
            "timeouts.connect_ms",
            f"The connect timeout of {connect:,} ms is longer than the total of {total:,} ms.",
            f"Lower it below {total:,} ms.",
        )


@rule("connect-above-read", Severity.WARNING, "Connect timeout exceeds read timeout", on=Policy)
def check_connect_above_read(place: Place[Policy]) -> RuleResults:
    """Connecting is usually much faster than waiting for a response. If the connect timeout is longer than the read
    timeout, the two may be swapped.

    Bad: connect 5,000 ms, read 2,000 ms. Good: connect 500 ms, read 2,000 ms.

    Swap them, or lower the connect timeout.
    """
    connect, read = place.part.timeouts.connect_ms, place.part.timeouts.read_ms
    if connect is not None and read is not None and connect > read:
        yield (
            "timeouts.connect_ms",
            f"The connect timeout of {connect:,} ms is longer than the read timeout of {read:,} ms.",
            "Lower it; within one network, 500 ms is enough.",
        )


@rule("attempt-below-read", Severity.WARNING, "The attempt ends before its own timeouts", on=Policy)
def check_attempt_below_read(place: Place[Policy]) -> RuleResults:
    """The attempt timeout ends each attempt, so a longer read or connect timeout never has an effect.

    Bad: attempt 1,000 ms, read 2,000 ms. Good: attempt 2,500 ms, read 2,000 ms.

    Raise the attempt timeout, or lower the other timeout.
    """
    attempt, timeouts = place.part.retry.attempt_timeout_ms, place.part.timeouts
    for name, value in (("read", timeouts.read_ms), ("connect", timeouts.connect_ms)):
        if attempt is not None and value is not None and attempt < value:
            yield (
                "retry.attempt_timeout_ms",
                f"An attempt ends after {attempt:,} ms, before the {name} timeout of {value:,} ms.",
                f"Raise it to {value:,} ms or more, or lower the {name} timeout.",
            )


@rule("total-below-latency", Severity.WARNING, "Timeout below the agreed latency", on=Policy)
def check_total_below_latency(place: Place[Policy]) -> RuleResults:
    """The service levels promise that 99 of 100 calls finish within the p99 latency. With a shorter total timeout,
    calls fail although the provider keeps its promise.

    Bad: p99 of 3,000 ms, total timeout 2,000 ms. Good: p99 of 800 ms, total timeout 2,000 ms.

    Raise the total timeout, or promise a lower p99.
    """
    promised, total = place.record.sla.latency_p99_ms, place.part.timeouts.total_ms
    if promised is not None and total is not None and total < promised:
        yield (
            "timeouts.total_ms",
            f"Calls end after {total:,} ms, but the promised p99 is {promised:,} ms.",
            f"Raise the total above {promised:,} ms, or promise a lower p99.",
        )


@rule("attempt-below-latency", Severity.WARNING, "More than one attempt in a hundred times out", on=Policy)
def check_attempt_below_latency(place: Place[Policy]) -> RuleResults:
    """If the attempt timeout is below the promised p99, normal slow responses are abandoned and requested again. This
    adds load exactly when the provider is slow.

    Bad: p99 of 1,500 ms, attempt timeout 1,000 ms. Good: attempt timeout 2,000 ms.

    Raise the attempt timeout above the p99.
    """
    promised, attempt = place.record.sla.latency_p99_ms, place.part.retry.attempt_timeout_ms
    if place.part.retry.max_retries and promised is not None and attempt is not None and attempt < promised:
        yield (
            "retry.attempt_timeout_ms",
            f"Attempts end after {attempt:,} ms, but the promised p99 is {promised:,} ms.",
            f"Raise the attempt timeout above {promised:,} ms.",
        )
