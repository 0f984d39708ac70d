"""Records what the brokers know about the messages that a redrive sent."""

from collections.abc import Iterator, Mapping
from datetime import datetime, timedelta

from django.db import transaction
from django.db.models import OuterRef, Q, QuerySet, Subquery, Value
from django.db.models.functions import Coalesce
from django.utils import timezone

from registry.brokers import BrokerError, NoSuchPlace
from registry.brokers.receipts import Evidence, Receipt, SentMessage
from registry.dead_letters import ledger
from registry.dead_letters.connecting import connections, places
from registry.dead_letters.connecting.own_places import PlaceFinder
from registry.dead_letters.redrives.receipts import ReceiptRequest
from registry.dead_letters.redrives.route import load_route
from registry.models import DeadLetter, RedriveAttempt, RedriveItem, RedriveJob
from registry.models.dead_letters.redrives import IS_ACKNOWLEDGED, IS_AWAITED
from registry.services.validation import truncate

MAX_CHECKED = 20_000
"""The number of messages per check."""
MAX_WATCH = timedelta(days=7)
"""How long the broker is asked about a message whose result is unknown."""
COUNT_DELAY = timedelta(seconds=30)
"""How long after a message has left its queue the broker may count its acknowledgement."""
LATE_REASON = "Its consumer has acknowledged it."
State = DeadLetter.State
SentByFailure = Mapping[tuple[str, str], Mapping[int, SentMessage]]
"""The message of each item, by the consumer and the origin in which it failed."""


def select_awaited() -> QuerySet[RedriveItem]:
    """Select the items that were sent and have no result yet."""
    return RedriveItem.objects.filter(IS_AWAITED)


def select_unread() -> QuerySet[RedriveItem]:
    """Select those of them about which the broker may still have news."""
    is_watched = Q(settled_at__gt=timezone.now() - MAX_WATCH) | Q(letter__state=State.PUBLISHED)
    is_watched |= Q(job__ended_at__isnull=True)
    return select_awaited().filter(is_watched, Q(read_at__isnull=True) | Q(is_read_assumed=True, doubt=""))


def record_reading(job: RedriveJob) -> datetime | None:
    """Ask the broker, and record the answer. Return when the oldest message that it will be asked about was sent."""
    unread_items = select_unread().filter(job=job)
    attempts = RedriveAttempt.objects.filter(item=OuterRef("pk"), state=RedriveAttempt.State.CONFIRMED)
    stored_at = Coalesce(Subquery(attempts.order_by("number").values("position")[:1]), Value(""))
    sent_to = Coalesce(Subquery(attempts.order_by("number").values("destination")[:1]), Value(job.topic))
    columns = ("pk", stored_at, "settled_at", sent_to, "letter__consumer", "letter__origin")
    rows = unread_items.order_by("is_read_assumed", "position").values_list(*columns)[:MAX_CHECKED]
    sent_by_topic: dict[str, dict[tuple[str, str], dict[int, SentMessage]]] = {}
    for key, position, sent_at, topic, consumer, origin in rows:
        # A queue counts all its messages together.
        failure = ("", "") if places.is_queue(job.source.broker, job.topics[topic]) else (consumer, origin)
        sent_by_topic.setdefault(topic, {}).setdefault(failure, {})[key] = SentMessage(position, sent_at)
    items_by_receipt: dict[Receipt, list[int]] = {}
    for topic, sent_by_failure in sent_by_topic.items():
        for key, receipt in _fetch_receipts(job, topic, sent_by_failure).items():
            items_by_receipt.setdefault(receipt, []).append(key)
    for receipt, keys in items_by_receipt.items():
        _record_receipt(job, receipt, keys)
    return unread_items.order_by("settled_at").values_list("settled_at", flat=True).first()


def _fetch_receipts(job: RedriveJob, topic: str, sent_by_failure: SentByFailure) -> dict[int, Receipt]:
    try:
        return dict(_ask_destination(job, topic, sent_by_failure))
    except NoSuchPlace:
        receipt = Receipt(Evidence.GONE, f"The broker no longer had {topic} after it was sent.")
    except BrokerError as error:
        receipt = Receipt(Evidence.WAITING, f"The broker doesn't say whether it was acknowledged. {error}")
    return {key: receipt for messages in sent_by_failure.values() for key in messages}


def _ask_destination(job: RedriveJob, topic: str, sent_by_failure: SentByFailure) -> Iterator[tuple[int, Receipt]]:
    route, finder = load_route(job.source, topic), PlaceFinder(job.source)
    with connections.open(job.source.broker, topic, job.topics[topic]) as client:
        for (consumer, origin), messages in sent_by_failure.items():
            request = ReceiptRequest(client, route, finder, consumer, origin, list(messages.values()))
            yield from zip(messages, request.fetch(), strict=True)


@transaction.atomic
def _record_receipt(job: RedriveJob, receipt: Receipt, keys: list[int]) -> None:
    now = timezone.now()
    note = truncate(receipt.note, 500)
    # Whoever records a result locks the message before its item. Such a message is left for the next check.
    letters = DeadLetter.objects.filter(pk__in=select_awaited().filter(pk__in=keys).values("letter")).order_by()
    letter_ids = list(letters.select_for_update(no_key=True, skip_locked=True).values_list("pk", flat=True))
    items = select_awaited().filter(job=job, letter__in=letter_ids)
    items.exclude(broker_note=note).update(broker_note=note, missing_since=None)
    match receipt.evidence:
        case Evidence.ACKNOWLEDGED:
            items.update(read_at=now, is_read_assumed=False)
            acknowledged_ids = items.filter(IS_ACKNOWLEDGED).values_list("letter", flat=True)
            ledger.move_all(acknowledged_ids, State.UNCERTAIN, State.PUBLISHED, reason=LATE_REASON)
        case Evidence.UNTRACEABLE:
            items.filter(read_at=None).update(read_at=now, is_read_assumed=True)
        case Evidence.GONE:
            items.update(read_at=now, is_read_assumed=True, doubt=note)
        case Evidence.MISSING:
            items.filter(missing_since=None).update(missing_since=now)
            if read_through_at := job.source.read_through_at:
                lost_items = items.filter(missing_since__lt=min(now, read_through_at) - COUNT_DELAY)
                lost_items.update(read_at=now, is_read_assumed=True, doubt=note)
    if receipt.evidence in (Evidence.WAITING, Evidence.UNTRACEABLE):
        overdue_items = items.filter(settled_at__lt=now - timedelta(seconds=job.source.returns_within_seconds))
        ledger.mark_result_unknown(overdue_items.values_list("letter", flat=True), reason=note)
