"""Files for monitoring tools over the API."""

from typing import Any

import pytest
import yaml

from registry.models import Environment, Integration, Person
from registry.monitoring.rendering import RENDERINGS
from tests import sample_data
from tests.api.checked import CheckedClient
from tests.api.conftest import ClientFactory
from tests.queries import QueryLimit

DETAIL = "/api/v1/integrations/orders-to-payments/monitoring"
ALL = "/api/v1/monitoring"


@pytest.fixture
def reader(mallory: Person, client_for: ClientFactory) -> CheckedClient:
    return client_for(mallory)


@pytest.mark.slow
@pytest.mark.parametrize("where", [DETAIL, ALL])
@pytest.mark.parametrize("rendering", RENDERINGS, ids=lambda rendering: rendering.name)
def test_rendered_file_returns_304_until_changed(
    approved: Integration, reader: CheckedClient, where: str, rendering: Any
) -> None:
    with QueryLimit(15) as rendering_statements:
        response = reader.get(f"{where}/{rendering.name}")
    assert response.status_code == 200
    assert response["Content-Type"] == f"{rendering.media_type}; charset=utf-8"
    assert response.content
    conditional_headers = {"If-None-Match": response["ETag"]}
    with QueryLimit(len(rendering_statements) - 1):
        again = reader.get(f"{where}/{rendering.name}", headers=conditional_headers)
    assert (again.status_code, again.content) == (304, b"")
    Environment.objects.filter(slug="staging").update(is_production=True)
    assert reader.get(f"{where}/{rendering.name}", headers=conditional_headers).status_code == 200


def test_only_integrations_in_force_are_written(approved: Integration, draft: Any, reader: CheckedClient) -> None:
    groups = yaml.safe_load(reader.get(f"{ALL}/prometheus-rules").content)["groups"]
    assert [group["name"] for group in groups] == ["orders-to-payments"]
    Integration.objects.update(state=Integration.State.RETIRED)
    assert yaml.safe_load(reader.get(f"{ALL}/prometheus-rules").content) == {"groups": []}
    assert reader.get(f"{DETAIL}/prometheus-rules").status_code == 404


def test_unknown_rendering_lists_the_known_names(approved: Integration, reader: CheckedClient) -> None:
    for where in (DETAIL, ALL):
        response = reader.get(f"{where}/nagios")
        assert response.status_code == 404
        assert "prometheus-rules" in response.json()["fix"]


@pytest.mark.slow
def test_the_operator_sends_to_the_registry(approved: Integration, reader: CheckedClient) -> None:
    resources = yaml.safe_load_all(reader.get(f"{ALL}/alertmanager-config-resources").content)
    has_token = {resource["metadata"]["name"]: "registry-token" in str(resource) for resource in resources}
    assert has_token == {"integration-orders-to-payments": False, "registry-orders-to-payments": True}


ROUTES = [{"condition": "Anything", "channel": "slack", "target": target} for target in ("#checkout", "#payments")]
BREAKER = {
    "name": "integration_circuit_open",
    "condition": "equals",
    "threshold": "1",
    "type": "gauge",
    "lasting": "PT0S",
    "severity": "critical",
}


class TestRecordWithAlerts:
    @pytest.fixture
    def design_document(self) -> dict[str, Any]:
        document = sample_data.build_document(monitoring={"metrics": [BREAKER], "alert_routes": ROUTES})
        document["contracts"][0]["policy"].setdefault("circuit_breaker", {})["alert_after_seconds"] = 17
        return document

    @pytest.mark.long("monitoring")
    def test_the_breaker_alert_has_the_delay_of_the_contract(
        self, approved: Integration, reader: CheckedClient
    ) -> None:
        [group] = yaml.safe_load(reader.get(f"{DETAIL}/prometheus-rules").content)["groups"]
        assert [rule["for"] for rule in group["rules"] if rule.get("alert") == "IntegrationCircuitOpen"] == ["17s"]

    @pytest.mark.slow
    def test_each_slack_route_has_one_webhook(self, approved: Integration, reader: CheckedClient) -> None:
        def list_secrets(query: str) -> list[str]:
            receivers = yaml.safe_load(reader.get(f"{ALL}/alertmanager{query}").content)["receivers"]
            configs = [config for receiver in receivers for config in receiver.get("slack_configs", [])]
            assert all(config["send_resolved"] for config in configs)
            return [config["api_url_file"].removeprefix("/etc/alertmanager/secrets/") for config in configs]

        assert list_secrets("") == ["slack-checkout", "slack-payments"]
        assert list_secrets("?shared_slack=true") == ["slack", "slack"]
        assert list_secrets("?shared_slack=false") == ["slack-checkout", "slack-payments"]
        assert reader.get(f"{ALL}/alertmanager?shared_slack=perhaps").status_code == 422
