"""Unusual requests get the right status and a machine-readable body."""

import pytest
from django.test import Client

from registry.models import Person, Revision
from tests.api.conftest import ClientFactory


@pytest.mark.parametrize("path", ["/api/v1/keys", "/api/schemas/design-record.json", "/api/schema/", "/healthz/live"])
def test_read_only_endpoints_return_405_for_other_methods(path: str) -> None:
    response = Client(enforce_csrf_checks=True).generic("QUERY", path)
    assert (response.status_code, response["Allow"]) == (405, "GET, HEAD")
    assert response["Content-Type"] == "application/problem+json"


@pytest.mark.parametrize("path", ["/spring/0.AAA", "/spring/orders"])
def test_unknown_spring_url_returns_json_404(client: Client, path: str) -> None:
    response = client.get(path)
    assert (response.status_code, response["Content-Type"]) == (404, "application/json")


def test_browsers_find_an_icon(client: Client) -> None:
    assert client.get("/favicon.ico")["Location"].endswith(".svg")


@pytest.mark.parametrize(
    ("charset", "status"), [("utf-8", 200), ("iso-8859-1", 200), ("foo", 415), ("punycode", 415), ("ascii", 400)]
)
def test_body_is_decoded_with_its_declared_charset(
    draft: Revision, client_for: ClientFactory, ann: Person, charset: str, status: int
) -> None:
    encoding = charset if status == 200 else "utf-8"
    response = client_for(ann).put(
        "/api/v1/integrations/orders-to-payments/revisions/draft",
        '{"overview": {"project": "Größe"}}'.encode(encoding),
        content_type=f"application/json; charset={charset}",
        headers={"If-Match": draft.etag},
    )
    assert response.status_code == status
    if status == 200:
        assert response.json()["overview"]["project"] == "Größe"
