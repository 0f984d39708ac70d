"""The one count and state of a dead-letter queue, in the words that every page and mail uses.

In the mode `COUNTS`, only the broker's count (`depth`) is known. Otherwise messages are collected (`harvested`):
`CONSUME` takes them from the broker, and a log keeps them. The ledger has stored counts of each state, for large
queues.
"""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Any, Self

from django.db.models import TextChoices
from django.utils import timezone
from django.utils.text import capfirst

from registry.models import DeadLetterSource, RedriveJob
from registry.monitoring.queue_counts import MAX_COUNT, QUEUE
from registry.monitoring.server_readings import QUEUE_READING_LASTS
from registry.support.page_paths import build_path

Mode = DeadLetterSource.Mode
COLLECTED_WITHIN = timedelta(minutes=2)
"""Until a collection is this old, the broker's count may include messages that were collected since."""
FRESH_FOR = timedelta(seconds=90)
"""A worker looks at each queue every minute. After this time, an empty queue may have filled up unnoticed."""


@dataclass(frozen=True, slots=True)
class Count:
    number: int = 0
    is_minimum: bool = False

    def __bool__(self) -> bool:
        return self.number > 0

    def __add__(self, other: Self) -> Count:
        return Count(self.number + other.number, self.is_minimum or other.is_minimum)

    def __str__(self) -> str:
        return f"at least {self.number:,}" if self.is_minimum else f"{self.number:,}"

    def name(self, noun: str) -> str:
        return f"{self} {noun}" if self.number == 1 else f"{self} {noun}s"


class Doubt(TextChoices):
    """Why a queue may have more messages than the registry knows."""

    SWITCHED_OFF = "is switched off", "Switched off"
    UNREADABLE = "can't be read", "Can't be read"
    NOT_READ_LATELY = "hasn't been read lately", "Not read lately"
    BEHIND = "hasn't been read to its end lately", "Not read to its end"
    NOT_READ_YET = "hasn't been read yet", "Not read yet"
    NOT_COUNTED = "isn't counted by its broker", "Not counted"


@dataclass(frozen=True, slots=True, kw_only=True)
class Remark:
    """Messages that don't simply wait, but need a person."""

    label: str
    """Short enough for a badge."""
    text: str
    detail: str = ""
    path: str
    count: Count
    is_redrive: bool = False


@dataclass(frozen=True, slots=True, kw_only=True)
class QueueState:
    source_id: int
    place: str
    """The name of the queue at its broker."""
    environment_id: int
    is_read: bool
    """False if its messages are only counted."""
    waiting: Count
    """The messages that can be decided on, including those that are known to be only at the broker."""
    uncollected: Count
    remarks: list[Remark]
    doubt: Doubt | None
    trouble: str
    """Why it can't be read, or ""."""
    read_at: datetime | None
    waits_since: datetime | None

    @property
    def path(self) -> str:
        return build_path("source", self.source_id)

    @property
    def is_overdue(self) -> bool:
        """Whether it should have been read by now, and wasn't."""
        return self.doubt in (Doubt.UNREADABLE, Doubt.NOT_READ_LATELY, Doubt.BEHIND)

    @property
    def is_fresh(self) -> bool:
        return not self.doubt and (self.read_at is None or self.read_at >= timezone.now() - FRESH_FOR)

    @property
    def needs_attention(self) -> bool:
        return bool(self.waiting or self.remarks)

    @property
    def mark(self) -> str:
        """The name of the symbol that pages show for it."""
        if self.needs_attention:
            return "attention"
        if self.doubt == Doubt.SWITCHED_OFF:
            return "unset"
        return "met" if self.is_fresh else "unknown"

    @property
    def waiting_text(self) -> str:
        """Empty if nothing is known to wait, so that an old reading never says 0."""
        return f"{self.waiting} waiting" if self.waiting else ""

    @property
    def doubt_text(self) -> str:
        return f"The queue {self.place} {self.doubt.value}" if self.doubt else ""

    @property
    def doubt_detail(self) -> str:
        return f"Messages may be missing here. {self.trouble}".strip() if self.doubt else ""

    @property
    def uncollected_text(self) -> str:
        return f"{self.uncollected.name('message')} not yet collected"

    @property
    def label(self) -> str:
        """Short enough for a badge."""
        if self.doubt:
            return " · ".join(filter(None, (self.waiting_text, self.doubt.label)))
        if self.waiting:
            return self.waiting_text
        if self.remarks:
            return self.remarks[0].label
        return "None waiting" if self.is_fresh else f"Last read at {self.read_at:%H:%M} UTC"

    def list_notes(self) -> list[str]:
        """Return all that there is to say besides the waiting messages."""
        notes = [remark.text for remark in self.remarks]
        return [*notes, self.doubt.label] if self.doubt else notes

    def describe(self) -> str:
        """Return the whole state as sentences, without the last period."""
        parts = [capfirst(f"{self.waiting_text} in {self.place}")] if self.waiting else []
        for remark in self.remarks:
            parts.append(capfirst(remark.text) if parts else f"{self.place}: {remark.text}")
        if self.doubt:
            parts.append(f"The queue {self.doubt.value}" if parts else self.doubt_text)
        return ". ".join(parts) or f"None waiting in {self.place}"


def load(source: DeadLetterSource) -> QueueState:
    return load_all([source.pk])[source.pk]


def load_all(source_ids: Iterable[int]) -> dict[int, QueueState]:
    """Return the state of each queue, with one query."""
    rows = DeadLetterSource.objects.filter(pk__in=list(source_ids)).order_by().values_list(QUEUE, flat=True)
    return {row["id"]: parse(row) for row in rows}


def parse(row: Mapping[str, Any]) -> QueueState:
    """Judge a row of `queue_counts.QUEUES`, for callers that load it within another query."""
    now = timezone.now()
    ledger = row["ledger"] or {}
    duplicates = _complete(row["duplicates"], None)
    stored_parked = None if duplicates.is_minimum else ledger.get("parked_by_registry", 0) - duplicates.number
    waiting = _complete(row["open"], ledger.get("open")) + _complete(row["parked"], stored_parked)
    if row["open"] > MAX_COUNT and row["is_ledger_behind"]:
        waiting = Count(waiting.number, is_minimum=True)
    uncollected = _count_uncollected(row, now)
    if row["mode"] == Mode.COUNTS:
        waiting = max(waiting, Count(row["depth"] or 0), key=lambda count: count.number)
    doubt = _find_doubt(row, now)
    return QueueState(
        source_id=row["id"],
        place=row["place"],
        environment_id=row["environment_id"],
        is_read=row["mode"] != Mode.COUNTS,
        waiting=waiting + uncollected,
        uncollected=uncollected,
        remarks=_list_redrive_remarks(row) + _list_message_remarks(row, duplicates),
        doubt=doubt,
        trouble=row["trouble"] if doubt == Doubt.UNREADABLE else "",
        read_at=_find_last_reading(row),
        waits_since=_parse_time(row["waits_since"]),
    )


def _parse_time(text: str | None) -> datetime | None:
    return datetime.fromisoformat(text) if text else None


def _complete(current_count: int, stored_count: int | None) -> Count:
    """Take the ledger's count where there were too many to count now, unless it is evidently outdated."""
    if current_count <= MAX_COUNT:
        return Count(current_count)
    if stored_count is not None and stored_count > MAX_COUNT:
        return Count(stored_count)
    return Count(current_count, is_minimum=True)


def _count_uncollected(row: Mapping[str, Any], now: datetime) -> Count:
    read_through_at = _parse_time(row["read_through_at"])
    is_collected = read_through_at is not None and read_through_at >= now - COLLECTED_WITHIN and not row["trouble"]
    if row["mode"] == Mode.COUNTS or row["depth"] is None or is_collected:
        return Count()
    if row["mode"] == Mode.CONSUME:
        return Count(row["depth"])
    # A log's depth includes the messages that were copied.
    return Count(max(row["depth"] - row["harvested"], 0))


def _find_last_reading(row: Mapping[str, Any]) -> datetime | None:
    if row["mode"] != Mode.COUNTS:
        return _parse_time(row["read_through_at"])
    return None if row["trouble"] else _parse_time(row["looked_at"])


def _find_doubt(row: Mapping[str, Any], now: datetime) -> Doubt | None:
    read_since = now - QUEUE_READING_LASTS
    if not row["is_active"]:
        return Doubt.SWITCHED_OFF
    if row["trouble"]:
        return Doubt.UNREADABLE
    if datetime.fromisoformat(row["looked_at"] or row["created_at"]) < read_since:
        return Doubt.NOT_READ_LATELY
    if row["mode"] == Mode.COUNTS:
        if row["depth"] is not None:
            return None
        return Doubt.NOT_COUNTED if row["looked_at"] else Doubt.NOT_READ_YET
    if datetime.fromisoformat(row["read_through_at"] or row["consented_at"]) < read_since:
        return Doubt.BEHIND
    return None if row["read_through_at"] else Doubt.NOT_READ_YET


def _list_redrive_remarks(row: Mapping[str, Any]) -> list[Remark]:
    # The ledger counts the queued messages of all redrives together.
    stored_count = (row["ledger"] or {}).get("queued") if row["unended_redrives"] == 1 else None
    remarks = []
    for job in row["stuck_redrives"]:
        if job["state"] == RedriveJob.State.PAUSED:
            label, predicate = "Redrive paused", "is paused"
        elif job["state"] == RedriveJob.State.AWAITING_APPROVAL:
            label, predicate = "Redrive awaits approval", "awaits approval"
        elif job["question"] == RedriveJob.Question.BLOCKED:
            label, predicate = "Redrive waits for the broker", "waits for the broker"
        elif job["question"] == RedriveJob.Question.FULL:
            label, predicate = "Redrive waits for room", "waits for room"
        else:
            label, predicate = "Redrive needs an answer", "needs an answer"
        held_count = _complete(job["held"], stored_count)
        text = f"Redrive {job['id']} {predicate}"
        if held_count:
            text += f" and holds {held_count.name('message')}"
        question = str(RedriveJob.Question(job["question"]).label) if job["question"] else ""
        path = build_path("redrive", job["id"])
        remarks.append(Remark(label=label, text=text, detail=question, path=path, count=held_count, is_redrive=True))
    return remarks


def _list_message_remarks(row: Mapping[str, Any], duplicates: Count) -> list[Remark]:
    unknown = _complete(row["uncertain"], (row["ledger"] or {}).get("uncertain"))
    is_minimum = row["published"]["sent"] > MAX_COUNT
    not_taken = Count(row["published"]["not_taken"], is_minimum)
    not_known = Count(row["published"]["not_known"], is_minimum)
    kinds = (
        (unknown, "uncertain", f"{unknown} sent, result unknown", "Redrives leave them out until you decide."),
        (not_taken, "published", f"{not_taken} sent, not taken by a consumer", "Is the consumer running?"),
        (not_known, "published", f"{not_known} sent, not known whether taken", "The broker doesn't say."),
        (duplicates, "duplicate", duplicates.name("possible duplicate"), "Redrives leave them out until you decide."),
    )
    remarks = []
    for count, state, text, detail in kinds:
        if count:
            path = build_path("source", row["id"], state=state)
            remarks.append(Remark(label=text, text=text, detail=detail, path=path, count=count))
    return remarks
