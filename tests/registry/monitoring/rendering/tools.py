"""Runs the tools that the files are for, on files in a temporary folder."""

import json
import subprocess
from collections.abc import Sequence
from pathlib import Path

from registry.monitoring.rendering import RENDERINGS, MonitoredEnvironment, Subject
from tests.programs import find_program
from tests.server.alert_tools import promtool

PLACES = (
    MonitoredEnvironment("local", False),
    MonitoredEnvironment("production", True),
    MonitoredEnvironment("staging", False),
)
URL = "https://registry.example.com"


def write(subjects: Sequence[Subject], folder: Path) -> dict[str, str]:
    """Write all files for these integrations, and return their text by name."""
    texts = {rendering.name: "".join(rendering.write(subjects)) for rendering in RENDERINGS}
    for rendering in RENDERINGS:
        (folder / f"{rendering.name}{rendering.ending}").write_text(texts[rendering.name], encoding="utf-8")
    return texts


def assert_tools_accept(folder: Path, *, test: bool = True) -> None:
    """Fail the test unless Prometheus and Alertmanager accept the files, and the alerts are raised as expected."""
    checked = promtool("check", "rules", "--lint=all", "--lint-fatal", "prometheus-rules.yml", cwd=folder)
    assert "SUCCESS" in checked
    if test:
        assert "FAILED" not in promtool("test", "rules", "prometheus-rule-tests.yml", cwd=folder)
    run_amtool(folder / "alertmanager.yml")


def run_amtool(file: Path) -> None:
    """Run `amtool check-config`. Skip the test if it isn't installed."""
    binary = find_program("amtool")
    # Debian 12 has Alertmanager 0.25, which doesn't support `url_file` for webhooks yet.
    text = file.read_text(encoding="utf-8")
    file.write_text(text.replace(' url_file: "/', ' url: "https://example.com/'), encoding="utf-8")
    process = subprocess.run([binary, "check-config", file], capture_output=True, text=True, timeout=60, check=False)
    assert process.returncode == 0, process.stdout + process.stderr


def format_series(name: str, **labels: str) -> str:
    labels = {"integration": "orders-to-payments", "environment": "production"} | labels
    if name.startswith("registry_"):
        # As after a scrape job with a label of its own.
        labels |= {"registry_environment": labels["environment"], "environment": "scraped"}
    return name + "{" + ",".join(f'{label}="{value}"' for label, value in labels.items() if value) + "}"


def assert_firing(
    folder: Path, subjects: list[Subject], values: dict[str, str], firing: dict[str, list[str]], by: str = "alertname"
) -> None:
    """Give each time series a value per minute, and compare the label `by` of the alerts that fire at each time."""
    write(subjects, folder)
    checks = [
        {
            "expr": f'group by ({by}) (ALERTS{{alertstate="firing"}})',
            "eval_time": time,
            "exp_samples": [{"labels": f'{{{by}="{name}"}}', "value": 1} for name in names],
        }
        for time, names in firing.items()
    ]
    inputs = [{"series": name, "values": numbers} for name, numbers in values.items()]
    test = {"interval": "1m", "input_series": inputs, "promql_expr_test": checks}
    (folder / "test.yml").write_text(json.dumps({"rule_files": ["prometheus-rules.yml"], "tests": [test]}))
    assert "SUCCESS" in promtool("test", "rules", "test.yml", cwd=folder)
