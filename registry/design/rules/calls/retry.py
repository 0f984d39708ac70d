"""Retries: what is retried, how often, after which waits, and whether that is safe."""

import itertools
from decimal import Decimal

from registry.design.phrases import format_count

from ...phrases import join_words
from ...record import labels
from ...record.contracts import Contract
from ...record.durations import format_ms, format_waits
from ...record.error_rows import ASK_FOR_RETRY, FORBID_RETRY
from ...record.findings import Repair, Severity
from ...record.operation_policies import list_ordinary_operations
from ...record.policy import DAY_MS, Backoff, Retry
from ...record.protocols import get_traits
from ...record.repeats import UNSAFE_METHODS
from ...record.topics import MessageRetry
from ..base import About, MergedResults, RuleResults, Scope, merged_rule, rule
from ..repairs import set_time, set_value
from ..standard_rows import UNAVAILABLE_STATUSES

MANY_RETRIES = 5
RETRYABLE_CLIENT_ERRORS = (401, 408, 425, 429)


def _format_retry_count(retry: Retry) -> str:
    return "once" if retry.max_retries == 1 else f"up to {retry.max_retries} times"


@rule("retry-delays-count", Severity.ERROR, "Fewer delays than retries", on=(Retry, MessageRetry))
def check_delays_count(scope: Scope[Backoff]) -> RuleResults:
    """With explicit delays, each retry needs a delay. Fewer retries use the first delays of the list, but nothing
    says how long further retries wait.

    Bad: max retries 3, delays 200, 400 ms. Good: max retries 3, delays 200, 400, 800 ms.

    List as many delays as there are retries, or choose the exponential strategy, which calculates them.
    """
    retry = scope.part
    if retry.strategy == "explicit" and retry.max_retries is not None and len(retry.delays_ms) < retry.max_retries:
        delays = format_count(len(retry.delays_ms), "delay")
        retries = format_count(retry.max_retries, "retry", "retries")
        fix = f"Enter a delay for each retry, or set max retries to {len(retry.delays_ms)}."
        repair = set_value("Repeat the last delay", "delays_ms", list(retry.fit_delays_ms()))
        yield "delays_ms", f"{delays} for {retries}.", fix, repair if retry.delays_ms else None


@rule("retry-delays-unused", Severity.WARNING, "Delays that no strategy uses", on=(Retry, MessageRetry))
def check_delays_unused(scope: Scope[Backoff]) -> RuleResults:
    """With a base delay, the exponential and the fixed strategy calculate the waits. A list of other delays is then
    ignored, and misleads readers.

    Bad: exponential from 200 ms, and delays 1000, 1000, 1000. Good: delays 200, 400, 800, or no base delay.

    Remove the base delay or the list, or choose the explicit strategy.
    """
    retry = scope.part
    waits = retry.waits_ms() or ()
    if retry.uses_listed_delays or all(listed == wait for listed, wait in zip(retry.delays_ms, waits, strict=False)):
        return
    message = f"The base delay gives waits of {format_waits(waits)}, not {format_waits(retry.delays_ms)}."
    repair = set_value("Use the listed delays", "base_delay_ms", None)
    if scope.common is not None:
        # An environment or operation can't remove the contract's base delay.
        repair = set_value("Use the listed delays", "strategy", "explicit")
    yield "delays_ms", message, "Remove the base delay or the listed delays.", repair


@rule("retry-delay-range", Severity.ERROR, "Invalid delay", on=(Retry, MessageRetry))
def check_delay_range(scope: Scope[Backoff]) -> RuleResults:
    """A delay is between 1 ms and one day. With a delay of 0, a provider that has just failed is called again
    immediately.

    Bad: delays 0, 400, 800 ms. Good: delays 200, 400, 800 ms.

    Write each delay as a whole number of milliseconds from 1 to 86,400,000.
    """
    invalid_delays = [delay for delay in scope.part.delays_ms if not 1 <= delay <= DAY_MS]
    if invalid_delays:
        yield "delays_ms", f"Contains {format_ms(invalid_delays[0])}.", "Write delays from 1 ms to 1 day."


@merged_rule(
    "Waits that do not grow",
    on=(Retry, MessageRetry),
    warnings="retry-delays-shrink retry-multiplier retry-cap-below-base",
)
def check_waits_grow(scope: Scope[Backoff]) -> MergedResults:
    """A provider that has failed twice needs more time, not less. Otherwise it gets the most calls when it can handle
    the fewest.

    Bad: delays 800, 400, 200 ms; a multiplier of 1; base 500 ms with a maximum of 200 ms. Good: 200, 400, 800 ms.

    Put the delays in ascending order, or raise the multiplier or the maximum. For equal waits, choose fixed delays.
    """
    retry = scope.part
    for before, after in itertools.pairwise(retry.delays_ms):
        if after < before:
            message = f"The wait of {format_ms(after)} follows one of {format_ms(before)}."
            repair = set_value("Sort the delays", "delays_ms", sorted(retry.delays_ms))
            yield "retry-delays-shrink", "delays_ms", message, "Put the delays in ascending order.", repair
            break
    if retry.strategy == "exponential" and retry.multiplier is not None and Decimal(retry.multiplier) <= 1:
        message = f"Waits are multiplied by {retry.multiplier}, so they do not grow."
        fix = "Choose a multiplier above 1, such as 2, or the fixed strategy."
        repair = set_value("Double each wait", "multiplier", "2")
        yield "retry-multiplier", "multiplier", message, fix, repair
    longest_listed = max(retry.delays_ms[: retry.max_retries], default=0)
    if retry.base_delay_ms is None and retry.max_delay_ms is not None and retry.max_delay_ms < longest_listed:
        message = (
            f"The maximum delay of {format_ms(retry.max_delay_ms)} shortens the wait of {format_ms(longest_listed)}."
        )
        repair = set_time("the maximum delay", "max_delay_ms", longest_listed)
        yield "retry-cap-below-base", "max_delay_ms", message, "Raise the maximum delay.", repair
    if retry.max_delay_ms is not None and retry.base_delay_ms is not None and retry.max_delay_ms < retry.base_delay_ms:
        message = (
            f"The maximum delay is {format_ms(retry.max_delay_ms)}, "
            f"but the first wait is {format_ms(retry.base_delay_ms)}."
        )
        yield "retry-cap-below-base", "max_delay_ms", message, "Raise the maximum delay or lower the base delay."


@rule("retry-no-jitter", Severity.WARNING, "No jitter", on=Retry)
def check_no_jitter(scope: Scope[Retry]) -> RuleResults:
    """When a provider fails, the calls of all its consumers fail at the same time. Without jitter, they also retry at
    the same time and can overload it again.

    Bad: 50 instances wait exactly 200 ms. Good: each waits between 0 and 200 ms (full jitter).

    Choose full jitter, or equal jitter if you need a minimum delay.
    """
    if scope.part.jitter == "none" and scope.part.max_retries:
        message = "All callers wait equally long, so they retry at the same time."
        yield "jitter", message, "Choose full or equal jitter.", set_value("Use full jitter", "jitter", "full")


@merged_rule("Too many retries", on=Retry, warnings="retry-many retry-grpc-attempts")
def check_many_retries(scope: Scope[Retry]) -> MergedResults:
    """Each retry is another call to a provider that is already failing. Call chains multiply them: with three services
    that make 6 attempts each, one call becomes 216. gRPC clients make at most 5 attempts, without a warning.

    Bad: max retries 9. Good: max retries 2 or 3, then the breaker.

    Lower max retries. For work that must succeed eventually, use a queue.
    """
    retries = scope.part.max_retries or 0
    if retries > MANY_RETRIES:
        message = f"{retries} retries turn each call into up to {retries + 1} calls while the provider is failing."
        fix = f"Use {MANY_RETRIES} or fewer, and a queue for work that must succeed in the end."
        yield "retry-many", "max_retries", message, fix
    if scope.contract.protocol == "grpc" and retries > 4:
        message = f"{retries} retries are {retries + 1} attempts; gRPC makes at most 5."
        repair = set_value("Retry 4 times", "max_retries", 4)
        yield "retry-grpc-attempts", "max_retries", message, "Use 4 retries or fewer.", repair


@rule("retry-unsafe", Severity.ERROR, "Retry of a write that is not idempotent", on=Retry)
def check_unsafe(scope: Scope[Retry]) -> RuleResults:
    """A call that timed out may have succeeded. If it is retried, it is carried out twice, unless the provider
    recognizes the duplicate by a key that both sides know.

    Bad: POST /payments with 3 retries and an Idempotency-Key, although it is not idempotent: the customer may pay four
    times. Good: idempotent, with a key that the provider remembers. Also good: not idempotent and no header, so that
    only reads are retried.

    Remove the header, or turn retries off. Retrying only on 429 is also safe, because such a call was refused before
    it was processed.
    """
    contract = scope.contract
    if contract.ignores_paths_and_keys or not may_repeat_completed_call(scope.part):
        return
    count = _format_retry_count(scope.part)
    writes = _list_writes(contract)
    if contract.idempotent is False and contract.idempotency_header and (writes or contract.traits.has_source):
        calls = join_words(writes or ["The call"])
        message = f"{calls} is not idempotent, but the oldest SDKs retry it {count}, because it has a key."
        fix = "Remove the idempotency header, or set max retries to 0."
        yield "max_retries", message, fix, set_value("Turn retries off", "max_retries", 0)


def may_repeat_completed_call(retry: Retry) -> bool:
    """Whether a call is repeated that may have been carried out: anything but a plain refusal with 429."""
    return bool(retry.max_retries) and (
        retry.retry_on_network_errors is not False or bool(set(retry.retry_on_statuses) - {429})
    )


def _list_writes(contract: Contract) -> list[str]:
    writes = [operation for operation in list_ordinary_operations(contract) if operation.method in UNSAFE_METHODS]
    return list(dict.fromkeys(f"{write.method} {write.path or write.name or ''}".strip() for write in writes))


@merged_rule(
    "A status that must not be retried", on=Retry, errors="retry-forbidden retry-success", warnings="retry-client-error"
)
def check_retried_statuses(scope: Scope[Retry]) -> MergedResults:
    """A status below 400 means that the work is done. A 4xx status other than 408, 425 and 429 means that the request
    is wrong, so it fails again. If the retry list contradicts the error table, a library can only follow one of them.

    Bad: retry on 202, on 404, or on 422 with “escalate” in the error table. Good: retry on 429, 500, 502, 503.

    Remove the status from the list. If a retry does help, give it the action “retry with back-off” in the error table.
    """
    path = "retry_on_statuses"
    for status in dict.fromkeys(scope.part.retry_on_statuses):
        row = scope.contract.find_error_row(status)
        repair = _stop_retrying(scope.part, status)
        if row is not None and row.action in FORBID_RETRY:
            action = labels.format_choice(row.action)
            fix = f"Remove {status} from the list, or change its action in the error table."
            message = f"{status} is retried, but for {row.status} the error table says “{action}”."
            yield "retry-forbidden", path, message, fix, repair
        if row is None and 400 <= status < 500 and status not in RETRYABLE_CLIENT_ERRORS:
            claim = About(status, "is a client error. Repeating the request doesn't help.")
            yield "retry-client-error", path, claim, f"Remove {status}, or explain it in the error table.", repair
        if status < 400:
            yield "retry-success", path, f"{status} is not an error status.", f"Remove {status} from the list.", repair


def _stop_retrying(retry: Retry, status: int) -> Repair | None:
    remaining = [other for other in retry.retry_on_statuses if other != status]
    if not remaining:
        return None
    return set_value(f"Don't retry {status}", "retry_on_statuses", remaining)


@rule("retry-credentials", Severity.ERROR, "401 retried more than once", on=Retry)
def check_credentials(scope: Scope[Retry]) -> RuleResults:
    """After a 401, the consumer refreshes its token and tries once more. This doesn't count as a retry. If the new
    token is refused too, more attempts don't help and may lock the account.

    Bad: 401 among the statuses retried with max retries 3; or with max retries 1 and “refresh credentials, retry once”
    in the error table, which makes two. Good: 401 only in the error table.

    Remove 401 from the retry list.
    """
    retry = scope.part
    row = scope.contract.find_error_row(401)
    refreshes = row is not None and row.action == "refresh_credentials_and_retry_once"
    if 401 in retry.retry_on_statuses and retry.max_retries and retry.max_retries + refreshes > 1:
        once_more = " and once more with new credentials" if refreshes else "; new credentials are tried once"
        message = f"401 is retried {_format_retry_count(retry)}{once_more}."
        fix = "Remove 401 and give it the action “refresh credentials, retry once” in the error table."
        yield "retry_on_statuses", message, fix, _stop_retrying(retry, 401)


@rule("retry-fail-fast", Severity.HINT, "Both retried and failing fast", on=Retry)
def check_fail_fast(scope: Scope[Retry]) -> RuleResults:
    """A status can be retried while the breaker is closed and fail immediately while it is open. If both are stated,
    readers may wonder which one applies. For 502 and 503, this is the usual design.

    Example: 500 is in the retry list, and “fail fast” in the error table. Services retry while the breaker is closed
    and fail immediately while it is open.

    If this is intended, no change is needed. Otherwise, remove the status from the retry list.
    """
    statuses = [
        status
        for status in dict.fromkeys(scope.part.retry_on_statuses)
        if status not in UNAVAILABLE_STATUSES
        and (row := scope.contract.find_error_row(status))
        and row.action == "fail_fast"
    ]
    if statuses and scope.part.max_retries != 0:
        message = f"Calls that get {join_words(statuses)} are retried until the breaker opens."
        yield "retry_on_statuses", message, "Ignore this if it is intended, or remove them from the list."


@rule("retry-promised", Severity.WARNING, "The error table asks for a retry that the policy lacks", on=Retry)
def check_promised_retry(scope: Scope[Retry]) -> RuleResults:
    """Services retry what the error table asks for, but only after an error status, and only if the policy has
    retries.

    Bad: 500 retry with back-off in the error table, max retries 0. Good: max retries 2.

    Allow retries, or change the action. An answer with status 200 is never retried.
    """
    retry = scope.part
    if retry.max_retries is None:
        return
    for row in scope.contract.applied_errors:
        if row.action not in ASK_FOR_RETRY or row.status is None or not row.status[0].isdigit():
            continue
        is_listed = any(map(row.covers, retry.retry_on_statuses))
        if not is_listed and not any(map(row.covers, range(400, 600))):
            message = f"The error table retries {row.status}, but the SDKs only retry error statuses."
            path = "retry_on_statuses" if retry.max_retries else "max_retries"
            yield path, message, "Change the action, unless your own code makes this retry."
        elif retry.max_retries == 0:
            message = f"The error table retries {row.status}, but max retries is 0."
            yield "max_retries", message, "Allow retries, or change the action."


@rule("retry-statuses-without-http", Severity.HINT, "HTTP statuses on a contract without HTTP", on=Retry)
def check_statuses_without_http(scope: Scope[Retry]) -> RuleResults:
    """Contracts for gRPC, AMQP, WebSocket and files have no HTTP statuses, so this list has no effect.

    Bad: gRPC with retry on 503. Good: gRPC with UNAVAILABLE and retry with back-off in the error table.

    Remove the statuses. For gRPC, add codes to the error table instead.
    """
    protocol = scope.contract.protocol
    if scope.part.retry_on_statuses and protocol is not None and not get_traits(protocol).is_http:
        yield "retry_on_statuses", f"The protocol {protocol} has no HTTP statuses.", "Remove them; use the error table."
