"""The diagram only draws an alert that a route sends to the alert system. The judge is Alertmanager's routing plan."""

import itertools

import pytest

from registry.design.alerts.routes import plan_alerts
from registry.design.record import documents
from registry.exporting import mermaid
from registry.exporting.flow import build_flow, describe_flow

METRICS = {
    "dead letters": {"name": "integration_dlq_depth", "condition": "above", "threshold": "0"},
    "breaker": {"name": "integration_circuit_open", "condition": "equals", "threshold": "1"},
}


@pytest.mark.parametrize(("metric", "channel"), list(itertools.product([*METRICS, None], ["pagerduty", "slack", None])))
def test_an_arrow_needs_a_metric_and_a_route_to_that_system(metric, channel):
    routes = [{"channel": channel, "target": "checkout", "condition": "any alert"}] if channel else []
    record = documents.parse(
        {
            "parties": [{"system": "shop", "role": "provider"}, {"system": "till", "role": "consumer"}],
            "topology": {"alert_system": "PagerDuty"},
            "topics": [{"name": "orders", "dead_letter": "orders.dead"}],
            "monitoring": {"metrics": [METRICS[metric]] if metric else [], "alert_routes": routes},
        }
    )
    plan = plan_alerts(record, "orders")
    paged = {alert.metric for alert in plan.alerts if "pagerduty: checkout" in plan.list_receivers(alert)}
    flow = build_flow(record)
    pages_dead_letters = "integration_dlq_depth" in paged
    assert pages_dead_letters == ((metric, channel) == ("dead letters", "pagerduty"))
    assert "orders.dead" in describe_flow(flow)
    assert ("which alerts PagerDuty" in describe_flow(flow)) == pages_dead_letters
    assert ("|Alert|" in "".join(mermaid.write_flowchart(flow))) == pages_dead_letters
    assert flow.alert_sources.breakers == ("integration_circuit_open" in paged)
