"""SmallRye Fault Tolerance (Quarkus, MicroProfile): application.properties, with one guard per contract."""

from collections.abc import Iterator
from typing import Any

from registry.design.record.durations import format_ms, format_waits
from registry.design.record.findings import Severity

from .base import Contract, Dialect, make_writer
from .parts import note_failures
from .repeats import limit_retries, name_policies
from .waits import Curve, fit_curve


def _render(contracts: list[Contract]) -> str:
    for contract in contracts:
        limit_retries(contract)
    lines = [
        f'smallrye.faulttolerance."{guard}".{name}={_format_value(value)}'
        for guard, contract in name_policies(contracts).items()
        for name, value in _list_properties(contract)
    ]
    return "\n".join(lines) + "\n"


def _format_value(value: Any) -> str:
    return str(value).lower() if isinstance(value, bool) else str(value)


def _list_properties(contract: Contract) -> Iterator[tuple[str, Any]]:
    yield from _list_retry_properties(contract)
    yield from _list_breaker_properties(contract)
    yield from _list_limit_properties(contract)
    attempt = contract.take("retry.attempt_timeout_ms")
    if contract.retries == 0:
        attempt = contract.take_deadline_ms(is_retried=False)
    if attempt:
        yield "timeout.value", attempt
        yield "timeout.unit", "millis"
    else:
        contract.note_default("retry.attempt_timeout_ms", "Ends an attempt after 1 s if the guard has a timeout.")
    for name in ("connect_ms", "read_ms"):
        contract.lose(f"timeouts.{name}", "Set it on the REST client: quarkus.rest-client.<name>.", Severity.HINT)


def _list_retry_properties(contract: Contract) -> Iterator[tuple[str, Any]]:
    retries = contract.retries
    contract.note_difference("retry.retry_on_statuses", "Set retryOn or @RetryWhen in code.")
    if contract.take("retry.retry_on_network_errors") is False:
        contract.lose("retry.retry_on_network_errors", "Every exception is retried, unless abortOn names it.")
    contract.note_default("retry.max_retries", "Makes 3 retries if the guard has a retry.")
    if retries is None:
        return
    yield "retry.max-retries", retries
    if retries == 0:
        contract.handled |= {"retry.jitter", "retry.delays_ms"}
        return
    total = contract.peek("timeouts.total_ms")
    contract.lose("timeouts.total_ms", "Starts no attempt after it; the last one may end later.", Severity.HINT)
    # 0 means no limit. If the property is missing, the limit is three minutes.
    yield "retry.max-duration", total or 0
    yield "retry.max-duration-unit", "millis"
    yield from _list_wait_properties(contract, total)


def _list_wait_properties(contract: Contract, total: int | None) -> Iterator[tuple[str, Any]]:
    """Yield the waits for exponential backoff. A guard refuses waits that are not shorter than the whole call."""
    delay, spread, factor, longest = _fit_backoff(contract)
    if total and longest >= total:
        longest = total - 1
        delay = max(0, min(delay, longest - 1))
        instead = f"SmallRye refuses a delay as long as the whole call: the file contains {format_ms(longest)} at most."
        contract.lose("retry.delays_ms", instead, Severity.ERROR)
        if spread:
            contract.lose("retry.jitter", "The maximum cuts off the random range.", Severity.HINT)
    yield "retry.delay", delay
    yield "retry.delay-unit", "millis"
    yield "retry.jitter", spread
    yield "retry.jitter-unit", "millis"
    yield "exponential-backoff.factor", factor
    yield "exponential-backoff.max-delay", longest
    yield "exponential-backoff.max-delay-unit", "millis"


def _fit_backoff(contract: Contract) -> tuple[int, int, int, int]:
    """Return the first wait, its jitter, the growth factor and the maximum wait. Times are in milliseconds."""
    backoff = fit_curve(contract, integer_factor=True)
    jitter_kind = contract.take("retry.jitter")
    if backoff is None:
        contract.note_default("retry.delays_ms", "Waits up to 200 ms.", Severity.HINT)
        return 0, 200, 1, 200
    # Jitter is defined around the middle of the random range.
    spread = {"full": backoff.first // 2, "equal": backoff.first // 4}.get(jitter_kind, 0)
    delay = backoff.first - spread
    factor = int(backoff.factor) if backoff.grows else 1
    if spread and backoff.grows:
        contract.lose("retry.jitter", "Uses the jitter of the first delay for each.", Severity.HINT)
        if not contract.is_lost("retry.delays_ms"):
            actual_waits = Curve(delay, factor, backoff.cap).waits(len(contract.waits))
            longest_waits = format_waits(min(wait + spread, backoff.cap) for wait in actual_waits)
            contract.lose("retry.delays_ms", f"Waits up to {longest_waits}.", Severity.HINT)
    return delay, spread, factor, max(backoff.cap, delay + 1)


def _list_breaker_properties(contract: Contract) -> Iterator[tuple[str, Any]]:
    percent = contract.take("circuit_breaker.failure_percent")
    minimum = contract.take("circuit_breaker.minimum_calls")
    note_failures(contract, "Counts every exception, also for a 404. Name your client's exception for 4xx in skipOn.")
    if percent:
        yield "circuit-breaker.failure-ratio", percent / 100
    if minimum:
        yield "circuit-breaker.request-volume-threshold", minimum
        contract.lose("circuit_breaker.minimum_calls", "Counts the last calls, regardless of time.")
    elif percent:
        contract.note_default("circuit_breaker.minimum_calls", "Counts the last 20 calls.")
    if percent:
        contract.note_default("circuit_breaker.open_seconds", "Stays open for 5 s.", Severity.HINT)
    contract.lose("circuit_breaker.window_seconds", "Its window counts calls, not seconds.")
    if open_seconds := contract.take("circuit_breaker.open_seconds"):
        yield "circuit-breaker.delay", open_seconds
        yield "circuit-breaker.delay-unit", "seconds"
    if half_open_calls := contract.take("circuit_breaker.half_open_calls"):
        yield "circuit-breaker.success-threshold", half_open_calls


def _list_limit_properties(contract: Contract) -> Iterator[tuple[str, Any]]:
    limit = contract.take("rate_limit.requests_per_minute")
    burst = contract.peek("rate_limit.burst_per_second")
    if limit or burst:
        yield "rate-limit.value", limit or burst
        yield "rate-limit.window", 60 if limit else 1
        yield "rate-limit.window-unit", "seconds"
        yield "rate-limit.type", "rolling"
    if limit:
        contract.lose("rate_limit.requests_per_minute", "Each process counts separately.", Severity.HINT)
        contract.lose("rate_limit.burst_per_second", "Omitted: a guard has only one limit.")
    elif burst:
        contract.take("rate_limit.burst_per_second")
    contract.lose("rate_limit.daily_quota", "Omitted: a guard has only one limit.")
    for name in ("requests_per_minute_action", "burst_action", "daily_action"):
        if contract.take(f"rate_limit.{name}") == "wait":
            contract.lose(f"rate_limit.{name}", "Refuses calls immediately.")


SMALLRYE = Dialect(
    "smallrye",
    "SmallRye (Quarkus, MicroProfile)",
    ".properties",
    "restart",
    'Add it to application.properties and use @ApplyGuard("<contract>"). Create the guard with each strategy named '
    "here, and its retry with exponential backoff: others are ignored. It reads its configuration only once.",
    make_writer("SmallRye", _render, protocols=None),
)
