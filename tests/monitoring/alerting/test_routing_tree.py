"""The registry follows any tree of routes as Alertmanager does."""

import json
import random
import signal
from typing import Any

import httpx
import pytest
import yaml

from registry.monitoring.rendering.routing_tree import find_routes, parse_routes
from server.demo import alerting
from server.launching.ports import find_free_port
from server.launching.processes import stop
from tests.programs import find_program

VALUES = {
    "integration": ["pay", "pay.v2", "stock"],
    "severity": ["high", "true", "1"],
    "team": ['a "b"', "c\\d", "é, f"],
}
PATTERNS = ["pay|stock", "pay[.]v2", "pay.*", ".+", r"\d|high", "[[:alpha:]]+", r"\pL, .", r"\w.*", "(.+)+k"]
RECEIVERS = [f"team {number}" for number in range(9)]


def draw_route(draw, depth):
    label = draw.choice(list(VALUES))
    text, pattern = draw.choice([*VALUES[label], ""]), draw.choice(PATTERNS)
    matchers = [f"{label}{sign}{json.dumps(text, ensure_ascii=False)}" for sign in ("=", "!=")]
    matchers += [f"{label} {sign} {json.dumps(pattern)}" for sign in ("=~", "!~")]
    forms = [{"matchers": [matcher]} for matcher in matchers]
    route = draw.choice([*forms, {"match": {label: text}}, {"match_re": {label: pattern}}, {}])
    route |= {"continue": draw.random() < 0.6, "receiver": draw.choice([*RECEIVERS, "", ""])}
    return route | {"routes": [draw_route(draw, depth - 1) for _ in range(draw.randint(0, depth))]}


@pytest.mark.long("monitoring")
@pytest.mark.programs
def test_generated_trees_give_the_receivers_of_alertmanager(tmp_path):
    find_program("amtool")
    draw, file, port = random.Random(1), tmp_path / "routes.yml", find_free_port()
    config: dict[str, Any] = {"route": {"receiver": RECEIVERS[0]}, "receivers": [{"name": name} for name in RECEIVERS]}
    file.write_text(json.dumps(config))
    process = alerting.start_alertmanager(str(alerting.find_alertmanager()), file, port, tmp_path / "alertmanager.log")
    try:
        with httpx.Client(base_url=f"http://127.0.0.1:{port}") as client:
            sent = [{"labels": {label: draw.choice(texts) for label, texts in VALUES.items()}} for _ in range(40)]
            client.post("/api/v2/alerts", json=sent).raise_for_status()
            for _ in range(30):
                config["route"]["routes"] = [draw_route(draw, 3) for _ in range(5)]
                file.write_text(json.dumps(config))
                client.post("/-/reload").raise_for_status()
                routes = parse_routes(yaml.safe_load(client.get("/api/v2/status").json()["config"]["original"]))
                alerts = client.get("/api/v2/alerts").json()
                assert alerts
                for alert in alerts:
                    ends = find_routes(routes[""] + routes.get(alert["labels"]["integration"], []), alert["labels"])
                    assert [route.receiver for route in ends] == [receiver["name"] for receiver in alert["receivers"]]
    finally:
        stop(process, by=signal.SIGTERM)
