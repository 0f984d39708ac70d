"""A refused form has a summary at the top, with links to its fields."""

import pytest
from bs4 import BeautifulSoup

from tests.console.browsing import sign_in, text

pytestmark = pytest.mark.quick

SLUG = "/integrations/orders-to-payments"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("username", "url", "fields", "label"),
    [
        ("ada", "/systems/new/", {"name": "<b>Shop", "slug": "No slug!"}, "Short name"),
        ("ada", "/people/invite/", {"addresses": "x"}, "E-mail addresses"),
        ("ada", "/brokers/new/", {"slug": ""}, "Environment"),
        ("ada", "/webhooks/new/", {"name": ""}, "Name"),
        ("ann", f"{SLUG}/rename/", {"name": ""}, "Name"),
        ("ann", f"{SLUG}/deprecate/", {"reason": "Old", "ends_on": "soon"}, "Last day"),
        ("ann", "/integrations/new/", {"start": "rest"}, "Consumer"),
    ],
)
def test_the_summary_comes_first_and_links_each_field(approved, ann, ada, username, url, fields, label):
    browser = sign_in({"ann": ann, "ada": ada}[username])
    assert b'id="refusals"' not in browser.get(url).content
    page = BeautifulSoup(browser.post(url, fields).content, "lxml")
    summary = page.select_one("#flashes + #refusals")
    assert summary is not None
    links = summary.select("a")
    assert any(label in link.text for link in links)
    assert {getattr(page.find(id=str(link["href"])[1:]), "name", None) for link in links} <= {
        "input",
        "select",
        "textarea",
    }
    assert len(summary.select("li")) >= len(page.select(".has-error"))


def test_deactivating_a_person_first_lists_what_depends_on_them(review, ada, paul, zoe):
    page = text(sign_in(ada).get(f"/people/{paul.pk}/"))
    assert "The only lead of Payments." in page
    assert "Reviews that wait for them 1 Orders to payments" in page
    assert "The last person among the approvers." in text(sign_in(ada).get(f"/people/{zoe.pk}/"))


@pytest.mark.long("authoring")
def test_the_menu_says_how_to_delete_an_integration_in_its_first_review(review, ann):
    menu = BeautifulSoup(sign_in(ann).get(f"{SLUG}/", follow=True).content, "lxml").select(".page-head .menu-panel a")
    assert (menu[-1].text, menu[-1]["href"]) == ("To delete it, withdraw its review", f"{SLUG}/review/")
