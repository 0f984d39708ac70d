"""Sends the messages of redrives. Each attempt is committed before it is sent, and its result is recorded afterwards in
one transaction.

Several workers may run. A redrive has a lease and a fence; a worker that lost its lease only records results it is
certain of.
"""

import logging
import time
from collections.abc import Mapping, Sequence
from contextlib import ExitStack
from datetime import timedelta

from django.db.models import Exists, F, OuterRef, Q, QuerySet
from django.utils import timezone

from registry.dead_letters import guarantees, restore_detection
from registry.dead_letters.brokers import Broker, BrokerBusy, BrokerError, SendingForbidden, SendStatus
from registry.dead_letters.brokers.base import DestinationFull
from registry.dead_letters.connecting import connections
from registry.dead_letters.content.payloads import PlainPayload, find_decryption_problem
from registry.dead_letters.content.source_schemas import bind_mask
from registry.dead_letters.redrives import reports, watching
from registry.dead_letters.redrives.claiming import Claim, claim
from registry.dead_letters.redrives.gathering import gather
from registry.dead_letters.redrives.leases import Lease, LostLease, RateShare, take
from registry.dead_letters.redrives.other_messages import ValueGuard, require_known_limit
from registry.dead_letters.redrives.recovery import expire_attempts
from registry.dead_letters.redrives.results import decide_results, record_doubt
from registry.dead_letters.redrives.round_trip import describe_doubt, sum_waits
from registry.dead_letters.redrives.route import Route, describe_open_breaker, find_refusal, load_routes
from registry.dead_letters.redrives.settling import AttemptOutcome, SendResult, settle_with_retries
from registry.dead_letters.redrives.skip_marks import SkipMarks
from registry.dead_letters.redrives.waves import (
    Wait,
    advance_when_idle,
    build_read_wait,
    find_consumer_wait,
    find_stop_reason,
    has_work,
    keep_waiting,
    postpone,
    postpone_without_lease,
    stop,
    was_read,
)
from registry.models import RedriveItem, RedriveJob
from registry.support.errors import locate_error
from registry.support.validation import truncate

log = logging.getLogger(__name__)
MAX_RUN_S = 60
SLICE_S = 4.0
"""How many seconds a worker processes one redrive before it turns to the others."""
WAITING_FOR_BROKER = "Waiting for the broker."
WAITING_FOR_ROOM = "Waiting for room."
MAX_REASON_LENGTH = 400
MAX_UNREAD = timedelta(minutes=5)
"""How long a redrive continues while its dead letter queue can't be read and new failures would go unnoticed."""
SETBACKS = (AttemptOutcome.NOT_SENT, AttemptOutcome.UNKNOWN)
ItemState = RedriveItem.State
JobState = RedriveJob.State


def update_results() -> None:
    """Mark attempts without a result as unknown, decide about sent messages, and report. Needs no broker."""
    restore_detection.pause_if_restored()
    expire_attempts()
    decide_results()
    reports.send_due()


def list_due_brokers() -> list[int]:
    """Return the brokers that have a redrive to continue, or sent messages to ask about."""
    broker_ids: set[int] = set()
    for due_jobs in (_select_due(), watching.select_due()):
        broker_ids.update(due_jobs.order_by().values_list("source__broker", flat=True).distinct())
    return sorted(broker_ids)


def drive(broker_id: int) -> int:
    """Ask one broker about sent messages, and continue its redrives. Return the number of messages sent."""
    restore_detection.pause_if_restored()
    watching.check_destinations(broker_id)
    decide_results()
    due = _select_due().filter(source__broker=broker_id).order_by(F("next_send_at").asc(nulls_first=True))
    deadline = time.monotonic() + MAX_RUN_S
    sent_count = 0
    for job_id in list(due.values_list("pk", flat=True)):
        if time.monotonic() > deadline:
            break
        sent_count += _advance_safely(job_id)
    return sent_count


def _select_due() -> QuerySet[RedriveJob]:
    now = timezone.now()
    unleased = RedriveJob.objects.needing_worker().without_lease(now)
    return unleased.filter(Q(next_send_at__isnull=True) | Q(next_send_at__lte=now))


def _advance_safely(job_pk: int) -> int:
    """Continue one redrive, so that an error doesn't stop the others. The client's error text may contain a password,
    so it isn't shown.
    """
    try:
        return advance(job_pk)
    except Exception as error:
        kind, location = locate_error(error)
        log.error("%s in redrive %s, at %s", kind, job_pk, location)
        postpone_without_lease(job_pk, f"{kind} while sending. See the worker's log.")
        return 0


def advance(job_pk: int, *, seconds: float = SLICE_S) -> int:
    """Continue one redrive for up to `seconds`. Return the number of messages sent."""
    lease = take(job_pk)
    if lease is None:
        return 0
    until = time.monotonic() + seconds
    try:
        if lease.job.state == JobState.SELECTING:
            gather(lease, until)
        return _send_waves(lease, until)
    except LostLease:
        return 0
    finally:
        RedriveJob.objects.filter(pk=job_pk, fence=lease.fence).update(lease_until=None)


def _send_waves(lease: Lease, until: float) -> int:
    """Send messages at the allowed rate until none is left or the time is over. Return how many were sent."""
    job = lease.job
    if job.state not in (JobState.CANARY, JobState.RUNNING):
        return 0
    routes = load_routes(job)
    if reason := find_refusal(routes) or find_decryption_problem(job.source):
        return stop(lease, reason)
    if wait := _find_wait(job, routes):
        return keep_waiting(lease, wait)
    resends = all(guarantees.get_unknown_policy(route) == "resend" for route in routes)
    if not has_work(job, resends=resends):
        return advance_when_idle(lease)
    shares = filter(None, (_compute_share(job, route) for route in routes))
    lease.share = min(shares, key=lambda share: share.per_minute, default=None)
    try:
        sent_count = _send_batches(lease, routes, until, resends=resends)
    except DestinationFull as error:
        return postpone(lease, f"{WAITING_FOR_ROOM} {error}", RedriveJob.Question.FULL)
    except BrokerBusy as error:
        return postpone(lease, f"{WAITING_FOR_BROKER} {error}")
    except BrokerError as error:
        return postpone(lease, str(error))
    return sent_count if sent_count and has_work(lease.job, resends=resends) else sent_count + advance_when_idle(lease)


def _send_batches(lease: Lease, routes: Sequence[Route], until: float, *, resends: bool) -> int:
    """Raises BrokerError if the broker doesn't take a batch."""
    job = lease.job
    sent_count = 0
    with ExitStack() as stack:
        clients = {}
        for topic, kind in job.topics.items():
            clients[topic] = stack.enter_context(connections.open(job.source.broker, topic, kind))
            clients[topic].check_accepting()
        guard = ValueGuard(job, clients)
        skip_marks = SkipMarks(routes, guard.replaces_values)
        while time.monotonic() < until and _wait_for_rate(lease.job, until):
            if reason := find_stop_reason(lease.job):
                stop(lease, reason)
                raise LostLease
            claims = [guard.check_value(claimed).mark_skips(skip_marks) for claimed in claim(lease, resends=resends)]
            if not claims:
                break
            results = _send_all(clients, claims, lease)
            settle_with_retries(results)
            unsent = [send_result for send_result in results if send_result.outcome in SETBACKS]
            # A small destination only takes a part of each batch, and that is progress.
            is_confirmed = any(send_result.outcome == AttemptOutcome.CONFIRMED for send_result in results)
            if lease.job.setbacks and (is_confirmed or not unsent):
                RedriveJob.objects.filter(pk=job.pk).update(setbacks=0)
            if unsent:
                raise (DestinationFull if unsent[0].is_full else BrokerError)(unsent[0].reason)
            sent_count += len(results)
    return sent_count


def _find_wait(job: RedriveJob, routes: list[Route]) -> Wait | None:
    """Return why nothing can be sent at the moment (an open breaker, or a source or topic that isn't read)."""
    for route in routes:
        if breaker := describe_open_breaker(route.breakers()):
            return Wait(f"Waiting for the circuit breaker. {breaker}")
    if job.state != JobState.RUNNING:
        return None
    return find_consumer_wait(job) if was_read(job, timezone.now() - MAX_UNREAD) else build_read_wait(job)


def _compute_share(job: RedriveJob, route: Route) -> RateShare | None:
    """Return the redrive's share of the rate limit. Computed for each time slice, because overrides and other redrives
    change it.
    """
    if route.limit is None:
        return None
    source = job.source
    waiting = RedriveItem.objects.filter(job=OuterRef("pk"), state=ItemState.WAITING)
    same_environment = {
        "source__integration": source.integration_id,
        "source__broker__environment": source.broker.environment_id,
    }
    same_topic = Q(destination=route.name) | Q(destination="", source__topic=route.name)
    same_topic |= Q(further_destinations__has_key=route.name)
    others = RedriveJob.objects.filter(same_topic, state__in=(JobState.CANARY, JobState.RUNNING), **same_environment)
    return RateShare(*route.limit, redrives=1 + others.exclude(pk=job.pk).filter(Exists(waiting)).count())


def _wait_for_rate(job: RedriveJob, until: float) -> bool:
    """Wait until the rate allows the next message. Return whether that is before `until`."""
    wait = ((job.next_send_at or timezone.now()) - timezone.now()).total_seconds()
    if time.monotonic() + wait >= until:
        return False
    if wait > 0:
        time.sleep(wait)
    return True


def _send_all(clients: Mapping[str, Broker], claims: Sequence[Claim], lease: Lease) -> list[SendResult]:
    """Send the messages one by one. Stop if the broker doesn't respond, or if the lease is about to end."""
    results: list[SendResult] = []
    stop_reason = ""
    for current_claim in claims:
        if current_claim.obstacle:
            results.append(SendResult(current_claim, AttemptOutcome.UNSENDABLE, current_claim.obstacle))
            continue
        if not stop_reason and not lease.may_send:
            stop_reason = "It was too late to send it."
        if stop_reason:
            results.append(SendResult(current_claim, AttemptOutcome.NOT_SENT, stop_reason))
            continue
        try:
            client = clients[current_claim.attempt.destination or ""]
            _record_way_back(client, current_claim, lease.job)
            require_known_limit(lease.job, client, current_claim)
            outcome = client.send(current_claim.message)
            reason = _clean_answer(outcome.reason, current_claim)
            status = _RESULT_BY_STATUS[outcome.sent]
            results.append(SendResult(current_claim, status, reason, outcome.position, outcome.broker_run))
            stop_reason = results[-1].reason if outcome.sent == SendStatus.UNKNOWN else ""
        except SendingForbidden as error:
            results.append(SendResult(current_claim, AttemptOutcome.REFUSED, str(error)))
        except DestinationFull as error:
            stop_reason = truncate(str(error), MAX_REASON_LENGTH)
            results.append(SendResult(current_claim, AttemptOutcome.NOT_SENT, stop_reason, is_full=True))
        except BrokerBusy as error:
            stop_reason = truncate(f"{WAITING_FOR_BROKER} {error}", MAX_REASON_LENGTH)
            results.append(SendResult(current_claim, AttemptOutcome.NOT_SENT, stop_reason))
        except BrokerError as error:
            stop_reason = truncate(str(error), MAX_REASON_LENGTH)
            results.append(SendResult(current_claim, AttemptOutcome.NOT_SENT, stop_reason))
        except Exception as unexpected_error:
            log.exception("sending failed with an unexpected error")
            stop_reason = _clean_answer(f"{type(unexpected_error).__name__}: {unexpected_error}", current_claim)
            results.append(SendResult(current_claim, AttemptOutcome.UNKNOWN, stop_reason))
    return results


def _record_way_back(client: Broker, claim: Claim, job: RedriveJob) -> None:
    """Record whether a second failure would come back, and how long that would take."""
    trace = client.trace_route(claim.message)
    if doubt := describe_doubt(job.source, trace):
        item_ids = [part.attempt.item_id for part in claim.list_parts()]
        record_doubt(RedriveItem.objects.filter(pk__in=item_ids), doubt)
    retry_seconds = sum_waits(job.source, trace)
    if retry_seconds > job.retry_seconds:
        job.retry_seconds = retry_seconds
        job.save(update_fields=("retry_seconds",))


def _clean_answer(answer: str, claim: Claim) -> str:
    """A broker's answer may quote the message, including masked values and characters that the database refuses."""
    if not answer:
        return ""
    mask = bind_mask(claim.attempt.letter.source, PlainPayload(claim.message.body, claim.message.headers))
    return truncate(mask.redact(answer), MAX_REASON_LENGTH)


_RESULT_BY_STATUS = {
    SendStatus.CONFIRMED: AttemptOutcome.CONFIRMED,
    SendStatus.REFUSED: AttemptOutcome.REFUSED,
    SendStatus.UNSENDABLE: AttemptOutcome.UNSENDABLE,
    SendStatus.UNKNOWN: AttemptOutcome.UNKNOWN,
}
