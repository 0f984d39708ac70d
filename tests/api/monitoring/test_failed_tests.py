"""A pipeline lists and dismisses the failure of a renamed test."""

import pytest

from registry.models import Event
from tests import sample_data
from tests.registry.monitoring.pipeline import API
from tests.registry.monitoring.sample_scenarios import PAID, SCENARIOS

JSON = "application/json"
DISMISS = f"{API}/failed-tests/dismiss"


@pytest.fixture
def design_document():
    return sample_data.build_document(testing={"scenarios": SCENARIOS[:1]})


@pytest.fixture
def owner(approved, client_for, cora):
    client = client_for(cora)
    report(client, "anOrderIsPaid", "<failure/>")
    report(client, "anOrderIsPaidOnce", "")
    return client


def report(client, name, outcome):
    files = {"report.xml": f'<testsuite><testcase name="{name}">{outcome}</testcase></testsuite>'}
    assert client.post(f"{API}/scenario-results/junit", {"files": files}, JSON).status_code == 200


def read_check(client):
    checks = client.get(f"{API}/can-release", {"environment": "production", "require_results": "true"}).json()["checks"]
    return next(check for check in checks if check["name"] == "tests")


def list_ids(client):
    return [test["id"] for test in client.get(f"{API}/failed-tests").json()["items"]]


@pytest.mark.long("monitoring")
def test_a_renamed_test_stays_failed_until_it_is_dismissed(owner):
    assert "A renamed or deleted test stays failed" in read_check(owner)["fix"]
    [test] = owner.get(f"{API}/failed-tests").json()["items"]
    assert (test["name"], test["scenario"], test["version"], test["reported_by"]) == (
        "anOrderIsPaid",
        PAID,
        "1.0",
        "cora",
    )
    assert owner.post(DISMISS, {"tests": [test["id"]], "reason": "Renamed."}, JSON).json() == {"items": []}
    assert read_check(owner)["state"] == "passed"
    assert Event.objects.get(kind="scenario.dismissed").details["reason"] == "Renamed."


def test_a_dismissal_needs_the_right_a_reason_and_the_newest_failure(owner, client_for, mallory):
    dismissal = {"tests": list_ids(owner), "reason": "Renamed."}
    assert client_for(mallory).post(DISMISS, dismissal, JSON).status_code == 403
    assert owner.post(DISMISS, dismissal | {"reason": " "}, JSON).status_code == 422
    assert owner.post(DISMISS, dismissal | {"tests": []}, JSON).status_code == 422
    assert owner.post(DISMISS, dismissal | {"tests": [-1, 2**53]}, JSON).status_code == 409
    report(owner, "anOrderIsPaid", "<failure/>")
    assert owner.post(DISMISS, dismissal, JSON).status_code == 409
    assert read_check(owner)["state"] == "failed"
