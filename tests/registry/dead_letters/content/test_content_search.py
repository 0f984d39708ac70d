"""Bodies, headers and stacks are searched by text or `field=value`. Masked values never match."""

import gzip
import json

import pytest
from django.urls import reverse

from registry.accounts import tokens
from registry.dead_letters import sources
from registry.dead_letters.brokers import BrokerMessage
from registry.dead_letters.content import content_search, payloads
from registry.dead_letters.redrives.selector import Selector
from registry.models import Environment, LetterSearch
from registry.support.errors import Invalid
from tests import letters
from tests.api.conftest import make_token_client
from tests.console.browsing import sign_in, text
from tests.queries import QueryLimit
from tests.states import shared_fixture

pytestmark = [pytest.mark.usefixtures("ann_in_team"), pytest.mark.quick]
ORDER = {"order": {"number": "A-1042", "total": 19.90, "gift": True}, "city": "Zürich", "email": "pat@example.com"}
HEADERS = (
    ("x-tenant", b"nl"),
    ("kafka_dlt-exception-stacktrace", b"Refused: pat@example.com\n\tat shop.BillingHandler.charge(Billing.java:7)"),
)


@shared_fixture
def source(approved, ops):
    broker = letters.create_broker(Environment.objects.get(slug="production"))
    return letters.create_source(approved, broker, by=ops, masked=["email"])


@pytest.fixture
def slow_search(monkeypatch):
    """A request reads one batch of two messages."""
    monkeypatch.setattr(content_search, "BATCH", 2)
    monkeypatch.setattr(content_search, "FIRST_RUN_S", 0)


def create_orders(source, count):
    return [letters.create_letter(source, body=b'{"order": "A-1"}') for _ in range(count)]


def change_source(source, by, **changes):
    names = ("masked", "searchable", "retention_days", "max_redrives", "unknown_policy", "returns_within_seconds")
    return sources.change(source, **{name: getattr(source, name) for name in names} | changes, by=by)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("query", "is_match"),
    [
        *((query, True) for query in ("a-1042", "zürich", "BillingHandler", "number=A-1042", "order.number = a-1042")),
        *((query, True) for query in ("total=19.9", "gift=true", "x-tenant=nl", "TimeoutError")),
        *((query, False) for query in ("A-1043", "number=A-104", "city=A-1042", "x-tenant=n")),
        *((query, False) for query in ("pat@example.com", "pat@", "email=pat@example.com", "Refused: p")),
    ],
)
def test_texts_and_fields_match_unless_they_are_masked(source, query, is_match):
    letter = letters.create_letter(source, body=gzip.compress(json.dumps(ORDER).encode()), headers=HEADERS)
    search = content_search.find_or_start(source, query)
    assert (search.state, search.matches, search.examined) == ("done", [letter.pk] * is_match, 1)


def test_a_search_counts_the_messages_that_it_could_not_read(source, ann):
    letters.create_letter(source, body=b"\0\0\0\0\x07\x06A-1")
    letters.create_letter(source, body=b"not JSON, so hidden as a whole: A-1")
    payloads.delete([create_orders(source, 2)[0].pk])
    page = text(sign_in(ann).get(reverse("source", args=[source.pk]), {"body": "A-1"}))
    assert "3 more might match, but their content is masked or can't be read" in page


@pytest.mark.slow
def test_a_large_search_continues_in_the_worker_and_can_be_stopped(source, ann, slow_search):
    create_orders(source, 5)
    client, query = sign_in(ann), "?body=A-1"
    list_url, search_url = (reverse(name, args=[source.pk]) + query for name in ("source", "letters-search"))
    assert "Searched 2 of 5 messages. The search continues" in text(client.get(list_url))
    assert "Searched 2 of 5" in text(client.get(search_url, headers={"HX-Request": "true"}))
    with pytest.raises(Invalid, match="was not searched in 3 messages"):
        Selector(body="A-1").select(source)
    assert client.post(reverse("letters-search-stop", args=[source.pk]) + query)["Location"] == list_url
    content_search.continue_searches()
    assert "It was stopped before the oldest 3." in text(client.get(list_url))
    client.post(reverse("letters-search-continue", args=[source.pk]) + query)
    content_search.continue_searches()
    assert client.get(search_url, headers={"HX-Request": "true"})["HX-Refresh"] == "true"
    assert Selector(body="A-1").select(source).count() == 5


def test_the_api_reports_and_stops_a_search(source, ann, slow_search):
    create_orders(source, 3)
    client = make_token_client(tokens.issue_personal(name="ci", person=ann, by=ann)[1])
    url = f"/api/v1/dead-letters/{source.pk}"
    page = client.get(f"{url}/letters", {"body": "order=A-1"}).json()
    assert len(page["items"]) == 2
    assert page["search"] == {"state": "running", "examined": 2, "remaining": 1, "unreadable": 0}
    answer = client.post(f"{url}/search", {"body": "order=A-1", "act": "stop"}, content_type="application/json")
    assert answer.json()["state"] == "stopped"


def test_a_repeated_search_only_reads_new_messages(source):
    create_orders(source, 2)
    content_search.find_or_start(source, "A-1")
    with QueryLimit(2):
        content_search.find_or_start(source, "A-1")
    create_orders(source, 1)
    search = content_search.find_or_start(source, "A-1")
    assert (len(search.matches), search.examined) == (3, 3)
    assert b"A-1" not in bytes(search.sealed_text)


def test_too_many_matches_end_a_search(source, monkeypatch):
    monkeypatch.setattr(content_search, "BATCH", 2)
    monkeypatch.setattr(content_search, "MAX_MATCHES", 2)
    create_orders(source, 3)
    search = content_search.find_or_start(source, "A-1")
    assert (search.state, search.remaining) == (LetterSearch.State.FULL, 1)


def test_a_newly_masked_value_no_longer_matches(source, cora):
    create_orders(source, 1)
    assert content_search.find_or_start(source, "A-1").matches
    assert not content_search.find_or_start(change_source(source, cora, masked=["order"]), "A-1").matches


@pytest.mark.long("dead_letters")
def test_a_field_made_searchable_later_is_indexed_for_stored_messages(source, ann, cora):
    large_body = json.dumps({"order": "A-1", "padding": "x" * 500_000}).encode()
    bodies = [b'{"order": "A-1"}', large_body, b"\xff"]
    letters.collect(source, *(BrokerMessage(str(number), body) for number, body in enumerate(bodies)))
    source, selector = change_source(source, cora, searchable=["order"]), Selector(facts={"order": "A-1"})
    assert (selector.select(source).count(), selector.count_unindexed(source)) == (2, 1)
    page = text(sign_in(ann).get(reverse("source", args=[source.pk]), {"fact": "order=A-1"}))
    assert "Not searched: 1 message whose fields" in page
