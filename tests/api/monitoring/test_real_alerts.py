"""The real Prometheus and Alertmanager run with the files that the registry renders: an open circuit breaker raises an
alert, which reaches the receiver in the design record and the registry.
"""

import time
from pathlib import Path
from typing import Any

import httpx
import pytest
from django.utils import timezone

from registry.models import Integration, Person
from registry.services.accounts import tokens
from registry.services.monitoring import prometheus
from server.demo.alerting import Notification, find_programs, run
from server.launching.processes import read_last_lines
from tests import landscape
from tests.api.conftest import TokenFactory
from tests.programs import find_program

pytestmark = pytest.mark.faults

MAX_SECONDS = 120
"""How long to wait for an alert on a busy machine."""
MONITORING: dict[str, Any] = {
    "metrics": [
        {
            "name": "integration_orders_payments_circuit_open",
            "type": "gauge",
            "condition": "equals",
            "threshold": "1",
            "lasting": "PT1S",
            "severity": "critical",
        }
    ],
    "alert_routes": [
        {"condition": "Circuit breaker open", "channel": "webhook", "target": "https://on-call.example.com/checkout"}
    ],
}


RECEIVER = "webhook: https://on-call.example.com/checkout"


@pytest.fixture
def design_document() -> dict[str, Any]:
    return landscape.build_document(monitoring=MONITORING)


def test_an_open_circuit_breaker_notifies_the_receiver_and_prevents_a_release(
    transactional_db: None,
    live_server: Any,
    approved: Integration,
    issue_service_token: TokenFactory,
    oncall: Person,
    settings: Any,
    tmp_path: Path,
) -> None:
    if not find_programs():
        find_program("prometheus")
    settings.METRICS_TOKEN = "let-me-see"
    _, token = tokens.issue_personal(name="Alertmanager", person=oncall, by=oncall)
    _, service_token = issue_service_token("order-service", "production")
    url = f"{live_server.url}/api/v1"

    def read(path: str, **parameters: str) -> httpx.Response:
        headers = {"Authorization": f"Bearer {token}"}
        return httpx.get(f"{url}/{path}", params=parameters, headers=headers, timeout=60).raise_for_status()

    started_at = timezone.now().isoformat()

    def report(breaker: str) -> None:
        integration_report = {"release": 1, "breakers": {"payments-api": {"state": breaker, "since": started_at}}}
        body = {
            "instance": "one",
            "sdk": "python",
            "started_at": started_at,
            "integrations": {approved.slug: integration_report},
        }
        headers = {"Authorization": f"Bearer {service_token}"}
        httpx.post(f"{url}/instances", json=body, headers=headers, timeout=60).raise_for_status()

    notified: list[Notification] = []

    def list_received() -> set[tuple[str, str]]:
        return {
            (notification.alert, notification.status) for notification in notified if notification.receiver == RECEIVER
        }

    def check() -> str:
        checks = read(f"integrations/{approved.slug}/can-release", environment="production").json()["checks"]
        return next(str(release_check["state"]) for release_check in checks if release_check["name"] == "alerts")

    def report_until(breaker: str, *, alert: str, release_check: str) -> None:
        """Report a circuit breaker repeatedly, as instances do, until the receiver and the registry know the alert."""
        deadline = time.monotonic() + MAX_SECONDS
        while ("IntegrationCircuitOpen", alert) not in list_received() or check() != release_check:
            if time.monotonic() > deadline:
                logs = [read_last_lines(tmp_path / f"{name}.log") for name in ("prometheus", "alertmanager")]
                pytest.fail("\n".join([f"The receiver got {list_received()}, and the release check {check()}.", *logs]))
            report(breaker)
            time.sleep(0.5)

    rules, routes = (read(f"monitoring/{name}").text for name in ("prometheus-rules", "alertmanager"))
    with run(
        tmp_path,
        registry=live_server.url,
        token=token,
        rules=rules,
        routes=routes,
        notify=notified.append,
        metrics_token=settings.METRICS_TOKEN,
    ) as settings.PROMETHEUS_URL:
        report_until("open", alert="firing", release_check="failed")
        metric = MONITORING["metrics"][0]["name"]
        assert prometheus.fetch_current_values(approved.slug, [metric, "unknown"]) == {(metric, "production"): 1}
        report_until("closed", alert="resolved", release_check="passed")
