"""An integration with each usual kind of alert."""

from tests.registry.monitoring.rendering.subjects import build_subject

ERRORS, LATENCY, BREAKER = "integration_error_rate", "integration_latency_p99_ms", "integration_circuit_open"
LETTERS, LAG, CHECK = "integration_dlq_depth", "integration_consumer_lag", "synthetic_check"
METRICS = [
    {"name": ERRORS, "condition": "above", "threshold": "5", "lasting": "PT5M", "severity": "high"},
    {"name": LATENCY, "condition": "above", "threshold": "1000", "severity": "medium"},
    {"name": BREAKER, "condition": "equals", "threshold": "1", "severity": "critical"},
    {"name": LETTERS, "condition": "above", "threshold": "0", "severity": "high"},
    {"name": LAG, "condition": "above", "threshold": "1000", "severity": "high"},
]
BUDGETS = {f"IntegrationErrorBudget{window}": f"error_budget_{window}" for window in ("1h", "6h", "3d")}
FAST, SLOWER, SLOWEST = BUDGETS.values()
ALL = {ERRORS, LATENCY, BREAKER, LETTERS, LAG, CHECK, FAST, SLOWER, SLOWEST}


def build_caller(slug, ticks, metrics=METRICS, condition="Everything"):
    routes = [
        {"condition": condition, "channel": "slack", "target": team, "alerts": keys} for team, keys in ticks.items()
    ]
    return build_subject(
        slug,
        contracts=[{"name": "api", "provider": "payments"}],
        sla={"availability_percent": "99.9"},
        monitoring={"metrics": metrics, "alert_routes": routes},
    )
