"""A redrive takes the messages that were chosen, and leaves those of other redrives and sources alone."""

from datetime import timedelta

import pytest
from django.utils import timezone

from registry.dead_letters import edits
from registry.dead_letters.redrives import claiming, gathering, jobs, recovery, sending
from registry.dead_letters.redrives.selector import Selector
from registry.support.errors import Conflict
from tests import letters
from tests.registry.dead_letters.redrives import redriving
from tests.registry.dead_letters.redrives.progressing import gather
from tests.registry.dead_letters.redrives.redriving import list_states


@pytest.fixture
def other_source(source, approved, ops_on_call):
    return letters.create_source(approved, source.broker, by=ops_on_call, topic=source.topic)


def claim_letters(job):
    return [claim.attempt.letter for claim in claiming.claim(gather(job), resends=False)]


@pytest.mark.long("dead_letters")
def test_a_message_that_arrives_after_the_request_stays_open(source, start_redrive):
    letters.create_letter(source)
    job = start_redrive()
    letters.create_letter(source)
    gather(job)
    assert list_states(source) == ["queued", "open"]


def test_a_limit_takes_the_earliest_failures_across_chunks(source, ops_on_call, monkeypatch):
    monkeypatch.setattr(gathering, "CHUNK", 2)
    for age in range(4):
        letters.create_letter(source, died_at=timezone.now() - timedelta(hours=age))
    gather(jobs.create_draft(source, {"limit": 3}, reason="Fixed", idempotency_key="k", starts=True, by=ops_on_call))
    assert list_states(source) == ["open", "queued", "queued", "queued"]


@pytest.mark.parametrize(("age", "bound", "expected"), [("under-7d", "since", 2), ("over-1d", "until", 4)])
def test_an_age_does_not_widen_a_time_range(source, ops_on_call, age, bound, expected):
    now = timezone.now()
    by_age = {days: letters.create_letter(source, died_at=now - timedelta(days=days)) for days in (2, 4)}
    selector = Selector.read({"age": age, bound: now - timedelta(days=3)}, by=ops_on_call)
    assert list(selector.select(source)) == [by_age[expected]]


def test_an_idempotency_key_belongs_to_one_destination(source, start_redrive):
    letters.create_letter(source)
    start_redrive(key="nightly")
    with pytest.raises(Conflict, match="used for another redrive"):
        start_redrive(key="nightly", destination="refunds")


@pytest.mark.long("dead_letters")
def test_cancelling_leaves_another_redrive_its_messages(source, start_redrive, ops_on_call):
    first, _ = (gather(start_redrive(letters.create_letter(source))).job for _ in range(2))
    jobs.cancel(first, reason="Not now", by=ops_on_call)
    assert list_states(source) == ["open", "queued"]


def test_a_restore_leaves_a_draft_unstarted(source, ops_on_call, zoe):
    letters.create_letter(source)
    job = jobs.create_draft(source, {}, reason="Fixed", idempotency_key="k", by=ops_on_call)
    recovery.recover_after_restore(by=zoe)
    job.refresh_from_db()
    assert job.state == "draft"


@pytest.mark.long("dead_letters")
def test_a_message_on_its_way_holds_back_only_its_own_key(source, start_redrive):
    first, second, unrelated = (letters.create_letter(source, key=key) for key in (b"same", b"same", b"other"))
    assert claim_letters(start_redrive(first)) == [first]
    assert claim_letters(start_redrive(second, unrelated)) == [unrelated]


@pytest.mark.long("dead_letters")
def test_a_full_window_of_held_messages_does_not_hide_the_next(source, start_redrive, monkeypatch):
    monkeypatch.setattr(claiming, "WINDOW", 1)
    first, second, unrelated = (letters.create_letter(source, key=key) for key in (b"same", b"same", b"other"))
    gather(start_redrive(first))
    assert claim_letters(start_redrive(second, unrelated)) == [unrelated]


@pytest.mark.long("dead_letters")
def test_the_same_key_in_another_source_holds_nothing_back(source, other_source, start_redrive, ops_on_call):
    foreign, own = (letters.create_letter(place, key=b"same") for place in (other_source, source))
    assert claim_letters(redriving.start_redrive(other_source, by=ops_on_call)) == [foreign]
    assert claim_letters(start_redrive()) == [own]


def test_the_edited_one_of_two_twins_is_queued(source, start_redrive, ops_on_call):
    _, edited = (letters.create_letter(source, stream_position="ORDERS:7") for _ in range(2))
    edits.edit(edited, body=None, headers=[], reason="Seen before", is_new_event=True, by=ops_on_call)
    gather(start_redrive())
    assert list_states(source) == ["open", "queued"]


@pytest.mark.long("dead_letters")
def test_a_twin_is_not_queued_by_a_second_redrive(source, start_redrive):
    for _ in range(2):
        gather(start_redrive(letters.create_letter(source, stream_position="ORDERS:7")))
    assert list_states(source) == ["queued", "open"]


def test_messages_without_a_stream_position_are_not_twins(source, start_redrive):
    for position in ("ORDERS:7", "", ""):
        letters.create_letter(source, stream_position=position)
    gather(start_redrive())
    assert list_states(source) == ["queued"] * 3


@pytest.mark.long("dead_letters")
def test_a_stream_position_of_another_source_is_no_twin(source, other_source, ops_on_call):
    for place in (other_source, source):
        letters.create_letter(place, stream_position="ORDERS:7")
        gather(redriving.start_redrive(place, by=ops_on_call))
    assert list_states(source) == ["queued"]


@pytest.mark.long("dead_letters")
def test_a_sent_message_closes_only_its_own_twins(source, other_source, start_redrive):
    chosen, *_ = (letters.create_letter(source, stream_position=f"ORDERS:{number}") for number in (7, 7, 8))
    letters.create_letter(other_source, stream_position="ORDERS:7")
    sending.advance(start_redrive(chosen).pk)
    assert (list_states(source), list_states(other_source)) == (["published", "archived", "open"], ["open"])
