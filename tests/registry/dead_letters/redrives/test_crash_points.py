"""Whichever process is killed at whichever point: no message is lost or unknowingly sent twice, and the ledger is
balanced.
"""

from collections.abc import Iterator, Mapping, Sequence
from datetime import timedelta

import pytest
from django.conf import settings
from django.utils import timezone

from registry.dead_letters import actions, ledger
from registry.dead_letters.brokers import Broker
from registry.dead_letters.redrives import claiming, gathering, jobs, leases, recovery, sending, settling, waves
from registry.dead_letters.redrives.claiming import Claim
from registry.dead_letters.redrives.leases import Lease
from registry.dead_letters.redrives.settling import SendResult
from registry.models import DeadLetterSource, Person, RedriveAttempt, RedriveItem, RedriveJob
from tests import background
from tests import letters as factories
from tests.registry.dead_letters.redrives.redriving import (
    StartRedrive,
    Stream,
    WorkerKilled,
    drive,
    kill_worker,
    list_states,
    release_lease,
)
from tests.registry.dead_letters.redrives.wire import ValkeyProxy, run_proxy

pytestmark = pytest.mark.slow

Policy = DeadLetterSource.UnknownPolicy


@pytest.fixture
def cut(source: DeadLetterSource) -> Iterator[ValkeyProxy]:
    """A connection to the source's broker that the test can interrupt."""
    with run_proxy(settings.REDIS_URL) as proxy:
        type(source.broker).objects.filter(pk=source.broker_id).update(url=proxy.url)
        yield proxy


def set_policy(source: DeadLetterSource, policy: str) -> None:
    DeadLetterSource.objects.filter(pk=source.pk).update(unknown_policy=policy)


def advance_until_killed(job: RedriveJob) -> None:
    with pytest.raises(WorkerKilled):
        sending.advance(job.pk)


def list_attempt_states(job: RedriveJob) -> list[str]:
    return list(
        RedriveAttempt.objects.filter(item__job=job).order_by("letter", "number").values_list("state", flat=True)
    )


@pytest.mark.long("dead_letters")
def test_selection_resumes_after_a_worker_crash(
    source: DeadLetterSource, stream: Stream, start_redrive: StartRedrive, monkeypatch: pytest.MonkeyPatch
) -> None:
    for _ in range(5):
        factories.create_letter(source)
    job = start_redrive()
    monkeypatch.setattr(gathering, "CHUNK", 2)
    moves = iter([ledger.move_all])
    with monkeypatch.context() as patch:
        patch.setattr(ledger, "move_all", lambda *args, **kwargs: next(moves, kill_worker)(*args, **kwargs))
        advance_until_killed(job)
    assert list_states(source) == ["queued", "queued", "open", "open", "open"]
    assert RedriveItem.objects.count() == 2
    assert drive(release_lease(job)).state == "finished"
    assert len(set(stream.read_ids())) == len(stream.read_ids()) == 5


@pytest.mark.parametrize("policy", Policy.values)
def test_crash_before_sending_follows_the_unknown_policy(
    source: DeadLetterSource, stream: Stream, start_redrive: StartRedrive, monkeypatch: pytest.MonkeyPatch, policy: str
) -> None:
    set_policy(source, policy)
    letter = factories.create_letter(source)
    job = start_redrive()
    with monkeypatch.context() as patch:
        patch.setattr(sending, "_send_all", kill_worker)
        advance_until_killed(job)
    assert (list_states(source), list_attempt_states(job), stream.read_ids()) == (["publishing"], ["claimed"], [])
    assert recovery.expire_attempts() == 0, "its lease is not over"
    job = drive(release_lease(job))
    if policy == Policy.RESEND:
        assert (list_attempt_states(job), stream.read_ids()) == (["unknown", "confirmed"], [letter.wire_id])
        assert job.state == "finished"
    else:
        assert (list_states(source), list_attempt_states(job), stream.read_ids()) == (["uncertain"], ["unknown"], [])
        assert job.trouble == "Needs a decision: it is unknown whether 1 message was delivered."


@pytest.mark.long("dead_letters")
@pytest.mark.parametrize("policy", Policy.values)
def test_lost_confirmation_follows_the_unknown_policy(
    source: DeadLetterSource,
    stream: Stream,
    start_redrive: StartRedrive,
    cut: ValkeyProxy,
    policy: str,
    ops_on_call: Person,
) -> None:
    set_policy(source, policy)
    letter = factories.create_letter(source)
    job = start_redrive()
    cut.swallows = True
    sending.advance(job.pk)
    assert (list_states(source), list_attempt_states(job), stream.read_ids()) == (
        ["uncertain"],
        ["unknown"],
        [letter.wire_id],
    )
    cut.swallows = False
    job = drive(release_lease(job))
    if policy == Policy.RESEND:
        assert (list_attempt_states(job), stream.read_ids()) == (["unknown", "confirmed"], [letter.wire_id] * 2)
    else:
        assert stream.read_ids() == [letter.wire_id]
        actions.settle_uncertain(letter, arrived=True, reason="I saw it in the topic", by=ops_on_call)
        assert list_states(source) == ["published"]
    assert drive(job).state == "finished"


@pytest.mark.long("dead_letters")
def test_late_confirmation_overrides_a_manual_not_arrived_decision(
    source: DeadLetterSource,
    stream: Stream,
    start_redrive: StartRedrive,
    ops_on_call: Person,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    set_policy(source, Policy.HOLD)
    letter = factories.create_letter(source)
    job = start_redrive()
    send = sending._send_all

    def send_and_settle_manually(
        brokers: Mapping[str, Broker], claims: Sequence[Claim], lease: Lease
    ) -> list[SendResult]:
        outcomes = send(brokers, claims, lease)
        release_lease(job)
        actions.settle_uncertain(letter, arrived=False, reason="I did not see it", by=ops_on_call)
        return outcomes

    monkeypatch.setattr(sending, "_send_all", send_and_settle_manually)
    sending.advance(job.pk)
    assert (list_states(source), list_attempt_states(job), stream.read_ids()) == (
        ["published"],
        ["confirmed"],
        [letter.wire_id],
    )
    assert drive(job).state == "finished"
    assert stream.read_ids() == [letter.wire_id]


@pytest.mark.long("dead_letters")
def test_unconfirmed_message_is_resent_a_limited_number_of_times(
    source: DeadLetterSource, stream: Stream, start_redrive: StartRedrive, cut: ValkeyProxy
) -> None:
    set_policy(source, Policy.RESEND)
    factories.create_letter(source)
    job = start_redrive()
    cut.swallows = True
    for _ in range(waves.MAX_RESENDS + 2):
        sending.advance(release_lease(job).pk)
    assert list_attempt_states(job) == ["unknown"] * waves.MAX_RESENDS
    assert len(stream.read_ids()) == waves.MAX_RESENDS
    assert list_states(source) == ["uncertain"]


def test_crash_after_confirmation_leaves_the_letter_uncertain(
    source: DeadLetterSource, stream: Stream, start_redrive: StartRedrive, monkeypatch: pytest.MonkeyPatch
) -> None:
    set_policy(source, Policy.HOLD)
    letter = factories.create_letter(source)
    job = start_redrive()
    with monkeypatch.context() as patch:
        patch.setattr(settling, "settle", kill_worker)
        advance_until_killed(job)
    assert (list_states(source), stream.read_ids()) == (["publishing"], [letter.wire_id])
    drive(release_lease(job))
    assert (list_states(source), list_attempt_states(job), stream.read_ids()) == (
        ["uncertain"],
        ["unknown"],
        [letter.wire_id],
    )


@pytest.mark.long("dead_letters")
@pytest.mark.parametrize("policy", Policy.values)
def test_confirmation_from_a_worker_with_an_expired_lease_counts(
    source: DeadLetterSource, stream: Stream, start_redrive: StartRedrive, monkeypatch: pytest.MonkeyPatch, policy: str
) -> None:
    set_policy(source, policy)
    letter = factories.create_letter(source)
    job = start_redrive()
    send = sending._send_all

    def send_and_lose_lease(brokers: Mapping[str, Broker], claims: Sequence[Claim], lease: Lease) -> list[SendResult]:
        outcomes = send(brokers, claims, lease)
        monkeypatch.setattr(sending, "_send_all", send)
        drive(release_lease(job), limit=1)
        return outcomes

    monkeypatch.setattr(sending, "_send_all", send_and_lose_lease)
    sending.advance(job.pk)
    if policy == Policy.RESEND:
        assert (list_attempt_states(job), stream.read_ids()) == (["confirmed", "confirmed"], [letter.wire_id] * 2)
    else:
        assert (list_attempt_states(job), stream.read_ids()) == (["confirmed"], [letter.wire_id])
    assert drive(job).state == "finished"
    assert list_states(source) == ["presumed_resolved"]


def test_a_worker_that_lost_its_redrive_claims_nothing_more(
    source: DeadLetterSource, stream: Stream, start_redrive: StartRedrive, monkeypatch: pytest.MonkeyPatch
) -> None:
    for _ in range(3):
        factories.create_letter(source)
    job = start_redrive()
    sending.advance(job.pk)
    lease = leases.take(job.pk)
    assert lease is not None
    RedriveJob.objects.update(fence=lease.fence + 1, wave=2, state="running")
    with pytest.raises(leases.LostLease):
        claiming.claim(lease, resends=True)
    assert list_states(source) == ["published", "queued", "queued"]


@pytest.mark.long("dead_letters")
def test_unsent_letter_is_requeued_when_the_lease_ends(
    source: DeadLetterSource, stream: Stream, start_redrive: StartRedrive, monkeypatch: pytest.MonkeyPatch
) -> None:
    factories.create_letter(source)
    job = start_redrive()
    with monkeypatch.context() as patch:
        patch.setattr(Lease, "may_send", property(lambda _: False))
        assert sending.advance(job.pk) == 0
    assert (list_states(source), list_attempt_states(job), stream.read_ids()) == (["queued"], ["refused"], [])
    assert drive(job).state == "finished"
    assert len(stream.read_ids()) == 1


def test_missing_topic_reopens_the_letter_and_pauses_the_redrive(
    source: DeadLetterSource, stream: Stream, start_redrive: StartRedrive
) -> None:
    for _ in range(3):
        factories.create_letter(source)
    stream.client.delete(stream.name)
    job = drive(start_redrive())
    assert list_states(source) == ["open", "queued", "queued"]
    assert (job.state, job.paused_because) == ("paused", "The last message was refused.")
    item = RedriveItem.objects.order_by("position").first()
    assert item is not None
    assert (item.state, item.note) == ("refused", f"There is no stream {stream.name}.")


@pytest.mark.long("dead_letters")
def test_refused_resend_leaves_an_earlier_attempt_uncertain(
    source: DeadLetterSource, stream: Stream, start_redrive: StartRedrive, cut: ValkeyProxy
) -> None:
    set_policy(source, Policy.RESEND)
    factories.create_letter(source)
    job = start_redrive()
    cut.swallows = True
    sending.advance(job.pk)
    cut.swallows = False
    stream.client.delete(stream.name)
    sending.advance(release_lease(job).pk)
    assert list_attempt_states(job)[:2] == ["unknown", "refused"]
    assert list_states(source) == ["uncertain"], "it may have arrived before the stream went"


def test_unreachable_broker_uses_no_attempt(
    source: DeadLetterSource, stream: Stream, start_redrive: StartRedrive
) -> None:
    factories.create_letter(source)
    original_url = source.broker.url
    type(source.broker).objects.update(url="redis://127.0.0.1:1/0")
    job = start_redrive()
    for _ in range(2):
        assert sending.advance(job.pk) == 0
    job.refresh_from_db()
    assert (job.state, job.setbacks, list_attempt_states(job)) == ("canary", 2, [])
    assert job.trouble.startswith("Redis is not responding")
    assert job.next_send_at is not None
    assert background.drive_redrives() == 0, "it waits a little"
    type(source.broker).objects.update(url=original_url)
    assert drive(job).state == "finished"


@pytest.mark.long("dead_letters")
def test_restore_pauses_all_redrives(
    source: DeadLetterSource,
    stream: Stream,
    start_redrive: StartRedrive,
    zoe: Person,
    ops_on_call: Person,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    set_policy(source, Policy.RESEND)
    for _ in range(3):
        factories.create_letter(source, key=b"same")
    job = start_redrive()
    with monkeypatch.context() as patch:
        patch.setattr(settling, "settle", kill_worker)
        advance_until_killed(job)
    waiting = start_redrive(factories.create_letter(source))
    before = source.letters.latest("pk").pk
    assert recovery.recover_after_restore(by=zoe) == (3, 2)
    assert list_states(source) == ["uncertain", "uncertain", "uncertain", "open"]
    for redrive in (job, waiting):
        redrive.refresh_from_db()
        assert (redrive.state, redrive.paused_because) == ("paused", "The database was restored from a backup.")
    assert background.drive_redrives() == 0
    assert len(stream.read_ids()) == 1
    jobs.resume(waiting, by=ops_on_call)
    drive(waiting)
    assert factories.create_letter(source).pk > before + recovery.SKIPPED_NUMBERS, (
        "numbers under way are not given again"
    )


@pytest.mark.long("dead_letters")
def test_letters_with_the_same_key_do_not_deadlock_after_restore(
    source: DeadLetterSource, stream: Stream, start_redrive: StartRedrive, zoe: Person, ops_on_call: Person
) -> None:
    set_policy(source, Policy.RESEND)
    same = [factories.create_letter(source, key=b"same") for _ in range(3)]
    other = factories.create_letter(source, key=b"other")
    job = start_redrive()
    while list_states(source) != ["queued"] * 4 or not RedriveJob.objects.get().total:
        sending.advance(job.pk, seconds=0)
    assert recovery.recover_after_restore(by=zoe) == (4, 1)
    younger = factories.create_letter(source, key=b"same")
    jobs.resume(job, by=ops_on_call)
    assert drive(job).state == "finished"
    assert [wire_id for wire_id in stream.read_ids() if wire_id != other.wire_id] == [letter.wire_id for letter in same]
    assert drive(start_redrive(younger)).state == "finished"


def test_uncertain_letter_blocks_its_key_except_older_uncertain_letters() -> None:
    now = timezone.now()
    older, current, younger = (claiming.Age(now + timedelta(seconds=step), step + 2) for step in (-1, 0, 1))
    blocked = {
        (name, state): claiming.Blockers({}, set(), {"same": age}, {}).blocks(
            claiming.Candidate(1, 1, state, "same", current)
        )
        for name, age in (("older", older), ("younger", younger))
        for state in ("waiting", "uncertain")
    }
    assert not claiming.Blockers({}, set(), {"same": current}, {}).blocks(
        claiming.Candidate(1, 1, "uncertain", "same", current)
    )
    assert {which for which, holds in blocked.items() if holds} == {
        *(("older", "waiting"), ("older", "uncertain"), ("younger", "waiting")),
    }
