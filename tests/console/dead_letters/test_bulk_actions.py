"""The confirmation page before all matching messages are set aside, parked, opened, assigned or discarded."""

from typing import Any

import pytest
from django.test import Client
from django.urls import reverse

from registry.dead_letters import actions, bulk_actions
from registry.models import DeadLetter, DeadLetterSource, Environment, Integration, Person
from tests import letters
from tests.console.browsing import form, sign_in, text
from tests.letters import set_second_person_limit
from tests.queries import QueryLimit
from tests.states import shared_fixture


@shared_fixture
def source(approved: Integration, ops: Person) -> DeadLetterSource:
    return letters.create_source(approved, letters.create_broker(Environment.objects.get(slug="production")), by=ops)


@pytest.fixture
def client(oncall: Person) -> Client:
    return sign_in(oncall)


def build_url(source: DeadLetterSource, **query: Any) -> str:
    return reverse("letters-all", args=[source.pk], query=query)


@pytest.mark.long("dead_letters")
def test_group_is_archived_after_confirming_the_count(source: DeadLetterSource, client: Client) -> None:
    for error in ("TimeoutError", "TimeoutError", "ValueError"):
        group = letters.create_letter(source, error_class=error).group_id
    group = DeadLetter.objects.earliest("pk").group_id
    url = build_url(source, state="open", group=group)
    linked = client.get(reverse("source", args=[source.pk]), {"group": group}).content.decode()
    assert url.replace("&", "&amp;") in linked
    with QueryLimit(20):
        page = client.get(url)
    assert "Set 2 messages aside All with the cause TimeoutError, not only those on this page." in text(page)
    assert "Open 2 Set aside" in text(page)
    form_data = form(page)
    response = client.post(url, form_data | {"why": ""})
    assert (response.status_code, "why: is missing" in text(response)) == (400, True)
    letters.create_letter(source, error_class="TimeoutError")
    archived_page = client.post(url, form_data | {"why": "Sold out"}, follow=True)
    assert "2 messages are set aside." in text(archived_page)
    assert list(source.letters.order_by("pk").values_list("state", flat=True)) == ["archived"] * 2 + ["open"] * 2
    assert "None of the selected messages" in text(client.post(url, form_data | {"why": "Again"}))


@pytest.mark.long("dead_letters")
def test_bulk_action_above_the_batch_limit_asks_again(
    source: DeadLetterSource, client: Client, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(bulk_actions, "MAX_AT_ONCE", 2)
    for _ in range(3):
        letters.create_letter(source)
    url = build_url(source, act="take")
    page = client.get(url)
    again = client.post(url, form(page))
    assert again["Location"] == url
    assert "None of the selected messages" in text(client.post(url, form(page)))
    assert "1 message is assigned to you." in text(client.post(url, form(client.get(url)), follow=True))


def test_the_result_counts_what_changed_in_the_meantime(source, client, oncall):
    changed, _ = (letters.create_letter(source) for _ in range(2))
    confirmation = form(client.get(build_url(source)))
    actions.archive(source, [changed.pk], reason="Mine", by=oncall)
    page = client.post(build_url(source), confirmation | {"why": "Sold out"}, follow=True)
    assert "1 message has been left out, because of a change in the meantime." in text(page)


def test_bulk_discard_explains_the_two_person_rule(
    source: DeadLetterSource, client: Client, cora: Person, monkeypatch: pytest.MonkeyPatch
) -> None:
    set_second_person_limit(source, 1)
    for _ in range(2):
        letters.create_letter(source)
    page = client.get(build_url(source, act="discard"))
    assert "Nothing to change" in text(page)
    assert "Discarding these messages requires two people: there are more than 1." in text(page)
    assert f'href="{build_url(source, act="archive")}">Set them aside first' in page.content.decode()
    assert "Open 2 Unchanged: not set aside" in text(page)
    confirmation = form(client.get(build_url(source, act="archive")))
    assert client.post(build_url(source, act="discard"), confirmation | {"why": "x"}).status_code == 409
    assert not source.letters.exclude(state="open").exists()


@pytest.mark.slow
def test_invalid_or_unauthorized_bulk_action_changes_nothing(
    source: DeadLetterSource, client: Client, mia: Person
) -> None:
    letters.create_letter(source)
    assert client.get(build_url(source, act="explode")).status_code == 404
    assert client.get(build_url(source, since="yesterday"))["Location"].endswith("?since=yesterday")
    for odd in ({}, {"confirmed": "\x00"}, {"confirmed": ".é:1:2"}):
        assert client.post(build_url(source), {"why": "x", **odd}).status_code == 409
    other = sign_in(mia)
    assert other.get(build_url(source)).status_code == other.post(build_url(source), {"why": "x"}).status_code == 403
    assert source.letters.get().state == "open"
