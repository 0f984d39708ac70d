"""The search page and dialog: their results, and links that lead directly to the matching field."""

import re
from html import unescape
from typing import Any

import pytest
from django.test import Client
from django.urls import reverse

from registry.authoring import integrations, labels
from registry.demo import files
from registry.models import Integration, Person, Release, SearchEntry
from tests.console.browsing import markup, text

pytestmark = pytest.mark.quick

DIALOG = {"HX-Request": "true", "HX-Target": "jump-found"}


@pytest.fixture
def by_ann(client: Client, ann: Person) -> Client:
    client.force_login(ann)
    return client


def list_links(page: Any) -> list[str]:
    content = markup(page).split("<main", 1)[-1].split("<footer", 1)[0]
    return [unescape(href) for href in re.findall(r'<a class="row-link[^"]*" href="([^"]+)"', content)]


def test_results_are_grouped_highlighted_and_linked(approved: Integration, by_ann: Client) -> None:
    page = by_ann.get(reverse("search"), {"q": "create"})
    assert list_links(page) == ["/integrations/orders-to-payments/design/#contract-1-operation-1"]
    assert "Operations 1 POST /payments Orders to payments › Contracts › payments-api Name: create -payment" in text(
        page
    )
    assert "<mark>create</mark>-payment" in page.content.decode()


@pytest.mark.slow
@pytest.mark.parametrize(
    ("query", "link"),
    [
        ("orders in:integrations", "/integrations/orders-to-payments/"),
        ("order-service in:systems", "/systems/order-service/"),
        ("checkout in:teams", "/teams/checkout/"),
        ("staging in:environments", "/environments/staging/"),
        ("pci in:tags", "/integrations/?tag=pci-dss"),
        ("zoe in:people", "/trail/?actor=zoe"),
        ("orders 1.0 in:revisions", "/integrations/orders-to-payments/design/?revision=1.0"),
    ],
)
def test_each_kind_leads_to_its_page(approved: Integration, by_ann: Client, ann: Person, query: str, link: str) -> None:
    labels.tag([approved.pk], ["pci-dss"], by=ann)
    assert list_links(by_ann.get(reverse("search"), {"q": query})) == [link]
    assert by_ann.get(link).status_code == 200


def test_etag_search_links_to_the_serving_environment(approved: Integration, by_ann: Client) -> None:
    release = Release.objects.get(environment__slug="staging")
    page = by_ann.get(reverse("search"), {"q": release.etag})
    assert list_links(page) == ["/integrations/orders-to-payments/live/?environment=staging"]


def test_request_id_search_links_to_its_events(approved: Integration, by_ann: Client) -> None:
    by_ann.post(reverse("draft-new", args=[approved.slug]), headers={"X-Request-ID": "0f3a-4711-incident"})
    page = by_ann.get(reverse("search"), {"q": "0f3a-4711-incident"})
    assert list_links(page) == ["/trail/?request=0f3a-4711-incident"]
    assert "revision.started" in text(by_ann.get(list_links(page)[0]))
    assert "revision.started" not in text(by_ann.get(reverse("audit-log"), {"request": "another"}))


@pytest.mark.slow
@pytest.mark.parametrize("story", files.load_stories(), ids=lambda story: story.slug)
def test_every_search_anchor_exists_in_the_document(by_ann: Client, ann: Person, story: files.Story) -> None:
    integration = integrations.create(name=story.name, slug=story.slug, document=story.steps[-1].document, by=ann)
    page = by_ann.get(reverse("design", args=[story.slug])).content.decode()
    places = re.findall(r'\bid="([^"]+)"', page)
    assert len(places) == len(set(places))
    anchors = set()
    for entry in SearchEntry.objects.filter(integration=integration):
        anchors |= {entry.anchor, *(anchor for _, anchor, _ in entry.lines)}
    assert anchors - {""} <= set(places)


def test_markup_in_results_is_escaped(by_ann: Client, ann: Person) -> None:
    evil = "<script>alert('x')</script><img src=x onerror=alert(1)>\"'"
    document = {"overview": {"purpose": evil}, "topics": [{"name": evil}], "events": [{"name": evil, "type": evil}]}
    integrations.create(name=evil, slug="evil", document=document, by=ann)
    for headers in ({}, DIALOG):
        page = by_ann.get(reverse("search"), {"q": f"script alert {evil}"}, headers=headers)
        content = page.content.decode()
        assert "<mark>script</mark>" in content
        assert "<script>alert" not in content
        assert "<img src" not in content


def test_dialog_request_returns_only_options(approved: Integration, by_ann: Client) -> None:
    content = by_ann.get(reverse("search"), {"q": "payment"}, headers=DIALOG).content.decode()
    assert "<html" not in content
    assert content.count('role="option"') > 4
    assert len(re.findall(r'id="([^"]+)"', content)) == len(set(re.findall(r'id="([^"]+)"', content)))
    assert 'href="/search/?q=payment"' in content


def test_htmx_search_returns_only_the_results(approved: Integration, by_ann: Client) -> None:
    headers = {"HX-Request": "true", "HX-Target": "search-found"}
    content = by_ann.get(reverse("search"), {"q": "payment"}, headers=headers).content.decode()
    assert "<html" not in content
    assert "Orders to <mark>payments</mark>" in content


@pytest.mark.parametrize(
    ("query", "hint"),
    [
        ("", "also finds payments-api and createPayment"),
        ("💥", "Enter a word of letters or digits"),
        ("zzqqxx", "No results Every word must match in the same section or in the integration's name."),
        ("zzqqxx in:errors", "Try fewer words, or a part of a word. Search everywhere"),
        ("zzqqxx team:checkout -a", "Remove filters. Remove excluded words."),
        ("pyaments", "No results for “pyaments”. Showing results for “payments”."),
        ("payments type:magic", "type: takes synchronous, asynchronous, bidirectional, file_based. It was ignored."),
    ],
)
def test_search_page_shows_hints_for_unsuccessful_queries(
    approved: Integration, by_ann: Client, query: str, hint: str
) -> None:
    assert hint.replace(" ,", ",").replace(" .", ".") in text(by_ann.get(reverse("search"), {"q": query})).replace(
        " ,", ","
    ).replace(" .", ".")


def test_truncated_group_links_to_more_results(by_ann: Client, ann: Person) -> None:
    topics = [{"name": f"payments.{number:03}"} for number in range(120)]
    integrations.create(name="Many", slug="many", document={"topics": topics}, by=ann)
    page = by_ann.get(reverse("search"), {"q": "payments"})
    assert "Topics 100 or more" in text(page)
    assert 'href="/search/?q=payments+in%3Atopics"' in page.content.decode()
    page = by_ann.get("/search/?q=payments+in%3Atopics")
    assert len(list_links(page)) == 50
    assert "Showing the best 50. Add a word to narrow the results." in text(page)
    assert 'href="/search/?q=payments"' in page.content.decode()


def test_header_search_box_submits_to_global_search(by_ann: Client) -> None:
    bar = by_ann.get(reverse("home")).content.decode().split("<main", 1)[0]
    assert re.search(r'<form class="bar-search"[^>]+action="/search/"', bar)


@pytest.mark.slow
def test_a_list_without_a_match_leads_to_the_search(approved: Integration, by_ann: Client) -> None:
    page = by_ann.get(reverse("integrations"), {"q": "RATE LIMITED & more"})
    assert 'href="/search/?q=RATE%20LIMITED%20%26%20more"' in page.content.decode()


@pytest.mark.slow
def test_external_user_gets_the_same_results_for_own_integrations(
    client: Client, approved: Integration, cora: Person
) -> None:
    client.force_login(cora)
    for query in ("payments", "in:contracts team:payments", "orders -zebra"):
        hit_lists = []
        for is_external in (False, True):
            Person.objects.filter(pk=cora.pk).update(is_external=is_external)
            hit_lists.append(list(client.get("/search/", {"q": query}).context["answer"].hits))
        assert hit_lists[0] == hit_lists[1] != [], query
