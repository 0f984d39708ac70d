"""Messages that failed elsewhere are never sent, and messages that were presumed resolved can be reopened."""

import json
from typing import Any

import pytest
from django.urls import reverse

from registry.dead_letters import actions, bulk_actions, edits, sources
from registry.dead_letters.brokers import BrokerMessage
from registry.dead_letters.collection import refreshing
from registry.dead_letters.content import payloads
from registry.dead_letters.redrives import destination_plans, jobs, returns
from registry.dead_letters.redrives.selector import Selector
from registry.models import DeadLetter, DeadLetterSource, Person
from registry.support.errors import Conflict
from tests import letters
from tests.console.browsing import sign_in, text
from tests.registry.dead_letters.redrives import redriving
from tests.registry.dead_letters.redrives.redriving import StartRedrive, Stream


def collect(source: DeadLetterSource, *origins: str) -> list[DeadLetter]:
    messages = [
        BrokerMessage(f"{number}-0", json.dumps(origin).encode(), (("topic_poisoned", origin),) if origin else ())
        for number, origin in enumerate(origins)
    ]
    return letters.collect(source, *messages)


def list_bodies(stream: Stream) -> list[str]:
    return [json.loads(message["body"]) for message in stream.messages()]


@pytest.mark.long("dead_letters")
def test_the_plan_counts_other_origins_and_the_redrive_skips_them(
    source: DeadLetterSource, stream: Stream, start_redrive: StartRedrive, ops_on_call: Person
) -> None:
    collect(source, stream.name, "payments", "payments", "shipping", f"{stream.name}-retry-0", "")
    page = text(sign_in(ops_on_call).get(reverse("redrive-new", args=[source.pk])))
    for sentence in (
        "Redrive 2 of 6 messages",
        "4 have no destination",
        "2 messages failed in payments",
        "1 message doesn't say where",
    ):
        assert sentence in page
    job = start_redrive()
    assert "Each entry gets a new entry ID." in [difference["text"] for difference in job.plan["differences"]]
    redriving.drive(job)
    assert job.plan["other_origins"] == [{"origin": "payments", "letters": 2}, {"origin": "shipping", "letters": 1}]
    assert list_bodies(stream) == [stream.name, f"{stream.name}-retry-0", ""]
    assert redriving.list_states(source)[1:4] == ["open"] * 3
    assert (
        job.items.filter(state="skipped")[0].note == f"It failed in payments, but this source sends to {stream.name}."
    )


def test_override_reason_cannot_send_a_message_from_another_origin(
    source: DeadLetterSource, start_redrive: StartRedrive
) -> None:
    collect(source, "payments")
    with pytest.raises(Conflict, match="None of these messages is known to have failed in"):
        start_redrive(override_reason="I am sure")


@pytest.mark.slow
@pytest.mark.parametrize("is_edited", [False, True])
def test_the_origin_is_checked_again_right_before_sending(
    source: DeadLetterSource,
    stream: Stream,
    start_redrive: StartRedrive,
    ops_on_call: Person,
    zoe: Person,
    is_edited: bool,
) -> None:
    """An earlier version queued such messages, without looking at their origin."""
    foreign = letters.create_letter(source, body=b'"payment"', headers=[("topic_poisoned", "payments")])
    letters.create_letter(source, body=b'"order"')
    if is_edited:
        edits.edit(foreign, body='"edited"', headers=[("topic_poisoned", "payments")], reason="Fixed", by=ops_on_call)
    job = jobs.resume(jobs.pause(start_redrive(), by=ops_on_call), by=ops_on_call)
    if redriving.drive(job).state == "awaiting_approval":
        redriving.drive(jobs.approve(job, by=zoe))
    assert (list_bodies(stream), redriving.list_states(source)) == (["order"], ["open", "presumed_resolved"])


def test_the_origin_is_read_from_an_entry_without_a_body_field(source: DeadLetterSource) -> None:
    DeadLetterSource.objects.update(place_kind="*")
    [letter] = letters.collect(source, BrokerMessage("1-0", b'{"order": "1", "topic_poisoned": "payments"}'))
    assert letter.origin_conflict == "payments"


@pytest.mark.long("dead_letters")
def test_the_owner_can_accept_another_origin_for_stored_messages(
    source: DeadLetterSource, stream: Stream, start_redrive: StartRedrive, paul: Person
) -> None:
    collect(source, "slow-lane", "payments")
    settings: dict[str, Any] = {"masked": [], "searchable": [], "retention_days": 30, "max_redrives": 3}
    sources.change(
        source, **settings, unknown_policy="", returns_within_seconds=60, origin_aliases=["slow-lane"], by=paul
    )
    redriving.drive(start_redrive())
    assert list_bodies(stream) == ["slow-lane"]


@pytest.mark.slow
def test_messages_of_an_earlier_version_are_checked_before_they_are_planned(
    source: DeadLetterSource, stream: Stream, ops_on_call: Person, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(refreshing, "BATCH", 1)
    collect(source, stream.name, *["payments"] * 6)
    DeadLetter.objects.update(is_stale=True, origin_conflict=None)
    first_plan = destination_plans.plan_destination(source, Selector(), by=ops_on_call)
    assert first_plan.refusals == ("2 of these messages are still being checked. Try again in a minute.",)
    assert refreshing.refresh_all() == 2
    second_plan = destination_plans.plan_destination(source, Selector(), by=ops_on_call)
    assert (second_plan.refusals, second_plan.sending, second_plan.from_elsewhere) == ((), 1, 6)


@pytest.mark.parametrize(
    ("kind", "header", "difference"),
    [
        ("kafka", ("retry-count", b"5"), "The header retry-count is removed."),
        ("kafka", ("tenant", b"nl"), "The original partition is unknown"),
        ("nats", ("tenant", "nl "), "The header tenant loses the white space"),
        ("nats", ("tenant", b"\xff"), "The header tenant is not UTF-8"),
        ("nats", ("Nats-Msg-Id", "x" * 501), "The header Nats-Msg-Id is changed"),
        ("rabbitmq", ("amqp:types", {"deep": "inexact"}), "The header deep loses repeated names"),
        ("rabbitmq", ("amqp:unread", "at"), "The client can't read at"),
        ("redis-streams", ("body", b"twice"), "The header body has the name of the body's field"),
    ],
)
def test_plan_lists_parts_that_cannot_be_preserved(
    source: DeadLetterSource, ops_on_call: Person, kind: str, header: Any, difference: str
) -> None:
    broker = letters.create_broker(source.broker.environment, kind=kind)
    other = letters.create_source(letters.get_integration(source), broker, by=ops_on_call, topic=source.topic)
    letters.collect(other, BrokerMessage("1", b"{}", (header,), b"key"))
    differences = destination_plans.plan_destination(other, Selector(), by=ops_on_call).differences
    assert [entry.letters for entry in differences if entry.text.startswith(difference)] == [1]


@pytest.fixture
def presumed(source: DeadLetterSource, start_redrive: StartRedrive) -> DeadLetter:
    collect(source, "")
    redriving.drive(start_redrive())
    return source.letters.get(state="presumed_resolved")


@pytest.mark.long("dead_letters")
def test_a_presumably_resolved_message_is_reopened_and_sent_again(
    presumed: DeadLetter, stream: Stream, start_redrive: StartRedrive, ops_on_call: Person
) -> None:
    client, url = sign_in(ops_on_call), reverse("letter", args=[presumed.pk])
    assert 'value="reopen"' in client.get(url).text
    assert "Reopened" in text(client.post(url, {"act": "reopen", "why": "Its consumer was down"}, follow=True))
    assert redriving.drive(start_redrive()).state == "finished"
    assert [message["x-registry-no"] for message in stream.messages()] == ["1", "2"]


@pytest.mark.long("dead_letters")
def test_a_late_report_resolves_a_reopened_message(presumed: DeadLetter, ops_on_call: Person) -> None:
    source = presumed.source
    actions.reopen(source, [presumed.pk], reason="Its consumer was down", by=ops_on_call)
    assert returns.resolve(letters.get_integration(source), [presumed.redrive_attempts.get().pk]) == 1
    assert redriving.list_states(source) == ["resolved"]


@pytest.mark.long("dead_letters")
def test_a_message_without_content_is_not_reopened(presumed: DeadLetter, ops_on_call: Person) -> None:
    source = presumed.source
    payloads.delete([presumed.pk])
    assert bulk_actions.build_preview(source, source.letters.all(), "reopen", by=ops_on_call).count == 0
    with pytest.raises(Conflict, match="The content was deleted"):
        actions.reopen(source, [presumed.pk], reason="Its consumer was down", by=ops_on_call)
