"""Results of test scenarios in the API: reported by users and by systems, and listed for each version."""

from typing import Any

import httpx
import pytest
from django.test import Client
from integration_registry.__main__ import main

from registry.authoring import revisions
from registry.models import Integration, Person, Revision, ScenarioResult
from tests import sample_data
from tests.api.checked import CheckedClient
from tests.api.conftest import ClientFactory, TokenFactory, make_token_client
from tests.queries import QueryLimit
from tests.registry.monitoring.sample_scenarios import FAILS, PAID, SCENARIOS

ADDRESS = "/api/v1/integrations/orders-to-payments/scenario-results"


@pytest.fixture
def design_document() -> dict[str, Any]:
    return sample_data.build_document(testing={"scenarios": SCENARIOS})


def post(client: Client, *results: dict[str, Any], **fields: Any) -> Any:
    return client.post(ADDRESS, {"results": [*results], **fields}, content_type="application/json")


def get_outcomes(response: Any) -> dict[str, str]:
    return {row["scenario"]: row["outcome"] for row in response.json()["scenarios"]}


@pytest.mark.slow
def test_service_token_reports_results_that_any_user_reads(
    approved: Integration, issue_service_token: TokenFactory, client_for: ClientFactory, mallory: Person
) -> None:
    service = make_token_client(issue_service_token("order-service", "staging")[1])
    scenario_result = {
        "scenario": FAILS,
        "outcome": "failed",
        "detail": "<b>It</b> stayed closed",
        "url": "https://ci/7",
    }
    response = post(service, scenario_result)
    assert (response.status_code, get_outcomes(response)) == (200, {PAID: "not_checked", FAILS: "failed"})
    response = client_for(mallory).get(ADDRESS)
    assert response.json()["version"] == "1.0"
    unchecked, failed = response.json()["scenarios"]
    assert failed.pop("tested_at") == failed.pop("reported_at") is not None
    assert failed == {**scenario_result, "reported_by": "order-service"}
    assert unchecked == {
        "scenario": PAID,
        "outcome": "not_checked",
        "detail": "",
        "url": "",
        "reported_by": None,
        "reported_at": None,
        "tested_at": None,
    }


def test_a_version_keeps_its_own_results(approved: Integration, client_for: ClientFactory, ann: Person) -> None:
    client = client_for(ann)
    assert post(client, {"scenario": PAID, "outcome": "passed"}).json()["scenarios"][0]["reported_by"] == "ann"
    revisions.start_draft(approved, by=ann)
    response = post(client, {"scenario": PAID, "outcome": "failed"}, version="draft")
    assert (response.json()["version"], get_outcomes(response)[PAID]) == ("1.1", "failed")
    assert get_outcomes(client.get(ADDRESS))[PAID] == "passed"
    assert get_outcomes(client.get(f"{ADDRESS}?version=1.1"))[PAID] == "failed"
    assert client.get(f"{ADDRESS}?version=7.0").status_code == 404
    assert client.get(f"{ADDRESS}?version=x").status_code == 422


def test_version_is_required_when_none_is_in_force(draft: Revision, client_for: ClientFactory, ann: Person) -> None:
    client = client_for(ann)
    response = client.get(ADDRESS)
    assert (response.status_code, response.json()["fix"]) == (422, "Name a version, such as draft.")
    assert post(client, {"scenario": PAID, "outcome": "passed"}).status_code == 422
    assert post(client, {"scenario": PAID, "outcome": "passed"}, version="draft").status_code == 200


@pytest.mark.parametrize(
    ("result", "pointer"),
    [
        ({"scenario": "The moon is full", "outcome": "passed"}, "results.0.scenario"),
        ({"scenario": PAID, "outcome": "not_checked"}, "results.0.outcome"),
        ({"scenario": PAID}, "results.0.outcome"),
        ({"scenario": 7, "outcome": "passed"}, "results.0.scenario"),
        ({"scenario": PAID, "outcome": "passed", "url": "ftp://ci/7"}, "results.0.url"),
        ({"scenario": PAID, "outcome": "passed", "more": 1}, "results.0.more"),
    ],
)
def test_invalid_result_names_the_field(
    approved: Integration, client_for: ClientFactory, ann: Person, result: dict[str, Any], pointer: str
) -> None:
    response = post(client_for(ann), result)
    assert (response.status_code, response.json()["errors"][0]["pointer"]) == (422, pointer)
    assert not ScenarioResult.objects.exists()


def test_unauthorized_callers_cannot_report_results(
    approved: Integration, client_for: ClientFactory, mallory: Person, foreign: str
) -> None:
    scenario_result = {"scenario": PAID, "outcome": "passed"}
    assert post(client_for(mallory), scenario_result).status_code == 403
    assert post(make_token_client(foreign), scenario_result).status_code == 404
    assert post(CheckedClient(), scenario_result).status_code == 401


def test_the_number_of_queries_is_fixed(approved: Integration, client_for: ClientFactory, ann: Person) -> None:
    client, results = client_for(ann), [{"scenario": scenario, "outcome": "passed"} for scenario in (PAID, FAILS)]
    client.get(ADDRESS)
    with QueryLimit(10):
        client.get(ADDRESS)
    limit = QueryLimit(16)
    for batch in (results[:1], results):
        with limit:
            post(client, *batch)


def test_the_sdk_reports_from_ci(
    approved: Integration, token: str, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    def handle_request(request: httpx.Request) -> httpx.Response:
        client = make_token_client(request.headers["authorization"].removeprefix("Bearer "))
        response = client.post(request.url.path, request.content, content_type="application/json")
        return httpx.Response(response.status_code, headers=dict(response.headers), content=response.content)

    transport = httpx.MockTransport(handle_request)
    monkeypatch.setattr("integration_registry.__main__.connecting", lambda *_, **__: lambda: transport)
    monkeypatch.setenv("REGISTRY_TOKEN", token)
    command = ["report", "orders-to-payments", "--url", "http://testserver", "--branch=", "--passed", "--scenario"]
    assert main([*command, FAILS]) == 0
    assert ScenarioResult.objects.get().scenario == FAILS
    assert main([*command, "The moon is full"]) == 1
    assert "'The moon is full'" in capsys.readouterr().err
