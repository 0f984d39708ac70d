"""*Connect a service* offers the lines for each consumer group."""

import ast
import re

import pytest
from bs4 import BeautifulSoup
from model_bakery import baker

from registry.authoring import integrations
from registry.models import Broker, Environment
from tests.console.browsing import sign_in, text
from tests.consumed_topic import GROUP, TOPIC, build_consumer_document
from tests.queries import QueryLimit

CONNECT = "/integrations/events/live/connect/"
MAX_LINES = 30


def create_events(by, **topic):
    document = build_consumer_document() | {"contracts": []}
    document["topics"][0] |= {"broker": "kafka-main"} | topic
    integrations.create(name="Events", slug="events", document=document, by=by)


def read_page(browser, query=""):
    return BeautifulSoup(browser.get(f"{CONNECT}{query}").content, "lxml")


def list_programs(page):
    return [block.get_text() for block in page.select("pre") if ".consumer(" in block.get_text()]


def test_a_record_without_calls_opens_with_its_consumer(catalog, ann, ada):
    group = 'Zoë\'s "workers" <&> \\'
    create_events(ann, consumer_groups=[group], producer="order-service")
    browser = sign_in(ada)
    with QueryLimit(18):
        page = browser.get(f"{CONNECT}?kind=kafka")
    [block] = BeautifulSoup(page.content, "lxml").select("#python-consumer")
    code = ast.unparse(ast.parse(block.get_text()))
    assert f".consumer({group!r}, [Subscription({TOPIC!r}, id_from='message_id', is_ordered=True)])" in code
    assert '<option value="payment-service" selected>' in page.text
    assert "the SDK only skips duplicates" in text(page)


def test_the_kind_of_a_broker_is_asked_for_and_never_read_from_its_name(catalog, ann, ada):
    create_events(ann)
    page = read_page(sign_in(ada), "?kind=nonsense")
    choices = page.select("nav[aria-labelledby=broker-question] a")
    assert [choice.get_text(strip=True) for choice in choices] == [
        "Kafka",
        "RabbitMQ",
        "Redis Streams",
        "Another broker",
    ]
    assert page.select("pre") == []
    assert "run_rabbitmq(" in list_programs(read_page(sign_in(ada), choices[1]["href"]))[0]


@pytest.mark.parametrize(
    ("kind", "word", "count"), [("kafka", "kafka", 4), ("rabbitmq", "rabbit", 4), ("redis-streams", "redis", 1)]
)
def test_a_connected_broker_gets_only_its_own_few_lines(catalog, ann, kind, word, count):
    create_events(ann)
    baker.make(Broker, slug="kafka-main", kind=kind, url="broker:1", environment=Environment.objects.first())
    page = read_page(sign_in(ann), "?kind=other")
    programs = list_programs(page)
    assert len(programs) == count
    for program in programs:
        assert len(program.splitlines()) <= MAX_LINES
        assert {name for name in ("kafka", "rabbit", "redis") if name in program.lower()} == {word}
    assert "PostgreSQL" in page.select_one("#needs").parent.get_text()
    assert page.select("#broker-question, #own-loop") == []
    assert bool(page.select("#one-consumer")) == (kind != "kafka")


def test_another_broker_needs_a_loop_of_your_own(catalog, ann):
    create_events(ann)
    baker.make(Broker, slug="kafka-main", kind="sqs", url="broker:1", environment=Environment.objects.first())
    page = read_page(sign_in(ann))
    assert "never acknowledge past an unfinished one" in " ".join(page.select_one("#own-loop").get_text().split())
    assert list_programs(page) == []


def test_a_group_has_lines_for_each_of_its_brokers(catalog, ann):
    document = build_consumer_document() | {"contracts": []}
    document["topics"] = [{"name": name, "broker": f"{name}-hub", "consumer_groups": [GROUP]} for name in ("a", "b")]
    integrations.create(name="Events", slug="events", document=document, by=ann)
    browser = sign_in(ann)
    _, second = read_page(browser).select("nav[aria-label^=Contract] a")
    assert second.get_text().split() == ["Consumer", GROUP, "on", "b-hub"]
    program = list_programs(read_page(browser, f"{second['href']}&kind=kafka"))[0]
    assert re.findall(r"Subscription\((.*?)\)", program) == ['"b", id_from="message_id"']


@pytest.mark.parametrize(
    ("envelopes", "id_from"),
    [
        (["cloudevents", "cloudevents"], []),
        (["cloudevents", None], ["message_id"]),
        (["none"], ["message_id"]),
        ([], ["message_id"]),
    ],
)
def test_the_lines_only_say_where_the_id_is_if_an_event_has_no_envelope(catalog, ann, envelopes, id_from):
    events = [{"name": f"e{index}", "topic": TOPIC, "envelope": envelope} for index, envelope in enumerate(envelopes)]
    integrations.create(name="Events", slug="events", document=build_consumer_document() | {"events": events}, by=ann)
    page = read_page(sign_in(ann), f"?group={GROUP}&kind=kafka")
    assert [re.findall(r"id_?[fF]rom\W+(\w+)", program) for program in list_programs(page)] == [id_from] * 4
    assert ("the message's position is its ID" in page.get_text()) == bool(id_from)


def test_a_record_with_calls_and_topics_offers_both(catalog, ann):
    integrations.create(name="Events", slug="events", document=build_consumer_document(), by=ann)
    browser = sign_in(ann)
    calls, consumer = read_page(browser).select("nav.choice a")
    assert "integration.http(" in text(browser.get(f"{CONNECT}{calls['href']}"))
    assert f'.consumer("{GROUP}"' in text(browser.get(f"{CONNECT}{consumer['href']}&kind=kafka"))
