"""Exports the dead letters found, streamed row by row."""

from datetime import datetime

from django.db.models import QuerySet
from django.http.response import HttpResponseBase

from console.requests import PageRequest
from console.sheets import Row, writer_of
from registry import streaming
from registry.models import DeadLetter

LETTER_COLUMNS = (
    *("id", "state", "wire_id", "ordering_key", "error_class", "reason", "message", "event_type", "schema_problem"),
    *("died_at", "harvested_at", "redrive_count", "size", "assignee__username"),
)


def letters(request: PageRequest, found: QuerySet[DeadLetter], format: str) -> HttpResponseBase:  # noqa: A002
    """Export dead letters as CSV or JSON, without their content."""
    write = writer_of(request, format, "dead letters")
    rows = found.order_by("-died_at", "-id").values(*LETTER_COLUMNS)
    return write("dead-letters", map(_letter, streaming.iterate(rows)))


def _letter(row: Row) -> Row:
    return {name: value.isoformat() if isinstance(value, datetime) else value for name, value in row.items()}
