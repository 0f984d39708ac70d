"""Looks for uncertain messages in their destination.

A message that is found counts as sent. One that isn't stays uncertain: the log may have dropped it, or a worker that
was suspended may still send it.
"""

import time
from collections.abc import Iterable
from contextlib import closing
from dataclasses import dataclass, field
from datetime import datetime, timedelta

from django.db.models import F, Q, QuerySet
from django.utils import timezone

from registry.dead_letters.brokers import BrokerError, BrokerMessage, UnsupportedOperation, get_header
from registry.dead_letters.connecting import connections
from registry.dead_letters.redrives import returns, settling
from registry.dead_letters.redrives.messages import ROOT
from registry.models import DeadLetter, RedriveAttempt, RedriveItem, RedriveJob
from registry.support.validation import truncate

CLOCK_DIFFERENCE = timedelta(minutes=1)
"""How far the broker's clock may be behind."""
LATE_ARRIVAL = timedelta(minutes=1)
"""A message may still have been on its way during the first search, so there is a second one after this time."""
MAX_SEARCH_S = 20
COPY_NOTE = "The destination has a copy of it from an attempt that this redrive has no record of."


@dataclass(slots=True)
class Search:
    """What is looked for, and what was seen so far."""

    items_by_number: dict[int, set[int]]
    missing_items: set[int]
    roots: set[str]
    """The expected values of the ROOT header. They identify messages whose attempts were lost in a database restore."""
    positions: dict[int, str] = field(default_factory=dict)
    """The position of each sent message, keyed by the number of its attempt."""
    copied_roots: set[str] = field(default_factory=set)
    message_count: int = 0

    def scan(self, messages: Iterable[BrokerMessage]) -> bool:
        """Return whether there was enough time."""
        deadline = time.monotonic() + MAX_SEARCH_S
        for message in messages:
            self.message_count += 1
            number = returns.parse_attempt_number(message.headers)
            root = get_header(message.headers, ROOT)
            if number is not None and number in self.items_by_number:
                self.positions.setdefault(number, message.full_position)
                self.missing_items -= self.items_by_number[number]
            elif root in self.roots:
                self.copied_roots.add(root)
            if not self.missing_items:
                break
            if time.monotonic() > deadline:
                return False
        return True


def select_uncertain() -> QuerySet[RedriveItem]:
    return RedriveItem.objects.filter(state=RedriveItem.State.UNCERTAIN, letter__state=DeadLetter.State.UNCERTAIN)


def select_unsearched(now: datetime) -> QuerySet[RedriveItem]:
    uncertain_since = F("letter__moved_at")
    needs_first = Q(searched_at__isnull=True) | Q(searched_at__lt=uncertain_since)
    needs_second = Q(searched_at__lt=uncertain_since + LATE_ARRIVAL, letter__moved_at__lte=now - LATE_ARRIVAL)
    return select_uncertain().filter(needs_first | needs_second)


def search_destination(job: RedriveJob) -> None:
    """Confirm the uncertain messages that are in the destination, and note at the others what was searched."""
    copied_items = [key for topic in job.topics for key in _search_topic(job, topic)]
    select_uncertain().filter(pk__in=copied_items).update(note=COPY_NOTE)


def _search_topic(job: RedriveJob, topic: str) -> list[int]:
    """Return the items of which the topic has a copy from an unknown attempt."""
    now = timezone.now()
    source = job.source
    # After a restore, a message may have no attempt that says where it went.
    went_elsewhere = Q(attempts__destination__in=job.topics.keys() - {topic})
    rows = select_uncertain().filter(job=job).exclude(went_elsewhere).values_list("pk", "letter__root", "letter")
    root_by_item = {key: str(root or letter) for key, root, letter in rows}
    if not root_by_item:
        return []
    attempts = RedriveAttempt.objects.filter(item__in=root_by_item, state=RedriveAttempt.State.UNKNOWN)
    claims = [(attempt.sent_number, attempt.item_id, attempt.claimed_at) for attempt in attempts]
    has_all_attempts = {item for _, item, _ in claims} == set(root_by_item)
    since = min(claimed_at for *_, claimed_at in claims) if has_all_attempts else job.requested_at
    items_by_number: dict[int, set[int]] = {}
    for number, item_id, _ in claims:
        items_by_number.setdefault(number, set()).add(item_id)
    search = Search(items_by_number, set(root_by_item), set(root_by_item.values()))
    items = select_uncertain().filter(pk__in=root_by_item, letter__moved_at__lte=now)
    try:
        with (
            connections.open(source.broker, topic, job.topics[topic]) as client,
            closing(client.read_since(since - CLOCK_DIFFERENCE)) as messages,
        ):
            is_complete = search.scan(messages)
    except UnsupportedOperation as error:
        items.update(searched_at=now, note=f"The registry can't look for it. {error}")
        return []
    except BrokerError as error:
        items.update(note=truncate(f"The registry will look for it again. {error}", 500))
        return []
    settling.confirm_located(job, search.positions)
    items.update(searched_at=now, note=_describe_search(search, topic, now, is_complete=is_complete))
    return [key for key, root in root_by_item.items() if root in search.copied_roots]


def _describe_search(search: Search, topic: str, at: datetime, *, is_complete: bool) -> str:
    if not is_complete:
        return f"The search in {topic} stopped after {search.message_count:,} messages. It may be among the others."
    return f"Not found in {topic} at {at:%H:%M} UTC. It was not delivered, unless the broker has deleted it since."
