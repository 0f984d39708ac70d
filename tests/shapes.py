"""Metric series as different telemetry pipelines write them, according to their documentation. All values are made up,
and model-labelled.
"""

import json
import time
from datetime import UTC, datetime

NOW_S = int(time.time()) - 60
NOW = datetime.fromtimestamp(NOW_S, UTC)
SECONDS = (0.005, 0.05, 0.1, 0.25, 0.5, 0.75, 1, 2.5)
SHOP_HOST = ".shop.svc.cluster.local"
SHOP_EDGES = {
    "load-generator": ["frontend-proxy"],
    "frontend-proxy": ["frontend", "image-provider"],
    "frontend": ["product-catalog", "cart", "currency", "recommender", "ad", "order"],
    "recommender": ["product-catalog", "flagd"],
    "order": ["cart", "currency", "product-catalog", "mail", "delivery"],
    "delivery": ["quote"],
    "ad": ["flagd"],
    "cart": ["flagd"],
}


def count(metric, per_minute, *, times=range(-600, 1, 60), **labels):
    selector = ",".join(f"{name}={json.dumps(str(text))}" for name, text in labels.items())
    for second in times:
        yield f"{metric}{{{selector}}} {per_minute * (second - times[0] + 60) / 60} {NOW_S + second}"


def histogram(metric, per_minute, took, limits=SECONDS, **labels):
    yield from count(f"{metric}_count", per_minute, **labels)
    for limit in (*limits, "+Inf") if limits else ():
        yield from count(f"{metric}_bucket", per_minute if float(limit) >= took else 0, le=limit, **labels)


def graph(client, server, per_minute, failed=0, **labels):
    labels |= {"client": client, "server": server}
    yield from count("traces_service_graph_request_total", per_minute, **labels)
    yield from count("traces_service_graph_request_failed_total", failed, **labels)
    yield from histogram("traces_service_graph_request_client_seconds", per_minute, 0.03, **labels)


def istio(client, host, per_minute, *, metric="istio_requests_total", **labels):
    usual = {"reporter": "source", "request_protocol": "http", "response_code": 200}
    labels |= {"source_canonical_service": client, "source_workload": f"{client}-v1", "destination_service": host}
    return count(metric, per_minute, **usual | labels)


def opentelemetry(host, per_minute, took=0.02, *, metric="http_client_request_duration_seconds", **labels):
    return histogram(metric, per_minute, took, **{"server_address": host, "http_response_status_code": 200} | labels)


def list_shop():
    """A shop of 16 services with 21 edges, seen by the service graph and in part by client metrics."""
    for client, servers in SHOP_EDGES.items():
        for server in servers:
            yield from graph(client, server, 120)
    yield from graph("order", "pay", 60, failed=6)
    yield from graph("cart", "redis", 800, connection_type="virtual_node")
    yield from graph("frontend", "unknown", 30, connection_type="virtual_node")
    yield from graph("user", "frontend-proxy", 50, connection_type="virtual_node")
    for client, host in (
        ("order", "mail"),
        ("order", "delivery.webshop"),
        ("delivery", "quote.webshop.svc.cluster.local"),
        ("load-generator", "10.96.4.17"),
    ):
        yield from opentelemetry(host, 120, job="collector", exported_job=f"webshop/{client}")
