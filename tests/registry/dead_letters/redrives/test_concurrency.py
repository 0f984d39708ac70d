"""Concurrent work on one redrive, on real connections: several workers, several users, and a database that fails."""

import functools
import threading
import time
from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from typing import Any

import pytest
from django.db import connection

from registry.audit import events
from registry.dead_letters import edits
from registry.dead_letters.brokers import Broker
from registry.dead_letters.collection import collecting
from registry.dead_letters.redrives import jobs, leases, recovery, returns, sending, settling
from registry.dead_letters.redrives.claiming import Claim
from registry.dead_letters.redrives.leases import Lease
from registry.dead_letters.redrives.settling import SendResult
from registry.models import DeadLetter, DeadLetterSource, Event, Person, RedriveAttempt, RedriveItem, RedriveJob
from registry.support.errors import DomainError
from tests import background, database
from tests import letters as factories
from tests.letters import count_imbalance
from tests.registry.dead_letters.redrives.redriving import StartRedrive, Stream, get_future_time, list_states

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.long("dead_letters")]


@pytest.fixture
def together() -> Callable[..., None]:
    """`together(…)` runs these functions at the same time, each with its own connection."""

    def run(*actions: Callable[[], object]) -> None:
        barrier = threading.Barrier(len(actions), timeout=30)

        def run_action(act: Callable[[], object]) -> None:
            barrier.wait()
            try:
                act()
            finally:
                connection.close()

        with ThreadPoolExecutor(len(actions)) as pool:
            for future in [pool.submit(run_action, act) for act in actions]:
                future.result(timeout=60)

    return run


def fast_forward(job: RedriveJob) -> RedriveJob:
    """Let the redrive select its messages, skip its first waves, and send as fast as possible."""
    job.refresh_from_db()
    sending.advance(job.pk, seconds=0)
    RedriveJob.objects.filter(pk=job.pk).update(state="running", wave=2, rate_per_minute=60_000, next_send_at=None)
    return job


def make_worker(job: RedriveJob) -> Callable[[], None]:
    def work() -> None:
        deadline = time.monotonic() + 50
        while time.monotonic() < deadline and RedriveJob.objects.needing_worker().filter(pk=job.pk).exists():
            sending.advance(job.pk, seconds=0.2)
            # `advance` returns immediately if another worker holds the redrive.
            time.sleep(0.005)

    return work


@pytest.mark.long("dead_letters")
def test_two_workers_send_each_letter_once_and_each_key_in_order(
    source: DeadLetterSource, stream: Stream, start_redrive: StartRedrive, together: Callable[..., None]
) -> None:
    letters = [factories.create_letter(source, key=b"key-%d" % (number % 4)) for number in range(40)]
    job = fast_forward(start_redrive())
    together(make_worker(job), make_worker(job), background.drive_redrives)
    job.refresh_from_db()
    assert sorted(stream.read_ids()) == sorted(letter.wire_id for letter in letters), (job.state, job.paused_because)
    keys_by_id = {letter.wire_id: letter.ordering_key for letter in letters}
    for key in set(keys_by_id.values()):
        assert [wire_id for wire_id in stream.read_ids() if keys_by_id[wire_id] == key] == [
            letter.wire_id for letter in letters if letter.ordering_key == key
        ]
    assert jobs.get_progress(job).sent == 40


@pytest.mark.long("dead_letters")
def test_concurrent_redrives_send_each_letter_once(
    source: DeadLetterSource, stream: Stream, start_redrive: StartRedrive, together: Callable[..., None]
) -> None:
    letters = [factories.create_letter(source, key=b"key-%d" % (number % 2)) for number in range(20)]
    jobs = [fast_forward(start_redrive(*letters[start::2])) for start in (0, 1)]
    together(*map(make_worker, jobs))
    assert sorted(stream.read_ids()) == sorted(letter.wire_id for letter in letters)


@pytest.mark.long("dead_letters")
def test_cancelling_during_sending_keeps_exact_counts(
    source: DeadLetterSource,
    stream: Stream,
    start_redrive: StartRedrive,
    together: Callable[..., None],
    ops_on_call: Person,
) -> None:
    for _ in range(60):
        factories.create_letter(source, key=b"one after the other")
    job = fast_forward(start_redrive())

    def interrupt() -> None:
        with suppress(DomainError):
            jobs.pause(job, reason="Wait", by=ops_on_call)
        with suppress(DomainError):
            jobs.resume(job, by=ops_on_call)
        with suppress(DomainError):
            jobs.cancel(job, reason="Enough", by=ops_on_call)

    together(make_worker(job), interrupt)
    progress = jobs.get_progress(job)
    assert progress.sent == len(stream.read_ids()) == list_states(source).count("published")
    assert progress.cancelled == list_states(source).count("open") == 60 - progress.sent
    assert set(stream.read_ids()) == set(DeadLetter.objects.of_state("published").values_list("wire_id", flat=True))


def test_edit_saved_during_selection_is_used(
    source: DeadLetterSource,
    start_redrive: StartRedrive,
    together: Callable[..., None],
    ops_on_call: Person,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """The selection waits for the lock of the message's row. What it read before is then outdated."""
    letter = factories.create_letter(source)
    job = start_redrive()
    record, is_locked = events.record, threading.Event()

    def record_when_blocked(kind: str, **kwargs: Any) -> Event:
        if kind == "letter.edited":
            is_locked.set()
            wait_until(has_waiting_lock)
        return record(kind, **kwargs)

    def gather() -> None:
        assert is_locked.wait(timeout=30)
        sending.advance(job.pk)

    monkeypatch.setattr(events, "record", record_when_blocked)
    save_edit = functools.partial(
        edits.edit, letter, body=b'{"order": 2}', headers=[], reason="Wrong order", by=ops_on_call
    )
    together(save_edit, gather)
    assert RedriveItem.objects.get().edit == letter.edits.get()
    job.refresh_from_db()
    assert (job.state, job.second_because) == ("awaiting_approval", "it contains an edited message")


def has_waiting_lock() -> bool:
    with connection.cursor() as cursor:
        cursor.execute("SELECT EXISTS (SELECT FROM pg_locks WHERE NOT granted)")
        [waits] = cursor.fetchone()
    return bool(waits)


def wait_until(condition: Callable[[], bool]) -> None:
    for _ in range(600):
        if condition():
            return
        time.sleep(0.05)
    raise AssertionError("it did not come about in time")


@pytest.mark.long("dead_letters")
def test_send_is_recorded_after_losing_the_database_connection(
    source: DeadLetterSource, stream: Stream, start_redrive: StartRedrive, monkeypatch: pytest.MonkeyPatch
) -> None:
    letter = factories.create_letter(source)
    job = start_redrive()
    send = sending._send_all

    def send_and_disconnect(brokers: Mapping[str, Broker], claims: Sequence[Claim], lease: Lease) -> list[SendResult]:
        outcomes = send(brokers, claims, lease)
        with connection.cursor() as cursor:
            cursor.execute("SELECT pg_backend_pid()")
            [number] = cursor.fetchone()
        with database.connect_as_owner() as other:
            other.execute("SELECT pg_terminate_backend(%s)", [number])
        return outcomes

    monkeypatch.setattr(sending, "_send_all", send_and_disconnect)
    assert sending.advance(job.pk) == 1
    assert (list_states(source), stream.read_ids()) == (["published"], [letter.wire_id])
    assert RedriveAttempt.objects.get().state == "confirmed"


@pytest.mark.long("dead_letters")
def test_a_report_that_arrives_while_a_batch_is_settled_counts(
    source: DeadLetterSource,
    start_redrive: StartRedrive,
    together: Callable[..., None],
    monkeypatch: pytest.MonkeyPatch,
    ops_on_call: Person,
) -> None:
    """The processes wait for each other where necessary, and no update is lost."""
    count = 60
    for _ in range(count):
        factories.create_letter(source)
    job = fast_forward(start_redrive())
    RedriveJob.objects.filter(pk=job.pk).update(needs_second=False)
    settle = settling.settle

    def settle_concurrently(outcomes: Sequence[SendResult]) -> None:
        attempts = [outcome.claim.attempt.pk for outcome in outcomes]
        together(
            lambda: settle(outcomes),
            lambda: returns.resolve(factories.get_integration(source), reversed(attempts)),
            lambda: returns.resolve(factories.get_integration(source), attempts[::2]),
            lambda: recovery.expire_attempts(at=get_future_time()),
        )

    monkeypatch.setattr(settling, "settle", settle_concurrently)
    make_worker(job)()
    assert (set(list_states(source)), count_imbalance()) == ({"resolved"}, 0)
    job.refresh_from_db()
    assert job.state == "finished"


@pytest.mark.long("dead_letters")
def test_retention_takes_no_letter_from_a_redrive_in_a_race(
    source: DeadLetterSource,
    stream: Stream,
    start_redrive: StartRedrive,
    together: Callable[..., None],
    ops_on_call: Person,
) -> None:
    """The redrive is resumed at the same time as the retention of its messages ends."""
    for _ in range(40):
        factories.create_letter(source)
    job = fast_forward(start_redrive())
    RedriveJob.objects.filter(pk=job.pk).update(state="paused")

    def resume() -> None:
        with suppress(DomainError):
            jobs.resume(job, by=ops_on_call)
        make_worker(job)()

    together(
        resume,
        lambda: collecting.prune(at=get_future_time(days=31)),
        make_worker(job),
        lambda: collecting.prune(at=get_future_time(days=31)),
    )
    job.refresh_from_db()
    assert (job.state, count_imbalance()) == ("finished", 0)
    assert ("expired" in list_states(source), len(stream.read_ids())) == (False, 40)
    assert len(set(stream.read_ids())) == len(stream.read_ids())


@pytest.mark.parametrize("stalls_after", [1, 2, 3])
def test_a_worker_that_stalls_while_taking_its_lease_never_shares_a_fence(
    source: DeadLetterSource, start_redrive: StartRedrive, together: Callable[..., None], stalls_after: int
) -> None:
    factories.create_letter(source)
    job = fast_forward(start_redrive())
    taken_leases, cursors = [], []

    def take_over() -> None:
        RedriveJob.objects.update(lease_until=None)
        taken_leases.append(leases.take(job.pk))
        RedriveJob.objects.update(lease_until=None)

    def stall(execute: Callable[..., Any], *arguments: Any) -> Any:
        cursors.append(execute(*arguments))
        if len(cursors) == stalls_after:
            together(take_over)
        return cursors[-1]

    with connection.execute_wrapper(stall):
        stalled_lease = leases.take(job.pk)
    [successor] = taken_leases
    assert successor
    assert stalled_lease is None or stalled_lease.fence < successor.fence
