"""What the broker's answer means when something else has happened since the message was claimed."""

import pytest
from django.utils import timezone

from registry.dead_letters.redrives import claiming, jobs, leases, returns, settling
from registry.dead_letters.redrives.settling import AttemptOutcome, SendResult
from tests import letters
from tests.registry.dead_letters.redrives.progressing import build_returned_message, gather
from tests.registry.dead_letters.redrives.redriving import list_states, release_lease


@pytest.fixture
def job(source, start_redrive):
    return start_redrive(letters.create_letter(source, key=b"same"))


@pytest.fixture
def claim(job):
    return claiming.claim(gather(job), resends=False)[0]


def test_an_unsent_message_of_a_cancelled_redrive_is_reopened(source, job, claim, ops_on_call):
    jobs.cancel(job, reason="Not now", by=ops_on_call)
    settling.settle([SendResult(claim, AttemptOutcome.NOT_SENT, "Out of time")])
    assert (list_states(source), job.items.get().state) == (["open"], "cancelled")


@pytest.mark.slow
def test_a_confirmation_during_a_refused_resend_counts(source, job, claim):
    lease = leases.take(release_lease(job).pk)
    assert lease
    [resend] = claiming.claim(lease, resends=True)
    settling.settle([SendResult(claim, AttemptOutcome.CONFIRMED)])
    settling.settle([SendResult(resend, AttemptOutcome.REFUSED, "Full")])
    assert list_states(source) == ["published"]


@pytest.mark.slow
def test_a_refused_attempt_cannot_come_back(source, claim):
    settling.settle([SendResult(claim, AttemptOutcome.REFUSED, "Full")])
    lineage = returns.record_return(source, build_returned_message(claim.attempt), timezone.now())
    assert lineage.ignored_reason == "Its headers name a redrive attempt that was not sent."
    assert list_states(source) == ["open"]


@pytest.mark.long("dead_letters")
def test_a_refusal_reopens_only_the_messages_of_its_key(source, claim, start_redrive):
    later_job = start_redrive(*(letters.create_letter(source, key=key) for key in (b"same", b"other", b"third")))
    lease = gather(later_job)
    settling.settle([SendResult(claim, AttemptOutcome.REFUSED, "Full")])
    claiming.claim(lease, resends=False)
    assert list_states(source) == ["open", "open", "publishing", "queued"]
