"""Masked values appear nowhere: not on pages, in lists, searches, exports, the API or plans, whenever they
were masked.
"""

import json
from datetime import timedelta
from typing import Any

import pytest
from django.test import Client
from django.urls import reverse
from django.utils import timezone

from registry.accounts import tokens
from registry.dead_letters import ledger, sources
from registry.dead_letters.brokers import BrokerMessage
from registry.dead_letters.content import payloads
from registry.dead_letters.content.masking import HIDDEN
from registry.models import (
    DeadLetter,
    DeadLetterGroup,
    DeadLetterSource,
    Environment,
    Integration,
    LetterWords,
    Person,
    RedriveJob,
)
from tests import letters
from tests.console.browsing import sign_in, text
from tests.letters import collect
from tests.registry.dead_letters.redrives import redriving
from tests.states import shared_fixture

pytestmark = [pytest.mark.usefixtures("ann_in_team"), pytest.mark.quick]

KEY, FAILURE_TEXT = "order-of-cora", "cora@example.com has no card"
MASKED = ["orderId", "dead-letter-reason"]
PLACES = (
    *("source", "letters", "filtered", "of-group", "letter", "letter-edit", "all", "plan", "redrive", "csv", "json"),
    *("api-list", "api-letter", "api-redrive"),
)


@pytest.fixture
def design_document() -> dict[str, Any]:
    return redriving.build_document("orders.events")


def build_message(position: int, *, key: str = KEY, failure_text: str = FAILURE_TEXT) -> BrokerMessage:
    headers = (("dead-letter-exception-class-name", "CardError"), ("dead-letter-reason", failure_text))
    placed = timezone.now() - timedelta(hours=3 - position)
    return BrokerMessage(f"{position}-1", json.dumps({"orderId": key}).encode(), headers, placed_at=placed)


def hide(source: DeadLetterSource, masked: list[str], *, by: Person) -> None:
    options: dict[str, Any] = {
        "retention_days": 30,
        "max_redrives": 3,
        "unknown_policy": "",
        "returns_within_seconds": 60,
    }
    sources.change(source, masked=masked, searchable=[], by=by, **options)
    source.refresh_from_db()


@shared_fixture
def source(approved: Integration, ann: Person) -> DeadLetterSource:
    return letters.create_source(approved, letters.create_broker(Environment.objects.get(slug="production")), by=ann)


@pytest.fixture(params=["before they come", "afterwards"])
def job(request: Any, source: DeadLetterSource, oncall: Person, paul: Person) -> RedriveJob:
    """A redrive of a message that was overtaken by another one with the same key."""
    if request.param == "before they come":
        hide(source, MASKED, by=paul)
    first, other = collect(source, build_message(1), build_message(2))
    for state in ("queued", "publishing", "published", "resolved"):
        ledger.move(other, state)
    redrive = redriving.start_redrive(source, first, by=oncall)
    assert redrive.plan["overtaken"]["letters"] == 1
    if request.param == "afterwards":
        assert redrive.plan["overtaken"]["examples"] == [KEY]
        hide(source, MASKED, by=paul)
    return redrive


def build_url(place: str, job: RedriveJob) -> str:
    letter, source = DeadLetter.objects.get(state="open"), [job.source_id]
    query = {"group": letter.group_id}
    return {
        "source": reverse("source", args=source),
        "letters": reverse("source", args=source, query={"state": "all", "cards": 1}),
        "filtered": reverse("source", args=source, query={"q": "CardError"}),
        "of-group": reverse("source", args=source, query=query),
        "letter": reverse("letter", args=[letter.pk]),
        "letter-edit": reverse("letter-edit", args=[letter.pk]),
        "all": reverse("letters-all", args=source, query=query),
        "plan": reverse("redrive-new", args=source, query=query),
        "redrive": reverse("redrive", args=[job.pk]),
        "csv": reverse("letters-export", args=[*source, "csv"]),
        "json": reverse("letters-export", args=[*source, "json"]),
        "api-list": f"/api/v1/dead-letters/{job.source_id}/letters",
        "api-letter": f"/api/v1/dead-letters/letters/{letter.pk}",
        "api-redrive": f"/api/v1/redrives/{job.pk}",
    }[place]


@pytest.mark.slow
@pytest.mark.parametrize("place", PLACES)
def test_masked_values_appear_on_no_page_or_export(place: str, job: RedriveJob, oncall: Person) -> None:
    client = sign_in(oncall)
    if place.startswith("api"):
        _, secret = tokens.issue_personal(name="laptop", person=oncall, by=oncall)
        client = Client(headers={"authorization": f"Bearer {secret}"})
    response = client.get(build_url(place, job))
    assert response.status_code == 200
    content = b"".join(response.streaming_content) if response.streaming else response.content  # type: ignore[attr-defined]
    assert "CardError" in content.decode() or place in ("redrive", "letter-edit", "api-redrive")
    for masked_value in (KEY, "cora", "no card"):
        assert masked_value not in content.decode(), masked_value


@pytest.mark.slow
def test_masked_values_are_not_searchable(job: RedriveJob, oncall: Person) -> None:
    client = sign_in(oncall)
    for name, value in (("q", "has no card"), ("q", KEY), ("ordering_key", KEY)):
        assert "No messages" in text(
            client.get(reverse("source", args=[job.source_id], query={name: value, "state": "all"}))
        )
    letter = DeadLetter.objects.get(state="open")
    page_text = text(client.get(reverse("source", args=[job.source_id], query={"ordering_key": letter.ordering_key})))
    assert "CardError" in page_text


@pytest.mark.slow
def test_database_stores_no_masked_value_in_clear_text(job: RedriveJob) -> None:
    rows = [*DeadLetter.objects.values(), *DeadLetterGroup.objects.values(), *LetterWords.objects.values()]
    rows += RedriveJob.objects.values()
    assert not [row for row in rows if "cora" in str(row)]
    assert {letter.message for letter in DeadLetter.objects.all()} == {HIDDEN}


@pytest.mark.slow
def test_letters_with_the_same_masked_key_still_share_a_key(job: RedriveJob) -> None:
    source = job.source
    [same_key, other] = collect(source, build_message(3), build_message(4, key="order-of-paul"))
    keys = list(DeadLetter.objects.order_by("pk").values_list("ordering_key", flat=True))
    assert (len(set(keys[:3])), keys[3] == keys[0]) == (1, False)
    assert all(key.startswith(HIDDEN) and len(key) == len(HIDDEN) + 16 for key in keys)
    assert payloads.decrypt(same_key).body == b'{"orderId": "order-of-cora"}'
    assert other.group_id == same_key.group_id


@pytest.mark.slow
def test_masking_keeps_groups_and_separates_different_causes(job: RedriveJob) -> None:
    before = DeadLetter.objects.get(state="open")
    same, other = collect(job.source, build_message(3), build_message(4, failure_text="The card is blocked"))
    assert same.group_id == before.group_id
    assert other.group_id != same.group_id
    assert {group.message for group in DeadLetterGroup.objects.all()} == {HIDDEN}


def test_masking_leaves_other_sources_and_columns_unchanged(
    source: DeadLetterSource, approved: Integration, paul: Person, ann: Person
) -> None:
    other = letters.create_source(approved, source.broker, by=ann)
    collect(source, build_message(1))
    collect(other, build_message(1))
    hide(source, ["dead-letter-reason"], by=paul)
    values_by_source = {
        letter.source_id: (letter.error_class, letter.message, letter.ordering_key)
        for letter in DeadLetter.objects.all()
    }
    assert values_by_source == {source.pk: ("CardError", HIDDEN, KEY), other.pk: ("CardError", FAILURE_TEXT, KEY)}


def test_values_from_nested_headers_are_masked(source: DeadLetterSource, paul: Person) -> None:
    table: Any = [{"reason": "rejected by cora", "queue": "orders", "count": 1}]
    message = BrokerMessage("1-1", b"{}", (("x-death", table), ("ce_type", "cora.signed")))
    [before] = collect(source, message)
    hide(source, ["reason", "ce_type"], by=paul)
    [after] = collect(source, BrokerMessage("2-1", message.body, message.headers))
    before.refresh_from_db()
    for letter in (before, after):
        assert (letter.reason, letter.origin, letter.event_type) == (HIDDEN, "orders", HIDDEN)
