"""Results of provider verifications, read from a Pact broker."""

import json
from datetime import datetime
from pathlib import Path
from typing import Any
from urllib.parse import unquote

import pytest
from django.urls import reverse
from django.utils import timezone

from registry.models import Integration, Person, to_version
from registry.monitoring import pact_broker, scenario_results
from registry.monitoring.gates import release_checks
from registry.outgoing import outgoing_http
from registry.releases import pact_status
from registry.releases.effective_results import load_version_results
from tests import background, sample_data
from tests.console.browsing import sign_in, text

TITLE = "Pact of order-service with payment-service"


@pytest.fixture
def design_document() -> dict[str, Any]:
    document = sample_data.build_document(testing={"pact": {"broker_url": "https://pact.example.com/"}}, events=[])
    [contract] = document["contracts"]
    contract["operations"][0]["responses"] = [{"status": 201}]
    return document


def build_matrix_row(*, success: bool | None) -> dict[str, Any]:
    verified = None if success is None else {"success": success, "verifiedAt": "2026-03-01T10:00:00+00:00"}
    return {
        "consumer": {"name": "order-service"},
        "provider": {"name": "payment-service", "version": {"number": "4.5.6"}},
        "verificationResult": verified,
    }


def stub_broker(monkeypatch: pytest.MonkeyPatch, status: int, body: str) -> list[str]:
    requests: list[str] = []

    def send(method: str, url: str, *_: Any, **__: Any) -> outgoing_http.Response:
        requests.append(f"{method} {url}")
        return outgoing_http.Response(status, body.encode())

    monkeypatch.setattr(outgoing_http, "send", send)
    return requests


def get_outcome(integration: Integration) -> str | None:
    assert integration.in_force is not None
    last_result = load_version_results(to_version(integration.in_force)).get(TITLE)
    return last_result.outcome if last_result else None


@pytest.mark.long("monitoring")
def test_only_changes_are_stored(approved: Integration, monkeypatch: pytest.MonkeyPatch) -> None:
    for success, changed, stored in ((None, 0, None), (True, 1, "passed"), (True, 0, "passed"), (False, 1, "failed")):
        stub_broker(monkeypatch, 200, json.dumps({"matrix": [build_matrix_row(success=success)]}))
        assert background.read_pact_brokers() == changed
        assert get_outcome(approved) == stored


def test_a_newer_pact_that_is_not_verified_has_not_passed(approved, catalog, monkeypatch):
    monkeypatch.setattr(timezone, "now", lambda: datetime.fromisoformat("2026-03-02T10:00Z"))
    for success, state in ((True, "passed"), (None, "not_checked"), (False, "failed"), (None, "failed")):
        stub_broker(monkeypatch, 200, json.dumps({"matrix": [build_matrix_row(success=success)]}))
        background.read_pact_brokers()
        checks = release_checks.check_release(approved, approved.in_force, catalog.environments["production"])
        [check] = [check for check in checks if check.name == "tests"]
        assert check.state == state
        assert (check.text == f"Not known. Not verified: {TITLE}.") == (state == "not_checked")


@pytest.mark.long("monitoring")
def test_an_old_pass_is_not_known_and_stops_no_release(approved, catalog, monkeypatch):
    stub_broker(monkeypatch, 200, json.dumps({"matrix": [build_matrix_row(success=True)]}))
    background.read_pact_brokers()
    checks = release_checks.check_release(approved, approved.in_force, catalog.environments["production"])
    [check] = [check for check in checks if check.name == "tests"]
    assert (check.state, check.text) == ("not_checked", f"Not known. {TITLE}: Not run for over 30 days.")


def test_the_main_branches_of_both_sides_are_compared(approved: Integration, monkeypatch: pytest.MonkeyPatch) -> None:
    requests = stub_broker(monkeypatch, 200, json.dumps({"matrix": [build_matrix_row(success=True)]}))
    background.read_pact_brokers()
    assert [unquote(request) for request in requests] == [
        "GET https://pact.example.com/matrix?q[][pacticipant]=order-service&q[][latest]=true&q[][mainBranch]=true"
        "&q[][pacticipant]=payment-service&q[][latest]=true&q[][mainBranch]=true&latestby=cvp&limit=100"
    ]


@pytest.mark.parametrize(
    ("branch", "expected", "problem"),
    [
        (None, "passed", ""),
        ("feature", None, "It has no result for the main branches of order-service and payment-service."),
    ],
)
def test_the_latest_versions_only_count_if_they_have_no_branch(
    approved: Integration, monkeypatch: pytest.MonkeyPatch, branch: str | None, expected: str | None, problem: str
) -> None:
    latest = build_matrix_row(success=True) | {
        "consumer": {"name": "order-service", "version": {"number": "1", "branch": branch}}
    }

    def send(method: str, url: str, *_: Any, **__: Any) -> outgoing_http.Response:
        return outgoing_http.Response(200, json.dumps({"matrix": [] if "mainBranch" in url else [latest]}).encode())

    monkeypatch.setattr(outgoing_http, "send", send)
    background.read_pact_brokers()
    assert (get_outcome(approved), pact_status.find_problem(approved)) == (expected, problem)


@pytest.mark.long("monitoring")
@pytest.mark.parametrize(
    ("secret", "header"), [("reader:pass:word\n", "Basic cmVhZGVyOnBhc3M6d29yZA=="), ("token", "Bearer token")]
)
def test_the_page_shows_a_refusal_until_the_secret_is_there(
    approved: Integration,
    mallory: Person,
    monkeypatch: pytest.MonkeyPatch,
    settings: Any,
    tmp_path: Path,
    secret: str,
    header: str,
) -> None:
    def send(method: str, url: str, body: bytes, headers: dict[str, str], **_: Any) -> outgoing_http.Response:
        status = 200 if headers.get("Authorization") == header else 401
        return outgoing_http.Response(status, json.dumps({"matrix": [build_matrix_row(success=True)]}).encode())

    def read_page() -> str:
        background.read_pact_brokers()
        return text(sign_in(mallory).get(reverse("integration", args=[approved.slug]), {"show": "checks"}))

    monkeypatch.setattr(outgoing_http, "send", send)
    settings.CHECK_SECRETS = str(tmp_path)
    assert "Pact broker are missing or out of date. It responded 401. Ask an operator to put a token" in read_page()
    (tmp_path / approved.slug).mkdir()
    (tmp_path / approved.slug / "pact-broker").write_text(secret)
    assert "Pact broker" not in read_page()
    assert get_outcome(approved) == "passed"


@pytest.mark.parametrize(
    ("status", "body"), [(401, ""), (200, "<html>"), (200, '{"matrix": [1]}'), (200, "[]")], ids=str
)
def test_other_answers_change_nothing(
    approved: Integration, monkeypatch: pytest.MonkeyPatch, status: int, body: str
) -> None:
    stub_broker(monkeypatch, status, body)
    assert background.read_pact_brokers() == 0
    with pytest.raises(pact_broker.PactBrokerError):
        pact_broker.read(approved)


@pytest.mark.parametrize("design_document", [sample_data.build_document()], ids=["no broker"])
def test_records_without_a_broker_are_not_read(approved: Integration, monkeypatch: pytest.MonkeyPatch) -> None:
    requests = stub_broker(monkeypatch, 200, '{"matrix": []}')
    assert background.read_pact_brokers() == 0
    assert requests == []


def test_an_unreadable_broker_stops_a_release_that_requires_results(approved, catalog, monkeypatch, empty_cache):
    results = [
        scenario_results.ReportedResult(scenario.title, "passed")
        for scenario in approved.in_force.record.testing.scenarios
    ]
    results.append(scenario_results.ReportedResult(TITLE, "passed"))
    scenario_results.report(approved, to_version(approved.in_force), results, by=catalog.systems["order-service"])
    stub_broker(monkeypatch, 503, "")
    background.read_pact_brokers()
    plan = release_checks.plan_publishing(approved, approved.in_force, catalog.environments["production"])
    [check] = [
        check for check in release_checks.check_plan(plan, requires_results=True).checks if check.name == "tests"
    ]
    assert (check.state, check.fix) == ("failed", "Try again once the broker can be read.")
