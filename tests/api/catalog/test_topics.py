"""Topics and events in the API."""

from typing import Any
from urllib.parse import quote

import pytest

from registry.authoring import integrations
from registry.models import Person
from tests.api.checked import CheckedClient
from tests.api.conftest import ClientFactory
from tests.console.catalog.sample_records import build_event, build_record, build_topic
from tests.queries import QueryLimit

pytestmark = pytest.mark.quick

TOPICS, EVENTS = "/api/v1/topics", "/api/v1/events"


@pytest.fixture
def by_ann(client_for: ClientFactory, ann: Person, catalog: Any) -> CheckedClient:
    client = client_for(ann)
    client.get("/api/v1/teams")  # records the first use of the token, which must not count below
    for slug, partitions in (("payments", 12), ("points", 6)):
        document = build_record(
            slug, build_topic(partitions=partitions), build_topic(name="a/b c"), events=[build_event()]
        )
        integrations.create(name=slug, slug=slug, document=document, by=ann)
    return client


def get_with_few_queries(client: CheckedClient, address: str) -> Any:
    with QueryLimit(10):
        response = client.get(address)
    assert response.status_code == 200
    return response.json()


@pytest.mark.long("authoring")
def test_topics_are_listed_filtered_and_paged(by_ann: CheckedClient) -> None:
    page = get_with_few_queries(by_ann, TOPICS)
    assert [row["name"] for row in page["items"]] == ["a/b c", "orders.events"]
    assert page["items"][1] == {
        "name": "orders.events",
        "kinds": ["topic"],
        "brokers": ["kafka-main"],
        "producers": ["order-service"],
        "groups": ["payment-service.orders"],
        "integrations": 2,
        "differing": ["partitions"],
    }
    first = by_ann.get(f"{TOPICS}?size=1").json()
    second = by_ann.get(first["next"]).json()
    assert [row["name"] for row in second["items"]] == ["orders.events"]
    assert by_ann.get(second["previous"]).json()["items"] == first["items"]
    assert by_ann.get(f"{TOPICS}?q=EVENTS&kind=topic&broker=kafka-main&producer=order-service").json()["items"]
    assert by_ann.get(f"{TOPICS}?kind=queue").json()["items"] == []
    assert by_ann.get(f"{TOPICS}?kind=stream").status_code == by_ann.get(f"{TOPICS}?cursor=x").status_code == 422


def test_topic_detail_lists_each_records_declaration(by_ann: CheckedClient) -> None:
    body = get_with_few_queries(by_ann, f"{TOPICS}/orders.events")
    assert [
        (declaration["integration"], declaration["partitions"], declaration["differs"])
        for declaration in body["declarations"]
    ] == [
        ("payments", 12, ["partitions"]),
        ("points", 6, ["partitions"]),
    ]
    first_declaration = body["declarations"][0]
    assert (
        first_declaration["version"],
        first_declaration["state"],
        first_declaration["consumers"],
        first_declaration["ordering"],
    ) == ("0.1", "draft", ["payments"], "strict")
    assert by_ann.get(first_declaration["url"]).status_code == 200
    assert by_ann.get(f"{TOPICS}/{quote('a/b c', safe='')}").json()["name"] == "a/b c"
    assert by_ann.get(f"{TOPICS}/nothing").status_code == by_ann.get(f"{TOPICS}/%00").status_code == 404


def test_events_are_listed_and_read(by_ann: CheckedClient) -> None:
    page = get_with_few_queries(by_ann, EVENTS)
    [row] = page["items"]
    assert (row["publishers"], row["consumers"], row["integrations"], row["schemas"]) == (
        ["order-service"],
        ["payment-service"],
        2,
        1,
    )
    assert by_ann.get(f"{EVENTS}?q=PLACED&publisher=order-service&consumer=payment-service").json()["items"] == [row]
    assert by_ann.get(f"{EVENTS}?consumer=nobody").json()["items"] == []
    body = get_with_few_queries(by_ann, f"{EVENTS}/{row['type']}")
    assert body["declarations"][0]["topics"] == ["orders.events", "a/b c"]
    assert by_ann.get(f"{EVENTS}/nothing").status_code == 404
