"""The page of a dead letter: its content, its edits and its history."""

import json
from typing import Any

import pytest
from django.urls import reverse

from registry.dead_letters import edits, ledger
from registry.dead_letters.content import payloads
from registry.dead_letters.content.masking import HIDDEN
from registry.design.attached_files import compute_digest
from registry.models import DeadLetter, DeadLetterSource, Environment, Event, Integration, Person
from tests import database, letters, sample_data
from tests.console.browsing import markup, sign_in, text
from tests.console.dead_letters.queues import select
from tests.queries import QueryLimit
from tests.states import shared_fixture

pytestmark = [pytest.mark.usefixtures("ann_in_team"), pytest.mark.quick]

SECRET = "cora@example.com"


@shared_fixture
def source(approved: Integration, ops: Person) -> DeadLetterSource:
    production = Environment.objects.get(slug="production")
    return letters.create_source(
        approved, letters.create_broker(production), by=ops, place="orders.events.dead", masked=["email"]
    )


@shared_fixture
def letter(source: DeadLetterSource) -> DeadLetter:
    body = json.dumps({"email": SECRET, "total": "83,96", "note": "\u202egnp"}, ensure_ascii=False).encode()
    return letters.create_letter(source, body=body, headers=[("tenant", "blue"), ("gone", "x"), ("email", SECRET)])


def get_letter_page(letter: DeadLetter, by: Person) -> Any:
    return sign_in(by).get(reverse("letter", args=[letter.pk]))


def edit_letter(letter: DeadLetter, by: Person, **overrides: Any) -> Any:
    body = {"email": HIDDEN, "total": 8396, "note": "\u202egnp"}
    headers = [("tenant", "green"), ("new", "1"), ("email", HIDDEN)]
    arguments: dict[str, Any] = {"body": json.dumps(body).encode(), "headers": headers, "reason": "Cents", "by": by}
    newest = letter.edits.order_by("-pk").first()
    return edits.edit(letter, **{**arguments, "seen": newest.pk if newest else edits.ORIGINAL, **overrides})


def test_edit_shows_author_time_reason_and_changes(letter: DeadLetter, oncall: Person, ann: Person) -> None:
    edit_letter(letter, oncall)
    client = sign_in(ann)
    with QueryLimit(20):
        response = client.get(reverse("letter", args=[letter.pk]))
    page_text = text(response)
    assert "Edited 1 Otto Oncall just now , compared with the original message What a redrive sends" in page_text
    for change in ("Changed: Header tenant blue → green", "Added: Header new 1", "Removed: Header gone x"):
        assert change in page_text
    assert "<del> &quot;total&quot;: <b>&quot;83,96&quot;</b>" in " ".join(response.content.decode().split())
    assert SECRET not in response.content.decode()
    assert "\u202e" not in response.content.decode()


def test_changed_masked_value_is_reported_without_the_value(letter: DeadLetter, oncall: Person, ann: Person) -> None:
    body = json.dumps({"email": "other@example.com", "total": "83,96", "note": "\u202egnp"}).encode()
    edit_letter(letter, oncall, body=body, headers=[("tenant", "blue"), ("gone", "x"), ("email", "other@example.com")])
    response = get_letter_page(letter, ann)
    assert "Another hidden value at body/email ." in text(response)
    assert "Changed: Header email Another hidden value." in text(response)
    assert "@example.com" not in text(response)


def test_only_the_newest_edits_are_compared(letter: DeadLetter, oncall: Person) -> None:
    for place in range(7):
        edit_letter(letter, oncall, headers=[("tenant", str(place))])
    client = sign_in(oncall)
    with QueryLimit(20):
        page_text = text(client.get(reverse("letter", args=[letter.pk])))
    assert page_text.count("Changed: Header tenant") == 3
    assert page_text.count("This edit is too large to compare.") == 4


@pytest.mark.long("dead_letters")
def test_a_long_body_is_not_compared(source: DeadLetterSource, oncall: Person) -> None:
    DeadLetterSource.objects.update(masked=[])
    letter = letters.create_letter(source, body=b"x" * 150_000)
    letter.source.refresh_from_db()
    edit_letter(letter, oncall, body=b"x" * 149_999, headers=[])
    assert "Changed. Too long to compare here." in text(get_letter_page(letter, oncall))


# --- mending one ---------------------------------------------------------------------------------------------------


def build_form_data(page: Any, **more: Any) -> dict[str, Any]:
    """Return the data that a browser sends for the form, with repeated fields in their order."""
    rows = page.context["headers"]
    return {
        "base": page.context["start"].base,
        "seen": page.context["seen"],
        "body": page.context["body"].replace("\n", "\r\n"),
        "name": [row.name for row in rows],
        "value": [row.value.replace("\n", "\r\n") for row in rows],
        "reason": "Mended",
    } | more


@pytest.mark.long("dead_letters")
def test_an_untouched_form_changes_nothing(source: DeadLetterSource, oncall: Person) -> None:
    DeadLetterSource.objects.update(masked=[])
    headers = [("tenant", " a\nb\r\rc\u202e "), ("\u0007bell ", b"\xff"), ("nul", "\x00"), ("n", 3), ("t", {"a": [1]})]
    client = sign_in(oncall)
    for body in (b"\n\none\rtwo\r\nthree\xe2\x80\xae", b'{"a":1.10,\r\n"a b":"\\u0007"}', b"\x00", b"\xff\xfe", b""):
        letter = letters.create_letter(source, body=body, headers=headers)
        address = reverse("letter-edit", args=[letter.pk])
        response = client.post(address, build_form_data(client.get(address)))
        assert (response.status_code, "No changes." in text(response)) == (409, True), body
        client.post(address, build_form_data(client.get(address), reason="Only a header", name=["tenant"], value=["x"]))
        edit = letter.edits.get()
        edit.letter.source.refresh_from_db()
        assert payloads.decrypt_edit(edit).body == body


def test_second_edit_starts_from_the_latest_edit(letter: DeadLetter, oncall: Person) -> None:
    first = edit_letter(letter, oncall, headers=[("tenant", "green"), ("email", "other@example.com")])
    client, address = sign_in(oncall), reverse("letter-edit", args=[letter.pk])
    page = client.get(address)
    assert "This form starts from the edit by Otto Oncall" in text(page)
    assert '"total": 8396' in page.context["body"]
    assert [header.name for header in page.context["headers"] if not header.is_new] == ["tenant", "email"]
    response = client.post(address, build_form_data(page, body=page.context["body"].replace("8396", "8397")))
    assert response.status_code == 302
    second = payloads.decrypt_edit(letter.edits.latest("pk"))
    assert json.loads(second.body) == {"email": SECRET, "total": 8397, "note": "\u202egnp"}
    assert dict(second.headers) == {"tenant": "green", "email": "other@example.com"}
    event = Event.objects.filter(kind="letter.edited").latest("pk")
    assert event.details["base"] == first.pk


def test_edit_can_start_from_the_original_message(letter: DeadLetter, oncall: Person) -> None:
    edit_letter(letter, oncall)
    client, address = sign_in(oncall), reverse("letter-edit", args=[letter.pk])
    page = client.get(address, {"from": "original"})
    assert "This form starts from the original message." in text(page)
    assert '"total": "83,96"' in page.context["body"]
    assert client.post(address, build_form_data(page)).status_code == 302
    assert payloads.decrypt_edit(letter.edits.latest("pk")) == payloads.decrypt(letter)
    assert "No changes to the original message." in text(client.get(reverse("letter", args=[letter.pk])))


@pytest.mark.long("dead_letters")
def test_concurrent_edit_shows_a_conflict_and_loses_nothing(letter: DeadLetter, oncall: Person, ops: Person) -> None:
    ops.groups.add(sample_data.get_group("on-call"))
    client, address = sign_in(ops), reverse("letter-edit", args=[letter.pk])
    edit_page = client.get(address)
    edit_letter(letter, oncall)
    form_data = build_form_data(
        edit_page, body=edit_page.context["body"].replace("83,96", "84.00"), value=["red", "x", HIDDEN, "", ""]
    )
    conflict = client.post(address, form_data)
    page_text = text(conflict)
    assert conflict.status_code == 409
    assert "Otto Oncall edited it in the meantime" in page_text
    for expected in ("84.00", "Changed: Header tenant green → red", "Removed: Header new 1", "Added: Header gone x"):
        assert expected in page_text
    assert SECRET not in conflict.content.decode()
    assert letter.edits.count() == 1
    assert (
        client.post(address, build_form_data(conflict, name=form_data["name"], value=form_data["value"])).status_code
        == 302
    )
    assert dict(payloads.decrypt_edit(letter.edits.latest("pk")).headers)["tenant"] == "red"
    assert json.loads(payloads.decrypt_edit(letter.edits.latest("pk")).body)["email"] == SECRET


def test_edit_with_unknown_base_or_archived_letter_is_refused(letter: DeadLetter, oncall: Person) -> None:
    client, address = sign_in(oncall), reverse("letter-edit", args=[letter.pk])
    assert client.get(address, {"from": "7"}).status_code == 409
    assert client.post(address, build_form_data(client.get(address), base="x", seen="9" * 40)).status_code == 409
    ledger.move(letter, DeadLetter.State.ARCHIVED)
    assert "It is archived." in text(client.get(address))


def test_headers_are_added_and_left_out(letter: DeadLetter, oncall: Person) -> None:
    client, address = sign_in(oncall), reverse("letter-edit", args=[letter.pk])
    page = client.get(address)
    header_fields = {
        "name": ["tenant", "gone", "email", "shop", ""],
        "value": ["blue", "x", HIDDEN, "nl", ""],
        "leave": ["1"],
    }
    response = client.post(address, build_form_data(page, **header_fields, reason=""))
    assert response.status_code == 400
    assert [header.is_left_out for header in response.context["headers"]] == [False, True, False, False, False]
    assert client.post(address, build_form_data(page, **header_fields)).status_code == 302
    edited = payloads.decrypt_edit(letter.edits.get())
    assert edited.headers == (("tenant", "blue"), ("email", SECRET), ("shop", "nl"))


def test_invisible_characters_are_named_beside_their_field(source: DeadLetterSource, oncall: Person) -> None:
    DeadLetterSource.objects.update(masked=[])
    letter = letters.create_letter(
        source, body=b"one\ntwo \xe2\x80\xae\x07\nthree\xe2\x80\xae", headers=[("x\u200b", "a\x1b")]
    )
    page_text = text(sign_in(oncall).get(reverse("letter-edit", args=[letter.pk])))
    assert "Contains U+202E (right-to-left override) at lines 2, 3, U+0007 (control) at line 2" in page_text
    assert "Contains U+200B (zero width space) at character 2" in page_text
    assert "Contains U+001B (control) at character 2" in page_text


@pytest.mark.parametrize("body", [b"a\x00b", b"\xff\xfe"])
def test_binary_body_is_read_only_but_headers_are_editable(
    source: DeadLetterSource, oncall: Person, body: bytes
) -> None:
    DeadLetterSource.objects.update(masked=[])
    letter = letters.create_letter(source, body=body, headers=[("tenant", "nl")])
    client, address = sign_in(oncall), reverse("letter-edit", args=[letter.pk])
    page = client.get(address)
    assert "It is not text, so it can't be edited. You can edit the headers." in text(page)
    assert select(page, "[name=value]") and not select(page, "[name=body]")
    form_data = build_form_data(page, value=["be", "", ""])
    del form_data["body"]
    assert client.post(address, form_data).status_code == 302
    assert payloads.decrypt_edit(letter.edits.get()).body == body


def test_lone_surrogates_cause_no_error(source: DeadLetterSource, oncall: Person) -> None:
    letter = letters.create_letter(source, headers=[("half", "\ud800"), ("\udfff", "x")])
    for name in ("letter", "letter-edit"):
        page = sign_in(oncall).get(reverse(name, args=[letter.pk]))
        assert page.status_code == 200
    assert (
        'title="half a character">U+D800' in sign_in(oncall).get(reverse("letter", args=[letter.pk])).content.decode()
    )


# --- what is hidden ------------------------------------------------------------------------------------------------


def test_download_requires_a_reason_and_is_logged(letter: DeadLetter, oncall: Person) -> None:
    client, address = sign_in(oncall), reverse("letter", args=[letter.pk])
    assert "Download the original, unmasked" in text(client.get(address))
    rejected = client.post(address, {"act": "download", "why": " "})
    assert (rejected.status_code, SECRET in rejected.content.decode()) == (400, False)
    assert not Event.objects.filter(kind="letter.downloaded").exists()
    response = client.post(address, {"act": "download", "why": "For the provider"})
    body = payloads.decrypt(letter).body
    assert (response.status_code, response.content) == (200, body)
    assert response["Content-Type"] == "application/octet-stream"
    assert response["Content-Disposition"] == f'attachment; filename="letter-{letter.pk}.bin"'
    assert response["X-Content-Type-Options"] == "nosniff"
    assert "no-store" in response["Cache-Control"]
    event = Event.objects.get(kind="letter.downloaded")
    details = {"letter": letter.pk, "reason": "For the provider", "sha256": compute_digest(body), "size": len(body)}
    assert (event.actor, letters.read_details(event)) == (oncall, details)
    assert SECRET not in event.data


def test_download_and_reveal_fail_if_logging_fails(letter: DeadLetter, oncall: Person) -> None:
    with database.as_owner() as cursor:
        cursor.execute("SET CONSTRAINTS ALL IMMEDIATE")
        cursor.execute("ALTER TABLE registry_event ADD CONSTRAINT full_up CHECK (kind NOT LIKE 'letter.%') NOT VALID")
    client = sign_in(oncall)
    client.raise_request_exception = False
    for form_data in ({"act": "download", "why": "x"}, {"act": "reveal", "path": "body/email", "why": "x"}):
        response = client.post(reverse("letter", args=[letter.pk]), form_data)
        assert (response.status_code, SECRET in response.content.decode()) == (500, False)


def test_masked_content_needs_reveal_permission_to_download(letter: DeadLetter, oncall: Person, ann: Person) -> None:
    client, address = sign_in(ann), reverse("letter", args=[letter.pk])
    page_text = text(client.get(address))
    assert "only people on call can" in page_text
    assert "Download the bytes" not in page_text
    for form_data in ({"act": "download", "why": "x"}, {"act": "reveal", "path": "body/email", "why": "x"}):
        response = client.post(address, form_data)
        assert (response.status_code, "Ask the person on call." in text(response)) == (403, True)
        assert SECRET not in response.content.decode()
    raw = reverse("letter-raw", args=[letter.pk])
    assert "Ask the person on call." in text(client.get(raw))
    assert client.get(raw).status_code == 403
    assert "Download it from its page, with a reason." in text(sign_in(oncall).get(raw))
    assert not Event.objects.filter(kind__in=["letter.downloaded", "letter.revealed"]).exists()


ODD_NAMES = ("a.b", "a/b", "~1", "", " two  spaces ", "line\r\nend", "\u202ename", "x" * 900, "9", "•••••")


@pytest.mark.slow
@pytest.mark.parametrize("name", ODD_NAMES)
def test_masked_value_is_revealed_under_unusual_key_names(source: DeadLetterSource, oncall: Person, name: str) -> None:
    letter = letters.create_letter(source, body=json.dumps({name: [{name: {"email": f"\u202e{SECRET}"}}]}).encode())
    client, address = sign_in(oncall), reverse("letter", args=[letter.pk])
    [link] = select(client.get(address), ".letter-body > pre .reveal")
    path = client.get(link["href"]).context["reveals"].chosen_path
    # Browsers send their own line endings.
    response = client.post(address, {"act": "reveal", "path": path.replace("\r\n", "\n"), "why": "A customer asks"})
    assert response.context["reveals"].value == f"\u202e{SECRET}"
    assert f'<span class="odd" title="right-to-left override">U+202E</span>{SECRET}' in response.content.decode()
    assert "no-store" in response["Cache-Control"]
    event = Event.objects.get(kind="letter.revealed")
    assert event.details["path"] == path[:500]
    assert ("path_sha256" in event.details) == (len(path) > 500)
    assert SECRET not in event.data


@pytest.mark.slow
@pytest.mark.parametrize("value", [SECRET, SECRET.encode(), {"x": SECRET}])
def test_a_hidden_header_is_revealed(source: DeadLetterSource, oncall: Person, value: Any) -> None:
    letter = letters.create_letter(source, headers=[("Email", value)])
    client, address = sign_in(oncall), reverse("letter", args=[letter.pk])
    assert SECRET not in client.get(address).content.decode()
    response = client.post(address, {"act": "reveal", "path": "headers/Email", "why": "A customer asks"})
    assert SECRET in response.context["reveals"].value
    assert Event.objects.get(kind="letter.revealed").details["path"] == "headers/Email"


@pytest.mark.slow
def test_revealing_an_unmasked_path_is_refused(letter: DeadLetter, oncall: Person) -> None:
    for path in ("body", "body/total", "headers/tenant", "body/email/x", "", "headers/", "x" * 10_000, "\x00"):
        form_data = {"act": "reveal", "path": path, "why": "Curious"}
        response = sign_in(oncall).post(reverse("letter", args=[letter.pk]), form_data)
        assert (response.status_code, "Nothing is hidden there." in text(response)) == (409, True), path
    assert not Event.objects.filter(kind="letter.revealed").exists()


@pytest.mark.slow
def test_list_of_revealable_values_is_limited(source: DeadLetterSource, oncall: Person) -> None:
    letter = letters.create_letter(source, body=json.dumps([{"email": n} for n in range(3_000)]).encode())
    page_text = text(get_letter_page(letter, oncall))
    assert "Not all hidden values are shown. Show more" in page_text


# --- what became of it ---------------------------------------------------------------------------------------------


def test_letter_history_describes_each_state_change(source: DeadLetterSource, oncall: Person) -> None:
    letter = letters.create_letter(source)
    ledger.move(letter, DeadLetter.State.PARKED, by=oncall, reason="Wait for the fix")
    ledger.move(letter, DeadLetter.State.OPEN, by=oncall, reason="Fixed")
    for state in ("queued", "publishing", "uncertain"):
        ledger.move(letter, state)
    page_text = text(get_letter_page(letter, oncall))
    assert "Result unknown Delivery uncertain just now , by the registry" in page_text
    assert "Open Reopened just now , by Otto Oncall Fixed" in page_text
    assert "Set aside Held back just now , by Otto Oncall Wait for the fix" in page_text
    assert "Open Collected just now , by the registry" in page_text


DASHBOARD = "https://grafana.example.com/d/orders"
TRACED = sample_data.build_document(monitoring={"tracing": {"tool": "Tempo", "dashboard_url": DASHBOARD}})


@pytest.mark.long("dead_letters")
@pytest.mark.parametrize("design_document", [TRACED], ids=["traced"])
def test_a_message_leads_to_its_trace(source: DeadLetterSource, oncall: Person) -> None:
    trace = "4bf92f3577b34da6a3ce929d0e0e4736"
    traced = letters.create_letter(source, headers=[("traceparent", f"00-{trace}-00f067aa0ba902b7-01")])
    html = markup(get_letter_page(traced, oncall))
    assert f"<code>{trace}</code>" in html
    assert f'href="{DASHBOARD}" rel="noreferrer">Open Tempo</a>' in html
    odd = letters.create_letter(source, headers=[("traceparent", "00-<b>-1-01")])
    assert "Open Tempo" not in text(get_letter_page(odd, oncall))


def test_repeated_failures_of_a_message_are_listed_together(source: DeadLetterSource, oncall: Person) -> None:
    first = letters.create_letter(source)
    second = letters.create_letter(source, parent=first, root=first, redrive_count=1)
    third = letters.create_letter(source, parent=second, root=first, redrive_count=2)
    page_text = text(get_letter_page(second, oncall))
    assert f"Open Message {first.pk} collected just now TimeoutError" in page_text
    assert (
        f"Open failed twice Message {second.pk}, this one collected just now , failed again after message {first.pk}"
        in page_text
    )
    assert f"Open failed 3 times Message {third.pk} collected just now , failed again after this one" in page_text
    assert "Each time this message failed" not in text(get_letter_page(letters.create_letter(source), oncall))
