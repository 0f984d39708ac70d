"""Envoy, nginx and HAProxy behave as their generated files say, with providers on this machine."""

import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import AbstractContextManager
from pathlib import Path
from typing import Any

import grpc
import pytest

from registry.delivery.document import compile_settings
from registry.design.record import documents
from tests.registry.design.rules.sample import edit_sample

from . import flaky, proxies
from .certificates import Authority
from .rendering import render, render_sample, retry_changes

pytestmark = pytest.mark.long("formats")

PROXIES = {"envoy": proxies.envoy, "nginx": proxies.nginx, "haproxy": proxies.haproxy}
GRPC_KEY = (("idempotency-key", "order-7"),)
Start = Callable[..., AbstractContextManager[proxies.Proxy]]


def with_provider_url(url: str, changes: dict[str, Any] | None = None) -> dict[str, Any]:
    """Return the sample's settings with this URL as the provider."""
    return {"contracts.0.base_urls": [{"environment": "production", "url": url}], **(changes or {})}


@pytest.mark.parametrize("name", PROXIES)
@pytest.mark.parametrize(
    ("host", "certificate_host", "is_trusted", "is_accepted"),
    [
        ("localhost", "localhost", True, True),
        ("localhost", "localhost", False, False),
        ("localhost", "somebody-else.example", True, False),
    ],
    ids=["the right one", "unknown authority", "other name"],
)
def test_only_the_providers_own_certificate_is_accepted(
    name: str, host: str, certificate_host: str, is_trusted: bool, is_accepted: bool, tmp_path: Path
) -> None:
    authority, unknown = Authority(tmp_path), Authority(tmp_path, "unknown")
    context = (authority if is_trusted else unknown).build_server_context(certificate_host)
    with flaky.serve_http(tls=context) as provider:
        text = render_sample(name, with_provider_url(f"https://{host}:{provider.port}/v1")).text
        with PROXIES[name](text, tmp_path, trusted=authority.file) as proxy:
            response = proxy.query()
    assert (response.status == 200) is is_accepted, response
    assert bool(provider.asked_at) is is_accepted


@pytest.mark.parametrize(("name", "is_accepted"), [("envoy", True), ("nginx", False)])
def test_ip_address_certificate_is_accepted_or_reported_as_unsupported(
    name: str, is_accepted: bool, tmp_path: Path
) -> None:
    """nginx only compares host names."""
    authority = Authority(tmp_path)
    with flaky.serve_http(tls=authority.build_server_context("127.0.0.1")) as provider:
        rendering = render_sample(name, with_provider_url(f"https://127.0.0.1:{provider.port}"))
        with PROXIES[name](rendering.text, tmp_path, trusted=authority.file) as proxy:
            assert (proxy.query().status == 200) is is_accepted
    assert any(loss.severity == "error" for loss in rendering.losses) is not is_accepted


@pytest.mark.parametrize("name", PROXIES)
def test_proxy_enforces_the_burst_limit(name: str, tmp_path: Path) -> None:
    limit = {"contracts.0.policy.rate_limit": {"requests_per_minute": 60, "burst_per_second": 3}}
    with flaky.serve_http() as provider:
        text = render_sample(name, with_provider_url(f"http://127.0.0.1:{provider.port}", limit)).text
        with PROXIES[name](text, tmp_path) as proxy:
            assert [proxy.query().status for _ in range(4)] == [200, 200, 200, 429]


def test_a_breaker_forced_open_lets_no_call_through_envoy(tmp_path: Path) -> None:
    """Envoy gets overrides by xDS, which has the same clusters as the file."""
    with flaky.serve_http() as provider:
        changes = with_provider_url(f"http://127.0.0.1:{provider.port}")
        served = compile_settings(documents.parse(edit_sample(changes)), "production")
        served["contracts"]["payments-api"]["circuit_breaker"]["forced"] = "open"
        with PROXIES["envoy"](render("envoy", served).text, tmp_path) as proxy:
            assert proxy.query().status == 503
    assert provider.asked_at == []


@pytest.mark.parametrize("name", PROXIES)
def test_the_host_header_has_the_port(name: str, tmp_path: Path) -> None:
    with flaky.serve_http() as provider:
        text = render_sample(name, with_provider_url(f"http://localhost:{provider.port}/v1")).text
        with PROXIES[name](text, tmp_path) as proxy:
            assert proxy.query(path="/orders?a=1").status == 200
    assert (provider.hosts, provider.paths) == ([f"localhost:{provider.port}"], ["/v1/orders?a=1"])


# --- Envoy ---


def test_envoy_retries_every_call_where_many_fail_at_once(tmp_path: Path) -> None:
    """By default, Envoy limits concurrent retries to three."""
    changes = {**retry_changes({"max_retries": 3, "base_delay_ms": 20}), "contracts.0.policy.rate_limit": {}}
    with flaky.serve_http(failures=40, silent_s=0.1) as provider:
        text = render_sample("envoy", with_provider_url(f"http://127.0.0.1:{provider.port}", changes)).text
        with proxies.envoy(text, tmp_path) as proxy, ThreadPoolExecutor(40) as callers:
            answers = list(callers.map(lambda _: proxy.query().status, range(40)))
    assert answers == [200] * 40


def test_envoy_accepts_the_patterns_of_paths_of_every_length(tmp_path: Path) -> None:
    """One regular expression that is too large would make it refuse all routes."""
    paths = [f"/{unit * count}" for unit in ("a", "ks", "{id}/", "{id}.s/", "{id}:") for count in range(1, 100, 3)]
    paths = [path for path in paths if len(path) < 150]
    operations = [{"operation": f"call-{n}", "path": path, "idempotent": False} for n, path in enumerate(paths)]
    with flaky.serve_http() as provider:
        changes = with_provider_url(f"http://127.0.0.1:{provider.port}", {"contracts.0.policy.operations": operations})
        with proxies.envoy(render_sample("envoy", changes).text, tmp_path) as proxy:
            assert proxy.query().status == 200


def test_traefik_has_one_limit_for_calls_with_and_without_retries(tmp_path: Path) -> None:
    limit = {"contracts.0.policy.rate_limit": {"requests_per_minute": 2}}
    with flaky.serve_http() as provider:
        text = render_sample("traefik", with_provider_url(f"http://127.0.0.1:{provider.port}", limit)).text
        with proxies.traefik(text, tmp_path) as proxy:
            assert [proxy.query(method=method).status for method in ("GET", "POST", "GET")] == [200, 200, 429]


def test_envoy_reaches_a_provider_without_ipv6(tmp_path: Path) -> None:
    """`localhost` also has an IPv6 address, on which this provider doesn't listen."""
    with flaky.serve_http() as provider:
        text = render_sample(
            "envoy", with_provider_url(f"http://localhost:{provider.port}", retry_changes({"max_retries": 0}))
        ).text
        with proxies.envoy(text, tmp_path) as proxy:
            assert [proxy.query().status for _ in range(4)] == [200] * 4


def test_envoy_retries_grpc_errors(tmp_path: Path) -> None:
    changes = {"contracts.0.protocol": "grpc", **retry_changes({"max_retries": 3, "base_delay_ms": 20})}
    with flaky.serve_grpc(failures=3) as provider:
        text = render_sample("envoy", with_provider_url(f"http://127.0.0.1:{provider.port}", changes)).text
        with proxies.envoy(text, tmp_path) as proxy, open_channel(proxy) as channel:
            assert channel.unary_unary("/Stock/Get")(b"1", timeout=20, metadata=GRPC_KEY) == b"1"
    assert len(provider.asked_at) == 4


def test_envoy_speaks_grpc_over_tls(tmp_path: Path) -> None:
    authority = Authority(tmp_path)
    with flaky.serve_grpc(certificate=authority.issue_certificate("localhost")) as provider:
        text = render_sample(
            "envoy", with_provider_url(f"https://localhost:{provider.port}", {"contracts.0.protocol": "grpc"})
        ).text
        with proxies.envoy(text, tmp_path, trusted=authority.file) as proxy, open_channel(proxy) as channel:
            assert channel.unary_unary("/Stock/Get")(b"1", timeout=20) == b"1"


def test_envoy_does_not_retry_a_grpc_code_the_design_leaves_out(tmp_path: Path) -> None:
    changes = {"contracts.0.protocol": "grpc", "contracts.0.errors": [], **retry_changes({"retry_on_statuses": [503]})}
    with flaky.serve_grpc(failures=9, status=grpc.StatusCode.INTERNAL) as provider:
        text = render_sample("envoy", with_provider_url(f"http://127.0.0.1:{provider.port}", changes)).text
        with (
            proxies.envoy(text, tmp_path) as proxy,
            open_channel(proxy) as channel,
            pytest.raises(grpc.RpcError) as raised,
        ):
            channel.unary_unary("/Stock/Get")(b"1", timeout=20, metadata=GRPC_KEY)
    assert raised.value.code() == grpc.StatusCode.INTERNAL
    assert len(provider.asked_at) == 1


def test_envoy_answers_resource_exhausted_above_the_grpc_limit(tmp_path: Path) -> None:
    changes = {
        "contracts.0.protocol": "grpc",
        "contracts.0.policy.rate_limit": {"requests_per_minute": 1},
    }
    with flaky.serve_grpc(failures=0) as provider:
        text = render_sample("envoy", with_provider_url(f"http://127.0.0.1:{provider.port}", changes)).text
        with proxies.envoy(text, tmp_path) as proxy, open_channel(proxy) as channel:
            assert channel.unary_unary("/Stock/Get")(b"1", timeout=20) == b"1"
            with pytest.raises(grpc.RpcError) as raised:
                channel.unary_unary("/Stock/Get")(b"1", timeout=20)
    assert raised.value.code() == grpc.StatusCode.RESOURCE_EXHAUSTED


def open_channel(proxy: proxies.Proxy) -> grpc.Channel:
    """Return a gRPC channel to the proxy for this contract."""
    with proxy.connect() as connection:
        port = connection.getpeername()[1]
    return grpc.insecure_channel(f"127.0.0.1:{port}", options=[("grpc.default_authority", "payments-api")])


def test_envoy_waits_as_long_as_the_provider_asks_for(tmp_path: Path) -> None:
    with flaky.serve_http(failures=1, headers={"Retry-After": "1"}) as provider:
        text = render_sample(
            "envoy",
            with_provider_url(
                f"http://127.0.0.1:{provider.port}", retry_changes({"base_delay_ms": 10, "retry_on_statuses": [503]})
            ),
        ).text
        with proxies.envoy(text, tmp_path) as proxy:
            assert proxy.query().status == 200
    assert provider.waits_ms[0] >= 1_000


@pytest.mark.parametrize("timeout", ["retry.attempt_timeout_ms", "timeouts.total_ms", "timeouts.read_ms"])
def test_envoy_ends_a_call_that_is_not_retried_at_each_timeout(timeout: str, tmp_path: Path) -> None:
    policy: dict[str, Any] = {"retry": {"max_retries": 0}, "timeouts": {"total_ms": 20_000}}
    part, _, field = timeout.partition(".")
    policy[part][field] = 200
    with flaky.serve_http(failures=1, silent_s=4) as provider:
        text = render_sample(
            "envoy", with_provider_url(f"http://127.0.0.1:{provider.port}", {"contracts.0.policy": policy})
        ).text
        with proxies.envoy(text, tmp_path) as proxy:
            assert proxy.query().status == 504


def test_envoy_refills_the_rate_limit_at_the_exact_rate(tmp_path: Path) -> None:
    """110 calls per minute are one every 0.55 s, not one per second."""
    limit = {"contracts.0.policy.rate_limit": {"requests_per_minute": 110, "burst_per_second": 1}}
    with flaky.serve_http() as provider:
        text = render_sample("envoy", with_provider_url(f"http://127.0.0.1:{provider.port}", limit)).text
        with proxies.envoy(text, tmp_path) as proxy:
            assert [proxy.query().status for _ in range(2)] == [200, 429]
            time.sleep(0.6)
            assert proxy.query().status == 200


def test_envoy_carries_a_websocket_longer_than_a_call_may_take(tmp_path: Path) -> None:
    changes = {
        "contracts.0.protocol": "websocket",
        "contracts.0.policy": {"timeouts": {"total_ms": 300, "read_ms": 200}},
    }
    with flaky.serve_websocket() as provider:
        text = render_sample("envoy", with_provider_url(f"http://127.0.0.1:{provider.port}", changes)).text
        with proxies.envoy(text, tmp_path) as proxy, proxy.connect() as connection:
            connection.sendall(
                b"GET / HTTP/1.1\r\nHost: payments-api\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n"
            )
            assert connection.recv(4096).startswith(b"HTTP/1.1 101")
            time.sleep(0.5)
            connection.sendall(b"hello")
            assert connection.recv(4096) == b"hello"
