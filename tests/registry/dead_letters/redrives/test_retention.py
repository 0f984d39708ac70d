"""A message is counted and kept until a person has decided."""

from datetime import timedelta
from typing import Any

import pytest
from django.utils import timezone

from console.dead_letters import statuses
from registry.dead_letters import actions, causes, ledger, waiting_sources
from registry.dead_letters.brokers import BrokerMessage
from registry.dead_letters.collection import collecting
from registry.dead_letters.redrives import jobs, sending, settling
from registry.models import DeadLetter, DeadLetterSource, Payload, Person, RedriveJob
from registry.models.dead_letters.letters import select_open_since
from registry.monitoring import queue_states
from tests import letters as factories
from tests.letters import count_imbalance
from tests.registry.dead_letters.redrives.redriving import (
    StartRedrive,
    Stream,
    WorkerKilled,
    drive,
    get_future_time,
    kill_worker,
    list_states,
    release_lease,
)


def create_old_letter(source: DeadLetterSource, **fields: Any) -> DeadLetter:
    at = timezone.now() - timedelta(days=31)
    return factories.create_letter(source, harvested_at=at, died_at=at, **fields)


def set_policy(source: DeadLetterSource, policy: str) -> None:
    DeadLetterSource.objects.filter(pk=source.pk).update(unknown_policy=policy)


def crash_after_sending(job: RedriveJob, patch: pytest.MonkeyPatch) -> RedriveJob:
    """Simulate a worker that was killed after it sent the messages."""
    with patch.context() as once:
        once.setattr(settling, "settle", kill_worker)
        with pytest.raises(WorkerKilled):
            sending.advance(job.pk)
    return release_lease(job)


def fail_again(source: DeadLetterSource, stream: Stream) -> DeadLetter:
    """Collect the last message that was sent, with the same error as its original."""
    headers = tuple((name, value) for name, value in stream.messages()[-1].items() if name != "body")
    [letter] = factories.collect(source, BrokerMessage(f"{len(stream.messages()) + 1}-0", b"{}", headers))
    return letter


def count_waiting(source: DeadLetterSource, by: Person) -> list[int]:
    """Return the numbers of the queue's state, the inbox, the source's page and the causes."""
    ledger.check()
    causes.recount_open()
    DeadLetterSource.objects.update(read_through_at=timezone.now(), open_since=select_open_since())
    assert source.integration
    return [
        queue_states.load(source).waiting.number,
        sum(state.waiting.number for _, state in waiting_sources.iter_urgent(by, only_own=False)),
        source.letters.filter(statuses.build_condition("open")).count(),
        sum(source.groups.values_list("open_letters", flat=True)),
    ]


@pytest.mark.long("dead_letters")
def test_letter_that_keeps_failing_is_counted_and_kept_until_a_person_decides(
    source: DeadLetterSource, stream: Stream, start_redrive: StartRedrive, ops_on_call: Person
) -> None:
    [first] = factories.collect(source, BrokerMessage("1-0", b"{}", ()))
    for state in ("open", "open", "parked"):
        sending.advance(start_redrive().pk)
        letter = fail_again(source, stream)
        assert (letter.state, letter.group_id) == (state, first.group_id)
        assert count_waiting(source, ops_on_call) == [1, 1, 1, 1]
        collecting.prune(at=get_future_time(days=400))
        assert {payload.letter_id for payload in Payload.objects.all()} == {letter.root_id, letter.pk}
        for job in RedriveJob.objects.under_way():
            jobs.cancel(job, reason="Still broken", by=ops_on_call)
    actions.reopen(source, [letter.pk], reason="Mine", by=ops_on_call)
    factories.park(letter, by=ops_on_call)
    assert count_waiting(source, ops_on_call) == [0, 0, 0, 0]
    assert collecting.prune(at=get_future_time(days=31)) == 2


def test_retention_of_an_old_letter_starts_when_it_is_set_aside(source: DeadLetterSource, ops_on_call: Person) -> None:
    actions.archive(source, [create_old_letter(source).pk], reason="Done by hand", by=ops_on_call)
    assert (collecting.prune(at=get_future_time(days=29)), list_states(source)) == (0, ["archived"])
    assert (collecting.prune(at=get_future_time(days=31)), list_states(source)) == (1, ["expired"])


@pytest.mark.long("dead_letters")
def test_old_letter_can_be_reopened_after_its_redrive(
    source: DeadLetterSource, start_redrive: StartRedrive, ops_on_call: Person
) -> None:
    letter = create_old_letter(source)
    drive(start_redrive())
    assert (collecting.prune(), list_states(source)) == (0, ["presumed_resolved"])
    assert actions.reopen(source, [letter.pk], reason="It was not processed", by=ops_on_call) == 1


@pytest.mark.long("dead_letters")
def test_uncertain_letter_is_kept_also_after_its_redrive_has_ended(
    source: DeadLetterSource, start_redrive: StartRedrive, ops_on_call: Person, monkeypatch: pytest.MonkeyPatch
) -> None:
    set_policy(source, "hold")
    create_old_letter(source, key=b"same")
    create_old_letter(source, key=b"same")
    job = drive(crash_after_sending(start_redrive(), monkeypatch))
    assert (collecting.prune(at=get_future_time(days=31)), list_states(source)) == (0, ["uncertain", "queued"])
    jobs.cancel(job, reason="Enough", by=ops_on_call)
    assert (collecting.prune(at=get_future_time(days=31)), list_states(source)) == (0, ["uncertain", "open"])
    assert (Payload.objects.count(), count_imbalance()) == (2, 0)


@pytest.mark.slow
@pytest.mark.parametrize("state", ["running", "paused", "awaiting_approval"])
def test_letters_in_a_redrive_are_kept(source: DeadLetterSource, start_redrive: StartRedrive, state: str) -> None:
    create_old_letter(source)
    job = start_redrive()
    sending.advance(job.pk, seconds=0)
    RedriveJob.objects.filter(pk=job.pk).update(state=state)
    assert (collecting.prune(at=get_future_time(days=31)), list_states(source)) == (0, ["queued"])
