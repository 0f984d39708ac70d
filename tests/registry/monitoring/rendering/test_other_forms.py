"""The rules and routes for the Prometheus Operator, and as a part of an existing file."""

import json
import subprocess

import pytest
import yaml

from registry.design.record import documents
from registry.monitoring.rendering import Subject
from tests import sample_data
from tests.programs import find_program
from tests.registry.monitoring.rendering import tools
from tests.registry.monitoring.rendering.subjects import build_subject

MONITORING = {
    "metrics": [{"name": "integration_pay_error_rate", "condition": "above", "threshold": "5", "severity": "high"}],
    "alert_routes": [
        {"condition": "Errors", "channel": "pagerduty", "target": "checkout"},
        {"condition": "Errors", "channel": "slack", "target": "#checkout"},
    ],
}


@pytest.fixture
def texts(tmp_path):
    record = documents.parse(sample_data.build_document(monitoring=MONITORING))
    return tools.write(
        [Subject(slug, slug, "1.0", record, tools.PLACES, tools.URL) for slug in ("pay", "pay.v2")], tmp_path
    )


def test_rule_resources_have_the_groups_of_the_rule_file(texts):
    resources = list(yaml.safe_load_all(texts["prometheus-rule-resources"]))
    assert [resource["metadata"]["name"][:19] for resource in resources] == ["integration-pay", "integration-pay-v2-"]
    assert [resource["spec"]["groups"][0] for resource in resources] == yaml.safe_load(texts["prometheus-rules"])[
        "groups"
    ]


def test_alertmanager_resources_use_the_names_of_the_operator(texts):
    spec = next(yaml.safe_load_all(texts["alertmanager-config-resources"]))["spec"]
    assert spec["route"]["matchers"][0] == {"name": "integration", "matchType": "=", "value": "pay"}
    assert [matcher["name"] for matcher in spec["route"]["matchers"][1:]] == ["alertname", "metric"]
    assert spec["route"]["routes"][0]["matchers"][-1] == {
        "name": "environment",
        "matchType": "!~",
        "value": "local|staging",
    }
    pagerduty, slack, _ = spec["receivers"]
    assert pagerduty["pagerdutyConfigs"][0]["routingKey"] == {"name": "integration-alerts", "key": "pagerduty-checkout"}
    assert [config["apiURL"]["key"] for config in slack["slackConfigs"]] == ["slack-checkout"]


@pytest.mark.long("telemetry")
def test_merged_routes_reach_the_registry_the_record_and_the_existing_routes(texts, tmp_path):
    merged = yaml.safe_load(texts["alertmanager-routes"])
    merged["route"] = {"receiver": "ours", "routes": [*merged["route"]["routes"], {"receiver": "ours"}]}
    merged["receivers"].append({"name": "ours"})
    (tmp_path / "merged.yml").write_text(yaml.safe_dump(merged))
    labels = ["integration=pay", "environment=production", "severity=high", "metric=integration_pay_error_rate"]
    receivers = find_receivers(tmp_path / "merged.yml", "alertname=IntegrationErrorRate", *labels)
    assert receivers == ["integration registry", "pagerduty: checkout", "slack: #checkout", "ours"]


def find_receivers(file, *labels):
    command = [find_program("amtool"), "config", "routes", "test", f"--config.file={file}", *labels]
    return subprocess.run(command, capture_output=True, text=True, check=True).stdout.strip().split(",")


@pytest.mark.long("telemetry")
@pytest.mark.parametrize("name", ["alertmanager-routes", "alertmanager"])
def test_other_peoples_alerts_still_reach_the_root_receiver(texts, tmp_path, name):
    merged = yaml.safe_load(texts[name])
    merged["route"]["receiver"] = "ours"
    merged["receivers"].append({"name": "ours"})
    (tmp_path / "merged.yml").write_text(yaml.safe_dump(merged))
    for labels in (
        "alertname=AlertmanagerFailedToSendAlerts integration=slack severity=critical",
        "alertname=DiskFull integration=pay severity=high metric=integration_pay_error_rate",
        "alertname=IntegrationErrorRate integration=pay severity=high",
        "alertname=IntegrationErrorRate metric=errors",
    ):
        assert find_receivers(tmp_path / "merged.yml", *labels.split()) == ["ours"]


@pytest.mark.long("monitoring")
@pytest.mark.programs
def test_additions_to_the_whole_file_keep_their_alerts(tmp_path):
    """The integration has no routes. Its operator has set a root receiver, and added the registry as 0.11.0 said."""
    subject = build_subject("pay", monitoring={"metrics": MONITORING["metrics"]})
    edited = yaml.safe_load(tools.write([subject], tmp_path)["alertmanager"])
    edited["route"]["receiver"] = "ours"
    edited["receivers"] += [{"name": "ours"}, {"name": "integration registry"}]
    (tmp_path / "edited.yml").write_text(yaml.safe_dump(edited))
    labels = ["alertname=IntegrationErrorRate", "integration=pay", "metric=integration_pay_error_rate"]
    assert find_receivers(tmp_path / "edited.yml", *labels) == ["built-in/integration registry", "ours"]


def test_files_name_the_standard_rows_whose_blanks_are_open(tmp_path):
    metric = {"name": "integration_pay_error_rate", "type": "gauge", "condition": "above", "severity": "high"}
    route = {"condition": "Circuit breaker open", "channel": "slack"}
    depth = metric | {"name": "integration_pay_dlq_depth", "threshold": "0"}
    document = {"contracts": [{"name": "api", "protocol": "rest"}], "topics": [{"name": "a", "dead_letter": "a.dlq"}]}
    record = documents.parse(document | {"monitoring": {"metrics": [metric, depth], "alert_routes": [route]}})
    files = tools.write([Subject("pay", "pay", "1.0", record, tools.PLACES, tools.URL)], tmp_path)
    assert "Left out: alert of integration_pay_error_rate." in files["prometheus-rules"]
    assert "Left out: alert route Circuit breaker open." in files["alertmanager"]
    rules = yaml.safe_load(files["prometheus-rules"])["groups"][0]["rules"]
    [dead_letter_alert] = [rule for rule in rules if "alert" in rule and "dlq_depth" in rule["expr"]]
    assert dead_letter_alert.get("for", "0s") == "0s"


@pytest.mark.programs
@pytest.mark.parametrize("field", ["title", "fallback", "text"])
def test_names_stay_text_in_slack(texts, tmp_path, field):
    receivers = {receiver["name"]: receiver for receiver in yaml.safe_load(texts["alertmanager"])["receivers"]}
    template = receivers["slack: #checkout"]["slack_configs"][0][field]
    alert = {"status": "firing", "annotations": {"summary": "R&D <!channel>", "description": "Call <@ops>"}}
    (tmp_path / "alerts.json").write_text(json.dumps({"alerts": [alert]}))
    options = ["--template.glob=none", "--template.data=alerts.json", f"--template.text={template}"]
    text = subprocess.check_output([find_program("amtool"), "template", "render", *options], cwd=tmp_path, text=True)
    assert text.startswith("R&amp;D &lt;!channel&gt;") and "<" not in text
