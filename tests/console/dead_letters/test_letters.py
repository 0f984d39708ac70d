"""The list of dead letters, and the actions on it."""

import base64
import gzip
import json
import re
from datetime import timedelta
from typing import Any

import pytest
from django.test import Client
from django.urls import reverse
from django.utils import timezone

from registry.authoring import integrations
from registry.dead_letters import edits, ledger
from registry.dead_letters.content import payloads
from registry.dead_letters.content.masking import HIDDEN
from registry.document.text import visible_text
from registry.models import DeadLetter, DeadLetterSource, DepthReading, Environment, Event, Integration, Person
from tests import letters
from tests.console.browsing import form, markup, sign_in, text
from tests.letters import count_imbalance
from tests.queries import QueryLimit
from tests.states import shared_fixture

pytestmark = pytest.mark.usefixtures("ann_in_team")

State = DeadLetter.State
HOSTILE = '{"note": "<script>alert(1)</script> \u202egnp.exe", "email": "cora@example.com"}'.encode()


@pytest.fixture
def by_ann(ann: Person) -> Client:
    return sign_in(ann)


@shared_fixture
def source(approved: Integration, ops: Person) -> DeadLetterSource:
    production = Environment.objects.get(slug="production")
    return letters.create_source(
        approved, letters.create_broker(production), by=ops, place="orders.events.dead", masked=["email"]
    )


def post_action(
    client: Client, source: DeadLetterSource, action: str, *selected: DeadLetter, reason: str = "Because"
) -> Any:
    form_data = {"act": action, "letter": [letter.pk for letter in selected], "why": reason}
    return client.post(reverse("source", args=[source.pk]), form_data)


def list_checked_ids(page: Any) -> list[str]:
    return re.findall(r'name="letter" value="(\d+)"[^>]* checked', markup(page))


def test_sources_are_sorted_by_oldest_message(source: DeadLetterSource, by_ann: Client) -> None:
    now = timezone.now()
    ages = {
        "told.by.broker": (5, None),
        "taken.in": (None, 7),
        "both": (2, 8),
        "empty": (None, None),
        "longest": (9, 1),
    }
    for place, (broker_hours, collected_hours) in ages.items():
        oldest_at, open_since = (hours and now - timedelta(hours=hours) for hours in (broker_hours, collected_hours))
        times: dict[str, Any] = {"oldest_at": oldest_at, "open_since": open_since, "looked_at": now}
        depth = 0 if place == "empty" else 1_204
        letters.create_source(letters.get_integration(source), source.broker, place=place, depth=depth, **times)
    letters.create_letter(source)
    DeadLetterSource.objects.filter(pk=source.pk).update(oldest_at=now - timedelta(days=9), open_since=now)
    page = by_ann.get(reverse("dead-letters"))
    places = [row.source.place for row in page.context["urgent_queues"]]
    assert places == ["longest", "both", "taken.in", "told.by.broker", source.place], "a log's own age doesn't count"
    assert [row.source.place for row in page.context["calm_queues"]] == ["empty"]
    assert "1,204 waiting oldest 9 hours ago" in text(page)


def test_source_age_falls_back_to_the_ledger(source: DeadLetterSource, by_ann: Client) -> None:
    now = timezone.now()
    since = now - timedelta(hours=5)
    DeadLetterSource.objects.update(depth=3, open_since=since)
    DepthReading.objects.create(source=source, minute=now, messages=3, open_since=since)
    page = by_ann.get(reverse("source", args=[source.pk]))
    assert "Oldest open message 5 h" in text(page)
    assert "The oldest was 5 hours old at the last check" in page.content.decode()
    DeadLetterSource.objects.update(oldest_at=since)
    assert "Oldest message 5 h" in text(by_ann.get(reverse("source", args=[source.pk])))


def test_source_page_reports_a_replaced_log_and_unknown_depth(source: DeadLetterSource, by_ann: Client) -> None:
    now = timezone.now()
    address = reverse("source", args=[source.pk])
    assert "Not counted yet" in text(by_ann.get(address))
    DeadLetterSource.objects.update(looked_at=now, made_anew_at=now - timedelta(hours=2))
    page_text = text(by_ann.get(address))
    assert "Not known" in page_text
    assert "A different log was found under this name 2 hours ago" in page_text


def test_source_page_lists_failure_causes(source: DeadLetterSource, by_ann: Client) -> None:
    for error in ("TimeoutError", "TimeoutError", "ValueError"):
        letters.create_letter(source, error_class=error)
    now = DeadLetter.objects.latest("pk").harvested_at
    DepthReading.objects.create(source=source, minute=now, messages=3, oldest_at=now - timedelta(hours=5))
    with QueryLimit(40):
        page = by_ann.get(reverse("source", args=[source.pk]))
    page_text = text(page)
    assert "Trend of TimeoutError: 2 in the last day, 0 the day before 2" in page_text
    assert [(cause.group.title, cause.count) for cause in page.context["causes"]] == [
        ("TimeoutError", 2),
        ("ValueError", 1),
    ]
    assert "Redrive…" not in page_text
    assert "3 when last counted; at most 3" in page.content.decode()
    assert "The oldest was 5 hours old at the last check" in page.content.decode()


@pytest.mark.long("dead_letters")
def test_redrive_is_offered_only_when_possible(source: DeadLetterSource, oncall: Person) -> None:
    parked = letters.create_letter(source, error_class="ValueError")
    ledger.move(parked, State.PARKED, by=oncall)
    client, address = sign_in(oncall), reverse("source", args=[source.pk])
    assert "ValueError No messages are waiting for a redrive. 0 1" in text(client.get(address))
    assert "/redrive/" not in client.get(address).content.decode()
    letters.create_letter(source, error_class="ValueError")
    for state, is_offered in (("", True), ("all", True), ("parked", False)):
        assert ("Redrive 1…" in text(client.get(address, {"q": "value", "state": state}))) is is_offered, state
    DeadLetterSource.objects.update(mode="counts")
    assert "/redrive/" not in client.get(address).content.decode()


def test_undecided_count_is_the_same_on_every_page(source: DeadLetterSource, by_ann: Client) -> None:
    for state in (State.OPEN, State.PARKED, State.UNCERTAIN, State.ARCHIVED):
        letters.create_letter(source, state=state)
    for name, args in (("dead-letters", []), ("integration-dead-letters", [letters.get_integration(source).slug])):
        assert "2 waiting 1 sent, result unknown" in text(by_ann.get(reverse(name, args=args))), "no person parked it"


@pytest.mark.long("dead_letters")
def test_list_marks_edited_letters(source: DeadLetterSource, oncall: Person) -> None:
    problem = "total is missing"
    edited, other = (letters.create_letter(source, body=b'{"order": 1}', schema_problem=problem) for _ in range(2))
    edits.edit(edited, body='{"order": 2}', headers=[], reason="Wrong total", by=oncall)
    client = sign_in(oncall)
    page = text(client.get(reverse("source", args=[source.pk])))
    assert (page.count("Edited"), page.count("Schema validation failed")) == (1, 1)
    page = text(client.get(reverse("letter", args=[edited.pk])))
    assert f"{oncall.name} edited it" in page
    assert "Body as received" in page
    assert "edited it" not in text(client.get(reverse("letter", args=[other.pk])))


@pytest.mark.long("dead_letters")
def test_mostly_text_body_is_shown_as_text(source: DeadLetterSource, oncall: Person) -> None:
    body = b'{"name": "Caf\xe9 de Paris, and what follows of it"'
    letter = letters.create_letter(source, body=body)
    client, address = sign_in(oncall), reverse("letter", args=[letter.pk])
    assert "The whole body is hidden" in text(client.get(address))
    page_text = text(client.post(address, {"act": "reveal", "path": "body", "why": "A customer asks"}))
    assert "Caf" in page_text
    assert "de Paris, and what follows of it" in page_text
    DeadLetterSource.objects.update(masked=[])
    page_text = text(client.get(address))
    assert "de Paris, and what follows of it" in page_text
    assert "7b 22 6e 61" in page_text


def test_enter_key_in_a_field_triggers_no_action(source: DeadLetterSource, oncall: Person) -> None:
    """Browsers activate a form's first button when Enter is pressed."""
    client, letter = sign_in(oncall), letters.create_letter(source)
    for address in (reverse("source", args=[source.pk]), reverse("letter", args=[letter.pk])):
        page = client.get(address).content.decode()
        [action_form] = [markup for markup in page.split("<form ")[1:] if 'value="archive"' in markup]
        assert re.findall(r"<button[^>]*>", action_form)[0] == "<button disabled hidden>"


def test_source_list_needs_no_query_for_each_source(source: DeadLetterSource, by_ann: Client) -> None:
    limit = QueryLimit(10)
    for count in range(1, 4):
        letters.create_letter(letters.create_source(letters.get_integration(source), source.broker))
        with limit:
            page = by_ann.get(reverse("dead-letters"))
        assert text(page).count("1 waiting") == count


@pytest.mark.long("dead_letters")
def test_letters_are_filtered_by_state_text_and_group(source: DeadLetterSource, by_ann: Client) -> None:
    first, other = (
        letters.create_letter(source, error_class="TimeoutError"),
        letters.create_letter(source, error_class="ValueError"),
    )
    ledger.move(other, State.PARKED)
    address = reverse("source", args=[source.pk])
    for params in ({"state": "parked"}, {"q": "valueerr"}, {"group": other.group_id}):
        assert [row.pk for row in by_ann.get(address, params).context["page"].rows] == [other.pk], params
    with QueryLimit(40):
        assert [row.pk for row in by_ann.get(address).context["page"].rows] == [other.pk, first.pk]
    response = by_ann.get(address, {"since": "yesterday"})
    assert [problem.path for problem in response.context["problems"]] == ["since"]


@pytest.mark.parametrize(
    "params",
    [{"group": "x"}, {"group": "9" * 40}, {"q": "\x00"}, {"state": "lost"}, {"cursor": "x"}, {"since": "x" * 999}],
)
def test_invalid_filter_causes_no_server_error(
    source: DeadLetterSource, by_ann: Client, params: dict[str, str]
) -> None:
    letters.create_letter(source)
    assert by_ann.get(reverse("source", args=[source.pk]), params).status_code in (200, 400)


@pytest.mark.long("dead_letters")
def test_letters_are_set_aside_reopened_and_discarded(source: DeadLetterSource, oncall: Person) -> None:
    client, dead_letters = sign_in(oncall), [letters.create_letter(source) for _ in range(3)]
    for action, state in (("archive", "archived"), ("reopen", "open"), ("archive", "archived")):
        post_action(client, source, action, *dead_letters[:2])
        assert [letter.state for letter in source.letters.order_by("pk")] == [state, state, "open"]
    confirm_url = post_action(client, source, "discard", *dead_letters[:2], reason="Test orders")["Location"]
    confirmation = client.get(confirm_url)
    assert "Discard 2 messages permanently The selected messages" in text(confirmation)
    assert [letter.state for letter in source.letters.order_by("pk")] == ["archived", "archived", "open"]
    form_data = form(confirmation)
    assert form_data["why"] == "Test orders"
    assert "2 messages are discarded." in text(client.post(confirm_url, form_data, follow=True))
    assert [letter.state for letter in source.letters.order_by("pk")] == ["discarded", "discarded", "open"]
    post_action(client, source, "take", dead_letters[2])
    assert source.letters.get(pk=dead_letters[2].pk).assignee == oncall
    assert count_imbalance() == 0


@pytest.mark.long("dead_letters")
def test_refused_action_shows_the_reason_and_changes_nothing(source: DeadLetterSource, oncall: Person) -> None:
    client, letter = sign_in(oncall), letters.create_letter(source)
    address = reverse("source", args=[source.pk])
    unmarked = client.post(address, {"act": "archive", "why": "Sold out"})
    assert (unmarked.status_code, "No messages selected." in text(unmarked)) == (400, True)
    assert 'value="Sold out"' in unmarked.content.decode()
    letters.create_letter(source)
    response = client.post(address, {"act": "archive", "letter": letter.pk})
    assert (response.status_code, "Reason is missing. Write a few words." in text(response)) == (400, True)
    # The selection and the input are kept.
    assert list_checked_ids(response) == [str(letter.pk)]
    response = post_action(client, source, "reopen", letter, reason="They are back")
    assert (response.status_code, list_checked_ids(response)) == (409, [str(letter.pk)])
    assert 'value="They are back"' in response.content.decode()
    assert post_action(client, source, "explode", letter).status_code == 400
    assert set(source.letters.values_list("state", flat=True)) == {"open"}


def test_chosen_letters_go_to_the_plan(source: DeadLetterSource, oncall: Person) -> None:
    dead_letters = [letters.create_letter(source) for _ in range(2)]
    assert post_action(sign_in(oncall), source, "redrive", *dead_letters)["Location"] == (
        f"/dead-letters/{source.pk}/redrive/?letters={dead_letters[0].pk}%2C{dead_letters[1].pk}"
    )


@pytest.mark.slow
def test_team_member_reads_letters_but_cannot_act(source: DeadLetterSource, mia: Person) -> None:
    client, letter = sign_in(mia), letters.create_letter(source, body=HOSTILE)
    for name, key in (("source", source.pk), ("letter", letter.pk)):
        assert client.get(reverse(name, args=[key])).status_code == 200
    assert post_action(client, source, "archive", letter).status_code == 403
    assert client.get(post_action(client, source, "discard", letter)["Location"]).status_code == 403
    for form_data in ({"act": "archive", "why": "x"}, {"act": "reveal", "path": "body/email", "why": "x"}):
        assert client.post(reverse("letter", args=[letter.pk]), form_data).status_code == 403
    assert client.get(reverse("letter-edit", args=[letter.pk])).status_code == 403
    assert source.letters.get().state == "open"


def test_letter_content_is_escaped(source: DeadLetterSource, by_ann: Client) -> None:
    DeadLetterSource.objects.update(masked=[])
    letter = letters.create_letter(source, body=HOSTILE, headers=[("x-tenant", "<b>\u202e</b>")], message="\u0007 beep")
    page = by_ann.get(reverse("letter", args=[letter.pk])).content.decode()
    assert "<script>alert" not in page
    assert "&lt;script&gt;alert(1)&lt;/script&gt;" in page
    assert '<span class="odd" title="right-to-left override">U+202E</span>' in page
    assert "\u202e" not in page


def test_reveal_requires_a_reason_and_is_logged(source: DeadLetterSource, oncall: Person) -> None:
    client, letter = sign_in(oncall), letters.create_letter(source, body=HOSTILE)
    address = reverse("letter", args=[letter.pk])
    assert "cora@example.com" not in text(client.get(address))
    response = client.post(address, {"act": "reveal", "path": "body/email", "why": ""})
    assert (response.status_code, "cora@example.com" in text(response)) == (400, False)
    page = client.post(address, {"act": "reveal", "path": "body/email", "why": "A customer asks"})
    assert "cora@example.com" in text(page)
    assert Event.objects.filter(kind="letter.revealed", actor=oncall).count() == 1
    assert client.get(reverse("letter-raw", args=[letter.pk])).status_code == 409


def test_raw_body_downloads_as_an_attachment(approved: Integration, ops: Person, by_ann: Client) -> None:
    production = Environment.objects.get(slug="production")
    letter = letters.create_letter(
        letters.create_source(approved, letters.create_broker(production), by=ops), body=b"<h1>\xff"
    )
    response = by_ann.get(reverse("letter-raw", args=[letter.pk]))
    assert (response.content, response["Content-Type"]) == (b"<h1>\xff", "application/octet-stream")
    assert response["Content-Disposition"].startswith("attachment")


@pytest.mark.long("dead_letters")
def test_notes_and_settled_uncertainty_are_recorded(source: DeadLetterSource, oncall: Person) -> None:
    client, letter = sign_in(oncall), letters.create_letter(source)
    address = reverse("letter", args=[letter.pk])
    client.post(address, {"act": "note", "text": "Asked the provider"})
    assert "Otto Oncall just now Asked the provider" in text(client.get(address))
    for state in (State.QUEUED, State.PUBLISHING, State.UNCERTAIN):
        ledger.move(letter, state)
    client.post(address, {"act": "lost", "why": "Their log has no such id"})
    assert "Their log has no such id" in text(client.get(address))
    assert source.letters.get().state == "open"
    assert client.post(address, {"act": "explode"}).status_code == 400


@pytest.mark.long("dead_letters")
def test_letter_is_editable_except_for_locked_headers(source: DeadLetterSource, oncall: Person) -> None:
    client = sign_in(oncall)
    letter = letters.create_letter(
        source, body=b'{"total": "83,96"}', headers=[("traceparent", "00-1"), ("x-tenant", "nl")]
    )
    address = reverse("letter-edit", args=[letter.pk])
    assert "locked" in text(client.get(address))
    form_data = {
        "body": '{"total": 8396}',
        "name": ["traceparent", "x-tenant"],
        "value": ["00-2", "nl"],
        "reason": "Cents",
    }
    response = client.post(address, form_data)
    assert response.status_code in (400, 409)
    assert "8396" in response.content.decode()
    assert client.post(address, form_data | {"value": ["00-1", "nl"]})["Location"] == reverse(
        "letter", args=[letter.pk]
    )
    assert "Edited 1 Otto Oncall" in text(client.get(reverse("letter", args=[letter.pk])))


def test_letters_are_exported_as_json_and_csv(source: DeadLetterSource, by_ann: Client) -> None:
    letter = letters.create_letter(source, body=HOSTILE, message="=HYPERLINK(1)")
    address = reverse("letters-export", args=[source.pk, "json"])
    [row] = json.loads(b"".join(by_ann.get(address)))
    assert (row["id"], row["state"], row["message"]) == (letter.pk, "open", "=HYPERLINK(1)")
    sheet = b"".join(by_ann.get(reverse("letters-export", args=[source.pk, "csv"]))).decode()
    assert "'=HYPERLINK(1)" in sheet
    assert "cora@example.com" not in sheet
    assert by_ann.get(reverse("letters-export", args=[source.pk, "xml"])).status_code == 404


def test_do_not_retry_rule_is_shown_on_source_and_letter(source: DeadLetterSource, by_ann: Client) -> None:
    letter = letters.create_letter(source, message="400 VALIDATION_ERROR: no such order")
    for name, key in (("source", source.pk), ("letter", letter.pk)):
        assert "The design says: Log, do not retry: fix the request" in text(by_ann.get(reverse(name, args=[key]))), (
            name
        )


@pytest.mark.long("dead_letters")
def test_group_shows_the_matching_design_rule_or_its_absence(source: DeadLetterSource, by_ann: Client) -> None:
    letters.create_letter(source, error_class="Throttled", message="HTTP 429 Too Many Requests")
    letters.create_letter(source, error_class="Teapot", message="HTTP 418")
    ledger.move(letters.create_letter(source, error_class="Old", message="HTTP 400"), State.ARCHIVED)
    url = reverse("source", args=[source.pk])
    assert "HTTP 429 Too Many Requests The design says: Back off as Retry-After says" in text(by_ann.get(url))
    page_text = text(by_ann.get(url, {"state": "done"}))
    assert "Throttled The design says: Back off as Retry-After says payments-api 429 RATE_LIMITED" in page_text
    assert "Teapot Not covered by the design." in page_text
    assert "Old No messages are waiting for a redrive." in page_text


def test_causes_do_not_mention_a_design_that_is_not_in_force(catalog: Any, ann: Person, by_ann: Client) -> None:
    bare = integrations.create(name="Bare", slug="bare", document=letters.build_document(), by=ann)
    source = letters.create_source(bare, letters.create_broker(Environment.objects.get(slug="production")))
    for error in ("OneError", "TwoError"):
        letters.create_letter(source, error_class=error)
    page_text = text(by_ann.get(reverse("source", args=[source.pk])))
    assert "One" in page_text and "Two" in page_text
    assert "Not covered by the design" not in page_text


def test_markup_for_many_invisible_characters_stays_small() -> None:
    assert len(visible_text.make_visible("\u202e" * 200_000)) < 600_000


def test_export_with_content_is_decoded_masked_and_logged(source: DeadLetterSource, by_ann: Client) -> None:
    DeadLetterSource.objects.update(masked=["email"])
    body = gzip.compress(b'{"email": "pat@example.com", "price": 19.90}')
    letter = letters.create_letter(source, body=body, headers=[("error", "No customer pat@example.com")])
    payloads.delete([letters.create_letter(source).pk])
    address = reverse("letters-export", args=[source.pk, "json"])
    deleted, row = json.loads(b"".join(by_ann.get(address, {"content": 1})))
    assert row["body"] == f'{{\n  "email": "{HIDDEN}",\n  "price": 19.90\n}}'
    assert row["headers"] == [{"name": "error", "value": f"No customer {HIDDEN}"}]
    assert (row["id"], row["body_base64"], deleted["body_form"]) == (letter.pk, None, "gone")
    assert Event.objects.get(kind="letter.exported").details["count"] == 2
    sheet = b"".join(by_ann.get(reverse("letters-export", args=[source.pk, "csv"]), {"content": 1})).decode()
    assert ("19.90" in sheet, "No customer" in sheet, "pat@" in sheet) == (True, True, False)
    DeadLetterSource.objects.update(masked=[])
    _, row = json.loads(b"".join(by_ann.get(address, {"content": 1})))
    assert base64.b64decode(row["body_base64"]) == body


def test_letter_page_folds_a_stack(source: DeadLetterSource, by_ann: Client) -> None:
    stack = "java.lang.IllegalStateException: closed\n\tat com.example.Orders.pay(Orders.java:12)"
    letter = letters.create_letter(source, headers=[("trace", stack)])
    page = by_ann.get(reverse("letter", args=[letter.pk]))
    assert "<summary>java.lang.IllegalStateException: closed</summary>" in page.content.decode()


def test_large_counts_say_that_they_are_cut(
    source: DeadLetterSource, ann: Person, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("console.dead_letters.queue_matches.MAX_COUNTED", 3)
    for state in ("open", "open", "open", "parked"):
        letters.create_letter(source, state=state)
    assert "More than 3 messages" in text(sign_in(ann).get(reverse("source", args=[source.pk])))
