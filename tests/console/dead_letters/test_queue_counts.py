"""A plain count over seeded orders judges the searches and the shared values of a queue's page."""

import json
import random
from collections import Counter

import pytest
from django.urls import reverse

from console.dead_letters import redrive_progress
from registry.dead_letters.content import content_search, search_parsing, search_terms, shared_values
from registry.dead_letters.content.search_terms import Bracket, Term
from registry.models import Event, RedriveJob
from registry.support import sealing
from tests import letters
from tests.console.browsing import text
from tests.console.dead_letters.queues import queue as queue
from tests.console.dead_letters.queues import read_cards, read_count, select

CHOICES = {
    "tenant": ["nordic", "nordic-2", "Malmö Öst", "東京"],
    "version": [2, 3, 20],
    "label": ['a "b"', "x=y", "OR", "*", "c:\\d,"],
    "express": [True, False, None],
}
SWEEP = pytest.mark.long("sweeps")


def spell(value):
    return value if isinstance(value, str) else json.dumps(value)


def build_orders(randomness, count):
    orders = []
    for number in range(count):
        order = {name: randomness.choice(values) for name, values in CHOICES.items() if randomness.random() < 0.9}
        orders.append(order | {"orderNo": f"SO-{1000 + number}", "email": f"secret{'ab'[number % 2]}@example.com"})
    return orders


def build_entry(queue, order, shape):
    error = "no warehouse" if order.get("version") == 3 else "carrier is down"
    if shape.startswith("watermill"):
        return queue.build_watermill_entry(order, error)
    if shape == "headers":
        return {"body": "{}", "error": error} | {name: spell(value) for name, value in order.items()}
    return {"body": json.dumps({"data": json.dumps(order) if shape == "string" else order}), "error": error}


@pytest.mark.long("dead_letters")
@pytest.mark.parametrize(
    "shape",
    [
        "watermill",
        *(pytest.param(shape, marks=SWEEP) for shape in ("watermill payload", "nested", "string", "headers")),
    ],
)
@pytest.mark.parametrize("masked", [["email"], pytest.param([], marks=SWEEP)])
def test_counts_equal_a_plain_count(queue, shape, masked):
    randomness = random.Random(f"{shape} {masked}")
    orders = build_orders(randomness, 30)
    queue.configure(masked=masked, place_kind=shape.partition(" ")[2])
    queue.fail(*(build_entry(queue, order, shape) for order in orders))
    page = queue.open()
    assert ("secret" in page.content.decode()) == (not masked)
    cards = {key: bar for key, bar in read_cards(page).items() if key[0] in CHOICES}
    facts = [{(name, spell(order.get(name, "(missing)"))) for name in CHOICES} for order in orders]
    assert {key: count for key, (count, _) in cards.items()} == sum(map(Counter, facts), Counter())
    for first, (count, link) in cards.items():
        narrowed = queue.open(link)
        assert read_count(narrowed) == count, first
        for second, (second_count, _) in read_cards(narrowed).items():
            if second in cards:
                assert second_count == sum({first, second} <= order_facts for order_facts in facts)
    searches = {
        "tenant=NORDIC version != 3": lambda order: order.get("tenant") == "nordic" and order.get("version") != 3,
        "no warehouse malmö": lambda order: order.get("version") == 3 and order.get("tenant") == "Malmö Öst",
        "SO-1003 OR orderNo=SO-1007": lambda order: order["orderNo"] in ("SO-1003", "SO-1007"),
        '"version": 2, "tenant": "東京",': lambda order: (order.get("version"), order.get("tenant")) == (2, "東京"),
        "東京": lambda order: order.get("tenant") == "東京",
        "secreta": lambda order: not masked and "secreta" in order["email"],
    }
    for search, is_match in searches.items():
        assert read_count(queue.open(search=search)) == sum(map(is_match, orders)), search


@pytest.mark.long("dead_letters")
def test_each_written_term_is_read_as_itself():
    randomness = random.Random(1)
    pieces = [*"a1 =!<*\"'\\,:.$é\n\0{", "OR", "  "]
    for _ in range(2_000):
        field, value = ("".join(randomness.choices(pieces, k=randomness.randint(1, 4))) for _ in range(2))
        clauses: list[Term | Bracket] = [
            Term(value, field),
            Bracket((Term(None, field, is_negated=True), Term(value)), needs_all=False),
        ]
        assert search_parsing.parse(search_terms.write(clauses)) == clauses


@pytest.mark.parametrize("search", ["total>5", "tenant=", '"open', "a OR", "(a", "email!=x", "a " * 31, "a" * 1_001])
def test_a_search_that_is_not_understood_offers_no_action(queue, search):
    queue.configure(masked=["email"])
    queue.fail({"body": '{"a": 1}'})
    page = queue.open(search=search)
    assert "The search" in select(page, "[role=alert]")[0].get_text()
    assert b"/redrive/" not in page.content and not select(page, ".empty")


def test_an_empty_answer_says_how_the_search_was_read(queue):
    queue.fail({"body": '{"no": "SO-1"}'}, {"body": '{"no": "SO-2"}'})
    page = queue.open(search="SO-1 SO-2")
    assert "the text contains “SO-1” and the text contains “SO-2”" in text(page)
    assert read_count(queue.open(select(page, ".empty a")[0]["href"])) == 2
    assert "nr!=SO-1 excluded nothing" in text(queue.open(search="nr!=SO-1"))
    assert "can't be combined" in text(queue.open(search="SO-1", body="SO-2"))


@pytest.mark.long("dead_letters")
def test_fields_of_the_same_name_are_told_apart_and_combine(queue):
    queue.fail(
        *(
            {"body": json.dumps({"type": outer, "data": {"type": inner}})}
            for outer, inner in zip("aaab", "bbaa", strict=True)
        )
    )
    assert read_count(queue.open(select(queue.open(), ".shared-without")[0]["href"])) == 1
    count, link = read_cards(queue.open())["type", "a"]
    assert count == read_count(queue.open(link)) == 3
    count, link = read_cards(queue.open(link))["data.type", "a"]
    assert count == read_count(queue.open(link)) == 1


@pytest.mark.long("dead_letters")
def test_actions_wait_for_the_search_and_go_beyond_the_sample(queue, monkeypatch):
    monkeypatch.setattr(shared_values, "SAMPLE_SIZE", 2)
    monkeypatch.setattr(content_search, "BATCH", 2)
    monkeypatch.setattr(content_search, "FIRST_RUN_S", 0)
    queue.allow()
    queue.fail(*[{"body": '{"tenant": "nordic"}'}] * 5)
    query = {"search": "tenant=nordic", "state": "open"}
    page = queue.browser.get(queue.url, query)
    assert "2 messages so far" in text(page) and not select(page, "a[href*='/redrive/'], a[href*='/all/']")
    for name in ("redrive-new", "letters-all"):
        refused = queue.browser.post(reverse(name, args=[queue.key], query=query), {"act": "send"})
        assert refused["Location"].startswith(f"{queue.url}?search=")
    assert not RedriveJob.objects.exists()
    assert "counted in 2 of the messages" in text(queue.open(**query))
    assert [cause.count for cause in queue.open(**query).context["causes"]] == [5]
    assert len(queue.send(queue.open_dialog(**query))) == 5
    assert "5 messages, tenant=nordic" in text(queue.open())


@pytest.mark.long("dead_letters")
def test_pages_list_each_open_message_once(queue, monkeypatch):
    monkeypatch.setattr("console.dead_letters.queue_matches.PAGE_SIZE", 2)
    keys = [letters.create_letter(queue.source, state=state).pk for state in ("open", "parked", *["open"] * 3)]
    pages = [queue.open().context["page"]]
    while pages[-1].next:
        pages.append(queue.open(cursor=pages[-1].next).context["page"])
    assert [letter.pk for page in pages for letter in page.rows] == keys[::-1]
    assert queue.open(cursor=pages[-1].previous).context["page"].rows == pages[1].rows


def test_the_top_bar_leads_to_the_page(queue):
    queue.fail({"body": '{"no": "SO-1"}'}, {"body": '{"no": "SO-2"}'})
    [link] = select(queue.browser.get(reverse("search"), {"q": "SO-1"}), "a[href*='dead-letters/search']")
    assert read_count(queue.browser.get(link["href"], follow=True)) == 1
    letters.create_letter(letters.create_source(None, queue.source.broker, team=queue.source.team, topic="", place="b"))
    assert "-poison Production 1 b Production 0" in text(queue.browser.get(link["href"]))


def test_a_searchable_name_that_finds_nothing_gets_its_unmasked_path(queue):
    queue.configure(masked=["owner"])
    queue.fail({"body": '{"data": {"tenant": "nordic"}, "owner": {"tenant": "secret"}}'})
    settings = queue.browser.get(reverse("source-settings", args=[queue.key]))
    assert "Write “data.tenant”." in text(queue.press(settings, "settings", searchable="tenant"))
    assert queue.source.letters.get().facts == {}


@pytest.mark.long("dead_letters")
def test_the_search_of_a_redrive_is_encrypted_and_follows_a_new_mask(queue):
    queue.allow()
    queue.fail({"id": b"\xff", "data": '{"tenant": "nordic"}'})
    assert read_count(queue.open(search="tenant=nordic")) == 1
    assert len(queue.send(queue.open_dialog(search="tenant=nordic"))) == 1
    job = RedriveJob.objects.get()
    assert "nordic" not in f"{job.selector} {list(Event.objects.values())}"
    assert "1 message, tenant=nordic" in text(queue.open())
    job.source.sealed_key = sealing.generate_key()
    assert redrive_progress.build_title(job, may_read=True) == "1 message"
    queue.press(queue.browser.get(reverse("source-settings", args=[queue.key])), "settings", masked="tenant")
    assert "nordic" not in text(queue.open(state="all"))
