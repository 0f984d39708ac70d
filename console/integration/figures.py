"""The figures of an integration's overview, each beside its signed level."""

import math
from collections.abc import Iterator
from dataclasses import dataclass, replace
from datetime import timedelta

from django.utils import timezone

from console.monitoring.charts.history_charts import CHARTS, list_expected
from registry.design.alerts.listing import compute_allowed_share, format_decimal
from registry.design.record import DesignRecord
from registry.design.record.derived_values import list_other_queues
from registry.design.record.durations import format_ms
from registry.design.record.sla import ServiceLevels
from registry.models.monitoring import history
from registry.models.monitoring.health import Health
from registry.monitoring.promises.evidence import Evidence
from registry.monitoring.queue_states import Count, QueueState
from registry.support.ages import format_age
from registry.telemetry.current import FEW_CALLS, SDK, Doubt, Reading

NOT_KNOWN = "Not known"
NO_REPORTS = "Nothing reports calls now."
NO_BROKER = "They are only counted if the broker is connected and reports them."
FAILED_CALLS = "Calls that got no answer or a 5xx, or that weren't sent."
FRESH_LAG = timedelta(minutes=2)


@dataclass(frozen=True, slots=True, kw_only=True)
class Figure:
    name: str
    label: str
    value: str = NOT_KNOWN
    unit: str = ""
    level: str = ""
    """What was signed."""
    detail: str = ""
    mark: str = ""
    meaning: str = ""
    """What is counted, behind the label."""
    doubt: str = ""
    """Why the value isn't known."""

    @property
    def measure(self) -> str:
        """The series of its small chart."""
        return next(iter(CHARTS[self.name].lines)) if self.name in CHARTS else ""


def list_figures(evidence: Evidence, record: DesignRecord, health: Health, queues: list[QueueState]) -> list[Figure]:
    """Return what is measured or should be. `record` is the version that the environment serves."""
    expected = list_expected(record)
    figures: list[Figure] = []
    if "calls" in expected or (health.total and health.total.calls):
        figures += _list_call_figures(evidence, record, health)
    if "lag" in expected:
        figures.append(_count_lag(evidence))
    if "letters" in expected or queues:
        figures.append(_count_dead_letters(queues, record))
    return figures


def _count_dead_letters(queues: list[QueueState], record: DesignRecord) -> Figure:
    figure = Figure(name="letters", label="Dead letters", doubt=NO_BROKER)
    if not queues:
        return figure
    notes: list[str] = []
    for queue in queues:
        notes += [note for note in queue.list_notes() if note not in notes]
    figure = replace(figure, detail=" · ".join(notes))
    waiting = sum((queue.waiting for queue in queues), Count())
    doubts = [f"{queue.doubt_text}." for queue in queues if queue.doubt]
    doubts += [f"{queue.place}: {queue.label}." for queue in queues if not queue.doubt and not queue.is_fresh]
    doubts += [f"{name} isn't connected." for name in list_other_queues(record, [queue.place for queue in queues])]
    if doubts and not waiting:
        return replace(figure, doubt=" ".join(doubts))
    return replace(figure, value=str(waiting), unit="waiting", doubt="")


def list_signed_levels(sla: ServiceLevels) -> list[tuple[str, str]]:
    levels = []
    if sla.availability_percent is not None:
        levels.append(("Availability", f"{sla.availability_percent} %"))
    if sla.error_rate_percent is not None:
        levels.append(("Failed calls, at most", f"{sla.error_rate_percent} %"))
    if sla.latency_p99_ms is not None:
        levels.append(("Latency p99, at most", format_ms(sla.latency_p99_ms)))
    return levels


def _list_call_figures(evidence: Evidence, record: DesignRecord, health: Health) -> Iterator[Figure]:
    reading, sla = health.headline, record.sla
    yield _count_calls(health.total)
    yield _count_failures(reading, record, names_contract=len(health.readings) > 1)
    if health.total and health.total.refused:
        meaning = "Calls that the provider answered with 401, 403 or 429."
        mark = "broken" if reading and reading.is_refused else ""
        value = f"{health.total.refused:,}"
        yield Figure(name="refused", label="Refused", value=value, unit="calls", mark=mark, meaning=meaning)
    if not record.has_only_files or sla.latency_p99_ms is not None:
        yield _measure_latency(evidence, reading, sla)
    if compute_allowed_share(sla):
        yield _compute_budget(evidence, reading, sla)


def _count_calls(total: Reading | None) -> Figure:
    figure = Figure(name="calls", label="Calls")
    if total is None:
        return replace(figure, doubt=NO_REPORTS)
    if total.doubt not in ("", Doubt.LABELS):
        return replace(figure, doubt=total.reason)
    if total.calls < FEW_CALLS:
        return replace(figure, value=f"{total.calls:,}", unit="call" if total.calls == 1 else "calls")
    return replace(figure, value=f"{total.calls_per_minute:,.0f}", unit="a minute")


def _count_failures(reading: Reading | None, record: DesignRecord, *, names_contract: bool) -> Figure:
    figure = Figure(name="errors", label="Failed", meaning="" if record.has_only_files else FAILED_CALLS)
    if record.sla.error_rate_percent is not None:
        figure = replace(figure, level=f"{record.sla.error_rate_percent} %")
    if reading is None:
        return replace(figure, doubt=NO_REPORTS)
    if not reading.is_known:
        return replace(figure, doubt=reading.reason)
    details = []
    if reading.is_failing and not reading.is_refused and names_contract:
        details.append(reading.contract)
    if reading.rejected:
        details.append(f"{reading.rejected:,} blocked")
    if reading.not_found:
        details.append(f"{reading.not_found:,} got 404")
    if reading.declined:
        details.append(f"{reading.declined:,} declined")
    if reading.refused is None and reading.calls >= FEW_CALLS:
        details.append("refusals not known")
    mark = ""
    if reading.is_broken and not reading.is_refused:
        mark = "broken"
    elif reading.is_above_signed_level:
        mark = "attention"
    return replace(figure, value=reading.figure, detail=" · ".join(details), mark=mark)


def _measure_latency(evidence: Evidence, reading: Reading | None, sla: ServiceLevels) -> Figure:
    """Return the figure for p99.

    Only the bounds of a histogram's bucket are known. Show the one that answers for the signed level.
    """
    level_ms = sla.latency_p99_ms
    figure = Figure(name="latency", label="Latency, p99", level=format_ms(level_ms) if level_ms else "")
    calls = None
    if reading and reading.calls:
        # Samples are a minute apart, so this begins with the nearest one.
        start = reading.starts_at - timedelta(seconds=30)
        calls = history.load_calls(evidence.release.integration_id, start, timezone.now()).get(evidence.environment.pk)
    if calls is None or not any(calls.buckets):
        return replace(figure, doubt="No call was timed in the last minutes.")
    p99 = calls.percentiles["p99_ms"]
    # Telemetry has other buckets, so of its calls only the upper bound is known.
    has_lower_bound = calls.source == SDK or p99.high == math.inf
    if has_lower_bound and level_ms and p99.low >= level_ms:
        return replace(figure, value=f"> {format_ms(round(p99.low))}", mark="attention")
    if p99.high == math.inf:
        return replace(figure, value=f"> {format_ms(round(p99.low))}")
    return replace(figure, value=f"≤ {format_ms(math.ceil(p99.high))}")


def _compute_budget(evidence: Evidence, reading: Reading | None, sla: ServiceLevels) -> Figure:
    allowed_share = compute_allowed_share(sla)
    assert allowed_share is not None
    figure = Figure(
        name="budget",
        label="Error budget left",
        level=f"{sla.availability_percent} % available" if sla.availability_percent is not None else "",
        meaning=f"In 30 days, {format_decimal(100 * allowed_share)} % of calls may fail. This much of that is left.",
    )
    month = evidence.achievement
    if reading and not reading.is_known:
        return replace(figure, doubt=reading.reason)
    if month is None or not month.month_calls:
        return replace(figure, doubt="No call was counted in the last day.")
    percent = month.compute_budget_left(allowed_share)
    if percent is None:
        return replace(figure, doubt="Calls may have failed without being counted.")
    if percent < 0:
        return replace(figure, value="Used up", mark="attention")
    return replace(figure, value=f"{percent} %")


def _count_lag(evidence: Evidence) -> Figure:
    figure = Figure(name="lag", label="Not yet consumed")
    point = history.load_latest_lag(evidence.release.integration_id, evidence.environment.pk)
    if point is None:
        return replace(figure, doubt=NO_BROKER)
    lag, age = point.consumer_lag, timezone.now() - point.starts_at
    if age > FRESH_LAG:
        figure = replace(figure, detail=f"{format_age(age)} ago")
    return replace(figure, value=f"{lag:,}", unit="message" if lag == 1 else "messages")
