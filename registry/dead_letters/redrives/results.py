"""Decides what became of the messages that a redrive sent. Other modules only tell it what they have seen."""

from collections.abc import Collection, Mapping
from datetime import datetime, timedelta

from django.db import models, transaction
from django.db.models import Case, F, Max, Q, QuerySet, Value, When
from django.utils import timezone

from registry.dead_letters import ledger
from registry.dead_letters.brokers import BROKERS
from registry.dead_letters.brokers.receipts import Evidence, Receipt
from registry.dead_letters.redrives import postponing
from registry.design.record.base import spell_duration
from registry.models import DeadLetter, RedriveAttempt, RedriveItem, RedriveJob
from registry.models.dead_letters.letters import GENERATED_ID
from registry.models.dead_letters.redrives import IS_AWAITED, IS_SENT, IS_TAKEN
from registry.support.validation import truncate

PROCESSED_REASON = "Its consumer reported that it was processed."
LATE_REASON = "A consumer has taken it."
UNREAD_REASON = "Its source wasn't read again, so a second failure would not have been noticed."
DROPPED_REASON = "The broker dropped uncollected dead letters, so a second failure may have been missed."
UNRECOGNIZED_REASON = "It has no ID, and unknown messages have failed since. It may be one of them."
REPORT_DELAY = timedelta(minutes=1)
"""How long a consumer's own report is awaited, if nothing else can tell the result."""
COUNT_DELAY = timedelta(seconds=30)
"""How long after a message has left its queue the broker may count it."""
STEADY_TIME = timedelta(seconds=15)
"""How long all readings of approximate counts have to agree."""
BATCH = 2_000
State = DeadLetter.State


class Result(models.TextChoices):
    """Each sent message has one. The values are the API's names, where it has the same count."""

    PROCESSED = "processed", "Processed"
    STAYED_AWAY = "stayed_away", "Taken, not back"
    TAKEN = "acknowledged", "Delivered, watching"
    CAME_BACK = "came_back", "Failed again"
    NOT_KNOWN = "result_unknown", "Sent, result unknown"
    REOPENED = "reopened", "Reopened"
    SENT = "unacknowledged", "Sent"


_IS_PRESUMED = Q(letter__state=State.PRESUMED_RESOLVED)
_IS_BY_PERSON = Q(letter__moved_by__isnull=False)
CONDITIONS: Mapping[str, Q] = {
    Result.CAME_BACK: Q(came_back=True),
    Result.PROCESSED: IS_SENT & Q(came_back=False) & (Q(letter__state=State.RESOLVED) | (_IS_PRESUMED & _IS_BY_PERSON)),
    Result.STAYED_AWAY: IS_SENT & _IS_PRESUMED & ~_IS_BY_PERSON,
    Result.TAKEN: IS_SENT & Q(letter__state=State.PUBLISHED) & IS_TAKEN,
    Result.NOT_KNOWN: IS_SENT & Q(letter__state=State.UNCERTAIN),
    Result.REOPENED: Q(is_reopened=True, came_back=False),
    Result.SENT: IS_SENT & Q(letter__state=State.PUBLISHED) & ~IS_TAKEN,
}


def build_expression() -> Case:
    """Return each item's result for a query; "" if it wasn't sent."""
    cases = [When(condition, then=Value(str(name))) for name, condition in CONDITIONS.items()]
    return Case(*cases, default=Value(""))


def select_awaited() -> QuerySet[RedriveItem]:
    """Select the items that were sent and have no final result."""
    return RedriveItem.objects.filter(IS_AWAITED)


def describe_return_time(job: RedriveJob) -> str:
    minutes, seconds = divmod(job.returns_within_seconds, 60)
    if seconds:
        return spell_duration(f"PT{job.returns_within_seconds}S")
    return spell_duration(f"PT{minutes}M")


def record_doubt(items: QuerySet[RedriveItem], doubt: str) -> None:
    """Record why a second failure of these messages might go unnoticed, so that they aren't presumed resolved."""
    items.update(doubt=truncate(doubt, 500))


def doubt_unrecognizable(job: RedriveJob) -> None:
    """Record a doubt about sent messages without an ID, if unknown messages have failed since.

    Only its body identifies a message without an ID, and a consumer may change the body when it fails.
    """
    has_no_id = Q(wire_id__startswith=GENERATED_ID)
    if BROKERS[job.source.broker.kind].assigns_message_ids:
        has_no_id |= Q(wire_id=F("position"))
    letters_without_id = job.source.letters.filter(has_no_id).order_by()
    is_followed = Q(attempts__claimed_at__lt=F("job__source__unrecognized_at"))
    published_letters = letters_without_id.filter(state=State.PUBLISHED)
    items = job.items.filter(IS_SENT, is_followed, letter__in=published_letters, doubt="")
    consumers = set(items.values_list("letter__consumer", flat=True))
    if not consumers:
        return
    unknown_letters = letters_without_id.filter(parent=None, harvested_at__gte=job.requested_at)
    for failed_in, collected_at in unknown_letters.values_list("consumer").annotate(Max("harvested_at")):
        related_consumers = [consumer for consumer in consumers if _may_be_same(consumer, failed_in)]
        earlier_items = items.filter(letter__consumer__in=related_consumers, attempts__claimed_at__lte=collected_at)
        record_doubt(earlier_items, UNRECOGNIZED_REASON)


def _may_be_same(consumer: str, other_consumer: str) -> bool:
    """A consumer may be unnamed, and its name may get a suffix in a retry topic."""
    return consumer.startswith(other_consumer) or other_consumer.startswith(consumer)


def keep_doubts(items: QuerySet[RedriveItem]) -> None:
    """Make the doubts about these messages permanent. Once a person is asked, no later broker reading decides."""
    unproven_items = items.filter(is_read_assumed=True, doubt="")
    # Waiting for whoever records a result could deadlock. The next round gets those items.
    keys = list(
        unproven_items.select_for_update(of=("self",), no_key=True, skip_locked=True).values_list("pk", flat=True)
    )
    RedriveItem.objects.filter(pk__in=keys).update(doubt=F("broker_note"))


def record_reopening(letter_ids: Collection[int]) -> None:
    RedriveItem.objects.filter(letter__in=letter_ids, state=RedriveItem.State.SENT).update(is_reopened=True)


def record_report(letter_ids: Collection[int], at: datetime) -> int:
    """Resolve the messages that their consumer reported as processed, and return how many."""
    count = 0
    for state in (State.PUBLISHED, State.PRESUMED_RESOLVED, State.UNCERTAIN):
        count += ledger.move_all(letter_ids, state, State.RESOLVED, reason=PROCESSED_REASON, at=at)
    return count


def record_return(attempt: RedriveAttempt, locked_letter: DeadLetter, at: datetime) -> None:
    """Record that the attempt's message failed again.

    A failure of the group outweighs an earlier report, which may have come from another group without naming it.
    """
    is_overruled = locked_letter.state == State.RESOLVED and bool(attempt.group_hash)
    if is_overruled or locked_letter.state in (State.PUBLISHED, State.UNCERTAIN, State.PRESUMED_RESOLVED):
        ledger.move(locked_letter, State.RETURNED, reason="It failed again.", at=at)
    RedriveItem.objects.filter(pk=attempt.item_id).update(came_back=True)


@transaction.atomic
def record_receipt(job: RedriveJob, receipt: Receipt, item_ids: list[int]) -> None:
    now = timezone.now()
    note = truncate(receipt.note, 500)
    # Whoever records a result locks the message before its item. Such a message is left for the next check.
    letters = DeadLetter.objects.filter(pk__in=select_awaited().filter(pk__in=item_ids).values("letter")).order_by()
    letter_ids = list(letters.select_for_update(no_key=True, skip_locked=True).values_list("pk", flat=True))
    items = select_awaited().filter(job=job, letter__in=letter_ids)
    answer = {"broker_note": note, "evidence": receipt.evidence.name}
    items.exclude(**answer).update(**answer, missing_since=None)
    match receipt.evidence:
        case Evidence.TAKEN:
            _mark_taken(items, now)
        case Evidence.SEEMS_TAKEN:
            items.filter(missing_since=None).update(missing_since=now)
            _mark_taken(items.filter(missing_since__lt=now - STEADY_TIME), now)
        case Evidence.UNTRACEABLE:
            items.filter(read_at=None).update(read_at=now, is_read_assumed=True)
        case Evidence.GONE:
            items.update(read_at=now, is_read_assumed=True, doubt=note)
        case Evidence.MISSING:
            items.filter(missing_since=None).update(missing_since=now)
            if read_through_at := job.source.read_through_at:
                delay = COUNT_DELAY + timedelta(seconds=job.retry_seconds)
                lost_items = items.filter(missing_since__lt=min(now, read_through_at) - delay)
                lost_items.update(read_at=now, is_read_assumed=True, doubt=note)
    if receipt.evidence in (Evidence.WAITING, Evidence.NO_ANSWER, Evidence.UNTRACEABLE):
        overdue_items = items.filter(settled_at__lt=now - timedelta(seconds=job.returns_within_seconds))
        ledger.mark_result_unknown(overdue_items.values_list("letter", flat=True), reason=note)


def _mark_taken(items: QuerySet[RedriveItem], now: datetime) -> None:
    items.update(read_at=now, is_read_assumed=False, broker_note="")
    letter_ids = items.filter(IS_TAKEN).values_list("letter", flat=True)
    ledger.move_all(letter_ids, State.UNCERTAIN, State.PUBLISHED, reason=LATE_REASON)


def decide_results(*, at: datetime | None = None) -> int:
    """Close the messages that a consumer took and that didn't come back, and return how many.

    That is only known once `returns_within_seconds` have passed, and the source was then read to its end.
    """
    now = at or timezone.now()
    count = 0
    published_items = select_awaited().filter(letter__state=State.PUBLISHED)
    for job in RedriveJob.objects.filter(pk__in=published_items.values("job")).select_related("source__broker"):
        source = job.source
        returns_within = timedelta(seconds=job.returns_within_seconds)
        if source.unrecognized_at:
            doubt_unrecognizable(job)
        items = published_items.filter(job=job)
        if postponing.may_hold_messages(source):
            # The consumer's report can come after the broker's answer.
            items.filter(IS_TAKEN).update(read_at=None, broker_note=postponing.NOTE, evidence=Evidence.WAITING.name)
        doubtful_items = items.exclude(doubt="").filter(settled_at__lte=now - min(returns_within, REPORT_DELAY))
        for doubt in set(doubtful_items.values_list("doubt", flat=True)):
            ledger.mark_result_unknown(_list_letters(doubtful_items.filter(doubt=doubt)), reason=doubt)
        quiet_items = items.filter(IS_TAKEN, read_at__lte=now - returns_within)
        if dropped_at := max(filter(None, (source.skipped_at, source.made_anew_at)), default=None):
            record_doubt(quiet_items.filter(settled_at__lt=dropped_at), DROPPED_REASON)
        if source.read_through_at:
            reason = f"It was taken, and didn't come back within {describe_return_time(job)}."
            while keys := _list_letters(quiet_items.filter(read_at__lte=source.read_through_at - returns_within)):
                count += ledger.move_all(keys, State.PUBLISHED, State.PRESUMED_RESOLVED, reason=reason, at=now)
        old_items = quiet_items.filter(settled_at__lt=now - timedelta(days=source.retention_days))
        ledger.mark_result_unknown(_list_letters(old_items), reason=UNREAD_REASON)
    return count


def _list_letters(items: QuerySet[RedriveItem]) -> list[int]:
    return list(items.order_by().values_list("letter", flat=True)[:BATCH])
