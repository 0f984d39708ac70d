"""Live settings for Envoy, over xDS with REST, using plain requests and Envoy itself."""

import json
import subprocess
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import httpx
import pytest
import yaml
from django.test import Client
from redis.exceptions import RedisError

from api.live import xds_sent
from registry.dialects import envoy
from registry.dialects.base import CA_BUNDLE
from registry.models import InstanceReport, Integration, Person, Release
from registry.services.live import releases
from server.places import PROJECT
from tests.api.conftest import Issue
from tests.registry.dialects import proxies

CLUSTERS, ROUTES = "/v3/discovery:clusters", "/v3/discovery:routes"
NAME = "orders-to-payments/payments-api"
GUIDE = PROJECT / "docs" / "guides" / "service-developer.md"
HOST = "localhost"
"""Envoy sends the name of the cluster as the Host header, so the cluster is named after the registry's host."""


def ask(client: Client, address: str = CLUSTERS, **body: Any) -> Any:
    return client.post(address, data=body, content_type="application/json")


def test_clusters_and_routes_are_those_of_the_release(service: Client, release: Release) -> None:
    clusters, routes = envoy.build_resources([json.loads(bytes(release.body))])
    for address, resources, kind in ((CLUSTERS, clusters, envoy.CLUSTER), (ROUTES, routes, envoy.ROUTES)):
        answer = ask(service, address, type_url=kind).json()
        assert answer["resources"] == resources
        assert answer["type_url"] == kind
        assert answer["version_info"].startswith(f"{release.number}-")
        assert answer["nonce"] == answer["version_info"]
    assert [each["name"] for each in clusters] == [NAME]


def test_what_envoy_holds_is_not_sent_again_and_kept_as_applied(service: Client, release: Release) -> None:
    node = {"id": "envoy-1", "user_agent_name": "envoy",
            "user_agent_build_version": {"version": {"major_number": 1, "minor_number": 40}}}  # fmt: skip
    version = ask(service, node=node).json()["version_info"]
    assert not InstanceReport.objects.exists()
    again = ask(service, node=node, version_info=version)
    assert (again.status_code, again.content) == (304, b"")
    report = InstanceReport.objects.select_related("instance").get()
    assert (report.instance.name, report.instance.sdk) == ("envoy-1 clusters", "envoy 1.40.0, xDS")
    assert (report.release_number, report.content_hash) == (release.number, release.sha256)
    assert report.refused_number is None


def test_what_envoy_refuses_is_kept_with_its_reason_and_sent_again(service: Client, release: Release) -> None:
    node = {"id": "envoy-1"}
    refused = {"code": 3, "message": "Proto constraint validation failed"}
    answer = ask(service, node=node, version_info="1-old", response_nonce="x", error_detail=refused)
    assert answer.status_code == 200
    report = InstanceReport.objects.get()
    assert (report.refused_number, report.refused_reason) == (release.number, refused["message"])


def test_a_node_that_goes_on_with_an_older_version_has_refused_the_new_one(
    service: Client, release: Release, zoe: Person
) -> None:
    """Over REST, Envoy sends no error_detail. Up to two responses may also have been lost."""
    node = {"id": "envoy-1"}
    first = ask(service, node=node).json()["version_info"]
    ask(service, node=node, version_info=first)
    second = releases.publish(release.revision, release.environment, by=zoe)
    for _ in range(2):
        ask(service, node=node, version_info=first)
        assert InstanceReport.objects.get().refused_number is None
    newest = ask(service, node=node, version_info=first).json()["version_info"]
    report = InstanceReport.objects.get()
    assert (report.release_number, report.refused_number) == (release.number, second.number)
    assert report.refused_reason == "Envoy keeps its previous configuration. See Envoy's log for the reason."
    ask(service, node=node, version_info=newest)
    report.refresh_from_db()
    assert (report.release_number, report.refused_number) == (second.number, None)


def test_a_node_that_starts_again_has_refused_nothing(service: Client, release: Release) -> None:
    node = {"id": "envoy-1"}
    for _ in range(4):
        version = ask(service, node=node).json()["version_info"]
        ask(service, node=node, version_info=version)
    assert InstanceReport.objects.get().refused_number is None


def test_settings_are_sent_without_the_cache(
    service: Client, release: Release, monkeypatch: pytest.MonkeyPatch
) -> None:
    """After one failure, the cache is avoided for a while, because Envoy doesn't wait long."""
    asked = []

    def away(*_: object) -> None:
        asked.append(1)
        raise RedisError

    monkeypatch.setattr(xds_sent, "_paused_until", 0.0)
    monkeypatch.setattr(xds_sent, "cache", SimpleNamespace(get=away, set=away, delete=away))
    for _ in range(4):
        assert ask(service, node={"id": "envoy-1"}).status_code == 200
    assert len(asked) == 1


def test_a_new_release_is_a_new_version(service: Client, release: Release, zoe: Person) -> None:
    before = ask(service).json()["version_info"]
    releases.publish(release.revision, release.environment, by=zoe)
    assert ask(service, version_info=before).status_code == 200


def test_only_the_resources_named_are_sent(service: Client) -> None:
    assert ask(service, resource_names=[NAME]).json()["resources"]
    assert ask(service, resource_names=["*"]).json()["resources"]
    assert ask(service, resource_names=["other"]).json()["resources"] == []


def test_the_token_may_stand_in_the_nodes_metadata(token: str) -> None:
    """Envoy's REST client can't send custom headers."""
    assert ask(Client(), node={"metadata": {"registry_token": token}}).json()["resources"]
    assert ask(Client(), node={"metadata": {"registry_token": "reg_x"}}).status_code == 401
    assert ask(Client()).status_code == 401


def test_a_node_can_name_its_own_file_of_authorities(service: Client) -> None:
    """Fedora, for example, stores its CA certificates elsewhere, and configuration from xDS can't be edited."""
    own = "/etc/pki/tls/certs/ca-bundle.crt"
    [usual], [named] = (
        ask(service, node={"metadata": metadata}).json()["resources"] for metadata in ({}, {"trusted_ca": own})
    )
    assert CA_BUNDLE in json.dumps(usual)
    assert own in json.dumps(named) and CA_BUNDLE not in json.dumps(named)


def test_a_stranger_gets_nothing_and_the_provider_calls_nobody(
    approved: Integration, foreign: str, issue: Issue
) -> None:
    for token in (foreign, issue("payment-service", "production")[1]):
        holder = Client(headers={"authorization": f"Bearer {token}"})
        assert ask(holder).json()["resources"] == []
        assert ask(holder, ROUTES).json()["resources"][0]["virtual_hosts"] == []


@pytest.mark.parametrize(
    "body",
    ["{", "[]", '{"node": 1}', '{"resource_names": 1}', '{"resource_names": [1]}', '{"error_detail": "x"}',
     '{"type_url": "other"}', '{"node": {"id": "a\\u0000b"}, "error_detail": {"code": 3}}'],
)  # fmt: skip
def test_what_cannot_be_read_is_refused_in_words(service: Client, body: str) -> None:
    answer = service.post(CLUSTERS, data=body, content_type="application/json")
    assert answer.status_code == 400
    assert answer.json()["message"].endswith(".")
    assert not InstanceReport.objects.exists()


@contextmanager
def following(live_server: Any, issue: Issue, home: Path) -> Iterator[Callable[[str], str]]:
    """Run Envoy with the configuration from the guide for service developers. Yields a function that reads its admin
    pages.
    """
    token = issue("order-service", "production")[1]
    port = int(live_server.url.rpartition(":")[2])
    (home / "envoy.yaml").write_text(yaml.safe_dump(bootstrap(token, port)))
    command = [proxies.envoy_binary(), "-c", str(home / "envoy.yaml"), "--use-dynamic-base-id", "--concurrency", "1",
               "-l", "warn", "--admin-address-path", str(home / "admin")]  # fmt: skip

    def page(name: str) -> str:
        return httpx.get(f"http://{(home / 'admin').read_text()}/{name}", timeout=5).text

    with (home / "log").open("w") as log, subprocess.Popen(command, stdout=log, stderr=log) as running:
        try:
            until(lambda: InstanceReport.objects.count() == 2, home / "log")
            yield page
        finally:
            running.terminate()


def test_envoy_itself_follows(
    transactional_db: None, live_server: Any, approved: Integration, issue: Issue, tmp_path: Path
) -> None:
    with following(live_server, issue, tmp_path) as page:
        clusters, routes = page("clusters"), page("config_dump")
    assert NAME in clusters
    assert "payments-api.orders-to-payments" in routes
    names = sorted(InstanceReport.objects.values_list("instance__name", flat=True))
    assert names == ["sidecar clusters", "sidecar routes"]
    assert set(InstanceReport.objects.values_list("refused_number", flat=True)) == {None}


def test_what_envoy_itself_refuses_is_seen(
    transactional_db: None,
    live_server: Any,
    approved: Integration,
    issue: Issue,
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """Envoy refuses a cluster if the file with its CA certificates is missing."""
    with following(live_server, issue, tmp_path):
        monkeypatch.setattr(envoy, "CA_BUNDLE", str(tmp_path / "missing.crt"))
        refused = InstanceReport.objects.filter(
            refused_reason="Envoy keeps its previous configuration. See Envoy's log for the reason."
        )
        until(refused.exists, tmp_path / "log")
    assert refused.get().instance.name == "sidecar clusters"
    assert "missing.crt" in (tmp_path / "log").read_text()


def until(holds: Any, log: Path) -> None:
    end = time.monotonic() + 60
    while not holds():
        assert time.monotonic() < end, log.read_text()[-2_000:]
        time.sleep(0.2)


def bootstrap(token: str, port: int) -> dict[str, Any]:
    """Return the configuration from the guide, changed to use a registry on this machine."""
    example = next(each for each in GUIDE.read_text().split("```") if "dynamic_resources" in each)
    here = example.replace("reg_…", token).replace("registry.example.com", HOST).replace("orders-1", "sidecar")
    told = yaml.safe_load(here.replace("refresh_delay: 5s", "refresh_delay: 0.3s"))
    manager = {
        "@type": f"{envoy.TYPES}.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager",
        "stat_prefix": "out",
        **{name: told.pop(name) for name in ("rds", "http_filters")},
    }
    registry = {"address": {"socket_address": {"address": "127.0.0.1", "port_value": port}}}
    anywhere = {"socket_address": {"address": "127.0.0.1", "port_value": 0}}
    return {
        **told,
        "admin": {"address": anywhere},
        "static_resources": {
            "clusters": [
                {"name": HOST, "type": "STATIC", "connect_timeout": "2s", "load_assignment": {
                    "cluster_name": HOST, "endpoints": [{"lb_endpoints": [{"endpoint": registry}]}]}}
            ],
            "listeners": [
                {"name": "out", "address": anywhere,
                 "filter_chains": [{"filters": [{"name": "hcm", "typed_config": manager}]}]}
            ],
        },
    }  # fmt: skip
