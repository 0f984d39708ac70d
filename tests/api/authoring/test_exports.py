"""Exports through the API."""

import pytest

from tests.queries import QueryLimit

pytestmark = pytest.mark.quick

URL = "/api/v1/integrations/orders-to-payments/exports"


@pytest.fixture
def api(client, ann):
    client.force_login(ann)
    return client


@pytest.mark.long("authoring")
def test_an_unchanged_version_has_the_same_bytes(approved, api):
    first = api.get(f"{URL}/all.zip", headers={"Accept": "application/zip"})
    assert first["Content-Type"] == "application/zip"
    assert first["Content-Disposition"] == 'attachment; filename="orders-to-payments-1.0.zip"'
    assert api.get(f"{URL}/all.zip?version=1.0", headers={"If-None-Match": first["ETag"]}).status_code == 304


def test_the_query_names_version_and_contract(approved, api):
    with QueryLimit(15):
        assert "version: '1.0'" in api.get(f"{URL}/openapi").text
    assert "version: '0.1'" in api.get(f"{URL}/openapi?version=0.1&contract=payments-api").text


def test_the_draft_is_exported_until_a_version_is_approved(integration, api):
    assert "**Status:** Draft" in api.get(f"{URL}/markdown").text


@pytest.mark.parametrize("path", ["word", "proto", "openapi?version=9.9", "openapi?contract=other"])
def test_unknown_export_returns_404_problem(approved, api, path):
    response = api.get(f"{URL}/{path}")
    assert (response.status_code, response["Content-Type"]) == (404, "application/problem+json")
