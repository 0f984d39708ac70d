"""Microsoft.Extensions.Http.Resilience: appsettings.json with one section per contract, for
AddStandardResilienceHandler.
"""

import json
from typing import Any

from registry.design.record.durations import format_ms, format_seconds
from registry.design.record.findings import Severity
from registry.design.record.policy import DAY_MS

from .base import HTTP_AND_GRPC, Contract, Dialect, make_writer
from .operations import describe_operations, name_operation_policies, take_named_operations
from .parts import note_failures
from .repeats import is_restricted, name_policies, read_operation_repeats
from .units import format_timespan
from .waits import fit_curve, take_jitter

LIBRARY = ".NET"
MIN_MS = 10
DEFAULT_ATTEMPT_MS = 10_000
DEFAULT_TOTAL_MS = 30_000
DEFAULT_SAMPLING_MS = 30_000


def _render(contracts: list[Contract]) -> str:
    sections = {name: _build_section(policy) for name, policy in name_policies(contracts).items()}
    for contract in contracts:
        if is_restricted(contract) or contract.peek("retry.max_retries") == 0:
            _prevent_retry(sections[contract.name], contract)
        for operation in take_named_operations(contract):
            is_never_repeated = bool(read_operation_repeats(contract, operation.settings).never)
            for name, policy in name_operation_policies(contract, operation).items():
                section = _build_section(policy)
                if is_never_repeated or policy.retries == 0:
                    _prevent_retry(section, operation.contract)
                sections.setdefault(name, section)
        instead = f"Bind {contract.name}-<operation> to a client of its own, which has its own breaker and limiter."
        contract.lose("operations", instead, designed=describe_operations(contract))
    return json.dumps({"Resilience": sections}, indent=2) + "\n"


def _prevent_retry(section: dict[str, Any], contract: Contract) -> None:
    """The library refuses 0 retries, so the only retry waits for longer than any call may take."""
    section["Retry"] = {
        "MaxRetryAttempts": 1,
        "BackoffType": "Constant",
        "Delay": format_timespan(DAY_MS),
        "UseJitter": False,
        "ShouldRetryAfterHeader": False,
    }
    instead = (
        f"{LIBRARY} refuses 0 retries, so the retry of {contract.name} waits a day, and a failed call ends at its "
        "total timeout. To fail at once, set Retry.ShouldHandle in code."
    )
    contract.note_difference("retry.max_retries", instead, Severity.ERROR)


def _build_section(contract: Contract) -> dict[str, Any]:
    attempt, total = _pick_timeouts(contract)
    section = {
        "TotalRequestTimeout": {"Timeout": format_timespan(total)} if total else {},
        "Retry": _build_retry(contract),
        "CircuitBreaker": _build_breaker(contract, attempt or DEFAULT_ATTEMPT_MS),
        "AttemptTimeout": {"Timeout": format_timespan(attempt)} if attempt else {},
    }
    if limit := contract.take("rate_limit.max_concurrent_calls"):
        section["RateLimiter"] = {"DefaultRateLimiterOptions": {"PermitLimit": limit, "QueueLimit": 0}}
    instead = "Its limiter counts concurrent calls, not calls per period."
    contract.lose_part("rate_limit", instead, but="max_concurrent_calls")
    contract.lose("timeouts.connect_ms", "Set ConnectTimeout of SocketsHttpHandler in code.")
    contract.lose("timeouts.read_ms", "No separate timeout for the first byte.")
    note_failures(contract, "Also counts 408 and 429.", Severity.HINT)
    return {name: part for name, part in section.items() if part}


def _pick_timeouts(contract: Contract) -> tuple[int | None, int | None]:
    """Return the time limits of one attempt and of the whole call.

    The library refuses an attempt that is longer than the call, even if that is due to its own defaults.
    """
    attempt = contract.get_within_limits("retry.attempt_timeout_ms", MIN_MS, DAY_MS, LIBRARY, unit=" ms")
    total = contract.get_within_limits("timeouts.total_ms", MIN_MS, DAY_MS, LIBRARY, unit=" ms")
    if attempt and total and attempt > total:
        instead = f"{LIBRARY} refuses one longer than the whole call: the file contains {format_ms(total)}."
        contract.lose("retry.attempt_timeout_ms", instead, Severity.ERROR)
        attempt = total
    elif attempt and not total and attempt > DEFAULT_TOTAL_MS:
        total = attempt
    elif not attempt:
        # The default of 10 s must also fit the limits of the call and the window of the circuit breaker.
        window = (contract.peek("circuit_breaker.window_seconds") or 60) * 1_000
        fitting = min(DEFAULT_ATTEMPT_MS, total or DEFAULT_TOTAL_MS, window // 2)
        attempt = fitting if fitting < DEFAULT_ATTEMPT_MS else None
    contract.note_default("timeouts.total_ms", f"Ends a call after {format_ms(total or DEFAULT_TOTAL_MS)}.")
    contract.note_default(
        "retry.attempt_timeout_ms", f"Ends an attempt after {format_ms(attempt or DEFAULT_ATTEMPT_MS)}."
    )
    return attempt, total


def _build_retry(contract: Contract) -> dict[str, Any]:
    reasons = "408, 429 and every 5xx"
    if contract.protocol == "grpc":
        reasons = f"HTTP's {reasons}, but no gRPC errors, which count as success"
        contract.lose("circuit_breaker.failure_percent", "Counts no gRPC error as a failure.")
    contract.note_difference("retry.retry_on_statuses", f"Retries {reasons}.")
    contract.note_default("retry.max_retries", f"Makes 3 retries, on {reasons}.")
    if contract.take("retry.retry_on_network_errors") is False:
        contract.lose("retry.retry_on_network_errors", "Retries them.")
    retries = contract.get_within_limits("retry.max_retries", 1, None, LIBRARY)
    if retries is None:
        return {}
    config: dict[str, Any] = {"MaxRetryAttempts": retries}
    backoff = fit_curve(contract, factor=2.0)
    contract.note_default("retry.delays_ms", "Waits 2, 4 and 8 s.")
    if backoff is None:
        contract.handled.add("retry.jitter")
        return config
    jitter_kind = take_jitter(contract, LIBRARY, "adds its own jitter to each delay", exact=("none",))
    return config | {
        "BackoffType": "Exponential" if backoff.grows else "Constant",
        "Delay": format_timespan(backoff.first),
        "MaxDelay": format_timespan(backoff.cap),
        "UseJitter": jitter_kind != "none",
    }


def _build_breaker(contract: Contract, attempt: int) -> dict[str, Any]:
    percent = contract.take("circuit_breaker.failure_percent")
    minimum = contract.get_within_limits("circuit_breaker.minimum_calls", 2, None, LIBRARY)
    window = contract.take("circuit_breaker.window_seconds")
    open_seconds = contract.take("circuit_breaker.open_seconds")
    half_open_calls = contract.take("circuit_breaker.half_open_calls")
    if half_open_calls not in (None, 1):
        contract.lose("circuit_breaker.half_open_calls", "One trial call.")
    contract.note_default("circuit_breaker.failure_percent", "Opens at 10 % of failures.")
    contract.note_default("circuit_breaker.minimum_calls", "Needs at least 100 calls.")
    contract.note_default("circuit_breaker.open_seconds", "Stays open for 5 s.", Severity.HINT)
    sampling = window * 1_000 if window else None
    if (sampling or DEFAULT_SAMPLING_MS) < 2 * attempt:
        if sampling:
            instead = (
                f"{LIBRARY} refuses less than twice an attempt: the file contains {format_seconds(-(-attempt // 500))}."
            )
            contract.lose("circuit_breaker.window_seconds", instead, Severity.ERROR)
        # This is twice the attempt, rounded up to whole seconds.
        sampling = -(-attempt // 500) * 1_000
    window_seconds = (sampling or DEFAULT_SAMPLING_MS) // 1_000
    contract.note_default(
        "circuit_breaker.window_seconds", f"Counts the calls of {format_seconds(window_seconds)}.", Severity.HINT
    )
    config = {
        "FailureRatio": percent and percent / 100,
        "MinimumThroughput": minimum,
        "SamplingDuration": sampling and format_timespan(min(sampling, DAY_MS)),
        "BreakDuration": open_seconds and format_timespan(open_seconds * 1_000),
    }
    return {name: value for name, value in config.items() if value}


DOTNET = Dialect(
    "dotnet",
    ".NET (Http.Resilience)",
    ".json",
    "live",
    'Bind its section, "Resilience:<contract>", in AddStandardResilienceHandler: reloads apply immediately. With a '
    "value out of range, a service doesn't start; a running one keeps its old settings and ignores later reloads.",
    make_writer(LIBRARY, _render, HTTP_AND_GRPC),
    is_supported=True,
    is_tested=False,
)
