"""The files of two integrations are loaded together. Their contracts have the same name."""

import json
import re
from typing import Any

import pytest
import yaml

from registry.delivery.document import compile_settings
from registry.design.record import documents
from registry.releases.dialects import DIALECTS, find
from registry.releases.dialects.neighbours import build_unique_name, write_file

from . import flaky, proxies

POLICY = {
    "retry": {"max_retries": 2, "retry_on_statuses": [503]},
    "retry_budget": {"share_percent": 20},
    "rate_limit": {"requests_per_minute": 60_000, "burst_per_second": 1_000, "max_concurrent_calls": 50},
    "circuit_breaker": {"failure_percent": 50},
}


def build_settings(integration, url="https://pay.example.com/v1", policy=POLICY):
    contract = {"name": "api", "protocol": "rest", "consumer": "shop", "provider": "pay", "policy": policy}
    contract["base_urls"] = [{"environment": "production", "url": url}]
    return compile_settings(documents.parse({"contracts": [contract]}), "production") | {"integration": integration}


def write(name, settings, **options):
    dialect = find(name)
    assert dialect
    return write_file(dialect, settings, **{"has_unique_names": True, **options})


def read_kubernetes(text):
    for resource in yaml.safe_load_all(text):
        yield resource["kind"], resource["metadata"]["name"]
        for policies in resource["spec"].get("policies", {}).values():
            yield from policies


def read_spring(text):
    for kind in yaml.safe_load(text)["resilience4j"].values():
        yield from kind["instances"]
    yield from re.findall(r"id: .+|Host=.+", text)


def read_kong(text):
    document = yaml.safe_load(text)
    for service, upstream in zip(document["services"], document["upstreams"], strict=True):
        [route] = service["routes"]
        yield from (service["name"], upstream["name"], route["name"], *route["hosts"])


def read_traefik(text):
    for section in yaml.safe_load(text)["http"].values():
        yield from section
    yield from re.findall(r"Host\(.+", text)


SHARED_NAMES: dict[str, Any] = {
    **dict.fromkeys(("istio", "dapr", "gateway-api", "envoy-gateway"), read_kubernetes),
    **dict.fromkeys(("resilience4j", "spring-cloud-gateway"), read_spring),
    "kong": read_kong,
    "traefik": read_traefik,
    "envoy": re.compile(r"cluster: (.+)").findall,
    "smallrye": re.compile(r"(.+)=").findall,
    "nginx": re.compile(r"(?:\bupstream | server_name |zone=)\S+").findall,
    "haproxy": re.compile(r"(?m)^\w+ .+").findall,
    "azure-api-management": re.compile(r"parent: service\s+name: (.+)").findall,
    "dotnet": lambda text: json.loads(text)["Resilience"],
    "aws-api-gateway": lambda text: json.loads(text)["Resources"],
}


@pytest.mark.parametrize("name", [dialect.name for dialect in DIALECTS])
def test_only_files_with_short_names_collide_and_they_say_so(name):
    pair = [build_settings("pay"), build_settings("refund")]
    short_files = [write(name, settings, has_unique_names=False) for settings in pair]
    unique_files = [write(name, settings) for settings in pair]
    if name not in SHARED_NAMES:
        assert short_files == unique_files
        return

    read_names = SHARED_NAMES[name]
    assert set(read_names(short_files[0].text)) & set(read_names(short_files[1].text))
    assert not set(read_names(unique_files[0].text)) & set(read_names(unique_files[1].text))
    assert {loss.path for loss in short_files[0].losses} ^ {loss.path for loss in unique_files[0].losses} == {"names"}
    losses = write(name, pair[0], has_unique_names=False, neighbours=pair[1:]).losses
    assert [loss.severity for loss in losses if "Collides with api of refund" in loss.instead] == ["warning"]


def test_odd_names_stay_distinct_and_valid():
    parts = ["a", "a-a", "a--a", "a---a", "a.a", "a" * 35 + ".bbbbbbbbbbbb", "a" * 60, "a" * 61]
    names = {build_unique_name(integration, contract) for integration in parts for contract in parts}
    assert len(names) == len(parts) ** 2
    assert all(len(name) <= 46 and ".-" not in name for name in names)


@pytest.mark.long("formats")
@pytest.mark.parametrize("name", ["nginx", "haproxy", "traefik"])
def test_one_proxy_serves_both_integrations(name, tmp_path):
    with flaky.serve_http() as first, flaky.serve_http() as second:
        providers = {"pay.eu": first, "refund" * 10: second}
        texts = []
        for slug, provider in providers.items():
            texts.append(write(name, build_settings(slug, f"http://127.0.0.1:{provider.port}")).text)
        text = "\n".join(texts)
        if name == "traefik":
            one, other = (yaml.safe_load(text)["http"] for text in texts)
            text = yaml.safe_dump({"http": {kind: one[kind] | other[kind] for kind in one}})

        with getattr(proxies, name)(text, tmp_path) as proxy:
            for slug in [*providers] * 10:
                assert proxy.query(build_unique_name(slug, "api"), path=f"/{slug}").status == 200
            for unknown_host in ("api", "other--api"):
                assert proxy.query(unknown_host).status in (404, 503)

    for slug, provider in providers.items():
        assert provider.paths == [f"/{slug}"] * 10


def test_nginx_only_refuses_other_hosts_with_unique_names():
    settings = build_settings("pay")
    assert "\n    if ($host != $server_name) { return 404; }\n" in write("nginx", settings).text
    assert "$host" not in write("nginx", settings, has_unique_names=False).text


@pytest.mark.parametrize("has_unique_names", [True, False])
def test_kong_only_syncs_what_the_file_is_about(has_unique_names):
    def read_tags(settings, **options):
        text = write("kong", settings, has_unique_names=has_unique_names, **options).text
        return set(yaml.safe_load(text)["_info"]["select_tags"])

    settings = build_settings("pay")
    assert read_tags(settings).isdisjoint(read_tags(build_settings("refund")))
    assert read_tags(settings | {"contracts": {}}) == read_tags(settings) < read_tags(settings, only_contract="api")


def test_dotnet_repeats_no_call_with_0_retries():
    text = write("dotnet", build_settings("pay", policy={"retry": {"max_retries": 0}})).text
    retry = json.loads(text)["Resilience"]["pay--api"]["Retry"]
    assert (retry["Delay"], retry["ShouldRetryAfterHeader"]) == ("1.00:00:00", False)


def test_each_route_of_istio_names_a_port_if_the_host_has_two():
    entry, _, service = yaml.safe_load_all(write("istio", build_settings("pay")).text)
    assert [port["number"] for port in entry["spec"]["ports"]] == [80, 443]
    assert {route["route"][0]["destination"]["port"]["number"] for route in service["spec"]["http"]} == {80}


@pytest.mark.parametrize("is_forbidden", [True, False])
def test_istio_says_when_other_calls_lose_their_retries(is_forbidden):
    settings = build_settings("pay", "https://localhost:9133/v1")
    contract = settings["contracts"]["api"]
    contract |= {"protocol": "grpc", "idempotent": True, "idempotency_header": None}
    if is_forbidden:
        contract["operations"] = [{"name": "export", "method": "GET", "path": "/export", "retry": {"max_retries": 0}}]
    rendering = write("istio", settings)
    _, service = yaml.safe_load_all(rendering.text)
    other_calls = service["spec"]["http"][-1]
    assert (other_calls.get("retries") == {"attempts": 0}) == is_forbidden
    assert any(loss.path == "contracts[api].other_calls" for loss in rendering.losses) == is_forbidden
    # A port would also divert the calls to the Service's other ports.
    assert other_calls["route"] == [{"destination": {"host": "localhost"}}]
