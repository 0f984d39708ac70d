"""What keeps a redrive from sending the wrong messages, in the wrong order, or without a second person."""

from datetime import timedelta

import pytest
from django.utils import timezone

from registry.dead_letters import actions, destinations, edits
from registry.dead_letters.redrives import claiming, jobs, leases, recovery, sending, settling, waves
from registry.dead_letters.redrives.selector import Selector
from registry.dead_letters.redrives.settling import AttemptOutcome, SendResult
from registry.support.errors import Conflict
from tests import letters
from tests.registry.dead_letters.redrives import redriving
from tests.registry.dead_letters.redrives.progressing import gather


@pytest.mark.long("dead_letters")
def test_a_queued_message_is_skipped_if_its_origin_gets_another_destination(source, stream, start_redrive, paul):
    job = start_redrive(letters.create_letter(source, headers=[("topic_poisoned", stream.name)]))
    gather(job)
    destinations.add(source, topic="refunds", origin=stream.name, by=paul)
    sending.advance(redriving.release_lease(job).pk)
    assert job.items.get().note == "Its destination is refunds, which is not part of this redrive."
    assert (stream.messages(), redriving.list_states(source)) == ([], ["open"])


@pytest.mark.long("dead_letters")
def test_a_redrive_still_needs_its_approval_after_a_restore(source, start_redrive, ops_on_call, zoe):
    letters.set_second_person_limit(source, 0)
    job = start_redrive(letters.create_letter(source))
    gather(job)
    recovery.recover_after_restore(by=zoe)
    assert jobs.resume(job, by=ops_on_call).state == "awaiting_approval"


@pytest.mark.long("dead_letters")
def test_an_idempotency_key_belongs_to_one_source(source, approved, start_redrive, ops_on_call):
    other_source = letters.create_source(approved, source.broker, by=ops_on_call, topic=source.topic)
    letters.create_letter(source)
    letters.create_letter(other_source)
    start_redrive(key="nightly")
    with pytest.raises(Conflict, match="This idempotency key was used for another redrive"):
        redriving.start_redrive(other_source, key="nightly", by=ops_on_call)


@pytest.mark.long("dead_letters")
def test_an_edit_that_is_a_new_event_is_sent_with_its_new_id(source, stream, start_redrive, ops_on_call, zoe):
    letter = letters.create_letter(source)
    edit = edits.edit(letter, body=None, headers=[], reason="Seen before", is_new_event=True, by=ops_on_call)
    job = start_redrive(letter)
    sending.advance(job.pk)
    sending.advance(jobs.approve(job, by=zoe).pk)
    assert stream.read_ids() == [edit.wire_id] != [letter.wire_id]


@pytest.mark.long("dead_letters")
def test_a_message_waits_for_an_older_one_of_its_key_that_was_collected_later(source, start_redrive):
    newest, middle, oldest = (
        letters.create_letter(source, key=b"same", died_at=timezone.now() - timedelta(hours=age)) for age in (1, 2, 3)
    )
    outer_lease, middle_lease = gather(start_redrive(newest, oldest)), gather(start_redrive(middle))
    assert claiming.claim(middle_lease, resends=False) == []
    assert [claim.attempt.letter for claim in claiming.claim(outer_lease, resends=False)] == [oldest]


@pytest.mark.slow
@pytest.mark.parametrize(("outcome", "state"), [("confirmed", "published"), ("refused", "uncertain")])
def test_only_a_late_confirmation_ends_the_doubt_about_a_resend(source, start_redrive, outcome, state):
    job = start_redrive(letters.create_letter(source))
    [first] = claiming.claim(gather(job), resends=True)
    next_lease = leases.take(redriving.release_lease(job).pk)
    assert next_lease
    [second] = claiming.claim(next_lease, resends=True)
    settling.settle([SendResult(second, AttemptOutcome.UNKNOWN)])
    settling.settle([SendResult(first, AttemptOutcome(outcome))])
    assert redriving.list_states(source) == [state]


@pytest.mark.slow
@pytest.mark.parametrize(("stop_percent", "reason"), [(49, "Of the last 2 messages, 1 was refused."), (50, "")])
def test_a_redrive_stops_only_above_its_limit(source, start_redrive, monkeypatch, stop_percent, reason):
    monkeypatch.setattr("registry.dead_letters.redrives.route.FEW", 2)
    both = [letters.create_letter(source) for _ in range(2)]
    lease = gather(start_redrive(*both, stop_percent=stop_percent, rate_per_minute=60))
    for outcome in (AttemptOutcome.CONFIRMED, AttemptOutcome.REFUSED):
        [claim] = claiming.claim(lease, resends=False)
        settling.settle([SendResult(claim, outcome)])
    assert waves.find_stop_reason(lease.job) == reason


def test_a_limit_counts_only_open_messages(source, ops_on_call):
    first, second, _ = (letters.create_letter(source) for _ in range(3))
    actions.archive(source, [first.pk], reason="Done by hand", by=ops_on_call)
    assert list(Selector.read({"limit": 1}).select(source)) == [second]


@pytest.mark.long("dead_letters")
def test_queued_messages_count_towards_what_one_person_may_send(source, start_redrive):
    letters.set_second_person_limit(source, 1)
    first, second = (gather(start_redrive(letters.create_letter(source))).job for _ in range(2))
    assert (first.state, second.state) == ("canary", "awaiting_approval")
    assert "2 messages are more than 1" in second.second_because
