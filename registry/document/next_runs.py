"""The next runs of a contract for files, by which people check what the registry has understood."""

import contextlib
from dataclasses import dataclass, field
from datetime import datetime
from itertools import pairwise
from typing import NamedTuple

from registry.design.definitions import business_days, due_times, files
from registry.design.definitions.due_times import NEXT_RUNS, Run, Timetable, Timing


class Row(NamedTuple):
    run: str
    deadline: str
    name: str


@dataclass(slots=True)
class Preview:
    rows: list[Row] = field(default_factory=list)
    remarks: list[str] = field(default_factory=list)
    run_zone: str = ""
    deadline_zone: str = ""


def build_preview(timing: Timing, now: datetime) -> Preview:
    timetable = due_times.read_draft(timing)
    preview = Preview()
    since = now if timetable.has_times else now - due_times.DAY
    runs = [run for run in timetable.list_runs(now, now) if run.scheduled_at > since][:NEXT_RUNS]
    deadlines = {run.scheduled_at: timetable.format_time(run.due_at) for run in runs}
    has_names = timing.file_pattern and not files.read(timing.file_pattern).problems
    with contextlib.suppress(business_days.UnknownYear, OverflowError, ValueError):
        for scheduled_at in deadlines or timetable.schedule.list_times_after(now, NEXT_RUNS):
            local = scheduled_at.astimezone(timetable.run_zone)
            start = f"{local:%a} {local.day} {local:%b %Y}" + (f", {local:%H:%M}" if timetable.has_times else "")
            name = timetable.write_name(scheduled_at) if has_names else ""
            preview.rows.append(Row(start, deadlines.get(scheduled_at, ""), name))
    preview.run_zone = timetable.zone_name if timetable.run_zone == timetable.zone else timetable.run_zone.key
    if runs:
        preview.deadline_zone = timetable.zone_name
        preview.remarks = _list_remarks(timetable, timetable.list_runs(now, now + 7 * due_times.DAY))
    elif timing.deadline and timing.schedule:
        preview.remarks = [f"Late files won't be noticed. {timetable.obstacle or due_times.NO_FURTHER_RUN}."]
    if calendar := timetable.schedule.calendar:
        preview.remarks.append(f"Holidays: {business_days.describe_calendar(calendar)}.")
    return preview


def _share_names(timetable: Timetable, runs: list[Run]) -> bool:
    names = (timetable.write_name(run.scheduled_at) for run in runs)
    return any(name == next_name for name, next_name in pairwise(names))


def _list_remarks(timetable: Timetable, runs: list[Run]) -> list[str]:
    timing, calendar = timetable.timing, timetable.schedule.calendar
    remarks = []
    if any(run.due_at < run.scheduled_at for run in runs):
        remarks.append("The deadline is before the scheduled time, so the file would be late.")
    if timetable.skips_runs:
        remarks.append("Only the first file of each day is checked.")
    if files.has_only_dates(timing.file_pattern) and _share_names(timetable, runs):
        remarks.append("Several runs have the same name, and a dated name counts once.")
    if not timing.date_in_name and files.has_date(timing.file_pattern):
        remarks.append("Any new file counts, whatever date its name has.")
    counts_business_days = timetable.rule.shift and timetable.rule.shift.unit != "day"
    if not calendar and (timetable.schedule.skips_holidays or counts_business_days):
        remarks.append("Without a holiday calendar, business days are Monday to Friday.")
    return remarks
