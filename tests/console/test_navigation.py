"""Every page belongs to one of five sections, and the command palette finds pages and forms by their common names."""

from typing import Any

import pytest
from django.test import Client
from django.urls import reverse

from console import navigation
from registry.models import Integration, Person
from tests.console.browsing import markup

DIALOG = {"HX-Request": "true", "HX-Target": "jump-found"}


def of(person: Person) -> Client:
    client = Client()
    client.force_login(person)
    return client


def pages(client: Client, words: str) -> list[str]:
    shown: Any = client.get("/search/", {"q": words}, headers=DIALOG)
    return [page.label for page in shown.context["pages"]]


@pytest.mark.parametrize(
    ("path", "place"),
    [
        ("/", "Inbox"),
        ("/notices/", "Inbox"),
        ("/integrations/orders-to-payments/live/", "Integrations"),
        ("/rules/retry-unsafe/", "Integrations"),
        ("/landscape/", "Catalogue"),
        ("/events/", "Catalogue"),
        ("/dead-letters/redrives/", "Operations"),
        ("/trail/", "Audit"),
        ("/verify/", "Audit"),
        ("/account/", None),
    ],
)
def test_each_page_belongs_to_a_place(path: str, place: str | None) -> None:
    found = navigation.find_entry(path)
    assert (found and found.label) == place


def test_the_page_one_is_on_is_marked_among_its_neighbours(approved: Integration, ann: Person) -> None:
    client = of(ann)
    for page in (each for place in navigation.ENTRIES for each in place.pages):
        answer = client.get(page.url, follow=True)
        assert answer.status_code == 200
        marked = markup(answer).split('aria-label="Related pages"')[1].split("</nav>")[0]
        assert marked.count('aria-current="page"') == 1
        assert f'href="{page.url}" aria-current="page"' in marked
    assert 'aria-label="Related pages"' not in client.get(reverse("integration", args=[approved.slug])).content.decode()


def test_the_palette_finds_pages_and_what_one_may_make(approved: Integration, ann: Person, mallory: Person) -> None:
    assert pages(of(ann), "new int") == ["New integration"]
    assert pages(of(mallory), "new int") == []
    assert pages(of(ann), "dlq") == ["Dead letters"]
    assert "Webhooks" not in pages(of(ann), "webhooks")
    assert pages(of(ann), "") == []
