"""Long lists: search, filters and pagination."""

import base64
import contextlib
import json
from typing import Any

import pytest
from django.db import connection
from django.utils import timezone

from registry.authoring import integrations
from registry.models import Contribution, Event, Integration, Page, Person, inbox, paginate
from registry.review import submitting
from registry.support.errors import Invalid
from tests import sample_data
from tests.drafts import save_section
from tests.queries import QueryLimit


@pytest.fixture
def many(ann: Person) -> list[Integration]:
    """Twelve integrations with four names, three of each, so that the order of equal names matters."""
    now = timezone.now()
    return Integration.objects.bulk_create(
        Integration(
            slug=f"i-{n}", name=f"Name {n % 4}", search_text=f"name {n}", created_by=ann, created_at=now, updated_at=now
        )
        for n in range(12)
    )


def list_pages(order: str, size: int) -> list[list[str]]:
    pages, cursor = [], ""
    while True:
        page = paginate(Integration.objects.all(), order=order, cursor=cursor, size=size)
        pages.append([row.slug for row in page.rows])
        if not page.next:
            return pages
        cursor = page.next


@pytest.mark.parametrize("order", ["name", "-name", "updated_at", "-updated_at", "id", "-id"])
@pytest.mark.parametrize("size", [1, 5, 11, 12, 50])
def test_pages_show_every_row_once_in_order(many: list[Integration], order: str, size: int) -> None:
    tie = "-id" if order.startswith("-") else "id"
    expected = list(Integration.objects.order_by(*dict.fromkeys((order, tie))).values_list("slug", flat=True))
    pages = list_pages(order, size)
    assert [slug for page in pages for slug in page] == expected
    assert all(len(page) == size for page in pages[:-1])


@pytest.mark.parametrize("order", ["name", "-updated_at", "-id"])
def test_going_back_shows_the_previous_page(many: list[Integration], order: str) -> None:
    first = _get_page(order, "")
    second = _get_page(order, first.next)
    third = _get_page(order, second.next)
    assert (first.previous, third.next) == ("", "")
    assert _get_page(order, third.previous).rows == second.rows
    assert _get_page(order, _get_page(order, third.previous).previous).rows == first.rows
    assert _get_page(order, _get_page(order, third.previous).previous).previous == ""
    assert _get_page(order, _get_page(order, second.previous).next).rows == second.rows


@pytest.mark.parametrize(
    "cursor", ["x", "ä", "W10", "WzEsMiwzXQ", "A" * 5_000, "\x00", "bnVsbA", "WyJuYW1lIixmYWxzZSwieCIsImEiXQ"]
)
@pytest.mark.django_db
def test_a_made_up_cursor_is_refused(cursor: str) -> None:
    with pytest.raises(Invalid):
        paginate(Integration.objects.all(), order="name", cursor=cursor)


def test_a_cursor_of_another_order_is_refused(many: list[Integration]) -> None:
    with pytest.raises(Invalid):
        paginate(Integration.objects.all(), order="-id", cursor=_get_page("name", "").next)


@pytest.mark.django_db
def test_an_empty_list_has_one_empty_page() -> None:
    assert paginate(Integration.objects.all(), order="name") == Page([])


@pytest.mark.parametrize(
    ("words", "matches"),
    [
        ("", True),
        ("ORDERS", True),
        ("customer money", True),
        ("order-service", True),
        ("payments-api", True),
        ("checkout", True),
        ("rders to pay", True),
        ("orders refund", False),
        ("100%", False),
        ("_", False),
        ("\x00", True),
        ("x" * 5_000, False),
    ],
)
def test_a_list_is_searched_by_every_word(integration: Integration, words: str, matches: bool) -> None:
    assert list(Integration.objects.listing(search=words)) == [integration] * matches


@pytest.mark.parametrize(
    ("filters", "matches"),
    [
        ({"state": "proposed"}, True),
        ({"state": "active"}, False),
        ({"revision_state": "draft"}, True),
        ({"revision_state": "approved"}, False),
        ({"type": "synchronous", "criticality": "low"}, True),
        ({"type": "file_based"}, False),
        ({"team": "checkout"}, True),
        ({"team": "platform"}, False),
        ({"system": "payment-service", "team": "payments", "search": "money"}, True),
        ({"system": "elsewhere"}, False),
        ({"state": "no such state"}, False),
    ],
)
def test_a_list_is_filtered(integration: Integration, filters: dict[str, Any], matches: bool) -> None:
    assert list(Integration.objects.listing(**filters)) == [integration] * matches


def test_a_search_reads_the_index_of_words(many: list[Integration]) -> None:
    with connection.cursor() as cursor:
        cursor.execute("SET LOCAL enable_seqscan = off; SET LOCAL enable_indexscan = off")
    plan = Integration.objects.listing(search="payments").order_by().explain()
    assert "integration_by_words" in plan


def test_a_list_takes_one_query_and_brings_both_revisions(approved: Integration) -> None:
    with QueryLimit(1):
        [(current, in_force)] = [(row.current, row.in_force) for row in Integration.objects.listing(search="orders")]
    assert current == in_force == approved.in_force


def test_inbox_lists_drafts_that_a_person_started_or_edited(
    draft: Any, ann: Person, ada: Person, mallory: Person
) -> None:
    ada.groups.add(sample_data.get_group("lead-architects"))
    with QueryLimit(1):
        assert [row.version for row in inbox.select_drafts(ann)] == ["0.1"]
    assert list(inbox.select_drafts(ada)) == []
    draft = save_section(draft, "sla", {"rto": "PT4H"}, by=ada, if_match=draft.etag)
    assert [row.slug for row in inbox.select_drafts(ada)] == [draft.integration.slug]
    assert list(inbox.select_drafts(mallory)) == []
    submitting.submit(draft, by=ann, if_match=draft.etag, change_note="x")
    assert list(inbox.select_drafts(ann)) == []


def test_audit_log_is_filtered(integration: Integration, ann: Person) -> None:
    integrations.create(name="Other", slug="other", by=ann)
    kinds = [event.kind for event in Event.objects.listing(actor="ann")]
    assert kinds == ["integration.created", "integration.created"]
    assert [event.chain for event in Event.objects.listing(chain="other")] == ["other"]
    assert Event.objects.listing(kind="team").count() == 3
    assert Event.objects.listing(subject="integration/other").count() == 1
    assert Contribution.objects.count() == 1


def _get_page(order: str, cursor: str) -> Page[Integration]:
    return paginate(Integration.objects.all(), order=order, cursor=cursor, size=4)


@pytest.mark.parametrize(
    ("order", "value"),
    [
        ("name", None),
        ("name", "\ud800"),
        ("name", "\x00"),
        ("updated_at", None),
        ("updated_at", "soon"),
        ("id", float("inf")),
    ],
)
def test_cursor_with_an_impossible_value_is_refused(many: list[Integration], order: str, value: Any) -> None:
    with pytest.raises(Invalid):
        list(paginate(Integration.objects.all(), order=order, cursor=encode_cursor(order, value)).rows)


@pytest.mark.parametrize("value", ["0001-01-01T00:00:00+23:59", "9999-12-31T23:59:59-23:59", "2020-01-01T00:00:00"])
def test_cursor_with_an_extreme_timestamp_does_not_crash(many: list[Integration], value: str) -> None:
    with contextlib.suppress(Invalid):
        paginate(Integration.objects.all(), order="updated_at", cursor=encode_cursor("updated_at", value))


def encode_cursor(order: str, value: Any) -> str:
    return base64.urlsafe_b64encode(json.dumps([order, False, value, 5]).encode()).decode().rstrip("=")


def test_lists_do_not_read_documents(approved: Integration, ann: Person, cora: Person) -> None:
    row = Integration.objects.listing().get()
    assert row.current is not None
    assert row.current.get_deferred_fields() == {"document"}


def create_events(*entries: tuple[str, Person, str]) -> None:
    for kind, by, subject in entries:
        Event.objects.create(chain="c", actor=by, actor_name=by.name, kind=kind, subject=subject)


def list_folded() -> list[tuple[str, str, int]]:
    rows = paginate(Event.objects.listing().collapse_saves(), order="-id").rows
    return [(row.kind, row.actor_name, getattr(row, "saves", 0)) for row in rows]


def test_consecutive_saves_by_one_person_are_folded(ann: Person, zoe: Person) -> None:
    save, submit = "revision.saved", "revision.submitted"
    create_events((save, ann, "0.1"), (save, ann, "0.1"), (save, ann, "0.1"), (save, zoe, "0.1"), (save, ann, "0.1"))
    create_events((submit, ann, "0.1"), (submit, ann, "0.1"), (save, ann, "0.2"), (save, ann, "0.2"))
    assert list_folded() == [
        (save, ann.name, 2),
        (submit, ann.name, 1),
        (submit, ann.name, 1),
        (save, ann.name, 1),
        (save, zoe.name, 1),
        (save, ann.name, 3),
    ]


def test_folded_pages_have_no_gaps_or_repeats(ann: Person, zoe: Person) -> None:
    for turn in range(30):
        create_events(*[("revision.saved", (ann, zoe)[turn % 2], "0.1")] * (turn % 4 + 1))
    all_ids = [row.pk for row in Event.objects.listing().collapse_saves()]
    pages, cursor = [], ""
    while True:
        page = paginate(Event.objects.listing().collapse_saves(), order="-id", cursor=cursor, size=7)
        pages += [row.pk for row in page.rows]
        cursor = page.next
        if not cursor:
            break
    assert (pages, len(all_ids)) == (all_ids, 30)
    assert sum(getattr(row, "saves", 0) for row in Event.objects.listing().collapse_saves()) == Event.objects.count()
