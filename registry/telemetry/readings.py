"""Turns the answers of Prometheus into rates between pairs of names."""

import math
import re
from collections import defaultdict
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from functools import lru_cache

from registry.support.metric_labels import PORT_LABELS, SHARED_JOBS

from .current import WINDOW_S
from .summary import Buckets, Summary

Series = tuple[Mapping[str, str], float]
Names = tuple[str, str]
Classifier = Callable[[Mapping[str, str]], tuple[str, str]]
MAX_NAME_LENGTH = 300
MAX_RATE = 1e9
PLACEHOLDERS = frozenset({"unknown", "none", "unknown_service"})
"""What instrumentation writes where it has no name."""


@dataclass(slots=True)
class Failure:
    """The calls that failed in one way."""

    outcome: str
    """error, cut_off or unanswered."""
    status: str
    rate: float
    wait_ms: float = 0


@dataclass(slots=True)
class Rates:
    """Calls per second, by outcome."""

    calls: float = 0
    refused: float = 0
    """As too many."""
    denied: float = 0
    not_found: float = 0
    declined: float = 0
    has_statuses: bool = False
    unknown: float = 0
    failures: list[Failure] = field(default_factory=list)

    @property
    def failed(self) -> float:
        return min(sum(failure.rate for failure in self.failures), self.calls)

    def add_up(self, *outcomes: str) -> float:
        return sum(failure.rate for failure in self.failures if failure.outcome in outcomes)


@dataclass(slots=True)
class PairReading:
    client_label: str
    server_label: str
    window: Rates = field(default_factory=Rates)
    """The last five minutes."""
    step: Rates = field(default_factory=Rates)
    """The time since the previous reading."""
    busiest_instance: float = 0
    """The calls per second of the instance that makes the most."""
    buckets: Buckets = field(default_factory=dict)
    is_unusable: bool = False
    """Whether a value isn't a rate, such as NaN."""
    has_new_series: bool = False
    sampled_s: float = 0
    """The time of its newest sample, or 0."""
    shares_nameless_method: bool = False
    """Whether one of its gRPC methods is also called without a provider's name."""

    @property
    def has_calls(self) -> bool:
        return bool(self.window.calls or self.step.calls)

    def summarize(self, seconds: float) -> Summary:
        """Return the calls of the step, which lasted so long. The load is an average of at least five minutes."""
        step = self.step
        load = step.calls if seconds > WINDOW_S else self.window.calls
        summary = Summary(
            calls=step.calls * seconds,
            failed=step.failed * seconds,
            seconds_by_load={_round_roughly(60 * load): seconds},
            instance_peak_per_minute=_round_roughly(60 * min(self.busiest_instance, load)),
            refused=step.refused * seconds,
            cut_off=step.add_up("cut_off") * seconds,
            unknown=step.unknown * seconds,
        )
        answered = (step.calls - step.add_up("cut_off", "unanswered")) * seconds
        if self.buckets and answered > 0:
            factor = answered / sum(self.buckets.values())
            summary.buckets = {limits: rate * factor for limits, rate in self.buckets.items()}
        for failure in step.failures:
            if failure.outcome == "unanswered":
                wait_ms = round(_round_roughly(failure.wait_ms), -1)
                summary.waits[wait_ms] = summary.waits.get(wait_ms, 0) + failure.rate * seconds
        return summary


class SourceReading:
    """The pairs of one source. Calls must be added first."""

    def __init__(self, client_labels: Sequence[str], server_labels: Sequence[str]) -> None:
        self.client_labels, self.server_labels = client_labels, server_labels
        self.pairs: dict[Names, PairReading] = {}
        self.latency_problem = ""
        self._naming_labels = (*client_labels, *server_labels, *PORT_LABELS.values())
        self._names: dict[tuple[str | None, ...], Names] = {}
        self._failures: dict[frozenset[tuple[str, str]], list[Failure]] = defaultdict(list)

    @property
    def has_unanswered_calls(self) -> bool:
        return bool(self._failures)

    def add_calls(self, period: str, series: Iterable[Series], classify: Classifier) -> None:
        """`period` is window or step."""
        for labels, rate in series:
            pair = self._get_or_add(labels)
            pair.is_unusable |= not _is_rate(rate)
            if not rate or not _is_rate(rate):
                continue
            rates: Rates = getattr(pair, period)
            rates.calls += rate
            outcome, status = classify(labels)
            rates.has_statuses |= bool(status)
            if outcome == "refused":
                rates.refused += rate
            elif outcome == "denied":
                rates.denied += rate
            elif outcome == "not_found":
                rates.not_found += rate
            elif outcome == "declined":
                rates.declined += rate
            elif outcome == "unknown":
                rates.unknown += rate
            elif outcome != "good":
                rates.failures.append(Failure(outcome, status, rate))
                if outcome != "error":
                    self._failures[frozenset(labels.items())].append(rates.failures[-1])

    def add_errors(self, period: str, series: Iterable[Series]) -> None:
        """Add the failures of a source that has a metric for them."""
        for labels, rate in series:
            if pair := self.pairs.get(self.find_names(labels)):
                pair.is_unusable |= not _is_rate(rate)
                if rate and _is_rate(rate):
                    getattr(pair, period).failures.append(Failure("error", "", rate))

    def add_waits(self, series: Iterable[Series], unit_ms: int) -> None:
        for labels, wait in series:
            for failure in self._failures.get(frozenset(labels.items()), ()):
                failure.wait_ms = wait * unit_ms if _is_rate(wait) else 0

    def add_sample_times(self, series: Iterable[Series]) -> None:
        for labels, sampled_s in series:
            if pair := self.pairs.get(self.find_names(labels)):
                pair.sampled_s = max(pair.sampled_s, sampled_s)

    def add_lost_names(self, series: Iterable[Series]) -> None:
        for labels, _ in series:
            self._get_or_add(labels).shares_nameless_method = True

    def add_busiest_instances(self, series: Iterable[Series]) -> None:
        for labels, rate in series:
            if (pair := self.pairs.get(self.find_names(labels))) and _is_rate(rate):
                pair.busiest_instance = max(pair.busiest_instance, rate)

    def add_new_series(self, series: Iterable[Series]) -> None:
        for labels, _ in series:
            self._get_or_add(labels).has_new_series = True

    def add_latency(self, series: Iterable[Series], unit_ms: int) -> None:
        rates_by_names: dict[Names, dict[float, float]] = defaultdict(lambda: defaultdict(float))
        for labels, rate in series:
            rates_by_names[self.find_names(labels)][_parse_limit_ms(labels.get("le", ""), unit_ms)] += rate
        for names, rates in rates_by_names.items():
            if pair := self.pairs.get(names):
                pair.buckets = _split_buckets(rates)

    def find_names(self, labels: Mapping[str, str]) -> Names:
        key = tuple(map(labels.get, self._naming_labels))
        if key not in self._names:
            self._names[key] = _find_name(labels, self.client_labels)[1], _find_name(labels, self.server_labels)[1]
        return self._names[key]

    def list_remarks(self) -> list[str]:
        """Say what could not be used."""
        named = [pair for names, pair in self.pairs.items() if all(names)]
        counts = {
            f"Pairs that lack a usable name in {self.client_labels[0]} or {self.server_labels[0]}": len(self.pairs)
            - len(named),
            "Pairs with values such as NaN, which are left out": sum(pair.is_unusable for pair in named),
            "Pairs with calls that have no recognized status label": sum(pair.window.unknown > 0 for pair in named),
            "Pairs without a usable latency histogram": sum(pair.has_calls and not pair.buckets for pair in named),
        }
        remarks = [f"{text}: {count:,}." for text, count in counts.items() if count]
        return [*remarks, self.latency_problem] if self.latency_problem else remarks

    def _get_or_add(self, labels: Mapping[str, str]) -> PairReading:
        if pair := self.pairs.get(self.find_names(labels)):
            return pair
        client_label, client = _find_name(labels, self.client_labels)
        server_label, server = _find_name(labels, self.server_labels)
        return self.pairs.setdefault((client, server), PairReading(client_label, server_label))


def _find_name(labels: Mapping[str, str], candidates: Sequence[str]) -> tuple[str, str]:
    """Return the label that names one side, and the name. The name is empty if it can't be used."""
    for label in candidates:
        name = labels.get(label, "")
        if not name or (label == "job" and label != candidates[-1] and re.fullmatch(SHARED_JOBS, name)):
            continue
        port = labels.get(PORT_LABELS.get(label, ""), "")
        name += f":{port}" if port.isdigit() and port not in ("80", "443") else ""
        is_usable = len(name) <= MAX_NAME_LENGTH and name.isprintable() and name.partition(":")[0] not in PLACEHOLDERS
        return label, name if is_usable else ""
    return candidates[0], ""


def _round_roughly(number: float) -> float:
    return float(f"{number:.2g}")


def _is_rate(number: float) -> bool:
    return 0 <= number <= MAX_RATE


@lru_cache(maxsize=1_000)
def _parse_limit_ms(text: str, unit_ms: int) -> float:
    try:
        return round(float(text) * unit_ms, 3)
    except ValueError:
        return math.nan


def _split_buckets(cumulative: Mapping[float, float]) -> Buckets:
    """Return the rate within each bucket, or nothing if the rates aren't those of one histogram."""
    total = cumulative.get(math.inf)
    is_valid = all(limit >= 0 and _is_rate(rate) for limit, rate in cumulative.items())
    if not total or len(cumulative) < 2 or not is_valid:
        return {}
    buckets = {}
    low = 0.0
    faster = 0.0
    for high, rate in sorted(cumulative.items()):
        # Instances with different buckets make the sums fall. So does, a little, the extrapolation of young series.
        if rate < faster - total / 20:
            return {}
        if rate - faster > total / 1e9 and high > low:
            buckets[low, high] = rate - faster
            faster = rate
        low = high
    return buckets
