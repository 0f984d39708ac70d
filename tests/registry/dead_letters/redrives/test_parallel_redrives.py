"""Several simultaneous redrives: none blocks another, and together they respect the limits of each."""

import logging
from contextlib import AbstractContextManager
from datetime import timedelta

import pytest
from django.utils import timezone

from registry.dead_letters import brokers
from registry.dead_letters.connecting import connections
from registry.dead_letters.redrives import jobs, leases, sending
from registry.dead_letters.redrives.plan import make_plan
from registry.dead_letters.redrives.selector import Selector
from registry.models import Broker, DeadLetter, DeadLetterSource, Integration, Person, RedriveJob
from registry.releases import overrides
from tests import background, sample_data
from tests import letters as factories
from tests.letters import set_second_person_limit
from tests.registry.dead_letters.redrives import redriving
from tests.registry.dead_letters.redrives.redriving import StartRedrive, Stream, drive

pytestmark = pytest.mark.slow


def test_unexpected_error_in_a_redrive_blocks_no_other(
    source: DeadLetterSource, stream: Stream, start_redrive: StartRedrive, caplog: pytest.LogCaptureFixture
) -> None:
    broken, sound = (
        start_redrive(factories.create_letter(source)),
        start_redrive(letter := factories.create_letter(source)),
    )
    RedriveJob.objects.filter(pk=broken.pk).update(selector=["secret"])
    RedriveJob.objects.filter(pk=sound.pk).update(next_send_at=timezone.now())
    with caplog.at_level(logging.ERROR, logger="registry"):
        assert background.drive_redrives() == 1
    assert stream.read_ids() == [letter.wire_id]
    broken.refresh_from_db()
    assert (broken.state, broken.setbacks, broken.lease_until) == ("selecting", 1, None)
    assert broken.trouble == "ValueError while sending. See the worker's log."
    assert broken.next_send_at
    assert broken.next_send_at > timezone.now()
    [log_line] = [record.getMessage() for record in caplog.records]
    assert log_line.startswith(f"ValueError in redrive {broken.pk}, at ")
    assert "secret" not in caplog.text


@pytest.mark.long("dead_letters")
def test_broken_broker_client_blocks_no_other_redrive(
    source: DeadLetterSource,
    stream: Stream,
    start_redrive: StartRedrive,
    approved: Integration,
    ops_on_call: Person,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    elsewhere = redriving.create_source(approved, stream.name, by=ops_on_call)
    broken = redriving.start_redrive(elsewhere, factories.create_letter(elsewhere), by=ops_on_call)
    sound = start_redrive(letter := factories.create_letter(source))
    RedriveJob.objects.filter(pk=sound.pk).update(next_send_at=timezone.now() - timedelta(seconds=1))
    real_open = connections.open

    def open_or_fail(broker: Broker, *args: str) -> AbstractContextManager[brokers.Broker]:
        if broker == elsewhere.broker:
            raise TypeError("redis://:password@valkey")
        return real_open(broker, *args)

    monkeypatch.setattr(connections, "open", open_or_fail)
    assert background.drive_redrives() == 1
    assert stream.read_ids() == [letter.wire_id]
    broken.refresh_from_db()
    assert (broken.state, broken.setbacks) == ("canary", 1)
    assert "password" not in broken.trouble
    assert broken.trouble.startswith("TypeError")


def test_second_approver_threshold_counts_across_redrives(
    source: DeadLetterSource,
    start_redrive: StartRedrive,
    ops_on_call: Person,
    cora: Person,
    zoe: Person,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    set_second_person_limit(source, 4)
    cora.groups.add(sample_data.get_group("on-call"))
    dead_letters = [factories.create_letter(source) for _ in range(8)]
    first = select_messages(start_redrive(*dead_letters[:3]))
    assert (first.state, first.second_because) == ("canary", "")
    because = "together with the 3 that Otto Ops sent alone in the last 24 hours, 5 messages are more than 4"
    assert get_approval_reason(source, dead_letters[3:5], by=ops_on_call) == because
    assert (
        get_approval_reason(source, dead_letters[3:4], by=ops_on_call),
        get_approval_reason(source, dead_letters[3:7], by=cora),
    ) == ("", "")
    second = select_messages(start_redrive(*dead_letters[3:5]))
    assert (second.state, second.second_because) == ("awaiting_approval", because)
    jobs.approve(second, by=zoe)
    assert get_approval_reason(source, dead_letters[5:6], by=ops_on_call) == "", "two people agreed to the second"
    jobs.cancel(first, reason="Not now", by=ops_on_call)
    assert get_approval_reason(source, dead_letters[:3] + dead_letters[5:6], by=ops_on_call) == "", (
        "what was cancelled was not sent"
    )


@pytest.mark.long("dead_letters")
def test_old_redrives_do_not_count_toward_the_approval_threshold(
    source: DeadLetterSource, start_redrive: StartRedrive, ops_on_call: Person, monkeypatch: pytest.MonkeyPatch
) -> None:
    set_second_person_limit(source, 4)
    dead_letters = [factories.create_letter(source) for _ in range(6)]
    first = drive(start_redrive(*dead_letters[:3]))
    assert first.state == "finished"
    assert get_approval_reason(source, dead_letters[3:], by=ops_on_call).startswith(
        "together with the 3 that Otto Ops sent alone"
    )
    RedriveJob.objects.filter(pk=first.pk).update(started_at=timezone.now() - timedelta(hours=25))
    assert get_approval_reason(source, dead_letters[3:], by=ops_on_call) == ""


@pytest.mark.long("dead_letters")
def test_simultaneous_redrives_count_together_toward_the_approval_threshold(
    source: DeadLetterSource, start_redrive: StartRedrive, monkeypatch: pytest.MonkeyPatch
) -> None:
    set_second_person_limit(source, 4)
    dead_letters = [factories.create_letter(source) for _ in range(6)]
    jobs = [start_redrive(*dead_letters[:3]), start_redrive(*dead_letters[3:])]
    assert [job.needs_second for job in jobs] == [False, False]
    assert [select_messages(job).state for job in jobs] == ["canary", "awaiting_approval"]


@pytest.mark.long("dead_letters")
def test_lowered_rate_limit_slows_a_running_redrive(
    source: DeadLetterSource, start_redrive: StartRedrive, ops_on_call: Person
) -> None:
    for _ in range(40):
        factories.create_letter(source)
    job = start_redrive(rate_per_minute=600)
    patch = {"contracts": {"payments-api": {"rate_limit": {"requests_per_minute": 120}}}}
    place = source.broker.environment
    override = overrides.begin(factories.get_integration(source), place, patch=patch, reason="Overload", by=ops_on_call)
    assert measure_rate(job) == (120, "Slowed to 120 a minute: payments-api allows 120.")
    overrides.end(override, by=ops_on_call)
    assert measure_rate(job) == (600, "")


@pytest.mark.long("dead_letters")
def test_redrives_to_the_same_topic_share_its_rate_limit(
    source: DeadLetterSource, start_redrive: StartRedrive, ops_on_call: Person
) -> None:
    dead_letters = [factories.create_letter(source) for _ in range(90)]
    first, second, third = (
        fast_forward(start_redrive(*dead_letters[start::3], rate_per_minute=600)) for start in range(3)
    )
    jobs.pause(third, reason="Later", by=ops_on_call)
    shared = "Slowed to 300 a minute: payments-api allows 600, shared by 2 redrives."
    assert (measure_rate(first), measure_rate(second)) == ((300, shared), (300, shared))
    jobs.cancel(first, reason="The other goes before", by=ops_on_call)
    assert measure_rate(second) == (600, "")


def test_a_redrive_that_shares_a_small_limit_with_many_still_moves() -> None:
    assert leases.RateShare(limit=2, contract="payments-api", redrives=5).per_minute == 1


def fast_forward(job: RedriveJob) -> RedriveJob:
    """Let the redrive select its messages, and skip its first waves."""
    select_messages(job)
    RedriveJob.objects.filter(pk=job.pk).update(state="running", wave=2)
    return job


def measure_rate(job: RedriveJob) -> tuple[int, str]:
    """Return the messages that the redrive sends per minute, and its explanation."""
    started = timezone.now()
    RedriveJob.objects.filter(pk=fast_forward(job).pk).update(next_send_at=started)
    sent_count = sending.advance(job.pk, seconds=1)
    job.refresh_from_db()
    assert job.next_send_at
    return round(sent_count * timedelta(minutes=1) / (job.next_send_at - started)), job.trouble


def get_approval_reason(source: DeadLetterSource, dead_letters: list[DeadLetter], *, by: Person) -> str:
    """Return the plan's reason why a second person has to approve."""
    return make_plan(source, Selector(letters=tuple(letter.pk for letter in dead_letters)), by=by).second_because


def select_messages(job: RedriveJob) -> RedriveJob:
    """Let the redrive select its messages, without sending any."""
    while job.state == RedriveJob.State.SELECTING:
        sending.advance(job.pk, seconds=0)
        job.refresh_from_db()
    return job
