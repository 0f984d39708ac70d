"""Results of test scenarios in the API: reported by users and by systems, and listed for each version."""

from typing import Any

import httpx
import pytest
from django.test import Client
from integration_registry.__main__ import main

from registry.models import Integration, Person, Revision, ScenarioResult
from registry.services.authoring import revisions
from tests import landscape
from tests.api.checked import CheckedClient
from tests.api.conftest import Issue, Speak, with_token
from tests.registry.services.monitoring.test_scenario_results import FAILS, PAID, SCENARIOS

ADDRESS = "/api/v1/integrations/orders-to-payments/scenario-results"


@pytest.fixture
def design_document() -> dict[str, Any]:
    return landscape.document(testing={"scenarios": SCENARIOS})


def post(client: Client, *results: dict[str, Any], **more: Any) -> Any:
    return client.post(ADDRESS, {"results": [*results], **more}, content_type="application/json")


def outcomes(answer: Any) -> dict[str, str]:
    return {each["scenario"]: each["outcome"] for each in answer.json()["scenarios"]}


def test_ci_reports_with_a_service_token_and_everyone_reads_it(
    approved: Integration, issue: Issue, speak: Speak, mallory: Person
) -> None:
    service = with_token(issue("order-service", "staging")[1])
    told = {"scenario": FAILS, "outcome": "failed", "detail": "<b>It</b> stayed closed", "url": "https://ci/7"}
    answer = post(service, told)
    assert (answer.status_code, outcomes(answer)) == (200, {PAID: "not_checked", FAILS: "failed"})
    answer = speak(mallory).get(ADDRESS)
    assert answer.json()["version"] == "1.0"
    unchecked, failed = answer.json()["scenarios"]
    assert failed.pop("reported_at") is not None
    assert failed == {**told, "reported_by": "order-service"}
    assert unchecked == {
        "scenario": PAID,
        "outcome": "not_checked",
        "detail": "",
        "url": "",
        "reported_by": None,
        "reported_at": None,
    }


def test_a_version_keeps_its_own_results(approved: Integration, speak: Speak, ann: Person) -> None:
    client = speak(ann)
    assert post(client, {"scenario": PAID, "outcome": "passed"}).json()["scenarios"][0]["reported_by"] == "ann"
    revisions.start_draft(approved, by=ann)
    answer = post(client, {"scenario": PAID, "outcome": "failed"}, version="draft")
    assert (answer.json()["version"], outcomes(answer)[PAID]) == ("1.1", "failed")
    assert outcomes(client.get(ADDRESS))[PAID] == "passed"
    assert outcomes(client.get(f"{ADDRESS}?version=1.1"))[PAID] == "failed"
    assert client.get(f"{ADDRESS}?version=7.0").status_code == 404
    assert client.get(f"{ADDRESS}?version=x").status_code == 422


def test_without_a_version_in_force_one_must_be_named(draft: Revision, speak: Speak, ann: Person) -> None:
    client = speak(ann)
    answer = client.get(ADDRESS)
    assert (answer.status_code, answer.json()["fix"]) == (422, "Name a version, such as draft.")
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
def test_what_is_wrong_is_named(
    approved: Integration, speak: Speak, ann: Person, result: dict[str, Any], pointer: str
) -> None:
    answer = post(speak(ann), result)
    assert (answer.status_code, answer.json()["errors"][0]["pointer"]) == (422, pointer)
    assert not ScenarioResult.objects.exists()


def test_strangers_report_nothing(approved: Integration, speak: Speak, mallory: Person, foreign: str) -> None:
    told = {"scenario": PAID, "outcome": "passed"}
    assert post(speak(mallory), told).status_code == 403
    assert post(with_token(foreign), told).status_code == 404
    assert post(CheckedClient(), told).status_code == 401


def test_the_number_of_queries_is_fixed(
    approved: Integration, speak: Speak, ann: Person, django_assert_num_queries: Any
) -> None:
    client, results = speak(ann), [{"scenario": each, "outcome": "passed"} for each in (PAID, FAILS)]
    client.get(ADDRESS)
    with django_assert_num_queries(4):
        client.get(ADDRESS)
    for told in (results[:1], results):
        with django_assert_num_queries(12):
            post(client, *told)


def test_the_sdk_reports_from_ci(
    approved: Integration, token: str, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    def answer(request: httpx.Request) -> httpx.Response:
        client = with_token(request.headers["authorization"].removeprefix("Bearer "))
        response = client.post(request.url.path, request.content, content_type="application/json")
        return httpx.Response(response.status_code, headers=dict(response.headers), content=response.content)

    transport = httpx.MockTransport(answer)
    monkeypatch.setattr("integration_registry.__main__.connecting", lambda *_, **__: lambda: transport)
    monkeypatch.setenv("REGISTRY_TOKEN", token)
    command = ["report", "orders-to-payments", "--url", "http://testserver", "--passed", "--scenario"]
    assert main([*command, FAILS]) == 0
    assert ScenarioResult.objects.get().scenario == FAILS
    assert main([*command, "The moon is full"]) == 1
    assert "'The moon is full'" in capsys.readouterr().err
