"""Each problem has a page and explains how to fix it, and all errors under /api are problems."""

import pytest
from django.http import HttpRequest, HttpResponse
from django.test import Client, RequestFactory
from django.urls import path

from api import problems, urls
from api.problems import KINDS, MEDIA_TYPE
from tests.api.checked import CheckedClient

pytestmark = pytest.mark.quick


@pytest.mark.parametrize("name", KINDS)
def test_problem_type_url_serves_an_explanation(client: Client, name: str) -> None:
    response = problems.problem_response(RequestFactory().get("/"), name)
    page = client.get(f"/api/problems/{name}")
    assert page.status_code == 200
    assert KINDS[name].fix in page.content.decode()
    assert response.status_code == KINDS[name].status


def test_an_unknown_kind_has_no_page(client: Client) -> None:
    assert client.get("/api/problems/nonsense").status_code == 404


def test_problem_detail_tolerates_lone_surrogates() -> None:
    response = problems.problem_response(RequestFactory().get("/"), "invalid", "\ud800 is odd")
    assert response.content.decode()


def failing_view(request: HttpRequest) -> HttpResponse:
    raise RuntimeError("secret detail")


# URLs with a view that fails.
urlpatterns = [path("api/v1/broken", failing_view), *urls.urlpatterns]


@pytest.mark.urls(__name__)
def test_unexpected_error_returns_a_problem_without_details(db: None) -> None:
    client = CheckedClient(raise_request_exception=False)
    response = client.get("/api/v1/broken")
    assert response.status_code == 500
    assert response.json()["type"] == "/api/problems/unexpected"
    assert b"secret" not in response.content


def test_unknown_host_returns_a_problem(client: Client) -> None:
    response = client.get("/api/v1/integrations", headers={"Host": "evil.example.com"})
    assert (response.status_code, response["Content-Type"]) == (400, MEDIA_TYPE)


@pytest.mark.parametrize("method", ["post", "put", "patch", "delete"])
@pytest.mark.parametrize(
    "address",
    [
        "/api/v1/service-tokens/null",
        "/api/v1/integrations/No Slug/draft",
        "/api/v1/integrations/",
        "/api/v2/a",
        "/api/v3/",
    ],
)
def test_a_write_to_an_unknown_address_is_not_found(db: None, method: str, address: str) -> None:
    response = Client(enforce_csrf_checks=True).generic(method.upper(), address)
    assert (response.status_code, response["Content-Type"]) == (404, MEDIA_TYPE)


@pytest.mark.parametrize(
    "address", ["/api/docs/", "/api/docs/swagger/", "/api/schema/", "/api/v1/keys", "/api/v1/apply"]
)
def test_a_write_without_a_token_is_refused_and_not_redirected(db: None, address: str) -> None:
    response = Client(enforce_csrf_checks=True).post(address)
    assert response.status_code in (401, 405)
