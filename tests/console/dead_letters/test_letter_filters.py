"""The filters of a source's messages are part of the URL, shown as text, and applied to exports."""

import json

import pytest
from django.test import Client
from django.urls import reverse
from django.utils import timezone

from registry.models import DeadLetter, DeadLetterSource, Environment, Integration, Person
from tests import letters
from tests.console.browsing import markup, sign_in, text
from tests.queries import QueryLimit
from tests.states import shared_fixture

pytestmark = pytest.mark.usefixtures("ann_in_team")


@pytest.fixture
def by_ann(ann: Person) -> Client:
    return sign_in(ann)


@shared_fixture
def source(approved: Integration, ops: Person) -> DeadLetterSource:
    production = Environment.objects.get(slug="production")
    broker = letters.create_broker(production)
    return letters.create_source(approved, broker, by=ops, masked=["email"], searchable=["tenant", "x-region", "a=b"])


@shared_fixture
def matching_letter(source: DeadLetterSource, ann: Person) -> DeadLetter:
    """A message that matches all filters below, in addition to one that matches none."""
    letters.create_letter(source, died_at=timezone.now().replace(year=2020), message="Nothing")
    return letters.create_letter(
        source,
        error_class="HolidayError",
        event_type="order.placed",
        key=b"order-1",
        assignee=ann,
        message="Bank closed",
        facts={"tenant": "nl", "x-region": "eu west", "a=b": "c=d"},
    )


FILTER_CASES: dict[str, tuple[dict[str, str | list[str]], str]] = {
    "error": ({"error_class": "HolidayError"}, "Error: HolidayError"),
    "event": ({"event_type": "order.placed"}, "Event: order.placed"),
    "key": ({"ordering_key": "order-1"}, "Key: order-1"),
    "me": ({"assignee": "~me"}, "Assigned: me"),
    "somebody": ({"assignee": "ann"}, "Assigned: Ann Archer"),
    "age": ({"age": "under-1h"}, "Age: under an hour"),
    "moment": ({"since": "2021-01-01T00:00Z"}, "Failed after: 2021-01-01T00:00Z"),
    "words": ({"q": "bank clo"}, "Error, ID or key: bank clo"),
    "fact": ({"fact": "tenant=nl"}, "tenant: nl"),
    "facts": ({"fact": ["tenant=nl", "a=b=c=d"]}, "a=b: c=d"),
}


@pytest.mark.slow
@pytest.mark.parametrize("case", FILTER_CASES)
def test_filter_applies_to_list_chips_and_export(
    source: DeadLetterSource, matching_letter: DeadLetter, by_ann: Client, case: str
) -> None:
    params, chip = FILTER_CASES[case]
    page = by_ann.get(reverse("source", args=[source.pk]), params)
    assert [row.pk for row in page.context["page"].rows] == [matching_letter.pk]
    menu_labels = [f"{menu.name}: {menu.label}".lower() for menu in page.context["menus"]]
    assert f"{chip} × , remove" in text(page) or chip.lower() in menu_labels
    sheet = by_ann.get(reverse("letters-export", args=[source.pk, "json"]), params)
    assert [row["id"] for row in json.loads(b"".join(sheet))] == [matching_letter.pk]
    again = by_ann.get(f"{reverse('source', args=[source.pk])}?{page.context['filters'].query}")
    assert again.context["filters"] == page.context["filters"]
    assert [row.pk for row in again.context["page"].rows] == [matching_letter.pk]


def test_removing_a_filter_keeps_the_others(
    source: DeadLetterSource, matching_letter: DeadLetter, by_ann: Client
) -> None:
    params = {"fact": ["tenant=nl", "x-region=eu west"], "q": "bank & co", "assignee": "~nobody"}
    page = by_ann.get(reverse("source", args=[source.pk]), params)
    anyone = page.context["menus"][-1].options[0]
    assert anyone == ("Anyone", "q=bank+%26+co&state=open&fact=tenant%3Dnl&fact=x-region%3Deu+west", False)
    assert dict(page.context["chips"]) == {
        "Error, ID or key: bank & co": "state=open&assignee=~nobody&fact=tenant%3Dnl&fact=x-region%3Deu+west",
        "tenant: nl": "q=bank+%26+co&state=open&assignee=~nobody&fact=x-region%3Deu+west",
        "x-region: eu west": "q=bank+%26+co&state=open&assignee=~nobody&fact=tenant%3Dnl",
    }


INVALID_FILTERS: list[tuple[dict[str, str], str]] = [
    ({"state": "lost"}, "state"),
    ({"age": "old"}, "age"),
    ({"since": "yesterday"}, "since"),
    ({"group": "x"}, "group"),
    ({"q": "ab"}, "q"),
    ({"fact": "order=1"}, "facts.order"),
    ({"fact": "tenant"}, "facts.tenant"),
    ({"error_class": "\x07"}, "error_class"),
]


@pytest.mark.slow
@pytest.mark.parametrize(("params", "field"), INVALID_FILTERS)
def test_invalid_filter_is_reported_by_name(
    source: DeadLetterSource, matching_letter: DeadLetter, by_ann: Client, params: dict[str, str], field: str
) -> None:
    page = by_ann.get(reverse("source", args=[source.pk]), params)
    assert [problem.path for problem in page.context["problems"]] == [field]
    assert (page.context["page"].rows, page.status_code) == ([], 200)
    if "q" not in params:
        assert by_ann.get(reverse("letters-export", args=[source.pk, "json"]), params).status_code == 400


def test_masked_fact_is_neither_offered_nor_searchable(source: DeadLetterSource, by_ann: Client) -> None:
    """Even if a masked name is also searchable, which could happen if both lists were changed at the same time."""
    DeadLetterSource.objects.update(searchable=["tenant", "email"])
    letter = letters.create_letter(source, facts={"email": "cora@example.com", "tenant": "nl"})
    page_text = text(by_ann.get(reverse("letter", args=[letter.pk])))
    assert ("tenant nl" in page_text, "cora@example.com" in page_text) == (True, False)
    page = by_ann.get(reverse("source", args=[source.pk]))
    assert "cora@example.com" not in text(page)
    response = by_ann.get(reverse("source", args=[source.pk]), {"fact": "email=cora@example.com"})
    assert [problem.path for problem in response.context["problems"]] == ["facts.email"]
    assert response.context["page"].rows == []


def test_filter_menus_offer_existing_values(
    source: DeadLetterSource, matching_letter: DeadLetter, by_ann: Client
) -> None:
    offered = by_ann.get(reverse("source", args=[source.pk]), {"assignee": "zoe"}).context["menus"]
    assert [label for label, *_ in offered[-1].options] == ["Anyone", "zoe", "Me", "Nobody", "Ann Archer"]


def test_redrive_plan_lists_its_filters(source: DeadLetterSource, matching_letter: DeadLetter, oncall: Person) -> None:
    client, address = sign_in(oncall), reverse("redrive-new", args=[source.pk])
    page = client.get(address, {"fact": "tenant=nl", "assignee": "ann", "q": "bank"})
    assert page.context["plan"].total == 1
    assert page.context["chosen"] == ["Error, ID or key: bank", "Assigned: ann", "tenant: nl"]
    assert client.get(address, {"fact": "email=x"}).status_code == 400


def test_filtered_list_query_counts(source: DeadLetterSource, matching_letter: DeadLetter, by_ann: Client) -> None:
    address = reverse("source", args=[source.pk])
    with QueryLimit(40):
        by_ann.get(address, {"ordering_key": "order-1", "assignee": "ann"})
    for params in ({"q": "bank"}, {"state": "open"}, {"error_class": "HolidayError", "event_type": "order.placed"}):
        with QueryLimit(40):
            by_ann.get(address, params)
    with QueryLimit(40):
        by_ann.get(address, {"fact": "tenant=nl"})
    by_ann.get(address, {"body": "bank"})
    with QueryLimit(40):
        by_ann.get(address, {"body": "bank"})


def test_row_checkboxes_work_without_javascript_but_select_all_is_hidden(
    source: DeadLetterSource, matching_letter: DeadLetter, by_ann: Client, oncall: Person
) -> None:
    address = reverse("source", args=[source.pk])
    page = markup(sign_in(oncall).get(address))
    assert page.count('<td class="choose"><input type="checkbox" name="letter"') == 2
    # Hidden until the script that handles it is loaded.
    assert '<input type="checkbox" aria-label="Select all on this page" data-page hidden>' in page
    assert "data-chooses" in page
    assert "data-chooses" not in by_ann.get(address).content.decode()
