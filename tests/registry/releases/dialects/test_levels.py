"""Supported dialects write operations, budgets, triggers and concurrency limits. Basic ones report them as losses."""

import json
import re
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path
from typing import Any

import grpc
import pytest
import yaml

from registry.delivery.document import compile_settings
from registry.design.record import documents
from registry.releases.dialects import DIALECTS, Dialect

from . import flaky, proxies
from .cases import RETRY
from .channels import open_channel
from .rendering import NEWER_SETTINGS, get_losses, render, render_sample

EXPORT = {"operation": "export", "path": "/shop.Stock/Export", "retry": {"max_retries": 1}}
WITH_OPERATION = NEWER_SETTINGS | {"contracts.0.policy.operations": [EXPORT | {"timeouts": {"total_ms": 60_000}}]}
OPERATIONS = [
    {"name": "get", "method": "GET", "path": "/payments/{id}"},
    {"name": "latest", "method": "GET", "path": "/payments/latest"},
]


def compile_contracts(**policies_and_urls: tuple[dict[str, Any], str]) -> dict[str, Any]:
    contracts = [
        {
            "name": name,
            "protocol": "rest" if url else "grpc",
            "idempotent": True,
            "operations": OPERATIONS,
            "policy": policy,
            "base_urls": [{"environment": "production", "url": url}],
        }
        for name, (policy, url) in policies_and_urls.items()
    ]
    return compile_settings(documents.parse({"contracts": contracts}), "production")


def test_eight_dialects_are_supported() -> None:
    assert sorted(dialect.name for dialect in DIALECTS if dialect.is_supported) == [
        *("dotnet", "envoy", "gateway-api", "grpc-service-config"),
        *("istio", "nginx", "resilience4j", "spring-cloud-gateway"),
    ]


@pytest.mark.parametrize("dialect", DIALECTS, ids=lambda dialect: dialect.name)
def test_operations_are_written_or_reported_by_level(dialect: Dialect) -> None:
    protocol = {"contracts.0.protocol": "grpc" if dialect.name == "grpc-service-config" else "rest"}
    # Fewer retries would change every file, because none may retry more.
    more_retries = {"contracts.0.policy.operations": [EXPORT | {"retry": {"max_retries": 3}}]}
    rendering = render_sample(dialect.name, NEWER_SETTINGS | more_retries | protocol)
    is_written = rendering.text != render_sample(dialect.name, NEWER_SETTINGS | protocol).text
    assert is_written is dialect.is_supported
    assert is_written or get_losses(rendering)["operations"][0] == "All operations get the contract's settings."


@pytest.mark.parametrize("name", ["urllib3", "got", "axios-retry", "haproxy", "traefik", "azure-api-management"])
def test_one_unrepeatable_operation_stops_all_retries_of_writes_in_a_basic_dialect(name: str) -> None:
    payout = {"operation": "payout", "path": "/payouts", "idempotent": False}
    rendering = render_sample(name, {"contracts.0.idempotent": True, "contracts.0.policy.operations": [payout]})
    assert not re.search("POST|PUT|DELETE", rendering.text)
    assert rendering.text != render_sample(name, {"contracts.0.idempotent": True}).text
    assert "Must never be repeated: /payouts" in [loss.stated_value for loss in rendering.losses]


@pytest.mark.parametrize("dialect", DIALECTS, ids=lambda dialect: dialect.name)
def test_limits_that_are_not_shared_are_no_loss(dialect: Dialect) -> None:
    changes = {"contracts.0.policy.rate_limit.shared_by_instances": False}
    assert render_sample(dialect.name, changes) == render_sample(dialect.name)


@pytest.mark.long("formats")
@pytest.mark.parametrize("name", ["envoy", "nginx", "spring-cloud-gateway"])
def test_proxy_follows_operations_triggers_and_concurrency(name: str, tmp_path: Path) -> None:
    short = {"operation": "get", "timeouts": {"read_ms": 300}}
    cases: dict[str, tuple[dict[str, Any], dict[str, Any]]] = {
        "operations": ({"timeouts": {"read_ms": 20_000}, "operations": [short]}, {"status": 200, "silent_s": 1}),
        "concurrency": ({"rate_limit": {"max_concurrent_calls": 2}}, {"status": 200, "silent_s": 1}),
        "row": ({"circuit_breaker": {"consecutive_failures": 3, "open_seconds": 60}}, {}),
        "budget": ({"retry": RETRY, "retry_budget": {"share_percent": 1, "minimum_retries": 0}}, {}),
    }
    with ExitStack() as stack:
        providers = {case: stack.enter_context(flaky.serve_http(failures=99, **cases[case][1])) for case in cases}
        urls = {case: f"http://127.0.0.1:{provider.port}/v1" for case, provider in providers.items()}
        text = render(name, compile_contracts(**{case: (cases[case][0], urls[case]) for case in cases})).text
        proxy = stack.enter_context(getattr(proxies, name.replace("-", "_"))(text, tmp_path))
        for contract in ("budget", *["row"] * 5):
            proxy.query(contract)
        calls = [("GET", "/payments/7?a=1"), ("POST", "/payments/7"), ("GET", "/payments/latest"), ("GET", "/other")]
        with ThreadPoolExecutor(4) as pool:
            statuses = list(pool.map(lambda call: proxy.query("operations", *call).status, calls))
            concurrent_statuses = list(pool.map(lambda _: proxy.query("concurrency").status, range(4)))
    assert statuses == [504, 200, 200, 200]
    assert sorted(providers["operations"].paths) == sorted(f"/v1{path}" for _, path in calls)
    assert concurrent_statuses.count(200) == (4 if name == "spring-cloud-gateway" else 2)
    assert len(providers["row"].asked_at) == (5 if name == "nginx" else 3)
    assert len(providers["budget"].asked_at) == (3 if name == "spring-cloud-gateway" else 1)


@pytest.mark.long("formats")
def test_operations_share_the_rate_limit_in_envoy(tmp_path: Path) -> None:
    policy = {"rate_limit": {"requests_per_minute": 2}, "operations": [{"operation": "get"}]}
    with flaky.serve_http() as provider:
        text = render("envoy", compile_contracts(api=(policy, f"http://127.0.0.1:{provider.port}"))).text
        with proxies.envoy(text, tmp_path) as proxy:
            assert [proxy.query("api", path=path).status for path in ("/payments/7", "/", "/payments/8")] == [
                200,
                200,
                429,
            ]


def test_envoy_reports_a_path_that_it_cannot_match_and_a_connect_timeout() -> None:
    operations = [
        {"operation": "file", "path": "/files/$latest"},
        {"operation": "far", "path": "/far", "timeouts": {"connect_ms": 9_000}},
    ]
    losses = get_losses(render_sample("envoy", {"contracts.0.policy.operations": operations}))
    assert {path: loss[0] for path, loss in losses.items() if path.startswith("operations")} == {
        "operations.file": "Can't be matched here, and gets the contract's settings.",
        "operations.far.timeouts.connect_ms": "Uses the contract's connections and their timeout.",
    }


@pytest.mark.parametrize(
    ("changes", "attempts"),
    [
        ({"operations": [{"operation": "one", "path": "/Stock/Get", "retry": {"max_retries": 1}}]}, 4),
        ({"operations": [EXPORT]}, 6),
        ({"retry_budget": {"share_percent": 10, "minimum_retries": 1}}, 3),
    ],
    ids=["its operation", "another operation", "a budget"],
)
def test_grpc_follows_operations_and_the_budget(changes: dict[str, Any], attempts: int) -> None:
    config = render("grpc-service-config", compile_contracts(stock=({"retry": RETRY, **changes}, ""))).text
    with flaky.serve_grpc(failures=99) as provider, open_channel(provider, config) as channel:
        for _ in range(2):
            with pytest.raises(grpc.RpcError):
                channel.unary_unary("/Stock/Get")(b"1", timeout=30)
    assert len(provider.asked_at) == attempts


def test_istio_gets_a_route_for_the_operation_before_the_contracts() -> None:
    _, rule, service = yaml.safe_load_all(render_sample("istio", WITH_OPERATION).text)
    policy = rule["spec"]["subsets"][0]["trafficPolicy"]
    assert policy["retryBudget"] == {"percent": 20, "minRetryConcurrency": 5}
    assert policy["connectionPool"]["http"] == {"http2MaxRequests": 40}
    assert policy["outlierDetection"]["consecutive5xxErrors"] == 7
    route = service["spec"]["http"][0]
    assert route["match"][0]["uri"] == {"regex": "/v1/shop[.]Stock/Export/?"}
    assert (route["timeout"], route["retries"]["attempts"]) == ("60s", 1)


def test_gateway_api_gets_a_rule_for_the_operation_and_a_budget() -> None:
    route, _, budget = yaml.safe_load_all(render_sample("gateway-api", WITH_OPERATION).text)
    rule = route["spec"]["rules"][0]
    paths = {(match["path"]["type"], match["path"]["value"]) for match in rule["matches"]}
    assert paths == {("Exact", "/v1/shop.Stock/Export"), ("Exact", "/v1/shop.Stock/Export/")}
    assert (rule["backendRefs"][0]["name"], rule["retry"]["attempts"]) == ("payment-service", 1)
    assert budget["spec"]["retryConstraint"] == {
        "budget": {"percent": 20, "interval": "10s"},
        "minRetryRate": {"count": 5, "interval": "10s"},
    }


def test_libraries_get_instances_for_the_operation_and_a_concurrency_limit() -> None:
    java = yaml.safe_load(render_sample("resilience4j", WITH_OPERATION).text)["resilience4j"]
    assert java["retry"]["instances"]["payments-api-export_repeatable"]["maxAttempts"] == 2
    assert java["bulkhead"]["instances"]["payments-api"]["maxConcurrentCalls"] == 40
    breaker = java["circuitbreaker"]["instances"]["payments-api"]
    assert (breaker["slowCallRateThreshold"], breaker["slowCallDurationThreshold"]) == (80, "1500ms")
    dotnet = json.loads(render_sample("dotnet", WITH_OPERATION).text)["Resilience"]
    assert dotnet["payments-api-export"]["TotalRequestTimeout"] == {"Timeout": "00:01:00"}
    assert dotnet["payments-api"]["RateLimiter"]["DefaultRateLimiterOptions"]["PermitLimit"] == 40


@pytest.mark.parametrize(("idempotent", "attempts"), [(True, 3), (False, 1), (None, 1)])
def test_grpc_only_repeats_calls_that_are_marked_as_idempotent(idempotent: bool | None, attempts: int) -> None:
    settings = compile_contracts(stock=({"retry": RETRY}, ""))
    settings["contracts"]["stock"]["idempotent"] = idempotent
    with (
        flaky.serve_grpc(failures=99) as provider,
        open_channel(provider, render("grpc-service-config", settings).text) as channel,
        pytest.raises(grpc.RpcError),
    ):
        channel.unary_unary("/Stock/Get")(b"1", timeout=30)
    assert len(provider.asked_at) == attempts
