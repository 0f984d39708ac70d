"""Envoy, nginx and HAProxy behave as their generated files say, with providers on this machine."""

import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import AbstractContextManager
from pathlib import Path
from typing import Any

import grpc
import pytest

from registry.live.document import compile_settings
from registry.record import documents
from tests.registry.rules.sample import spoiled

from . import flaky, proxies
from .certificates import Authority
from .test_dialects import of_retry, said, written

PROXIES = {"envoy": proxies.envoy, "nginx": proxies.nginx, "haproxy": proxies.haproxy}
Start = Callable[..., AbstractContextManager[proxies.Proxy]]


def at(url: str, changes: dict[str, Any] | None = None) -> dict[str, Any]:
    """Return the sample's settings with this URL as the provider."""
    return {"contracts.0.base_urls": [{"environment": "production", "url": url}], **(changes or {})}


@pytest.mark.parametrize("name", PROXIES)
@pytest.mark.parametrize(
    ("host", "named", "is_trusted", "is_taken"),
    [
        ("localhost", "localhost", True, True),
        ("localhost", "localhost", False, False),
        ("localhost", "somebody-else.example", True, False),
    ],
    ids=["the right one", "unknown authority", "other name"],
)
def test_only_the_providers_own_certificate_is_taken(
    name: str, host: str, named: str, is_trusted: bool, is_taken: bool, tmp_path: Path
) -> None:
    known, unknown = Authority(tmp_path), Authority(tmp_path, "unknown")
    context = (known if is_trusted else unknown).server(named)
    with flaky.http(tls=context) as provider:
        text = said(name, at(f"https://{host}:{provider.port}/v1")).text
        with PROXIES[name](text, tmp_path, trusted=known.file) as proxy:
            answer = proxy.ask()
    assert (answer.status == 200) is is_taken, answer
    assert bool(provider.asked_at) is is_taken


@pytest.mark.parametrize(("name", "is_taken"), [("envoy", True), ("nginx", False)])
def test_a_certificate_for_an_ip_address_is_taken_or_told(name: str, is_taken: bool, tmp_path: Path) -> None:
    """nginx only compares host names."""
    known = Authority(tmp_path)
    with flaky.http(tls=known.server("127.0.0.1")) as provider:
        rendering = said(name, at(f"https://127.0.0.1:{provider.port}"))
        with PROXIES[name](rendering.text, tmp_path, trusted=known.file) as proxy:
            assert (proxy.ask().status == 200) is is_taken
    assert rendering.is_refused is not is_taken


@pytest.mark.parametrize("name", PROXIES)
def test_as_many_calls_come_through_at_once_as_the_design_says(name: str, tmp_path: Path) -> None:
    limit = {"contracts.0.policy.rate_limit": {"requests_per_minute": 60, "burst_per_second": 3}}
    with flaky.http() as provider:
        text = said(name, at(f"http://127.0.0.1:{provider.port}", limit)).text
        with PROXIES[name](text, tmp_path) as proxy:
            assert [proxy.ask().status for _ in range(4)] == [200, 200, 200, 429]


@pytest.mark.parametrize("name", PROXIES)
def test_a_breaker_forced_open_lets_no_call_through(name: str, tmp_path: Path) -> None:
    with flaky.http() as provider:
        changes = at(f"http://127.0.0.1:{provider.port}")
        served = compile_settings(documents.parse(spoiled(changes)), "production")
        served["contracts"]["payments-api"]["circuit_breaker"]["forced"] = "open"
        with PROXIES[name](written(name, served).text, tmp_path) as proxy:
            assert proxy.ask().status == 503
    assert provider.asked_at == []


@pytest.mark.parametrize("name", PROXIES)
def test_the_host_header_has_the_port(name: str, tmp_path: Path) -> None:
    with flaky.http() as provider:
        text = said(name, at(f"http://localhost:{provider.port}/v1")).text
        with PROXIES[name](text, tmp_path) as proxy:
            assert proxy.ask(path="/orders?a=1").status == 200
    assert (provider.hosts, provider.paths) == ([f"localhost:{provider.port}"], ["/v1/orders?a=1"])


# --- Envoy ---


def test_envoy_retries_every_call_where_many_fail_at_once(tmp_path: Path) -> None:
    """By default, Envoy limits concurrent retries to three."""
    changes = of_retry({"max_retries": 3, "base_delay_ms": 20}) | {"contracts.0.policy.rate_limit": {}}
    with flaky.http(failures=40, silent_s=0.1) as provider:
        text = said("envoy", at(f"http://127.0.0.1:{provider.port}", changes)).text
        with proxies.envoy(text, tmp_path) as proxy, ThreadPoolExecutor(40) as callers:
            answers = list(callers.map(lambda _: proxy.ask().status, range(40)))
    assert answers == [200] * 40


def test_envoy_reaches_a_provider_without_ipv6(tmp_path: Path) -> None:
    """`localhost` also has an IPv6 address, on which this provider doesn't listen."""
    with flaky.http() as provider:
        text = said("envoy", at(f"http://localhost:{provider.port}", of_retry({"max_retries": 0}))).text
        with proxies.envoy(text, tmp_path) as proxy:
            assert [proxy.ask().status for _ in range(4)] == [200] * 4


def test_envoy_retries_what_a_grpc_provider_answers(tmp_path: Path) -> None:
    changes = {"contracts.0.protocol": "grpc", **of_retry({"max_retries": 3, "base_delay_ms": 20})}
    with flaky.rpc(failures=3) as provider:
        text = said("envoy", at(f"http://127.0.0.1:{provider.port}", changes)).text
        with proxies.envoy(text, tmp_path) as proxy, through(proxy) as held:
            assert held.unary_unary("/Stock/Get")(b"1", timeout=20) == b"1"
    assert len(provider.asked_at) == 4


def test_envoy_speaks_grpc_over_tls(tmp_path: Path) -> None:
    known = Authority(tmp_path)
    with flaky.rpc(certificate=known.certificate("localhost")) as provider:
        text = said("envoy", at(f"https://localhost:{provider.port}", {"contracts.0.protocol": "grpc"})).text
        with proxies.envoy(text, tmp_path, trusted=known.file) as proxy, through(proxy) as held:
            assert held.unary_unary("/Stock/Get")(b"1", timeout=20) == b"1"


def test_envoy_does_not_retry_a_grpc_code_the_design_leaves_out(tmp_path: Path) -> None:
    changes = {"contracts.0.protocol": "grpc", **of_retry({"retry_on_statuses": [503]})}
    with flaky.rpc(failures=9, status=grpc.StatusCode.INTERNAL) as provider:
        text = said("envoy", at(f"http://127.0.0.1:{provider.port}", changes)).text
        with proxies.envoy(text, tmp_path) as proxy, through(proxy) as held, pytest.raises(grpc.RpcError) as refused:
            held.unary_unary("/Stock/Get")(b"1", timeout=20)
    assert refused.value.code() == grpc.StatusCode.INTERNAL
    assert len(provider.asked_at) == 1


def test_envoy_tells_a_grpc_caller_above_the_limit_so(tmp_path: Path) -> None:
    changes = {
        "contracts.0.protocol": "grpc",
        "contracts.0.policy.rate_limit": {"requests_per_minute": 1},
    }
    with flaky.rpc(failures=0) as provider:
        text = said("envoy", at(f"http://127.0.0.1:{provider.port}", changes)).text
        with proxies.envoy(text, tmp_path) as proxy, through(proxy) as held:
            assert held.unary_unary("/Stock/Get")(b"1", timeout=20) == b"1"
            with pytest.raises(grpc.RpcError) as refused:
                held.unary_unary("/Stock/Get")(b"1", timeout=20)
    assert refused.value.code() == grpc.StatusCode.RESOURCE_EXHAUSTED


def through(proxy: proxies.Proxy) -> grpc.Channel:
    """Return a gRPC channel to the proxy for this contract."""
    with proxy.connect() as line:
        port = line.getpeername()[1]
    return grpc.insecure_channel(f"127.0.0.1:{port}", options=[("grpc.default_authority", "payments-api")])


def test_envoy_waits_as_long_as_the_provider_asks_for(tmp_path: Path) -> None:
    with flaky.http(failures=1, headers={"Retry-After": "1"}) as provider:
        text = said(
            "envoy",
            at(f"http://127.0.0.1:{provider.port}", of_retry({"base_delay_ms": 10, "retry_on_statuses": [503]})),
        ).text
        with proxies.envoy(text, tmp_path) as proxy:
            assert proxy.ask().status == 200
    assert provider.waits_ms[0] >= 1_000


@pytest.mark.parametrize("timeout", ["retry.attempt_timeout_ms", "timeouts.total_ms", "timeouts.read_ms"])
def test_envoy_ends_a_call_that_is_not_retried_at_each_timeout(timeout: str, tmp_path: Path) -> None:
    policy: dict[str, Any] = {"retry": {"max_retries": 0}, "timeouts": {"total_ms": 20_000}}
    part, _, field = timeout.partition(".")
    policy[part][field] = 200
    with flaky.http(failures=1, silent_s=4) as provider:
        text = said("envoy", at(f"http://127.0.0.1:{provider.port}", {"contracts.0.policy": policy})).text
        with proxies.envoy(text, tmp_path) as proxy:
            begun = time.monotonic()
            assert proxy.ask().status == 504
            assert time.monotonic() - begun < 3.5


def test_envoy_lets_the_calls_of_the_limit_through(tmp_path: Path) -> None:
    """110 calls per minute are one every 0.55 s, not one per second."""
    limit = {"contracts.0.policy.rate_limit": {"requests_per_minute": 110, "burst_per_second": 1}}
    with flaky.http() as provider:
        text = said("envoy", at(f"http://127.0.0.1:{provider.port}", limit)).text
        with proxies.envoy(text, tmp_path) as proxy:
            assert [proxy.ask().status for _ in range(2)] == [200, 429]
            time.sleep(0.6)
            assert proxy.ask().status == 200


def test_envoy_carries_a_websocket_longer_than_a_call_may_take(tmp_path: Path) -> None:
    changes = {
        "contracts.0.protocol": "websocket",
        "contracts.0.policy": {"timeouts": {"total_ms": 300, "read_ms": 200}},
    }
    with flaky.websocket() as provider:
        text = said("envoy", at(f"http://127.0.0.1:{provider.port}", changes)).text
        with proxies.envoy(text, tmp_path) as proxy, proxy.connect() as line:
            line.sendall(b"GET / HTTP/1.1\r\nHost: payments-api\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n")
            assert line.recv(4096).startswith(b"HTTP/1.1 101")
            time.sleep(0.5)
            line.sendall(b"hello")
            assert line.recv(4096) == b"hello"
