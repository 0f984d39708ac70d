"""What a real Alertmanager delivers with each file of routes, while some of its secrets are missing."""

import json
import re
from itertools import product

import httpx
import pytest
import yaml
from sdk_contract.provider import Provider, Reply

from registry.models import Alert
from registry.monitoring.rendering.alertmanager import SECRETS
from tests.monitoring.alerting.servers import OWN_FILE, wait_for
from tests.monitoring.alerting.versions import BREAKER, SLUG, Design

pytestmark = pytest.mark.long("telemetry")

OPERATOR_SECRETS = {"apiURL": "api_url", "credentials": "credentials"}
LABELS = {
    "alertname": "IntegrationCircuitOpen",
    "integration": SLUG,
    "environment": "production",
    "metric": BREAKER,
    "severity": "critical",
}


@pytest.fixture
def design_document():
    document = Design(error_team="").build_document()
    document["monitoring"]["alert_routes"][0] |= {"channel": "slack", "target": "#checkout"}
    return document


@pytest.fixture
def slack():
    with Provider() as provider:
        provider.default_reply = Reply(200, body=b"ok")
        yield provider


def fetch(monitoring, name):
    url = f"{monitoring.registry_url}/api/v1/monitoring/{name}"
    response = httpx.get(url, headers={"Authorization": f"Bearer {monitoring.secret}"}).raise_for_status()
    return response.text.replace(SECRETS, str(monitoring.folder / "secrets"))


def load(monitoring, configuration):
    configuration["route"] |= {"group_wait": "0s"}
    monitoring.routes_file.write_text(yaml.safe_dump(configuration))
    httpx.post(f"{monitoring.urls['alertmanager']}/-/reload").raise_for_status()


def load_whole_file(monitoring):
    load(monitoring, yaml.safe_load(fetch(monitoring, "alertmanager")))


def load_with_shared_webhook(monitoring):
    load(monitoring, yaml.safe_load(fetch(monitoring, "alertmanager?shared_slack=true")))


def load_merged_routes(monitoring):
    configuration, fetched = yaml.safe_load(OWN_FILE), yaml.safe_load(fetch(monitoring, "alertmanager-routes"))
    configuration["route"]["routes"][:0] = fetched["route"]["routes"]
    configuration["receivers"] += fetched["receivers"]
    load(monitoring, configuration)


def load_resources(monitoring):
    """Do what the Operator does. It ignores a resource that needs a missing secret."""
    configuration = yaml.safe_load(OWN_FILE)
    for resource in yaml.safe_load_all(fetch(monitoring, "alertmanager-config-resources")):
        try:
            spec = translate(resource["spec"], resource["metadata"]["name"], monitoring.folder / "secrets")
        except FileNotFoundError:
            continue
        configuration["route"]["routes"].insert(0, spec["route"] | {"continue": True})
        configuration["receivers"] += spec["receivers"]
    load(monitoring, configuration)


def translate(node, resource, secrets):
    if isinstance(node, list):
        return [translate(child, resource, secrets) for child in node]
    if not isinstance(node, dict):
        return node
    if "matchType" in node:
        return node["name"] + node["matchType"] + json.dumps(node["value"])
    translated = {}
    for name, child in node.items():
        if name in OPERATOR_SECRETS:
            translated[OPERATOR_SECRETS[name]] = (secrets / child["key"]).read_text()
        elif name in ("name", "receiver"):
            translated[name] = f"monitoring/{resource}/{child}"
        else:
            translated[re.sub("([A-Z])", r"_\1", name).lower()] = translate(child, resource, secrets)
    return translated


def load_with_command(monitoring):
    monitoring.routes_file.write_text(OWN_FILE)
    monitoring.sync(has_token_file=False)


@pytest.mark.parametrize(
    ("load_routes", "choose_webhooks"),
    [
        (load_whole_file, lambda present: present - {"slack"}),
        (load_merged_routes, lambda present: present - {"slack"}),
        (load_with_shared_webhook, lambda present: present & {"slack"}),
        (load_resources, lambda present: present - {"slack"}),
        (load_with_command, lambda present: {"slack-checkout"} & present or present),
    ],
    ids=["alertmanager", "alertmanager-routes", "shared_slack", "Operator", "sync-alerts"],
)
def test_a_missing_secret_only_loses_its_own_receiver(monitoring, slack, monkeypatch, load_routes, choose_webhooks):
    monkeypatch.setenv("REGISTRY_TOKEN", monitoring.secret)
    secrets = {name: f"{slack.url}/{name}" for name in ("slack-checkout", "slack")}
    secrets["registry-token"] = monitoring.secret
    for choices in product((True, False), repeat=len(secrets)):
        present = {name for name, is_present in zip(secrets, choices, strict=True) if is_present}
        monitoring.stop("alertmanager")
        Alert.objects.all().delete()
        slack.seen.clear()
        for name, secret in secrets.items():
            file = monitoring.folder / "secrets" / name
            file.unlink(missing_ok=True)
            if name in present:
                file.write_text(secret)
        monitoring.start("alertmanager")
        load_routes(monitoring)
        # Alertmanager remembers what it has sent, so each round has an alert of its own.
        monitoring.send_own_alert(**LABELS, contract="+".join(sorted(present)))
        webhooks = choose_webhooks(present - {"registry-token"})
        wait_for(lambda: len(slack.seen) >= len(webhooks))  # noqa: B023
        if "registry-token" in present:
            wait_for(Alert.objects.exists, seconds=20)
        assert sorted(request.path for request in slack.seen) == sorted(f"/{name}" for name in webhooks), present
        assert Alert.objects.exists() == ("registry-token" in present)
