"""Rate limits: whether they agree with each other, with the traffic expected and with the provider."""

from ..record.contracts import HTTP
from ..record.findings import Severity
from ..record.policy import Policy, RateLimit
from .base import Place, RuleResults, rule

REJECTIONS = ("reject_with_retry_after", "reject_immediately", "reject_and_contact_support")


@rule("burst-below-rate", Severity.WARNING, "The burst limit keeps the rate from being reached", on=RateLimit)
def check_burst_below_rate(place: Place[RateLimit]) -> RuleResults:
    """The calls allowed in 60 seconds at the burst limit must add up to at least the limit per minute. Otherwise the
    limit per minute can never be reached.

    Bad: 600 a minute and 5 a second, which is 300 a minute. Good: 600 a minute and 20 a second.

    Raise the burst limit, or lower the limit per minute.
    """
    limit = place.part
    if limit.burst_per_second is not None and limit.requests_per_minute is not None:
        max_per_minute = limit.burst_per_second * 60
        if max_per_minute < limit.requests_per_minute:
            yield (
                "burst_per_second",
                f"{limit.burst_per_second:,} a second are {max_per_minute:,} a minute, below "
                f"{limit.requests_per_minute:,}.",
                f"Use {-(-limit.requests_per_minute // 60):,} or more.",
            )


@rule("burst-above-rate", Severity.WARNING, "The burst limit can never be reached", on=RateLimit)
def check_burst_above_rate(place: Place[RateLimit]) -> RuleResults:
    """If the burst limit per second is higher than the limit per minute, it never has an effect.

    Bad: 60 a minute and 100 a second. Good: 60 a minute and 10 a second.

    Set the burst limit below the limit per minute.
    """
    limit = place.part
    burst, rate = limit.burst_per_second, limit.requests_per_minute
    if burst is not None and rate is not None and burst > rate:
        yield (
            "burst_per_second",
            f"{limit.burst_per_second:,} a second are more than {limit.requests_per_minute:,} in a minute.",
            f"Use less than {limit.requests_per_minute:,}.",
        )


@rule("quota-unreachable", Severity.WARNING, "The daily quota can never be reached", on=RateLimit)
def check_quota_unreachable(place: Place[RateLimit]) -> RuleResults:
    """A day has 1,440 minutes. A daily quota above 1,440 times the limit per minute never has an effect.

    Bad: 600 a minute (864,000 a day at most) and a quota of 1,000,000. Good: a quota of 500,000.

    Lower the quota, or leave it out.
    """
    limit = place.part
    if limit.daily_quota is not None and limit.requests_per_minute is not None:
        max_per_day = limit.requests_per_minute * 1_440
        if limit.daily_quota > max_per_day:
            yield (
                "daily_quota",
                f"{limit.requests_per_minute:,} a minute are {max_per_day:,} a day; the quota is "
                f"{limit.daily_quota:,}.",
                f"Use less than {max_per_day:,}, or leave the quota out.",
            )


@rule("quota-in-minutes", Severity.WARNING, "Daily quota used up within an hour", on=RateLimit)
def check_quota_in_minutes(place: Place[RateLimit]) -> RuleResults:
    """If the quota is used up in less than an hour at the allowed rate, the consumer can't call the provider for the
    rest of the day.

    Bad: 600 a minute and a quota of 6,000, which is used up after 10 minutes. Good: 600 a minute and a quota of
    500,000.

    Raise the quota, or lower the limit per minute.
    """
    limit = place.part
    if limit.daily_quota is not None and limit.requests_per_minute is not None:
        minutes = limit.daily_quota // limit.requests_per_minute
        if minutes < 60:
            yield (
                "daily_quota",
                f"At {limit.requests_per_minute:,} a minute {limit.daily_quota:,} last {minutes} minutes.",
                "Raise the quota or lower the rate.",
            )


@rule("quota-below-load", Severity.WARNING, "The daily quota is less than a day's ordinary traffic", on=RateLimit)
def check_quota_below_load(place: Place[RateLimit]) -> RuleResults:
    """The quota must allow eight hours of the expected traffic. Otherwise it is used up on a normal working day.

    Bad: 120 calls a minute expected (57,600 in eight hours) and a quota of 50,000. Good: a quota of 100,000.

    Raise the quota, or correct the expected calls per minute.
    """
    quota, expected = place.part.daily_quota, place.contract.expected_requests_per_minute
    if quota is not None and expected is not None and quota < expected * 480:
        yield (
            "daily_quota",
            f"{expected:,} calls a minute are {expected * 480:,} in eight hours, more than the quota of {quota:,}.",
            "Raise the quota, or correct the expected calls.",
        )
    elif quota is not None and (measured := place.measured_load) and quota < measured * 480:
        yield (
            "daily_quota",
            f"{measured:,} measured calls a minute are {measured * 480:,} in eight hours, "
            f"more than the quota of {quota:,}.",
            "Raise the quota.",
        )


@rule("limit-below-load", Severity.ERROR, "Ordinary traffic is refused", on=RateLimit)
def check_limit_below_load(place: Place[RateLimit]) -> RuleResults:
    """The limit per minute must allow the traffic of a normal day. Otherwise calls are refused although nothing is
    wrong.

    Bad: 120 calls a minute expected, 100 allowed. Good: 120 expected, 300 allowed.

    Raise the limit, or correct the expected calls per minute.
    """
    allowed, expected = place.part.requests_per_minute, place.contract.expected_requests_per_minute
    if allowed is not None and expected is not None and allowed < expected:
        yield (
            "requests_per_minute",
            f"{expected:,} calls a minute are expected, but {allowed:,} allowed.",
            f"Allow more than {expected:,}, or correct the expected calls.",
        )
    elif allowed is not None and (measured := place.measured_load) and allowed < measured:
        yield (
            "requests_per_minute",
            f"{measured:,} calls a minute were measured over all instances, but {allowed:,} are allowed.",
            f"Allow more than {measured:,}.",
            Severity.WARNING,
        )


@rule("limit-above-provider", Severity.ERROR, "More is allowed than the provider accepts", on=RateLimit)
def check_limit_above_provider(place: Place[RateLimit]) -> RuleResults:
    """The consumer's limit should stop calls before the provider refuses them. If it is higher than the provider's
    limit, it never has an effect.

    Bad: 1,500 a minute allowed, the provider accepts 1,200. Good: 600 allowed.

    Lower the limit below the provider's, or agree on a higher one.
    """
    allowed, accepted = place.part.requests_per_minute, place.part.provider_requests_per_minute
    if allowed is not None and accepted is not None and allowed > accepted:
        yield (
            "requests_per_minute",
            f"{allowed:,} a minute are allowed, but the provider accepts {accepted:,}.",
            f"Use {accepted:,} or less.",
        )


@rule("retries-above-provider", Severity.WARNING, "With its retries it exceeds the provider's limit", on=Policy)
def check_retries_above_provider(place: Place[Policy]) -> RuleResults:
    """When calls fail, each is made several times. The provider counts all attempts and refuses some with 429, which
    causes even more retries.

    Bad: 600 a minute with 3 retries are up to 2,400; the provider accepts 1,200. Good: 600 with 1 retry.

    Lower the limit or the retries, or agree on a higher limit.
    """
    limit = place.part.rate_limit
    attempts = place.part.retry.attempts
    allowed, accepted = limit.requests_per_minute, limit.provider_requests_per_minute
    if allowed is None or accepted is None or attempts is None or allowed > accepted or allowed * attempts <= accepted:
        return
    yield (
        "rate_limit.requests_per_minute",
        f"With {attempts - 1} retries {allowed:,} a minute become {allowed * attempts:,}; {accepted:,} are accepted.",
        f"Use {accepted // attempts:,} a minute, or fewer retries.",
    )


@rule("limit-unhandled", Severity.WARNING, "429 is not handled", on=RateLimit)
def check_limit_unhandled(place: Place[RateLimit]) -> RuleResults:
    """Calls beyond the limit get 429. If the error table doesn't state what to do then, the consumer treats 429 like
    any other error and may retry immediately.

    Bad: HTTP 429 beyond 600 a minute, no 429 in the error table. Good: 429 with “back off as Retry-After says”.

    Add 429 to the error table.
    """
    limit = place.part
    contract = place.contract
    rejects = {limit.requests_per_minute_action, limit.burst_action, limit.daily_action} & set(REJECTIONS)
    if rejects and contract.protocol in HTTP and contract.errors and contract.find_error_row(429) is None:
        yield (
            "requests_per_minute_action",
            "Calls beyond the limit get 429, but the error table has no row for it.",
            "Add 429 with “back off as Retry-After says” to the error table.",
        )


@rule("wait-above-total", Severity.HINT, "Calls may wait longer than their timeout", on=Policy)
def check_wait_above_total(place: Place[Policy]) -> RuleResults:
    """The time a call waits for a free slot is part of its total timeout. With a limit per minute, the wait can be up
    to 60 seconds.

    Example: wait for a free slot, total timeout 5,000 ms. Most waiting calls time out instead of being refused with a
    time to retry.

    Reject calls with Retry-After, or only wait for the burst limit.
    """
    action = place.part.rate_limit.requests_per_minute_action
    total = place.part.timeouts.total_ms
    if action == "wait" and total is not None and total < 60_000:
        yield (
            "rate_limit.requests_per_minute_action",
            f"A call may wait up to 60,000 ms for a free slot, but may take {total:,} ms in all.",
            "Reject with Retry-After instead.",
        )


@rule("concurrency-below-load", Severity.HINT, "Ordinary traffic may reach the concurrency limit", on=RateLimit)
def check_concurrency_below_load(place: Place[RateLimit]) -> RuleResults:
    """The number of open calls is their rate times their duration. If one instance sends all expected calls and they
    take as long as the promised p99, a lower limit rejects some although nothing is wrong.

    Example: 6,000 calls a minute that take 500 ms keep 50 calls open. A limit of 10 needs five instances.

    Raise the limit, unless enough instances share the traffic.
    """
    limit, expected = place.part.max_concurrent_calls, place.contract.expected_requests_per_minute
    latency_ms = place.record.sla.latency_p99_ms
    if limit is None or expected is None or latency_ms is None:
        return
    open_calls = -(-expected * latency_ms // 60_000)
    if open_calls > limit:
        yield (
            "max_concurrent_calls",
            f"{expected:,} calls a minute of {latency_ms:,} ms keep {open_calls:,} open; the limit is {limit:,}.",
            f"Use {open_calls:,} or more, unless several instances share the traffic.",
        )
