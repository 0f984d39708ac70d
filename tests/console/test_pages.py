"""All read-only pages: their number of queries, their permissions, and their empty states."""

import uuid
from typing import Any

import pytest
from django.test import Client
from django.urls import reverse
from rest_framework.schemas.generators import EndpointEnumerator

from console.lists.listings import DAY_LABELS, LISTINGS
from console.urls import urlpatterns
from registry.accounts import tokens
from registry.authoring import integrations
from registry.catalog import entries as catalog_entries
from registry.models import Integration, Person
from registry.monitoring.promises import storing
from registry.review import threads
from tests import letters, sample_data, states
from tests.queries import QueryLimit

FULL = [
    # the page, and the upper limit for its database queries
    ("home", {}, "", 20),
    ("integrations", {}, "", 15),
    ("integrations", {}, "?q=payments&state=active&type=synchronous&team=payments", 15),
    ("integration", {"slug": "orders-to-payments"}, "", 21),
    ("design", {"slug": "orders-to-payments"}, "", 28),
    ("integration", {"slug": "orders-to-payments"}, "?revision=1.0", 28),
    ("integration", {"slug": "orders-to-payments"}, "?revision=0.1", 28),
    ("paper", {"slug": "orders-to-payments"}, "?revision=1.0", 10),
    ("changes", {"slug": "orders-to-payments"}, "", 20),
    ("diff", {"slug": "orders-to-payments"}, "?from=1.0&to=1.0", 10),
    ("restore", {"slug": "orders-to-payments"}, "?from=1.0", 10),
    ("live", {"slug": "orders-to-payments"}, "", 20),
    ("integration", {"slug": "orders-to-payments"}, "?show=checks", 39),
    ("changes", {"slug": "orders-to-payments"}, "?environment=staging", 15),
    ("releases-diff", {"slug": "orders-to-payments"}, "?environment=staging&to=1", 15),
    ("problems", {}, "", 21),
    ("problems", {}, "?source=alerts", 10),
    ("problems", {}, "?source=ended-alerts", 10),
    ("problems", {}, "?source=left-out", 10),
    ("open-reviews", {}, "", 15),
    ("change-sets", {}, "", 10),
    ("change-set-new", {}, "", 12),
    ("problems", {}, "?source=not-observed", 10),
    ("dialects", {"slug": "orders-to-payments"}, "", 10),
    ("dialects", {"slug": "orders-to-payments"}, "?environment=staging&revision=1.0", 10),
    ("dialect", {"slug": "orders-to-payments", "name": "dotnet"}, "", 10),
    ("dialect-file", {"slug": "orders-to-payments", "name": "dotnet"}, "", 10),
    ("export", {"slug": "orders-to-payments", "name": "markdown"}, "", 10),
    ("search", {}, "", 5),
    ("search", {}, "?q=payments", 15),
    ("search", {}, "?q=pyaments", 15),
    ("map", {}, "", 20),
    ("map-mermaid", {}, "", 15),
    ("systems", {}, "", 15),
    ("organisation", {}, "", 10),
    ("data-flows", {}, "?classification=unclassified", 15),
    ("confirm", {"slug": "orders-to-payments"}, "", 10),
    ("system", {"slug": "order-service"}, "", 25),
    ("systems", {}, "?q=order&team=checkout&columns=tokens", 15),
    ("downtime", {"slug": "payment-service"}, "", 20),
    ("integrations", {}, "?live_on=2999-01-01", 15),
    ("data-flows", {}, "?classification=unclassified&on=2999-01-01", 15),
    ("teams", {}, "", 15),
    ("team", {"slug": "checkout"}, "", 15),
    ("topics", {}, "", 10),
    ("topics", {}, "?q=orders&kind=topic&broker=kafka-main&producer=order-service", 10),
    ("events", {}, "?q=orders&publisher=order-service&consumer=x", 10),
    ("environments", {}, "", 10),
    ("environment", {"slug": "production"}, "", 10),
    ("environment", {"slug": "production"}, "?show=releases", 10),
    ("people", {}, "", 15),
    ("list-views", {"page": "integrations"}, "", 10),
    ("withholdings", {}, "", 10),
    ("audit-log", {}, "", 10),
    ("audit-log", {}, "?chain=orders-to-payments", 15),
    ("problems", {}, "?source=findings&rule=chain-retries&severity=warning", 15),
    ("rules", {}, "", 10),
    ("rules", {}, "?q=retry&severity=error", 10),
    ("rule", {"code": "retry-unsafe"}, "", 10),
    ("rule", {"code": "chain-retries"}, "", 10),
    ("dead-letters", {}, "", 10),
    ("redrives", {}, "", 10),
    ("connections", {}, "", 10),
    ("alerts-set-up", {}, "", 20),
    ("report-results", {"slug": "orders-to-payments"}, "", 15),
    ("integration-alerts", {"slug": "orders-to-payments"}, "", 20),
    ("integration-dead-letters", {"slug": "orders-to-payments"}, "", 15),
    ("account", {}, "", 20),
    ("home", {}, "?show=earlier", 10),
    ("notices-count", {}, "", 20),
    ("approval-rules", {}, "", 10),
    ("manual", {}, "", 5),
    ("manual-page", {"address": "start/concepts"}, "", 5),
]


@pytest.fixture
def by_ann(client: Client, ann: Person) -> Client:
    client.force_login(ann)
    return client


@pytest.mark.parametrize(("name", "url_kwargs", "query", "max_queries"), FULL)
def test_page_query_counts(
    approved: Integration,
    by_ann: Client,
    name: str,
    url_kwargs: Any,
    query: str,
    max_queries: int,
) -> None:
    with QueryLimit(max_queries):
        response = by_ann.get(reverse(name, kwargs=url_kwargs) + query)
    assert response.status_code == 200


@pytest.mark.long("authoring")
def test_no_page_needs_more_queries_for_more_rows(approved, catalog, by_ann, ann, ada, sign, ann_in_team):
    urls = [reverse(name, kwargs=url_kwargs) + query for name, url_kwargs, query, _ in FULL]
    urls += list_api_collections(by_ann)
    query_counts = []
    for numbers in (range(2), range(2, 5)):
        for number in numbers:
            add_rows_of_each_kind(number, approved, catalog, author=ann, administrator=ada, sign=sign)
        storing.refresh()
        query_counts.append({url: count_queries(by_ann, url) for url in urls})
    few, many = query_counts
    assert {url: (few[url], many[url]) for url in urls if many[url] > few[url]} == {}


def list_api_collections(client):
    """Return the API's addresses that this client can read, and that need no parameter but an integration."""
    paths = [path for path, method, _ in EndpointEnumerator().get_api_endpoints() if method == "GET"]
    urls = [path.replace("/integrations/{slug}", "/integrations/orders-to-payments") for path in paths]
    readable_urls = [url for url in urls if "{" not in url and client.get(url).status_code == 200]
    assert len(readable_urls) > 10
    return readable_urls


def count_queries(client, url):
    states.forget_caches()
    with QueryLimit(40, lookups=40) as statements:
        assert client.get(url).status_code == 200, url
    return len(statements)


def add_rows_of_each_kind(number, integration, catalog, *, author, administrator, sign):
    name = f"extra-{number}"
    lead = sample_data.create_person(name, f"Lead {number}")
    team = catalog_entries.save_team(slug=name, name=name, leads=[lead], by=administrator)
    catalog_entries.save_system(slug=name, name=name, team=team, by=administrator)
    catalog_entries.save_environment(slug=name, name=name, position=10 + number, by=administrator)
    tokens.issue_personal(name=name, person=author, by=author)
    proposal = integrations.create(
        name=f"Draft {number}", slug=f"draft-{number}", document=letters.build_document(), by=author
    )
    neighbor = integrations.create(name=name, slug=name, document=sample_data.build_document(), by=author)
    assert neighbor.current and proposal.current
    sign(states.submit(neighbor.current, by=author))
    threads.open_thread(proposal.current, path="sla", text="Why?", by=lead)
    source = letters.create_source(integration, letters.create_broker(catalog.environments["production"]), by=author)
    letters.create_redrive_attempt(letters.create_letter(source), by=author)


@pytest.mark.slow
@pytest.mark.parametrize(
    "name",
    [
        "home",
        "integrations",
        "problems",
        "map",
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
        "sdk-package",
        *("manual", "manual-search", "manual-page", "manual-attachment"),
    }:
        pytest.skip("This page is open to everyone.")
    url = reverse(page.name, kwargs=url_kwargs)
    response = client.post(url) if page.name == "sign-out" else client.get(url)
    assert response.status_code == 302
    assert response["Location"].startswith(reverse("sign-in"))


@pytest.mark.long("authoring")
def test_integration_list_query_count_is_constant(by_ann: Client, ann: Person, catalog: sample_data.Catalog) -> None:
    limit = QueryLimit(15)
    for size in (10, 60):
        for number in range(Integration.objects.count(), size):
            integrations.create(
                name=f"Number {number:03}", slug=f"n-{number}", document=sample_data.build_document(), by=ann
            )
        with limit:
            by_ann.get(reverse("integrations"))


@pytest.mark.long("authoring")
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
        ("problems", ("source", "rule", "severity", "environment")),
        ("audit-log", ("chain", "kind", "actor", "subject", "request", "from", "to", "cursor")),
    ],
)
def test_unusual_search_input_causes_no_server_error(
    approved: Integration, by_ann: Client, name: str, parameters: tuple[str, ...], text: str
) -> None:
    for parameter in parameters:
        response = by_ann.get(reverse(name), {parameter: text})
        assert response.status_code == (400 if parameter in ("cursor", *DAY_LABELS) and text.strip("\x00") else 200), (
            parameter
        )
        assert "<script>alert" not in response.content.decode()


@pytest.mark.long("sweeps")
def test_only_the_side_lists_of_problems_have_pages(approved: Integration, by_ann: Client) -> None:
    for text in ODD[1:]:
        assert by_ann.get(reverse("problems"), {"cursor": text}).status_code == 200
        assert by_ann.get(reverse("problems"), {"cursor": text, "source": "findings"}).status_code == 400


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
