"""Metrics that the template doesn't have. No new record has them, and authors add each with a click."""

from dataclasses import dataclass

from ..alerts.signals import MISSING_FILE, REFUSED_CALLS, SIGNALS, find_signal
from ..record import DesignRecord
from ..record.monitoring import Metric
from ..rules.standard_rows import build_refusal_metric, to_metric_part

_ALERTS = {
    "call_data_missing": ("Alert on missing data", {"condition": "equals", "threshold": "1", "lasting": "PT15M"}),
    "scheduled_file_missing": ("Alert on a missing file", {"condition": "equals", "threshold": "1", "lasting": "PT0S"}),
}


@dataclass(frozen=True, slots=True)
class FurtherMetric:
    title: str
    metric: Metric


def list_further_metrics(record: DesignRecord, slug: str) -> list[FurtherMetric]:
    """Return the further metrics that fit the record's contracts, and that it doesn't have yet."""
    has_calls = any(contract.traits.is_call for contract in record.contracts)
    has_deadline = any(contract.protocol == "file" and contract.definition.deadline for contract in record.contracts)
    signals = {find_signal(metric.name or "") for metric in record.monitoring.metrics}
    offers = []
    if has_calls and REFUSED_CALLS not in signals:
        offers.append(FurtherMetric("Alert on refused calls (401, 403, 429)", build_refusal_metric(slug)))
    for ending, (title, condition) in _ALERTS.items():
        fits = has_deadline if SIGNALS[ending] is MISSING_FILE else has_calls
        if fits and SIGNALS[ending] not in signals:
            fields = {"name": f"integration_{to_metric_part(slug)}_{ending}", "type": "gauge", "severity": "high"}
            offers.append(FurtherMetric(title, Metric.model_validate(fields | condition)))
    return offers
