"""The Operator's resources in a real Alertmanager. The test translates them, as the Operator would."""

import json
import re

import httpx
import pytest
import yaml

from registry.models import Alert
from tests.alerting.servers import OWN_FILE, wait_for

pytestmark = pytest.mark.faults
SECRET_FIELDS = {"urlSecret": "url", "credentials": "credentials"}


def translate(node, secrets):
    if isinstance(node, list):
        return [translate(child, secrets) for child in node]
    if not isinstance(node, dict):
        return node
    if "matchType" in node:
        return node["name"] + node["matchType"] + json.dumps(node["value"])
    translated = {}
    for name, child in node.items():
        if name in SECRET_FIELDS:
            translated[SECRET_FIELDS[name]] = (secrets / child["key"]).read_text().strip()
        elif name in ("name", "receiver"):
            translated[name] = f"monitoring/resource/{child}"
        else:
            translated[re.sub("([A-Z])", r"_\1", name).lower()] = translate(child, secrets)
    return translated


@pytest.mark.long("telemetry")
def test_the_registry_gets_alerts_only_if_its_receiver_is_asked_for(monitoring, report_breaker):
    def fetch(**query):
        url = f"{monitoring.registry_url}/api/v1/monitoring/alertmanager-config-resources"
        return httpx.get(url, params=query, headers={"Authorization": f"Bearer {monitoring.secret}"})

    unasked, asked = fetch(), fetch(send_to_registry="true")
    assert "registry-token" not in unasked.text and unasked.headers["ETag"] != asked.headers["ETag"]
    assert fetch(send_to_registry="perhaps").status_code == 422

    assert monitoring.sync() == 0
    (monitoring.folder / "secrets/registry-token").write_text(monitoring.secret)
    spec = translate(yaml.safe_load(asked.text)["spec"], monitoring.folder / "secrets")
    configuration = yaml.safe_load(OWN_FILE)
    configuration["route"]["routes"].insert(0, spec["route"] | {"continue": True})
    configuration["receivers"] += spec["receivers"]
    monitoring.routes_file.write_text(yaml.safe_dump(configuration))
    httpx.post(f"{monitoring.urls['alertmanager']}/-/reload").raise_for_status()
    report_breaker("open")
    wait_for(lambda: monitoring.list_teams() == {"checkout"} and Alert.objects.exists())
