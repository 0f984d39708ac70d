"""One row of navigation, the pages of the settings, and the pages that the command palette finds."""

import re
from typing import Any

import pytest
from django.test import Client
from django.urls import reverse

from console import navigation
from registry.models import Integration, Person
from tests.access import company
from tests.console.browsing import markup, sign_in

DIALOG = {"HX-Request": "true", "HX-Target": "jump-found"}


def search_pages(client: Client, query: str) -> list[str]:
    response: Any = client.get("/search/", {"q": query}, headers=DIALOG)
    return [page.label for page in response.context["pages"]]


def list_links(html: str) -> list[str]:
    return re.findall(r'<a [^>]*?href="([^"]+)"', html)


def cut(html: str, start: str, end: str) -> str:
    return html.split(start)[1].split(end, maxsplit=1)[0]


def read_side_list(response: Any) -> str:
    return cut(markup(response), 'aria-label="Settings"', "</nav>")


@pytest.mark.parametrize(
    ("path", "place"),
    [
        ("/", "Inbox"),
        ("/integrations/orders-to-payments/live/", "Integrations"),
        ("/landscape/", "Integrations"),
        ("/events/", "Systems"),
        ("/observations/names/", "Problems"),
        ("/dead-letters/redrives/", "Dead letters"),
        ("/organisation/", "Settings"),
        ("/rules/retry-unsafe/", "Settings"),
        ("/observations/telemetry/production/", "Settings"),
        ("/verify/", "Settings"),
        ("/account/", None),
    ],
)
def test_each_page_belongs_to_an_entry(path: str, place: str | None) -> None:
    entry = navigation.find_entry(path)
    assert (entry and entry.label) == place


def test_all_menus_together_have_at_most_18_places(db: None) -> None:
    response = sign_in(Person.objects.create_superuser("root")).get("/people/")
    bar = cut(markup(response), '<header class="bar">', "</header>")
    menus = bar + read_side_list(response) + cut(markup(response), "<footer", "</footer>")
    labels = set(re.findall(r"<(?:a|button)\b[^>]*>\s*([A-Z][\w ]*\w)", menus))
    assert {"Inbox", "Problems", "Connections", "Account", "Dark theme", "Sign out", "Help", "Keyboard"} <= labels
    assert len(labels) <= 18
    assert "/admin/" not in list_links(markup(response))
    assert bar.count(reverse("notices-count")) == 1


@pytest.mark.long("sweeps")
@pytest.mark.parametrize(("kind", "count"), [("member", 6), ("operator", 6), ("auditor", 6), ("external", 5)])
def test_everyone_can_open_each_page_in_their_settings(db: None, kind: str, count: int) -> None:
    client = sign_in(company.set_up(kind)[0])
    urls = list_links(read_side_list(client.get(navigation.SETTINGS.url)))
    assert len(urls) == count
    for url in urls:
        response = client.get(url)
        assert response.status_code == 200
        assert re.findall(r'href="([^"]+)" aria-current', read_side_list(response)) == [url]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("kind", "expected"),
    [
        (
            "operator",
            {"logo", "people", "single-sign-on", "review-dates", "brokers", "telemetry", "alertmanager", "webhooks"},
        ),
        ("auditor", {"people", "brokers"}),
        ("architect", {"brokers"}),
        ("external", set()),
    ],
)
def test_settings_show_only_the_permitted_sections(db: None, kind: str, expected: set[str]) -> None:
    client = sign_in(company.set_up(kind)[0])
    html = "".join(client.get(url).text for url in ("/organisation/", "/people/", "/approval-rules/", "/connections/"))
    sections = set(re.findall(r'<(?:h2|form class="[^"]*"|div class="stack-s measure") id="([^"]+)"', html))
    common = {"custom-fields", "tags", "teams", "access", "approval-rules", "checks"}
    assert sections - {"keys-title"} == expected | common


def test_teams_and_data_flows_are_found_from_the_catalog(approved: Integration, cora: Person) -> None:
    client = sign_in(cora)
    links = list_links(markup(client.get("/systems/")))
    for url in ("/teams/", "/teams/checkout/", "/data-flows/"):
        assert url in links
        page = markup(client.get(url))
        assert 'aria-current="true">Systems' in page
        assert 'aria-label="Settings"' not in page


def test_the_access_mode_is_a_section_of_people_and_teams(ann: Person) -> None:
    assert sign_in(ann).get("/access/")["Location"] == "/people/#access"


@pytest.mark.long("authoring")
def test_the_palette_leads_to_sections_that_exist(db: None) -> None:
    client = sign_in(company.set_up("operator")[0])
    for page in navigation.OTHER_PAGES:
        path, _, fragment = page.url.partition("#")
        response = client.get(path)
        assert response.status_code == 200, page.label
        assert not fragment or f'id="{fragment}"' in response.text, page.label


@pytest.mark.slow
def test_palette_finds_pages_and_permitted_actions(approved: Integration, ann: Person, mallory: Person) -> None:
    assert search_pages(sign_in(ann), "new int") == ["New integration"]
    assert search_pages(sign_in(mallory), "new int") == []
    assert search_pages(sign_in(ann), "dlq") == ["Dead letters"]
    assert "Webhooks" not in search_pages(sign_in(ann), "webhooks")
    assert search_pages(sign_in(ann), "") == []
