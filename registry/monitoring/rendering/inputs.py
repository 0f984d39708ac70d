"""The series that each kind of alert reads. Without them, its rule is evaluated but can never fire."""

from registry.design.alerts.listing import Alert
from registry.design.alerts.signals import (
    CUSTOM,
    MISSING_DATA,
    MISSING_FILE,
    REFUSED_CALLS,
    SIGNALS,
    SYNTHETIC_CHECK,
    Signal,
)

from . import observed_rules

OWN_NAME = ""
"""Stands for the name in the record, under which a service exports the metric or a rule records it."""
INSTANCES = "registry_integration_instances"
"""The registry keeps exporting its counters when nothing reports any more."""
_REQUESTS = "registry_integration_requests_total"
INPUTS: dict[Signal, list[tuple[str, ...]]] = {
    SIGNALS["requests_total"]: [(_REQUESTS,), (observed_rules.CALLS,)],
    SIGNALS["error_rate"]: [(_REQUESTS, INSTANCES), (observed_rules.CALLS,)],
    SIGNALS["latency_p99_ms"]: [("registry_integration_latency_ms_count", INSTANCES), (observed_rules.LATENCY,)],
    SIGNALS["circuit_open"]: [("registry_integration_circuit_open",)],
    SIGNALS["dlq_depth"]: [(OWN_NAME,)],
    SIGNALS["consumer_lag"]: [(OWN_NAME,)],
    REFUSED_CALLS: [("registry_integration_refused_total", INSTANCES)],
    MISSING_DATA: [(OWN_NAME,)],
    MISSING_FILE: [("registry_file_missing",)],
    SYNTHETIC_CHECK: [("registry_synthetic_check_up",)],
    CUSTOM: [(OWN_NAME,)],
}
"""Alternatives, each of which needs all its metrics. The first metric gives the alert its contract."""


def list_inputs(alert: Alert) -> list[list[str]]:
    own_name = f"{alert.metric}_bucket" if alert.is_histogram else alert.metric
    return [[name or own_name for name in names] for names in INPUTS[alert.signal]]
