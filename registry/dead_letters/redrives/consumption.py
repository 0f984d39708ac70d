"""Asks the brokers what they know about the messages that a redrive sent.

"Unread" and "reading" are about the consumer here: an item's `read_at` is when its message was found to be taken, or
with `is_read_assumed`, when it no longer seemed to wait.
"""

from collections.abc import Iterator, Mapping
from datetime import datetime, timedelta

from django.db.models import BigIntegerField, OuterRef, Q, QuerySet, Subquery, TextField, Value
from django.db.models.functions import Coalesce
from django.utils import timezone

from registry.dead_letters.brokers import BrokerError, NoSuchQueue
from registry.dead_letters.brokers.receipts import Evidence, Receipt, SentMessage
from registry.dead_letters.connecting import connections, places
from registry.dead_letters.connecting.own_places import QueueFinder
from registry.dead_letters.redrives import postponing, results
from registry.dead_letters.redrives.receipts import ReceiptRequest
from registry.dead_letters.redrives.route import load_route
from registry.models import DeadLetter, RedriveAttempt, RedriveItem, RedriveJob

MAX_CHECKED = 20_000
"""The number of messages per check."""
MAX_WATCH = timedelta(days=7)
"""How long the broker is asked about a message whose result is unknown."""
State = DeadLetter.State
SentByFailure = Mapping[tuple[str, str], Mapping[int, SentMessage]]
"""The message of each item, by the consumer and the origin in which it failed."""


def select_unread() -> QuerySet[RedriveItem]:
    """Select the sent items about which the broker may still have news."""
    is_watched = Q(settled_at__gt=timezone.now() - MAX_WATCH) | Q(letter__state=State.PUBLISHED)
    is_watched |= Q(job__ended_at__isnull=True)
    return results.select_awaited().filter(is_watched, Q(read_at__isnull=True) | Q(is_read_assumed=True, doubt=""))


def record_reading(job: RedriveJob) -> datetime | None:
    """Ask the broker, and record the answer. Return when the oldest message that it will be asked about was sent."""
    unread_items = select_unread().filter(job=job)
    attempts = RedriveAttempt.objects.filter(item=OuterRef("pk"), state=RedriveAttempt.State.CONFIRMED)
    first_attempt = attempts.order_by("number")[:1]
    stored_at = Coalesce(Subquery(first_attempt.values("position")), Value(""))
    sent_to = Coalesce(Subquery(first_attempt.values("destination")), Value(job.topic))
    number = Subquery(first_attempt.values(sent_number=Coalesce("sent_with", "pk", output_field=BigIntegerField())))
    run = Coalesce(Subquery(first_attempt.values("broker_run")), Value(""), output_field=TextField())
    columns = ("pk", stored_at, "settled_at", number, run, sent_to, "letter__consumer", "letter__origin")
    rows = unread_items.order_by("is_read_assumed", "position").values_list(*columns)[:MAX_CHECKED]
    sent_by_topic: dict[str, dict[tuple[str, str], dict[int, SentMessage]]] = {}
    for key, position, sent_at, sent_number, broker_run, topic, consumer, origin in rows:
        # A queue counts all its messages together.
        failure = ("", "") if places.is_queue(job.source.broker, job.topics[topic]) else (consumer, origin)
        message = SentMessage(position, sent_at, str(sent_number or ""), broker_run)
        sent_by_topic.setdefault(topic, {}).setdefault(failure, {})[key] = message
    items_by_receipt: dict[Receipt, list[int]] = {}
    for topic, sent_by_failure in sent_by_topic.items():
        for key, receipt in _fetch_receipts(job, topic, sent_by_failure).items():
            items_by_receipt.setdefault(receipt, []).append(key)
    for receipt, keys in items_by_receipt.items():
        if receipt.evidence in (Evidence.TAKEN, Evidence.SEEMS_TAKEN) and postponing.may_hold_messages(job.source):
            receipt = Receipt(Evidence.WAITING, postponing.NOTE)
        results.record_receipt(job, receipt, keys)
    return unread_items.order_by("settled_at").values_list("settled_at", flat=True).first()


def _fetch_receipts(job: RedriveJob, topic: str, sent_by_failure: SentByFailure) -> dict[int, Receipt]:
    try:
        return dict(_ask_destination(job, topic, sent_by_failure))
    except NoSuchQueue:
        receipt = Receipt(Evidence.GONE, f"The broker no longer had {topic} after it was sent.")
    except BrokerError as error:
        receipt = Receipt(Evidence.NO_ANSWER, f"The broker doesn't say whether it was taken. {error}")
    return {key: receipt for messages in sent_by_failure.values() for key in messages}


def _ask_destination(job: RedriveJob, topic: str, sent_by_failure: SentByFailure) -> Iterator[tuple[int, Receipt]]:
    route, finder = load_route(job.source, topic), QueueFinder(job.source)
    with connections.open(job.source.broker, topic, job.topics[topic]) as client:
        for (consumer, origin), messages in sent_by_failure.items():
            group = consumer or job.consumer_groups.get(topic, "")
            request = ReceiptRequest(
                client,
                route,
                finder,
                group,
                origin,
                list(messages.values()),
                bool(job.retry_seconds),
                job.needs_evidence,
            )
            yield from zip(messages, request.fetch(), strict=True)
