"""The files whose programs the tests can't run get the same calls, and are read by their documented rules."""

import html
import json
import re
from typing import Any

import pytest
import yaml

from registry.releases.dialects import DIALECTS
from server.places import PROJECT

from .behaviours import BEHAVIOURS, NEVER, Call, compile_behaviours
from .callers import CALLERS
from .meanings import parse_ms
from .rendering import get_losses, render, render_sample


def is_istio_match(match: dict[str, Any], call: Call) -> bool:
    headers = {name.lower(): value for name, value in call.headers.items()}
    conditions = [(match.get("uri", {}), get_path(call)), (match.get("method", {}), call.method)]
    conditions += [(condition, headers.get(name, "")) for name, condition in match.get("headers", {}).items()]
    return all(
        condition.get("exact", text) == text
        and text.startswith(condition.get("prefix", ""))
        and re.fullmatch(condition.get("regex", ".*"), text)
        for condition, text in conditions
    )


def does_istio_repeat(objects: list[Any], call: Call) -> bool:
    routes = objects[-1]["spec"]["http"]
    route = next(route for route in routes if any(is_istio_match(match, call) for match in route.get("match", [{}])))
    return bool(route.get("retries", {"attempts": 2})["attempts"])


def is_gateway_match(match: dict[str, Any], call: Call) -> bool:
    value = match["path"]["value"]
    patterns = {"Exact": re.escape(value), "PathPrefix": f"{re.escape(value)}(/.*)?", "RegularExpression": value}
    has_headers = all(call.headers.get(header["name"]) for header in match.get("headers", ()))
    has_method = match.get("method", call.method) == call.method
    return has_headers and has_method and bool(re.fullmatch(patterns[match["path"]["type"]], get_path(call)))


def does_gateway_repeat(objects: list[Any], call: Call) -> bool:
    """Gateways rank matches differently, so any matching rule may apply."""
    rules = [rule for rule in objects[0]["spec"]["rules"] if "retry" in rule]
    return any(is_gateway_match(match, call) for rule in rules for match in rule["matches"])


def does_azure_repeat(text: str, call: Call) -> bool:
    [condition] = re.findall(r'condition="@(.*?)"', text)
    condition = html.unescape(condition).replace("context.Response != null", "True")
    words = {"&&": "and", "||": "or", "context.Request.": "", "context.Response.": "", "GetValueOrDefault": "get"}
    for word, replacement in words.items():
        condition = condition.replace(word, replacement)
    return bool(eval(condition, {"StatusCode": 503, "Method": call.method, "Headers": call.headers, "false": False}))


def does_dotnet_repeat(objects: list[Any], call: Call) -> bool:
    retry = objects[0]["Resilience"]["api"]["Retry"]
    return bool(retry.get("ShouldRetryAfterHeader", True) or parse_ms(retry["Delay"]) < 30_000)


def get_path(call: Call) -> str:
    return "/v1" + call.path.partition("?")[0]


READERS: dict[str, Any] = {
    "istio": does_istio_repeat,
    "gateway-api": does_gateway_repeat,
    "azure-api-management": does_azure_repeat,
    "dotnet": does_dotnet_repeat,
    "dapr": lambda objects, call: objects[0]["spec"]["policies"]["retries"]["api"]["maxRetries"] > 0,
    "envoy-gateway": lambda objects, call: "retry" in objects[0]["spec"],
    "kong": lambda objects, call: objects[0]["services"][0].get("retries", 5) and call.method not in ("POST", "PATCH"),
}


@pytest.fixture(scope="module")
def contracts() -> Any:
    return compile_behaviours("https://pay.example.com")["contracts"]


def list_repeated(dialect: str, contracts: dict[str, Any], calls: list[Call]) -> list[Call]:
    text = render(dialect, {"contracts": contracts}).text
    file = text if dialect == "azure-api-management" else list(yaml.safe_load_all(text))
    return [call for call in calls if READERS[dialect](file, call)]


@pytest.mark.slow
@pytest.mark.parametrize("dialect", READERS)
def test_no_forbidden_call_is_repeated(dialect: str, contracts: dict[str, Any]) -> None:
    retried = "unstated" if dialect == "kong" else "attempts"  # Kong has no retries where writes need a key
    retried_calls = list_repeated(dialect, {"api": contracts[retried]}, BEHAVIOURS[retried].calls)
    assert bool(retried_calls) is (dialect not in ("dotnet", "dapr", "envoy-gateway"))
    for name, behaviour in BEHAVIOURS.items():
        if behaviour.forbids_repeats:
            assert list_repeated(dialect, {"api": contracts[name]}, behaviour.calls) == [], name


@pytest.mark.parametrize("dialect", ["istio", "gateway-api", "azure-api-management"])
def test_a_write_needs_its_key(dialect: str, contracts: dict[str, Any]) -> None:
    for name in ("with-key", "without-key", "unstated", "unlisted-write", "other-reads"):
        calls = BEHAVIOURS[name].calls
        assert list_repeated(dialect, {"api": contracts[name]}, calls) == [call for call in calls if call.attempts == 3]


@pytest.mark.parametrize("dialect", ["istio", "gateway-api"])
def test_a_contract_at_the_same_address_keeps_its_prohibition(dialect: str, contracts: dict[str, Any]) -> None:
    provider = {"provider": "payments"}
    both = {"api": contracts["attempts"] | provider, "refunds": contracts["never-post"] | provider}
    assert list_repeated(dialect, both, BEHAVIOURS["never-post"].calls) == []


@pytest.mark.slow
def test_operations_beyond_the_rules_of_an_http_route_are_not_repeated(contracts: dict[str, Any]) -> None:
    contract = contracts["with-key"]
    operations = [{"name": f"a-{n}", "path": f"/a/{n}", "retry": contract["retry"]} for n in range(20)]
    api = {"api": contract | {"operations": [*operations, {"name": "z", "method": "PUT", "path": "/z", **NEVER}]}}
    assert len(next(yaml.safe_load_all(render("gateway-api", {"contracts": api}).text))["spec"]["rules"]) <= 16
    assert list_repeated("gateway-api", api, [Call("PUT", "/z", 1)]) == []


def test_dotnet_cannot_repeat_a_forbidden_operation_in_its_own_section(contracts: dict[str, Any]) -> None:
    sections = json.loads(render("dotnet", {"contracts": {"api": contracts["never-post"]}}).text)["Resilience"]
    delays = {name: section["Retry"]["Delay"] for name, section in sections.items()}
    assert delays == {"api": "1.00:00:00", "api-call-0": "1.00:00:00", "api_repeatable": "00:00:00.002"}


@pytest.mark.parametrize(
    ("host", "written", "is_external"),
    [
        ("payments", "payments", False),
        ("payments.shop", "payments.shop.svc.cluster.local", False),
        ("payments.shop.svc", "payments.shop.svc.cluster.local", False),
        ("example.com", "example.com", True),
    ],
)
def test_istio_gets_a_host_that_it_knows(host: str, written: str, is_external: bool) -> None:
    urls = [{"environment": "production", "url": f"http://{host}:8080"}]
    rendering = render_sample("istio", {"contracts.0.base_urls": urls})
    specs = {resource["kind"]: resource["spec"] for resource in yaml.safe_load_all(rendering.text)}
    assert [specs["DestinationRule"]["host"]] == specs["VirtualService"]["hosts"] == [written]
    assert ("ServiceEntry" in specs) is is_external
    assert ("endpoint" in get_losses(rendering)) is (host != written)


def test_istio_lets_a_host_return_after_the_open_time() -> None:
    """An ejected host returns at the first check after its time."""
    breaker = {"failure_percent": 50, "window_seconds": 60, "open_seconds": 7}
    rendering = render_sample("istio", {"contracts.0.policy.circuit_breaker": breaker})
    specs = {resource["kind"]: resource["spec"] for resource in yaml.safe_load_all(rendering.text)}
    detection = specs["DestinationRule"]["subsets"][0]["trafficPolicy"]["outlierDetection"]
    assert sum(int(detection[name].removesuffix("s")) for name in ("baseEjectionTime", "interval")) <= 8


def test_the_manual_and_the_dialects_say_which_files_are_untested() -> None:
    tested = {dialect.name for dialect in DIALECTS if dialect.is_tested}
    assert tested == {*CALLERS, "smallrye", "grpc-service-config"}
    page = (PROJECT / "docs/services/generated-files.md").read_text()
    sentence = page.partition("**Untested:**")[2].partition(".")[0]
    assert set(re.findall("`(.+?)`", sentence)) == {dialect.name for dialect in DIALECTS} - tested
