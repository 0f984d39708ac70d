"""Bodies as ordinary clients write them."""

import pytest

from tests.api.conftest import make_token_client

JSON = "application/json"
REPORT = {"instance": "a", "sdk": "go", "started_at": "2026-03-03T09:00:00Z"}
OVERRIDES = "/api/v1/integrations/orders-to-payments/overrides"


def test_null_is_an_empty_map(token, ada, client_for):
    service, administrator = make_token_client(token), client_for(ada)
    status = {"release": 1, "counters": None, "breakers": None, "shares": None}
    for client, path, body in (
        (service, "/api/v1/instances", REPORT | {"integrations": {"orders-to-payments": status}}),
        (service, "/api/v1/instances", REPORT | {"integrations": None, "unserved": {"other": None}}),
        (service, "/ofrep/v1/evaluate/flags", {"context": None}),
        (administrator, "/api/v1/plan", {"files": None, "take_over": None}),
        (administrator, "/api/v1/systems", {"slug": "crm", "name": "CRM", "custom_fields": None}),
    ):
        response = client.post(path, body, JSON)
        assert response.status_code < 300, response.text


@pytest.mark.parametrize(
    ("counters", "fix"), [({"cals": 1}, "Valid values: calls, "), ({"calls": None}, "Send `calls`.")]
)
def test_a_fix_is_about_the_place_of_its_error(token, counters, fix):
    body = REPORT | {"integrations": {"orders-to-payments": {"counters": {"payments-api": counters}}}}
    [error] = make_token_client(token).post("/api/v1/instances", body, JSON).json()["errors"]
    assert error["fix"].startswith(fix)


@pytest.mark.parametrize("content_type", ["", JSON, "application/x-www-form-urlencoded"])
def test_an_optional_body_can_be_left_out(approved, oncall, client_for, content_type):
    client = client_for(oncall)
    patch = {"contracts": {"payments-api": {"retry": {"max_retries": 0}}}}
    override = client.post(OVERRIDES, {"environment": "production", "reason": "Slow", "patch": patch}, JSON).json()
    end = f"{OVERRIDES}/{override['id']}/end"
    unread_body = {"Transfer-Encoding": "chunked"}
    assert client.generic("POST", end, CONTENT_TYPE=JSON, headers=unread_body).status_code == 400
    assert client.generic("POST", end, CONTENT_TYPE=content_type).json()["ended_by"] == oncall.username


def test_a_missing_body_names_its_required_fields(approved, oncall, client_for):
    response = client_for(oncall).generic("POST", OVERRIDES)
    assert (response.status_code, "environment, patch, reason" in response.json()["fix"]) == (415, True)
