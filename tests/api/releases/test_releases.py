"""Releases, overrides and live status in the API, with the same actions and refusals as in the console."""

from typing import Any

import pytest

from registry.catalog import entries as catalogs
from registry.models import Environment, Integration, Person, Release
from registry.releases import overrides
from tests.api.conftest import ClientFactory, TokenFactory, make_token_client
from tests.registry.releases.live_steps import PATCH, approve_next

DETAIL = "/api/v1/integrations/orders-to-payments"


@pytest.fixture
def second(approved: Integration, ann: Person, sign: Any) -> None:
    approve_next(approved, ann, sign, lambda policy: policy["timeouts"].update(total_ms=9_000))


def send(client: Any, address: str, body: Any) -> Any:
    return client.post(f"{DETAIL}/{address}", body, content_type="application/json")


@pytest.mark.slow
def test_an_expiry_is_credited_to_no_person(approved, catalog, client_for, oncall):
    override = overrides.begin(approved, catalog.environments["production"], patch=PATCH, reason="Slow", by=oncall)
    overrides.expire_due(at=override.expires_at)
    client = client_for(oncall)
    listed = client.get(f"{DETAIL}/releases?environment=production&size=2").json()["items"]
    assert [(row["kind"], row["released_by"]) for row in listed] == [
        ("override_ended", ""),
        ("overridden", oncall.username),
    ]
    assert listed[0] in [line["release"] for line in client.get(f"{DETAIL}/board").json()["environments"]]


@pytest.mark.long("releases")
def test_releases_are_listed_and_rolled_back(second: None, client_for: ClientFactory, zoe: Person) -> None:
    client = client_for(zoe)
    page = client.get(f"{DETAIL}/releases?environment=staging&size=1").json()
    assert [(row["number"], row["revision"], row["kind"]) for row in page["items"]] == [(2, "1.1", "approval")]
    assert [row["number"] for row in client.get(page["next"]).json()["items"]] == [1]
    payload = {"environment": "staging", "to": 1, "reason": "Too fast", "seen": 2}
    created = send(client, "releases/roll-back", payload)
    assert created.status_code == 201
    fields = {name: created.json()[name] for name in ("number", "revision", "kind", "reason", "released_by")}
    assert fields == {
        "number": 3,
        "revision": "1.0",
        "kind": "rolled_back",
        "reason": "Too fast",
        "released_by": "zoe",
    }
    assert send(client, "releases/roll-back", payload).status_code == 409
    response = send(client, "releases/roll-back", payload | {"to": 99})
    assert (response.status_code, response.json()["errors"][0]["pointer"]) == (422, "to")
    response = send(client, "releases/roll-back", payload | {"environment": "none"})
    assert (response.status_code, response.json()["errors"][0]["pointer"]) == (422, "environment")


@pytest.mark.long("releases")
def test_release_is_promoted_from_another_environment(
    second: None, client_for: ClientFactory, zoe: Person, ada: Person
) -> None:
    source = Environment.objects.get(slug="production")
    catalogs.save_environment(slug="later", name="Later", position=9, promoted_from=source, by=ada)
    created = send(client_for(zoe), "releases/promote", {"environment": "later", "seen": 0})
    assert (created.status_code, created.json()["kind"], created.json()["number"]) == (201, "promoted", 1)
    again = send(client_for(zoe), "releases/promote", {"environment": "later"})
    assert (again.status_code, again.json()["detail"]) == (409, "1.1 is already live in Later.")


@pytest.mark.slow
def test_override_is_started_served_and_ended(
    approved: Integration, client_for: ClientFactory, oncall: Person, ann: Person, issue_service_token: TokenFactory
) -> None:
    client = client_for(oncall)
    payload = {"environment": "production", "patch": PATCH, "reason": "The bank is down", "minutes": 30}
    out_of_range = send(
        client, "overrides", payload | {"patch": {"contracts": {"payments-api": {"retry": {"max_retries": 99}}}}}
    )
    assert out_of_range.status_code == 422
    assert out_of_range.json()["errors"] == [
        {
            "pointer": "contracts[payments-api].policy.retry.max_retries",
            "detail": "is more than 10",
            "fix": "Write 10 or less.",
        }
    ]
    assert send(client, "overrides", payload | {"minutes": 481}).json()["errors"][0]["pointer"] == "minutes"
    created = send(client, "overrides", payload)
    assert created.status_code == 201
    key = created.json()["id"]
    body = (
        make_token_client(issue_service_token("order-service", "production")[1])
        .get("/api/v1/settings/orders-to-payments")
        .json()
    )
    assert body["override"]["id"] == key
    assert body["contracts"]["payments-api"]["circuit_breaker"]["forced"] == "open"
    [line] = [row for row in client_for(ann).get(f"{DETAIL}/board").json()["environments"] if row["override"]]
    assert (line["environment"], line["override"]["id"], line["instances"]) == ("production", key, {})
    ended = send(client, f"overrides/{key}/end", {"note": "It is back"})
    assert (ended.status_code, ended.json()["ended_by"], ended.json()["end_note"]) == (200, "otto", "It is back")
    assert send(client, f"overrides/{key}/end", {}).status_code == 409
    assert [row["id"] for row in client.get(f"{DETAIL}/overrides").json()["items"]] == [key]
    assert Release.objects.filter(environment__slug="production").count() == 3


@pytest.mark.parametrize(
    "patch",
    [
        {"contracts": {"payments-api": {"retry": {"max_retries": 1.5}}}},
        {"contracts": {"payments-api": {"retry": {"multiplier": 2.5, "delays_ms": ["x"]}}}},
        {"contracts": {"payments-api": [1]}},
        {"contracts": {"": {}}},
        {"x": {"y": []}},
    ],
)
def test_invalid_override_patch_names_a_field(
    approved: Integration, client_for: ClientFactory, oncall: Person, patch: Any
) -> None:
    response = send(client_for(oncall), "overrides", {"environment": "production", "patch": patch, "reason": "x"})
    assert response.status_code == 422, response.content
    assert response.json()["errors"][0]["pointer"]


def test_board_counts_instances_per_environment(
    approved: Integration, client_for: ClientFactory, mallory: Person, issue_service_token: TokenFactory
) -> None:
    report = {
        "instance": "a",
        "sdk": "python 0.1",
        "started_at": "2026-11-24T10:00:00Z",
        "integrations": {"orders-to-payments": {"release": 1}},
    }
    service = make_token_client(issue_service_token("order-service", "production")[1])
    assert service.post("/api/v1/instances", report, content_type="application/json").status_code == 200
    board = client_for(mallory).get(f"{DETAIL}/board").json()
    assert board["approved"] == "1.0"
    assert {row["environment"]: row["instances"] for row in board["environments"]} == {
        "local": {},
        "staging": {},
        "production": {"on": 1},
    }
