"""Alternative spellings of values, suggestions, and renamed topics."""

from typing import Any

import pytest
from django.test import Client
from registry.design.record.renames import Rename, rename_topic, suggest

from registry.design.record import documents
from registry.models import Integration, Person, Revision
from registry.services.authoring import revisions
from tests.console import browsing

EDIT = "/integrations/orders-to-payments/edit"


@pytest.fixture
def browser(client: Client, ann: Person, integration: Integration) -> Client:
    client.force_login(ann)
    return client


def save(browser: Client, section: str, **typed: str) -> Any:
    url = f"{EDIT}/{section}/"
    fields = {name.replace("__", "."): value for name, value in typed.items()}
    return browser.post(url, browsing.form(browser.get(url), "sheet") | fields | {"save": "here"}, follow=True)


def load_section(section: str) -> Any:
    return Revision.objects.get().document[section]


def test_display_names_are_converted_to_slugs(browser: Client) -> None:
    save(browser, "parties", parties__0__system="Web Shop", parties__1__team="Füllstände Köln")
    assert [load_section("parties")[0]["system"], load_section("parties")[1]["team"]] == ["web-shop", "fullstande-koln"]


@pytest.mark.parametrize(
    ("typed", "method", "path"),
    [
        ("get /stock/{sku}", "GET", "/stock/{sku}"),
        ("DELETE https://payments.example.com/v1/payments", "DELETE", "/payments"),
        ("https://payments.staging.example.com/v1/payments", "", "/payments"),
        ("/get stock", "", "/get stock"),
    ],
)
def test_operation_path_accepts_a_method_and_full_url(browser: Client, typed: str, method: str, path: str) -> None:
    fields = {"contracts.0.operations.0.method": "", "contracts.0.operations.0.path": typed}
    url = f"{EDIT}/contracts/"
    browser.post(url, browsing.form(browser.get(url), "sheet") | fields | {"save": "here"})
    operation = load_section("contracts")[0]["operations"][0]
    assert (operation.get("method", ""), operation["path"]) == (method, path)


def test_unknown_base_url_shows_a_fix(browser: Client) -> None:
    page = save(browser, "contracts", contracts__0__operations__0__path="https://wms.example.com/api/stock")
    assert "Add https://wms.example.com under Base URLs, and write /api/stock here." in browsing.text(page)


def test_catalog_suggestions_appear_only_in_relevant_sections(browser: Client) -> None:
    page = browser.get(f"{EDIT}/parties/").content.decode()
    assert 'list="known-systems"' in page
    assert '<option value="order-service">Order Service</option>' in page
    assert "datalist" not in browser.get(f"{EDIT}/consistency/").content.decode()


def test_invalid_value_does_not_block_saving_without_javascript(browser: Client) -> None:
    save(browser, "sla", sla__rto="2 hours")
    page = save(browser, "sla", sla__rto="soon", sla__support_hours="Office hours")
    assert page.status_code == 422
    assert "Saved, except for 1 value." in browsing.text(page)
    assert 'value="soon"' in page.content.decode()
    assert load_section("sla")["support_hours"] == "Office hours"
    assert load_section("sla")["rto"] == "PT2H"


TOPICS: dict[str, Any] = {
    "topology": {"queue": "old.events", "dead_letter_queue": "old.events.dlq"},
    "topics": [
        {"name": "shop.events", "dead_letter": "old.events.dlq"},
        {"name": "old.events.dlq"},
        {"name": "stock.levels"},
    ],
    "ordering": [{"topic": "old.events"}, {"topic": "stock.levels"}],
}


def test_topic_rename_updates_all_references(browser: Client, draft: Revision, ann: Person) -> None:
    assert suggest(documents.parse(TOPICS)) == (Rename("old.events", "shop.events", 4),)
    assert suggest(rename_topic(documents.parse(TOPICS), "old.events", "shop.events")) == ()
    revisions.save(draft, draft.document | TOPICS, by=ann, if_match=draft.etag)
    url = f"{EDIT}/rename/"
    params = {"old": "old.events", "new": "shop.events", "section": "ordering"}
    assert f"{url}?old=old.events" in browser.get(f"{EDIT}/ordering/").content.decode()
    page = browser.get(url, params)
    assert browser.post(url, browsing.form(page))["Location"] == f"{EDIT}/ordering/"
    assert load_section("topology") == {"queue": "shop.events", "dead_letter_queue": "shop.events.dlq"}
    assert [topic["name"] for topic in load_section("topics")] == ["shop.events", "shop.events.dlq", "stock.levels"]
    assert [rule["topic"] for rule in load_section("ordering")] == ["shop.events", "stock.levels"]
    assert browser.get(url, params | {"new": "unknown"}).status_code == 302
