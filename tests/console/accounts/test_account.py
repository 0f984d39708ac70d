"""Sign-in, theme and tokens."""

import re

import pytest
from django.core.cache import cache
from django.test import Client
from django.urls import reverse

from registry.accounts import passwords, tokens
from registry.models import Person, Token
from tests import sample_data
from tests.console.browsing import markup


@pytest.fixture
def by_ann(client: Client, ann: Person) -> Client:
    client.force_login(ann)
    return client


def test_sign_in_redirects_to_the_requested_page(client: Client, ann: Person) -> None:
    response = client.post("/sign-in/", {"username": "ann", "password": "ann", "next": "/rules/"})
    assert (response.status_code, response["Location"]) == (302, "/rules/")


def test_signing_in_never_leads_to_another_site(client: Client, ann: Person) -> None:
    response = client.post("/sign-in/", {"username": "ann", "password": "ann", "next": "https://evil.example/"})
    assert response["Location"] == "/"


@pytest.mark.parametrize(
    ("name", "password"), [("ann", "wrong"), ("nobody", "x"), ("a\x00", "x"), ("ann", "a\x00"), ("", "")]
)
def test_failed_sign_in_shows_an_error(client: Client, ann: Person, name: str, password: str) -> None:
    response = client.post("/sign-in/", {"username": name, "password": password})
    assert response.status_code == 400
    page = response.content.decode()
    assert "Wrong username or password" in page or "This field is required" in page


@pytest.mark.parametrize("theme", ["light", "dark"])
def test_the_chosen_theme_is_in_the_page_from_the_start(by_ann: Client, theme: str) -> None:
    response = by_ann.post("/account/theme/", {"theme": theme, "next": "/rules/"})
    assert response["Location"] == "/rules/"
    assert f'<html lang="en" data-theme="{theme}">' in markup(by_ann.get("/rules/"))


def test_system_theme_clears_the_cookie(by_ann: Client) -> None:
    by_ann.post("/account/theme/", {"theme": "dark"})
    by_ann.post("/account/theme/", {"theme": "system"})
    assert "data-theme" not in markup(by_ann.get("/rules/")).split("<head>")[0]


def test_unknown_theme_cookie_is_not_rendered(by_ann: Client) -> None:
    by_ann.cookies["theme"] = '"><script>'
    assert "<script>" not in markup(by_ann.get("/rules/")).split("<head>")[0]


def test_theme_change_never_redirects_to_another_site(by_ann: Client) -> None:
    assert by_ann.post("/account/theme/", {"theme": "dark", "next": "//evil.example"})["Location"] == "/"


def test_a_personal_token_is_shown_once(by_ann: Client, ann: Person) -> None:
    form_data = {"personal-name": "laptop", "personal-days": "90"}
    page = by_ann.post(reverse("token-personal"), form_data)
    secrets = re.findall(r"reg_[0-9a-z]{8}_[\w-]{43}", page.content.decode())
    assert len(secrets) == 1
    token = tokens.find(secrets[0])
    assert token is not None
    assert (token.person, token.name) == (ann, "laptop")
    assert "no-store" in page["Cache-Control"]
    assert secrets[0] not in by_ann.get(reverse("account")).content.decode()


@pytest.mark.slow
def test_a_service_token_is_issued_by_administrators_only(
    client: Client, ann: Person, ada: Person, catalog: sample_data.Catalog
) -> None:
    form_data = {
        "service-name": "order service in staging",
        "service-system": "order-service",
        "service-environment": str(catalog.environments["staging"].pk),
        "service-days": "0",
    }
    client.force_login(ann)
    assert "New service token" not in client.get(reverse("account")).content.decode()
    assert client.post(reverse("token-service"), form_data).status_code == 403
    client.force_login(ada)
    assert client.post(reverse("token-service"), form_data).status_code == 200
    token = Token.objects.get()
    assert (token.system, token.environment, token.expires_at) == (
        catalog.systems["order-service"],
        catalog.environments["staging"],
        None,
    )


@pytest.mark.parametrize("name", ["", "a" * 101, "a\x00b"])
def test_a_token_with_an_odd_name_is_refused_beside_the_field(by_ann: Client, name: str) -> None:
    response = by_ann.post(reverse("token-personal"), {"personal-name": name, "personal-days": "30"})
    assert response.status_code == 400
    assert "errorlist" in response.content.decode()
    assert not Token.objects.exists()


def test_revoked_token_stops_working(by_ann: Client, ann: Person) -> None:
    token, secret = tokens.issue_personal(name="laptop", person=ann, by=ann)
    assert by_ann.post(reverse("token-revoke", args=[token.pk])).status_code == 302
    assert tokens.find(secret) is None
    assert "is revoked." in by_ann.get(reverse("account")).content.decode()


def test_user_cannot_revoke_another_users_token(client: Client, ann: Person, mallory: Person) -> None:
    token, secret = tokens.issue_personal(name="laptop", person=ann, by=ann)
    client.force_login(mallory)
    assert client.post(reverse("token-revoke", args=[token.pk])).status_code == 404
    assert tokens.find(secret) is not None


@pytest.mark.slow
def test_too_many_wrong_passwords_block_sign_in_temporarily(client: Client, ann: Person) -> None:
    cache.clear()
    for _ in range(passwords.MAX_SIGN_INS):
        client.post("/sign-in/", {"username": "ann", "password": "wrong"})
    response = client.post("/sign-in/", {"username": "ann", "password": "ann"})
    assert "Wait 15 minutes" in response.content.decode()
    assert "_auth_user_id" not in client.session
    assert client.post("/admin/login/", {"username": "ann", "password": "ann"})["Location"].startswith("/sign-in/")
    elsewhere = client.post("/sign-in/", {"username": "ann", "password": "ann"}, REMOTE_ADDR="192.0.2.7")
    assert elsewhere.status_code == 302
    cache.clear()


def test_theme_change_redirects_for_any_local_next_value(client: Client) -> None:
    for back in ("foo", "[", "/rules/"):
        assert client.post("/account/theme/", {"theme": "dark", "next": back}).status_code == 302
