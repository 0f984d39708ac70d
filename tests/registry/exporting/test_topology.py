"""The topology diagram: complete, readable, and safe for any design record."""

import re
from itertools import combinations
from pathlib import Path
from typing import Any
from xml.etree import ElementTree

import pytest
from hypothesis import given
from hypothesis import strategies as st

from registry.design.record import documents
from registry.exporting.flow import build_flow
from registry.exporting.grid import Box
from registry.exporting.saga import render_saga_svg
from registry.exporting.topology import NO_LIVE_STATE, LiveState, _Drawing, render_topology_svg, write_topology_mermaid

SVG = "{http://www.w3.org/2000/svg}"
SNAPSHOT = Path(__file__).with_name("topology.svg")
PAYMENTS: dict[str, Any] = {
    "overview": {"type": "bidirectional"},
    "parties": [
        {"role": "consumer", "system": "order-service", "team": "checkout"},
        {"role": "provider", "system": "payment-service", "team": "payments"},
    ],
    "topology": {
        "consumer_service": "OrderService",
        "provider_service": "PaymentService",
        "gateway": "Edge gateway",
        "alert_system": "PagerDuty",
        "provider_store": "payments-db",
        "worker": "PaymentEventWorker",
    },
    "contracts": [
        {
            "name": "payments-api",
            "protocol": "rest",
            "consumer": "order-service",
            "provider": "payment-service",
            "policy": {
                "retry": {"max_retries": 3, "strategy": "explicit", "delays_ms": [200, 400, 800]},
                "circuit_breaker": {"failure_percent": 50, "window_seconds": 30, "alert_after_seconds": 20},
            },
        }
    ],
    "events": [{"name": "payment.CAPTURED", "published_by": "payment-service", "consumed_by": ["order-service"]}],
    "topics": [
        {
            "name": "payments.events",
            "kind": "topic",
            "partitions": 12,
            "retention": "P7D",
            "producer": "payment-service",
            "consumer_groups": ["order-workers"],
            "dead_letter": "payments.events.dlq",
        }
    ],
    "monitoring": {
        "metrics": [
            {"name": "integration_dlq_depth", "condition": "above", "threshold": "0"},
            {"name": "integration_circuit_open", "condition": "equals", "threshold": "1"},
        ],
        "alert_routes": [{"condition": "any alert", "channel": "pagerduty", "target": "checkout"}],
    },
}

systems = st.sampled_from(["order-service", "payment-service", "stock-service", "a" * 90, "x"])
names = st.text(st.characters(codec="utf-8", exclude_categories=["Cc", "Cs"]), min_size=1, max_size=60)
protocols = st.sampled_from(["rest", "grpc", "graphql", "websocket", "amqp", "file"])
policies = st.fixed_dictionaries(
    {},
    optional={
        "retry": st.fixed_dictionaries({"max_retries": st.integers(0, 10), "base_delay_ms": st.integers(1, 9_000)}),
        "circuit_breaker": st.fixed_dictionaries(
            {"failure_percent": st.integers(1, 100)}, optional={"alert_after_seconds": st.integers(1, 90)}
        ),
    },
)
contracts = st.fixed_dictionaries(
    {},
    optional={"protocol": protocols, "consumer": systems, "provider": systems, "policy": policies}
    | {"definition": st.fixed_dictionaries({"exchange": names, "location": names})},
)
topics = st.fixed_dictionaries(
    {"name": names},
    optional={"producer": systems, "dead_letter": names, "partitions": st.integers(1, 99), "kind": st.just("queue")}
    | {"consumer_groups": st.lists(names, max_size=3)},
)
events = st.fixed_dictionaries(
    {}, optional={"name": names, "published_by": systems, "consumed_by": st.lists(systems, max_size=3, unique=True)}
)
parties = st.fixed_dictionaries({"role": st.sampled_from(["consumer", "provider"])}, optional={"system": systems})
PLACES = ("gateway", "queue", "dead_letter_queue", "alert_system", "provider_store", "worker")
topologies = st.fixed_dictionaries(
    {},
    optional=dict.fromkeys(PLACES, names),
)
records = st.fixed_dictionaries(
    {},
    optional={
        "parties": st.lists(parties, max_size=4),
        "topology": topologies,
        "contracts": st.lists(contracts, max_size=6),
        "topics": st.lists(topics, max_size=6),
        "events": st.lists(events, max_size=4),
    },
)


def overlap(box: Box, other: Box) -> bool:
    return box.x < other.right and other.x < box.right and box.y < other.bottom and other.y < box.bottom


@given(records)
def test_no_two_boxes_overlap_and_all_lie_in_the_picture(document: dict[str, Any]) -> None:
    record = documents.parse(document)
    drawing = _Drawing(build_flow(record), NO_LIVE_STATE)
    boxes = [*drawing.boxes.values(), *filter(None, [drawing.alert])]
    assert [(box.node.key, other.node.key) for box, other in combinations(boxes, 2) if overlap(box, other)] == []
    root = ElementTree.fromstring(render_topology_svg(record))
    width, height = float(root.get("width", 0)), float(root.get("height", 0))
    assert all(box.x >= 0 and box.right <= width and box.y >= 0 and box.bottom <= height for box in boxes)
    assert write_topology_mermaid(record).startswith("flowchart LR\n")


def test_diagram_matches_the_snapshot() -> None:
    assert render_topology_svg(documents.parse(PAYMENTS)) + "\n" == SNAPSHOT.read_text()


def test_diagram_has_a_text_description() -> None:
    root = ElementTree.fromstring(render_topology_svg(documents.parse(PAYMENTS)))
    assert root.get("role") == "img"
    assert [root[0].tag, root[1].tag] == [SVG + "title", SVG + "desc"]
    assert root[1].text == (
        "OrderService calls PaymentService through Edge gateway by payments-api (REST; circuit breaker "
        "50 % in 30 s; 3 retries). PaymentEventWorker publishes to payments.events; OrderService consumes "
        "it. Messages of payments.events that fail go to payments.events.dlq, which alerts PagerDuty. "
        "PaymentService keeps its data in payments-db."
    )


def test_diagram_has_no_styles_or_scripts() -> None:
    root = ElementTree.fromstring(render_topology_svg(documents.parse(PAYMENTS)))
    assert [
        element for element in root.iter() if element.get("style") or element.tag in (SVG + "style", SVG + "script")
    ] == []


@pytest.mark.parametrize("hostile", ["<script>alert(1)</script>", 'a" onload="x', "]]>&amp;", "a;b|c`d#quot;"])
def test_hostile_names_stay_text(hostile: str) -> None:
    record = documents.parse(PAYMENTS | {"topology": {"gateway": hostile, "worker": hostile}})
    root = ElementTree.fromstring(render_topology_svg(record))
    assert hostile in {text for element in root.iter() for text in [element.text or ""]}
    assert {element.tag for element in root.iter()} <= {
        SVG + tag for tag in ("svg", "title", "desc", "g", "rect", "path", "polygon", "text")
    }
    assert hostile not in write_topology_mermaid(record)


def test_a_long_name_wraps_where_its_box_has_room() -> None:
    name = "Regional Hospital Clinical Order Management"
    record = documents.parse({"parties": [{"role": "consumer", "system": "orders"}]})
    root = ElementTree.fromstring(render_topology_svg(record, system_names={"orders": name}))
    assert [line.text for line in root.iter(SVG + "text")] == [
        "Consumer",
        "Regional Hospital",
        "Clinical Order",
        "Management",
    ]


@pytest.mark.parametrize("name", ["Gateway" * 8, "the-gateway-" * 12])
def test_a_name_without_room_is_shortened_and_kept_as_a_tooltip(name: str) -> None:
    svg = render_topology_svg(documents.parse(PAYMENTS | {"topology": {"gateway": name}}))
    assert f"<title>{name}</title>" in svg
    assert "…</text>" in svg


def test_an_asynchronous_integration_has_no_gateway() -> None:
    events_only = {name: PAYMENTS[name] for name in ("parties", "events", "topics")}
    assert "is-gateway" not in render_topology_svg(documents.parse(events_only))


def test_an_empty_record_is_an_empty_picture() -> None:
    root = ElementTree.fromstring(render_topology_svg(documents.parse({})))
    assert root[1].text == "Empty."


def test_the_mermaid_text_is_in_the_shape_of_the_template() -> None:
    assert write_topology_mermaid(documents.parse(PAYMENTS)) == SNAPSHOT.with_suffix(".mmd").read_text()


def test_call_within_one_side_is_labeled_with_its_contract() -> None:
    parties = [{"role": "consumer", "system": "a"}, {"role": "consumer", "system": "b"}]
    contract = {"name": "near", "protocol": "grpc", "consumer": "a", "provider": "b"}
    assert "near · gRPC" in list_labels(
        render_topology_svg(documents.parse({"parties": parties, "contracts": [contract]}))
    )


def test_merging_line_is_labeled_with_its_target() -> None:
    parties = [{"role": "consumer", "system": system} for system in "ab"]
    parties += [{"role": "provider", "system": system} for system in "xy"]
    pairs = [("a", "x"), ("a", "y"), ("b", "x")]
    contracts = [{"name": f"{a}-{b}", "protocol": "rest", "consumer": a, "provider": b} for a, b in pairs]
    labels = list_labels(render_topology_svg(documents.parse({"parties": parties, "contracts": contracts})))
    assert [label for label in labels if label.startswith("REST")] == ["REST", "REST", "REST · x"]


def test_long_names_keep_the_saga_diagram_narrow() -> None:
    steps = [{"name": "s" * 290, "service": "b" * 290}, {"name": "own " + "x" * 280, "compensation": "undo"}]
    record = documents.parse({"saga": {"orchestrator": "a" * 290, "steps": steps}})
    assert float(ElementTree.fromstring(render_saga_svg(record)).attrib["width"]) < 1_000


def list_labels(svg: str) -> list[str]:
    return [element.text or "" for element in ElementTree.fromstring(svg).iter(f"{SVG}text")]


def test_many_topics_are_one_box_for_each_pair_of_systems() -> None:
    topics, events = [], []
    for publisher, reader in (("saga", "stock"), ("stock", "saga")):
        for number in range(4):
            name = f"{publisher}.{number}"
            topics.append({"name": name, "producer": publisher, "dead_letter": f"{name}-dlt"})
            events.append({"name": name, "topic": name, "published_by": publisher, "consumed_by": [reader]})
    parties = [{"role": "consumer", "system": "saga"}, {"role": "provider", "system": "stock"}]
    record = documents.parse({"parties": parties, "topics": topics, "events": events})

    def list_texts(live_state: LiveState) -> list[str]:
        return re.findall(r"<text[^>]*>([^<]+)", render_topology_svg(record, live_state))

    texts = list_texts(LiveState({}, {}))
    assert (texts.count("4 topics, with dead letters"), texts.count("publish"), texts.count("saga.0")) == (2, 2, 1)
    assert {"3 topics, with dead letters", "saga.3-dlt", "7 waiting"} <= set(
        list_texts(LiveState({}, {"saga.3-dlt": 7}))
    )
