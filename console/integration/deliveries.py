"""The last files of a contract against their deadlines, for the overview."""

import json
import shlex
from dataclasses import dataclass
from datetime import timedelta

from django.urls import reverse

from console.current_user import get_user
from console.requests import PageRequest
from registry.access import permissions
from registry.file_deliveries.histories import MAX_LISTED
from registry.file_deliveries.punctuality import FileHistory, Outcome, describe_margin
from registry.models import FileRun
from registry.monitoring.promises.evidence import Evidence

TONES: dict[str, str] = {Outcome.IN_TIME: "good", Outcome.LATE: "bad", Outcome.MISSING: "bad"}
HALF_WIDTH = 50


@dataclass(frozen=True, slots=True)
class Row:
    file_name: str
    arrival_time: str
    due_time: str = ""
    tone: str = ""
    label: str = ""
    margin: str = ""
    offset: int = 0
    """The position of the delivery's dot on the chart. The deadline is at 0."""
    run_time: str = ""
    """Only if several runs have this deadline."""


@dataclass(frozen=True, slots=True)
class Deliveries:
    history: FileHistory
    rows: list[Row]
    command: str
    excuses: list[tuple[int, str, str]]
    """The ID, the period and the reason of each."""
    may_excuse: bool


def describe_deliveries(request: PageRequest, evidence: Evidence) -> list[Deliveries]:
    url = request.build_absolute_uri(reverse("api-file-deliveries", args=[evidence.release.integration.slug]))
    if not evidence.files:
        return []
    may_excuse = permissions.is_owner(get_user(request), evidence.release.integration)
    return [
        Deliveries(history, _list_rows(history), _write_command(url, history), _list_excuses(history), may_excuse)
        for history in evidence.files
    ]


def _list_excuses(history: FileHistory) -> list[tuple[int, str, str]]:
    lines = []
    for excuse in history.excuses:
        ends = dict.fromkeys(map(history.terms.timetable.format_time, (excuse.starts_at, excuse.ends_at)))
        lines.append((excuse.pk, " to ".join(ends), excuse.reason))
    return lines


def _list_rows(history: FileHistory) -> list[Row]:
    """The newest comes first. A further file for one deadline, or one without any, has only its time."""
    if not history.has_source:
        return []
    shown_until = history.next_run.due_at if history.next_run else history.now
    runs = [run for run in history.runs if run.arrived_at or run.due_at <= shown_until]
    margins = [abs(run.arrived_at - run.due_at) for run in runs if run.arrived_at]
    scale = max([timedelta(hours=1), *margins])
    rows = [(run.due_at, _build_row(history, run, scale)) for run in reversed(runs)]
    counted_arrivals = {(run.arrived_at, run.file_name) for run in runs}
    for arrival in history.last_arrivals:
        is_of_listed_time = len(history.passed_runs) < MAX_LISTED or arrival.at >= runs[0].due_at
        if is_of_listed_time and (arrival.at, arrival.name) not in counted_arrivals:
            rows.append((arrival.at, Row(arrival.name, history.terms.timetable.format_time(arrival.at))))
    return [row for _, row in sorted(rows, key=lambda entry: entry[0], reverse=True)]


def _build_row(history: FileHistory, run: FileRun, scale: timedelta) -> Row:
    format_time = history.terms.timetable.format_time
    shares_deadline = sum(other.due_at == run.due_at for other in history.runs) > 1
    return Row(
        file_name=run.file_name,
        arrival_time=format_time(run.arrived_at) if run.arrived_at else "",
        due_time=format_time(run.due_at),
        tone=TONES.get(run.outcome, "quiet"),
        label=run.get_outcome_display(),
        margin="" if run.outcome == Outcome.EXCUSED else describe_margin(run),
        offset=round(HALF_WIDTH * (run.arrived_at - run.due_at) / scale) if run.arrived_at else 0,
        run_time=format_time(run.scheduled_at) if shares_deadline else "",
    )


def _write_command(url: str, history: FileHistory) -> str:
    body = {"contract": history.terms.contract}
    if history.next_run and history.next_run.name_time:
        body["file_name"] = history.terms.timetable.write_name(history.next_run.scheduled_at)
    lines = (
        f"curl --fail-with-body {shlex.quote(url)}",
        '-H "Authorization: Bearer $REGISTRY_TOKEN" -H "Content-Type: application/json"',
        f"-d {shlex.quote(json.dumps(body))}",
    )
    return " \\\n  ".join(lines)
