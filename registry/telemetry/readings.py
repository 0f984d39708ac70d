"""Turns the answers of Prometheus into rates between pairs of names."""

import math
import re
from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field

from registry.support.metric_labels import PORT_LABELS, SHARED_JOBS

from .summary import Buckets, Summary

Series = tuple[Mapping[str, str], float]
Names = tuple[str, str]
MAX_NAME_LENGTH = 300
MAX_RATE = 1e9
PLACEHOLDERS = frozenset({"unknown", "none", "unknown_service"})
"""What instrumentation writes where it has no name."""


@dataclass(slots=True)
class PairReading:
    """Rates per second."""

    client_label: str
    server_label: str
    calls: float = 0
    failed: float = 0
    refused: float = 0
    cut_off: float = 0
    busiest_instance: float = 0
    buckets: Buckets = field(default_factory=dict)
    is_unusable: bool = False
    """Whether a value isn't a rate, such as NaN."""
    has_new_series: bool = False

    def summarize(self, seconds: float) -> Summary:
        """Return what these rates amount to if they lasted so long."""
        buckets = {limits: rate * seconds for limits, rate in self.buckets.items()}
        load, instance_load = (float(f"{60 * rate:.2g}") for rate in (self.calls, self.busiest_instance))
        parts = self.refused * seconds, self.cut_off * seconds
        return Summary(self.calls * seconds, self.failed * seconds, buckets, {load: seconds}, instance_load, *parts)


class SourceReading:
    """The pairs of one source. Calls must be added first."""

    def __init__(self, client_labels: Sequence[str], server_labels: Sequence[str]) -> None:
        self.client_labels, self.server_labels = client_labels, server_labels
        self.pairs: dict[Names, PairReading] = {}
        self.latency_problem = ""

    def add_calls(self, series: Iterable[Series]) -> None:
        for labels, rate in series:
            pair = self._get_or_add(labels)
            pair.is_unusable |= not _is_rate(rate)
            pair.calls += rate if _is_rate(rate) else 0

    def add_part(self, name: str, series: Iterable[Series]) -> None:
        """Add the calls that failed, were refused or were cut off."""
        for labels, rate in series:
            if pair := self.pairs.get(self.find_names(labels)):
                pair.is_unusable |= not _is_rate(rate)
                setattr(pair, name, min(getattr(pair, name) + rate, pair.calls) if _is_rate(rate) else 0)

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
            rates_by_names[self.find_names(labels)][round(_parse_limit(labels.get("le", "")) * unit_ms, 3)] += rate
        for names, rates in rates_by_names.items():
            if pair := self.pairs.get(names):
                pair.buckets = _split_buckets(rates)

    def find_names(self, labels: Mapping[str, str]) -> Names:
        return _find_name(labels, self.client_labels)[1], _find_name(labels, self.server_labels)[1]

    def list_remarks(self) -> list[str]:
        """Say what could not be used."""
        named = [pair for names, pair in self.pairs.items() if all(names)]
        counts = {
            f"Pairs that lack a usable name in {self.client_labels[0]} or {self.server_labels[0]}": len(self.pairs)
            - len(named),
            "Pairs with values such as NaN, which are left out": sum(pair.is_unusable for pair in named),
            "Pairs without a usable latency histogram": sum(bool(pair.calls) and not pair.buckets for pair in named),
        }
        remarks = [f"{text}: {count:,}." for text, count in counts.items() if count]
        return [*remarks, self.latency_problem] if self.latency_problem else remarks

    def _get_or_add(self, labels: Mapping[str, str]) -> PairReading:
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


def _is_rate(number: float) -> bool:
    return 0 <= number <= MAX_RATE


def _parse_limit(text: str) -> float:
    try:
        return float(text)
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
