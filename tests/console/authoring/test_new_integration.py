"""The form that starts an integration."""

from typing import Any

import pytest
from django.test import Client
from model_bakery.utils import seq

from registry.models import Integration, Person
from tests import sample_data
from tests.console import browsing
from tests.console.browsing import markup, sign_in
from tests.queries import QueryLimit

pytestmark = pytest.mark.slow


@pytest.fixture
def browser(client: Client, ann: Person, integration: Integration) -> Client:
    """Ann's browser."""
    client.force_login(ann)
    return client


def load_document(integration: Integration) -> dict[str, Any]:
    draft = Integration.objects.select_related("current").get(pk=integration.pk).current
    assert draft is not None
    return dict(draft.document)


def test_a_new_integration_begins_blank_or_as_a_copy(browser: Client, integration: Integration) -> None:
    response = browser.post("/integrations/new/", {"name": "Orders → stock", "start": "blank", "copy": ""})
    assert response["Location"] == "/integrations/orders-to-stock/design/"
    assert load_document(Integration.objects.get(slug="orders-to-stock")) == {}
    browser.post("/integrations/new/", {"name": "Copy", "slug": "copy", "copy": integration.slug})
    assert load_document(Integration.objects.get(slug="copy")) == load_document(integration)


def test_copy_source_is_a_text_field_with_many_integrations(
    browser: Client, integration: Integration, ann: Person
) -> None:
    assert '<option value="orders-to-payments">' in markup(browser.get("/integrations/new/"))
    sample_data.create_integrations(200, by=ann, slug=seq("number-"), criticality="low", state="proposed")
    page = markup(browser.get("/integrations/new/?copy=orders-to-payments"))
    assert '<option value="orders-to-payments"' not in page
    assert '<input type="text" name="copy" value="orders-to-payments"' in page


@pytest.mark.parametrize(
    ("typed", "problem"),
    [
        ({"name": "", "slug": ""}, "Consumer: Is missing"),
        ({"name": "X", "slug": "Not Plain"}, "Short name: Is not a valid name"),
        ({"name": "X", "slug": "new"}, "Short name: Is reserved"),
        ({"name": "X", "slug": "orders-to-payments"}, "is taken"),
        ({"name": "X", "slug": "x", "copy": "gone"}, "No longer exists"),
        ({"name": "X\x07", "slug": "x"}, "Contains a character that cannot be displayed"),
        ({}, "Provider: Is missing"),
        ({"name": "X", "start": ""}, "Choose a protocol, or a file that describes it."),
    ],
)
def test_new_integration_form_shows_field_errors(browser: Client, typed: dict[str, str], problem: str) -> None:
    page = browser.post("/integrations/new/", {"start": "" if "copy" in typed else "rest"} | typed)
    assert page.status_code == 400
    assert problem in browsing.text(page).replace(" :", ":")
    assert browsing.form(page, "begin")["name"] == typed.get("name", "")


def test_only_an_architect_writes(integration, mallory):
    client = sign_in(mallory)
    assert client.get("/integrations/new/").status_code == 403
    assert client.post("/integrations/new/", {"text": "x", "name": "X"}).status_code == 403


def test_anonymous_user_is_redirected_to_sign_in(client, integration):
    for response in (client.get("/integrations/new/"), client.post("/integrations/new/", {})):
        assert (response.status_code, response["Location"].split("?")[0]) == (302, "/sign-in/")


def test_query_count(browser):
    with QueryLimit(7):
        assert browser.get("/integrations/new/").status_code == 200


def test_a_record_leads_to_its_copy(browser: Client, integration: Integration) -> None:
    link = f"/integrations/new/?copy={integration.slug}"
    assert f'href="{link}"' in browser.get(f"/integrations/{integration.slug}/design/").content.decode()
    assert browser.get(link).context["form"].initial["copy"] == integration.slug
