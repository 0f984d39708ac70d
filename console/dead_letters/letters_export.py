"""Exports the dead letters found, streamed row by row."""

from datetime import datetime

from django.db.models import QuerySet
from django.http.response import HttpResponseBase

from console.list_exports import Row, make_writer
from console.requests import PageRequest
from registry import streaming
from registry.models import DeadLetter

LETTER_COLUMNS = (
    *("id", "state", "wire_id", "ordering_key", "error_class", "reason", "message", "event_type", "schema_problem"),
    *("died_at", "harvested_at", "redrive_count", "size", "assignee__username"),
)


def export(request: PageRequest, queryset: QuerySet[DeadLetter], format: str) -> HttpResponseBase:  # noqa: A002
    """Export dead letters as CSV or JSON, without their content."""
    write = make_writer(request, format, "dead letters")
    rows = queryset.order_by("-died_at", "-id").values(*LETTER_COLUMNS)
    return write("dead-letters", map(_serialize_row, streaming.iterate(rows)))


def _serialize_row(row: Row) -> Row:
    return {name: value.isoformat() if isinstance(value, datetime) else value for name, value in row.items()}
