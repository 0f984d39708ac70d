"""requests, aiohttp and gRPC follow the settings, with the real libraries and the examples of the manual."""

import asyncio
import contextlib
import gzip
import os
import socket
import subprocess
import sys
import time

import aiohttp
import grpc
import pytest
import requests
from conftest import wait_until
from integration_registry import BearerToken, CircuitOpen, for_aiohttp, for_grpc, is_outcome_unknown
from integration_registry.for_requests import LiveSession
from readme_examples import EXAMPLES
from sdk_contract.cases.outcomes import GRPC_OUTCOMES, require_counters
from sdk_contract.provider import Provider, Reply
from sdk_contract.registry import TOKEN
from stock_service import Code, Stock

FORCED_OPEN = {"forced": "open"}
SHORT = {"connect_ms": 200, "read_ms": 200, "total_ms": 300}


def find_example(word):
    [example] = [example for example in EXAMPLES if word in example]
    assert len(example.splitlines()) <= 10
    return example


def call_with_requests(integration, method, path, credentials=None, **options):
    with LiveSession(integration, "payments-api", credentials=credentials) as session:
        response = session.request(method, path, **options)
        return response.status_code, response.content


def call_with_aiohttp(integration, method, path, credentials=None, **options):
    async def send():
        session = for_aiohttp.open_session(integration, "payments-api", credentials=credentials)
        async with session, session.request(method, path, **options) as response:
            return response.status, await response.read()

    return asyncio.run(send())


@pytest.fixture(params=[call_with_requests, call_with_aiohttp], ids=["requests", "aiohttp"])
def send(request):
    return request.param


def test_a_call_is_repeated_with_its_body_and_key_and_counted_once(make_integration, provider, send):
    integration = make_integration()
    provider.will(500, Reply(cut=True), Reply(201, {"Content-Encoding": "gzip"}, gzip.compress(b"paid")))
    assert send(integration, "POST", "payments", data=b"12") == (201, b"paid")
    assert [(request.path, request.body) for request in provider.seen] == [("/payments", b"12")] * 3
    assert len({request.headers["idempotency-key"] for request in provider.seen}) == 1
    counters = integration.outlet("payments-api").line.counters()
    assert (counters["calls"], counters["retries"], counters["failures"]) == (1, 2, 0)


def test_whole_urls_are_own_urls_until_a_call_follows_the_settings(make_integration, provider, send):
    integration = make_integration()
    with Provider() as other:
        send(integration, "GET", f"{other.url}/payments?key=1")
    assert integration.report()["own_urls"] == {"payments-api": {"origin": other.url, "differs": True}}
    send(integration, "GET", "payments")
    assert "own_urls" not in integration.report()


def test_the_library_adds_no_retries_and_raises_its_own_error(make_integration, provider, send):
    provider.default_reply = Reply(cut=True)
    with pytest.raises((requests.ConnectionError, aiohttp.ClientConnectionError)):
        send(make_integration(), "GET", "payments")
    assert len(provider.seen) == 3


@pytest.mark.parametrize("reply", [Reply(after_s=1), Reply(drip_s=0.1)], ids=["headers", "body"])
def test_a_slow_response_ends_at_the_total_time(make_integration, provider, send, reply):
    provider.default_reply = reply
    with pytest.raises((requests.Timeout, aiohttp.ServerTimeoutError)):
        send(make_integration(timeouts=SHORT), "GET", "payments")


def test_an_open_breaker_is_an_error_of_both_the_sdk_and_the_library(make_integration, provider, send):
    with pytest.raises(CircuitOpen) as refusal:
        send(make_integration(circuit_breaker=FORCED_OPEN), "GET", "payments")
    assert isinstance(refusal.value, requests.RequestException | aiohttp.ClientError)
    assert provider.seen == []


def test_a_call_without_credentials_has_failed_and_is_no_attempt(make_integration, provider, send):
    def fetch_token():
        raise LookupError("the token endpoint is down")

    integration = make_integration()
    with pytest.raises(LookupError):
        send(integration, "GET", "a", BearerToken(fetch_token))
    counters = integration.report()["counters"]["payments-api"]
    assert [counters[name] for name in ("calls", "failures", "credential_failures", "attempts")] == [1, 1, 1, 0]


def test_a_late_token_is_a_timeout_of_the_library(make_integration, provider, send):
    def fetch_token():
        time.sleep(0.4)
        return "late"

    integration = make_integration(timeouts=SHORT)
    with pytest.raises((requests.ConnectTimeout, aiohttp.ServerTimeoutError)):
        send(integration, "GET", "a", BearerToken(fetch_token))
    assert integration.report()["counters"]["payments-api"]["credential_failures"] == 1
    assert provider.seen == []


def test_an_open_breaker_asks_for_no_credentials(make_integration, send):
    with pytest.raises(CircuitOpen):
        send(make_integration(circuit_breaker=FORCED_OPEN), "GET", "a", BearerToken(list[str]().pop))


def test_a_duplicate_of_an_unanswered_attempt_is_marked(make_integration, provider, caplog):
    async def post_with_aiohttp():
        async with for_aiohttp.open_session(integration, "payments-api") as session, session.post("a") as response:
            return response

    integration = make_integration()
    provider.will(*[Reply(cut=True), 409, 409] * 2)
    with LiveSession(integration, "payments-api") as session, caplog.at_level("INFO", "integration_registry"):
        responses = [session.post("a"), session.post("a")]
        responses += [asyncio.run(post_with_aiohttp()), asyncio.run(post_with_aiohttp())]
    assert [is_outcome_unknown(response) for response in responses] == [True, False] * 2
    assert caplog.text.count("the outcome is unknown") == caplog.text.count("it was done before") == 2


def test_credentials_are_refreshed_and_stay_at_their_origin(make_integration, provider, send):
    provider.tokens = {"new"}
    with Provider() as other:
        provider.will(Reply(307, {"Location": other.url}))
        assert send(make_integration(), "GET", "a", BearerToken(iter(["old", "new"]).__next__))[0] == 200
        assert "authorization" not in other.seen[0].headers


def test_requests_keeps_cookies_streams_and_sends_a_generator_again(make_integration, provider):
    provider.will(500, Reply(headers={"Set-Cookie": "a=b"}, body=b"1\n2"))
    with LiveSession(make_integration(), "payments-api") as session:
        assert list(session.put("a", data=iter([b"x", b"y"]), stream=True).iter_lines()) == [b"1", b"2"]
        session.get("a")
    assert [(request.body, request.headers.get("cookie")) for request in provider.seen[1:]] == [
        (b"xy", None),
        (b"", "a=b"),
    ]


def test_a_mounted_adapter_follows_the_settings_and_its_own_retries_cause_a_warning(make_integration, provider, caplog):
    provider.will(500)
    with LiveSession(make_integration(), "payments-api") as session:
        session.mount("http://", requests.adapters.HTTPAdapter(max_retries=2))
        assert [session.get("a").status_code for _ in range(2)] == [200, 200]
    assert caplog.text.count("retries by itself (its adapter has max_retries)") == 1


def test_the_middlewares_of_a_request_are_no_way_around_the_settings(make_integration, provider):
    with pytest.raises(CircuitOpen):
        call_with_aiohttp(make_integration(circuit_breaker={"forced": "open"}), "GET", "a", middlewares=())
    assert provider.seen == []


def test_an_open_aiohttp_session_follows_a_new_endpoint_and_sends_a_generator_again(make_integration, registry):
    async def generate_body():
        yield b"12"

    async def send_after_release(endpoint):
        async with for_aiohttp.open_session(integration, "payments-api") as session:
            registry.publish(2, endpoint=endpoint)
            wait_until(lambda: integration.settings.release == 2)
            for path in ("a?b=c", "/a?b=c", "/v2/a?b=c"):
                (await session.put(path, data=generate_body())).release()

    integration = make_integration()
    with Provider() as other:
        other.will(500)
        asyncio.run(send_after_release(f"{other.url}/v2"))
        assert [(request.path, request.body) for request in other.seen] == [("/v2/a?b=c", b"12")] * 4


def test_the_example_for_aiohttp_runs(make_integration):
    namespace = {"integration": make_integration()}
    exec(find_example("for_aiohttp"), namespace)
    assert asyncio.run(namespace["read_payment"]()) == {"ok": True}


APPLICATION = """
import os
from integration_registry import Registry

integration = Registry(os.environ["REGISTRY_URL"], os.environ["REGISTRY_TOKEN"]).integration("orders-to-payments")
EXAMPLE

def application(environ, start_response):
    start_response("200 OK", [])
    return [f"{os.getpid()} {payments.get('payments/1').request.url}".encode()]
"""


@pytest.mark.long("sdks")
def test_all_workers_of_gunicorn_obey_a_new_release_within_two_seconds(registry, provider, tmp_path):
    def collect_workers(path):
        """Call until both workers have used the path, and return how long that took."""
        workers = set()

        def call_once():
            worker, url = requests.get(f"http://127.0.0.1:{port}", timeout=30).text.split()
            workers.update([worker] if url == f"{provider.url}/{path}/payments/1" else [])
            return len(workers) == 2

        return wait_until(call_once, 30)

    registry.publish(1, endpoint=f"{provider.url}/v1")
    (tmp_path / "shop.py").write_text(APPLICATION.replace("EXAMPLE", find_example("for_requests")))
    variables = {"REGISTRY_URL": registry.url, "REGISTRY_TOKEN": TOKEN, "PYTHONPATH": os.pathsep.join(sys.path)}
    with socket.create_server(("127.0.0.1", 0)) as listener:
        port, descriptor = listener.getsockname()[1], listener.fileno()
        command = [sys.executable, "-m", "gunicorn", "--preload", "-w2", f"-bfd://{descriptor}", "shop:application"]
        with subprocess.Popen(
            command, cwd=tmp_path, env=variables | {"HOME": tmp_path}, pass_fds=[descriptor]
        ) as server:
            try:
                collect_workers("v1")
                registry.publish(2, endpoint=f"{provider.url}/v2")
                assert collect_workers("v2") < 2
            finally:
                server.terminate()


@pytest.fixture
def stock():
    stock = Stock()
    stock.server.start()
    yield stock
    stock.server.stop(0).wait()


@pytest.fixture(params=["sync", "async"])
def reserve(request, stock):
    def reserve_blocking(integration, kind="unary_unary"):
        namespace = {"integration": integration, "address": stock.address}
        exec(find_example("for_grpc"), namespace)
        with namespace["channel"] as channel:
            reply = getattr(channel, kind)("/stock.Stock/Reserve")(b"", metadata=[("tag-bin", b"\xff")])
            return reply if kind == "unary_unary" else next(reply)

    async def reserve_async(integration, kind):
        interceptors = for_grpc.async_interceptors(integration, "payments-api")
        async with grpc.aio.insecure_channel(stock.address, interceptors=interceptors) as channel:
            call = getattr(channel, kind)("/stock.Stock/Reserve")(b"", metadata=[("tag-bin", b"\xff")])
            return await (call if kind == "unary_unary" else call.read())

    if request.param == "sync":
        return reserve_blocking
    return lambda integration, kind="unary_unary": asyncio.run(reserve_async(integration, kind))


@pytest.mark.parametrize(
    ("first", "warnings"), [(Code.DEADLINE_EXCEEDED, 1), (Code.UNAVAILABLE, 1), (Code.INTERNAL, 0)]
)
def test_grpc_warns_of_a_duplicate_of_an_unanswered_attempt(make_integration, stock, reserve, caplog, first, warnings):
    stock.codes = [first, Code.ABORTED]
    with pytest.raises(grpc.RpcError):
        reserve(make_integration())
    assert caplog.text.count("the outcome is unknown") == warnings


def test_grpc_repeats_a_call_with_the_same_key(make_integration, stock, reserve):
    stock.codes = [Code.UNAVAILABLE, Code.INTERNAL]
    assert reserve(make_integration()) == b"reserved"
    assert len(stock.received) == 3
    assert len({(metadata["idempotency-key"], metadata["tag-bin"]) for metadata in stock.received}) == 1


@pytest.mark.parametrize(
    ("changes", "code", "attempts"),
    [
        ({"errors": [{"status": "INTERNAL", "action": "escalate"}]}, Code.INTERNAL, 1),
        ({"errors": [{"status": "ABORTED", "action": "retry_with_backoff"}]}, Code.ABORTED, 3),
        ({"errors": [{"status": "ABORTED", "action": "retry_with_backoff"}]}, Code.ALREADY_EXISTS, 1),
        ({"idempotent": False}, Code.UNAVAILABLE, 1),
        ({}, Code.DEADLINE_EXCEEDED, 3),
        ({"errors": [{"status": "DEADLINE_EXCEEDED", "action": "escalate"}]}, Code.DEADLINE_EXCEEDED, 1),
    ],
)
def test_grpc_obeys_the_error_table_and_idempotency(make_integration, stock, reserve, changes, code, attempts):
    stock.codes = [code] * 3
    with pytest.raises(grpc.RpcError) as failure:
        reserve(make_integration(**changes))
    assert (failure.value.code(), len(stock.received)) == (code, attempts)


@pytest.mark.parametrize("pushback", ["-1", "60000"])
def test_grpc_makes_no_retry_that_the_server_forbids_or_delays_too_long(make_integration, stock, reserve, pushback):
    stock.codes, stock.trailers = [Code.UNAVAILABLE], [("grpc-retry-pushback-ms", pushback)]
    with pytest.raises(grpc.RpcError):
        reserve(make_integration())
    assert len(stock.received) == 1


def test_grpc_ends_a_slow_call(make_integration, stock, reserve):
    stock.codes = [0.6] * 3
    with pytest.raises(grpc.RpcError) as failure:
        reserve(make_integration(timeouts=SHORT))
    assert failure.value.code() == Code.DEADLINE_EXCEEDED


def test_grpc_lets_streams_pass_an_open_breaker(make_integration, reserve):
    assert reserve(make_integration(circuit_breaker={"forced": "open"}), "unary_stream") == b"reserved"


def test_an_open_grpc_channel_obeys_a_new_release_within_two_seconds(make_integration, registry, stock):
    def is_rejected():
        try:
            return not channel.unary_unary("/stock.Stock/Reserve")(b"")
        except for_grpc.Rejected as rejection:
            return rejection.code() == Code.UNAVAILABLE

    with for_grpc.intercept(grpc.insecure_channel(stock.address), make_integration(), "payments-api") as channel:
        assert not is_rejected()
        registry.publish(2, circuit_breaker=FORCED_OPEN)
        wait_until(is_rejected, 2)


@pytest.mark.parametrize("code", Code, ids=lambda code: code.name)
def test_each_grpc_code_is_counted_by_its_outcome(make_integration, stock, reserve, code):
    integration = make_integration(retry={"max_retries": 0})
    stock.codes = [] if code == Code.OK else [code]
    with contextlib.suppress(grpc.RpcError):
        reserve(integration)
    require_counters(integration.report()["counters"]["payments-api"], [GRPC_OUTCOMES.get(code.name, "neither")])
    assert integration.report()["own_urls"] == {"payments-api": {"origin": None, "differs": False}}


def test_grpc_reports_whole_calls(make_integration, stock, reserve):
    integration = make_integration()
    stock.codes = [Code.UNAVAILABLE, 0.05, 2, 2]
    reserve(integration)
    with for_grpc.intercept(grpc.insecure_channel(stock.address), integration, "payments-api") as channel:
        method = channel.unary_unary("/stock.Stock/Reserve")
        with pytest.raises(grpc.RpcError):
            method(b"", timeout=0.05)
        assert method.future(b"").cancel()
    whole = integration.report()["counters"]["payments-api"]["whole_calls"]
    assert (sum(whole["successes"]), sum(whole["failures"]), whole["rescued"], whole["cancelled"]) == (1, 1, 1, 1)
    assert (whole["own_timeouts"], whole["own_timeout_ms"]) == (1, 50)
    assert whole["slowest_success_ms"] >= 50
