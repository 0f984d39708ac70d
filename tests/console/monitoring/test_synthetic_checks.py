"""Synthetic checks on their page and in the API."""

import pytest
from django.urls import reverse

from registry.models import Event, Integration, Person, SyntheticCheck
from tests.api.conftest import client_for  # noqa: F401 - a fixture
from tests.console.browsing import edit, form, sign_in, text

PAGE = reverse("integration", args=["orders-to-payments"], query={"show": "checks"})
FORM = reverse("synthetic-check", args=["orders-to-payments", "production", "payments-api"])
API = "/api/v1/integrations/orders-to-payments/synthetic-checks"
CHECK_URL = f"{API}/production/payments-api"


@pytest.mark.slow
def test_an_administrator_starts_changes_and_stops_a_check(approved: Integration, ada: Person, mallory: Person) -> None:
    assert FORM not in sign_in(mallory).get(PAGE).content.decode()
    assert sign_in(mallory).get(FORM).status_code == 403
    client = sign_in(ada)
    assert FORM in client.get(PAGE).content.decode()
    response = edit(client, FORM, {"path": "", "secret": "a/b"})
    assert response.status_code == 400
    assert "Is not the name of a file." in text(response)
    assert (
        edit(client, FORM, {"path": "/payments/pay_1"}).headers["Location"]
        == "/integrations/orders-to-payments/?environment=production"
    )
    assert "https://payments.example.com/v1/payments/pay_1" in text(client.get(PAGE))
    assert 'value="/payments/pay_1"' in client.get(FORM).content.decode()
    older_tab = form(client.get(FORM))
    client.post(f"{FORM}stop/")
    assert client.post(FORM, older_tab).status_code == 409
    assert SyntheticCheck.objects.get().due_at is None


def test_scripts_start_and_stop_checks(approved: Integration, client_for, ada: Person, ann: Person) -> None:  # noqa: F811
    client = client_for(ada)
    body = client.get(API).json()
    assert {check["outcome"] for check in body["checks"]} == {"not_checked"}
    assert body["outages"] == []
    assert client_for(ann).put(CHECK_URL, {}, content_type="application/json").status_code == 403
    response = client.put(CHECK_URL, {}, content_type="application/json")
    assert (response.status_code, response.json()["errors"][0]["pointer"]) == (422, "path")
    started = client.put(CHECK_URL, {"path": "/payments/1"}, content_type="application/json")
    assert started.json()["is_running"]
    assert started.json()["url"] == "https://payments.example.com/v1/payments/1"
    assert not client.delete(CHECK_URL).json()["is_running"]
    assert client.delete(f"{API}/staging/payments-api").status_code == 404
    assert list(Event.objects.filter(kind__startswith="check.").order_by("id").values_list("kind", flat=True)) == [
        "check.started",
        "check.stopped",
    ]


@pytest.mark.parametrize("place", ["nowhere/payments-api", "production/unknown"])
def test_an_unknown_place_is_not_found_or_invalid(approved: Integration, client_for, ada: Person, place: str) -> None:  # noqa: F811
    response = client_for(ada).put(f"{API}/{place}", {"path": "/x"}, content_type="application/json")
    assert response.status_code in (404, 422)
