"""The messages of a source can be found by all known properties, and the cost of a page doesn't grow with
their number.
"""

from collections.abc import Iterator
from datetime import timedelta
from typing import Any

import psycopg
import pytest
from django.db import connection
from django.test.utils import CaptureQueriesContext
from django.utils import timezone

from bench.letters import fill
from registry.dead_letters import ledger, sources
from registry.dead_letters.redrives.selector import Selector
from registry.models import NOBODY, DeadLetter, DeadLetterSource, Environment, Integration, LetterWords, Person, pages
from registry.support.errors import Invalid
from tests import database, letters
from tests.states import shared_fixture


@shared_fixture
def source(approved: Integration, ops: Person) -> DeadLetterSource:
    production = Environment.objects.get(slug="production")
    return letters.create_source(
        approved, letters.create_broker(production), by=ops, searchable=["tenant", "customer.id"]
    )


def search(source: DeadLetterSource, **asked: Any) -> list[DeadLetter]:
    """Return the messages of all pages, with one per page. Reading the pages backwards must give the same result."""
    state, selector = asked.pop("state", ""), Selector(**asked)
    forward: list[DeadLetter] = []
    page = selector.load_page(source, state=state, size=1)
    while page.next:
        forward += page.rows
        page = selector.load_page(source, state=state, cursor=page.next, size=1)
    forward += page.rows
    backward = list(page.rows)
    while page.previous:
        page = selector.load_page(source, state=state, cursor=page.previous, size=1)
        backward = page.rows + backward
    assert backward == forward
    assert set(selector.select(source).filter(**({"state": state} if state else {}))) == set(forward)
    return forward


@pytest.mark.long("dead_letters")
@pytest.mark.parametrize("nearby", [1, 5_000])
def test_letters_can_be_filtered_by_every_property(
    source: DeadLetterSource, approved: Integration, ops: Person, monkeypatch: pytest.MonkeyPatch, nearby: int
) -> None:
    monkeypatch.setattr(pages, "MAX_SCANNED_ROWS", nearby)
    now = timezone.now()
    fields: dict[str, Any] = {
        "error_class": "HolidayError",
        "event_type": "order.placed",
        "message": "Bank holiday: 100% of it",
        "facts": {"tenant": "nl", "customer.id": "c-7"},
    }
    old = letters.create_letter(source, **fields, key=b"k-1", died_at=now - timedelta(days=2))
    assigned = letters.create_letter(source, assignee=ops, facts={"tenant": "nl"}, died_at=now - timedelta(hours=2))
    new = letters.create_letter(source, **{**fields, "facts": {"tenant": "de"}}, died_at=now - timedelta(hours=1))
    parked = letters.create_letter(source, message="None of these", died_at=now)
    ledger.move(parked, DeadLetter.State.PARKED)
    elsewhere = letters.create_source(approved, source.broker, by=ops)
    letters.create_letter(elsewhere, **fields, key=b"k-1", assignee=ops)
    cases: list[tuple[dict[str, Any], list[DeadLetter]]] = [
        ({}, [parked, new, assigned, old]),
        ({"state": "open"}, [new, assigned, old]),
        ({"group": new.group_id}, [new, old]),
        ({"group": new.group_id, "state": "parked"}, []),
        ({"error_class": "HolidayError"}, [new, old]),
        ({"event_type": "order.placed"}, [new, old]),
        ({"ordering_key": "k-1"}, [old]),
        ({"wire_id": assigned.wire_id}, [assigned]),
        ({"assignee": "ops"}, [assigned]),
        ({"assignee": "zoe"}, []),
        ({"assignee": NOBODY}, [parked, new, old]),
        ({"facts": {"tenant": "nl"}}, [assigned, old]),
        ({"facts": {"tenant": "nl", "customer.id": "c-7"}}, [old]),
        ({"facts": {"tenant": "n"}}, []),
        ({"since": now - timedelta(hours=2), "until": now - timedelta(hours=1)}, [new, assigned]),
        ({"q": "HOLIDAY"}, [new, old]),
        ({"q": "100% of"}, [new, old]),
        ({"q": "bank_holiday"}, []),
        ({"q": assigned.wire_id.upper()}, [assigned]),
        ({"q": "k-1"}, [old]),
        ({"q": "holiday", "facts": {"tenant": "de"}, "state": "open"}, [new]),
    ]
    for filters, expected in cases:
        assert search(source, **dict(filters)) == expected, filters


def test_two_character_search_is_refused(source: DeadLetterSource) -> None:
    for query in (Selector.load_page, Selector.select):
        with pytest.raises(Invalid) as raised:
            query(Selector(q="ab"), source)
        assert [problem.path for problem in raised.value.problems] == ["q"]


def test_masked_fields_are_not_searchable(source: DeadLetterSource) -> None:
    assert sources.list_searchable_names(source) == ["tenant", "customer.id"]
    source.masked = ["customer"]
    assert sources.list_searchable_names(source) == ["tenant"]
    for name in ("customer.id", "order"):
        with pytest.raises(Invalid) as raised:
            Selector(facts={name: "c-7"}).require_searchable(source)
        assert [problem.path for problem in raised.value.problems] == [f"facts.{name}"]


def test_fact_filters_survive_a_round_trip_and_are_validated() -> None:
    selector = Selector(facts={"tenant": "nl"}, assignee=NOBODY)
    assert Selector.read(selector.to_json()) == selector
    for facts in (["tenant"], {"tenant": ""}, {"tenant": "a\nb"}, {str(n): "x" for n in range(11)}):
        with pytest.raises(Invalid) as raised:
            Selector.read({"facts": facts})
        assert raised.value.problems[0].path.startswith("facts")


def test_search_words_follow_changes_to_the_letter(source: DeadLetterSource) -> None:
    letter = letters.create_letter(source, error_class="E", reason="R", message="M", wire_id="evt", key=b"k")
    assert LetterWords.objects.get().words == "E\nR\nM\nevt\nk"
    DeadLetter.objects.update(message="Other")
    assert LetterWords.objects.get(pk=letter.pk).words == "E\nR\nOther\nevt\nk"


@pytest.mark.long("dead_letters")
def test_common_and_rare_searches_use_indexes(source: DeadLetterSource, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(pages, "MAX_SCANNED_ROWS", 100)
    with database.as_owner() as cursor:
        for statement in (fill.GROUP, fill.LETTERS, "ANALYZE registry_deadletter, registry_letterwords"):
            cursor.execute(statement, {"source": source.pk, "groups": 50, "first": 1, "last": 3_000})
        # With so few rows, PostgreSQL would prefer sequential scans, and scans of the indexes' pending lists.
        cursor.execute("SELECT gin_clean_pending_list('letter_found_by'), gin_clean_pending_list('letter_by_words')")
        cursor.execute("SET LOCAL enable_seqscan = off")
    for common in ({"q": "payments"}, {"event_type": "order.placed"}):
        [_, near] = explain_page(source, common)
        assert "Index Cond: ((source_id = " in near, common
        assert "died_at >=" in near, common
    rare: list[tuple[dict[str, Any], str]] = [
        ({"facts": {"customer": "c-7"}}, "letter_found_by"),
        ({"event_type": "order.burnt"}, "letter_found_by"),
        ({"error_class": "Error777"}, "letter_found_by"),
        ({"q": "after 899 ms"}, "letter_by_words"),
    ]
    for filters, index in rare:
        [_, _, last] = explain_page(source, filters)
        assert index in last, filters


def explain_page(source: DeadLetterSource, filters: dict[str, Any]) -> list[str]:
    """Return the query plan of each statement for a page."""
    with CaptureQueriesContext(connection) as captured:
        Selector(**filters).load_page(source)
    plans = []
    with connection.cursor() as cursor:
        for statement in (query["sql"] for query in captured if "died_at" in query["sql"]):
            cursor.execute(f"EXPLAIN {statement}")
            plans.append("\n".join(row for (row,) in cursor.fetchall()))
    return plans


@pytest.fixture
def another() -> Iterator[psycopg.Connection]:
    params: dict[str, Any] = {**connection.get_connection_params(), "cursor_factory": None}
    with psycopg.connect(**params) as other_connection:
        yield other_connection


@pytest.mark.django_db(transaction=True)
def test_slow_search_times_out_with_advice(
    source: DeadLetterSource, monkeypatch: pytest.MonkeyPatch, another: psycopg.Connection
) -> None:
    letters.create_letter(source)
    monkeypatch.setattr("registry.dead_letters.redrives.selector.MAX_MS", 50)
    another.execute("LOCK TABLE registry_deadletter")
    with pytest.raises(Invalid) as raised:
        Selector(q="word").load_page(source)
    another.rollback()
    assert [(problem.path, problem.message) for problem in raised.value.problems] == [
        ("q", "matches too many old messages")
    ]
    assert Selector(q="TimeoutError").load_page(source).rows
