"""All read-only pages: their number of queries, their permissions, and their empty states."""

import uuid
from collections.abc import Callable
from typing import Any

import pytest
from django.test import Client
from django.urls import reverse

from console.listings import LISTINGS
from console.urls import urlpatterns
from registry.models import Integration, Person
from registry.services.authoring import integrations
from tests import landscape

Count = Callable[..., Any]

FULL = [
    # the page, and the exact number of its database queries
    ("home", {}, "", 13),
    ("integrations", {}, "", 9),
    ("integrations", {}, "?q=payments&state=active&type=synchronous&team=payments", 9),
    ("integration", {"slug": "orders-to-payments"}, "", 11),
    ("design", {"slug": "orders-to-payments"}, "", 11),
    ("integration", {"slug": "orders-to-payments"}, "?revision=1.0", 11),
    ("integration", {"slug": "orders-to-payments"}, "?revision=0.1", 13),
    ("paper", {"slug": "orders-to-payments"}, "?revision=1.0", 3),
    ("changes", {"slug": "orders-to-payments"}, "", 14),
    ("diff", {"slug": "orders-to-payments"}, "?from=1.0&to=1.0", 4),
    ("restore", {"slug": "orders-to-payments"}, "?from=1.0", 5),
    ("live", {"slug": "orders-to-payments"}, "", 17),
    ("integration", {"slug": "orders-to-payments"}, "?show=checks", 27),
    ("changes", {"slug": "orders-to-payments"}, "?environment=staging", 10),
    ("releases-diff", {"slug": "orders-to-payments"}, "?environment=staging&to=1", 9),
    ("problems", {}, "", 16),
    ("problems", {}, "?source=alerts", 7),
    ("problems", {}, "?source=ended-alerts", 7),
    ("problems", {}, "?source=not-observed", 7),
    ("dialects", {"slug": "orders-to-payments"}, "", 7),
    ("dialects", {"slug": "orders-to-payments"}, "?environment=staging&revision=1.0", 7),
    ("dialect", {"slug": "orders-to-payments", "name": "dotnet"}, "", 7),
    ("dialect-file", {"slug": "orders-to-payments", "name": "dotnet"}, "", 5),
    ("export", {"slug": "orders-to-payments", "name": "markdown"}, "", 7),
    ("search", {}, "", 2),
    ("search", {}, "?q=payments", 9),
    ("search", {}, "?q=pyaments", 12),
    ("landscape", {}, "", 13),
    ("landscape-mermaid", {}, "", 8),
    ("systems", {}, "", 11),
    ("organisation", {}, "", 5),
    ("data-flows", {}, "?classification=unclassified", 8),
    ("confirm", {"slug": "orders-to-payments"}, "", 5),
    ("system", {"slug": "order-service"}, "", 16),
    ("systems", {}, "?q=order&team=checkout&columns=tokens", 11),
    ("teams", {}, "", 9),
    ("team", {"slug": "checkout"}, "", 9),
    ("topics", {}, "", 6),
    ("topics", {}, "?q=orders&kind=topic&broker=kafka-main&producer=order-service", 6),
    ("events", {}, "?q=orders&publisher=order-service&consumer=x", 7),
    ("environments", {}, "", 6),
    ("environment", {"slug": "production"}, "", 6),
    ("environment", {"slug": "production"}, "?show=releases", 5),
    ("people", {}, "", 8),
    ("list-views", {"page": "integrations"}, "", 5),
    ("audit-log", {}, "", 5),
    ("audit-log", {}, "?chain=orders-to-payments", 10),
    ("problems", {}, "?source=findings&rule=chain-retries&severity=warning", 8),
    ("rules", {}, "", 3),
    ("rules", {}, "?q=retry&severity=error", 3),
    ("rule", {"code": "retry-unsafe"}, "", 4),
    ("rule", {"code": "chain-retries"}, "", 4),
    ("dead-letters", {}, "", 4),
    ("redrives", {}, "", 5),
    ("connections", {}, "", 5),
    ("integration-dead-letters", {"slug": "orders-to-payments"}, "", 9),
    ("account", {}, "", 13),
    ("home", {}, "?show=earlier", 3),
    ("notices-count", {}, "", 3),
    ("approval-rules", {}, "", 6),
]


@pytest.fixture
def by_ann(client: Client, ann: Person) -> Client:
    client.force_login(ann)
    return client


@pytest.mark.parametrize(("name", "url_kwargs", "query", "queries"), FULL)
def test_page_query_counts(
    approved: Integration,
    by_ann: Client,
    django_assert_num_queries: Count,
    name: str,
    url_kwargs: Any,
    query: str,
    queries: int,
) -> None:
    with django_assert_num_queries(queries):
        response = by_ann.get(reverse(name, kwargs=url_kwargs) + query)
    assert response.status_code == 200


@pytest.mark.slow
@pytest.mark.parametrize(
    "name",
    [
        "home",
        "integrations",
        "problems",
        "landscape",
        "systems",
        "teams",
        "topics",
        "events",
        "environments",
        "audit-log",
        "dead-letters",
        "redrives",
        "data-flows",
        "rules",
        "account",
    ],
)
def test_empty_pages_show_an_empty_state(by_ann: Client, name: str) -> None:
    response = by_ann.get(reverse(name))
    assert response.status_code == 200
    if name not in {"rules"}:
        assert 'class="empty' in response.content.decode()


@pytest.mark.slow
@pytest.mark.parametrize("page", urlpatterns, ids=lambda page: str(page.name))
def test_nobody_sees_a_page_before_signing_in(client: Client, page: Any) -> None:
    examples = {
        "slug": "x",
        "code": "x",
        "section": "overview",
        "role": "author",
        "key": 1,
        "page": "integrations",
        "format": "csv",
        "digest": "x",
        "upload": uuid.UUID(int=1),
        "source": 1,
        "job": 1,
        "letter": 1,
        "group": 1,
    }
    url_kwargs = {name: examples.get(name, "x") for name in page.pattern.converters}
    if page.name in {
        "sign-in",
        "sign-in-passkey",
        "password-forgot",
        "password-reset",
        "invitation",
        "sso",
        "sso-callback",
        "theme",
    }:
        pytest.skip("This page is open to everyone.")
    url = reverse(page.name, kwargs=url_kwargs)
    response = client.post(url) if page.name == "sign-out" else client.get(url)
    assert response.status_code == 302
    assert response["Location"].startswith(reverse("sign-in"))


@pytest.mark.slow
def test_integration_list_query_count_is_constant(
    by_ann: Client, ann: Person, catalog: landscape.Catalog, django_assert_num_queries: Count
) -> None:
    for size in (10, 60):
        for number in range(Integration.objects.count(), size):
            integrations.create(
                name=f"Number {number:03}", slug=f"n-{number}", document=landscape.build_document(), by=ann
            )
        with django_assert_num_queries(9):
            by_ann.get(reverse("integrations"))


@pytest.mark.slow
def test_pages_of_the_list_go_forth_and_back(by_ann: Client, ann: Person) -> None:
    for number in range(55):
        integrations.create(name=f"Number {number:03}", slug=f"n-{number}", by=ann)
    first = by_ann.get(reverse("integrations"))
    assert [row.name for row in first.context["page"].rows][::49] == ["Number 000", "Number 049"]
    second = by_ann.get(reverse("integrations"), {"cursor": first.context["page"].next})
    assert [row.name for row in second.context["page"].rows] == [f"Number {number:03}" for number in range(50, 55)]
    back = by_ann.get(reverse("integrations"), {"cursor": second.context["page"].previous})
    assert back.context["page"].rows == first.context["page"].rows


def test_htmx_search_returns_only_the_rows(approved: Integration, by_ann: Client) -> None:
    response = by_ann.get(
        reverse("integrations"), {"q": "payments"}, headers={"HX-Request": "true", "HX-Target": "found"}
    )
    page = response.content.decode()
    assert "Orders to payments" in page
    assert "<html" not in page


ODD = [
    "\x00",
    "a" * 100_000,
    "'\"--%_\\",
    "<script>alert(1)</script>",
    "ﷺ" * 500,
    "\ud7ff",
    "-1",
    "ＮＵＬ",
    "() { :; }",
]


@pytest.mark.long("sweeps")
@pytest.mark.parametrize("text", ODD, ids=range(len(ODD)))
@pytest.mark.parametrize(
    ("name", "parameters"),
    [
        ("search", ("q",)),
        *((listing.page, (*listing.filters, "order", "columns", "cursor")) for listing in LISTINGS.values()),
        ("organisation", ("cursor",)),
        ("redrives", ("cursor",)),
        ("environments", ("cursor",)),
        ("rules", ("q", "severity")),
        ("problems", ("source", "rule", "severity", "environment", "cursor")),
        ("audit-log", ("chain", "kind", "actor", "subject", "request", "from", "to", "cursor")),
    ],
)
def test_unusual_search_input_causes_no_server_error(
    approved: Integration, by_ann: Client, name: str, parameters: tuple[str, ...], text: str
) -> None:
    for parameter in parameters:
        response = by_ann.get(reverse(name), {parameter: text})
        assert response.status_code == (400 if parameter == "cursor" and text.strip("\x00") else 200), parameter
        assert "<script>alert" not in response.content.decode()


@pytest.mark.parametrize(
    "path",
    [
        "/integrations/nothing/",
        "/integrations/nothing/changes/",
        "/integrations/nothing/live/",
        "/integrations/%00/",
        "/integrations/orders-to-payments/?revision=9.9",
        "/integrations/orders-to-payments/?revision=x",
        "/integrations/orders-to-payments/?revision=1.99999999999999999999",
        "/integrations/orders-to-payments/diff/?from=%00&to=1.0",
        "/systems/nothing/",
        "/teams/%00/",
        "/environments/nothing/",
        "/rules/nothing/",
        "/nowhere/",
    ],
)
def test_unknown_objects_return_the_404_page(approved: Integration, by_ann: Client, path: str) -> None:
    response = by_ann.get(path)
    assert response.status_code == 404
    assert "Page not found" in response.content.decode()
