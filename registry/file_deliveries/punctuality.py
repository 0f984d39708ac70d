"""Compares deliveries with their deadlines. Nothing here reads the database or the clock.

`FileHistory.judge` takes two steps:

1. `_assign_arrivals` gives each file to at most one run, among those that were open when it arrived.
2. `_decide` compares each run's file with its deadline. A run without a file is only missing if it was watched.

Take a daily run at 02:00 that is due at 06:00, and so is open from 23:00 the day before (see `due_times`). Its job has
reported for weeks, and it is now Thursday at 05:00.

| run       | file that counts for it | outcome |
|-----------|-------------------------|---------|
| Monday    | Monday at 02:10         | in time |
| Tuesday   | Tuesday at 20:00        | late    |
| Wednesday | none                    | missing |
| Thursday  | none                    | awaited |

A stamp is the date and time in a file's name, by the letters of strftime: {"Y": "2027", "m": "01", "d": "05"}.
"""

from collections import defaultdict
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from functools import lru_cache
from itertools import zip_longest
from math import ceil
from pathlib import PureWindowsPath
from typing import NamedTuple

from registry.design.definitions import due_times, files
from registry.design.record import DesignRecord
from registry.design.record.durations import format_seconds
from registry.models import FileExcuse, FileFeed, FileRun

Outcome = FileRun.Outcome
MONTHLY = timedelta(days=25)
"""A run that is open for longer is a monthly one, so a year and a month are enough to date its file."""
TIME_LETTERS = {"H", "M", "S"}


class Arrival(NamedTuple):
    at: datetime
    name: str
    source: str
    is_repeated: bool = False
    """Whether a file with this name came before."""
    taken_by: Sequence[str] = ()
    """The timing hashes of the stored runs that it counts for."""
    former_pattern: str = ""
    """The pattern of file names that was served when it arrived, if that has changed since."""


class Terms(NamedTuple):
    """What the served version says about one contract."""

    integration_id: int
    environment_id: int
    contract: str
    timing: due_times.Timing

    @property
    def timetable(self) -> due_times.Timetable:
        return due_times.read(self.timing)


def list_terms(integration_id: int, environment_id: int, record: DesignRecord) -> list[Terms]:
    return [
        Terms(integration_id, environment_id, contract.name, due_times.Timing.of(contract.definition))
        for contract in record.contracts
        if contract.protocol == "file" and contract.name
    ]


def describe_margin(run: FileRun) -> str:
    if run.arrived_at is None:
        return ""
    seconds = ceil(abs(run.arrived_at - run.due_at).total_seconds())
    if seconds >= 60:
        seconds -= seconds % 60
    side = "late" if run.arrived_at > run.due_at else "early"
    return f"{format_seconds(seconds)} {side}"


@dataclass(slots=True)
class FileHistory:
    terms: Terms
    feed: FileFeed
    """It isn't stored until something is reported, listed or excused."""
    now: datetime
    last_arrivals: list[Arrival] = field(default_factory=list)
    """The newest first."""
    runs: list[FileRun] = field(default_factory=list)
    """The last ones and the next, the oldest first."""
    open_runs: list[FileRun] = field(default_factory=list)
    """Those of `runs` that are judged now. The others have their stored outcome."""
    excuses: list[FileExcuse] = field(default_factory=list)

    @property
    def has_source(self) -> bool:
        return bool(self.feed.reported_since or self.feed.listed_since)

    @property
    def passed_runs(self) -> list[FileRun]:
        return [run for run in self.runs if run.due_at < self.now]

    @property
    def next_run(self) -> FileRun | None:
        return next((run for run in self.runs if run.due_at >= self.now), None)

    @property
    def deciding_run(self) -> FileRun | None:
        """The run that says how the contract stands: the last one, unless another of its day was missed."""
        runs = [run for run in self.runs if run.due_at < self.now or self._is_delivered_early(run)]
        if not runs:
            return self.next_run
        last = runs[-1]
        if self.next_run is None and last.closes_at < self.now:
            # The schedule has ended.
            return None
        return self._find_worst_miss(runs, last) or last

    def _find_worst_miss(self, runs: list[FileRun], last: FileRun) -> FileRun | None:
        """Look at the last run's day, or further back if its file came earlier. Missing is worse than late."""
        midnight = last.due_at.astimezone(self.terms.timetable.zone).replace(hour=0, minute=0, second=0)
        since = min(midnight, last.arrived_at or midnight)
        misses = [run for run in runs if run.is_missed and run.due_at >= since]
        return max(misses, key=lambda run: (run.outcome == Outcome.MISSING, run.due_at), default=None)

    def has_lost_sight_of(self, run: FileRun) -> bool:
        """Whether only a folder check watches, and it has listed nothing since this run's deadline."""
        is_listed = self.feed.listed_at and self.feed.listed_at >= run.due_at
        return run.outcome == Outcome.NOT_WATCHED and not (self.feed.reported_since or is_listed)

    def _is_delivered_early(self, run: FileRun) -> bool:
        """Whether the run has its file in time, and may decide before its deadline.

        The file of a later day says nothing about today's.
        """
        is_current = not run.name_time or run.scheduled_at - due_times.EARLINESS <= self.now
        return run.outcome == Outcome.IN_TIME and is_current

    def judge(self, arrivals: Iterable[Arrival]) -> None:
        """Give each open run its file and its outcome. The oldest arrival comes first."""
        self._assign_arrivals(arrivals)
        for run, following in zip_longest(self.open_runs, self.open_runs[1:]):
            run.excuse = self._find_excuse(run)
            run.is_watched = run.is_watched or self._is_watched(run, following)
            run.outcome = self._decide(run)

    def _assign_arrivals(self, arrivals: Iterable[Arrival]) -> None:
        """After a release has changed the timing, one file can count for a run of the old and of the new timing."""
        runs_by_timing = defaultdict(list)
        for run in self.open_runs:
            run.arrived_at, run.file_name, run.source = None, "", ""
            runs_by_timing[run.timing_hash].append(run)
        for arrival in arrivals:
            pattern = arrival.former_pattern or self.terms.timing.file_pattern
            for timing_hash, runs in runs_by_timing.items():
                if timing_hash in arrival.taken_by:
                    continue
                chosen = _choose_run(runs, arrival, pattern)
                if chosen:
                    chosen.arrived_at, chosen.file_name, chosen.source = arrival.at, arrival.name, arrival.source

    def _find_excuse(self, run: FileRun) -> str:
        for excuse in self.excuses:
            if excuse.starts_at <= run.scheduled_at <= excuse.ends_at:
                return excuse.reason
        return ""

    def _is_watched(self, run: FileRun, following: FileRun | None) -> bool:
        """Whether the run's file would have been noticed.

        That needs a job that had reported before, or listings of the folder before and after the deadline.
        """
        feed = self.feed
        latest_start = _find_latest_start_of_watching(run, following)
        if feed.reported_since and feed.reported_since <= latest_start:
            return True
        if feed.resumed_at and feed.resumed_at > run.scheduled_at:
            # The file may have come and gone while the folder wasn't listed.
            return False
        is_listed_before = feed.listed_since and feed.listed_since <= latest_start
        is_listed_after = feed.listed_at and feed.listed_at >= run.due_at
        return bool(is_listed_before and is_listed_after)

    def _decide(self, run: FileRun) -> Outcome:
        if run.arrived_at and run.arrived_at <= run.due_at:
            return Outcome.IN_TIME
        if run.excuse:
            return Outcome.EXCUSED
        if run.arrived_at:
            return Outcome.LATE
        if self.now <= run.due_at:
            return Outcome.AWAITED
        return Outcome.MISSING if run.is_watched else Outcome.NOT_WATCHED

    def _has_other_name(self, run: FileRun) -> bool:
        """Whether it only counts for this run because of when it arrived."""
        stamp = files.read_date(run.file_pattern, PureWindowsPath(run.file_name).name)
        local_time = f"{run.scheduled_at.astimezone(self.terms.timetable.run_zone):%FT%R}"
        return not run.name_time and not _fits(local_time, stamp, _list_naming_letters(stamp))

    def describe(self, run: FileRun) -> str:
        due = self.terms.timetable.format_time(run.due_at)
        if run.outcome == Outcome.EXCUSED:
            return f"The file for {due} is excused"
        if run.arrived_at:
            doubt = ", but its name has another date or time" if self._has_other_name(run) else ""
            return f"The file for {due} arrived {describe_margin(run)}{doubt}"
        if run.is_missed:
            verb = "reported" if self.feed.reported_since else "seen"
            return f"No {self._name_missed_file(run)} was {verb} for {due}"
        if run.outcome == Outcome.AWAITED:
            return f"The first file is due on {due}"
        return f"It isn't known whether a file came by {due}"

    def _name_missed_file(self, run: FileRun) -> str:
        if not run.name_time:
            return "file"
        name_day = run.name_time[:10]
        runs_with_date = [other for other in self.passed_runs if other.name_time[:10] == name_day]
        if len(runs_with_date) > 1:
            # Another run may have got a file with this date.
            return f"new file dated {name_day}"
        return f"file dated {name_day}"


def _find_latest_start_of_watching(run: FileRun, following: FileRun | None) -> datetime:
    """Usually the deadline. But watching that began with a later run can have missed this run's file."""
    if following is None or following.scheduled_at >= run.due_at:
        return run.due_at
    if following.name_time:
        # Such a run opens days ahead, so its opening says nothing.
        return following.scheduled_at
    return min(run.due_at, following.opens_at)


def _choose_run(runs: list[FileRun], arrival: Arrival, pattern: str) -> FileRun | None:
    """A file counts for the last run that has opened. If that has its file, a new name can be an earlier run's.

    If Monday's and Tuesday's runs both wait, the first file counts for Tuesday and the second for Monday. A dated name
    that is sent again counts once.
    """
    candidates = [run for run in runs if run.opens_at <= arrival.at < run.closes_at]
    if not candidates:
        return None
    last = candidates[-1]
    # A Windows path splits at both kinds of slash.
    name = PureWindowsPath(arrival.name).name
    if not files.read_date(pattern, name):
        # The run may be from before a release that changed the pattern.
        pattern = last.file_pattern
    is_monthly = last.closes_at - last.opens_at > MONTHLY
    if arrival.is_repeated and files.is_dated(pattern, name, by_month=is_monthly):
        return None
    if last.name_time:
        candidates = _select_by_name(candidates, files.read_date(pattern, name))
    has_new_name = bool(name) and not arrival.is_repeated
    return _find_waiting_run(candidates, may_be_earlier=has_new_name)


def _find_waiting_run(runs: list[FileRun], *, may_be_earlier: bool) -> FileRun | None:
    """Return the last run if it has no file yet, or else the oldest without one."""
    if runs and runs[-1].arrived_at is None:
        return runs[-1]
    if may_be_earlier:
        for run in runs:
            if run.arrived_at is None:
                return run
    return None


def _select_by_name(runs: list[FileRun], stamp: dict[str, str]) -> list[FileRun]:
    """Among several runs with the name's date, a round time in the name decides. Otherwise all of them remain."""
    if not stamp:
        return []
    runs_of_day = [run for run in runs if _fits(run.name_time, stamp, stamp.keys() - TIME_LETTERS)]
    runs_of_time = [run for run in runs_of_day if _fits(run.name_time, stamp, _list_naming_letters(stamp))]
    return runs_of_time or runs_of_day


def _list_naming_letters(stamp: dict[str, str]) -> set[str]:
    """A time with seconds says when the file was written. A round one names its run."""
    is_round = "H" in stamp and stamp.get("S", "00") == "00"
    if is_round:
        return stamp.keys() - {"S"}
    return stamp.keys() - TIME_LETTERS


def _fits(name_time: str, stamp: dict[str, str], letters: set[str]) -> bool:
    """Whether the run's time and the stamp agree in the parts with these letters."""
    form = " ".join(f"%{letter}" for letter in letters)
    stamped_parts = " ".join(stamp[letter] for letter in letters)
    return _format_name_time(name_time, form) == stamped_parts.lower()


@lru_cache(maxsize=4_096)
def _format_name_time(name_time: str, form: str) -> str:
    return datetime.fromisoformat(name_time).strftime(form).lower()
