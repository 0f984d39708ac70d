"""Edited messages keep their identity."""

import json
from collections.abc import Iterator
from typing import Any

import pytest

from registry.dead_letters import actions, edits
from registry.dead_letters.content import contents, payloads
from registry.dead_letters.content.masking import HIDDEN
from registry.models import DeadLetter, DeadLetterSource, Environment, Event, Integration, PayloadEdit, Person
from registry.support.errors import Conflict, Invalid, NotAllowed
from tests import letters as factories
from tests.letters import count_imbalance, read_details
from tests.on_call import ops_on_call as ops_on_call
from tests.states import shared_fixture

pytestmark = pytest.mark.quick

ENVELOPE = {"specversion": "1.0", "id": "evt-1", "source": "/orders", "type": "order.placed"}
HEADERS = [["traceparent", "00-1"], ["tenant", "blue"], ["ce_id", "evt-1"], ["x-death", [{"count": 1}]]]
DISPLAYED_HEADERS = [("traceparent", "00-1"), ("tenant", "blue"), ("ce_id", "evt-1"), ("x-death", '[{"count": 1}]')]


@pytest.fixture(autouse=True)
def _ledger_balances(db: None) -> Iterator[None]:
    yield
    assert count_imbalance() == 0


@shared_fixture
def source(approved: Integration, ops_on_call: Person) -> DeadLetterSource:
    broker = factories.create_broker(Environment.objects.get(slug="production"))
    return factories.create_source(approved, broker, by=ops_on_call, masked=["email"])


@shared_fixture
def letter(source: DeadLetterSource) -> DeadLetter:
    return factories.create_letter(source, body=build_body(email="ann@example.com", total=1), headers=HEADERS)


def build_body(**data: Any) -> bytes:
    return json.dumps({**ENVELOPE, "data": data}).encode()


def test_edit_is_stored_without_changing_the_original(letter: DeadLetter, ops_on_call: Person) -> None:
    changed = [("tenant", "green") if name == "tenant" else (name, value) for name, value in DISPLAYED_HEADERS]
    edit = edits.edit(
        letter, body=build_body(email=HIDDEN, total=2), headers=changed, reason="Wrong tenant", by=ops_on_call
    )
    assert edit.wire_id == letter.wire_id
    edited, before = payloads.decrypt_edit(edit), payloads.decrypt(letter)
    assert json.loads(edited.body)["data"] == {"email": "ann@example.com", "total": 2}
    assert json.loads(before.body)["data"] == {"email": "ann@example.com", "total": 1}
    assert dict(edited.headers) == {**dict(before.headers), "tenant": "green"}
    event = Event.objects.get(kind="letter.edited")
    assert (event.details["headers"], read_details(event)["reason"]) == (["tenant"], "Wrong tenant")
    assert "example.com" not in event.data


@pytest.mark.parametrize(
    ("headers", "path"),
    [
        ([("ce_id", "evt-2")], "headers.ce_id"),
        ([("traceparent", "00-2")], "headers.traceparent"),
        ([("x-death", "none")], "headers.x-death"),
        ([("X-Registry-Attempt", "1")], "headers.X-Registry-Attempt"),
        ([("tracestate", "a=b")], "headers.tracestate"),
        ([("message-id", "other")], "headers.message-id"),
    ],
)
def test_identifying_headers_are_locked(letter: DeadLetter, ops_on_call: Person, headers: Any, path: str) -> None:
    new_headers = [header for header in DISPLAYED_HEADERS if header[0] not in dict(headers)] + headers
    with pytest.raises(Invalid) as raised:
        edits.edit(letter, body=build_body(email=HIDDEN, total=1), headers=new_headers, reason="Try", by=ops_on_call)
    assert [(problem.path, problem.message) for problem in raised.value.problems] == [(path, "is locked")]
    without = [header for header in DISPLAYED_HEADERS if header[0] != "traceparent"]
    with pytest.raises(Invalid, match=r"headers\.traceparent: is locked"):
        edits.edit(letter, body=build_body(email=HIDDEN, total=1), headers=without, reason="Try", by=ops_on_call)


def test_the_envelope_in_a_body_is_locked_too(letter: DeadLetter, ops_on_call: Person) -> None:
    other = json.dumps({**ENVELOPE, "id": "evt-2", "type": "other"}).encode()
    with pytest.raises(Invalid) as raised:
        edits.edit(letter, body=other, headers=DISPLAYED_HEADERS, reason="Try", by=ops_on_call)
    assert [problem.path for problem in raised.value.problems] == ["body.id", "body.type"]


def test_new_event_gets_a_new_id_in_body_and_headers(letter: DeadLetter, ops_on_call: Person) -> None:
    edit = edits.edit(
        letter,
        body=build_body(email=HIDDEN, total=1),
        headers=DISPLAYED_HEADERS,
        reason="Again",
        is_new_event=True,
        by=ops_on_call,
    )
    edited = payloads.decrypt_edit(edit)
    assert edit.wire_id.startswith("reg:")
    assert (json.loads(edited.body)["id"], dict(edited.headers)["ce_id"]) == (edit.wire_id, edit.wire_id)


def test_edit_requires_permission_a_change_and_an_open_letter(
    letter: DeadLetter, ops_on_call: Person, mia: Person
) -> None:
    with pytest.raises(NotAllowed):
        edits.edit(letter, body=build_body(total=2), headers=DISPLAYED_HEADERS, reason="Try", by=mia)
    with pytest.raises(Conflict, match="No changes"):
        edits.edit(
            letter,
            body=build_body(email="ann@example.com", total=1),
            headers=DISPLAYED_HEADERS,
            reason="Try",
            by=ops_on_call,
        )
    actions.archive(letter.source, [letter.pk], reason="Old", by=ops_on_call)
    with pytest.raises(Conflict, match="It is archived"):
        edits.edit(letter, body=build_body(total=2), headers=DISPLAYED_HEADERS, reason="Try", by=ops_on_call)
    letter.state = letter.State.RETURNED
    with pytest.raises(Conflict, match="It failed again"):
        edits.require_editable(letter)
    assert not PayloadEdit.objects.exists()


def test_edit_that_breaks_json_is_refused(letter: DeadLetter, ops_on_call: Person) -> None:
    with pytest.raises(Invalid, match="body: is not JSON"):
        edits.edit(letter, body=b"{", headers=DISPLAYED_HEADERS, reason="Try", by=ops_on_call)


def test_reveal_requires_permission_and_a_reason(letter: DeadLetter, ops_on_call: Person, mia: Person) -> None:
    displayed = contents.get_masked_content(letter, by=mia)
    assert (displayed.hidden, "example.com" in displayed.body) == (("body/data/email",), False)
    with pytest.raises(NotAllowed):
        contents.reveal(letter, "body/data/email", reason="Curious", by=mia)
    with pytest.raises(Invalid, match="reason: is missing"):
        contents.reveal(letter, "body/data/email", reason="", by=ops_on_call)
    with pytest.raises(Conflict, match="Nothing is hidden there"):
        contents.reveal(letter, "body", reason="All of it", by=ops_on_call)
    assert contents.reveal(letter, "body/data/email", reason="The customer asks", by=ops_on_call) == "ann@example.com"
    [event] = Event.objects.filter(kind="letter.revealed")
    assert read_details(event) == {"letter": letter.pk, "path": "body/data/email", "reason": "The customer asks"}
    assert event.actor == ops_on_call


def test_discarded_letter_shows_its_payload_as_removed(letter: DeadLetter, ops_on_call: Person) -> None:
    actions.discard(letter.source, [letter.pk], reason="A test", by=ops_on_call)
    assert contents.get_masked_content(letter, by=ops_on_call).form == "gone"
