"""Topics and events, combined from several design records, with their differences."""

import pytest
from django.test import Client
from django.urls import reverse

from registry.authoring import integrations, lifecycle, revisions
from registry.models import Integration, Person
from tests import sample_data
from tests.console.browsing import text
from tests.console.catalog.sample_records import PLACED, SCHEMA, build_event, build_record, build_topic
from tests.drafts import save_section
from tests.queries import QueryLimit

pytestmark = pytest.mark.quick


@pytest.fixture
def shared(catalog: sample_data.Catalog, ann: Person) -> list[Integration]:
    """Two integrations that use one topic but disagree on its partitions and schema, and a third one that
    is retired.
    """
    dead = {"name": "orders.events.dead", "kind": "topic", "broker": "kafka-main"}
    sections = {"deduplication": {"strategy": "processed_events", "window": "P14D"}}
    texts = {
        "payments": build_record("payment-service", build_topic(), dead, events=[build_event()], **sections),
        "points": build_record(
            "loyalty",
            build_topic(partitions=6, consumer_groups=["loyalty.points"]),
            events=[build_event(consumed_by=["loyalty"], data_schema='{"type": "object"}')],
        ),
        "sms": build_record(
            "sms", build_topic(partitions=1, consumer_groups=["sms"]), events=[build_event(consumed_by=["sms"])]
        ),
    }
    created = [
        integrations.create(name=f"Orders to {slug}", slug=f"orders-to-{slug}", document=document, by=ann)
        for slug, document in texts.items()
    ]
    lifecycle.retire(created[2], by=ann, reason="Replaced")
    return created


@pytest.fixture
def by_ann(client: Client, ann: Person) -> Client:
    client.force_login(ann)
    return client


@pytest.mark.slow
def test_topic_is_listed_once_with_all_producers_and_consumers(by_ann: Client, shared: list[Integration]) -> None:
    rows = by_ann.get("/topics/").context["page"].rows
    assert [row.name for row in rows] == ["orders.events", "orders.events.dead"]
    [topic_row] = [row for row in rows if row.name == "orders.events"]
    assert (topic_row.kinds, topic_row.brokers, topic_row.producers) == (["topic"], ["kafka-main"], ["order-service"])
    assert topic_row.groups == ["loyalty.points", "payment-service.orders"]
    assert (topic_row.integrations, topic_row.differing) == (2, ["partitions"])


@pytest.mark.slow
@pytest.mark.parametrize(
    ("query", "count"),
    [
        ("q=ORDERS", 2),
        ("q=dead", 1),
        ("q=%25", 0),
        ("kind=queue", 0),
        ("broker=kafka-main&producer=order-service", 1),
        ("producer=nobody", 0),
        ("order=-name", 2),
    ],
)
def test_topics_are_filtered(by_ann: Client, shared: list[Integration], query: str, count: int) -> None:
    assert len(by_ann.get(f"/topics/?{query}").context["page"].rows) == count


@pytest.mark.slow
def test_topic_list_is_paginated(by_ann: Client, ann: Person) -> None:
    topics = [{"name": f"t{number:02}"} for number in range(60)]
    integrations.create(name="Many", slug="many", document={"topics": topics}, by=ann)
    integrations.create(name="Again", slug="again", document={"topics": topics[:30]}, by=ann)
    for order, names in (("name", [f"t{n:02}" for n in range(60)]), ("-name", [f"t{n:02}" for n in range(59, -1, -1)])):
        first = by_ann.get("/topics/", {"order": order}).context["page"]
        second = by_ann.get("/topics/", {"order": order, "cursor": first.next}).context["page"]
        back = by_ann.get("/topics/", {"order": order, "cursor": second.previous}).context["page"]
        assert [row.name for row in (*first.rows, *second.rows)] == names
        assert (back.rows, back.previous, second.next) == (first.rows, "", "")


def test_topic_page_shows_producers_consumers_and_differences(by_ann: Client, shared: list[Integration]) -> None:
    with QueryLimit(15):
        page = by_ann.get(reverse("topic", args=["orders.events"]))
    page_text = text(page)
    assert "Design records disagree on its partitions." in page_text
    assert "Written by Order Service Checkout Not running" in page_text
    assert "Read by Payment Service Payments Not running loyalty Not running" in page_text
    assert "Orders to payments 0.1 Not running order-service 12 differs" in page_text
    assert "Orders to points 0.1 Not running order-service 6 differs" in page_text
    assert "Orders to sms 0.1 Retired order-service 1 Not stated" in page_text, "what is retired is not compared"
    assert "Strict orderId orders.events.dead Table of processed events for 14 days" in page_text
    assert f"{PLACED} order.PLACED Order Service Payment Service, loyalty 2 differ" in page_text
    assert "2 differ Orders to payments , Orders to points" in page_text


@pytest.mark.slow
def test_majority_value_is_not_marked_as_different(by_ann: Client, shared: list[Integration], ann: Person) -> None:
    integrations.create(name="Orders to ledger", slug="l", document={"topics": [build_topic()]}, by=ann)
    page_text = text(by_ann.get(reverse("topic", args=["orders.events"])))
    assert "Orders to payments 0.1 Not running order-service 12 Not stated" in page_text
    assert "Orders to points 0.1 Not running order-service 6 differs" in page_text


def test_the_revision_in_force_and_the_draft_are_both_compared(
    by_ann: Client, approved: Integration, ann: Person
) -> None:
    draft = revisions.start_draft(approved, by=ann)
    save_section(draft, "topics", [build_topic()], by=ann, if_match=draft.etag)
    page = by_ann.get(reverse("topic", args=["orders.events"]))
    assert "Orders to payments 1.1 Not running" in text(page)


def test_dead_letter_topic_page_names_its_origin(by_ann: Client, shared: list[Integration]) -> None:
    page_text = text(by_ann.get(reverse("topic", args=["orders.events.dead"])))
    assert "Receives dead letters from orders.events ." in page_text
    assert "Events on it" not in page_text


def test_undeclared_dead_letter_topic_has_a_page(by_ann: Client, ann: Person) -> None:
    integrations.create(name="One", slug="one", document={"topics": [build_topic()]}, by=ann)
    page_text = text(by_ann.get(reverse("topic", args=["orders.events.dead"])))
    assert "No record describes it" in page_text


def test_event_with_two_possible_topics_names_the_alternative(by_ann: Client, ann: Person) -> None:
    document = build_record(
        "x", build_topic(), build_topic(name="orders.replay", dead_letter=None), events=[build_event()]
    )
    integrations.create(name="One", slug="one", document=document, by=ann)
    assert "here or on orders.replay" in text(by_ann.get(reverse("topic", args=["orders.events"])))


def test_events_are_listed_by_type(by_ann: Client, shared: list[Integration]) -> None:
    with QueryLimit(15):
        page = by_ann.get("/events/")
    [row] = page.context["page"].rows
    assert (row.type, row.names, row.publishers) == (PLACED, ["order.PLACED"], ["order-service"])
    assert (row.consumers, row.integrations, row.schemas) == (["loyalty", "payment-service"], 2, 2)
    assert len(by_ann.get("/events/?consumer=loyalty&q=ORDER").context["page"].rows) == 1
    assert not by_ann.get("/events/?publisher=loyalty").context["page"].rows


def test_an_events_page_shows_its_schemas(by_ann: Client, shared: list[Integration]) -> None:
    with QueryLimit(10):
        page = by_ann.get(reverse("event", args=[PLACED]))
    page_text = text(page)
    assert "Design records define 2 different schemas" in page_text
    assert "Orders to points 0.1 Not running Order Service loyalty orders.events Schema 2" in page_text
    assert "total integer In cents." in page_text


def test_a_schema_laid_out_differently_is_the_same(by_ann: Client, shared: list[Integration], ann: Person) -> None:
    other = build_event(data_schema=SCHEMA.replace(": ", ":\n  "))
    integrations.create(name="One", slug="one", document={"events": [other]}, by=ann)
    assert by_ann.get("/events/").context["page"].rows[0].schemas == 2


ODD = ["a/b", "a//b", "/", "a b", "%", "ä", "?#&", "<script>alert(1)</script>", "x" * 300, "'\"--\\"]


@pytest.mark.slow
@pytest.mark.parametrize("name", ODD)
def test_topic_and_event_pages_accept_any_name(by_ann: Client, ann: Person, name: str) -> None:
    document = {"topics": [build_topic(name=name)], "events": [build_event(type=name)]}
    integrations.create(name="One", slug="one", document=document, by=ann)
    for page in ("topic", "event"):
        response = by_ann.get(reverse(page, args=[name]))
        assert response.status_code == 200
        assert "<script>alert" not in response.content.decode()
    for page in ("topics", "events"):
        assert (
            reverse(page[:-1], args=[name]).replace("&", "&amp;").replace("'", "&#x27;")
            in by_ann.get(reverse(page)).content.decode()
        )


@pytest.mark.parametrize("path", ["/topics/nothing/", "/topics/%00/", "/events/nothing/", "/events/a%00/"])
def test_unknown_topic_or_event_returns_404(by_ann: Client, path: str) -> None:
    assert by_ann.get(path).status_code == 404
