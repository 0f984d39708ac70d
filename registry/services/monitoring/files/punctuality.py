"""Compares deliveries with their deadlines. Nothing here reads the database or the clock."""

from dataclasses import dataclass, field
from datetime import UTC, datetime, tzinfo
from enum import StrEnum
from math import ceil
from typing import NamedTuple

from registry.design.record.deadlines import split_deadline
from registry.design.record.durations import format_seconds


class Outcome(StrEnum):
    IN_TIME = "in_time"
    LATE = "late"
    MISSING = "missing"
    AWAITED = "awaited"
    NOT_WATCHED = "not_watched"


class Arrival(NamedTuple):
    at: datetime
    name: str
    source: str


class Terms(NamedTuple):
    """What the served version says about one contract. A value that isn't stated is empty."""

    integration_id: int
    environment_id: int
    contract: str
    schedule: str
    deadline: str

    @property
    def zone(self) -> tzinfo:
        return split_deadline(self.deadline)[1] if self.deadline else UTC

    def format_time(self, moment: datetime) -> str:
        local = moment.astimezone(self.zone)
        return f"{local:%a} {local.day} {local:%b, %H:%M}"


@dataclass(frozen=True, slots=True)
class DueFile:
    """One deadline, with the first file that counts for it."""

    due_at: datetime
    outcome: Outcome
    arrival: Arrival | None

    @property
    def is_missed(self) -> bool:
        return self.outcome in (Outcome.LATE, Outcome.MISSING)

    @property
    def margin(self) -> str:
        if self.arrival is None:
            return ""
        seconds = ceil(abs(self.arrival.at - self.due_at).total_seconds())
        return f"{format_seconds(seconds // 60 * 60 or seconds)} {'late' if self.is_missed else 'early'}"


@dataclass(slots=True)
class FileHistory:
    terms: Terms
    reported_since: datetime | None = None
    listed_since: datetime | None = None
    listed_at: datetime | None = None
    last_arrivals: list[Arrival] = field(default_factory=list)
    """The newest first."""
    due_files: list[DueFile] = field(default_factory=list)
    """The oldest first, since the environment has served this deadline."""

    @property
    def has_source(self) -> bool:
        return bool(self.reported_since or self.listed_since)

    def judge(self, due_at: datetime, arrival: Arrival | None, now: datetime) -> DueFile:
        """Judge one deadline. A file only counts as missing if its arrival would have been noticed.

        That needs a job that had reported before, or listings of the folder before and after the deadline.
        """
        is_reported = self.reported_since and self.reported_since <= due_at
        is_listed = self.listed_since and self.listed_at and self.listed_since <= due_at <= self.listed_at
        if arrival:
            outcome = Outcome.IN_TIME if arrival.at <= due_at else Outcome.LATE
        elif now <= due_at:
            outcome = Outcome.AWAITED
        elif is_listed or is_reported:
            outcome = Outcome.MISSING
        else:
            outcome = Outcome.NOT_WATCHED
        return DueFile(due_at, outcome, arrival)

    def describe(self, due_file: DueFile) -> str:
        due = self.terms.format_time(due_file.due_at)
        if due_file.arrival:
            return f"The file for {due} arrived {due_file.margin}"
        if due_file.is_missed:
            return f"No file was {'reported' if self.reported_since else 'seen'} for {due}"
        if due_file.outcome == Outcome.AWAITED:
            return f"The first file is due on {due}"
        return f"It isn't known whether a file came by {due}"
