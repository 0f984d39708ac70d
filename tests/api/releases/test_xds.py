"""Live settings for Envoy, over xDS with REST, using plain requests and Envoy itself."""

import json
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from django.test import Client
from redis.exceptions import RedisError

from api.releases import xds_sent
from registry.models import InstanceReport, Integration, Person, Release
from registry.releases import releases
from registry.releases.dialects import envoy
from registry.releases.dialects.base import CA_BUNDLE
from tests.api.conftest import TokenFactory
from tests.api.releases.envoy import run_envoy, wait_until

CLUSTERS, ROUTES = "/v3/discovery:clusters", "/v3/discovery:routes"
NAME = "orders-to-payments/payments-api"


def discover(client: Client, address: str = CLUSTERS, **body: Any) -> Any:
    return client.post(address, data=body, content_type="application/json")


def test_clusters_and_routes_are_those_of_the_release(service: Client, release: Release) -> None:
    clusters, routes = envoy.build_resources([json.loads(bytes(release.body))])
    for address, resources, kind in ((CLUSTERS, clusters, envoy.CLUSTER), (ROUTES, routes, envoy.ROUTES)):
        body = discover(service, address, type_url=kind).json()
        assert body["resources"] == resources
        assert body["type_url"] == kind
        assert body["version_info"].startswith(f"{release.number}-")
        assert body["nonce"] == body["version_info"]
    assert [cluster["name"] for cluster in clusters] == [NAME]


@pytest.mark.parametrize("numbers", [{"major_number": 1, "minor_number": 40}, {"majorNumber": 1, "minorNumber": 40}])
def test_acknowledged_version_returns_304_and_is_recorded_as_applied(service, release, numbers) -> None:
    node = {"id": "envoy-1", "user_agent_name": "envoy", "user_agent_build_version": {"version": numbers}}
    version = discover(service, node=node).json()["version_info"]
    assert not InstanceReport.objects.exists()
    again = discover(service, node=node, version_info=version)
    assert (again.status_code, again.content) == (304, b"")
    report = InstanceReport.objects.select_related("instance").get()
    assert (report.instance.name, report.instance.sdk) == ("envoy-1 clusters", "envoy 1.40.0, xDS")
    assert (report.release_number, report.content_hash) == (release.number, release.sha256)
    assert report.refused_number is None


def test_rejected_version_is_recorded_with_its_reason_and_resent(service: Client, release: Release) -> None:
    node = {"id": "envoy-1"}
    error_detail = {"code": 3, "message": "Proto constraint validation failed"}
    response = discover(service, node=node, version_info="1-old", response_nonce="x", error_detail=error_detail)
    assert response.status_code == 200
    report = InstanceReport.objects.get()
    assert (report.refused_number, report.refused_reason) == (release.number, error_detail["message"])


def test_node_staying_on_an_older_version_counts_as_refusal(service: Client, release: Release, zoe: Person) -> None:
    """Over REST, Envoy sends no error_detail. Up to two responses may also have been lost."""
    node = {"id": "envoy-1"}
    first = discover(service, node=node).json()["version_info"]
    discover(service, node=node, version_info=first)
    second = releases.publish(release.revision, release.environment, by=zoe)
    for _ in range(2):
        discover(service, node=node, version_info=first)
        assert InstanceReport.objects.get().refused_number is None
    newest = discover(service, node=node, version_info=first).json()["version_info"]
    report = InstanceReport.objects.get()
    assert (report.release_number, report.refused_number) == (release.number, second.number)
    assert report.refused_reason == "Envoy keeps its previous configuration. See Envoy's log for the reason."
    discover(service, node=node, version_info=newest)
    report.refresh_from_db()
    assert (report.release_number, report.refused_number) == (second.number, None)


def test_node_restart_does_not_count_as_refusal(service: Client, release: Release) -> None:
    node = {"id": "envoy-1"}
    for _ in range(4):
        version = discover(service, node=node).json()["version_info"]
        discover(service, node=node, version_info=version)
    assert InstanceReport.objects.get().refused_number is None


def test_settings_are_sent_without_the_cache(
    service: Client, release: Release, monkeypatch: pytest.MonkeyPatch
) -> None:
    """After one failure, the cache is avoided for a while, because Envoy doesn't wait long."""
    cache_calls = []

    def fail(*_: object) -> None:
        cache_calls.append(1)
        raise RedisError

    monkeypatch.setattr(xds_sent, "_paused_until", 0.0)
    monkeypatch.setattr(xds_sent, "cache", SimpleNamespace(get=fail, set=fail, delete=fail))
    for _ in range(4):
        assert discover(service, node={"id": "envoy-1"}).status_code == 200
    assert len(cache_calls) == 1


def test_a_new_release_is_a_new_version(service: Client, release: Release, zoe: Person) -> None:
    before = discover(service).json()["version_info"]
    releases.publish(release.revision, release.environment, by=zoe)
    assert discover(service, version_info=before).status_code == 200


def test_only_the_resources_named_are_sent(service: Client) -> None:
    assert discover(service, resource_names=[NAME]).json()["resources"]
    assert discover(service, resource_names=["*"]).json()["resources"]
    assert discover(service, resource_names=["other"]).json()["resources"] == []


def test_token_is_accepted_in_node_metadata(token: str) -> None:
    """Envoy's REST client can't send custom headers."""
    assert discover(Client(), node={"metadata": {"registry_token": token}}).json()["resources"]
    assert discover(Client(), node={"metadata": {"registry_token": "reg_x"}}).status_code == 401
    assert discover(Client()).status_code == 401


def test_node_can_name_its_own_ca_file(service: Client) -> None:
    """Fedora, for example, stores its CA certificates elsewhere, and configuration from xDS can't be edited."""
    ca_path = "/etc/pki/tls/certs/ca-bundle.crt"
    [default_cluster], [custom_cluster] = (
        discover(service, node={"metadata": metadata}).json()["resources"] for metadata in ({}, {"trusted_ca": ca_path})
    )
    assert CA_BUNDLE in json.dumps(default_cluster)
    assert ca_path in json.dumps(custom_cluster) and CA_BUNDLE not in json.dumps(custom_cluster)


def test_non_party_and_provider_get_no_resources(
    approved: Integration, foreign: str, issue_service_token: TokenFactory
) -> None:
    for token in (foreign, issue_service_token("payment-service", "production")[1]):
        holder = Client(headers={"authorization": f"Bearer {token}"})
        assert discover(holder).json()["resources"] == []
        assert discover(holder, ROUTES).json()["resources"][0]["virtual_hosts"] == []


@pytest.mark.parametrize(
    "body",
    ["{", "[]", '{"node": 1}', '{"resource_names": 1}', '{"resource_names": [1]}', '{"error_detail": "x"}',
     '{"type_url": "other"}', '{"node": {"id": "a\\u0000b"}, "error_detail": {"code": 3}}'],
)  # fmt: skip
def test_unreadable_request_returns_400_with_a_message(service: Client, body: str) -> None:
    response = service.post(CLUSTERS, data=body, content_type="application/json")
    assert response.status_code == 400
    assert response.json()["message"].endswith(".")
    assert not InstanceReport.objects.exists()


@pytest.mark.long("releases")
@pytest.mark.programs
def test_real_envoy_applies_clusters_and_routes(
    transactional_db: None, live_server: Any, approved: Integration, issue_service_token: TokenFactory, tmp_path: Path
) -> None:
    with run_envoy(live_server, issue_service_token, tmp_path) as page:
        clusters, routes = page("clusters"), page("config_dump")
    assert NAME in clusters
    assert "payments-api.orders-to-payments" in routes
    names = sorted(InstanceReport.objects.values_list("instance__name", flat=True))
    assert names == ["sidecar clusters", "sidecar routes"]
    assert set(InstanceReport.objects.values_list("refused_number", flat=True)) == {None}


@pytest.mark.long("releases")
@pytest.mark.programs
def test_real_envoy_refusal_is_recorded(
    transactional_db: None,
    live_server: Any,
    approved: Integration,
    issue_service_token: TokenFactory,
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """Envoy refuses a cluster if the file with its CA certificates is missing."""
    with run_envoy(live_server, issue_service_token, tmp_path):
        monkeypatch.setattr(envoy, "CA_BUNDLE", str(tmp_path / "missing.crt"))
        refused_reports = InstanceReport.objects.filter(
            refused_reason="Envoy keeps its previous configuration. See Envoy's log for the reason."
        )
        wait_until(refused_reports.exists, tmp_path / "log")
    assert refused_reports.get().instance.name == "sidecar clusters"
    assert "missing.crt" in (tmp_path / "log").read_text()
