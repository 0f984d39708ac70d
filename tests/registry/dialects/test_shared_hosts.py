"""Several contracts on one host, each with its own policy, in a service mesh and behind a gateway."""

import copy
from typing import Any

import pytest
import yaml

from registry.dialects import Rendering
from registry.live.document import compile_settings
from registry.record import documents
from tests.registry.rules.sample import SAMPLE

from .test_dialects import written

HOST = "https://pay.example.com"


def both(name: str, first: str = f"{HOST}/v1/orders", second: str = f"{HOST}/v1/refunds") -> Rendering:
    """Convert two contracts: orders are retried three times, refunds never."""
    document = copy.deepcopy(SAMPLE)
    contracts = []
    for contract, url, retries in (("orders", first, 3), ("refunds", second, 0)):
        made = copy.deepcopy(document["contracts"][0])
        made |= {"name": contract, "base_urls": [{"environment": "production", "url": url}]}
        made["policy"]["retry"]["max_retries"] = retries
        made["policy"]["timeouts"]["connect_ms"] = 100 * (retries + 1)
        contracts.append(made)
    record = documents.parse({"contracts": contracts})
    return written(name, compile_settings(record, "production"))


def of_kind(rendering: Rendering, kind: str) -> list[dict[str, Any]]:
    return [each["spec"] for each in yaml.safe_load_all(rendering.text) if each["kind"] == kind]


def routed(service: dict[str, Any], path: str, port: int) -> dict[str, Any]:
    """Return the first route that matches a call, as Istio does."""

    def takes(match: dict[str, Any]) -> bool:
        uri = match.get("uri", {"prefix": ""})
        fits = path == uri["exact"] if "exact" in uri else path.startswith(uri["prefix"])
        return fits and match.get("port", port) == port

    found = next(each for each in service["http"] if any(map(takes, each.get("match", [{}]))))
    return dict(found)


@pytest.mark.parametrize(
    ("path", "name"),
    [
        ("/v1/orders", "orders"),
        ("/v1/orders/1", "orders"),
        ("/v1/refunds/1", "refunds"),
        ("/v1/refunds-old", "other-calls"),
    ],
)
def test_istio_routes_each_contract_by_its_path(path: str, name: str) -> None:
    [service] = of_kind(both("istio"), "VirtualService")
    route = routed(service, path, 80)
    assert route["name"] == name
    assert route.get("retries", {}).get("attempts") == {"orders": 3, "refunds": 0}.get(name)


def test_istio_has_a_policy_for_each_contract_and_speaks_tls_only_for_them() -> None:
    rendering = both("istio")
    [rule] = of_kind(rendering, "DestinationRule")
    [common] = rule["trafficPolicy"]["portLevelSettings"]
    assert (common["port"]["number"], common["tls"]["mode"]) == (80, "SIMPLE")
    policies = {each["name"]: each["trafficPolicy"] for each in rule["subsets"]}
    connecting = {name: each["connectionPool"]["tcp"]["connectTimeout"] for name, each in policies.items()}
    assert connecting == {"orders": "0.4s", "refunds": "0.1s"}
    assert {each["tls"]["mode"] for each in policies.values()} == {"SIMPLE"}
    [entry] = of_kind(rendering, "ServiceEntry")
    assert [(each["number"], each["protocol"], each.get("targetPort")) for each in entry["ports"]] == [
        (80, "HTTP", 443),
        (443, "HTTPS", None),
    ]
    told = {each.path: each.instead for each in rendering.losses}
    assert told["contracts[orders].endpoint"] == "Call http://pay.example.com/v1/orders: the sidecar adds TLS."


def test_istio_sends_calls_inside_the_cluster_as_they_are() -> None:
    inside = "http://payments.shop.svc.cluster.local:8080"
    rendering = both("istio", f"{inside}/orders", f"{inside}/refunds")
    assert of_kind(rendering, "ServiceEntry") == []
    [rule], [service] = of_kind(rendering, "DestinationRule"), of_kind(rendering, "VirtualService")
    assert "tls" not in str(rule)
    assert routed(service, "/refunds", 8080)["name"] == "refunds"


def test_istio_keeps_the_port_of_a_service_that_speaks_tls_itself() -> None:
    inside = "https://payments.shop.svc.cluster.local"
    rendering = both("istio", f"{inside}/orders", f"{inside}/refunds")
    [service] = of_kind(rendering, "VirtualService")
    assert of_kind(rendering, "ServiceEntry") == []
    assert routed(service, "/refunds", 443)["name"] == "refunds"


def test_istio_takes_a_name_with_dots() -> None:
    document = copy.deepcopy(SAMPLE)
    document["contracts"][0]["name"] = "payments.api"
    rendering = written("istio", compile_settings(documents.parse(document), "production"))
    [rule], [service] = of_kind(rendering, "DestinationRule"), of_kind(rendering, "VirtualService")
    [subset] = rule["subsets"]
    assert "." not in subset["name"]
    assert service["http"][0]["route"][0]["destination"]["subset"] == subset["name"]


def test_a_gateway_routes_each_contract_by_its_path_and_verifies_the_provider_once() -> None:
    rendering = both("gateway-api")
    rules = [each["rules"][0] for each in of_kind(rendering, "HTTPRoute")]
    retries = {each["matches"][0]["path"]["value"]: each.get("retry", {}).get("attempts") for each in rules}
    assert retries == {"/v1/orders": 3, "/v1/refunds": None}
    [policy] = of_kind(rendering, "BackendTLSPolicy")
    assert [each["name"] for each in policy["targetRefs"]] == ["payment-service"]
    assert policy["validation"] == {"wellKnownCACertificates": "System", "hostname": "pay.example.com"}


def test_a_gateway_verifies_a_service_by_one_name_and_says_so() -> None:
    rendering = both("gateway-api", second="https://refunds.example.com/v1")
    assert len(of_kind(rendering, "BackendTLSPolicy")) == 1
    told = {each.path: each.instead for each in rendering.losses}
    assert told["contracts[refunds].endpoint"] == "payment-service is verified by one name, which is pay.example.com."


@pytest.mark.parametrize("name", ["istio", "gateway-api"])
def test_of_two_contracts_at_one_address_the_second_is_told(name: str) -> None:
    rendering = both(name, second=f"{HOST}/v1/orders")
    told = {each.path: each.instead for each in rendering.losses}
    assert told["contracts[refunds]"] == "Uses the same address as orders, whose policy applies to both."
    assert "refunds" not in rendering.text
