"""Compares reports with what the callers of each real client saw."""

import asyncio
import time
from contextlib import asynccontextmanager, suppress

import aiohttp
import httpx
import pytest
import requests
from conftest import list_sdk_logs, wait_until
from integration_registry.for_aiohttp import open_session
from integration_registry.for_requests import LiveSession
from sdk_contract.provider import Reply
from sdk_contract.registry import INTEGRATION

CONTRACT = "payments-api"
SLOW = Reply(body=b"abc", drip_s=0.04)
ENDLESS = Reply(body=b"a" * 500, drip_s=0.02)
ERRORS = (httpx.TransportError, requests.RequestException, aiohttp.ClientError, TimeoutError)


async def iterate(parts):
    for part in parts:
        yield part


@asynccontextmanager
async def open_httpx(integration, url, timeout_s):
    with (
        integration.http(CONTRACT, timeout=timeout_s, follow_redirects=True) as client,
        client.stream("GET", url) as response,
    ):
        yield iterate(response.iter_bytes())


@asynccontextmanager
async def open_async_httpx(integration, url, timeout_s):
    async with (
        integration.async_http(CONTRACT, timeout=timeout_s, follow_redirects=True) as client,
        client.stream("GET", url) as response,
    ):
        yield response.aiter_bytes()


@asynccontextmanager
async def open_requests(integration, url, timeout_s):
    with LiveSession(integration, CONTRACT) as session, session.get(url, stream=True, timeout=timeout_s) as response:
        yield iterate(response.iter_content(1))


@asynccontextmanager
async def open_aiohttp(integration, url, timeout_s):
    timeout = aiohttp.ClientTimeout(sock_read=timeout_s)
    async with open_session(integration, CONTRACT, timeout=timeout) as session, session.get(url) as response:
        yield response.content.iter_any()


async def read_all(parts):
    async for _ in parts:
        pass


@pytest.fixture
def sign(registry, connect):
    def start(**contract):
        registry.publish(1, contract=contract)
        sdk = connect(mode="signed")
        integration = sdk.integration(INTEGRATION, wait_s=30)
        wait_until(lambda: registry.reports)
        return integration

    return start


@pytest.fixture(params=[open_httpx, open_async_httpx, open_requests, open_aiohttp])
def fetch(request, provider):
    async def time_call(integration, use=read_all, timeout_s=20):
        """Return the milliseconds that the caller saw, or None for an error."""
        started_at = time.monotonic()
        with suppress(*ERRORS):
            async with request.param(integration, provider.url, timeout_s) as parts:
                await use(parts)
            return 1_000 * (time.monotonic() - started_at) + 1
        return None

    return lambda *arguments, **options: asyncio.run(time_call(*arguments, **options))


def read_report(integration):
    counters = integration.registry.report_document()["integrations"][INTEGRATION]["counters"][CONTRACT]
    whole = counters["whole_calls"]
    return whole | counters | {"ended": (sum(whole["successes"]), sum(whole["failures"]))}


def check_report(integration, **expected):
    report = read_report(integration)
    assert {name: report[name] for name in expected} == expected
    return report


def test_a_rescued_call_lasts_to_its_last_byte(sign, provider, fetch):
    integration = sign(retry={"max_retries": 1, "delays_ms": [0], "retry_on_statuses": [503]})
    provider.will(Reply(503, after_s=0.03), SLOW)
    seen_ms = fetch(integration)
    report = check_report(integration, calls=1, ended=(1, 0), rescued=1, own_timeouts=0, own_timeout_ms=20_000)
    assert 150 <= report["slowest_success_ms"] <= seen_ms


def test_a_call_lasts_through_its_redirects(sign, provider, fetch):
    integration = sign()
    provider.will(Reply(302, {"Location": "/b"}, after_s=0.05), Reply(after_s=0.05))
    assert fetch(integration) >= read_report(integration)["slowest_success_ms"] >= 100


@pytest.mark.parametrize("pause_s", [0, 0.35])
def test_a_body_that_the_total_cuts_has_failed(sign, provider, fetch, pause_s):
    async def read_later(parts):
        await asyncio.sleep(pause_s)
        await read_all(parts)

    integration = sign(timeouts={"total_ms": 300})
    provider.will(ENDLESS)
    assert fetch(integration, read_later) is None
    check_report(integration, calls=1, failures=1, timeouts=1, ended=(0, 1), own_timeouts=0, slowest_success_ms=0)


@pytest.mark.parametrize("status", [200, 500])
def test_a_broken_body_fails_once(sign, provider, fetch, status):
    integration = sign()
    provider.will(Reply(status, truncate=True))
    assert fetch(integration) is None
    check_report(integration, calls=1, failures=1, timeouts=0, ended=(0, 1))


def test_an_open_stream_counts_at_once_and_succeeds_when_it_is_closed(sign, provider, fetch):
    async def read_some(parts):
        for _ in range(3):
            await anext(parts)
            assert check_report(integration, calls=1, ended=(0, 0))["longest_open_ms"] >= 20

    integration = sign()
    provider.will(ENDLESS)
    seen_ms = fetch(integration, read_some)
    report = check_report(integration, calls=1, failures=0, ended=(1, 0), longest_open_ms=0)
    assert 60 <= report["slowest_success_ms"] <= seen_ms


@pytest.mark.parametrize("is_reported_while_open", [False, True])
def test_an_unread_body_lasts_until_its_headers(sign, provider, fetch, is_reported_while_open):
    async def ignore(_):
        await asyncio.sleep(0.05)
        if is_reported_while_open:
            check_report(integration, calls=1, longest_open_ms=0)
            check_report(integration, ended=(1, 0))

    integration = sign()
    provider.will(ENDLESS)
    seen_ms = fetch(integration, ignore)
    assert check_report(integration, failures=0, ended=(1, 0))["slowest_success_ms"] <= seen_ms - 50


@pytest.mark.long("sdks")
@pytest.mark.parametrize("fetch", [open_aiohttp], indirect=True)
def test_the_timer_of_the_total_fails_no_unread_body(sign, provider, fetch):
    integration = sign(timeouts={"total_ms": 1_000})
    provider.will(ENDLESS)
    assert fetch(integration, lambda _: asyncio.sleep(1.05))
    check_report(integration, failures=0, ended=(1, 0))


@pytest.mark.parametrize("reply", [Reply(after_s=2), Reply(body=b"a", drip_s=2)], ids=["headers", "body"])
def test_the_own_timeout_that_ended_a_call_is_named(sign, provider, fetch, reply):
    integration = sign(timeouts={"total_ms": 30_000})
    provider.will(reply)
    assert fetch(integration, timeout_s=0.1) is None
    assert fetch(integration)
    check_report(integration, calls=2, failures=1, ended=(1, 1), own_timeouts=1, own_timeout_ms=100)


@pytest.mark.long("sdks")
@pytest.mark.parametrize(("last_reply", "failures"), [(Reply(after_s=3), 1), (Reply(), 0)], ids=["total", "rescued"])
def test_an_own_timeout_of_an_earlier_attempt_counts_if_the_call_fails(sign, provider, fetch, last_reply, failures):
    retry = {"max_retries": 1, "delays_ms": [0], "retry_on_network_errors": True}
    integration = sign(timeouts={"total_ms": 1_600}, retry=retry)
    provider.will(Reply(after_s=3), last_reply)
    fetch(integration, timeout_s=1)
    check_report(integration, retries=1, failures=failures, own_timeouts=failures, own_timeout_ms=1_000)


@pytest.mark.parametrize("open_body", [open_async_httpx, open_aiohttp])
def test_a_cancelled_call_is_counted_apart(sign, provider, open_body):
    async def cancel():
        task = asyncio.create_task(open_body(integration, provider.url, 20).__aenter__())
        await asyncio.to_thread(wait_until, lambda: provider.seen)
        task.cancel()
        await asyncio.wait([task])

    integration = sign()
    provider.will(Reply(after_s=3))
    asyncio.run(cancel())
    check_report(integration, calls=0, cancelled=1, ended=(0, 0), own_timeouts=0)


def test_calls_before_the_first_signature_stay_apart(registry, provider, connect, fetch):
    with connect(mode="signed") as sdk:
        integration = sdk.integration(INTEGRATION, wait_s=30)
        provider.will(500)
        assert fetch(integration) and fetch(integration)
        wait_until(lambda: any("unserved" in report for report in registry.reports))
        assert registry.reports[-1]["integrations"] == {}
        registry.publish(1)
        wait_until(lambda: integration.held)
        assert fetch(integration)
    check_report(integration, calls=1, attempts=1, failures=0, ended=(1, 0))
    unserved = registry.reports[-1]["unserved"][INTEGRATION][CONTRACT]
    assert (unserved["calls"], unserved["attempts"], sum(unserved["whole_calls"]["failures"])) == (2, 2, 1)


def test_a_short_job_reports_a_limited_number_of_names(registry, connect, caplog, monkeypatch):
    monkeypatch.setattr("integration_registry.registry.GATHER_S", 60)
    registry.report_answer["warnings"] = ["Too many durations."]
    names = ["a" * 101, *map(str, range(51))]
    with connect(mode="signed") as sdk:
        integration = sdk.integration("draft", wait_s=30)
        for name in names:
            with integration.http(name, transport=httpx.MockTransport(lambda _: httpx.Response(200))) as client:
                client.get("http://a.invalid")
    assert list(registry.reports[-1]["unserved"]["draft"]) == names[1:51]
    logged = " ".join(record.getMessage() for record in list_sdk_logs(caplog))
    assert (logged.count("Too many durations."), logged.count("are not reported")) == (1, 1)
