"""The mock provider plays the record's scenarios, and the SDK handles each of them as the settings say."""

import json
import sqlite3
import subprocess
import sys
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import httpx
import pytest
from conftest import wait_until
from integration_registry import BearerToken, CircuitOpen, Integration, Message, OfflineRegistry, schema
from integration_registry.__main__ import main
from integration_registry.mock import MockProvider, Unplayable

SCENARIOS = (
    ("An order is paid", "happy", "The payment is captured once."),
    ("Provider returns 500", "error", "The circuit breaker opens after its threshold."),
    ("Provider times out", "error", "The retry policy kicks in."),
    ("Auth token expired", "error", "The token is refreshed."),
    ("Rate limit exceeded", "error", "429 is handled; the consumer backs off."),
    ("Duplicate event consumed", "error", "The second delivery has no effect."),
    ("The moon is full", "error", "Nobody knows."),
)
RECORD: dict[str, Any] = {
    "contracts": [
        {
            "name": "payments-api",
            "base_urls": [{"environment": "production", "url": "https://payments.example.com/v1"}],
            "operations": [
                {
                    "name": "create-payment",
                    "method": "POST",
                    "path": "/payments",
                    "headers": [{"name": "Idempotency-Key", "required": True}],
                    "responses": [{"status": 201, "body_example": '{"paymentId": "pay_1"}'}],
                },
                {"name": "get-payment", "method": "GET", "path": "/payments/{paymentId}", "responses": []},
            ],
            "policy": {"timeouts": {"read_ms": 600}, "retry": {"max_retries": 2}},
        }
    ],
    "events": [{"name": "order.PLACED", "example": '{"id": "evt-1", "type": "com.example.order.placed.v1"}'}],
    "testing": {
        "scenarios": [{"title": title, "kind": kind, "expected": expected} for title, kind, expected in SCENARIOS]
    },
}


def is_refused(call: Callable[[], int]) -> bool:
    """Whether the circuit breaker is open."""
    try:
        call()
    except CircuitOpen:
        return True
    return False


@pytest.fixture
def provider() -> Iterator[MockProvider]:
    with MockProvider(RECORD) as provider:
        yield provider


def test_requests_get_the_examples_of_the_record(provider: MockProvider) -> None:
    with httpx.Client(base_url=provider.url) as client:
        created = client.post("/payments", headers={"Idempotency-Key": "1"}, json={"amount": 5})
        assert (created.status_code, created.json()) == (201, {"paymentId": "pay_1"})
        assert client.get("/v1/payments/pay_1?full=1").status_code == 200
        assert client.get("/refunds").json() == {"error": "payments-api has no operation GET /refunds"}
        missing = client.post("/payments")
        assert (missing.status_code, missing.json()) == (400, {"error": "missing headers: Idempotency-Key"})
    assert [request.operation for request in provider.requests] == [
        "create-payment",
        "get-payment",
        "",
        "create-payment",
    ]


@pytest.mark.long("sdks")
def test_each_error_scenario_is_handled_as_the_settings_say(
    provider: MockProvider, make_integration: Callable[..., Integration]
) -> None:
    integration = make_integration(
        endpoint=provider.url,
        timeouts={"read_ms": 600, "connect_ms": 600, "total_ms": 5_000},
        retry={"max_retries": 2, "attempt_timeout_ms": 700, "base_delay_ms": 10, "delays_ms": [10, 10]},
        circuit_breaker={"minimum_calls": 6, "failure_percent": 70},
    )
    tokens = iter(["old", "new"])
    with integration.http("payments-api", credentials=BearerToken(lambda: next(tokens))) as client:

        def pay() -> int:
            return client.post("payments", json={}).status_code

        provider.play("Provider times out")
        assert (pay(), len(provider.requests)) == (201, 3)
        provider.play("Auth token expired")
        assert (pay(), len(provider.requests)) == (201, 2)
        provider.play("Rate limit exceeded")
        assert (pay(), len(provider.requests)) == (201, 2)
        provider.play("Provider returns 500")
        assert pay() == 500
        wait_until(lambda: is_refused(pay))


def test_a_duplicate_event_is_delivered_twice_and_processed_once(provider: MockProvider) -> None:
    provider.play("Duplicate event consumed")
    delivered = list(provider.events())
    assert [event["id"] for event in delivered] == ["evt-1", "evt-1"]
    database = sqlite3.connect(":memory:")
    database.execute(schema("processed_events"))
    consumer = OfflineRegistry({}).integration("orders").consumer("payers", ["orders"])
    effects = [
        consumer.receive(database, Message("orders", event, id_from="body:id"), id).reason for event in delivered
    ]
    assert effects == ["done", "duplicate"]
    database.close()


def test_unplayable_scenario_or_contract_is_reported(provider: MockProvider) -> None:
    with pytest.raises(Unplayable, match="An order is paid; Provider returns 500"):
        provider.play("Something else")
    with pytest.raises(Unplayable, match="cannot tell"):
        provider.play("The moon is full")
    with pytest.raises(Unplayable, match="it has: payments-api"):
        MockProvider(RECORD, contract="refunds")
    with pytest.raises(Unplayable, match="it has: none"):
        MockProvider({"contracts": []})


@pytest.mark.long("sdks")
def test_programs_in_other_languages_choose_a_scenario_over_http(tmp_path: Path) -> None:
    file = tmp_path / "record.json"
    file.write_text(json.dumps(RECORD))
    command = [sys.executable, "-m", "integration_registry", "mock", "--record", str(file)]
    source = str(Path(__file__).parents[1] / "src")
    with subprocess.Popen(command, env={"PYTHONPATH": source}, stdout=subprocess.PIPE, text=True) as running:
        try:
            assert running.stdout
            url = running.stdout.readline().split()[-1]
            response = httpx.put(f"{url}/__scenario", content="Provider returns 500")
            assert response.json()["scenario"] == "Provider returns 500"
            assert httpx.get(f"{url}/payments/1").status_code == 500
            assert httpx.put(f"{url}/__scenario", content="No such one").status_code == 422
        finally:
            running.terminate()


def test_mock_command_reports_invalid_input(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    file = tmp_path / "record.json"
    file.write_text('{"contracts": []}')
    assert main(["mock", "--record", str(file)]) == 1
    assert "no contract" in capsys.readouterr().err
    assert main(["mock", "--record", str(tmp_path / "none.json")]) == 1
    with pytest.raises(SystemExit):
        main(["mock"])
