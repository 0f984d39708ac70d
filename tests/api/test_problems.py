"""Each problem has a page and explains how to fix it, and all errors under /api are problems."""

import pytest
from django.http import HttpRequest, HttpResponse
from django.test import Client, RequestFactory
from django.urls import path

from api import problems, urls
from api.problems import KINDS, MEDIA_TYPE
from tests.api.checked import CheckedClient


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
