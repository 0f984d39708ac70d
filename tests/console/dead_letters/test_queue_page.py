"""A queue's page shows what tells its messages apart, and limits its work."""

import json

import pytest
from django.urls import reverse

from registry.dead_letters.brokers import BrokerMessage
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


@pytest.mark.long("dead_letters")
def test_only_what_differs_gets_a_card_and_only_once(queue, newest):
    page = queue.open()
    assert read_texts(page, ".shared-card h3") == ["schema (header)", "country"]
    assert read_texts(page, ".shared-by-all a") == ["spec=1.0 (6 of 7)", "shop.schema=1 (6 of 7)"]
    assert "ValueError For example: order 4105 is odd" in text(page) and "Causes over time" not in text(page)
    assert len(select(page, ".cause-trend svg")) == 2
    for count, link in read_cards(page).values():
        assert read_count(queue.open(link)) == count


def test_one_error_of_a_cause_without_a_class_is_not_counted_for_all(queue):
    queue.fail(*({"body": "{}", "x-error": f"order {number} is odd"} for number in (4101, 4103)))
    assert read_texts(queue.open(), ".causes li > div") == ["order … is odd For example: order 4103 is odd"]


@pytest.mark.long("dead_letters")
def test_a_row_has_its_cause_or_else_what_differs_within_the_cause(queue, newest):
    page = queue.open()
    assert read_texts(page, ".queue-rows thead th") == ["order", "Cause", "Failed"]
    assert read_texts(page, ".queue-rows tbody tr")[0].startswith("SO-4105 ValueError")
    page = queue.open(select(page, ".causes .row-link")[0]["href"])
    assert read_texts(page, ".queue-rows thead th") == ["order", "country", "ref", "Failed"]
    assert read_texts(page, ".queue-rows tbody tr")[0].startswith("SO-4103 DE")


@pytest.mark.long("dead_letters")
def test_the_other_causes_stay_in_sight_with_their_counts(queue, newest):
    page = queue.open(group=newest.group_id)
    assert read_count(page) == 2 and read_texts(page, ".causes strong") == ["5", "2"]
    [chosen] = select(page, ".causes [aria-current] .row-link")
    assert read_count(queue.open(chosen["href"])) == 7


def test_a_value_is_only_typical_if_no_other_cause_has_it(queue):
    orders = [("no table", "nl", "A"), ("no table", "nl", "A"), ("timed out", "de", "A"), ("timed out", "de", "B")]
    queue.fail(
        *({"body": json.dumps({"tenant": tenant, "shop": shop}), "x-error": error} for error, tenant, shop in orders)
    )
    page = queue.open(group=queue.source.letters.earliest("pk").group_id)
    assert read_texts(page, "[aria-labelledby=typical] .shared-card h3") == ["tenant"]
    assert not select(queue.open(), "#typical")


def test_the_button_only_counts_what_a_redrive_would_send(queue):
    for state in ("open", "uncertain", "parked"):
        letters.create_letter(queue.source, state=state)
    page = queue.open()
    assert read_count(page) == 2 and read_texts(page, ".queue-messages header .is-main") == ["Redrive 1…"]
    assert "left out of redrives until you reopen it" in read_texts(page, ".queue-state")


def test_a_message_leads_to_the_others_of_its_cause(queue, newest):
    [link] = select(queue.browser.get(reverse("letter", args=[newest.pk])), "a[href*='group=']")
    assert read_count(queue.browser.get(link["href"])) == 2


@pytest.mark.long("dead_letters")
def test_the_cards_come_after_the_list_and_only_to_readers(queue, newest, mallory):
    page = queue.browser.get(queue.url)
    assert read_texts(page, ".shared-card h3") == []
    url = queue.url + select(page, ".queue-fields [hx-get]")[0]["hx-get"]
    cards = queue.browser.get(url, headers=HTMX)
    assert read_cards(cards)["country", "DE"][0] == 3 and b"Oslo" not in cards.content
    assert sign_in(mallory).get(url, headers=HTMX).status_code == 404
    assert "country" not in text(sign_in(mallory).get(url))


def test_the_cards_say_when_their_time_ran_out(queue, newest, monkeypatch):
    monkeypatch.setattr(shared_values, "MAX_READING_S", -1)
    assert "counted in 1 of the messages" in text(queue.open())


@pytest.mark.long("dead_letters")
def test_a_time_of_collection_is_not_called_a_failure(queue):
    [letter] = letters.collect(queue.source, BrokerMessage("1-1", b"{}"))
    assert read_texts(queue.open(), "th.queue-age") == ["Collected"]
    for url in (reverse("letter", args=[letter.pk]), reverse("cause", args=[queue.key, letter.group_id])):
        page = text(queue.browser.get(url))
        assert "collected just now" in page and "failed just now" not in page and "failing" not in page
    queue.configure(open_since=letter.died_at)
    assert "oldest collected just now" in text(queue.browser.get("/"))


def test_the_time_of_the_broker_is_that_of_the_failure(queue, newest):
    assert read_texts(queue.open(), "th.queue-age") == ["Failed"]
