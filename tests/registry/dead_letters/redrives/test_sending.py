"""Redriven messages are sent in waves, within the rate limit, in order, and only as the current design permits."""

import re
from datetime import timedelta
from typing import Any

import pytest
from django.utils import timezone

from registry.dead_letters import actions, connections, edits
from registry.dead_letters.brokers import ELSEWHERE
from registry.dead_letters.redrives import claiming, gathering, jobs, leases, recovery, sending
from registry.dead_letters.redrives.selector import Selector
from registry.errors import Conflict, Invalid, NotAllowed
from registry.models import (
    DeadLetterSource,
    Event,
    InstanceReport,
    Integration,
    Payload,
    Person,
    RedriveAttempt,
    RedriveItem,
    RedriveJob,
)
from tests import landscape
from tests import letters as made
from tests.registry.dead_letters.redrives.redriving import (
    Begin,
    Killed,
    Stream,
    dies,
    driven,
    freed,
    reported,
    states,
    without_guards,
)


def test_a_letter_goes_back_as_it_was(source: DeadLetterSource, stream: Stream, begun: Begin) -> None:
    letter = made.letter(source, body=b'{"order": 7}', headers=[["traceparent", "00-1"], ["x-death", [{"count": 3}]]])
    job = begun(letter)
    assert sending.advance(job.pk) == 1
    attempt = RedriveAttempt.objects.get()
    assert stream.messages() == [
        {
            "body": '{"order": 7}',
            "traceparent": "00-1",
            "x-registry-attempt": str(attempt.pk),
            "x-registry-root": str(letter.pk),
            "x-registry-no": "1",
            "message-id": letter.wire_id,
        }
    ]
    assert (attempt.state, attempt.number, attempt.wire_id) == ("confirmed", 1, letter.wire_id)
    letter.refresh_from_db()
    job.refresh_from_db()
    assert (letter.state, job.state, job.lease_until) == ("published", "finished", None)
    assert [each.became for each in letter.moves.all()] == ["open", "queued", "publishing", "published"]


def test_what_is_only_word_of_a_message_is_not_sent_unless_somebody_wrote_the_message(
    source: DeadLetterSource, stream: Stream, begun: Begin, oncall: Person, zoe: Person
) -> None:
    word, written = (made.letter(source, body=b"", headers=[[ELSEWHERE, "Kafka did not copy it."]]) for _ in range(2))
    edits.edit(written, body='{"order": 7}', headers=[(ELSEWHERE, "Kafka did not copy it.")], reason="Found", by=oncall)
    job = driven(begun(word, written))
    driven(jobs.approve(job, by=zoe))
    assert [each["body"] for each in stream.messages()] == ['{"order": 7}']
    item = RedriveItem.objects.get(letter=word)
    assert (item.state, item.note) == ("skipped", "The message itself was not collected. Kafka did not copy it.")
    word.refresh_from_db()
    assert word.state == "open"


def test_many_go_in_waves(source: DeadLetterSource, stream: Stream, begun: Begin) -> None:
    DeadLetterSource.objects.update(returns_within_seconds=1)
    letters = [made.letter(source) for _ in range(20)]
    job = begun(rate_per_minute=600)
    counts = []
    while RedriveJob.objects.needing_worker().exists():
        sending.advance(job.pk)
        counts.append(len(stream.ids()))
        recovery.presume_resolved(at=timezone.now() + timedelta(seconds=2))
    assert sorted(set(counts)) == [1, 11, 20]
    assert stream.ids() == [each.wire_id for each in letters]


def test_what_waits_is_open_again_when_a_redrive_is_cancelled(
    source: DeadLetterSource, stream: Stream, begun: Begin, oncall: Person
) -> None:
    for _ in range(3):
        made.letter(source)
    job = begun()
    assert sending.advance(job.pk) == 1
    jobs.pause(job, reason="Something looks odd", by=oncall)
    assert sending.advance(job.pk) == 0
    jobs.cancel(job, reason="It was odd", by=oncall)
    assert states(source) == ["published", "open", "open"]
    told = jobs.get_progress(job)
    assert (told.total, told.sent, told.cancelled, told.waiting, told.percent) == (3, 1, 2, 0, 100)
    last = source.letters.get(state="published").moved_at
    assert jobs.get_return_deadline(job) == last + timedelta(seconds=source.returns_within_seconds)
    assert driven(begun()).state == "finished"
    # Messages of another redrive don't count.
    told = jobs.get_progress(job)
    assert (told.resolved, told.presumed_resolved, jobs.get_return_deadline(job)) == (0, 1, None)


def test_a_redrive_that_needs_two_waits_for_the_second(
    source: DeadLetterSource, stream: Stream, begun: Begin, oncall: Person, zoe: Person
) -> None:
    Integration.objects.update(criticality="critical")
    made.letter(source)
    source.integration.refresh_from_db()
    job = begun()
    assert sending.advance(job.pk) == 0
    job.refresh_from_db()
    assert (job.state, job.second_because) == ("awaiting_approval", "Orders to payments is critical")
    with pytest.raises(NotAllowed, match="Someone else"):
        jobs.approve(job, by=oncall)
    jobs.approve(job, by=zoe)
    assert sending.advance(job.pk) == 1
    kinds = Event.objects.filter(kind__startswith="redrive.").order_by("id").values_list("kind", flat=True)
    assert list(kinds) == ["redrive.requested", "redrive.approved", "redrive.finished"]


def test_nothing_is_sent_while_the_consumers_breaker_is_open(
    source: DeadLetterSource, stream: Stream, begun: Begin
) -> None:
    made.letter(source)
    job = begun()
    report = reported(source, "open")
    assert sending.advance(job.pk) == 0
    job.refresh_from_db()
    said = "Waiting for the circuit breaker. The breaker of payments-api is open in 1 of 1 instance."
    assert (job.state, job.trouble, stream.ids()) == ("canary", said, [])
    InstanceReport.objects.filter(pk=report.pk).update(breakers={"payments-api": {"state": "half_open", "since": ""}})
    assert driven(job).state == "finished"


def test_the_oldest_letter_of_a_key_goes_first_and_one_that_is_uncertain_holds_the_rest(
    source: DeadLetterSource, stream: Stream, begun: Begin, oncall: Person
) -> None:
    now = timezone.now()
    late, early, other = (
        made.letter(source, key=key, died_at=now - timedelta(minutes=age))
        for key, age in ((b"order-1", 1), (b"order-1", 3), (b"order-2", 2))
    )
    job = begun()
    sending.advance(job.pk)
    assert stream.ids() == [early.wire_id]
    RedriveJob.objects.update(next_send_at=None)
    DeadLetterSource.objects.update(unknown_policy="hold")
    item = RedriveItem.objects.get(letter=early)
    without_guards(
        f"UPDATE registry_deadletter SET state = 'uncertain', version = version + 1 WHERE id = {early.pk};"
        f"UPDATE registry_redriveitem SET state = 'uncertain' WHERE id = {item.pk}"
    )
    RedriveJob.objects.update(wave=2, state="running")
    job = driven(job)
    assert stream.ids() == [early.wire_id, other.wire_id]
    assert job.trouble == "Needs a decision: it is unknown whether 1 message was delivered."
    actions.settle_uncertain(early, arrived=False, reason="Not in the topic", by=oncall)
    item.refresh_from_db()
    assert (states(source), item.state) == (["queued", "queued", "presumed_resolved"], "waiting")
    assert driven(job).state == "finished"
    assert stream.ids() == [early.wire_id, other.wire_id, early.wire_id, late.wire_id]


def test_what_can_no_longer_be_gathered_waits_for_a_person_and_holds_up_nobody(
    source: DeadLetterSource, begun: Begin
) -> None:
    """The search text was valid when the redrive was created, but is too short for the current rules."""
    letter = made.letter(source)
    other, job = begun(made.letter(source)), begun(letter)
    RedriveJob.objects.filter(pk=job.pk).update(selector={"q": "ev"})
    assert sending.drive() == 1
    job.refresh_from_db()
    other.refresh_from_db()
    said = "Its messages can't be collected. q: is shorter than 3 characters. Enter more characters."
    assert (job.state, job.paused_because, other.state) == ("paused", said, "finished")


def test_no_broker_is_called_for_letters_that_wait_for_a_person(
    source: DeadLetterSource, begun: Begin, monkeypatch: pytest.MonkeyPatch
) -> None:
    DeadLetterSource.objects.update(unknown_policy="hold")
    made.letter(source)
    job = begun()
    with monkeypatch.context() as patch:
        patch.setattr(sending, "_send_all", dies)
        with pytest.raises(Killed):
            sending.advance(job.pk)
    monkeypatch.setattr(connections, "open", dies)
    assert sending.advance(freed(job).pk) == 0
    job.refresh_from_db()
    assert job.trouble == "Needs a decision: it is unknown whether 1 message was delivered."
    DeadLetterSource.objects.update(unknown_policy="resend")
    with pytest.raises(Killed):
        sending.advance(job.pk)


def test_one_that_did_not_arrive_is_open_where_its_redrive_has_ended(
    source: DeadLetterSource, stream: Stream, begun: Begin, oncall: Person, monkeypatch: pytest.MonkeyPatch
) -> None:
    DeadLetterSource.objects.update(unknown_policy="hold")
    early, late = (made.letter(source, key=b"order-1") for _ in range(2))
    job = begun(early)
    with monkeypatch.context() as patch:
        patch.setattr(sending, "_send_all", dies)
        with pytest.raises(Killed):
            sending.advance(job.pk)
    jobs.cancel(freed(job), reason="Enough", by=oncall)
    actions.settle_uncertain(early, arrived=False, reason="Not in the topic", by=oncall)
    assert states(source) == ["open", "open"]
    behind = driven(begun(late))
    assert (behind.state, stream.ids(), states(source)) == ("finished", [], ["open", "open"])
    item = RedriveItem.objects.get(letter=late)
    assert (item.state, item.note) == (
        "skipped",
        f"Message {early.pk} of the same key is older, was refused, and is open.",
    )
    actions.archive(source, [early.pk], reason="Not needed any more", by=oncall)
    assert driven(begun(late)).state == "finished"
    assert stream.ids() == [late.wire_id]


def gathered(job: RedriveJob) -> RedriveJob:
    """Let the redrive select its messages, without sending any."""
    lease = leases.take(job.pk)
    assert lease
    gathering.gather(lease, until=float("inf"))
    RedriveJob.objects.filter(pk=job.pk).update(lease_until=None)
    return job


def test_a_letter_that_was_refused_is_not_overtaken_by_its_key(
    source: DeadLetterSource, stream: Stream, begun: Begin
) -> None:
    """This applies to messages of the same redrive, of another one, and with the same time of failure."""
    now = timezone.now()
    bad, behind, other, elsewhere = (
        made.letter(source, key=key, headers=headers, died_at=now)
        for key, headers in ((b"order-1", [["body", "unfit"]]), (b"order-1", ()), (b"order-2", ()), (b"order-1", ()))
    )
    first, second = gathered(begun(bad, behind, other)), begun(elsewhere)
    sending.advance(second.pk)
    second.refresh_from_db()
    assert (second.trouble, stream.ids()) == ("Waiting for older messages with the same keys.", [])
    assert (driven(first).state, driven(second).state) == ("finished", "finished")
    assert (stream.ids(), states(source)) == ([other.wire_id], ["open", "open", "presumed_resolved", "open"])
    notes = RedriveItem.objects.order_by("letter").values_list("letter", "state")
    assert list(notes) == [
        *((bad.pk, "refused"), (behind.pk, "skipped"), (other.pk, "sent"), (elsewhere.pk, "skipped")),
    ]


def test_an_earlier_redrive_waits_for_an_older_letter_of_a_later_one(
    source: DeadLetterSource, stream: Stream, begun: Begin, django_assert_num_queries: Any
) -> None:
    old, young = (made.letter(source, key=b"order-1") for _ in range(2))
    first, second = gathered(begun(young)), gathered(begun(old))
    with django_assert_num_queries(1):
        # Between two queries, the older message could change its state and be missed by both.
        found = claiming._load_blockers(first, {"order-1"})
    assert list(found.waiting.values()) == [(old.died_at, old.pk)]
    assert driven(first).trouble == "Waiting for older messages with the same keys."
    assert driven(second).state == driven(first).state == "finished"
    assert stream.ids() == [old.wire_id, young.wire_id]


def test_what_the_design_says_not_to_retry_is_left_out(source: DeadLetterSource, stream: Stream, begun: Begin) -> None:
    bad = made.letter(source, message="HTTP 400 Bad Request")
    good = made.letter(source, message="HTTP 503 Service Unavailable")
    job = driven(begun())
    assert stream.ids() == [good.wire_id]
    item = RedriveItem.objects.get(letter=bad)
    assert (item.state, item.note) == ("skipped", "payments-api: 400 VALIDATION_ERROR, fix the request")
    assert (job.total, job.state, states(source)) == (1, "finished", ["open", "presumed_resolved"])
    driven(begun(bad, override_reason="The provider had it wrong"))
    assert stream.ids() == [good.wire_id, bad.wire_id]


def test_what_is_sent_is_the_newest_edit_and_two_people_agree_to_it(
    source: DeadLetterSource, stream: Stream, begun: Begin, oncall: Person, zoe: Person
) -> None:
    letter = made.letter(source, headers=[["tenant", "blue"]])
    seen = edits.ORIGINAL
    for tenant in ("green", "red"):
        given = [("tenant", tenant)]
        seen = edits.edit(letter, body=None, headers=given, reason="Wrong tenant", seen=seen, by=oncall).pk
    job = driven(begun(letter))
    assert (job.state, job.second_because) == ("awaiting_approval", "it contains an edited message")
    jobs.approve(job, by=zoe)
    driven(job)
    [message] = stream.messages()
    assert (message["tenant"], message["message-id"]) == ("red", letter.wire_id)


def test_a_payload_that_is_gone_is_left_out(source: DeadLetterSource, stream: Stream, begun: Begin) -> None:
    gone, there = made.letter(source), made.letter(source)
    job = begun()
    Payload.objects.filter(letter=gone).delete()
    assert driven(job).state == "finished"
    assert (stream.ids(), states(source)) == ([there.wire_id], ["open", "presumed_resolved"])


def test_the_rate_is_kept(source: DeadLetterSource, stream: Stream, begun: Begin) -> None:
    for _ in range(5):
        made.letter(source)
    job = begun(rate_per_minute=2)
    assert sending.advance(job.pk, seconds=10) == 1
    RedriveJob.objects.update(wave=2, state="running")
    assert sending.advance(job.pk, seconds=0.5) == 0, "half a minute is not over"
    RedriveJob.objects.update(next_send_at=timezone.now() - timedelta(minutes=9), rate_per_minute=60)
    assert sending.advance(job.pk, seconds=3) == 4, "what it is behind, it may send, five seconds of it"


def test_a_topic_the_design_no_longer_names_is_not_sent_to(
    source: DeadLetterSource, stream: Stream, begun: Begin, oncall: Person
) -> None:
    made.letter(source)
    job = begun()
    DeadLetterSource.objects.update(topic="somewhere.else")
    job = driven(job)
    said = "The design in force in Production no longer names somewhere.else."
    assert (job.state, job.paused_because, stream.ids()) == ("paused", said, [])
    with pytest.raises(Conflict, match="no longer names"):
        jobs.resume(job, by=oncall)


def test_the_same_key_is_the_same_redrive(source: DeadLetterSource, oncall: Person) -> None:
    first, second = made.letter(source), made.letter(source)
    given: dict[str, Any] = {"reason": "Again", "idempotency_key": "once", "by": oncall}
    job = jobs.create_draft(source, {"letters": [first.pk]}, **given)
    assert jobs.create_draft(source, Selector(letters=(first.pk,)), **given) == job
    with pytest.raises(Conflict, match="used for another redrive"):
        jobs.create_draft(source, {"letters": [second.pk]}, **given)
    assert RedriveJob.objects.count() == 1


def test_a_redrive_is_refused_with_what_is_wrong(source: DeadLetterSource, oncall: Person, mallory: Person) -> None:
    letter = made.letter(source)
    given: dict[str, Any] = {"reason": "Again", "idempotency_key": "once"}
    with pytest.raises(NotAllowed):
        jobs.create_draft(source, {"letters": [letter.pk]}, **given, by=mallory)
    with pytest.raises(Invalid) as refused:
        jobs.create_draft(source, {}, reason="", idempotency_key="", rate_per_minute=601, stop_percent=0, by=oncall)
    assert [each.path for each in refused.value.problems] == [
        *("reason", "idempotency_key", "stop_percent", "rate_per_minute")
    ]
    for selector in ({"letters": ["1"]}, {"group": "x"}, {"since": "yesterday"}, {"sql": "1"}):
        with pytest.raises(Invalid):
            jobs.create_draft(source, selector, **given, by=oncall)
    actions.archive(source, [letter.pk], reason="Old", by=oncall)
    with pytest.raises(Conflict, match=re.escape("None of these messages is open.")):
        jobs.create_draft(source, {"letters": [letter.pk]}, **given, by=oncall)


def test_only_who_drafted_it_begins_it(source: DeadLetterSource, oncall: Person, cora: Person) -> None:
    cora.groups.add(landscape.group_of("on-call"))
    letter = made.letter(source)
    job = jobs.create_draft(source, {"letters": [letter.pk]}, reason="Again", idempotency_key="once", by=oncall)
    with pytest.raises(NotAllowed, match="Only the person who drafted"):
        jobs.start(job, by=cora)
    jobs.start(job, by=oncall)
    with pytest.raises(Conflict, match="is collecting messages now"):
        jobs.start(job, by=oncall)


def test_one_bell_moves_every_redrive(source: DeadLetterSource, stream: Stream, begun: Begin) -> None:
    letters_ = [made.letter(source) for _ in range(2)]
    for each in letters_:
        begun(each)
    assert sending.drive() == 2
    assert sorted(stream.ids()) == sorted(each.wire_id for each in letters_)
    assert sending.drive() == 0


def test_what_does_not_come_back_is_presumed_done(source: DeadLetterSource, begun: Begin) -> None:
    letter = made.letter(source)
    sending.advance(begun(letter).pk)
    assert recovery.presume_resolved() == 0
    assert recovery.presume_resolved(at=timezone.now() + timedelta(seconds=source.returns_within_seconds + 1)) == 1
    assert states(source) == ["presumed_resolved"]
