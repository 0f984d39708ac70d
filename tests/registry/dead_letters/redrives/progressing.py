"""Takes a redrive through its steps, and moves its times back so that tests needn't wait."""

import math
from datetime import timedelta

from django.db.models import F

from registry.dead_letters.brokers import BrokerMessage, Headers
from registry.dead_letters.redrives import gathering, leases
from registry.models import RedriveAttempt, RedriveItem, RedriveJob
from tests import background


def wait(seconds=601):
    job = run_cycles(RedriveJob.objects.latest("pk"), 1)
    let_time_pass(seconds)
    return run_cycles(job)


def build_headers(attempt: RedriveAttempt) -> Headers:
    return (("x-registry-attempt", str(attempt.pk)), ("x-registry-root", str(attempt.letter_id)))


def build_returned_message(attempt: RedriveAttempt, *extra_headers: tuple[str, str]) -> BrokerMessage:
    return BrokerMessage("1-1", b"{}", (*build_headers(attempt), *extra_headers), message_id=attempt.wire_id)


def gather(job):
    """Queue the messages without sending them, and return the worker's lease."""
    lease = leases.take(job.pk)
    assert lease
    gathering.gather(lease, math.inf)
    return lease


def run_cycles(job: RedriveJob, count: int = 3) -> RedriveJob:
    for _ in range(count):
        RedriveJob.objects.update(next_send_at=None, next_check_at=None, rate_per_minute=60_000)
        background.drive_redrives()
    job.refresh_from_db()
    return job


def let_time_pass(seconds: int) -> None:
    past = timedelta(seconds=seconds)
    RedriveItem.objects.update(read_at=F("read_at") - past, settled_at=F("settled_at") - past)
