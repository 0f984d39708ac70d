"""A real OpenID Connect provider, and the steps of signing in there."""

import httpx
import pytest
from django.test import Client

from tests.tools import identity_provider

SIGN = "/integrations/orders-to-payments/review/sign/approver/"
GROUPS = {"staff": [], "board": ["role:approvers"], "pay": ["lead:payments"], "guests": ["external", "team:checkout"]}


@pytest.fixture(scope="module")
def running(tmp_path_factory):
    with identity_provider.run_provider("http://testserver", tmp_path_factory.mktemp("provider")) as provider:
        yield provider


@pytest.fixture
def provider(running, settings, db):
    running.configure(settings, GROUPS)
    running.knows("s-1", preferred_username="sam", name="Sam Stone", email="sam@example.com", groups=["board", "pay"])
    return running


def get_redirect_url(response) -> httpx.URL:
    return httpx.URL(response.get("Location") or response["Refresh"].partition("url=")[2])


def sign_in_at_provider(url: httpx.URL, subject: str = "s-1", cookies: httpx.Cookies | None = None) -> str:
    """Sign in at the provider if it asks, and return the address of the registry that it redirects to."""
    with httpx.Client(cookies=None if cookies is None else cookies.jar, verify=False, trust_env=False) as browser:
        while url.host != "testserver":
            form_data = {"prompt": "login", "login": subject}
            response = browser.post(url, data=form_data) if url.path.startswith("/interaction/") else browser.get(url)
            url = url.join(response.headers["Location"])
    return str(url)


def sign_in_with_sso(subject: str = "s-1", cookies: httpx.Cookies | None = None) -> Client:
    client = Client()
    client.get(sign_in_at_provider(get_redirect_url(client.get("/sign-in/sso/")), subject, cookies))
    return client


def start_signing(client: Client, review) -> httpx.URL:
    form = {"review": review.pk, "seen": review.content_hash, "meaning": review.get_meaning("approver")}
    return get_redirect_url(client.post(SIGN, form))
