"""Synthetic checks against a provider on this machine: what passes, what fails, and what is kept."""

import json
import threading
from collections.abc import Iterator
from dataclasses import dataclass, field
from datetime import timedelta
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from ipaddress import ip_network
from pathlib import Path
from typing import Any

import pytest
from django.utils import timezone

from registry.design.alerts.listing import Alert, list_alerts
from registry.design.record import DesignRecord
from registry.design.synthetic_requests import SyntheticRequest
from registry.models import Event, Integration, Person, SyntheticCheck, SyntheticCheckHour, SyntheticCheckOutage
from registry.monitoring import probes, synthetic_checks, synthetic_runs
from registry.monitoring.gates import release_checks
from registry.support.errors import Conflict, Invalid, NotAllowed
from tests import letters, sample_data
from tests.registry.monitoring.pipeline import run_again
from tests.sample_data import Catalog

pytestmark = pytest.mark.quick

CONTRACT = "payments-api"


@dataclass
class Provider:
    """A provider that responds as the test tells it."""

    status: int = 200
    body: bytes = b'{"state": "captured"}'
    requests: list[tuple[str, str, dict[str, str]]] = field(default_factory=list)
    url: str = ""


@pytest.fixture(scope="module")
def server() -> Iterator[Provider]:
    provider = Provider()

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            provider.requests.append((self.command, self.path, dict(self.headers)))
            self.send_response(provider.status)
            self.send_header("Content-Length", str(len(provider.body)))
            self.end_headers()
            self.wfile.write(provider.body)

        def log_message(self, format: str, *args: Any) -> None:  # noqa: A002
            pass

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as listening:
        threading.Thread(target=listening.serve_forever, daemon=True).start()
        provider.url = f"http://127.0.0.1:{listening.server_port}"
        yield provider
        listening.shutdown()


@pytest.fixture
def provider(server: Provider, settings: Any, monkeypatch: pytest.MonkeyPatch) -> Provider:
    settings.CHECK_NETWORKS = [ip_network("127.0.0.0/8")]
    monkeypatch.setattr(synthetic_runs, "SECOND_TRY_AFTER_S", 0)
    server.status, server.body = 200, b'{"state": "captured"}'
    server.requests.clear()
    return server


@pytest.fixture
def design_document(provider: Provider) -> dict[str, Any]:
    document = sample_data.build_document()
    [contract] = document["contracts"]
    schema = json.dumps({"type": "object", "properties": {"state": {"enum": ["captured", "failed"]}}})
    responses = [{"status": 200, "body_schema": schema, "body_example": '{"state": "captured"}'}]
    reads = {"name": "read", "method": "GET", "path": "/payments/{paymentId}", "responses": responses}
    production = {"environment": "production", "url": f"{provider.url}/v1"}
    contract["operations"] = [*contract["operations"], reads]
    contract["base_urls"] = [base_url for base_url in contract["base_urls"] if base_url["environment"] != "production"]
    contract["base_urls"].append(production)
    return document


@pytest.fixture
def check(approved: Integration, catalog: Catalog, ada: Person) -> SyntheticCheck:
    production = catalog.environments["production"]
    return synthetic_checks.start(approved, production, CONTRACT, path="/payments/pay_1", by=ada)


def get_release_check_state(integration: Integration) -> str:
    place = SyntheticCheck.objects.get().environment
    assert integration.in_force is not None
    checks = release_checks.check_release(integration, integration.in_force, place)
    return next(release_check.state for release_check in checks if release_check.name == "synthetic_checks")


@pytest.mark.long("monitoring")
def test_an_outage_lasts_from_the_first_failure_to_the_next_success(
    check: SyntheticCheck, approved: Integration, provider: Provider
) -> None:
    assert get_release_check_state(approved) == "not_checked"
    assert synthetic_runs.run_due() == 1
    assert synthetic_runs.run_due() == 0, "the next run is not due yet"
    check.refresh_from_db()
    assert (check.outcome, check.detail) == ("passed", "")
    assert [(method, path) for method, path, _ in provider.requests] == [("GET", "/v1/payments/pay_1")]
    assert get_release_check_state(approved) == "passed"

    provider.status = 503
    assert run_again(check).outcome == "failed"
    assert len(provider.requests) == 3, "a failed run is repeated once"
    run_again(check)
    [outage] = SyntheticCheckOutage.objects.all()
    assert "503" in outage.detail
    assert outage.ended_at is None
    assert get_release_check_state(approved) == "failed"

    provider.status = 200
    run_again(check)
    assert SyntheticCheckOutage.objects.get().ended_at is not None
    hours = SyntheticCheckHour.objects.all()
    assert (sum(hour.passed for hour in hours), sum(hour.failed for hour in hours)) == (2, 2)
    kinds = Event.objects.filter(kind__startswith="check.").order_by("id").values_list("kind", flat=True)
    assert list(kinds) == ["check.started", "check.failed", "check.recovered"]
    assert approved.in_force is not None
    summary = next(candidate for candidate in synthetic_checks.list_targets(approved) if candidate.check)
    assert (summary.day_percent, summary.month_percent) == (50, 50)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("status", "body", "fragment"),
    [
        (201, b"{}", "201"),
        (302, b"", "302"),
        (200, b'{"state": "secret-value"}', "$.state"),
        (200, b"<html>", "JSON"),
        (200, b"[" * 5_000, "JSON"),
    ],
    ids=["status", "redirect", "schema", "no JSON", "too deep"],
)
def test_a_response_that_differs_from_the_contract_fails(
    check: SyntheticCheck, provider: Provider, status: int, body: bytes, fragment: str
) -> None:
    provider.status, provider.body = status, body
    run_again(check)
    assert check.outcome == "failed"
    assert fragment in check.detail
    assert "secret-value" not in check.detail


@pytest.mark.slow
def test_the_credential_is_read_from_the_integrations_own_folder(
    approved: Integration, catalog: Catalog, ada: Person, provider: Provider, settings: Any, tmp_path: Path
) -> None:
    settings.CHECK_SECRETS = str(tmp_path)
    production = catalog.environments["production"]
    secret_check = synthetic_checks.start(
        approved, production, CONTRACT, path="/payments/pay_1", secret="reader", by=ada
    )
    assert "reader" in run_again(secret_check).detail
    assert provider.requests == []
    (tmp_path / approved.slug).mkdir()
    (tmp_path / approved.slug / "reader").write_text("abc\n")
    assert run_again(secret_check).outcome == "passed"
    assert provider.requests[0][2]["Authorization"] == "Bearer abc"
    for outside in ("../other/reader", "/etc/hostname", ".."):
        with pytest.raises(Invalid):
            synthetic_checks.start(approved, production, CONTRACT, path="/payments/1", secret=outside, by=ada)


def test_internal_addresses_are_not_called(check: SyntheticCheck, provider: Provider, settings: Any) -> None:
    settings.CHECK_NETWORKS = []
    run_again(check)
    assert "CHECK_NETWORKS" in check.detail
    assert provider.requests == []


@pytest.mark.slow
def test_a_slow_response_fails(provider: Provider, settings: Any, tmp_path: Path) -> None:
    access = probes.Access(tuple(settings.CHECK_NETWORKS), tmp_path)
    outcome = probes.run(SyntheticRequest("GET", provider.url, "", "", limit_ms=0), access)
    assert outcome.problem


def test_a_stopped_check_runs_no_more_and_keeps_its_results(
    check: SyntheticCheck, provider: Provider, ada: Person
) -> None:
    provider.status = 500
    run_again(check)
    synthetic_checks.stop(check, by=ada)
    assert SyntheticCheckOutage.objects.get().ended_at is not None
    SyntheticCheck.objects.filter(pk=check.pk, due_at__isnull=True, outcome="").get()
    assert synthetic_runs.run_due() == 0
    assert SyntheticCheckHour.objects.exists()
    synthetic_runs.prune(at=timezone.now() + timedelta(days=91))
    assert not SyntheticCheckHour.objects.exists()
    assert not SyntheticCheckOutage.objects.exists()


def test_starting_needs_permission_a_valid_path_and_an_unretired_integration(
    approved: Integration, integration: Integration, catalog: Catalog, ada: Person, ann: Person
) -> None:
    production = catalog.environments["production"]
    with pytest.raises(NotAllowed):
        synthetic_checks.start(approved, production, CONTRACT, path="/payments/1", by=ann)
    for path in ("", "//other.example.com/x", "/a b", "/a#b"):
        with pytest.raises(Invalid):
            synthetic_checks.start(approved, production, CONTRACT, path=path, by=ada)
    approved.state = Integration.State.RETIRED
    approved.save(update_fields=("state",))
    with pytest.raises(Conflict):
        synthetic_checks.start(approved, production, CONTRACT, path="/payments/1", by=ada)


def build_amqp_document() -> dict[str, Any]:
    document = letters.build_document()
    published = {"name": "published", "protocol": "amqp", "definition": {"exchange": "orders", "routing_key": "a"}}
    document["contracts"] = [
        sample_data.build_document()["contracts"][0] | published | {"base_urls": [], "operations": []}
    ]
    document["overview"]["type"] = "asynchronous"
    return document


@pytest.mark.long("monitoring")
@pytest.mark.parametrize("design_document", [build_amqp_document()], ids=["AMQP"])
def test_an_amqp_contract_is_checked_at_the_broker_of_its_environment(
    approved: Integration, catalog: Catalog, ada: Person, provider: Provider, settings: Any
) -> None:
    production, settings.CHECK_NETWORKS = catalog.environments["production"], []
    with pytest.raises(Invalid):
        synthetic_checks.start(approved, production, "published", by=ada)
    letters.create_broker(production, kind="rabbitmq", slug="main", url=provider.url.replace("http", "amqp"))
    assert "127.0.0.1" in run_again(synthetic_checks.start(approved, production, "published", by=ada)).detail
    summary = synthetic_checks.find(approved, "production", "published")
    assert summary and summary.request and summary.request.url == "broker:main"


@pytest.mark.slow
def test_failed_checks_raise_an_alert_for_integrations_without_calls_too() -> None:
    record = DesignRecord.model_validate({"overview": {"type": "asynchronous"}})
    planned = list_alerts(record)
    assert [entry.name for entry in planned if isinstance(entry, Alert)] == ["IntegrationCheckFailed"]


def test_an_architect_cannot_stop_a_check(check, ann):
    with pytest.raises(NotAllowed, match="can start and stop its checks"):
        synthetic_checks.stop(check, by=ann)
    assert SyntheticCheck.objects.get().due_at is not None


def test_a_check_that_has_not_run_stops_a_release_that_requires_results(check, approved):
    plan = release_checks.plan_publishing(approved, approved.in_force, check.environment)
    by_name = {entry.name: entry for entry in release_checks.check_plan(plan, requires_results=True).checks}
    assert by_name["synthetic_checks"].state == "failed"
    assert f"Not known for {CONTRACT}" in by_name["synthetic_checks"].text
