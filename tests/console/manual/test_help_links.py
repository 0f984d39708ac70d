"""Every page of the console links to the page of the manual that explains it."""

import re

import pytest

from console import navigation
from console.manual import help_links
from console.urls import urlpatterns
from tests.console.manual.parsing import Document

pytestmark = pytest.mark.quick

ROUTES = [str(pattern.pattern) for pattern in urlpatterns]


def test_every_route_has_a_page_of_the_manual():
    assert [route for route in ROUTES if help_links.find_target(route) is None] == []
    assert help_links.find_target("new-section/") is None


def test_every_beginning_belongs_to_a_route_and_to_one_page():
    routes = ["/" + re.sub("<.*?>", "*", route) for route in ROUTES]
    beginnings = [beginning for group in help_links.ROUTES_BY_PAGE.values() for beginning in group]
    assert [beginning for beginning in beginnings if not any(route.startswith(beginning) for route in routes)] == []
    assert len(beginnings) == len(set(beginnings))


@pytest.mark.long("authoring")
def test_every_target_is_served_with_its_anchor(client):
    for target in help_links.ROUTES_BY_PAGE.keys() - {"README.md"}:
        url, _, anchor = help_links.build_url(target).partition("#")
        assert url == f"/manual/{target.partition('.md')[0].removeprefix('../').lower()}/"
        assert (anchor or "main") in Document(client.get(url).text).ids, target


@pytest.mark.parametrize(
    ("path", "url"),
    [
        ("/", "/manual/release/sign/#your-inbox"),
        ("/integrations/orders-to-payments/design/", "/manual/design/write/"),
        ("/landscape/", "/manual/design/search/#see-what-depends-on-a-system"),
        ("/nowhere/", "/manual/"),
    ],
)
def test_help_leads_to_the_page_about_the_task(client, approved, ann, path, url):
    client.force_login(ann)
    assert f'href="{url}">Help</a>' in client.get(path).text


def test_help_is_offered_before_signing_in(client, ann):
    assert 'href="/manual/administer/people/#if-you-cant-sign-in">Help</a>' in client.get("/sign-in/").text


def test_the_palette_finds_the_manual(ann):
    assert [page.url for page in navigation.search_pages("help", ann)] == ["/manual/"]
