"""How the mode is chosen, and that each signed setting changes only its own behaviour."""

import asyncio
import threading
import warnings
from concurrent.futures import ThreadPoolExecutor

import aiohttp
import grpc
import httpx
import pytest
import requests
from conftest import list_sdk_logs
from integration_registry import VERDICT, BearerToken, OfflineRegistry, PolicyError, Registry, for_aiohttp, for_grpc
from integration_registry.for_requests import LiveSession
from sdk_contract.provider import Provider, Reply
from sdk_contract.registry import INTEGRATION

LIMIT_MS, SLOW_S = 1_000, 2.0
RETRY = {"max_retries": 1, "delays_ms": [0], "retry_on_statuses": [503]}


def open_integration(mode="signed", tracing=None, **contract):
    settings = {"contracts": {"api": contract}, "tracing": tracing}
    return OfflineRegistry({"orders": settings}, mode=mode).integration("orders")


@pytest.mark.parametrize(
    ("option", "variable", "mode"),
    [
        (None, " ", "signed"),
        (None, " Signed ", "signed"),
        ("OFF ", "signed", "off"),
        ("signed", "OFF", "off"),
        ("observe", "off", "off"),
    ],
)
def test_the_option_wins_unless_the_variable_says_off(monkeypatch, option, variable, mode):
    monkeypatch.setenv("REGISTRY_MODE", variable)
    assert OfflineRegistry({}, mode=option).mode == mode


def test_an_unknown_variable_warns_once_and_means_signed(monkeypatch, caplog):
    monkeypatch.setenv("REGISTRY_MODE", "observe")
    assert [OfflineRegistry({}, mode=option).mode for option in (None, "signed")] == ["signed", "signed"]
    [warning] = list_sdk_logs(caplog)
    assert "REGISTRY_MODE=observe" in warning.getMessage()


def test_off_needs_no_url_reads_no_file_and_starts_no_thread(tmp_path):
    threads = set(threading.enumerate())
    with warnings.catch_warnings(action="error"):
        registry = Registry(token=tmp_path / "absent", verify=tmp_path / "absent", mode="off")
    with registry:
        assert registry.integration("orders").problem == "the mode is off"
        assert set(threading.enumerate()) <= threads


def test_off_keeps_credentials_and_the_verdict(provider):
    provider.tokens = {"new"}
    integration = open_integration("off")
    with integration.http("api", credentials=BearerToken(iter(["old", "new"]).__next__)) as client:
        assert client.get(provider.url).status_code == 200
    with integration.http("api") as client:
        assert client.get(provider.url).extensions[VERDICT].attempts == 1


def test_signed_waits_only_for_the_first_answer(registry, connect):
    registry.statuses.extend([503] * 3)
    registry.publish(1)
    assert connect().integration(INTEGRATION, wait_s=60).held is None


def test_an_unknown_contract_passes_and_is_logged_once(provider, caplog):
    with open_integration(tracing={"headers": ["traceparent"]}).http("typo") as client:
        assert [client.get(provider.url).status_code for _ in range(2)] == [200, 200]
    assert "traceparent" not in provider.seen[0].headers
    [warning] = list_sdk_logs(caplog)
    assert "no contract 'typo'" in warning.getMessage()


@pytest.mark.parametrize(
    ("timeouts", "options", "connect_s", "read_s"),
    [
        ({}, {}, 5, 5),
        ({}, {"timeout": None}, None, None),
        ({"total_ms": 60_000}, {}, 5, 5),
        ({"connect_ms": 200}, {"timeout": 90}, 0.2, 90),
        ({"read_ms": 8_000}, {}, 5, 8),
        ({"read_ms": 8_000}, {"timeout": 5.0}, 5, 5),
    ],
)
def test_only_a_signed_timeout_replaces_the_default_of_httpx(timeouts, options, connect_s, read_s):
    echo = httpx.MockTransport(lambda request: httpx.Response(200, json=request.extensions["timeout"]))
    with open_integration(timeouts=timeouts).http("api", transport=echo, **options) as client:
        used = client.get("http://a.invalid").json()
    assert (used["connect"], used["read"]) == (connect_s, read_s)


def send_with_httpx(integration, url, timeout_s):
    options = {"base_url": url, "timeout": timeout_s}
    with integration.http("api", **options) if integration else httpx.Client(**options) as client:
        return client.put("/a", content=b"a").status_code


def send_with_async_httpx(integration, url, timeout_s):
    async def send():
        options = {"base_url": url, "timeout": timeout_s}
        async with integration.async_http("api", **options) if integration else httpx.AsyncClient(**options) as client:
            return (await client.put("/a", content=b"a")).status_code

    return asyncio.run(send())


def send_with_requests(integration, url, timeout_s):
    with LiveSession(integration, "api") if integration else requests.Session() as session:
        return session.put(f"{url}/a", data=b"a", timeout=timeout_s).status_code


def send_with_aiohttp(integration, url, timeout_s):
    async def send():
        session = for_aiohttp.open_session(integration, "api") if integration else aiohttp.ClientSession()
        async with session, session.put(f"{url}/a", data=b"a", timeout=aiohttp.ClientTimeout(timeout_s)) as response:
            await response.read()
            return response.status

    return asyncio.run(send())


SENDERS = [send_with_httpx, send_with_async_httpx, send_with_requests, send_with_aiohttp]
REPLIES = {
    "busy": Reply(503),
    "slow": Reply(after_s=SLOW_S),
    "dripping": Reply(body=b"abcd", drip_s=SLOW_S / 4),
    "moved": Reply(307, {"Location": "/b"}),
}
ONE_SETTING = {
    "nothing": ({}, {}),
    "an endpoint": ({"endpoint": "http://a.invalid"}, {}),
    "connect": ({"timeouts": {"connect_ms": LIMIT_MS}}, {}),
    "read": ({"timeouts": {"read_ms": LIMIT_MS}}, {"slow": "timeout"}),
    "total": ({"timeouts": {"total_ms": LIMIT_MS}}, {"slow": "timeout", "dripping": "timeout"}),
    "retries": ({"retry": RETRY}, {"busy": 200}),
    "a key": ({"idempotency_header": "Idempotency-Key"}, {"idempotency-key": "sent"}),
    "tracing": ({"tracing": {"headers": ["X-Request-ID"]}}, {"x-request-id": "sent"}),
    "a breaker": ({"circuit_breaker": {"consecutive_failures": 1}}, {"after a failure": "rejected"}),
    "a limit": ({"rate_limit": {"daily_quota": 2}}, {"a third call": "rejected"}),
}
"""Each setting, and all that it changes."""


def try_call(send, integration, provider, timeout_s=None):
    try:
        return send(integration, provider.url, timeout_s)
    except TimeoutError, requests.Timeout, httpx.TimeoutException:
        return "timeout"
    except PolicyError:
        return "rejected"


def observe(send, setting):
    """Return what callers and providers see. Without a setting, the client is the plain one."""

    def play(name, *replies):
        integration = None if setting is None else open_integration(**setting)
        with Provider() as provider:
            provider.will(*replies)
            outcomes = [try_call(send, integration, provider) for _ in replies]
            return {name: outcomes[-1]} | dict.fromkeys(provider.seen[0].headers, "sent")

    behaviour = play("after a failure", 500, 200) | play("a third call", 200, 200, 200)
    with ThreadPoolExecutor() as pool:
        for observation in pool.map(play, REPLIES, REPLIES.values()):
            behaviour |= observation
    return behaviour


@pytest.mark.long("sdks")
@pytest.mark.parametrize("send", SENDERS)
def test_one_signed_setting_changes_only_its_own_behaviour(send):
    plain = observe(send, None)
    for name, (setting, changes) in ONE_SETTING.items():
        assert observe(send, setting) == plain | changes, name


@pytest.mark.long("sdks")
def test_an_answer_may_take_longer_than_the_default_of_httpx(provider):
    provider.default_reply = Reply(after_s=5.5)
    integration = open_integration(timeouts={"total_ms": 60_000})
    with ThreadPoolExecutor() as pool:
        assert list(pool.map(lambda send: try_call(send, integration, provider), SENDERS)) == [200] * 4


@pytest.mark.long("sdks")
@pytest.mark.parametrize("send", SENDERS)
def test_the_clients_own_timeout_is_a_failure_while_none_is_signed(provider, send):
    provider.default_reply = Reply(after_s=5)
    integration = open_integration(circuit_breaker={"consecutive_failures": 1})
    assert [try_call(send, integration, provider, 0.5) for _ in range(2)] == ["timeout", "rejected"]
    counters = integration.report()["counters"]["api"]
    assert (counters["calls"], counters["failures"], sum(counters["latency"]["buckets"])) == (1, 1, 1)


def test_signed_retries_send_a_generator_again(provider):
    integration = open_integration(retry=RETRY)
    provider.will(503, 200, 503, 200)
    with integration.http("api") as client, LiveSession(integration, "api") as session:
        client.put(provider.url, content=iter([b"a", b"b"]))
        session.put(provider.url, data=iter([b"a", b"b"]))
    assert [request.body for request in provider.seen] == [b"ab"] * 4


def test_signed_retries_replace_the_second_try_of_aiohttp(provider):
    async def call():
        integration = open_integration(retry=RETRY | {"retry_on_network_errors": True})
        async with for_aiohttp.open_session(integration, "api") as session:
            await (await session.get(provider.url)).read()
            provider.default_reply = Reply(cut=True)
            with pytest.raises(aiohttp.ClientConnectionError):
                await session.get(provider.url, middlewares=())

    asyncio.run(call())
    assert len(provider.seen) == 1 + 2


@pytest.mark.parametrize("is_async", [False, True])
@pytest.mark.parametrize(
    ("setting", "attempts"),
    [
        ({}, [set()]),
        ({"timeouts": {"connect_ms": 1_000}}, [set()]),
        ({"timeouts": {"read_ms": 9_000}}, [{"deadline"}]),
        ({"timeouts": {"total_ms": 9_000}}, [{"deadline"}]),
        ({"idempotent": True, "retry": RETRY}, [set(), set()]),
        ({"idempotency_header": "Key"}, [{"key"}]),
        ({"tracing": {"headers": ["traceparent"]}}, [{"traceparent"}]),
        ({"circuit_breaker": {"forced": "open"}}, []),
    ],
)
def test_one_signed_setting_changes_only_its_part_of_a_grpc_call(setting, attempts, is_async):
    received = []

    def answer(request, context):
        additions = {pair.key for pair in context.invocation_metadata()} - {"user-agent"}
        if context.time_remaining() < 1e9:
            additions.add("deadline")
        received.append(additions)
        context.abort(grpc.StatusCode.UNAVAILABLE, "busy")

    async def call():
        integration = open_integration(**setting)
        if is_async:
            interceptors = for_grpc.async_interceptors(integration, "api")
            async with grpc.aio.insecure_channel(address, interceptors=interceptors) as channel:
                return await channel.unary_unary("/a.B/Read")(b"")
        with for_grpc.intercept(grpc.insecure_channel(address), integration, "api") as channel:
            return channel.unary_unary("/a.B/Read")(b"")

    handler = grpc.method_handlers_generic_handler("a.B", {"Read": grpc.unary_unary_rpc_method_handler(answer)})
    server = grpc.server(ThreadPoolExecutor(1), [handler])
    address = f"127.0.0.1:{server.add_insecure_port('127.0.0.1:0')}"
    server.start()
    with pytest.raises(grpc.RpcError):
        asyncio.run(call())
    server.stop(0).wait()
    assert received == attempts


def test_requests_says_whose_timeout_ended_a_call(provider):
    provider.will(Reply(after_s=SLOW_S))
    with pytest.raises(requests.ReadTimeout, match="A timeout from the integration registry ended it after"):
        send_with_requests(open_integration(timeouts={"read_ms": 300}), provider.url, None)
