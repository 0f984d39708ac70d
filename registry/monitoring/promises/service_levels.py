"""Whether the counted calls keep the signed availability, error rate and latency.

Failing current readings decide first. Otherwise the `Achievement` does: the calls and failures of the last 30 days, and
the durations of about the last day. In this file, `name` is a field of the service levels, and `level` its value.
"""

from collections.abc import Iterator
from dataclasses import replace
from datetime import datetime, timedelta
from decimal import ROUND_UP, Context, Decimal
from functools import partial

from registry.design.alerts.listing import format_decimal
from registry.design.diff.consequence import format_names
from registry.design.phrases import format_count
from registry.design.record import DesignRecord
from registry.design.record.durations import format_ms
from registry.models.monitoring.health_points import BUDGET_WINDOW
from registry.models.monitoring.history import Achievement
from registry.monitoring.promises.evidence import Evidence
from registry.monitoring.promises.promise import Kind, Promise, State, Step
from registry.telemetry.current import FEW_CALLS, SDK, Reading

MAX_AGE = timedelta(minutes=10)
"""An achievement whose last sample is older than this proves nothing."""
NAMES = {"availability_percent": "Availability", "error_rate_percent": "Error rate", "latency_p99_ms": "Latency"}
NO_REFUSALS = "A client doesn't count refusals"
TITLES = {"latency": "Calls are slower than signed", "errors": "More calls have failed than signed"}


def check_service_levels(record: DesignRecord, evidence: Evidence, now: datetime) -> Iterator[Promise]:
    sla, achievement = record.sla, evidence.achievement
    sentences = {
        "availability_percent": f"{sla.availability_percent} % available",
        "error_rate_percent": f"At most {sla.error_rate_percent} % errors",
        "latency_p99_ms": f"p99 within {format_ms(sla.latency_p99_ms or 1)}",
    }
    charts = Step("See the calls", f"{evidence.build_path('integration')}&period=month#health")
    for name, sentence in sentences.items():
        if getattr(sla, name) is None:
            continue
        promise = partial(Promise, Kind.SERVICE_LEVEL, f"sla.{name}", sentence, name=NAMES[name])
        level = Decimal(getattr(sla, name))
        # Failing calls are a problem of their own, so `is_listed_elsewhere` keeps this from being a second one.
        if reading := _find_failing_reading(name, level, evidence):
            yield promise(
                State.FAILS, reading.sentence, charts, reading.source, reading.ends_at, is_listed_elsewhere=True
            )
        elif achievement:
            measured = promise(State.NOT_KNOWN, "", charts, achievement.source, achievement.sampled_at)
            yield _judge_achievement(measured, name, level, evidence, achievement, now)
        elif not any(contract.traits.is_call for contract in record.contracts):
            yield promise(
                State.NOT_KNOWN, "Only calls are measured", Step("See the design", evidence.build_path("design"))
            )
        # Instances report, but no calls were counted.
        elif evidence.uptake.total:
            yield promise(State.NOT_KNOWN, "No call in the last day", charts)
        else:
            yield promise(
                State.NOT_SET_UP,
                "No calls have been reported",
                Step("Connect a service", evidence.build_path("connect")),
            )


def _judge_achievement(
    promise: Promise, name: str, level: Decimal, evidence: Evidence, achievement: Achievement, now: datetime
) -> Promise:
    """Return the promise with its state. A level only holds if the counts lack no calls or failures."""
    state, text = _judge(name, level, evidence, achievement, now)
    kind = "latency" if name == "latency_p99_ms" else "errors"
    promise = replace(promise, state=state, evidence=text)
    if state == State.FAILS:
        return replace(
            promise,
            title=TITLES[kind],
            # A difference that telemetry found is already a problem of its own.
            is_listed_elsewhere=any(entry.kind == kind for entry in evidence.differences),
            is_past=kind == "errors" and not do_calls_fail_now(evidence),
        )
    if state == State.HOLDS and (doubt := _explain_doubt(name, evidence, now)):
        return replace(promise, state=State.NOT_KNOWN, evidence=doubt)
    called = {contract.name for contract in evidence.record.contracts if contract.traits.is_call}
    if state == State.HOLDS and kind == "errors" and called & evidence.without_refusals:
        # A provider that refuses every call would look available.
        return replace(promise, state=State.NOT_KNOWN, evidence=NO_REFUSALS)
    return promise


def do_calls_fail_now(evidence: Evidence) -> bool:
    """Whether more of the current calls fail than a signed level allows."""
    sla = evidence.record.sla
    allowed_percents = []
    if sla.availability_percent is not None:
        allowed_percents.append(100 - Decimal(sla.availability_percent))
    if sla.error_rate_percent is not None:
        allowed_percents.append(Decimal(sla.error_rate_percent))
    strictest = float(min(allowed_percents, default=0))
    return any(reading.is_broken or reading.exceeds(strictest) for reading in evidence.readings)


def _find_failing_reading(name: str, level: Decimal, evidence: Evidence) -> Reading | None:
    """Return a current reading that breaks the level, if there is one.

    An outage breaks it at once. Otherwise only the error rate is judged by the current five minutes.
    """
    if name == "latency_p99_ms":
        return None
    allowed_percent = float(100 - level if name == "availability_percent" else level)
    for reading in evidence.readings:
        if reading.is_refused or reading.lacks_successes or reading.open_breakers:
            return reading
        if reading.exceeds(allowed_percent) and (reading.is_broken or name == "error_rate_percent"):
            return reading
    return None


def _explain_doubt(name: str, evidence: Evidence, now: datetime) -> str:
    """Say which calls or failures the counts lack."""
    counted = evidence.counted_contracts | {reading.contract for reading in evidence.readings if reading.source != SDK}
    names = {contract.name or "" for contract in evidence.record.contracts if contract.traits.is_call}
    if uncounted := sorted(names - counted):
        return f"No recent call of {format_names(uncounted)}"
    if any(reading.may_hide_outage(now.timestamp()) for reading in evidence.readings):
        return "The current calls aren't known"
    if name != "latency_p99_ms" and evidence.http_only_contracts:
        return f"Only HTTP errors of {format_names(evidence.http_only_contracts)} are counted"
    return ""


def _describe_period(achievement: Achievement, longest: timedelta, words: str) -> str:
    if achievement.sampled_at - achievement.counted_since >= longest:
        return words
    return f"since {achievement.counted_since:%-d %B}"


def _judge(name: str, level: Decimal, evidence: Evidence, achievement: Achievement, now: datetime) -> tuple[State, str]:
    if achievement.sampled_at < now - MAX_AGE:
        return State.NOT_KNOWN, "The calls are no longer counted"
    if achievement.month_calls < FEW_CALLS:
        return State.NOT_KNOWN, f"Only {format_count(achievement.month_calls, 'call')} so far"
    if name == "latency_p99_ms":
        return _judge_latency(float(level), evidence, achievement)
    failed_percent = Decimal(100 * min(achievement.month_failed, achievement.month_calls)) / achievement.month_calls
    period = _describe_period(achievement, BUDGET_WINDOW, "in 30 days")
    text = f"{format_decimal(Context(prec=2, rounding=ROUND_UP).plus(failed_percent))} % failed {period}"
    if failed_percent > (100 - level if name == "availability_percent" else level):
        return State.FAILS, text
    if achievement.is_uncertain:
        return State.NOT_KNOWN, "Failures may be uncounted"
    return State.HOLDS, text


def _judge_latency(level_ms: float, evidence: Evidence, achievement: Achievement) -> tuple[State, str]:
    """Judge the p99 by the bounds of its histogram bucket, because a value within a bucket is only an estimate.

    Telemetry has other buckets. They are compared when they are read, and a breach arrives in `evidence.differences`.
    """
    for difference in evidence.differences:
        if difference.kind == "latency":
            return State.FAILS, f"{difference.title}: {difference.observed}"
    calls = achievement.last_day
    if calls is None or sum(calls.buckets) < FEW_CALLS:
        return State.NOT_KNOWN, "Too few timed calls in the last day"
    period = _describe_period(achievement, timedelta(days=1), "in a day")
    p99, text = calls.percentiles["p99_ms"], f"p99 {calls.latency_ranges['p99_ms']} {period}"
    if p99.high <= level_ms:
        return State.HOLDS, text
    if p99.low >= level_ms and calls.source == SDK:
        return State.FAILS, text
    return State.NOT_KNOWN, f"p99 {calls.latency_ranges['p99_ms']}, too imprecise to judge"
