"""Rate limits: whether they agree with each other, with the traffic expected and with the provider."""

from collections.abc import Iterable
from dataclasses import replace

from ...phrases import format_count
from ...record import DesignRecord, pointers
from ...record.durations import format_ms
from ...record.findings import Finding, Severity
from ...record.policy import Policy, RateLimit
from ..base import MergedResults, RuleResults, Scope, merged_rule, rule
from ..repairs import set_value

QUOTA_RULE = "quota-sharing-unstated"
REJECTIONS = ("reject_with_retry_after", "reject_immediately", "reject_and_contact_support")


@merged_rule(
    "Limits that do not fit each other",
    on=RateLimit,
    warnings="burst-below-rate burst-above-rate quota-unreachable quota-in-minutes calendar-day-unused",
    hints="shares-small",
)
def check_limits_fit(scope: Scope[RateLimit]) -> MergedResults:
    """The limits per second, minute and day each have an effect only if the others let them be reached. A quota that is
    used up within an hour stops the consumer for the rest of the day.

    Bad: 600 a minute, with 5 or 1,000 a second. Good: 20 a second. Bad: 600 a minute (864,000 a day at most), with a
    quota of 6,000 or 1,000,000. Good: a quota of 500,000. Only a shared quota can follow a calendar day.

    Change one of the limits, or leave it out.
    """
    burst, rate, quota = scope.part.burst_per_second, scope.part.requests_per_minute, scope.part.daily_quota
    is_shared = scope.part.shared_by_instances
    if scope.part.quota_time_zone and not (quota and is_shared):
        message = "The time zone only applies to a daily quota that the instances share."
        yield "calendar-day-unused", "quota_time_zone", message, "Share a daily quota, or leave the time zone out."
    if rate is None:
        return
    if is_shared and rate < 100:
        message = f"While the registry is unreachable, each instance gets only a few of the {rate:,} calls a minute."
        yield "shares-small", "shared_by_instances", message, "Make these calls from few instances, or let them wait."
    if burst is not None and burst * 60 < rate:
        message = f"A burst of {burst:,} a second allows only {burst * 60:,} calls a minute, but the limit is {rate:,}."
        needed = -(-rate // 60)
        repair = set_value(f"Allow {needed:,} a second", "burst_per_second", needed)
        yield "burst-below-rate", "burst_per_second", message, f"Use {needed:,} or more.", repair
    if burst is not None and burst > rate:
        message = f"The burst of {burst:,} calls a second is higher than the limit of {rate:,} for a whole minute."
        yield "burst-above-rate", "burst_per_second", message, f"Use less than {rate:,}."
    if quota is not None and quota > rate * 1_440:
        message = f"The quota of {quota:,} is never reached: {rate:,} a minute allows {rate * 1_440:,} calls a day."
        yield "quota-unreachable", "daily_quota", message, f"Use less than {rate * 1_440:,}, or leave the quota out."
    if quota is not None and quota // rate < 60:
        duration = format_count(quota // rate, "minute")
        message = f"At {rate:,} calls a minute, the daily quota of {quota:,} is used up in {duration}."
        yield "quota-in-minutes", "daily_quota", message, "Raise the quota or lower the rate."


@rule(QUOTA_RULE, Severity.ERROR, "Nobody has said whether the daily quota is shared", on=RateLimit)
def check_quota_sharing(scope: Scope[RateLimit]) -> RuleResults:
    """Unless the instances share a daily quota, each process counts it for itself, from its start. For limits that were
    signed as they are, this is only a suggestion.

    Bad: a quota of 5 and no answer, so that four runs of a job may make 20 calls. Good: the instances share it.

    State whether the instances share the limits.
    """
    limits = scope.part
    if limits.daily_quota and limits.shared_by_instances is None and scope.contract.traits.is_call:
        message = "Unless the instances share the daily quota, each process gets all of it, and again after a restart."
        yield "shared_by_instances", message, "Choose yes or no for “Instances share the limits”."


def excuse_signed_quotas(findings: Iterable[Finding], record: DesignRecord, signed: DesignRecord) -> list[Finding]:
    """Return the findings, with only a hint for each contract whose limits are the same in `signed`."""
    signed_limits = {contract.name: _list_limits(contract.policy) for contract in signed.contracts}
    signed_paths = []
    for step, contract in zip(pointers.list_item_steps(record.contracts), record.contracts, strict=True):
        if signed_limits.get(contract.name) == _list_limits(contract.policy):
            signed_paths.append(f"contracts{step}.")
    excused = []
    for finding in findings:
        is_signed = finding.code == QUOTA_RULE and finding.path.startswith(tuple(signed_paths))
        excused.append(replace(finding, severity=Severity.HINT) if is_signed else finding)
    return excused


def _list_limits(policy: Policy) -> dict[str | None, RateLimit]:
    """Return the limits for all environments under None, and those of each environment that has its own."""
    limits: dict[str | None, RateLimit] = {None: policy.rate_limit}
    for own in policy.environments:
        if own.rate_limit != RateLimit():
            limits[own.environment] = own.rate_limit
    return limits


@rule("quota-below-load", Severity.WARNING, "The daily quota is less than a day's ordinary traffic", on=RateLimit)
def check_quota_below_load(scope: Scope[RateLimit]) -> RuleResults:
    """The quota must allow eight hours of the expected traffic. Otherwise it is used up on a normal working day.

    Bad: 120 calls a minute expected (57,600 in eight hours) and a quota of 50,000. Good: a quota of 100,000.

    Raise the quota, or correct the expected calls per minute.
    """
    quota, expected = scope.part.daily_quota, scope.contract.expected_requests_per_minute
    for load, noun, fix in (
        (expected, "call", "Raise the quota, or correct the expected calls."),
        (scope.measured_load, "measured call", "Raise the quota."),
    ):
        # Eight hours have 480 minutes.
        if quota is not None and load and quota < load * 480:
            usage = f"{format_count(load, noun)} a minute add up to {load * 480:,} in eight hours"
            yield "daily_quota", f"{usage}, more than the quota of {quota:,}.", fix
            return


@rule("limit-below-load", Severity.ERROR, "Ordinary traffic is refused", on=RateLimit)
def check_limit_below_load(scope: Scope[RateLimit]) -> RuleResults:
    """The limit per minute must allow the traffic of a normal day. Otherwise calls are refused although nothing is
    wrong. It is only a warning for the provider's limit, and for one that each instance has for itself, because
    several may share the load.

    Bad: 120 calls a minute expected, 100 allowed. Good: 120 expected, 300 allowed.

    Raise the limit, or correct the expected calls per minute.
    """
    allowed, expected = scope.part.requests_per_minute, scope.contract.expected_requests_per_minute
    if allowed is not None and expected is not None and allowed < expected:
        yield (
            "requests_per_minute",
            f"{format_count(expected, 'call')} a minute are expected, but the limit is {allowed:,}.",
            f"Allow more than {expected:,}, or correct the expected calls.",
            Severity.ERROR if scope.part.shared_by_instances else Severity.WARNING,
        )
    elif allowed is not None and (measured := scope.measured_load) and allowed < measured:
        yield (
            "requests_per_minute",
            f"{format_count(measured, 'call')} a minute were measured over all instances, but {allowed:,} are allowed.",
            f"Allow more than {measured:,}.",
            Severity.WARNING,
        )
    accepted = scope.part.provider_requests_per_minute
    if accepted is not None and expected is not None and accepted < expected:
        message = f"{format_count(expected, 'call')} a minute are expected, but the provider accepts {accepted:,}."
        fix = "Agree on a higher limit, or correct the expected calls."
        yield "provider_requests_per_minute", message, fix, Severity.WARNING


@merged_rule(
    "More is sent than the provider accepts",
    on=Policy,
    errors="limit-above-provider",
    warnings="retries-above-provider",
)
def check_above_provider(scope: Scope[Policy]) -> MergedResults:
    """The consumer's limit should stop calls before the provider refuses them. The provider counts retries too, and its
    429 causes even more of them.

    Bad: 1,500 a minute, or 600 with 3 retries; the provider accepts 1,200. Good: 600 with 1 retry.

    Lower the limit or the retries, or agree on a higher limit.
    """
    limit, attempts, path = scope.part.rate_limit, scope.part.retry.attempts, "rate_limit.requests_per_minute"
    allowed, accepted = limit.requests_per_minute, limit.provider_requests_per_minute
    if allowed is None or accepted is None:
        return
    if allowed > accepted:
        message = f"The limit is {allowed:,} calls a minute, but the provider accepts only {accepted:,}."
        repair = set_value(f"Allow {accepted:,} a minute", path, accepted)
        yield "limit-above-provider", path, message, f"Use {accepted:,} or less.", repair
    elif attempts is not None and allowed * attempts > accepted:
        retries = format_count(attempts - 1, "retry", "retries")
        message = (
            f"With {retries}, {allowed:,} calls a minute can become {allowed * attempts:,}. "
            f"The provider accepts {accepted:,}."
        )
        yield "retries-above-provider", path, message, f"Use {accepted // attempts:,} a minute, or fewer retries."


@rule("limit-unhandled", Severity.WARNING, "429 is not handled", on=RateLimit)
def check_limit_unhandled(scope: Scope[RateLimit]) -> RuleResults:
    """Calls beyond the limit get 429. If the error table doesn't state what to do then, the consumer treats 429 like
    any other error and may retry immediately.

    Bad: HTTP 429 beyond 600 a minute, no 429 in the error table. Good: 429 with “back off as Retry-After says”.

    Add 429 to the error table.
    """
    limit = scope.part
    contract = scope.contract
    rejects = {limit.requests_per_minute_action, limit.burst_action, limit.daily_action} & set(REJECTIONS)
    if rejects and contract.traits.is_http and contract.errors and contract.find_error_row(429) is None:
        message = "Calls beyond the limit get 429, but the error table has no row for it."
        yield "requests_per_minute_action", message, "Add 429 with “back off as Retry-After says” to the error table."


@rule("wait-above-total", Severity.HINT, "Calls may wait longer than their timeout", on=Policy)
def check_wait_above_total(scope: Scope[Policy]) -> RuleResults:
    """The time a call waits for a free slot is part of its total timeout. With a limit per minute, the wait can be up
    to 60 seconds.

    Example: wait for a free slot, total timeout 5 s. Most waiting calls time out instead of being refused with a
    time to retry.

    Reject calls with Retry-After, or only wait for the burst limit.
    """
    action = scope.part.rate_limit.requests_per_minute_action
    total = scope.part.timeouts.total_ms
    if action == "wait" and total is not None and total < 60_000:
        message = f"A call may wait up to 1 min for a free slot, but may take {format_ms(total)} in all."
        yield "rate_limit.requests_per_minute_action", message, "Reject with Retry-After instead."


@rule("concurrency-below-load", Severity.HINT, "Ordinary traffic may reach the concurrency limit", on=RateLimit)
def check_concurrency_below_load(scope: Scope[RateLimit]) -> RuleResults:
    """The number of open calls is their rate times their duration. If one instance sends all expected calls and they
    take as long as the promised p99, a lower limit rejects some although nothing is wrong.

    Example: 6,000 calls a minute that take 500 ms keep 50 calls open. A limit of 10 needs five instances.

    Raise the limit, unless enough instances share the traffic.
    """
    limit, expected = scope.part.max_concurrent_calls, scope.contract.expected_requests_per_minute
    latency_ms = scope.record.sla.latency_p99_ms
    if limit is None or expected is None or latency_ms is None:
        return
    open_calls = -(-expected * latency_ms // 60_000)
    if open_calls > limit:
        load = f"{format_count(expected, 'call')} a minute that take {format_ms(latency_ms)} each"
        fix = f"Use {open_calls:,} or more, unless several instances share the traffic."
        yield "max_concurrent_calls", f"With {load}, {open_calls:,} run at once. The limit is {limit:,}.", fix
