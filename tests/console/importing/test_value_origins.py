"""An import adds no statement: the browser's draft has what the file says or a person answered, and nothing else."""

import json

import pytest

from tests.api.conftest import client_for  # noqa: F401
from tests.console.browsing import sign_in
from tests.registry.importers.corpus import SAMPLES_DIR, sample
from tests.registry.importers.public_files import EXPECTED

from .imported import get_current_draft
from .previews import resubmit, upload_file
from .value_origins import SYSTEMS, is_explained, list_values

pytestmark = pytest.mark.slow
PARCEL = {"type": "object", "properties": {"parcel": {"type": "string"}}}
TEXT = {"type": "string"}
OPEN = {"specversion": TEXT, "type": TEXT, "source": TEXT}
FIXED = OPEN | {"type": {"const": "com.example.sent"}, "source": {"const": "/depot"}}
EXAMPLES = [{"payload": {"parcel": "p1"}}]


def describe_messages(*messages, action="send"):
    named = {f"sent{number}": message for number, message in enumerate(messages)}
    return {
        "asyncapi": "3.0.0",
        "info": {"title": "Parcels", "contact": {"email": "a@parcels.example.com"}},
        "channels": {"parcels": {"address": "parcels.sent", "messages": named}},
        "operations": {"use": {"action": action, "channel": {"$ref": "#/channels/parcels"}}},
    }


def put_in_headers(attributes, prefix="ce-"):
    return {
        "headers": {"properties": {prefix + name: schema for name, schema in attributes.items()}},
        "payload": PARCEL,
    }


REQUEST = {"method": "GET", "url": "https://a.example.com/parcels"}
WRITTEN = {
    "headers.json": describe_messages(put_in_headers(OPEN)),
    "kafka-headers.json": describe_messages(put_in_headers(OPEN, "ce_"), action="receive"),
    "fixed-headers.json": describe_messages(put_in_headers(FIXED) | {"examples": EXAMPLES}),
    "structured.json": describe_messages({"payload": {"properties": OPEN | {"data": PARCEL}}}),
    "media-type.json": describe_messages({"contentType": "application/cloudevents+json"}),
    "plain.json": describe_messages({"payload": PARCEL, "examples": EXAMPLES}, {"payload": PARCEL}),
    "with-http.json": describe_messages({"payload": PARCEL})
    | {"servers": {"main": {"host": "a.example.com", "protocol": "https"}}},
    "schema.json": PARCEL | {"$schema": "https://json-schema.org/draft/2020-12/schema", "title": "Sent"},
    "sent.avsc": {"type": "record", "name": "Sent", "namespace": "com.example.depot", "fields": []},
    "sent.proto": 'syntax = "proto3"; package depot; message Sent { string parcel = 1; }',
    "sample.json": {"specversion": "1.0", "type": "a.sent", "source": "/a", "id": "1", "subject": "p1", "data": {}},
    "unused-scheme.json": {
        "openapi": "3.1.0",
        "info": {"title": "Parcels"},
        "paths": {"/parcels": {"get": {"responses": {"404": {"description": "Unknown"}}}}},
        "components": {"securitySchemes": {"key": {"type": "apiKey", "in": "header", "name": "X-Key"}}},
    },
    "with-secret.postman.json": {
        "info": {"name": "Parcels", "schema": "https://schema.getpostman.com/json/collection/v2.1.0/collection.json"},
        "variable": [{"key": "token", "value": "made-up-for-this-test"}],
        "item": [{"name": "List", "request": REQUEST, "response": [{"code": 503, "name": "Busy"}]}],
    },
}
SAMPLES = {path.name for path in SAMPLES_DIR.iterdir()} | set(EXPECTED)
SELECTIONS = {"large.openapi.json": "Audit", "openapi3-flagsmith-800kB.yaml": "Audit"}
"""What is chosen of the files that don't fit into a record."""
NAMES = [*WRITTEN, *sorted(SAMPLES - {"filled.md"})]
ANSWERS = {"name": "Judged", "purpose": "Typed", "criticality": "low", "consumer": "till", "provider": "yard"}


def read_file(name):
    content = WRITTEN.get(name) or sample(name)
    return content if isinstance(content, str) else json.dumps(content)


def import_in_browser(person, name, **answers):
    browser = sign_in(person)
    page = upload_file(browser, read_file(name), name)
    assert resubmit(browser, page, **ANSWERS, **answers, create="1").status_code == 302
    return page, get_current_draft("judged").document


@pytest.mark.long("importing")
@pytest.mark.parametrize("name", NAMES)
def test_each_value_comes_from_the_file_or_an_answer(ann, catalog, client_for, name):  # noqa: F811
    file = read_file(name)
    only = SELECTIONS.get(name, "")
    drafted = list(list_values(import_in_browser(ann, name, only=only or [])[1]))
    faults = [f"invented: {value}"[:300] for value in drafted if not is_explained(value, file, ANSWERS)]
    url = f"/api/v1/import?filename={name}&only={only}"
    answer = client_for(ann).post(url, file.encode(), content_type="application/octet-stream").json()
    # The API got none of the browser's answers, and a contract of frames is named after its system.
    kept = {(value.pattern, value.content) for value in drafted}
    for value in list_values(answer["document"]):
        is_answered = SYSTEMS.fullmatch(value.pattern) or value.pattern.endswith((".purpose", "contracts.*.name"))
        if (value.pattern, value.content) not in kept and not is_answered:
            faults.append(f"only in the API: {value}"[:300])
    assert not faults, "\n".join(faults)


@pytest.mark.long("importing")
@pytest.mark.parametrize("name", [name for name in WRITTEN if not name.startswith(("unused", "with"))])
def test_the_envelope_is_asked_for_once_unless_the_file_states_it(ann, catalog, name):
    is_stated = "specversion" in read_file(name) or "cloudevents" in read_file(name)
    page, document = import_in_browser(ann, name, envelope="none")
    assert page.text.count('<select class="control" id="envelope"') == (0 if is_stated else 1)
    assert {event["envelope"] for event in document["events"]} == {"cloudevents" if is_stated else "none"}


@pytest.mark.long("importing")
def test_a_newer_file_asks_only_for_its_new_events(ann, catalog):
    import_in_browser(ann, "plain.json", envelope="cloudevents")
    browser, url = sign_in(ann), "/integrations/judged/import/"
    assert 'name="envelope"' not in upload_file(browser, read_file("plain.json"), "plain.json", url).text
    page = upload_file(browser, json.dumps(describe_messages(*[{"payload": PARCEL}] * 3)), "plain.json", url)
    assert 'name="envelope"' in page.text
    resubmit(browser, page, envelope="none", create="1", all="theirs")
    envelopes = [event.envelope for event in get_current_draft("judged").record.events]
    assert envelopes == ["cloudevents", "cloudevents", "none"]
