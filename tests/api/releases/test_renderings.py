"""Live settings as configuration files of libraries: the file, its ETag, and the differences."""

import json
from typing import Any

import pytest
from django.db import connection
from django.test.utils import CaptureQueriesContext

from registry.models import Integration, Release
from registry.releases.dialects import DIALECTS, Dialect, find
from tests.api.checked import CheckedClient
from tests.api.conftest import TokenFactory, make_token_client

ADDRESS = "/api/v1/settings/orders-to-payments/as"


@pytest.fixture
def service(approved: Integration, issue_service_token: TokenFactory) -> CheckedClient:
    """A client of the order service in production."""
    return make_token_client(issue_service_token("order-service", "production")[1])


@pytest.mark.slow
@pytest.mark.parametrize("dialect", DIALECTS, ids=lambda dialect: dialect.name)
def test_the_file_is_the_release_in_that_dialect(service: CheckedClient, dialect: Dialect) -> None:
    release = Release.objects.get(environment__slug="production")
    rendering = dialect.write(json.loads(bytes(release.body)))
    response = service.get(f"{ADDRESS}/{dialect.name}")
    assert response.status_code == 200
    assert response.content.decode() == rendering.text
    assert response["Content-Type"] == f"{dialect.media_type}; charset=utf-8"
    assert response["ETag"].startswith(f'"{release.number}-')
    assert response["Link"] == f'<{ADDRESS}/{dialect.name}/losses>; rel="describedby"; type="application/json"'
    losses = service.get(f"{ADDRESS}/{dialect.name}/losses").json()
    paths = [row["path"] for row in losses["losses"]]
    assert ("names" in paths) == dialect.shares_names
    assert [path for path in paths if path not in ("names", "neighbours")] == [loss.path for loss in rendering.losses]
    assert response["X-Settings-Losses"] == str(len(paths))
    assert losses["applies"] == dialect.applies


@pytest.mark.parametrize("address", [f"{ADDRESS}/dotnet", f"{ADDRESS}/dotnet/losses"])
def test_matching_etag_returns_304(service: CheckedClient, address: str) -> None:
    etag = service.get(address)["ETag"]
    assert service.get(address, headers={"If-None-Match": etag}).status_code == 304
    assert service.get(address, headers={"If-None-Match": '"1-other"'}).status_code == 200
    assert service.head(address)["ETag"] == etag


def test_each_dialect_has_an_etag_of_its_own(service: CheckedClient) -> None:
    tags = {service.get(f"{ADDRESS}/{dialect.name}")["ETag"] for dialect in DIALECTS}
    assert len(tags) == len(DIALECTS)


def test_contract_parameter_selects_a_single_contract(service: CheckedClient) -> None:
    assert "payments-api" in service.get(f"{ADDRESS}/kong?contract=payments-api").content.decode()
    assert service.get(f"{ADDRESS}/kong?contract=other").status_code == 404


def test_unique_names_are_asked_for(service: CheckedClient) -> None:
    response = service.get(f"{ADDRESS}/istio?names=unique")
    assert "name: orders-to-payments--payments-api" in response.content.decode()
    losses = service.get(response["Link"][1:].partition(">")[0]).json()
    assert "names" not in [row["path"] for row in losses["losses"]]
    assert (losses["level"], losses["tested"]) == ("supported", False)
    assert service.get(f"{ADDRESS}/istio?names=uniqe").status_code == 404


def test_unknown_dialect_lists_the_known_dialects(service: CheckedClient) -> None:
    response = service.get(f"{ADDRESS}/cobol")
    assert response.status_code == 404
    assert all(dialect.name in response.json()["fix"] for dialect in DIALECTS)


def test_foreign_integration_looks_like_a_missing_integration(approved: Integration, foreign: str) -> None:
    stranger = make_token_client(foreign)
    foreign_response, missing_response = (
        stranger.get(f"{ADDRESS}/envoy"),
        stranger.get("/api/v1/settings/none/as/envoy"),
    )
    assert (foreign_response.status_code, missing_response.status_code) == (404, 404)
    assert foreign_response.json()["detail"] == missing_response.json()["detail"]


def test_read_takes_a_single_query(service: CheckedClient) -> None:
    service.get(f"{ADDRESS}/envoy")
    with CaptureQueriesContext(connection) as statements:
        service.get(f"{ADDRESS}/envoy")
    assert len(statements) == 1


def test_token_determines_the_environment(approved: Integration, issue_service_token: TokenFactory) -> None:
    staging = (
        make_token_client(issue_service_token("order-service", "staging")[1]).get(f"{ADDRESS}/envoy").content.decode()
    )
    assert "payments.staging.example.com" in staging


def test_the_description_names_every_dialect(service: CheckedClient) -> None:
    text = json.dumps(service.get("/api/schema/").json()["paths"]["/api/v1/settings/{slug}/as/{dialect}"])
    assert all(f'"{dialect.name}"' in text for dialect in DIALECTS)
    assert find("cobol") is None


@pytest.mark.parametrize("method", ["post", "put", "delete"])
def test_write_methods_return_405(service: CheckedClient, method: str) -> None:
    response: Any = getattr(service, method)(f"{ADDRESS}/envoy")
    assert (response.status_code, response["Allow"]) == (405, "GET, HEAD")
