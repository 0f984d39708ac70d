"""The libraries themselves accept and apply the generated files: unmodified clients call providers that fail."""

import importlib
import json
import socket
import subprocess
import warnings
from pathlib import Path
from typing import Any

import grpc
import pytest
import urllib3
import yaml
from urllib3.exceptions import MaxRetryError

from registry.delivery.document import compile_settings
from registry.design.record import documents
from registry.releases.dialects import envoy
from tests import tools
from tests.registry.design.rules.sample import edit_sample

from . import flaky, proxies
from .channels import open_channel
from .rendering import GRPC, get_losses, parse_yaml, render_sample, retry_changes

QUICK = {"base_delay_ms": 60, "max_delay_ms": 500}


# --- gRPC ---


def open_sample_channel(provider: flaky.Provider, changes: dict[str, Any]) -> grpc.Channel:
    # grpcio ends a configured timeout 1 to 2 s early, which can leave nothing of the sample's 2 s.
    retry = retry_changes({**QUICK, "attempt_timeout_ms": 8_000, **changes})
    config = render_sample("grpc-service-config", GRPC | retry).text
    return open_channel(provider, config)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("retries", "attempts"), [(0, 1), (1, 2), (2, 3), (4, 5), (7, 5)], ids=["none", "1", "2", "4", "more than it makes"]
)
def test_grpc_makes_as_many_attempts_as_the_file_says(retries: int, attempts: int) -> None:
    with flaky.serve_grpc(failures=100) as provider, open_sample_channel(provider, {"max_retries": retries}) as channel:
        with pytest.raises(grpc.RpcError) as raised:
            channel.unary_unary("/Stock/Get")(b"1", timeout=30)
        assert raised.value.code() == grpc.StatusCode.UNAVAILABLE
    assert len(provider.asked_at) == attempts


def test_grpc_waits_as_the_file_says_and_gets_through() -> None:
    with flaky.serve_grpc(failures=2) as provider, open_sample_channel(provider, {"max_retries": 3}) as channel:
        assert channel.unary_unary("/Stock/Get")(b"1", timeout=30) == b"1"
    # The delays are 60 and 120 ms, plus or minus 20 %. On a busy machine, they can only be longer.
    assert [wait >= least for wait, least in zip(provider.waits_ms, (48, 96), strict=True)] == [True, True]


def test_grpc_retries_only_the_designs_status_codes() -> None:
    wrong = grpc.StatusCode.INVALID_ARGUMENT
    with (
        flaky.serve_grpc(failures=100, status=wrong) as provider,
        open_sample_channel(provider, {}) as channel,
        pytest.raises(grpc.RpcError),
    ):
        channel.unary_unary("/Stock/Get")(b"1", timeout=30)
    assert len(provider.asked_at) == 1


@pytest.mark.long("releases")
def test_grpc_ends_a_call_at_the_files_timeout() -> None:
    config = render_sample(
        "grpc-service-config",
        {
            **GRPC,
            "contracts.0.policy.timeouts.total_ms": 4_000,
            **retry_changes({"max_retries": 4, "base_delay_ms": 2_000, "multiplier": "1"}),
        },
    )
    with (
        flaky.serve_grpc(failures=100) as provider,
        open_channel(provider, config.text) as channel,
        pytest.raises(grpc.RpcError) as raised,
    ):
        channel.unary_unary("/Stock/Get")(b"1")
    assert raised.value.code() == grpc.StatusCode.DEADLINE_EXCEEDED
    assert 0 < len(provider.asked_at) < 5


# --- urllib3 ---


def build_urllib3_arguments(changes: dict[str, Any]) -> tuple[urllib3.Retry, urllib3.Timeout]:
    policies = parse_yaml(render_sample("urllib3", changes))
    options = policies.get("payments-api_repeatable", policies["payments-api"])
    return urllib3.Retry(**options["retry"]), urllib3.Timeout(**options["timeout"])


def send_request(provider: flaky.Provider, changes: dict[str, Any], method: str = "POST") -> int:
    retry, timeout = build_urllib3_arguments(changes)
    with urllib3.PoolManager(retries=retry, timeout=timeout) as pool:
        return pool.request(method, f"http://127.0.0.1:{provider.port}/", body=b"{}").status


@pytest.mark.parametrize("retries", [0, 1, 3])
def test_urllib3_makes_as_many_attempts_as_the_file_says(retries: int) -> None:
    with flaky.serve_http(failures=100) as provider:
        assert send_request(provider, retry_changes({**QUICK, "max_retries": retries})) == 503
    assert len(provider.asked_at) == retries + 1


@pytest.mark.slow
def test_urllib3_first_retry_has_no_delay_as_reported() -> None:
    changes = retry_changes({"max_retries": 3, "base_delay_ms": 100, "jitter": "none"})
    reported = get_losses(render_sample("urllib3", changes))["retry.delays_ms"][0]
    assert reported == "Waits 0 s, 200 ms, 400 ms: the first retry is immediate."
    with flaky.serve_http(failures=3) as provider:
        assert send_request(provider, changes) == 200
    first, second, third = provider.waits_ms
    assert first < 200 <= second < third and third >= 400


def test_urllib3_does_not_repeat_a_post_that_is_not_idempotent() -> None:
    changes = {"contracts.0.idempotent": False, **retry_changes(QUICK)}
    with flaky.serve_http(failures=100) as provider:
        assert send_request(provider, changes) == 503
        assert send_request(provider, changes, "GET") == 503
    assert provider.methods == ["POST", "GET", "GET", "GET"]


def test_urllib3_retries_only_the_statuses_the_design_names() -> None:
    with flaky.serve_http(failures=100, status=404) as provider:
        assert send_request(provider, retry_changes(QUICK)) == 404
    assert len(provider.asked_at) == 1


@pytest.mark.parametrize(("statuses", "attempts"), [([500], 1), ([429, 503], 3)], ids=["not in the design", "in it"])
def test_urllib3_retries_an_answer_with_retry_after_as_the_design_says(statuses: list[int], attempts: int) -> None:
    """By default, urllib3 retries 413, 429 and 503 if the response has a Retry-After header."""
    changes: dict[str, Any] = retry_changes({**QUICK, "retry_on_statuses": statuses}) | {"contracts.0.errors": []}
    with flaky.serve_http(failures=100, headers={"Retry-After": "0"}) as provider:
        assert send_request(provider, changes) == 503
    assert len(provider.asked_at) == attempts


@pytest.mark.long("releases")
def test_urllib3_waits_as_long_as_the_provider_asks_for() -> None:
    with flaky.serve_http(failures=1, headers={"Retry-After": "1"}) as provider:
        assert send_request(provider, retry_changes(QUICK)) == 200
    assert provider.waits_ms[0] >= 1_000


@pytest.mark.parametrize(("reconnects", "attempts"), [(False, 1), (True, 3)])
def test_urllib3_reconnects_only_where_the_design_says_so(reconnects: bool, attempts: int) -> None:
    changes = retry_changes({**QUICK, "max_retries": 2, "retry_on_network_errors": reconnects})
    retry, timeout = build_urllib3_arguments(changes)
    with socket.socket() as closed_port:
        # A port that is bound, but doesn't listen, refuses each connection.
        closed_port.bind(("127.0.0.1", 0))
        host, port = closed_port.getsockname()
        with urllib3.HTTPConnectionPool(host, port, retries=retry, timeout=timeout) as pool:
            with pytest.raises(MaxRetryError):
                pool.request("GET", "/")
            assert pool.num_requests == attempts


# --- opossum ---


@pytest.mark.long("formats")
def test_opossum_opens_after_the_minimum_calls() -> None:
    options = parse_yaml(render_sample("opossum", {"contracts.0.policy.circuit_breaker.minimum_calls": 7}))[
        "payments-api"
    ]
    report = tools.run_opossum(options)
    assert (report["opened"], report["calls"], report["name"]) == (True, 7, "payments-api")
    assert report["options"]["resetTimeout"] == 30_000


@pytest.mark.long("formats")
def test_opossum_opens_when_every_call_fails() -> None:
    """Opossum opens above its threshold, and no rate is above 100 %."""
    report = tools.run_opossum(
        parse_yaml(render_sample("opossum", {"contracts.0.policy.circuit_breaker.failure_percent": 100}))[
            "payments-api"
        ]
    )
    assert (report["opened"], report["calls"]) == (True, 20)


# --- Envoy ---


@pytest.mark.long("releases")
def test_envoy_protobufs_accept_every_cluster_and_route() -> None:
    for changes in CASES.values():
        served = compile_settings(documents.parse(edit_sample(changes)), "production")
        clusters, routes = envoy.build_resources([served | {"integration": "orders-to-payments"}])
        [cluster], [route] = map(strip_typed_parts, clusters), map(strip_typed_parts, routes)
        read = get_message_class("envoy.config.cluster.v3", "Cluster").from_dict(cluster)
        assert read.name == "orders-to-payments/payments-api"
        assert read.load_assignment.endpoints[0].lb_endpoints[0].endpoint.address.socket_address.port_value == 443
        routed = get_message_class("envoy.config.route.v3", "RouteConfiguration").from_dict(route)
        action = routed.virtual_hosts[0].routes[0].route
        retries = route["virtual_hosts"][0]["routes"][0]["route"]["retry_policy"]["num_retries"]
        assert action.retry_policy.num_retries == retries
        # Without retries, the call ends with its only attempt.
        assert action.timeout.total_seconds() == (8 if retries else 2)


@pytest.mark.long("releases")
def test_envoy_protobufs_refuse_unknown_fields() -> None:
    with pytest.raises(KeyError):
        get_message_class("envoy.config.cluster.v3", "Cluster").from_dict({"nmae": "x"})


CASES: dict[str, dict[str, Any]] = {
    "as it is": {},
    "over gRPC": {"contracts.0.protocol": "grpc"},
    "no retries": {"contracts.0.policy.retry.max_retries": 0},
    "slow limit": {
        "contracts.0.policy.rate_limit.requests_per_minute": 7,
        "contracts.0.policy.rate_limit.burst_per_second": None,
    },
    "quick limit": {"contracts.0.policy.rate_limit.requests_per_minute": 1_000_000},
    "no breaker": {"contracts.0.policy.circuit_breaker": {}},
}


MISSPELT = "enforcing_consecutive_5xx"


def get_message_class(module: str, name: str) -> Any:
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")  # its generated code causes deprecation warnings in pydantic
        return getattr(importlib.import_module(f"envoy_data_plane.{module}"), name)


def strip_typed_parts(value: Any) -> Any:
    """Remove the parts whose type is given by a URL, since each is a separate message.

    Also removes one field whose name this parser misspells. Envoy itself accepts it.
    """
    if isinstance(value, list):
        return [strip_typed_parts(element) for element in value]
    if not isinstance(value, dict):
        return value
    typed = ("typed_config", "typed_per_filter_config", "typed_extension_protocol_options", "@type", MISSPELT)
    return {name: strip_typed_parts(child) for name, child in value.items() if name not in typed}


@pytest.mark.long("formats")
@pytest.mark.parametrize("changes", CASES.values(), ids=list(CASES))
def test_envoy_accepts_the_file(changes: dict[str, Any], tmp_path: Path) -> None:
    (tmp_path / "envoy.yaml").write_text(render_sample("envoy", changes).text)
    command = [proxies.find_envoy(), "--mode", "validate", "-c", str(tmp_path / "envoy.yaml")]
    process = subprocess.run(command, capture_output=True, text=True, timeout=120, check=False)
    assert process.returncode == 0, process.stderr


# --- nginx ---


@pytest.mark.long("formats")
@pytest.mark.parametrize("changes", CASES.values(), ids=list(CASES))
def test_nginx_accepts_the_file(changes: dict[str, Any], tmp_path: Path) -> None:
    local_provider = {"contracts.0.base_urls": [{"environment": "production", "url": "https://127.0.0.1:9/v1"}]}
    settings = tmp_path / "nginx.conf"
    settings.write_text(
        f"pid {tmp_path}/pid;\nevents {{}}\nhttp {{\n{render_sample('nginx', {**changes, **local_provider}).text}}}\n"
    )
    command = [proxies.find_nginx(), "-t", "-p", str(tmp_path), "-c", str(settings), "-e", "stderr"]
    process = subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)
    assert process.returncode == 0, process.stderr


def test_kubernetes_objects_are_complete() -> None:
    for name, kinds in (
        ("istio", ["ServiceEntry", "DestinationRule", "VirtualService"]),
        ("gateway-api", ["HTTPRoute", "BackendTLSPolicy"]),
    ):
        objects = list(yaml.safe_load_all(render_sample(name).text))
        assert [resource["kind"] for resource in objects] == kinds
        assert {resource["metadata"]["name"] for resource in objects} <= {"payments-api", "payment-service"}
        assert json.dumps(objects)
