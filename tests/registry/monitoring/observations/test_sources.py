"""Each kind of metrics, with the labels of its documentation, read from a real Prometheus."""

import json
import time
from datetime import UTC, datetime, timedelta

import httpx
import pytest
import yaml

from registry.models import Measurement, ObservedPair
from registry.monitoring import designs
from registry.monitoring.observations import name_rules
from registry.monitoring.rendering.prometheus_rules import render_prometheus_rules
from registry.telemetry.summary import Summary
from tests import telemetry

pytestmark = pytest.mark.programs

NOW_S = int(time.time()) - 60
NOW = datetime.fromtimestamp(NOW_S, UTC)
ODD_NAME = '<b>"x"} or up{a=~".*\\$1'
ISTIO = {"reporter": "source", "source_canonical_service": "mesh", "destination_service": "b.shop.svc.cluster.local"}
OWN_QUERIES = {
    "calls_query": "sum by (client, server) (rate(own_total[$window])) # all",
    "errors_query": 'rate(own_total{ok="no"}[$window])',
}


def count(metric, per_s, *, reset_at=0, first=0, **labels):
    selector = ",".join(f"{name}={json.dumps(text)}" for name, text in labels.items())
    for second in range(first, 601, 30):
        total = per_s * (second - reset_at if second > reset_at else second)
        yield f"{metric}{{{selector}}} {total} {NOW_S - 600 + second}"


def count_buckets(metric, fast, slow, **labels):
    for limit, per_s in ((fast, 1), (slow, 2), ("+Inf", 2)):
        yield from count(f"{metric}_bucket", per_s, le=limit, **labels)


def list_past():
    graph = {"client": "graph", "server": "b"}
    yield from count("traces_service_graph_request_total", 2, **graph)
    yield from count("traces_service_graph_request_total", 9, client="graph", server="db", connection_type="database")
    yield from count(
        "traces_service_graph_request_total", 9, client="user", server="graph", connection_type="virtual_node"
    )
    yield from count("traces_service_graph_request_failed_total", 0.5, **graph)
    yield from count_buckets("traces_service_graph_request_client_seconds", "0.1", "0.2", **graph)
    yield from count("istio_requests_total", 1, response_code="200", **ISTIO)
    yield from count("istio_requests_total", 0.5, response_code="404", **ISTIO)
    yield from count("istio_requests_total", 0.25, response_code="200", grpc_response_status="14", **ISTIO)
    yield from count("istio_requests_total", 0.25, response_code="503", grpc_response_status="14", **ISTIO)
    yield from count("istio_requests_total", 2, response_code="200", **ISTIO | {"reporter": "destination"})
    yield from count_buckets("istio_request_duration_milliseconds", "100", "200", **ISTIO)
    spring = "http_client_requests_seconds_count"
    yield from count(spring, 2, reset_at=450, job="kubernetes-pods", app="restarted", client_name="b", status="200")
    yield from count(spring, 2, first=600, job="rare", client_name="b", status="200")
    yield from count(spring, float("nan"), job="broken", client_name="b", status="200")
    yield from count(spring, 2, job="nameless", status="200")
    yield from count(spring, 2, job="order-service", client_name=ODD_NAME, status="200", stage="production")
    yield from count(spring, 7, job="order-service", client_name=ODD_NAME, status="200", stage="test")
    yield from count("own_total", 1.5, client="order-service", server=ODD_NAME, ok="yes")
    yield from count("own_total", 0.5, client="order-service", server=ODD_NAME, ok="no")
    yield from count("own_total", 5, client="other", server="b", ok="no")


@pytest.fixture(autouse=True)
def _readings_stay_current(monkeypatch):
    """NOW is set when the tests are collected, which can be long before they run."""
    monkeypatch.setattr("registry.models.monitoring.telemetry.STALE_AFTER", timedelta(days=1))


@pytest.fixture(scope="module")
def prometheus(tmp_path_factory):
    with telemetry.run_prometheus(tmp_path_factory.mktemp("prometheus"), past=list_past()) as url:
        yield url


@pytest.mark.long("monitoring")
def test_the_sources_are_found_with_their_calls_errors_and_units(prometheus, catalog):
    server = telemetry.connect(f"{prometheus}/graph")
    telemetry.run_worker(NOW)
    measured = {}
    for measurement in Measurement.objects.exclude(consumer="order-service"):
        summary = Summary.from_json(measurement.summary)
        measured[measurement.consumer] = (
            measurement.source,
            round(summary.calls),
            round(summary.failed),
            [*summary.buckets],
        )
    assert measured == {
        "graph": ("service_graph", 600, 150, [(0, 100), (100, 200)]),
        "mesh": ("istio", 600, 150, [(0, 100), (100, 200)]),
        "nameless": ("micrometer", 600, 0, []),
        "restarted": ("micrometer", 600, 0, []),
    }
    assert ObservedPair.objects.get(client_name="rare").called_at is None
    server.refresh_from_db()
    assert server.state == "working"
    assert server.sources[0]["remarks"] == [
        "Pairs that lack a usable name in application or client_name: 1.",
        "Pairs with values such as NaN, which are left out: 1.",
        "Pairs without a usable latency histogram: 2.",
    ]


@pytest.mark.parametrize(("settings", "failures"), [({"label_filter": '{stage="production"}'}, 0), (OWN_QUERIES, 0.5)])
def test_a_name_stays_text_in_the_rules(prometheus, approved, catalog, ada, settings, failures):
    telemetry.connect(prometheus, **settings)
    name_rules.confirm_alias(ODD_NAME, catalog.systems["payment-service"], by=ada)
    telemetry.run_worker(NOW)
    [group] = yaml.safe_load("".join(render_prometheus_rules(designs.iter_subjects())))["groups"]
    rates = []
    for rule in group["rules"][:2]:
        answer = httpx.post(f"{prometheus}/api/v1/query", data={"query": rule["expr"], "time": NOW_S}).json()
        rates += [round(float(series["value"][1]), 3) for series in answer["data"]["result"]]
    assert rates == [2, failures]


def test_a_wrong_query_of_ones_own_leaves_the_other_sources_working(prometheus, catalog):
    server = telemetry.connect(prometheus, calls_query="rate(x[$window]", errors_query="rate(x[$window])")
    telemetry.run_worker(NOW)
    server.refresh_from_db()
    assert (server.state, server.complete_since) == ("incomplete", None)
    assert "parse error" in server.sources[0]["problem"]
    assert Measurement.objects.filter(source="istio").exists()
