"""Whoever comes to a wrong URL is led to the right one."""

import pytest
from django.test import Client

from tests.api.conftest import make_token_client


@pytest.mark.parametrize("root", ["/api/", "/api/v1/"])
def test_the_roots_lead_to_the_documentation(client, root):
    assert client.get(root).json()["documentation"] == "/api/docs/"
    assert client.get(root, headers={"Accept": "text/html,*/*"})["Location"] == "/api/docs/"


@pytest.mark.parametrize(
    ("wrong", "right"),
    [
        ("/api/v1/integrations/?team=a%20b", "/api/v1/integrations?team=a%20b"),
        ("/api/v1/settings/orders/", "/api/v1/settings/orders"),
        ("/api/v1/people/ada/", "/api/v1/people/ada"),
        ("/ofrep/v1/evaluate/flags/", "/ofrep/v1/evaluate/flags"),
        ("/api/schema", "/api/schema/"),
        ("/api/v1", "/api/v1/"),
    ],
)
def test_a_wrong_slash_names_the_right_url(client_for, ada, wrong, right):
    client = client_for(ada)
    for response in (client.get(wrong), client.delete(wrong)):
        assert (response.status_code, response.json()["fix"]) == (404, f"Use {right}")


@pytest.mark.parametrize("path", ["/api/v1/people/nobody", "/api/v1/nothing/"])
def test_the_slash_is_not_blamed_for_other_mistakes(client_for, ada, path):
    assert "slash" not in client_for(ada).get(path).json()["detail"]


@pytest.mark.parametrize("path", ["/", "/trail/export.json", "/integrations/", "/admin/"])
def test_a_token_is_not_sent_to_the_sign_in_page(client_for, ann, path):
    response = client_for(ann).get(path)
    assert (response.status_code, response["WWW-Authenticate"]) == (401, 'Bearer realm="registry"')
    assert "/api/docs/" in response.json()["fix"]
    assert Client(headers={"Authorization": "Bearer of-a-proxy"}).get(path).status_code == 302


def test_a_missing_draft_says_how_to_start_one(approved, client_for, ann):
    revisions = "/api/v1/integrations/orders-to-payments/revisions"
    assert f"POST {revisions}," in client_for(ann).get(f"{revisions}/draft").json()["fix"]


def test_the_wrong_kind_of_token_is_told_of_the_other(token, client_for, ann):
    assert "personal token" in make_token_client(token).get("/api/v1/me").json()["fix"]
    assert "/api/v1/served-settings" in client_for(ann).get("/api/v1/settings").json()["fix"]
