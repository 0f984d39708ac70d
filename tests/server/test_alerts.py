"""The alert rules for deployments, tested with Prometheus's own promtool."""

import json
import re
import shutil
import subprocess
from pathlib import Path
from typing import Any

import yaml
from django.test import Client

from registry.models import Integration
from server.front import numbers
from server.places import PROJECT
from tests.programs import find_program

DEPLOYED = PROJECT / "deploy" / "prometheus"
RULES = DEPLOYED / "rules" / "registry.yml"
KNOWN: list[dict[str, Any]] = yaml.safe_load(RULES.read_text(encoding="utf-8"))["groups"][0]["rules"]
# For each alert: a time series, a good and a bad value, and the number of minutes until the alert fires.
BAD_DAYS: dict[str, tuple[str, int, int, int]] = {
    "RegistryDown": ('up{job="registry"}', 1, 0, 1),
    "RegistryWorkerIsAway": ("registry_worker_silent_seconds", 60, 61, 1),
    "RegistryOutboxWaits": ("registry_outbox_oldest_seconds", 120, 121, 1),
    "RegistryOutboxFails": ("registry_outbox_failing", 0, 1, 5),
    "RegistrySettingsAreOld": ("registry_front_snapshot_age_seconds", 60, 61, 1),
    "RegistryLedgerDoesNotAddUp": ("registry_ledger_imbalance", 0, -1, 2),
    "RegistryLedgerIsNotChecked": ("registry_ledger_checked_seconds", 300, 301, 1),
    "RegistryDeadLettersAreNotRead": ('registry_dead_letter_source_up{place="orders.dead"}', 1, 0, 10),
}


def promtool(*arguments: object, said: bytes = b"", cwd: Path = DEPLOYED) -> str:
    """Run promtool and return its output. Skip the test if it isn't installed."""
    binary = find_program("promtool")
    done = subprocess.run(
        [binary, *map(str, arguments)], input=said, capture_output=True, timeout=60, check=False, cwd=cwd
    )
    told = (done.stdout + done.stderr).decode()
    assert done.returncode == 0, told
    return told


def test_prometheus_takes_the_configuration_and_its_rules(tmp_path: Path) -> None:
    shutil.copytree(DEPLOYED, tmp_path, dirs_exist_ok=True)
    # Use a temporary file for the token, which a deployment provides as a secret.
    token, configured = tmp_path / "metrics_token", tmp_path / "prometheus.yml"
    token.write_text("secret", encoding="utf-8")
    text = configured.read_text(encoding="utf-8")
    configured.write_text(text.replace("/run/secrets/metrics_token", str(token)), encoding="utf-8")
    assert f"{len(KNOWN)} rules found" in promtool("check", "config", configured)


def test_each_alert_calls_somebody_on_a_bad_day_and_nobody_on_a_good_one(tmp_path: Path) -> None:
    assert list(BAD_DAYS) == [each["alert"] for each in KNOWN]
    tests = [day for rule in KNOWN for day in days(rule, *BAD_DAYS[rule["alert"]])]
    asked = tmp_path / "tests.yml"
    asked.write_text(json.dumps({"rule_files": [str(RULES)], "evaluation_interval": "15s", "tests": tests}))
    assert "SUCCESS" in promtool("test", "rules", asked)


def days(rule: dict[str, Any], series: str, good: int, bad: int, minutes: int) -> list[dict[str, Any]]:
    """Return tests with a good value, and with a bad value just before the alert fires and at that time."""
    name, labels = rule["alert"], dict(re.findall(r'(\w+)="([^"]*)"', series))
    fires = {"exp_labels": labels | rule["labels"], "exp_annotations": rule["annotations"]}

    def day(value: int, told: list[tuple[str, list[Any]]]) -> dict[str, Any]:
        return {
            "name": f"{name}, {value}",
            "interval": "15s",
            "input_series": [{"series": series, "values": f"{value}x100"}],
            "alert_rule_test": [{"alertname": name, "eval_time": at, "exp_alerts": alerts} for at, alerts in told],
        }

    just_before = f"{minutes * 60 - 15}s"
    return [day(good, [("20m", [])]), day(bad, [(just_before, []), (f"{minutes}m", [fires])])]


def test_alerts_ask_for_what_is_told(approved: Integration, client: Client) -> None:
    asked = {each for rule in KNOWN for each in re.findall(r"registry_\w+", rule["expr"])}
    told = client.get("/metrics").content.decode()
    helped = {line.split()[2] for line in told.splitlines() if line.startswith("# HELP")}
    of_front = Path(numbers.__file__).read_text(encoding="utf-8")
    assert [each for each in asked if each not in helped and f'"{each}"' not in of_front] == []


def test_prometheus_finds_nothing_against_the_metrics(approved: Integration, client: Client) -> None:
    assert promtool("check", "metrics", said=client.get("/metrics").content) == ""
