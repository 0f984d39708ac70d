"""The draft that an import makes states nothing that nobody said, and can be submitted."""

import json
from typing import Any

import pytest

from registry.design.record import documents
from registry.design.rules import Catalog, check
from registry.importers import read
from registry.importers.updates import Decisions, apply_update

ANSWER = {"responses": {"200": {"description": "Done"}}}


def read_openapi(**fields: Any):
    description = {"openapi": "3.0.3", "info": {"title": "Depots"}, "paths": {"/depots": {"get": ANSWER}}} | fields
    return read(json.dumps(description), "depots.json")


@pytest.mark.parametrize(
    "description",
    [
        "Book slots.\n\n## Authentication\n```\ncurl -u a https://a.example\n```",
        "# Depots\nBook [slots](https://a.example).\n```\ncurl\n\nmore\n```",
        "Depots\n======\n\n[![Build](a.svg)](b)\n\n    curl a\n\nBook\nslots.",
        "<h1>Depots</h1><p>Book slots.</p><pre>curl a</pre>",
        "Book slots. " + "and more " * 100,
    ],
)
def test_purpose_is_the_first_prose_of_the_description(description: str) -> None:
    imported = read_openapi(info={"title": "Depots", "description": description})
    assert imported.document["overview"]["purpose"] == "Book slots."


@pytest.mark.parametrize(
    "paths",
    [
        {"/files/{id}": {"get": ANSWER}, "/files/{name}": {"get": ANSWER}},
        {"/slots": {"put": ANSWER | {"callbacks": {"booked": {"{$request.body#/url}": {"put": ANSWER}}}}}},
    ],
)
def test_twin_paths_and_callbacks_cause_no_error(paths: dict[str, Any]) -> None:
    def list_errors(**fields: Any) -> set[str]:
        record = documents.parse(read_openapi(**fields).document)
        findings = check(record, Catalog(requires_completeness=False))
        return {finding.code for finding in findings if finding.severity == "error"}

    assert list_errors(paths=paths) == list_errors()


@pytest.mark.parametrize("servers", [{}, {"main": {"url": "broker.depots.example.com", "protocol": "mqtt"}}])
def test_example_of_a_plain_event_stays_as_it_is(servers: dict[str, Any]) -> None:
    message = {"name": "SlotBooked", "payload": {"type": "object"}, "examples": [{"payload": {"slot": 5}}]}
    channels = {"slots": {"subscribe": {"message": message}}}
    description = {"asyncapi": "2.6.0", "info": {"title": "Depots"}, "servers": servers, "channels": channels}
    [event] = read(json.dumps(description), "depots.json").document["events"]
    assert json.loads(event["example"]) == {"slot": 5}


@pytest.mark.parametrize("step", [1, -1])
@pytest.mark.parametrize(("label", "others"), [("Mock Server", {}), ("Try it", {None: "https://a.example.com"})])
def test_only_the_server_called_production_is_production(label: str, others: dict[Any, str], step: int) -> None:
    servers = [
        {"url": "https://a.example.com", "description": label},
        {"url": "https://b.example.com", "description": "Production"},
    ]
    imported = read_openapi(servers=servers[::step])
    update = apply_update({}, {}, imported.document, Decisions(), ("belgium", "production", "staging", "local"))
    urls = {row.get("environment"): row["url"] for row in update.document["contracts"][0]["base_urls"]}
    assert urls == {"production": "https://b.example.com"} | others
