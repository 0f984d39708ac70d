"""Redriven messages are sent in waves, within the rate limit, in order, and only as the current design permits."""

import re
from datetime import timedelta
from typing import Any

import pytest
from django.utils import timezone

from registry.dead_letters import actions, edits
from registry.dead_letters.brokers import ELSEWHERE
from registry.dead_letters.connecting import connections
from registry.dead_letters.redrives import claiming, gathering, jobs, leases, results, sending
from registry.dead_letters.redrives.selector import Selector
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
from registry.support.errors import Conflict, Invalid, NotAllowed
from tests import background, sample_data
from tests import letters as factories
from tests.queries import QueryLimit
from tests.registry.dead_letters.redrives.redriving import (
    StartRedrive,
    Stream,
    WorkerKilled,
    create_breaker_report,
    drive,
    execute_without_triggers,
    kill_worker,
    list_states,
    mark_read,
    release_lease,
)


@pytest.mark.long("dead_letters")
def test_letter_is_resent_with_its_body_and_tracking_headers(
    source: DeadLetterSource, stream: Stream, start_redrive: StartRedrive
) -> None:
    letter = factories.create_letter(
        source, body=b'{"order": 7}', headers=[["traceparent", "00-1"], ["x-death", [{"count": 3}]]]
    )
    job = start_redrive(letter)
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
    assert [move.became for move in letter.moves.all()] == ["open", "queued", "publishing", "published"]


@pytest.mark.long("dead_letters")
def test_letter_without_its_original_body_is_sent_only_if_edited(
    source: DeadLetterSource, stream: Stream, start_redrive: StartRedrive, ops_on_call: Person, zoe: Person
) -> None:
    placeholder, edited = (
        factories.create_letter(source, body=b"", headers=[[ELSEWHERE, "Kafka did not copy it."]]) for _ in range(2)
    )
    edits.edit(
        edited, body='{"order": 7}', headers=[(ELSEWHERE, "Kafka did not copy it.")], reason="Found", by=ops_on_call
    )
    job = drive(start_redrive(placeholder, edited))
    drive(jobs.approve(job, by=zoe))
    assert [message["body"] for message in stream.messages()] == ['{"order": 7}']
    item = RedriveItem.objects.get(letter=placeholder)
    assert (item.state, item.note) == ("skipped", "The message itself was not collected. Kafka did not copy it.")
    placeholder.refresh_from_db()
    assert placeholder.state == "open"


@pytest.mark.long("dead_letters")
def test_letters_are_sent_in_waves(source: DeadLetterSource, stream: Stream, start_redrive: StartRedrive) -> None:
    DeadLetterSource.objects.update(returns_within_seconds=1)
    letters = [factories.create_letter(source) for _ in range(20)]
    job = start_redrive(rate_per_minute=600)
    counts = []
    while RedriveJob.objects.needing_worker().exists():
        sending.advance(job.pk)
        counts.append(len(stream.read_ids()))
        mark_read()
        results.decide_results(at=timezone.now() + timedelta(seconds=2))
    assert sorted(set(counts)) == [1, 11, 20]
    assert stream.read_ids() == [letter.wire_id for letter in letters]


@pytest.mark.long("dead_letters")
def test_cancelling_a_redrive_reopens_waiting_letters(
    source: DeadLetterSource, stream: Stream, start_redrive: StartRedrive, ops_on_call: Person
) -> None:
    for _ in range(3):
        factories.create_letter(source)
    job = start_redrive()
    assert sending.advance(job.pk) == 1
    jobs.pause(job, reason="Something looks odd", by=ops_on_call)
    assert sending.advance(job.pk) == 0
    jobs.cancel(job, reason="It was odd", by=ops_on_call)
    assert list_states(source) == ["published", "open", "open"]
    progress = jobs.get_progress(job)
    assert (progress.total, progress.sent, progress.cancelled, progress.waiting) == (3, 1, 2, 0)
    last = source.letters.get(state="published").moved_at
    mark_read()
    assert jobs.load_outlook(job).ends_at == last + timedelta(seconds=source.returns_within_seconds)
    assert drive(start_redrive()).state == "finished"
    # Messages of another redrive don't count.
    progress = jobs.get_progress(job)
    assert (progress.resolved, progress.presumed_resolved, jobs.load_outlook(job).ends_at) == (0, 1, None)


@pytest.mark.slow
def test_critical_redrive_waits_for_a_second_approver(
    source: DeadLetterSource, stream: Stream, start_redrive: StartRedrive, ops_on_call: Person, zoe: Person
) -> None:
    Integration.objects.update(criticality="critical")
    factories.create_letter(source)
    factories.get_integration(source).refresh_from_db()
    job = start_redrive()
    assert sending.advance(job.pk) == 0
    job.refresh_from_db()
    assert (job.state, job.second_because) == ("awaiting_approval", "Orders to payments is critical")
    with pytest.raises(NotAllowed, match="Someone else"):
        jobs.approve(job, by=ops_on_call)
    jobs.approve(job, by=zoe)
    assert sending.advance(job.pk) == 1
    kinds = Event.objects.filter(kind__startswith="redrive.").order_by("id").values_list("kind", flat=True)
    assert list(kinds) == ["redrive.requested", "redrive.approved", "redrive.finished"]


@pytest.mark.long("dead_letters")
def test_nothing_is_sent_while_the_consumers_breaker_is_open(
    source: DeadLetterSource, stream: Stream, start_redrive: StartRedrive
) -> None:
    factories.create_letter(source)
    job = start_redrive()
    report = create_breaker_report(source, "open")
    assert sending.advance(job.pk) == 0
    job.refresh_from_db()
    reason = "Waiting for the circuit breaker. The breaker of payments-api is open in 1 of 1 instance."
    assert (job.state, job.trouble, stream.read_ids()) == ("canary", reason, [])
    InstanceReport.objects.filter(pk=report.pk).update(breakers={"payments-api": {"state": "half_open", "since": ""}})
    assert drive(job).state == "finished"


@pytest.mark.long("dead_letters")
def test_key_is_sent_oldest_first_and_blocked_by_uncertain_letters(
    source: DeadLetterSource, stream: Stream, start_redrive: StartRedrive, ops_on_call: Person
) -> None:
    now = timezone.now()
    late, early, other = (
        factories.create_letter(source, key=key, died_at=now - timedelta(minutes=age))
        for key, age in ((b"order-1", 1), (b"order-1", 3), (b"order-2", 2))
    )
    job = start_redrive()
    sending.advance(job.pk)
    assert stream.read_ids() == [early.wire_id]
    RedriveJob.objects.update(next_send_at=None)
    DeadLetterSource.objects.update(unknown_policy="hold")
    item = RedriveItem.objects.get(letter=early)
    execute_without_triggers(
        f"UPDATE registry_deadletter SET state = 'uncertain', version = version + 1 WHERE id = {early.pk};"
        f"UPDATE registry_redriveitem SET state = 'uncertain' WHERE id = {item.pk}"
    )
    RedriveJob.objects.update(wave=2, state="running")
    job = drive(job)
    assert stream.read_ids() == [early.wire_id, other.wire_id]
    assert job.trouble == "Needs a decision: it is unknown whether 1 message was delivered."
    actions.settle_uncertain(early, arrived=False, reason="Not in the topic", by=ops_on_call)
    item.refresh_from_db()
    assert (list_states(source), item.state) == (["queued", "queued", "presumed_resolved"], "waiting")
    assert drive(job).state == "finished"
    assert stream.read_ids() == [early.wire_id, other.wire_id, early.wire_id, late.wire_id]


@pytest.mark.long("dead_letters")
def test_invalid_selector_pauses_only_its_own_redrive(source: DeadLetterSource, start_redrive: StartRedrive) -> None:
    """The search text was valid when the redrive was created, but is too short for the current rules."""
    letter = factories.create_letter(source)
    other, job = start_redrive(factories.create_letter(source)), start_redrive(letter)
    RedriveJob.objects.filter(pk=job.pk).update(selector={"q": "ev"})
    assert background.drive_redrives() == 1
    job.refresh_from_db()
    other.refresh_from_db()
    reason = "Its messages can't be collected. q: is shorter than 3 characters. Enter more characters."
    assert (job.state, job.paused_because, other.state) == ("paused", reason, "finished")


def test_no_broker_is_called_for_letters_that_wait_for_a_person(
    source: DeadLetterSource, start_redrive: StartRedrive, monkeypatch: pytest.MonkeyPatch
) -> None:
    DeadLetterSource.objects.update(unknown_policy="hold")
    factories.create_letter(source)
    job = start_redrive()
    with monkeypatch.context() as patch:
        patch.setattr(sending, "_send_all", kill_worker)
        with pytest.raises(WorkerKilled):
            sending.advance(job.pk)
    monkeypatch.setattr(connections, "open", kill_worker)
    assert sending.advance(release_lease(job).pk) == 0
    job.refresh_from_db()
    assert job.trouble == "Needs a decision: it is unknown whether 1 message was delivered."
    DeadLetterSource.objects.update(unknown_policy="resend")
    with pytest.raises(WorkerKilled):
        sending.advance(job.pk)


@pytest.mark.long("dead_letters")
def test_undelivered_letter_of_an_ended_redrive_is_reopened(
    source: DeadLetterSource,
    stream: Stream,
    start_redrive: StartRedrive,
    ops_on_call: Person,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    DeadLetterSource.objects.update(unknown_policy="hold")
    early, late = (factories.create_letter(source, key=b"order-1") for _ in range(2))
    job = start_redrive(early)
    with monkeypatch.context() as patch:
        patch.setattr(sending, "_send_all", kill_worker)
        with pytest.raises(WorkerKilled):
            sending.advance(job.pk)
    jobs.cancel(release_lease(job), reason="Enough", by=ops_on_call)
    actions.settle_uncertain(early, arrived=False, reason="Not in the topic", by=ops_on_call)
    assert list_states(source) == ["open", "open"]
    behind = drive(start_redrive(late))
    assert (behind.state, stream.read_ids(), list_states(source)) == ("finished", [], ["open", "open"])
    item = RedriveItem.objects.get(letter=late)
    assert (item.state, item.note) == (
        "skipped",
        f"Message {early.pk} of the same key is older, was refused, and is open.",
    )
    actions.archive(source, [early.pk], reason="Not needed any more", by=ops_on_call)
    assert drive(start_redrive(late)).state == "finished"
    assert stream.read_ids() == [late.wire_id]


def select_messages(job: RedriveJob) -> RedriveJob:
    """Let the redrive select its messages, without sending any."""
    lease = leases.take(job.pk)
    assert lease
    gathering.gather(lease, until=float("inf"))
    RedriveJob.objects.filter(pk=job.pk).update(lease_until=None)
    return job


@pytest.mark.long("dead_letters")
def test_refused_letter_is_not_overtaken_by_the_same_key(
    source: DeadLetterSource, stream: Stream, start_redrive: StartRedrive
) -> None:
    """This applies to messages of the same redrive, of another one, and with the same time of failure."""
    now = timezone.now()
    bad, behind, other, elsewhere = (
        factories.create_letter(source, key=key, headers=headers, died_at=now)
        for key, headers in ((b"order-1", [["body", "unfit"]]), (b"order-1", ()), (b"order-2", ()), (b"order-1", ()))
    )
    first, second = select_messages(start_redrive(bad, behind, other)), start_redrive(elsewhere)
    sending.advance(second.pk)
    second.refresh_from_db()
    assert (second.trouble, stream.read_ids()) == ("Waiting for older messages with the same keys.", [])
    assert (drive(first).state, drive(second).state) == ("finished", "finished")
    assert (stream.read_ids(), list_states(source)) == ([other.wire_id], ["open", "open", "presumed_resolved", "open"])
    notes = RedriveItem.objects.order_by("letter").values_list("letter", "state")
    assert list(notes) == [
        *((bad.pk, "refused"), (behind.pk, "skipped"), (other.pk, "sent"), (elsewhere.pk, "skipped")),
    ]


@pytest.mark.long("dead_letters")
def test_redrive_waits_for_an_older_letter_in_another_redrive(
    source: DeadLetterSource, stream: Stream, start_redrive: StartRedrive
) -> None:
    old, young = (factories.create_letter(source, key=b"order-1") for _ in range(2))
    first, second = select_messages(start_redrive(young)), select_messages(start_redrive(old))
    with QueryLimit(1):
        # Between two queries, the older message could change its state and be missed by both.
        others = claiming._load_blockers(first, {"order-1"})
    assert list(others.waiting.values()) == [(old.died_at, old.pk)]
    assert drive(first).trouble == "Waiting for older messages with the same keys."
    assert drive(second).state == drive(first).state == "finished"
    assert stream.read_ids() == [old.wire_id, young.wire_id]


@pytest.mark.long("dead_letters")
def test_do_not_retry_letters_are_skipped_unless_overridden(
    source: DeadLetterSource, stream: Stream, start_redrive: StartRedrive
) -> None:
    bad = factories.create_letter(source, message="HTTP 400 Bad Request")
    good = factories.create_letter(source, message="HTTP 503 Service Unavailable")
    job = drive(start_redrive())
    assert stream.read_ids() == [good.wire_id]
    item = RedriveItem.objects.get(letter=bad)
    assert (item.state, item.note) == ("skipped", "payments-api: 400 VALIDATION_ERROR, fix the request")
    assert (job.total, job.state, list_states(source)) == (1, "finished", ["open", "presumed_resolved"])
    drive(start_redrive(bad, override_reason="The provider had it wrong"))
    assert stream.read_ids() == [good.wire_id, bad.wire_id]


@pytest.mark.long("dead_letters")
def test_newest_edit_is_sent_after_second_approval(
    source: DeadLetterSource, stream: Stream, start_redrive: StartRedrive, ops_on_call: Person, zoe: Person
) -> None:
    letter = factories.create_letter(source, headers=[["tenant", "blue"]])
    seen = edits.ORIGINAL
    for tenant in ("green", "red"):
        headers = [("tenant", tenant)]
        seen = edits.edit(letter, body=None, headers=headers, reason="Wrong tenant", seen=seen, by=ops_on_call).pk
    job = drive(start_redrive(letter))
    assert (job.state, job.second_because) == ("awaiting_approval", "it contains an edited message")
    jobs.approve(job, by=zoe)
    drive(job)
    [message] = stream.messages()
    assert (message["tenant"], message["message-id"]) == ("red", letter.wire_id)


@pytest.mark.long("dead_letters")
def test_letter_with_a_deleted_payload_is_skipped(
    source: DeadLetterSource, stream: Stream, start_redrive: StartRedrive
) -> None:
    removed, intact = factories.create_letter(source), factories.create_letter(source)
    job = start_redrive()
    Payload.objects.filter(letter=removed).delete()
    assert drive(job).state == "finished"
    assert (stream.read_ids(), list_states(source)) == ([intact.wire_id], ["open", "presumed_resolved"])


@pytest.mark.long("dead_letters")
def test_sending_respects_the_rate(source: DeadLetterSource, stream: Stream, start_redrive: StartRedrive) -> None:
    for _ in range(5):
        factories.create_letter(source)
    job = start_redrive(rate_per_minute=2)
    assert sending.advance(job.pk, seconds=10) == 1
    RedriveJob.objects.update(wave=2, state="running")
    assert sending.advance(job.pk, seconds=0.5) == 0, "half a minute is not over"
    RedriveJob.objects.update(next_send_at=timezone.now() - timedelta(minutes=9), rate_per_minute=60)
    assert sending.advance(job.pk, seconds=3) == 4, "what it is behind, it may send, five seconds of it"


def test_redrive_pauses_when_the_design_drops_its_topic(
    source: DeadLetterSource, stream: Stream, start_redrive: StartRedrive, ops_on_call: Person
) -> None:
    factories.create_letter(source)
    job = start_redrive()
    DeadLetterSource.objects.update(topic="somewhere.else")
    RedriveJob.objects.update(choices={"*": "somewhere.else"})
    job = drive(job)
    reason = "The design that is live in Production no longer names somewhere.else."
    assert (job.state, job.paused_because, stream.read_ids()) == ("paused", reason, [])
    with pytest.raises(Conflict, match="no longer names"):
        jobs.resume(job, by=ops_on_call)


def test_same_idempotency_key_returns_the_same_redrive(source: DeadLetterSource, ops_on_call: Person) -> None:
    first, second = factories.create_letter(source), factories.create_letter(source)
    options: dict[str, Any] = {"reason": "Again", "idempotency_key": "once", "by": ops_on_call}
    job = jobs.create_draft(source, {"letters": [first.pk]}, **options)
    assert jobs.create_draft(source, Selector(letters=(first.pk,)), **options) == job
    with pytest.raises(Conflict, match="used for another redrive"):
        jobs.create_draft(source, {"letters": [second.pk]}, **options)
    assert RedriveJob.objects.count() == 1


def test_invalid_redrive_request_is_refused_with_its_problems(
    source: DeadLetterSource, ops_on_call: Person, mallory: Person
) -> None:
    letter = factories.create_letter(source)
    options: dict[str, Any] = {"reason": "Again", "idempotency_key": "once"}
    with pytest.raises(NotAllowed):
        jobs.create_draft(source, {"letters": [letter.pk]}, **options, by=mallory)
    with pytest.raises(Invalid) as raised:
        jobs.create_draft(
            source, {}, reason="", idempotency_key="", rate_per_minute=601, stop_percent=0, by=ops_on_call
        )
    assert [problem.path for problem in raised.value.problems] == [
        *("reason", "idempotency_key", "stop_percent", "rate_per_minute")
    ]
    for selector in ({"letters": ["1"]}, {"group": "x"}, {"since": "yesterday"}, {"sql": "1"}):
        with pytest.raises(Invalid):
            jobs.create_draft(source, selector, **options, by=ops_on_call)
    actions.archive(source, [letter.pk], reason="Old", by=ops_on_call)
    with pytest.raises(Conflict, match=re.escape("None of these messages is open.")):
        jobs.create_draft(source, {"letters": [letter.pk]}, **options, by=ops_on_call)


def test_only_the_requester_starts_a_drafted_redrive(
    source: DeadLetterSource, ops_on_call: Person, cora: Person
) -> None:
    cora.groups.add(sample_data.get_group("on-call"))
    letter = factories.create_letter(source)
    job = jobs.create_draft(source, {"letters": [letter.pk]}, reason="Again", idempotency_key="once", by=ops_on_call)
    with pytest.raises(NotAllowed, match="Only the person who drafted"):
        jobs.start(job, by=cora)
    jobs.start(job, by=ops_on_call)
    with pytest.raises(Conflict, match="is collecting messages now"):
        jobs.start(job, by=ops_on_call)


@pytest.mark.long("dead_letters")
def test_single_drive_call_advances_every_redrive(
    source: DeadLetterSource, stream: Stream, start_redrive: StartRedrive
) -> None:
    letters_ = [factories.create_letter(source) for _ in range(2)]
    for letter in letters_:
        start_redrive(letter)
    assert background.drive_redrives() == 2
    assert sorted(stream.read_ids()) == sorted(letter.wire_id for letter in letters_)
    assert background.drive_redrives() == 0


@pytest.mark.slow
def test_letter_that_does_not_return_is_presumed_resolved(
    source: DeadLetterSource, start_redrive: StartRedrive
) -> None:
    letter = factories.create_letter(source)
    sending.advance(start_redrive(letter).pk)
    mark_read()
    assert results.decide_results() == 0
    assert results.decide_results(at=timezone.now() + timedelta(seconds=source.returns_within_seconds + 1)) == 1
    assert list_states(source) == ["presumed_resolved"]
