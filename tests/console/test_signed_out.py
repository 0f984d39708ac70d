"""After a form is sent with an expired session, the user signs in and returns to the same page."""

from urllib.parse import parse_qs, urlsplit

import pytest
from django.test import Client

pytestmark = pytest.mark.quick

PAGE_URL = "/integrations/orders-to-payments/review/?on=sla.rto"
ACTION = "/integrations/orders-to-payments/threads/"


def get_next_url(response):
    """Return the URL that the user is redirected to after signing in."""
    assert response.status_code == 302
    to = urlsplit(response["Location"])
    assert to.path == "/sign-in/"
    return parse_qs(to.query)["next"]


@pytest.mark.parametrize("checks", [False, True], ids=["with its token", "without its token"])
@pytest.mark.parametrize(
    ("sent_from", "page"),
    [
        (f"http://testserver{PAGE_URL}", [PAGE_URL]),
        ("https://other.example.com/integrations/", ["/"]),
        ("nonsense", ["/"]),
        ("", ["/"]),
    ],
)
def test_a_form_leads_back_to_its_page(db, checks, sent_from, page):
    client = Client(enforce_csrf_checks=checks)
    assert get_next_url(client.post(ACTION, {"text": "Why?"}, headers={"Referer": sent_from})) == page


def test_signed_in_user_gets_403_without_csrf_token(db, ann):
    client = Client(enforce_csrf_checks=True)
    client.force_login(ann)
    assert client.post(ACTION, {"text": "Why?"}).status_code == 403


def test_signing_in_without_its_token_is_refused(db):
    assert Client(enforce_csrf_checks=True).post("/sign-in/", {"username": "ann"}).status_code == 403


@pytest.mark.parametrize("origin", ["null", "https://testserver", "http://testserver:8443"])
def test_a_wrong_origin_is_named(db, origin):
    response = Client(enforce_csrf_checks=True).post("/sign-in/", headers={"Origin": origin})
    assert response.status_code == 403
    assert f"came from “{origin}”, but the registry sees itself at http://testserver/" in response.text
