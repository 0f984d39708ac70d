"""Bodies in the template's notation become schemas, whose pact Pact's own verifier runs against a real provider."""

import json
import threading
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest
from integration_registry.mock import MockProvider
from jsonschema import Draft202012Validator

from registry import exporting
from registry.design.record import documents
from registry.design.rules import check
from registry.exporting.pact import build_pacts
from registry.importers.base import ImportOptions
from registry.importers.documents import design_document
from tests.registry.exporting.samples import COVER

FILLED = Path(__file__).with_name("filled.txt").read_text(encoding="utf-8")
RESPONSE = '{\n  "paymentId": "string",\n  "capturedCents": "integer",\n  "requestId": "echo of X-Request-ID"\n}'
PAYMENT = {"paymentId": "pay_7", "capturedCents": 1250, "requestId": "r-1"}
NESTED = {
    "lines": [{"unit price": "integer — in cents", "tags": "string[]"}],
    "extras": "array",
    "details": "object",
    "coupon": "string (optional) — its code",
    "refundedCents": "integer or null",
}
ORDER = {"lines": [{"unit price": 5, "tags": []}] * 2, "extras": [1], "details": {"a": 1}, "refundedCents": None}
UUID = "3f2b8c1e-7a44-4d0e-9b1a-5c6d7e8f9a01"


def import_document(text=FILLED):
    return design_document.read(text, ImportOptions()).document


def with_response(body):
    assert RESPONSE in FILLED
    return FILLED.replace(RESPONSE, json.dumps(body, indent=2, ensure_ascii=False))


def import_response(body):
    return import_document(with_response(body))["contracts"][0]["operations"][0]["responses"][0]


@contextmanager
def serve(status, body):
    class Provider(BaseHTTPRequestHandler):
        def do_POST(self):
            request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
            is_valid = isinstance(request["amountCents"], int) and request["metadata"]["timestamp"][:4].isdigit()
            content = json.dumps(body).encode()
            self.send_response(status if is_valid else 400)
            self.send_header("Content-Type", "application/json")
            self.send_header("Content-Length", str(len(content)))
            self.end_headers()
            self.wfile.write(content)

        def log_message(self, *_):
            pass

    with ThreadingHTTPServer(("127.0.0.1", 0), Provider) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}"
        server.shutdown()


def passes(document, folder, add_provider):
    # Once pact is loaded, it wraps every import statement.
    from pact import Verifier

    file = folder / "pact.json"
    file.write_text(build_pacts(documents.parse(document))[0].to_text(), encoding="utf-8")
    try:
        add_provider(Verifier("payment-service", "127.0.0.1").add_source(file)).verify()
    except RuntimeError:
        return False
    return True


@pytest.mark.slow
@pytest.mark.parametrize(
    ("text", "status", "body", "is_correct"),
    [
        pytest.param(FILLED, 200, PAYMENT, True, id="200"),
        pytest.param(FILLED, 201, PAYMENT, True, id="201"),
        pytest.param(FILLED, 201, PAYMENT | {"requestId": 7}, True, id="no type is named"),
        pytest.param(FILLED, 202, PAYMENT, False, id="unsigned status"),
        pytest.param(FILLED, 200, PAYMENT | {"capturedCents": "1250"}, False, id="string"),
        pytest.param(FILLED, 200, PAYMENT | {"capturedCents": 12.5}, False, id="fraction"),
        pytest.param(with_response(PAYMENT), 201, PAYMENT, True, id="real example"),
        pytest.param(with_response(NESTED), 200, ORDER, True, id="nested"),
        pytest.param(with_response(NESTED), 200, ORDER | {"lines": []}, True, id="empty list"),
        pytest.param(
            with_response(NESTED),
            200,
            ORDER | {"lines": [{"unit price": 0.5, "tags": []}]},
            False,
            id="nested fraction",
        ),
    ],
)
def test_only_a_correct_provider_passes_the_pact(text, status, body, is_correct, tmp_path):
    document = import_document(text) | {"events": []}
    with serve(status, body) as url:
        assert passes(document, tmp_path, lambda verifier: verifier.add_transport(url=url)) == is_correct


# Pact leaves the socket of its own server open.
@pytest.mark.long("document")
@pytest.mark.filterwarnings("ignore::pytest.PytestUnraisableExceptionWarning", "ignore:unclosed:ResourceWarning")
@pytest.mark.parametrize(("tenant", "is_correct"), [(UUID, True), (7, False)])
def test_only_a_correct_publisher_passes_the_pact(tenant, is_correct, tmp_path):
    from pact.types import Message

    event = {"specversion": "1.0", "id": "1", "type": "t", "source": "/s", "time": "2027-01-01T00:00:00Z"}
    event["datacontenttype"] = "application/json"
    payload = {"entityId": UUID, "tenantId": tenant, "actorId": UUID, "amountCents": 1250, "previousState": "OPEN"}
    contents = json.dumps(event | {"data": payload}).encode()
    message = Message(contents=contents, content_type="application/cloudevents+json", metadata=None)
    handlers = {"payment.CAPTURED": lambda **_: message}
    document = import_document() | {"contracts": []}
    assert passes(document, tmp_path, lambda verifier: verifier.message_handler(handlers)) == is_correct


def test_notation_becomes_schemas_and_no_examples():
    document = import_document()
    [operation] = document["contracts"][0]["operations"]
    assert "request_example" not in operation
    assert json.loads(operation["request_schema"]) == {
        "type": "object",
        "properties": {
            "orderId": {"type": "string", "description": "the order"},
            "amountCents": {"type": "integer", "description": "amount in cents"},
            "metadata": {
                "type": "object",
                "properties": {
                    "sourceSystem": {"description": "order-service"},
                    "timestamp": {"type": "string", "format": "iso8601"},
                },
            },
        },
        "x-outline": True,
    }
    assert [sorted(response) for response in operation["responses"]] == [["body_schema", "status"]] * 2
    [event] = document["events"]
    assert "example" not in event
    assert (event["type"], event["subject"]) == ("com.example.payments.payment.captured", "pay_1")
    properties = json.loads(event["data_schema"])["properties"]
    assert properties["tenantId"] == {"type": "string", "format": "uuid", "description": "UUID of tenant"}
    assert properties["amountCents"] == {"description": "domain-specific data"}
    assert properties["previousState"] == {"examples": [None]}
    assert not [finding for finding in check(documents.parse(document)) if finding.code.startswith(("schema", "json"))]


@pytest.mark.parametrize(
    ("words", "schema", "is_required"),
    [
        ("integer, required — in cents", {"type": "integer", "description": "in cents"}, True),
        ("integer — required for cards", {"type": "integer", "description": "required for cards"}, False),
        ("Boolean - whether it is paid", {"type": "boolean", "description": "whether it is paid"}, False),
        ("array of strings", {"type": "array", "items": {"type": "string"}}, False),
        ("string | null", {"type": ["string", "null"]}, False),
        ("number of items", {"description": "number of items"}, False),
        ("Money — the total", {"description": "Money — the total"}, False),
        ("email", {"description": "email"}, False),
    ],
)
def test_a_value_states_only_what_its_words_say(words, schema, is_required):
    imported = json.loads(import_response({"id": "string — its ID", "value": words})["body_schema"])
    assert imported["properties"]["value"] == schema
    assert imported.get("required") == (["value"] if is_required else None)


@pytest.mark.parametrize(
    "example",
    [
        PAYMENT,
        {"name": "age", "type": "integer"},
        {"channel": "email", "room": "double"},
        {"id": "pay_1", "amount": 3, "label": "number"},
        {"type": "object", "properties": {"id": {"type": "string"}}},
    ],
)
def test_a_real_example_stays_an_example(example):
    response = import_response(example)
    assert "body_schema" not in response
    assert json.loads(response["body_example"]) == example


@pytest.mark.parametrize(
    ("old", "new", "kept"),
    [
        ('"subject": "pay_1",', '"subject": "pay_1",\n  "partitionkey": "by-tenant",', "by-tenant"),
        ('"capturedCents": "integer",', '"capturedCents": "integer", // without fees', "without fees"),
    ],
)
def test_what_no_schema_holds_is_kept_as_a_note(old, new, kept):
    assert kept in str(import_document(FILLED.replace(old, new))["notes"])


def test_an_export_keeps_an_example_in_the_notation():
    document = import_document()
    responses = [{"status": 200, "body_example": RESPONSE}]
    document["contracts"][0]["operations"][0]["responses"] = responses
    exporter = exporting.find("markdown")
    assert exporter is not None
    exported = exporter.write(documents.parse(document), COVER)
    assert import_document(exported)["contracts"][0]["operations"][0]["responses"] == responses


def test_any_other_schema_adds_no_body_to_the_pact():
    document = import_document()
    schema = '{"type": "object", "properties": {"id": {"type": "string"}}}'
    document["contracts"][0]["operations"][0]["responses"] = [{"status": 200, "body_schema": schema}]
    assert build_pacts(documents.parse(document))[0].interactions[0]["response"] == {"status": 200}


@pytest.mark.parametrize("text", [FILLED, with_response(NESTED)], ids=["filled", "nested"])
def test_the_mock_answers_with_values_of_the_types(text):
    document = import_document(text)
    with MockProvider(document) as provider:
        body = json.loads(provider.reply("POST", "/v1/payments", {}, b"{}").body)
        [event] = provider.events()
    schema = json.loads(document["contracts"][0]["operations"][0]["responses"][0]["body_schema"])
    assert body.keys() == schema["properties"].keys()
    Draft202012Validator(schema).validate(body)
    assert (event["type"], len(event["data"]["tenantId"])) == ("com.example.payments.payment.captured", len(UUID))
