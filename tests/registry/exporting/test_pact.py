"""Pact's own verifier runs the files against a real provider: it accepts a faithful one, and refuses others."""

import json
import threading
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

import pytest

from registry.design.record import DesignRecord
from registry.exporting.pact import build_pacts, list_titles
from tests.docs.blocks import find_block

PAYMENT = {"paymentId": "pay_1", "amount": 12.5, "tags": ["new"]}
EVENT = {"specversion": "1.0", "id": "1", "type": "order.placed", "source": "/orders", "data": {"orderId": "o-1"}}
OPERATIONS = [
    {
        "name": "create-payment",
        "method": "POST",
        "path": "/payments",
        "request_example": '{"orderId": "ord_1"}',
        "responses": [{"status": 201, "body_example": json.dumps(PAYMENT)}],
    },
    {
        "name": "get-payment",
        "method": "GET",
        "path": "/payments/{paymentId}?full=1",
        "responses": [{"status": 200, "body_example": json.dumps(PAYMENT)}],
    },
    {"name": "delete-payment", "method": "DELETE", "path": "/payments/{paymentId}", "responses": [{"status": 204}]},
    {"name": "without-responses", "method": "GET", "path": "/payments"},
]
RECORD = DesignRecord.model_validate(
    {
        "contracts": [
            {
                "name": "payments-api",
                "protocol": "rest",
                "consumer": "order-service",
                "provider": "payment-service",
                "operations": OPERATIONS,
            }
        ],
        "events": [
            {
                "name": "order.PLACED",
                "published_by": "order-service",
                "consumed_by": ["payment-service", "mail-service"],
                "example": json.dumps(EVENT),
            }
        ],
        "testing": {"pact": {"consumer": "Orders", "provider": "Payments"}},
    }
)


class Provider:
    """The payment service, whose payments have these fields."""

    def __init__(self, **changes: Any) -> None:
        self.payment = {**PAYMENT, "paymentId": "pay_777", "amount": 3, "more": True} | changes
        self.requests: list[str] = []


@pytest.fixture
def served(request: pytest.FixtureRequest) -> Iterator[tuple[str, Provider]]:
    provider = Provider(**request.param)

    class Handler(BaseHTTPRequestHandler):
        def answer(self) -> None:
            provider.requests.append(f"{self.command} {self.path}")
            self.rfile.read(int(self.headers.get("Content-Length", 0)))
            body = b"" if self.command == "DELETE" else json.dumps(provider.payment).encode()
            self.send_response({"POST": 201, "DELETE": 204}.get(self.command, 200))
            if body:
                self.send_header("Content-Type", "application/json")
                self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        do_GET = do_POST = do_DELETE = answer

        def log_message(self, format: str, *args: Any) -> None:  # noqa: A002
            pass

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}/v1", provider
        server.shutdown()


def write_pacts(folder: Path) -> dict[tuple[str, str], Path]:
    files = {}
    for pact_file in build_pacts(RECORD):
        files[pact_file.consumer, pact_file.provider] = folder / f"{pact_file.consumer}-{pact_file.provider}.json"
        files[pact_file.consumer, pact_file.provider].write_text(pact_file.to_text(), encoding="utf-8")
    return files


@pytest.mark.long("document")
@pytest.mark.parametrize(
    ("served", "is_faithful"),
    [({}, True), ({"amount": "3"}, False), ({"paymentId": None}, False)],
    indirect=["served"],
    ids=["faithful", "another type", "null"],
)
def test_a_provider_is_verified_by_pact_itself(served: tuple[str, Provider], is_faithful: bool, tmp_path: Path) -> None:
    url, provider = served
    file = write_pacts(tmp_path)["Orders", "Payments"]
    # Once pact is loaded, it wraps every import statement. So only the tests that need it load it.
    from pact import Verifier

    verifier = Verifier("Payments", "127.0.0.1").add_source(file).add_transport(url=url)
    if is_faithful:
        verifier.verify()
    else:
        with pytest.raises(RuntimeError):
            verifier.verify()
    expected = ["DELETE /v1/payments/paymentId", "GET /v1/payments/pay_1?full=1", "POST /v1/payments"]
    assert sorted(provider.requests) == expected


@pytest.mark.long("document")
@pytest.mark.parametrize("served", [{}], indirect=True)
def test_the_example_of_the_manual_verifies_a_provider(served, tmp_path, monkeypatch):
    url, provider = served
    monkeypatch.chdir(tmp_path)
    record = DesignRecord(contracts=RECORD.contracts)
    [pact_file] = build_pacts(record)
    Path(f"{pact_file.consumer}-{pact_file.provider}.json").write_text(pact_file.to_text(), encoding="utf-8")
    example = find_block("services/test.md", "Verifier").text
    assert "http://localhost:8080/v1" in example
    exec(example.replace("http://localhost:8080/v1", url.replace("127.0.0.1", "localhost")), {})
    assert len(provider.requests) == 3


# Pact leaves the socket of its own server open.
@pytest.mark.long("document")
@pytest.mark.filterwarnings("ignore::pytest.PytestUnraisableExceptionWarning", "ignore:unclosed:ResourceWarning")
@pytest.mark.parametrize("order_id", ["o-999", 7], ids=["faithful", "another type"])
def test_a_publisher_of_events_is_verified_too(order_id: Any, tmp_path: Path) -> None:
    file = write_pacts(tmp_path)["mail-service", "Orders"]
    message = json.dumps(EVENT | {"data": {"orderId": order_id}}).encode()
    from pact import Verifier
    from pact.types import Message

    published = Message(contents=message, content_type="application/cloudevents+json", metadata=None)
    verifier = Verifier("Orders").add_source(file).message_handler({"order.PLACED": lambda **_: published})
    if order_id == "o-999":
        verifier.verify()
    else:
        with pytest.raises(RuntimeError):
            verifier.verify()


def test_results_are_reported_only_if_the_record_uses_pact() -> None:
    pairs = ("Orders with Payments", "Payments with Orders", "mail-service with Orders")
    assert list_titles(RECORD) == [f"Pact of {pair}" for pair in pairs]
    assert list_titles(RECORD.model_copy(update={"testing": DesignRecord().testing})) == []
