"""A queue's page shows what tells its messages apart, and limits its work."""

import json

import pytest
from django.urls import reverse

from registry.brokers import BrokerMessage
from registry.dead_letters.content import shared_values
from tests import letters
from tests.console.browsing import sign_in, text
from tests.console.dead_letters.queues import queue as queue
from tests.console.dead_letters.queues import read_cards, read_count, select

HTMX = {"HX-Request": "true"}


def build_entry(number):
    country = ("NO", "DE")[number % 2]
    order = {"ref": 9007199254740993 + number, "order": f"SO-{4100 + number}", "spec": "1.0", "country": country}
    order |= {"market": country, "shop": {"schema": 1}, "customer": {"city": "Oslo"}}
    error = {"x-error-type": ("LookupError", "ValueError")[number > 3], "x-error": f"order {4100 + number} is odd"}
    return {"body": json.dumps(order), "schema": number % 3} | error


def read_texts(page, selector):
    return [" ".join(element.get_text().split()) for element in select(page, selector)]


@pytest.fixture
def newest(queue):
    queue.configure(masked=["customer"])
    return queue.fail(build_entry(0) | {"body": "{broken"}, *map(build_entry, range(6)))


def test_only_what_differs_gets_a_card_and_only_once(queue, newest):
    page = queue.open()
    assert read_texts(page, ".shared-card h3") == ["Error", "schema (header)", "country"]
    assert read_texts(page, ".shared-by-all a") == ["spec=1.0 (6 of 7)", "shop.schema=1 (6 of 7)"]
    assert "ValueError For example: order 4105 is odd 2" in text(page) and "Causes over time" not in text(page)
    assert len(select(page, ".shared-trend svg")) == 2
    for count, link in read_cards(page).values():
        assert read_count(queue.open(link)) == count


def test_one_error_of_a_cause_without_a_class_is_not_counted_for_all(queue):
    queue.fail(*({"body": "{}", "x-error": f"order {number} is odd"} for number in (4101, 4103)))
    assert read_texts(queue.open(), ".shared-errors .shared-value") == [
        "order … is odd For example: order 4103 is odd 2"
    ]


def test_a_row_has_the_key_the_error_and_named_values(queue, newest):
    row = read_texts(queue.open(), ".queue-rows tbody th")[0]
    assert row == "order SO-4105 ValueError: order 4105 is odd schema (header)=2 country=DE"


def test_a_message_leads_to_the_others_of_its_cause(queue, newest):
    [link] = select(queue.browser.get(reverse("letter", args=[newest.pk])), "a[href*='group=']")
    assert read_count(queue.browser.get(link["href"])) == 2


def test_the_cards_come_after_the_list_and_only_to_readers(queue, newest, mallory):
    page = queue.browser.get(queue.url)
    assert read_texts(page, ".shared-card h3") == ["Error"]
    url = queue.url + select(page, ".shared-cards [hx-get]")[0]["hx-get"]
    cards = queue.browser.get(url, headers=HTMX)
    assert read_cards(cards)["country", "DE"][0] == 3 and b"Oslo" not in cards.content
    assert sign_in(mallory).get(url, headers=HTMX).status_code == 404
    assert "country" not in text(sign_in(mallory).get(url))


def test_the_cards_say_when_their_time_ran_out(queue, newest, monkeypatch):
    monkeypatch.setattr(shared_values, "MAX_READING_S", -1)
    assert "fields are counted in 1 of them" in text(queue.open())


def test_a_time_of_collection_is_not_called_a_failure(queue):
    [letter] = letters.collect(queue.source, BrokerMessage("1-1", b"{}"))
    for url in (queue.url, reverse("letter", args=[letter.pk]), reverse("cause", args=[queue.key, letter.group_id])):
        page = text(queue.browser.get(url))
        assert "collected just now" in page and "failed just now" not in page and "failing" not in page
    queue.configure(open_since=letter.died_at)
    assert "oldest collected just now" in text(queue.browser.get("/"))


def test_the_time_of_the_broker_is_that_of_the_failure(queue, newest):
    assert "failed just now" in text(queue.open())
