"""The alert rules for deployments, tested with Prometheus's own promtool."""

import json
import re
import shutil
from pathlib import Path
from typing import Any

import pytest
import yaml
from django.test import Client

from registry.models import Integration
from server.front import front_metrics
from tests.server.alert_tools import DEPLOYED, promtool

pytestmark = pytest.mark.long("telemetry")

RULES = DEPLOYED / "rules" / "registry.yml"
ALERT_RULES: list[dict[str, Any]] = yaml.safe_load(RULES.read_text(encoding="utf-8"))["groups"][0]["rules"]
# For each alert: a time series, a good and a bad value, and the number of minutes until the alert fires.
ALERT_CASES: dict[str, tuple[str, int, int, int]] = {
    "RegistryDown": ('up{job="registry"}', 1, 0, 1),
    "RegistryWorkerIsAway": ("registry_worker_silent_seconds", 60, 61, 1),
    "RegistryOutboxWaits": ("registry_outbox_oldest_seconds", 120, 121, 1),
    "RegistryOutboxFails": ("registry_outbox_failing", 0, 1, 5),
    "RegistryWebhookWaits": ('registry_deliveries_oldest_seconds{channel="webhook"}', 3_600, 3_601, 5),
    "RegistryDeliveryWasGivenUp": ('registry_deliveries_given_up{channel="mail"}', 0, 1, 5),
    "RegistryDatabaseIsDown": ("registry_database_up", 1, 0, 1),
    "RegistryBackupIsOverdue": ("registry_backup_overdue_seconds", 7_200, 7_201, 30),
    "RegistryTokenExpires": ("registry_token_expiry_seconds", 604_800, 604_799, 5),
    "RegistrySettingsAreOld": ("registry_front_snapshot_age_seconds", 60, 61, 1),
    "RegistryLedgerDoesNotAddUp": ("registry_ledger_imbalance", 0, -1, 2),
    "RegistryLedgerIsNotChecked": ("registry_ledger_checked_seconds", 300, 301, 1),
    "RegistryDeadLettersAreNotRead": ('registry_dead_letter_source_up{place="orders.dead"}', 1, 0, 10),
}


def test_prometheus_accepts_the_configuration_and_rules(tmp_path: Path) -> None:
    shutil.copytree(DEPLOYED, tmp_path, dirs_exist_ok=True)
    # Use a temporary file for the token, which a deployment provides as a secret.
    token, configured = tmp_path / "metrics_token", tmp_path / "prometheus.yml"
    token.write_text("secret", encoding="utf-8")
    text = configured.read_text(encoding="utf-8")
    configured.write_text(text.replace("/run/secrets/metrics_token", str(token)), encoding="utf-8")
    assert f"{len(ALERT_RULES)} rules found" in promtool("check", "config", configured)


def test_each_alert_fires_on_bad_values_only(tmp_path: Path) -> None:
    assert list(ALERT_CASES) == [rule["alert"] for rule in ALERT_RULES]
    tests = [day for rule in ALERT_RULES for day in build_rule_tests(rule, *ALERT_CASES[rule["alert"]])]
    tests_file = tmp_path / "tests.yml"
    tests_file.write_text(json.dumps({"rule_files": [str(RULES)], "evaluation_interval": "15s", "tests": tests}))
    assert "SUCCESS" in promtool("test", "rules", tests_file)


def build_rule_tests(rule: dict[str, Any], series: str, good: int, bad: int, minutes: int) -> list[dict[str, Any]]:
    """Return tests with a good value, and with a bad value just before the alert fires and at that time."""
    name, labels = rule["alert"], dict(re.findall(r'(\w+)="([^"]*)"', series))
    fires = {"exp_labels": labels | rule["labels"], "exp_annotations": rule["annotations"]}

    def build_test(value: int, expectations: list[tuple[str, list[Any]]]) -> dict[str, Any]:
        return {
            "name": f"{name}, {value}",
            "interval": "15s",
            "input_series": [{"series": series, "values": f"{value}x100"}],
            "alert_rule_test": [
                {"alertname": name, "eval_time": at, "exp_alerts": alerts} for at, alerts in expectations
            ],
        }

    just_before = f"{minutes * 60 - 15}s"
    return [build_test(good, [("20m", [])]), build_test(bad, [(just_before, []), (f"{minutes}m", [fires])])]


def test_alerts_use_only_exported_metrics(approved, client, settings):
    settings.BACKUP_EVERY_HOURS = 24
    used = {name for rule in ALERT_RULES for name in re.findall(r"registry_\w+", rule["expr"])}
    exposition = client.get("/metrics").content.decode()
    helped = {line.split()[2] for line in exposition.splitlines() if line.startswith("# HELP")}
    of_front = Path(front_metrics.__file__).read_text(encoding="utf-8")
    assert [name for name in used if name not in helped and f'"{name}"' not in of_front] == []


def test_promtool_accepts_the_metrics(approved: Integration, client: Client) -> None:
    assert promtool("check", "metrics", stdin=client.get("/metrics").content) == ""
