"""Sends the messages of redrives. Each attempt is committed before it is sent, and its result is recorded afterwards in
one transaction.

Several workers may run. A redrive has a lease and a fence; a worker that lost its lease only records results it is
certain of.
"""

import logging
import time
from collections.abc import Sequence
from datetime import timedelta

from django.db.models import Exists, F, OuterRef, Q
from django.utils import timezone

from registry.dead_letters import connections, guarantees, restore_detection
from registry.dead_letters.brokers import Broker, BrokerError, Sent
from registry.dead_letters.masking import Mask
from registry.dead_letters.payloads import Opened, why_sealed
from registry.dead_letters.redrives.claiming import Claim, claim
from registry.dead_letters.redrives.gathering import gather
from registry.dead_letters.redrives.leases import Lease, Lost, Share, take
from registry.dead_letters.redrives.plan import grace
from registry.dead_letters.redrives.recovery import presume, sweep
from registry.dead_letters.redrives.route import Route, route_of
from registry.dead_letters.redrives.settling import Known, Told, settle_patiently
from registry.dead_letters.redrives.waves import (
    UNREAD,
    go_on,
    has_work,
    keep_waiting,
    put_off,
    set_back,
    stop,
    too_many_back,
    was_read,
)
from registry.errors import kind_and_place
from registry.models import RedriveItem, RedriveJob
from registry.services.text import truncate

log = logging.getLogger(__name__)
SLICE_S = 4.0
"""How many seconds a worker processes one redrive before it turns to the others."""
MAX_WHY_LENGTH = 400
MAX_UNREAD = timedelta(minutes=5)
"""How long a redrive continues, in addition to its grace period, while its dead letter queue can't be read and new
failures would go unnoticed.
"""
Item = RedriveItem.State
Job = RedriveJob.State


def drive() -> int:
    """Run one cycle: mark attempts without a result as unknown, presume messages resolved, and continue all redrives.
    Return the number of messages sent.
    """
    restore_detection.look()
    sweep()
    presume()
    now = timezone.now()
    due = (
        RedriveJob.objects.needing_worker()
        .without_lease(now)
        .filter(Q(next_send_at__isnull=True) | Q(next_send_at__lte=now))
    )
    return sum(
        _advance_apart(key)
        for key in list(due.order_by(F("next_send_at").asc(nulls_first=True)).values_list("pk", flat=True))
    )


def _advance_apart(job_pk: int) -> int:
    """Continue one redrive, so that an error doesn't stop the others. The client's error text may contain a password,
    so it isn't shown.
    """
    try:
        return advance(job_pk)
    except Exception as problem:
        kind, where = kind_and_place(problem)
        log.error("%s in redrive %s, at %s", kind, job_pk, where)
        put_off(job_pk, f"{kind} while sending. See the worker's log.")
        return 0


def advance(job_pk: int, *, seconds: float = SLICE_S) -> int:
    """Continue one redrive for up to `seconds`. Return the number of messages sent."""
    lease = take(job_pk)
    if lease is None:
        return 0
    until = time.monotonic() + seconds
    try:
        if lease.job.state == Job.SELECTING:
            gather(lease, until)
        return _send_waves(lease, until)
    except Lost:
        return 0
    finally:
        RedriveJob.objects.filter(pk=job_pk, fence=lease.fence).update(lease_until=None)


def _send_waves(lease: Lease, until: float) -> int:
    """Send messages at the allowed rate until none is left or the time is over. Return how many were sent."""
    job, sent = lease.job, 0
    if job.state not in (Job.CANARY, Job.RUNNING):
        return 0
    route = route_of(job.source)
    if why := route.refusal or why_sealed(job.source):
        return stop(lease, why)
    if why := _held_up(job, route):
        return keep_waiting(lease, why)
    resends = guarantees.unknown_policy(route) == "resend"
    if not has_work(job, resends=resends):
        return go_on(lease)
    lease.share = _share(job, route)
    try:
        with connections.open(job.source.broker, job.source.topic, job.source.topic_kind) as broker:
            while time.monotonic() < until and _wait_for_rate(lease.job, until):
                if why := too_many_back(lease.job):
                    return stop(lease, why)
                claims = claim(lease, resends=resends)
                if not claims:
                    break
                told = _send_all(broker, claims, lease)
                settle_patiently(told)
                sent += sum(each.known != Known.NOT_SENT for each in told)
                if lost := next((each.why for each in told if each.known in (Known.NOT_SENT, Known.UNKNOWN)), ""):
                    raise BrokerError(lost)
    except BrokerError as problem:
        return set_back(lease, str(problem))
    return sent if sent and has_work(lease.job, resends=resends) else sent + go_on(lease)


def _held_up(job: RedriveJob, route: Route) -> str:
    """Return why nothing can be sent at the moment (an open circuit breaker, or a source that isn't read), or ""."""
    if breaker := route.open_breaker():
        return f"Waiting for the circuit breaker. {breaker}"
    lately = timezone.now() - MAX_UNREAD - grace(job.source)
    return UNREAD if job.state == Job.RUNNING and not was_read(job, lately) else ""


def _share(job: RedriveJob, route: Route) -> Share | None:
    """Return the redrive's share of the rate limit. Computed for each time slice, because overrides and other redrives
    change it.
    """
    if route.limit is None:
        return None
    source, waiting = job.source, RedriveItem.objects.filter(job=OuterRef("pk"), state=Item.WAITING)
    there = {"source__integration": source.integration_id, "source__broker__environment": source.broker.environment_id}
    others = RedriveJob.objects.filter(state__in=(Job.CANARY, Job.RUNNING), source__topic=source.topic, **there)
    return Share(*route.limit, redrives=1 + others.exclude(pk=job.pk).filter(Exists(waiting)).count())


def _wait_for_rate(job: RedriveJob, until: float) -> bool:
    """Wait until the rate allows the next message. Return whether that is before `until`."""
    wait = ((job.next_send_at or timezone.now()) - timezone.now()).total_seconds()
    if time.monotonic() + wait >= until:
        return False
    if wait > 0:
        time.sleep(wait)
    return True


def _send_all(broker: Broker, claims: Sequence[Claim], lease: Lease) -> list[Told]:
    """Send the messages one by one. Stop if the broker doesn't respond, or if the lease is about to end."""
    told: list[Told] = []
    stopped = ""
    for each in claims:
        if not stopped and not lease.may_send:
            stopped = "It was too late to send it."
        if stopped:
            told.append(Told(each, Known.NOT_SENT, stopped))
            continue
        try:
            outcome = broker.send(each.message)
            told.append(Told(each, _KNOWN[outcome.sent], _clean_answer(outcome.why, each)))
            stopped = told[-1].why if outcome.sent == Sent.UNKNOWN else ""
        except BrokerError as problem:
            stopped = truncate(str(problem), MAX_WHY_LENGTH)
            told.append(Told(each, Known.NOT_SENT, stopped))
        except Exception as surprise:
            log.exception("sending failed in a way its client does not speak of")
            stopped = _clean_answer(f"{type(surprise).__name__}: {surprise}", each)
            told.append(Told(each, Known.UNKNOWN, stopped))
    return told


def _clean_answer(answer: str, claim: Claim) -> str:
    """A broker's answer may quote the message, including masked values and characters that the database refuses."""
    if not answer:
        return ""
    mask = Mask(claim.attempt.letter.source.masked).bind(Opened(claim.message.body, claim.message.headers))
    return truncate(mask.redact(answer), MAX_WHY_LENGTH)


_KNOWN = {
    Sent.CONFIRMED: Known.CONFIRMED,
    Sent.REFUSED: Known.REFUSED,
    Sent.UNFIT: Known.UNFIT,
    Sent.UNKNOWN: Known.UNKNOWN,
}
