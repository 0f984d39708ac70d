"""A redrive waits until its consumer has read the messages, and looks for uncertain ones itself."""

from typing import Any

import pytest
from django.utils import timezone

from registry.dead_letters import actions
from registry.dead_letters.redrives import claiming, jobs, leases, read_back, results, sending, waves
from registry.dead_letters.redrives.destination_plans import estimate_seconds
from registry.models import (
    Broker,
    DeadLetter,
    DeadLetterSource,
    Event,
    Person,
    RedriveAttempt,
    RedriveItem,
    RedriveJob,
)
from registry.support.errors import Conflict, NotAllowed
from tests import letters
from tests.letters import read_details
from tests.registry.dead_letters.redrives import redriving
from tests.registry.dead_letters.redrives.progressing import let_time_pass, run_cycles
from tests.registry.dead_letters.redrives.redriving import StartRedrive, Stream, get_future_time, list_states

pytestmark = pytest.mark.slow


def read_note(job: RedriveJob) -> str:
    [(note, _)] = jobs.load_outlook(run_cycles(job)).notes
    return note


@pytest.fixture
def job(source: DeadLetterSource, start_redrive: StartRedrive) -> RedriveJob:
    """A redrive of 15 messages that has sent its first."""
    for _ in range(15):
        letters.create_letter(source)
    return run_cycles(start_redrive())


@pytest.mark.long("dead_letters")
def test_stopped_consumer_holds_back_the_waves_and_nothing_is_presumed(job: RedriveJob, stream: Stream) -> None:
    let_time_pass(3_600)
    assert run_cycles(job).trouble == waves.WAITING_FOR_CONSUMER.text
    assert read_note(job) == "The consumer group payment-workers has not taken it, or is still working on it."
    assert results.decide_results(at=get_future_time()) == 0
    assert len(stream.read_ids()) == 1


@pytest.mark.long("dead_letters")
def test_wave_waits_a_short_time_after_the_message_was_read(job: RedriveJob, stream: Stream) -> None:
    let_time_pass(3_600)
    stream.consume()
    run_cycles(job)
    assert run_cycles(job).trouble.startswith("Waits until")
    assert len(stream.read_ids()) == 1
    let_time_pass(10)
    run_cycles(job)
    assert len(stream.read_ids()) == 11
    stream.consume(count=4)
    run_cycles(job)
    assert results.decide_results(at=get_future_time()) == 5
    assert jobs.get_progress(job).unacknowledged == 6
    assert estimate_seconds(5_000, 60) == 5_000 + 2 * 30


@pytest.mark.long("dead_letters")
def test_last_wave_stops_while_the_consumer_does_not_read(job: RedriveJob, stream: Stream) -> None:
    RedriveJob.objects.update(wave=2, state="running")
    let_time_pass(301)
    assert run_cycles(job).trouble == waves.WAITING_FOR_CONSUMER.text
    assert len(stream.read_ids()) == 1
    stream.consume()
    assert run_cycles(job).state == "finished"


@pytest.mark.long("dead_letters")
def test_unknown_group_and_unreachable_broker_are_named(job: RedriveJob, stream: Stream) -> None:
    stream.remove_groups()
    assert read_note(job).endswith(f"The broker knows no consumer group payment-workers of {stream.name}.")
    Broker.objects.update(url="redis://127.0.0.1:1/0")
    assert "The broker doesn't say whether it was taken. Redis is not responding" in read_note(job)


@pytest.mark.slow
def test_user_can_stop_waiting_for_one_wave(
    job: RedriveJob, stream: Stream, ops_on_call: Person, mallory: Person
) -> None:
    with pytest.raises(NotAllowed):
        waves.skip_wait(job, reason="It is in their log", by=mallory)
    waves.skip_wait(job, reason="It is in their log", by=ops_on_call)
    with pytest.raises(Conflict, match="isn't waiting"):
        waves.skip_wait(job, reason="A second click", by=ops_on_call)
    run_cycles(job, 5)
    assert len(stream.read_ids()) == 11
    assert results.decide_results(at=get_future_time()) == 0
    assert read_details(Event.objects.get(kind="redrive.wait_skipped"))["reason"] == "It is in their log"


class TestDesignWithoutGroups:
    @pytest.fixture
    def design_document(self, stream: Stream) -> dict[str, Any]:
        document = redriving.build_document(stream.name)
        del document["topics"][0]["consumer_groups"]
        return document

    @pytest.mark.long("dead_letters")
    def test_groups_of_the_broker_are_waited_for(self, job: RedriveJob) -> None:
        assert "payment-workers has not taken" in read_note(job)

    @pytest.mark.long("dead_letters")
    def test_without_any_group_the_result_is_unknown(self, job: RedriveJob, stream: Stream) -> None:
        stream.remove_groups()
        let_time_pass(601)
        run_cycles(job)
        assert results.decide_results(at=get_future_time()) == 0
        letter = DeadLetter.objects.get(state="uncertain")
        assert letter.why == "Neither the design nor the broker names a consumer group."


@pytest.fixture
def interrupted(source: DeadLetterSource, stream: Stream, start_redrive: StartRedrive) -> RedriveJob:
    """A redrive whose worker was killed after it had sent two of five claimed messages."""
    DeadLetterSource.objects.update(unknown_policy="hold")
    for _ in range(5):
        letters.create_letter(source)
    job = start_redrive()
    sending.advance(job.pk, seconds=0)
    RedriveJob.objects.update(wave=2, state="running", rate_per_minute=60_000)
    lease = leases.take(job.pk)
    assert lease
    for claim in claiming.claim(lease, resends=False)[:2]:
        fields: Any = {"body": claim.message.body, "message-id": claim.message.message_id}
        stream.client.xadd(stream.name, fields | dict(claim.message.headers))
    RedriveJob.objects.update(lease_until=None)
    RedriveAttempt.objects.update(lease_until=timezone.now())
    return job


@pytest.mark.long("dead_letters")
def test_uncertain_messages_are_found_and_the_rest_is_decided_together(
    interrupted: RedriveJob, source: DeadLetterSource, stream: Stream, ops_on_call: Person
) -> None:
    run_cycles(interrupted)
    assert list_states(source) == ["published"] * 2 + ["uncertain"] * 3
    assert source.letters.earliest("pk").why == "The registry found it in its destination."
    assert RedriveItem.objects.latest("position").note.startswith(f"Not found in {stream.name} at ")
    with pytest.raises(Conflict, match="has changed to 3"):
        actions.settle_all_uncertain(interrupted, arrived=False, seen=5, reason="Not found", by=ops_on_call)
    assert actions.settle_all_uncertain(interrupted, arrived=False, seen=3, reason="Not found", by=ops_on_call) == 3
    assert run_cycles(interrupted).state == "finished"
    assert sorted(stream.read_ids()) == sorted(source.letters.values_list("wire_id", flat=True))
    assert Event.objects.get(kind="letter.settled").details["count"] == 3


@pytest.mark.long("dead_letters")
def test_search_that_runs_out_of_time_says_so(interrupted: RedriveJob, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(read_back, "MAX_SEARCH_S", -1)
    run_cycles(interrupted)
    assert RedriveItem.objects.latest("position").note.endswith("after 1 messages. It may be among the others.")


@pytest.mark.long("dead_letters")
def test_copy_from_an_attempt_that_a_restore_lost_is_reported(interrupted: RedriveJob, stream: Stream) -> None:
    item = RedriveItem.objects.latest("position")
    stream.client.xadd(stream.name, {"body": "{}", "x-registry-attempt": "7", "x-registry-root": item.letter_id})
    run_cycles(interrupted)
    item.refresh_from_db()
    assert (item.state, item.note) == ("uncertain", read_back.COPY_NOTE)
