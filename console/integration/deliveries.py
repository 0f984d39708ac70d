"""The last files of a contract against their deadlines, for the overview."""

import json
import shlex
from dataclasses import dataclass
from datetime import timedelta

from django.urls import reverse

from console.requests import PageRequest
from registry.services.monitoring.files.punctuality import Arrival, DueFile, FileHistory, Outcome
from registry.services.monitoring.promises.evidence import Evidence

BADGES = {
    Outcome.IN_TIME: ("good", "In time"),
    Outcome.LATE: ("bad", "Late"),
    Outcome.MISSING: ("bad", "Missing"),
    Outcome.AWAITED: ("quiet", "Next"),
    Outcome.NOT_WATCHED: ("quiet", "Not known"),
}
HALF_WIDTH = 50


@dataclass(frozen=True, slots=True)
class Row:
    arrival: Arrival | None
    arrival_time: str
    due_time: str = ""
    tone: str = ""
    label: str = ""
    margin: str = ""
    offset: int = 0
    """The position of the delivery's dot on the chart. The deadline is at 0."""


@dataclass(frozen=True, slots=True)
class Deliveries:
    history: FileHistory
    rows: list[Row]
    command: str


def describe_deliveries(request: PageRequest, evidence: Evidence) -> list[Deliveries]:
    url = request.build_absolute_uri(reverse("api-file-deliveries", args=[evidence.release.integration.slug]))
    return [Deliveries(history, _list_rows(history), _write_command(url, history)) for history in evidence.files]


def _list_rows(history: FileHistory) -> list[Row]:
    """The newest comes first. A further file for one deadline, or one without any, has only its time."""
    if not history.has_source:
        return []
    margins = [abs(due.arrival.at - due.due_at) for due in history.due_files if due.arrival]
    scale = max([timedelta(hours=1), *margins])
    rows = [
        (due.arrival.at if due.arrival else due.due_at, _build_row(history, due, scale)) for due in history.due_files
    ]
    counted_arrivals = {due.arrival for due in history.due_files}
    for arrival in history.last_arrivals:
        if arrival not in counted_arrivals:
            rows.append((arrival.at, Row(arrival, history.terms.format_time(arrival.at))))
    return [row for _, row in sorted(rows, key=lambda entry: entry[0], reverse=True)]


def _build_row(history: FileHistory, due: DueFile, scale: timedelta) -> Row:
    due_time = history.terms.format_time(due.due_at)
    if due.arrival is None:
        return Row(None, "", due_time, *BADGES[due.outcome])
    offset = round(HALF_WIDTH * (due.arrival.at - due.due_at) / scale)
    return Row(
        due.arrival, history.terms.format_time(due.arrival.at), due_time, *BADGES[due.outcome], due.margin, offset
    )


def _write_command(url: str, history: FileHistory) -> str:
    lines = (
        f"curl --fail-with-body {shlex.quote(url)}",
        '-H "Authorization: Bearer $REGISTRY_TOKEN" -H "Content-Type: application/json"',
        f"-d {shlex.quote(json.dumps({'contract': history.terms.contract}))}",
    )
    return " \\\n  ".join(lines)
