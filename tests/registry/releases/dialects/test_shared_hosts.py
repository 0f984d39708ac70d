"""Several contracts on one host, each with its own policy, in a service mesh and behind a gateway."""

import copy
from typing import Any

import pytest
import yaml

from registry.delivery.document import compile_settings
from registry.design.record import documents
from registry.releases.dialects import Rendering
from tests.registry.design.rules.sample import SAMPLE

from .rendering import render

HOST = "https://pay.example.com"


def render_two_contracts(name: str, first: str = f"{HOST}/v1/orders", second: str = f"{HOST}/v1/refunds") -> Rendering:
    """Convert two contracts: orders are retried three times, refunds never."""
    document = copy.deepcopy(SAMPLE)
    contracts = []
    for contract, url, retries in (("orders", first, 3), ("refunds", second, 0)):
        entry = copy.deepcopy(document["contracts"][0])
        entry |= {"name": contract, "base_urls": [{"environment": "production", "url": url}]}
        entry["policy"]["retry"]["max_retries"] = retries
        entry["policy"]["timeouts"]["connect_ms"] = 100 * (retries + 1)
        contracts.append(entry)
    record = documents.parse({"contracts": contracts})
    return render(name, compile_settings(record, "production"))


def list_specs(rendering: Rendering, kind: str) -> list[dict[str, Any]]:
    return [resource["spec"] for resource in yaml.safe_load_all(rendering.text) if resource["kind"] == kind]


def find_route(service: dict[str, Any], path: str, port: int) -> dict[str, Any]:
    """Return the first route that matches a call, as Istio does."""

    def matches(match: dict[str, Any]) -> bool:
        uri = match.get("uri", {"prefix": ""})
        fits = path == uri["exact"] if "exact" in uri else path.startswith(uri["prefix"])
        return fits and match.get("port", port) == port

    route = next(candidate for candidate in service["http"] if any(map(matches, candidate.get("match", [{}]))))
    return dict(route)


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
    [service] = list_specs(render_two_contracts("istio"), "VirtualService")
    route = find_route(service, path, 80)
    assert route["name"] == name
    assert route["retries"]["attempts"] == {"orders": 3, "refunds": 0, "other-calls": 0}[name]


def test_istio_has_a_policy_for_each_contract_and_speaks_tls_only_for_them() -> None:
    rendering = render_two_contracts("istio")
    [rule] = list_specs(rendering, "DestinationRule")
    [common] = rule["trafficPolicy"]["portLevelSettings"]
    assert (common["port"]["number"], common["tls"]["mode"]) == (80, "SIMPLE")
    policies = {subset["name"]: subset["trafficPolicy"] for subset in rule["subsets"]}
    connecting = {name: policy["connectionPool"]["tcp"]["connectTimeout"] for name, policy in policies.items()}
    assert connecting == {"orders": "0.4s", "refunds": "0.1s"}
    assert {policy["tls"]["mode"] for policy in policies.values()} == {"SIMPLE"}
    [entry] = list_specs(rendering, "ServiceEntry")
    assert [(port["number"], port["protocol"], port.get("targetPort")) for port in entry["ports"]] == [
        (80, "HTTP", 443),
        (443, "HTTPS", None),
    ]
    reported = {loss.path: loss.instead for loss in rendering.losses}
    assert reported["contracts[orders].endpoint"] == "Call http://pay.example.com/v1/orders: the sidecar adds TLS."


def test_istio_sends_calls_inside_the_cluster_as_they_are() -> None:
    inside = "http://payments.shop.svc.cluster.local:8080"
    rendering = render_two_contracts("istio", f"{inside}/orders", f"{inside}/refunds")
    assert list_specs(rendering, "ServiceEntry") == []
    [rule], [service] = list_specs(rendering, "DestinationRule"), list_specs(rendering, "VirtualService")
    assert "tls" not in str(rule)
    assert find_route(service, "/refunds", 8080)["name"] == "refunds"


def test_istio_keeps_the_port_of_a_service_that_speaks_tls_itself() -> None:
    inside = "https://payments.shop.svc.cluster.local"
    rendering = render_two_contracts("istio", f"{inside}/orders", f"{inside}/refunds")
    [service] = list_specs(rendering, "VirtualService")
    assert list_specs(rendering, "ServiceEntry") == []
    assert find_route(service, "/refunds", 443)["name"] == "refunds"


def test_istio_accepts_a_contract_name_with_dots() -> None:
    document = copy.deepcopy(SAMPLE)
    document["contracts"][0]["name"] = "payments.api"
    rendering = render("istio", compile_settings(documents.parse(document), "production"))
    [rule], [service] = list_specs(rendering, "DestinationRule"), list_specs(rendering, "VirtualService")
    [subset] = rule["subsets"]
    assert "." not in subset["name"]
    assert service["http"][0]["route"][0]["destination"]["subset"] == subset["name"]


def test_a_gateway_routes_each_contract_by_its_path_and_verifies_the_provider_once() -> None:
    rendering = render_two_contracts("gateway-api")
    rules = [route["rules"][0] for route in list_specs(rendering, "HTTPRoute")]
    retries = {rule["matches"][0]["path"]["value"]: rule.get("retry", {}).get("attempts") for rule in rules}
    assert retries == {"/v1/orders": 3, "/v1/refunds": None}
    [policy] = list_specs(rendering, "BackendTLSPolicy")
    assert [target["name"] for target in policy["targetRefs"]] == ["payment-service"]
    assert policy["validation"] == {"wellKnownCACertificates": "System", "hostname": "pay.example.com"}


def test_gateway_reports_that_a_service_is_verified_by_one_hostname() -> None:
    rendering = render_two_contracts("gateway-api", second="https://refunds.example.com/v1")
    assert len(list_specs(rendering, "BackendTLSPolicy")) == 1
    reported = {loss.path: loss.instead for loss in rendering.losses}
    assert (
        reported["contracts[refunds].endpoint"] == "payment-service is verified by one name, which is pay.example.com."
    )


@pytest.mark.parametrize("name", ["istio", "gateway-api"])
def test_second_contract_at_the_same_address_is_reported(name: str) -> None:
    rendering = render_two_contracts(name, second=f"{HOST}/v1/orders")
    reported = {loss.path: loss.instead for loss in rendering.losses}
    assert reported["contracts[refunds]"] == "Uses the same address as orders, whose policy applies to both."
    assert "refunds" not in rendering.text
