"""The client's queues and the caller's timeouts are no faults of the provider, in any library."""

import asyncio
import pickle
import time
from concurrent.futures import ThreadPoolExecutor

import aiohttp
import grpc
import httpx
import pytest
import requests
from integration_registry import LimitReached, OfflineRegistry, for_aiohttp, for_grpc
from integration_registry.calls import Ticket, Wait
from integration_registry.for_requests import LiveSession
from integration_registry.line import Line
from sample_contracts import build_contract
from sdk_contract.provider import Reply
from stock_service import Stock

TOUCHY = {"consecutive_failures": 1, "open_seconds": 60}
SLOW_CALLS = {"slow_call_threshold_ms": 700, "slow_calls_percent": 1, "minimum_calls": 1}
ONE_CONNECTION = httpx.Limits(max_connections=1)


def open_integration(provider, **contract):
    contract = {"endpoint": provider.url, "circuit_breaker": TOUCHY, **contract}
    return OfflineRegistry({"orders": {"contracts": {"api": contract}}}).integration("orders")


def read_breaker(integration):
    return integration.report()["breakers"]["api"]["state"]


def call_in_threads(call, count):
    with ThreadPoolExecutor(count) as threads:
        return [future.exception() or future.result() for future in [threads.submit(call) for _ in range(count)]]


def call_httpx(integration, count, timeout=None):
    with integration.http("api", limits=ONE_CONNECTION, timeout=timeout) as client:
        return call_in_threads(lambda: client.get("a").status_code, count)


def call_requests(integration, count, timeout=None):
    with LiveSession(integration, "api") as session:
        session.mount("http://", requests.adapters.HTTPAdapter(pool_maxsize=1, pool_block=True))
        return call_in_threads(lambda: session.get("a", timeout=timeout).status_code, count)


def call_httpx_async(integration, count, timeout=None):
    async def call(client):
        return (await client.get("a")).status_code

    async def call_together():
        async with integration.async_http("api", limits=ONE_CONNECTION, timeout=timeout) as client:
            return await asyncio.gather(*(call(client) for _ in range(count)), return_exceptions=True)

    return asyncio.run(call_together())


def call_aiohttp(integration, count, timeout=None):
    async def call(session):
        async with session.get("a", timeout=aiohttp.ClientTimeout(sock_read=timeout)) as response:
            await response.read()
            return response.status

    async def call_together():
        async with for_aiohttp.open_session(integration, "api", connector=aiohttp.TCPConnector(limit=1)) as session:
            return await asyncio.gather(*(call(session) for _ in range(count)), return_exceptions=True)

    return asyncio.run(call_together())


TIMEOUTS = {
    call_httpx: httpx.TimeoutException,
    call_httpx_async: httpx.TimeoutException,
    call_requests: requests.Timeout,
    call_aiohttp: aiohttp.ServerTimeoutError,
}
with_each_library = pytest.mark.parametrize("call_together", TIMEOUTS)


@pytest.mark.long("sdks")
@with_each_library
def test_the_wait_for_a_connection_counts_only_against_the_total_time(provider, call_together):
    provider.default_reply = Reply(after_s=0.1)
    limits = {"timeouts": {"read_ms": 700}, "retry": {"attempt_timeout_ms": 700}}
    integration = open_integration(provider, circuit_breaker=TOUCHY | SLOW_CALLS, **limits)
    assert call_together(integration, 9) == [200] * 9
    assert read_breaker(integration) == "closed"


@pytest.mark.long("sdks")
@with_each_library
def test_calls_whose_time_ends_in_the_queue_open_no_breaker(provider, call_together):
    provider.default_reply = Reply(after_s=0.1)
    integration = open_integration(provider, timeouts={"total_ms": 1_050})
    failures = [outcome for outcome in call_together(integration, 16) if outcome != 200]
    assert failures and all(isinstance(failure, TIMEOUTS[call_together]) for failure in failures)
    assert read_breaker(integration) == "closed"


def test_a_call_that_gets_no_connection_says_that_it_was_not_sent(provider):
    async def call_beside_open_responses():
        async with (
            integration.async_http("api", limits=ONE_CONNECTION) as client,
            client.stream("GET", "a"),
            aiohttp.ClientSession(connector=aiohttp.TCPConnector(limit=1)) as plain,
            plain.get(provider.url),
            for_aiohttp.open_session(integration, "api", connector=plain.connector, connector_owner=False) as session,
        ):
            return await asyncio.gather(client.get("a"), session.get("a"), return_exceptions=True)

    provider.default_reply = Reply(drip_s=0.5)
    integration = open_integration(provider, timeouts={"total_ms": 500})
    failures = asyncio.run(call_beside_open_responses())
    assert [type(failure) for failure in failures] == [httpx.PoolTimeout, aiohttp.ConnectionTimeoutError]
    assert all("the request was not sent" in str(failure) for failure in failures)
    counters = integration.outlet("api").line.counters()
    assert (len(provider.seen), counters["rejected"], counters["failures"], counters["failed_attempts"]) == (2, 2, 0, 0)


@with_each_library
@pytest.mark.parametrize(("read_ms", "caller_s", "state"), [(5_000, 0.1, "closed"), (100, 5, "open")])
def test_only_a_timeout_of_the_settings_opens_the_breaker(provider, call_together, read_ms, caller_s, state):
    provider.default_reply = Reply(after_s=1)
    integration = open_integration(provider, timeouts={"read_ms": read_ms})
    [failure] = call_together(integration, 1, caller_s)
    assert isinstance(failure, TIMEOUTS[call_together])
    assert read_breaker(integration) == state


@with_each_library
def test_a_call_that_cannot_wait_for_a_limit_raises_an_error_of_its_library(provider, call_together):
    integration = open_integration(
        provider,
        rate_limit={"requests_per_minute": 1, "requests_per_minute_action": "wait"},
        timeouts={"total_ms": 9_000},
    )
    [failure] = [outcome for outcome in call_together(integration, 2) if outcome != 200]
    assert all(isinstance(failure, kind) for kind in (TIMEOUTS[call_together], LimitReached, TimeoutError))
    assert str(pickle.loads(pickle.dumps(failure))).endswith("no room within the total time; the request was not sent")


def test_room_goes_to_the_call_that_has_waited_longest():
    now = 0.0
    line = Line("payments-api", lambda: now)
    contract = build_contract(rate_limit={"burst_per_second": 1, "burst_action": "wait"})
    sent, cancelled, waiting, late = (Ticket(60) for _ in range(4))

    def must_wait(ticket):
        return isinstance(line.enter(contract, ticket, is_first=True), Wait)

    assert [must_wait(ticket) for ticket in (sent, cancelled, waiting)] == [False, True, True]
    assert waiting.turn is not None
    now = 2.0
    assert must_wait(late) and not waiting.turn.done()
    line.give_up(cancelled)
    assert waiting.turn.done() and must_wait(late) and not must_wait(waiting)


@pytest.fixture
def stock():
    stock = Stock()
    stock.server.start()
    yield stock
    stock.server.stop(0).wait()


@pytest.mark.parametrize(("read_ms", "caller_s", "state"), [(5_000, 0.001, "closed"), (100, 5, "open")])
def test_only_a_grpc_deadline_of_the_settings_opens_the_breaker(provider, stock, read_ms, caller_s, state):
    stock.codes, integration = [0.3], open_integration(provider, timeouts={"read_ms": read_ms})
    with for_grpc.intercept(grpc.insecure_channel(stock.address), integration, "api") as channel:
        future = channel.unary_unary("/stock.Stock/Reserve").future(b"", timeout=caller_s)
        assert future.code() == grpc.StatusCode.DEADLINE_EXCEEDED
    assert read_breaker(integration) == state


def test_a_grpc_future_is_repeated_and_frees_its_place_when_cancelled(provider, stock):
    retry = {"max_retries": 1, "retry_on_statuses": [503], "delays_ms": [10]}
    limit = {"max_concurrent_calls": 1}
    integration = open_integration(provider, circuit_breaker=None, idempotent=True, retry=retry, rate_limit=limit)
    stock.codes = [grpc.StatusCode.UNAVAILABLE, 0, 0.3]
    with for_grpc.intercept(grpc.insecure_channel(stock.address), integration, "api") as channel:
        method = channel.unary_unary("/stock.Stock/Reserve")
        assert method.future(b"").result() == b"reserved"
        slow_future = method.future(b"")
        assert method.future(b"").code() == grpc.StatusCode.RESOURCE_EXHAUSTED
        time.sleep(0.05)
        assert slow_future.cancel() and method(b"") == b"reserved"


def test_a_rejected_grpc_call_has_the_error_of_grpc_aio(provider, stock):
    async def call():
        interceptors = for_grpc.async_interceptors(integration, "api")
        async with grpc.aio.insecure_channel(stock.address, interceptors=interceptors) as channel:
            pending = channel.unary_unary("/stock.Stock/Reserve")(b"")
            with pytest.raises(grpc.aio.AioRpcError, match="the request was not sent"):
                await pending
            return await pending.code()

    integration = open_integration(provider, circuit_breaker={"forced": "open"})
    assert asyncio.run(call()) == grpc.StatusCode.UNAVAILABLE


@with_each_library
def test_a_timeout_of_the_caller_near_the_signed_one_opens_the_breaker(provider, call_together):
    provider.default_reply = Reply(after_s=1)
    integration = open_integration(provider, timeouts={"read_ms": 300})
    call_together(integration, 1, 0.27)
    assert read_breaker(integration) == "open"
