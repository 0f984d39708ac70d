"""The synchronous and the asynchronous client, with a real provider that fails."""

import asyncio
import logging
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import httpcore
import httpx
import pytest
from conftest import Call, wait_until
from integration_registry import (
    VERDICT,
    BearerToken,
    CircuitOpen,
    Integration,
    LimitReached,
    OutOfTime,
    PolicyError,
    tracing,
)
from integration_registry.wire import DeadlineTransport
from sdk_contract.provider import Provider, Reply
from sdk_contract.registry import Registry

Obeying = Callable[..., Integration]


def test_retries_share_key_request_id_and_trace(call: Call, make_integration: Obeying, provider: Provider) -> None:
    provider.will(500, Reply(cut=True), 201)
    response = call(make_integration(), "POST", "payments", json={"amount": 5})
    assert (response.status_code, response.json(), response.extensions[VERDICT].attempts) == (201, {"ok": True}, 3)
    assert [request.path for request in provider.seen] == ["/payments"] * 3
    assert {request.body for request in provider.seen} == {b'{"amount":5}'}
    for header in ("idempotency-key", "x-request-id", "traceparent"):
        assert len({request.headers[header] for request in provider.seen}) == 1


def test_the_callers_own_key_and_ids_are_kept(call: Call, make_integration: Obeying, provider: Provider) -> None:
    call(make_integration(), "POST", "payments", headers={"Idempotency-Key": "order-1", "X-Request-ID": "r-1"})
    [seen] = provider.seen
    assert (seen.headers["idempotency-key"], seen.headers["x-request-id"]) == ("order-1", "r-1")


def test_incoming_trace_is_continued(call: Call, make_integration: Obeying, provider: Provider) -> None:
    incoming = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-00"
    with tracing(request_id="r-7", traceparent=incoming):
        call(make_integration(), "GET")
    [seen] = provider.seen
    version, trace, span, flags = seen.headers["traceparent"].split("-")
    assert (version, trace, flags) == ("00", "4bf92f3577b34da6a3ce929d0e0e4736", "00")
    assert span != "00f067aa0ba902b7" and seen.headers["x-request-id"] == "r-7"


def test_reads_carry_no_key(call: Call, make_integration: Obeying, provider: Provider) -> None:
    call(make_integration(), "GET", "payments/1")
    assert "idempotency-key" not in provider.seen[0].headers


def test_an_unsafe_call_without_a_key_is_sent_once(call: Call, make_integration: Obeying, provider: Provider) -> None:
    integration = make_integration(idempotent=False)
    provider.will(500, 200)
    assert call(integration, "POST").status_code == 500
    assert len(provider.seen) == 1 and "idempotency-key" not in provider.seen[0].headers


def test_read_timeout_is_retried(call: Call, make_integration: Obeying, provider: Provider) -> None:
    integration = make_integration(timeouts={"read_ms": 600})
    provider.will(Reply(after_s=5), 200)
    assert call(integration, "GET").status_code == 200
    assert len(provider.seen) == 2


@pytest.mark.long("sdks")
def test_a_body_that_drips_ends_with_the_attempt(call: Call, make_integration: Obeying, provider: Provider) -> None:
    integration = make_integration(retry={"max_retries": 1, "attempt_timeout_ms": 600}, timeouts={"read_ms": 500})
    provider.default_reply = Reply(drip_s=0.05, body=b"x" * 100)
    with pytest.raises(httpx.ReadTimeout):
        call(integration, "GET")
    wait_until(lambda: len(provider.seen) >= 2)
    assert len(provider.seen) == 2


def test_a_body_cut_short_is_a_failure_that_is_retried(
    call: Call, make_integration: Obeying, provider: Provider
) -> None:
    provider.will(Reply(truncate=True), Reply(body=b"whole"))
    assert call(make_integration(), "GET").text == "whole"


def test_total_time_ends_all_attempts(call: Call, make_integration: Obeying, provider: Provider) -> None:
    integration = make_integration(
        retry={"max_retries": 10, "delays_ms": [50], "attempt_timeout_ms": 200}, timeouts={"total_ms": 500}
    )
    provider.default_reply = Reply(after_s=1)
    with pytest.raises(httpx.TimeoutException) as caught:
        call(integration, "GET")
    assert "stopped by: time" in str(caught.value.__notes__)


@pytest.mark.long("sdks")
def test_a_streamed_body_ends_with_the_total_time(make_integration: Obeying, provider: Provider) -> None:
    integration = make_integration(timeouts={"total_ms": 800})
    provider.default_reply = Reply(drip_s=0.05, body=b"x" * 100)
    with integration.http("payments-api") as client, client.stream("GET", "/") as response, pytest.raises(OutOfTime):
        response.read()

    async def read_stream() -> None:
        async with integration.async_http("payments-api") as client, client.stream("GET", "/") as response:
            with pytest.raises(OutOfTime):
                await response.aread()

    asyncio.run(read_stream())


def test_streamed_body_is_not_buffered(make_integration: Obeying, provider: Provider) -> None:
    provider.default_reply = Reply(drip_s=0.02, body=b"12345")
    with make_integration().http("payments-api") as client, client.stream("GET", "/") as response:
        chunks = list(response.iter_bytes())
    # On a busy machine, two chunks may arrive before this process runs again, and are then read as one.
    assert (chunks[0], b"".join(chunks)) == (b"1", b"12345")


@pytest.mark.long("sdks")
def test_retry_after_is_waited_for(call: Call, make_integration: Obeying, provider: Provider) -> None:
    provider.will(Reply(429, {"Retry-After": "1"}), 200)
    assert call(make_integration(), "POST").status_code == 200
    assert 1.0 <= provider.seen[1].at - provider.seen[0].at < 1.5


def test_an_expired_token_is_refreshed_once_and_the_call_goes_through(
    call: Call, make_integration: Obeying, provider: Provider
) -> None:
    fetched = iter(["old", "new", "newer"])
    credentials, integration = BearerToken(lambda: next(fetched)), make_integration()
    provider.tokens = {"old"}
    assert call(integration, "POST", credentials=credentials).status_code == 200
    provider.tokens = {"new"}
    assert call(integration, "POST", credentials=credentials).status_code == 200
    provider.tokens = set()
    assert call(integration, "POST", credentials=credentials).status_code == 401
    assert [request.headers["authorization"] for request in provider.seen] == [
        "Bearer old",
        "Bearer old",
        "Bearer new",
        "Bearer new",
        "Bearer newer",
    ]


def test_many_calls_refused_at_once_fetch_one_new_token(make_integration: Obeying, provider: Provider) -> None:
    fetched: list[str] = []
    credentials = BearerToken(lambda: fetched.append("") or f"token-{len(fetched)}")  # type: ignore[func-returns-value]
    provider.tokens = {"token-2"}
    with make_integration().http("payments-api", credentials=credentials) as client:
        threads = [threading.Thread(target=client.get, args=("/",)) for _ in range(8)]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
    assert len(fetched) == 2


def test_async_fetch_works_with_the_async_client(make_integration: Obeying, provider: Provider) -> None:
    async def fetch() -> str:
        return "fresh"

    provider.tokens = {"fresh"}

    async def send() -> httpx.Response:
        async with make_integration().async_http("payments-api", credentials=BearerToken(fetch)) as client:
            return await client.get("/")

    assert asyncio.run(send()).status_code == 200


@pytest.mark.long("sdks")
def test_breaker_is_shared_by_sync_and_async_clients(make_integration: Obeying, provider: Provider, call: Call) -> None:
    integration = make_integration(circuit_breaker={"minimum_calls": 4, "open_seconds": 1}, retry={"max_retries": 0})
    provider.default_reply = Reply(500)
    for _ in range(4):
        call(integration, "GET")
    for caller in (call, lambda i, m: i.http("payments-api").request(m, "/")):
        with pytest.raises(CircuitOpen, match="a trial follows in"):
            caller(integration, "GET")
    assert len(provider.seen) == 4
    provider.default_reply = Reply(200)
    time.sleep(1.02)
    assert call(integration, "GET").status_code == 200
    assert (
        integration.outlet("payments-api").line.breaker(integration.settings.contracts["payments-api"])[0] == "closed"
    )


def test_policy_errors_are_httpx_errors(call: Call, make_integration: Obeying) -> None:
    integration = make_integration(rate_limit={"burst_per_second": 1})
    call(integration, "GET")
    with pytest.raises(LimitReached) as caught:
        call(integration, "GET")
    assert isinstance(caught.value, PolicyError) and isinstance(caught.value, httpx.TransportError)
    assert caught.value.request.method == "GET"


@pytest.mark.long("sdks")
def test_cancelled_call_returns_its_trial_permit(make_integration: Obeying, provider: Provider) -> None:
    integration = make_integration(circuit_breaker={"minimum_calls": 1, "open_seconds": 1}, retry={"max_retries": 0})
    provider.will(500, Reply(after_s=0.3))

    async def cancel_trial() -> None:
        async with integration.async_http("payments-api") as client:
            await client.get("/")
            await asyncio.sleep(1.02)
            with pytest.raises(TimeoutError):
                await asyncio.wait_for(client.get("/"), 0.05)
            assert (await client.get("/")).status_code == 200

    asyncio.run(cancel_trial())


@pytest.mark.parametrize(
    ("status", "level"),
    [(400, "ERROR"), (403, "CRITICAL"), (404, "WARNING"), (409, "INFO"), (422, "ERROR")],
)
def test_error_table_action_is_logged_and_in_the_verdict(
    call: Call, make_integration: Obeying, provider: Provider, caplog: pytest.LogCaptureFixture, status: int, level: str
) -> None:
    provider.will(status)
    with caplog.at_level(logging.INFO, "integration_registry"):
        response = call(make_integration(), "POST")
    assert response.status_code == status and len(provider.seen) == 1
    assert response.extensions[VERDICT].action is not None
    assert [record.levelname for record in caplog.records if "answered" in record.message] == [level]


def test_callers_shorter_timeout_applies(call: Call, make_integration: Obeying, provider: Provider) -> None:
    provider.default_reply = Reply(after_s=1)
    with pytest.raises(httpx.ReadTimeout):
        call(make_integration(retry={"max_retries": 0}), "GET", timeout=httpx.Timeout(5, read=0.1))


def test_existing_clients_follow_a_new_address(
    make_integration: Obeying, provider: Provider, registry: Registry
) -> None:
    integration = make_integration(endpoint="http://127.0.0.1:1/gone")
    with integration.http("payments-api") as client:
        with pytest.raises(httpx.ConnectError):
            client.get("x")
        registry.publish(2, endpoint=f"{provider.url}/v2")
        wait_until(lambda: integration.settings.release == 2)
        client.get("x")
    assert provider.seen[0].path == "/v2/x"


def test_a_relative_path_needs_an_address(make_integration: Obeying) -> None:
    integration = make_integration(endpoint=None)
    for contract in ("refunds", "payments-api"):
        with integration.http(contract) as client, pytest.raises(httpx.UnsupportedProtocol):
            client.get("/")


def test_base_url_takes_precedence_over_the_settings(make_integration: Obeying, provider: Provider) -> None:
    with make_integration(endpoint=None).http("payments-api", base_url=f"{provider.url}/here") as client:
        assert client.get("x").status_code == 200
    assert provider.seen[0].path == "/here/x"


def test_compressed_bodies_and_uploads_in_pieces_work(
    call: Call, make_integration: Obeying, provider: Provider
) -> None:
    import gzip

    provider.will(500, Reply(headers={"Content-Encoding": "gzip"}, body=gzip.compress(b"hello")))
    assert call(make_integration(), "POST", content=b"some bytes").text == "hello"
    assert [request.body for request in provider.seen] == [b"some bytes"] * 2


def test_a_connection_that_opens_while_its_client_closes_is_closed(
    provider: Provider, monkeypatch: pytest.MonkeyPatch
) -> None:
    opened: list[httpcore.NetworkStream] = []
    is_closed = threading.Event()

    class Slow(httpcore.SyncBackend):
        def connect_tcp(self, *args: Any, **options: Any) -> httpcore.NetworkStream:
            opened.append(super().connect_tcp(*args, **options))
            assert is_closed.wait(10)
            return opened[0]

    monkeypatch.setattr(httpcore, "SyncBackend", Slow)
    client = httpx.Client(transport=DeadlineTransport())
    with ThreadPoolExecutor(1) as threads:
        request = threads.submit(client.get, provider.url)
        wait_until(lambda: opened)
        client.close()
        is_closed.set()
        with pytest.raises(httpx.ConnectError):
            request.result()
    assert opened[0].get_extra_info("socket").fileno() == -1
    assert not provider.seen
