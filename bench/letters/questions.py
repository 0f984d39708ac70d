"""The dead-letter queries of pages and services. Counts the SQL queries and measures the time of each."""

import itertools
import statistics
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from http import HTTPStatus
from typing import Any

from django.db import connection
from django.db.models import Count
from django.test import Client
from django.urls import reverse

from bench.pages.measure import count_queries
from registry.dead_letters import ledger, trends
from registry.dead_letters.redrives.plan import make_plan
from registry.dead_letters.redrives.selector import Selector
from registry.models import DeadLetter, DeadLetterGroup, DeadLetterSource, Person
from registry.models.dead_letters.letters import DeadLetterQuerySet

PAGE = 50
SLOW_MS = 2_000


@dataclass
class Cost:
    times_ms: list[float] = field(default_factory=list)
    queries: set[int] = field(default_factory=set)

    @property
    def median_ms(self) -> float:
        return statistics.median(self.times_ms)


def list_queries(source: int) -> Iterator[tuple[str, Callable[[], object]]]:
    """Yield the queries with their names."""
    letters = DeadLetter.objects.filter(source=source)
    group = DeadLetterGroup.objects.filter(source=source).order_by("id")[0].pk
    deep = letters.order_by("-died_at", "-id").values_list("died_at", "id")[letters.count() * 9 // 10]
    letter_source = DeadLetterSource.objects.select_related("integration", "broker__environment").get(pk=source)
    ops = Person.objects.get(username="ops")

    def make_page_query(queryset: DeadLetterQuerySet) -> Callable[[], object]:
        return lambda: list(queryset.select_related("group", "assignee")[:PAGE])

    yield "first page", make_page_query(letters)
    yield "of one state", make_page_query(letters.of_state("open"))
    yield "of a rare state", make_page_query(letters.of_state("uncertain"))
    yield "of one group", make_page_query(letters.filter(group=group))
    yield "of one group and state", make_page_query(letters.filter(group=group, state="open"))
    yield "by a fact", lambda: Selector(facts={"customer": "c-7"}).load_page(letter_source)
    yield "by an id", make_page_query(letters.filter(wire_id="evt-77"))
    yield "by an error", lambda: Selector(error_class="Error7").load_page(letter_source)
    yield "by an error without matches", lambda: Selector(error_class="Error").load_page(letter_source)
    yield "by a word of the error", lambda: Selector(q="503").load_page(letter_source)
    yield "by a word of few letters", lambda: Selector(q="after 899 ms").load_page(letter_source)
    yield "by an unknown word", lambda: Selector(q="zzqqxx").load_page(letter_source)
    yield "by an order", make_page_query(letters.filter(ordering_key="order-7"))
    yield "nine tenths down, by keyset", make_page_query(letters.filter(died_at__lte=deep[0]).exclude(pk=deep[1]))
    yield "groups", lambda: list(DeadLetterGroup.objects.filter(source=source).order_by("-last_at", "-id")[:PAGE])
    yield "trends of 25 groups", lambda: trends.load_group_trends(range(group, group + 25))
    yield "how many of each state", lambda: dict(letters.order_by().values_list("state").annotate(Count("pk")))
    yield "the ledger", ledger.list_balances
    yield "plan of one group", lambda: make_plan(letter_source, Selector(group=group), by=ops)
    yield (
        "plan of a hundred",
        lambda: make_plan(
            letter_source, Selector(letters=tuple(letters.of_state("open").values_list("pk", flat=True)[:100])), by=ops
        ),
    )


def list_pages(source: int) -> Iterator[tuple[str, Callable[[], object]]]:
    """Yield the pages that on-call engineers open, measured from the request to the last byte of the response."""
    letters = DeadLetter.objects.filter(source=source)
    group = DeadLetterGroup.objects.filter(source=source).order_by("id")[0].pk
    newest = letters.order_by("-died_at", "-id").values_list("pk", flat=True)[0]
    client = Client()
    client.force_login(Person.objects.get(username="ops"))

    def make_opener(name: str, *key: object, **query: object) -> Callable[[], object]:
        address = reverse(name, args=key or [source], query=query)

        def open_page() -> object:
            response = client.get(address)
            if response.status_code != HTTPStatus.OK:
                raise RuntimeError(f"{address} answered {response.status_code}")
            if not response.streaming:
                return response.content
            # An export is generated while it is sent. Only measure its beginning.
            streaming: Any = response
            first_chunk = next(iter(streaming.streaming_content))
            streaming._iterator.close()
            return first_chunk

        return open_page

    yield "page: list, by a word", make_opener("source", q="503")
    yield "page: list, by an error", make_opener("source", error_class="Error7")
    yield "page: list of one group", make_opener("source", group=group)
    yield "page: source", make_opener("source")
    yield "page: letter", make_opener("letter", newest)
    yield "page: plan of one group", make_opener("redrive-new", group=group)
    yield "page: CSV, its first bytes", make_opener("letters-export", source, "csv")


def measure(source: int, rounds: int) -> dict[str, Cost]:
    """Run each query in several rounds, without counting the first. Slow queries are only counted once."""
    costs: dict[str, Cost] = {}
    for name, run_query in itertools.chain(list_queries(source), list_pages(source)):
        cost = costs[name] = Cost()
        for turn in range(rounds + 1):
            with count_queries(connection) as count:
                started = time.perf_counter()
                run_query()
                milliseconds = (time.perf_counter() - started) * 1_000
            if not turn:
                continue
            cost.times_ms.append(milliseconds)
            cost.queries.add(count())
            if milliseconds > SLOW_MS:
                break
    return costs
