"""The map page: a map and its description, for all systems, for a team, or around one system."""

import re
from datetime import timedelta
from pathlib import Path
from typing import Any

import pytest
from bs4 import BeautifulSoup
from django.core.cache import cache
from django.test import Client
from django.urls import reverse
from django.utils import timezone

from console.catalog import map_views as maps
from registry.authoring import integrations
from registry.catalog.map_rows import MapFilters
from registry.design.attached_files import compute_digest
from registry.exporting.maps import build_layout_request
from registry.models import Integration, Person
from registry.operations import deploy_checks
from tests.console.browsing import text
from tests.console.catalog.sample_records import EVENTS
from tests.queries import QueryLimit
from tests.reporting import report_minutes

PAGE = "/landscape/"


@pytest.fixture
def by_ann(client: Client, ann: Person) -> Client:
    client.force_login(ann)
    return client


@pytest.fixture
def mapped_integration(integration: Integration, ann: Person) -> Integration:
    """An event-based integration from orders to mails, in addition to "Orders to payments"."""
    return integrations.create(name="Orders to mail", slug="orders-to-mail", document=EVENTS, by=ann)


@pytest.fixture(autouse=True)
def fresh() -> None:
    cache.clear()


def list_places(page: Any) -> list[str]:
    return re.findall(r'data-place="([^"]+)"', page.content.decode())


def test_map_links_systems_and_topics_to_their_pages(mapped_integration: Integration, by_ann: Client) -> None:
    page = by_ann.get(PAGE)
    html = page.content.decode()
    assert list_places(page) == ["mail-service", "order-service", "payment-service", "topic  orders.events"]
    for address in (
        "/systems/order-service/",
        "/integrations/orders-to-payments/",
        "/topics/orders.events/",
    ):
        assert f'<a href="{address}">' in html
    assert "Order Service calls Payment Service (REST): Not running" in html


def test_list_view_matches_the_map(mapped_integration: Integration, by_ann: Client) -> None:
    page_text = text(by_ann.get(PAGE))
    assert "The map as a list: 3 lines" in page_text
    assert "Order Service calls Payment Service REST Orders to payments Not running" in page_text
    assert "orders.events sends to mail-service Orders to mail Not running" in page_text


@pytest.mark.long("authoring")
def test_system_focus_lists_direct_and_indirect_dependents(mapped_integration: Integration, by_ann: Client) -> None:
    page = by_ann.get(f"{PAGE}?system=payment-service")
    page_text = text(page)
    assert "What depends on Payment Service" in page_text
    assert "The integrations that use it aren't known to run. 2 systems would need it if all drafts ran." in page_text
    assert "Order Service Orders to payments (not live yet)" in page_text
    assert "mail-service through Order Service Orders to mail (not live yet)" in page_text
    assert 'class="map-place is-focus" data-place="payment-service"' in page.content.decode()


def test_system_focus_lists_dependencies_separately(mapped_integration: Integration, by_ann: Client) -> None:
    page_text = text(by_ann.get(f"{PAGE}?system=order-service"))
    assert "If all drafts ran 1 mail-service" in page_text
    assert "It depends on 1 Payment Service" in page_text


@pytest.mark.slow
@pytest.mark.parametrize(
    ("query", "expected"),
    [
        ("criticality=high", ["mail-service", "order-service", "topic  orders.events"]),
        ("team=payments", ["order-service", "payment-service"]),
        ("type=synchronous&state=proposed", ["order-service", "payment-service"]),
        ("state=active", []),
        ("environment=production", []),
        ("system=payment-service&criticality=low", ["order-service", "payment-service"]),
    ],
)
def test_filters_limit_the_map(
    mapped_integration: Integration, by_ann: Client, query: str, expected: list[str]
) -> None:
    assert list_places(by_ann.get(f"{PAGE}?{query}")) == expected


@pytest.mark.parametrize(
    ("query", "message"),
    [
        ("", "No map yet"),
        ("?state=active", "Nothing matches"),
        ("?system=nobody", "No design record names “nobody”"),
        ("?system=%00%3Cb%3E&team=%FF&state=%00", "No design record names “<b>”"),
        ("?system=" + "x" * 5_000, "No design record names"),
    ],
)
def test_empty_map_explains_the_reason(by_ann: Client, query: str, message: str) -> None:
    page = by_ann.get(PAGE + query)
    assert page.status_code == 200
    assert message in text(page)


def test_oversized_map_is_grouped_by_team(
    mapped_integration: Integration, by_ann: Client, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(maps, "MAX_DRAWN_SYSTEMS", 1)
    page = by_ann.get(PAGE)
    assert re.search("Payments 1 team depends[^P]*Payment Service Checkout Order Service", text(page))
    assert list_places(page) == []
    assert "Checkout uses Payments 1 use" in text(page)


def test_large_team_map_shows_its_neighbours(
    mapped_integration: Integration, by_ann: Client, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(maps, "MAX_DRAWN_SYSTEMS", 0)
    assert "Depends on Payment Service Payments Not running" in text(by_ann.get(f"{PAGE}?team=checkout"))


def test_line_with_several_integrations_links_to_the_list(
    mapped_integration: Integration, by_ann: Client, ann: Person
) -> None:
    assert mapped_integration.current
    integrations.create(name="Again", slug="again", document=EVENTS, by=ann)
    html = by_ann.get(PAGE).content.decode()
    [anchor] = set(re.findall(r'<a href="#(line-\w+)"', html[: html.index('id="lines"')])[:1])
    assert f'<li id="{anchor}">' in html


@pytest.mark.long("authoring")
@pytest.mark.parametrize("query", ["", "?system=payment-service", "?team=payments"])
def test_map_query_counts(
    mapped_integration: Integration,
    by_ann: Client,
    query: str,
) -> None:
    limit = QueryLimit(20, lookups=3)
    for _ in range(2):
        with limit:
            by_ann.get(PAGE + query)


def test_teams_are_counted_once_a_minute(
    mapped_integration: Integration, by_ann: Client, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(maps, "MAX_DRAWN_SYSTEMS", 1)
    with QueryLimit(15) as first_statements:
        by_ann.get(PAGE)
    counting_queries = 2
    with QueryLimit(len(first_statements) - counting_queries):
        by_ann.get(PAGE)


def test_map_layout_is_cached_across_users(mapped_integration: Integration) -> None:
    map_view = maps.build_view(MapFilters(), "")
    first = maps.draw(map_view, {})
    key = f"map:column-layout:{compute_digest(build_layout_request(map_view.graph).encode())}"
    layout = cache.get(key)
    cache.set(key, layout | {"size": [123.0, 45.0]})
    assert (first.count("<a "), 'width="131" height="53"' in maps.draw(map_view, {})) == (7, True)


def test_layout_timeout_still_shows_the_list(
    mapped_integration: Integration, by_ann: Client, monkeypatch: pytest.MonkeyPatch
) -> None:
    from registry.exporting.maps import graphviz

    monkeypatch.setattr(graphviz.arrange, "__kwdefaults__", {"timeout": 0.001})
    page_text = text(by_ann.get(PAGE))
    assert "took too long to draw" in page_text
    assert "The map as a list: 3 lines" in page_text


@pytest.mark.long("authoring")
def test_a_crash_is_not_reported_as_a_timeout(
    mapped_integration: Integration, by_ann: Client, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    (tmp_path / "libX11.so.6").touch()
    monkeypatch.setenv("LD_LIBRARY_PATH", str(tmp_path))
    page = text(by_ann.get(PAGE))
    assert "The program that draws the map failed." in page
    assert "too long" not in page
    [warning] = deploy_checks.check_map()
    assert "libX11.so.6" in warning.msg


def test_the_map_is_saved_as_mermaid_text(mapped_integration: Integration, by_ann: Client) -> None:
    response = by_ann.get(reverse("map-mermaid"), {"system": "payment-service"})
    assert response["Content-Type"] == "text/vnd.mermaid; charset=utf-8"
    assert response["Content-Disposition"] == 'attachment; filename="map.mmd"'
    assert response.content.decode().startswith("flowchart LR\n")
    assert by_ann.get(reverse("map-mermaid"), {"system": "nobody"}).content == b"flowchart LR\n"


def test_a_systems_page_leads_to_its_blast_radius(integration: Integration, by_ann: Client) -> None:
    assert f'href="{PAGE}?system=order-service"' in by_ann.get("/systems/order-service/").content.decode()


@pytest.mark.long("authoring")
def test_markup_in_names_is_escaped(integration: Integration, by_ann: Client, ann: Person) -> None:
    document = EVENTS | {"topics": [{"name": '"><script>alert(1)</script>', "producer": "order-service"}]}
    integrations.create(name="<script>", slug="odd", document=document, by=ann)
    assert "<script>alert" not in by_ann.get(PAGE).content.decode()


@pytest.mark.slow
@pytest.mark.parametrize(
    ("newest", "age_seconds", "level", "words"),
    [
        ((630, 0, "closed"), 0, "good", "120 a minute No errors"),
        ((525, 15, "closed"), 0, "good", "100 a minute No errors"),
        ((200, 100, "closed"), 0, "bad", "50 % failed"),
        ((200, 0, "open"), 0, "bad", "Breaker open"),
        ((0, 0, "closed"), 0, "unknown", "No calls"),
        ((600, 0, "closed"), 400, "unknown", "Not measured"),
    ],
)
def test_line_and_panel_show_the_live_state_in_production(
    approved, by_ann, monkeypatch, newest, age_seconds, level, words
):
    now = timezone.now().replace(second=0, microsecond=0)
    monkeypatch.setattr(timezone, "now", lambda: now)
    report_minutes(newest, until=now - timedelta(seconds=age_seconds))
    page = BeautifulSoup(by_ann.get(PAGE).content, "lxml")
    assert page.select("[data-line] g")[0]["class"] == [f"is-{level}"]
    assert page.select("[data-place=payment-service] g")[0]["class"] == [f"is-{level}"]
    assert words in text(by_ann.get(PAGE, {"selected": "call order-service payment-service"}))
    staging = BeautifulSoup(by_ann.get(PAGE, {"environment": "staging"}).content, "lxml")
    assert [status.text for status in staging.select(".map-status")] == ["Not measured"] * 2


def test_selection_that_is_not_on_the_map_is_not_found(mapped_integration: Integration, by_ann: Client) -> None:
    assert by_ann.get(PAGE, {"selected": "unknown"}).status_code == 404
