"""Redriven messages that fail again are recognized, and forged headers are not trusted."""

import itertools
from collections.abc import Callable
from dataclasses import replace
from datetime import datetime, timedelta
from typing import Any

import pytest
from django.utils import timezone

from registry.dead_letters import actions
from registry.dead_letters.brokers import BrokerMessage
from registry.dead_letters.collection import collecting
from registry.dead_letters.redrives import gathering, jobs, leases, recovery, results, returns, sending, settling, waves
from registry.dead_letters.redrives.returns import NO_LINEAGE, Lineage
from registry.models import DeadLetter, DeadLetterSource, Person, RedriveAttempt, RedriveItem, RedriveJob
from registry.support.errors import Conflict
from tests import letters as factories
from tests.letters import count_imbalance
from tests.registry.dead_letters.redrives.progressing import build_headers, build_returned_message
from tests.registry.dead_letters.redrives.redriving import (
    StartRedrive,
    Stream,
    WorkerKilled,
    drive,
    get_future_time,
    kill_worker,
    list_states,
    mark_read,
    release_lease,
)

State = DeadLetter.State


@pytest.fixture
def sent_attempt(source: DeadLetterSource, stream: Stream, start_redrive: StartRedrive) -> RedriveAttempt:
    """The attempt of a message that was redriven."""
    sending.advance(start_redrive(factories.create_letter(source)).pk)
    return RedriveAttempt.objects.select_related("letter", "item").get()


@pytest.mark.long("dead_letters")
def test_returned_letter_descends_from_the_redriven_letter(
    source: DeadLetterSource, sent_attempt: RedriveAttempt
) -> None:
    lineage = returns.record_return(source, build_returned_message(sent_attempt), timezone.now())
    assert lineage == Lineage(sent_attempt.letter, sent_attempt.letter, 1, "")
    sent_attempt.refresh_from_db()
    sent_attempt.item.refresh_from_db()
    assert (sent_attempt.state, sent_attempt.item.came_back, list_states(source)) == ("returned", True, ["returned"])
    assert (
        returns.record_return(source, build_returned_message(sent_attempt), timezone.now()).parent
        == sent_attempt.letter
    ), "twice changes nothing more"


@pytest.mark.long("dead_letters")
def test_returned_letter_is_only_parked_at_the_redrive_limit(
    source: DeadLetterSource, sent_attempt: RedriveAttempt
) -> None:
    assert returns.record_return(source, build_returned_message(sent_attempt), timezone.now()).parked_reason == ""
    source.max_redrives = 1
    assert (
        returns.record_return(source, build_returned_message(sent_attempt), timezone.now()).parked_reason
        == "It was sent again once."
    )


@pytest.mark.slow
def test_forged_attempt_numbers_are_ignored(source: DeadLetterSource, sent_attempt: RedriveAttempt) -> None:
    for number in ("", "0", "-1", "x", "9" * 30, "1e3", "\u0661", "123456789"):
        forged = BrokerMessage(
            "1-1", b"{}", (("x-registry-attempt", number), ("x-registry-root", str(sent_attempt.letter_id)))
        )
        assert returns.record_return(source, forged, timezone.now()).parent is None
    assert list_states(source) == ["published"]


@pytest.mark.long("dead_letters")
def test_mismatched_redrive_headers_are_rejected_with_a_reason(
    source: DeadLetterSource, sent_attempt: RedriveAttempt
) -> None:
    elsewhere = factories.create_source(factories.get_integration(source), source.broker)
    other_root = replace(
        build_returned_message(sent_attempt), headers=(build_headers(sent_attempt)[0], ("x-registry-root", "7"))
    )
    lineages = [
        returns.record_return(elsewhere, build_returned_message(sent_attempt), timezone.now()),
        returns.record_return(source, other_root, timezone.now()),
    ]
    assert lineages == [
        Lineage(ignored_reason="Its headers name a redrive attempt that does not exist for this source."),
        Lineage(ignored_reason="Its headers name a redrive attempt of another message."),
    ]
    assert returns.record_return(source, BrokerMessage("1-1", b"{}"), timezone.now()) == NO_LINEAGE
    assert list_states(source) == ["published"]


@pytest.mark.long("dead_letters")
def test_letter_may_return_before_its_confirmation_is_stored(
    source: DeadLetterSource, stream: Stream, start_redrive: StartRedrive, monkeypatch: pytest.MonkeyPatch
) -> None:
    settle = settling.settle

    def settle_late(outcomes: list[settling.SendResult]) -> None:
        attempt = outcomes[0].claim.attempt
        returns.record_return(source, build_returned_message(attempt), timezone.now())
        settle(outcomes)

    factories.create_letter(source)
    monkeypatch.setattr(settling, "settle", settle_late)
    sending.advance(start_redrive().pk)
    assert (list_states(source), RedriveAttempt.objects.get().state) == (["returned"], "returned")
    assert RedriveItem.objects.get().came_back


@pytest.mark.slow
def test_return_of_an_uncertain_letter_proves_its_delivery(
    source: DeadLetterSource, stream: Stream, start_redrive: StartRedrive, monkeypatch: pytest.MonkeyPatch
) -> None:
    letter = factories.create_letter(source)
    job = start_redrive(letter)
    monkeypatch.setattr(settling, "settle", kill_worker)
    with pytest.raises(WorkerKilled):
        sending.advance(job.pk)
    recovery.expire_attempts(at=timezone.now() + timedelta(days=1))
    assert list_states(source) == ["uncertain"]
    returns.record_return(source, build_returned_message(RedriveAttempt.objects.get()), timezone.now())
    assert list_states(source) == ["returned"]
    assert RedriveItem.objects.get().state == "sent"


@pytest.mark.long("dead_letters")
def test_any_returned_letter_pauses_the_first_waves(
    source: DeadLetterSource, stream: Stream, start_redrive: StartRedrive, ops_on_call: Person
) -> None:
    for _ in range(30):
        factories.create_letter(source)
    job = start_redrive()
    sending.advance(job.pk)
    returns.record_return(source, build_returned_message(RedriveAttempt.objects.get()), timezone.now())
    job = drive(job)
    assert (job.state, job.paused_because) == ("paused", "The last message failed again.")
    jobs.resume(job, by=ops_on_call)
    assert drive(job).state == "finished"
    assert len(stream.read_ids()) == 30


@pytest.mark.long("dead_letters")
def test_return_rate_above_the_threshold_stops_the_redrive(
    source: DeadLetterSource, start_redrive: StartRedrive
) -> None:
    dead_letters = [factories.create_letter(source) for _ in range(60)]
    job = drive(start_redrive())
    RedriveJob.objects.filter(pk=job.pk).update(state="running", ended_at=None)
    now = timezone.now()
    for place, item in enumerate(RedriveItem.objects.order_by("position")):
        RedriveItem.objects.filter(pk=item.pk).update(settled_at=now + timedelta(seconds=place))
    returned = RedriveItem.objects.filter(letter__in=dead_letters[10:15])
    returned.update(came_back=True)
    assert waves.find_stop_reason(job) == "Of the last 15 messages, 5 failed again."
    RedriveItem.objects.filter(letter=dead_letters[59]).update(came_back=True)
    returned.filter(letter__in=dead_letters[10:11]).update(came_back=False)
    assert waves.find_stop_reason(job) == "", "5 of the last 50 are 10 per cent"
    RedriveItem.objects.filter(letter=dead_letters[58]).update(came_back=True)
    assert waves.find_stop_reason(job) == "Of the last 50 messages, 6 failed again."
    job.resumed_at = now + timedelta(seconds=100)
    assert waves.find_stop_reason(job) == "", "somebody looked at those"


@pytest.mark.long("dead_letters")
def test_an_attempts_number_cannot_be_guessed(
    source: DeadLetterSource, stream: Stream, start_redrive: StartRedrive
) -> None:
    """Many programs can write to a topic. A forged header must not make a consumer report messages that it never
    received.
    """
    for _ in range(12):
        factories.create_letter(source)
    drive(start_redrive())
    numbers = sorted(RedriveAttempt.objects.values_list("pk", flat=True))
    assert min(numbers) >= 10**14
    assert max(numbers) < 10**15, "an SDK reports fifteen digits"
    assert min(later - earlier for earlier, later in itertools.pairwise(numbers)) > 10**6
    near = [number + step for number in numbers for step in (-1, 1)]
    assert returns.resolve(factories.get_integration(source), [*range(1, 200), *near]) == 0


@pytest.mark.long("dead_letters")
def test_consumer_report_resolves_a_letter_once(source: DeadLetterSource, sent_attempt: RedriveAttempt) -> None:
    assert returns.resolve(factories.get_integration(source), [sent_attempt.pk, sent_attempt.pk + 1]) == 1
    assert list_states(source) == ["resolved"]
    assert returns.resolve(factories.get_integration(source), [sent_attempt.pk]) == 0


@pytest.mark.long("dead_letters")
def test_consumer_may_report_before_the_confirmation_is_stored(
    source: DeadLetterSource, stream: Stream, start_redrive: StartRedrive, monkeypatch: pytest.MonkeyPatch
) -> None:
    settle = settling.settle

    def settle_late(outcomes: list[settling.SendResult]) -> None:
        assert returns.resolve(
            factories.get_integration(source), [outcome.claim.attempt.pk for outcome in outcomes]
        ) == len(outcomes)
        assert count_imbalance() == 0
        settle(outcomes)

    first, second = factories.create_letter(source, key=b"same"), factories.create_letter(source, key=b"same")
    monkeypatch.setattr(settling, "settle", settle_late)
    job = drive(start_redrive())
    assert (job.state, list_states(source), stream.read_ids()) == (
        "finished",
        ["resolved", "resolved"],
        [first.wire_id, second.wire_id],
    )
    assert set(RedriveAttempt.objects.values_list("state", "why")) == {
        ("confirmed", "Its consumer reported that it was processed.")
    }
    assert set(RedriveItem.objects.values_list("state", flat=True)) == {"sent"}
    assert list(first.moves.values_list("was", "became"))[-2:] == [
        ("publishing", "published"),
        ("published", "resolved"),
    ]


@pytest.mark.long("dead_letters")
def test_consumer_report_settles_a_letter_after_a_worker_crash(
    source: DeadLetterSource, stream: Stream, start_redrive: StartRedrive, monkeypatch: pytest.MonkeyPatch
) -> None:
    DeadLetterSource.objects.update(unknown_policy="hold")
    for _ in range(2):
        factories.create_letter(source, key=b"same")
    job = start_redrive()
    with monkeypatch.context() as patch:
        patch.setattr(settling, "settle", kill_worker)
        with pytest.raises(WorkerKilled):
            sending.advance(job.pk)
    assert returns.resolve(factories.get_integration(source), [RedriveAttempt.objects.get().pk]) == 1
    assert recovery.expire_attempts(at=get_future_time()) == 0
    assert drive(release_lease(job)).state == "finished"
    assert (list_states(source), len(stream.read_ids())) == (["resolved", "presumed_resolved"], 2)


@pytest.mark.long("dead_letters")
@pytest.mark.parametrize("outcome", ["confirmed", "refused", "unknown", "not_sent"])
def test_later_attempt_cannot_change_a_letter_already_reported_resolved(
    source: DeadLetterSource, start_redrive: StartRedrive, monkeypatch: pytest.MonkeyPatch, outcome: str
) -> None:
    DeadLetterSource.objects.update(unknown_policy="resend")
    factories.create_letter(source)
    job = start_redrive()
    with monkeypatch.context() as patch:
        patch.setattr(settling, "settle", kill_worker)
        with pytest.raises(WorkerKilled):
            sending.advance(job.pk)
    earlier = RedriveAttempt.objects.get()
    release_lease(job)
    settle = settling.settle

    def settle_late(outcomes: list[settling.SendResult]) -> None:
        assert returns.resolve(factories.get_integration(source), [earlier.pk]) == 1
        assert count_imbalance() == 0
        settle([replace(send_result, outcome=settling.AttemptOutcome(outcome), reason="") for send_result in outcomes])

    monkeypatch.setattr(settling, "settle", settle_late)
    sending.advance(job.pk)
    first, second = RedriveAttempt.objects.order_by("number").values_list("state", flat=True)
    expected_state = {"confirmed": "confirmed", "unknown": "unknown"}.get(outcome, "refused")
    assert (list_states(source), first, second) == (["resolved"], "confirmed", expected_state)
    assert drive(release_lease(job)).state == "finished"


@pytest.mark.long("dead_letters")
def test_collection_recognizes_a_returned_letter(
    source: DeadLetterSource, stream: Stream, start_redrive: StartRedrive, ops_on_call: Person
) -> None:
    letter = factories.create_letter(source)
    job = start_redrive(letter)
    sending.advance(job.pk)
    dead = f"{stream.name}.dead"
    [message] = stream.messages()
    again: Any = {**message, "dead-letter-exception-class-name": "OtherError", "dead-letter-reason": "again"}
    stream.client.xadd(dead, again)
    DeadLetterSource.objects.filter(pk=source.pk).update(place=dead)
    assert collecting.collect(source.pk) == 1
    stream.client.delete(dead)
    back = source.letters.get(parent=letter)
    assert (back.root, back.redrive_count, back.state, back.wire_id) == (letter, 1, "open", letter.wire_id)
    assert list_states(source) == ["returned", "open"]
    assert jobs.get_progress(job).came_back == 1
    again = drive(start_redrive(back))
    assert (again.state, stream.messages()[1]["x-registry-no"]) == ("finished", "2")
    assert stream.messages()[1]["x-registry-root"] == str(letter.pk)


@pytest.fixture
def said_not_to_have_arrived(
    source: DeadLetterSource,
    stream: Stream,
    start_redrive: StartRedrive,
    ops_on_call: Person,
    monkeypatch: pytest.MonkeyPatch,
) -> Callable[..., RedriveJob]:
    """A message that was sent with an unknown result. A user then stated that it didn't arrive, so it will be sent
    again.
    """

    def mark_not_arrived(*, cancelled: bool = False) -> RedriveJob:
        DeadLetterSource.objects.update(unknown_policy="hold")
        job = start_redrive(factories.create_letter(source))
        with monkeypatch.context() as patch:
            patch.setattr(settling, "settle", kill_worker)
            with pytest.raises(WorkerKilled):
                sending.advance(job.pk)
        release_lease(job)
        if cancelled:
            jobs.cancel(job, reason="Enough", by=ops_on_call)
        actions.settle_uncertain(source.letters.get(), arrived=False, reason="I did not see it", by=ops_on_call)
        assert list_states(source) == ["open" if cancelled else "queued"]
        return job

    return mark_not_arrived


def list_state_history(source: DeadLetterSource) -> list[str]:
    return list(source.letters.get().moves.order_by("version").values_list("became", flat=True))


@pytest.mark.long("dead_letters")
@pytest.mark.parametrize("cancelled", [False, True], ids=["queued", "open"])
def test_letter_marked_not_arrived_is_not_resent_after_returning(
    source: DeadLetterSource,
    stream: Stream,
    start_redrive: StartRedrive,
    said_not_to_have_arrived: Callable[..., RedriveJob],
    cancelled: bool,
) -> None:
    job = said_not_to_have_arrived(cancelled=cancelled)
    assert returns.record_return(source, build_returned_message(RedriveAttempt.objects.get()), timezone.now()).parent
    assert list_state_history(source)[-2:] == ["uncertain", "returned"]
    item = RedriveItem.objects.get()
    assert (item.state, item.came_back) == ("refused" if cancelled else "sent", True)
    assert drive(job).state == ("cancelled" if cancelled else "paused")
    assert len(stream.read_ids()) == 1


@pytest.mark.long("dead_letters")
@pytest.mark.parametrize("cancelled", [False, True], ids=["queued", "open"])
def test_letter_marked_not_arrived_is_not_resent_after_consumer_report(
    source: DeadLetterSource, stream: Stream, said_not_to_have_arrived: Callable[..., RedriveJob], cancelled: bool
) -> None:
    job = said_not_to_have_arrived(cancelled=cancelled)
    attempt = RedriveAttempt.objects.get()
    assert returns.resolve(factories.get_integration(source), [attempt.pk]) == 1
    assert list_state_history(source)[-2:] == ["uncertain", "resolved"]
    attempt.refresh_from_db()
    assert attempt.state == "confirmed"
    assert drive(job).state == ("cancelled" if cancelled else "finished")
    assert len(stream.read_ids()) == 1


@pytest.mark.long("dead_letters")
def test_resolved_letter_is_skipped_by_another_redrive(
    source: DeadLetterSource,
    stream: Stream,
    start_redrive: StartRedrive,
    said_not_to_have_arrived: Callable[..., RedriveJob],
) -> None:
    said_not_to_have_arrived(cancelled=True)
    other = start_redrive()
    lease = leases.take(other.pk)
    assert lease
    gathering.gather(lease, until=float("inf"))
    assert list_states(source) == ["queued"]
    assert returns.resolve(factories.get_integration(source), [RedriveAttempt.objects.get().pk]) == 1
    assert RedriveItem.objects.get(job=other).state == "skipped"
    assert drive(release_lease(other)).state == "finished"
    assert (list_states(source), len(stream.read_ids())) == (["resolved"], 1)


# --- where nobody looked whether any came back -------------------------------------------------------------------


def set_read_through(at: datetime | None) -> None:
    DeadLetterSource.objects.update(read_through_at=at)


@pytest.mark.long("dead_letters")
def test_next_wave_waits_until_the_return_window_was_read(
    source: DeadLetterSource, stream: Stream, start_redrive: StartRedrive
) -> None:
    DeadLetterSource.objects.update(returns_within_seconds=1)
    for _ in range(3):
        factories.create_letter(source)
    job = start_redrive()
    sending.advance(job.pk)
    earlier = timezone.now()
    RedriveItem.objects.filter(state="sent").update(read_at=earlier - timedelta(seconds=5))
    for at in (None, earlier - timedelta(seconds=4, milliseconds=1)):
        set_read_through(at)
        RedriveJob.objects.update(next_send_at=None)
        sending.advance(job.pk)
        job.refresh_from_db()
        assert (job.wave, job.trouble, len(stream.read_ids())) == (
            0,
            "Waiting until the source's dead letters are read.",
            1,
        )
    set_read_through(earlier - timedelta(seconds=4))
    sending.advance(job.pk)
    job.refresh_from_db()
    assert job.wave == 1


@pytest.mark.long("dead_letters")
def test_redrive_waits_while_its_source_is_not_being_read(
    source: DeadLetterSource, stream: Stream, start_redrive: StartRedrive
) -> None:
    DeadLetterSource.objects.update(returns_within_seconds=1)
    factories.create_letter(source)
    job = start_redrive()
    sending.advance(job.pk, seconds=0)
    RedriveJob.objects.update(wave=2, state="running")
    set_read_through(timezone.now() - timedelta(minutes=6))
    sending.advance(job.pk)
    job.refresh_from_db()
    assert (job.trouble, stream.read_ids()) == ("Waiting until the source's dead letters are read.", [])
    set_read_through(timezone.now() - timedelta(minutes=4))
    assert sending.advance(job.pk) == 1


@pytest.mark.long("dead_letters")
def test_letter_is_presumed_resolved_only_after_return_window_was_read(
    source: DeadLetterSource, sent_attempt: RedriveAttempt
) -> None:
    mark_read()
    at = DeadLetter.objects.get().moved_at
    for read in (None, at + timedelta(seconds=source.returns_within_seconds - 1)):
        set_read_through(read)
        assert results.decide_results(at=get_future_time()) == 0
    set_read_through(at + timedelta(seconds=source.returns_within_seconds))
    assert results.decide_results(at=get_future_time()) == 1
    assert DeadLetter.objects.get().why == "It was taken, and didn't come back within 10 minutes."


@pytest.mark.long("dead_letters")
def test_letters_of_an_unread_source_stay_sent_until_retention_ends(
    source: DeadLetterSource, sent_attempt: RedriveAttempt
) -> None:
    mark_read()
    DeadLetterSource.objects.update(is_active=False, read_through_at=None)
    assert results.decide_results(at=get_future_time(days=source.retention_days - 1)) == 0
    assert results.decide_results(at=get_future_time(days=source.retention_days)) == 0
    assert DeadLetter.objects.get(state="uncertain").why == results.UNREAD_REASON


@pytest.mark.long("dead_letters")
def test_redrive_pauses_when_its_source_becomes_count_only(
    source: DeadLetterSource, stream: Stream, start_redrive: StartRedrive, ops_on_call: Person
) -> None:
    for _ in range(3):
        factories.create_letter(source)
    job = start_redrive()
    sending.advance(job.pk)
    DeadLetterSource.objects.update(mode="counts")
    job = drive(job)
    reason = "This source is only counted now, so messages that fail again would not be noticed. See its settings."
    assert (job.state, job.paused_because, len(stream.read_ids())) == ("paused", reason, 1)
    with pytest.raises(Conflict, match="is only counted now"):
        jobs.resume(job, by=ops_on_call)
