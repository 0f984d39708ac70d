"""Whether the counted calls keep the signed availability, error rate and latency."""

from collections.abc import Iterator
from datetime import datetime, timedelta
from decimal import ROUND_UP, Context, Decimal
from functools import partial

from registry.design.alerts.listing import format_decimal
from registry.design.quantities.plurals import format_count
from registry.design.record import DesignRecord
from registry.design.record.durations import format_ms
from registry.models.monitoring.history import Achievement
from registry.services.monitoring.promises.evidence import Evidence
from registry.services.monitoring.promises.promise import Kind, Promise, State, Step
from registry.telemetry.current import FEW_CALLS, SDK

MAX_AGE = timedelta(minutes=10)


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
        promise = partial(Promise, Kind.SERVICE_LEVEL, f"sla.{name}", sentence)
        if achievement:
            state, text = _judge(name, Decimal(getattr(sla, name)), evidence, achievement, now)
            yield promise(state, text, charts, achievement.source, achievement.sampled_at)
        elif not any(contract.traits.is_call for contract in record.contracts):
            yield promise(
                State.NOT_KNOWN, "Only calls are measured", Step("See the design", evidence.build_path("design"))
            )
        elif evidence.uptake.total:
            yield promise(State.NOT_KNOWN, "No call was counted in the last day", charts)
        else:
            yield promise(
                State.NOT_SET_UP,
                "No calls have been reported",
                Step("Connect a service", evidence.build_path("connect")),
            )


def _judge(name: str, level: Decimal, evidence: Evidence, achievement: Achievement, now: datetime) -> tuple[State, str]:
    if achievement.sampled_at < now - MAX_AGE:
        return State.NOT_KNOWN, "The calls are no longer counted"
    if achievement.month_calls < FEW_CALLS:
        return State.NOT_KNOWN, f"Only {format_count(achievement.month_calls, 'call')} so far"
    if name == "latency_p99_ms":
        return _judge_latency(float(level), evidence, achievement)
    failed_percent = Decimal(100 * min(achievement.month_failed, achievement.month_calls)) / achievement.month_calls
    text = f"{format_decimal(Context(prec=2, rounding=ROUND_UP).plus(failed_percent))} % failed in 30 days"
    if failed_percent > (100 - level if name == "availability_percent" else level):
        return State.FAILS, text
    if evidence.are_calls_refused:
        return State.FAILS, "The provider refuses nearly all calls"
    if achievement.is_uncertain:
        return State.NOT_KNOWN, "Calls may have failed without being counted"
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
        return State.NOT_KNOWN, "Too few calls were timed in the last day"
    p99, text = calls.percentiles["p99_ms"], f"p99 {calls.latency_ranges['p99_ms']} in the last day"
    if p99.high <= level_ms:
        return State.HOLDS, text
    if p99.low >= level_ms and calls.source == SDK:
        return State.FAILS, text
    return State.NOT_KNOWN, f"{text}, which is too imprecise to judge"
