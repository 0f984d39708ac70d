"""Exports the events found in the audit log, streamed row by row."""

from datetime import UTC, datetime

from django.http.response import HttpResponseBase

from console.audit import log_filters
from console.current_user import get_user
from console.lists.list_exports import Row, make_writer
from console.requests import PageRequest
from registry.access import permissions
from registry.models import Event
from registry.review import log_reading
from registry.support import streaming


def audit_log(request: PageRequest, format: str) -> HttpResponseBase:  # noqa: A002 - the address's own word
    """Export all events found as CSV or JSON, newest first, each with its hash in the chain."""
    permissions.require_log_reader(get_user(request))
    write = make_writer(request, format, "the audit log")
    rows = log_filters.select_events(log_filters.parse(request.GET)).select_related("actor")
    events = log_reading.prepare(streaming.iterate(rows), get_user(request))
    return write("trail", map(_build_row, events))


def _format_for_spreadsheets(at: datetime) -> str:
    """Format a time for spreadsheet programs, in UTC and to the second."""
    return f"{at.astimezone(UTC):%Y-%m-%d %H:%M:%S}"


def _build_row(event: Event) -> Row:
    return {
        "at": event.at.isoformat(timespec="microseconds"),
        "actor": event.actor.username if event.actor else "",
        "actor_name": event.actor_name,
        "kind": event.kind,
        "subject": event.subject,
        "chain": event.chain,
        "sequence": event.sequence,
        "origin_ip": event.origin_ip,
        "request_id": event.request_id,
        "data": event.data,
        "previous_hash": event.previous_hash,
        "hash": event.hash,
        "at_utc": _format_for_spreadsheets(event.at),
        "reason": event.reasons.get("reason", ""),
        "override_reason": event.reasons.get("override_reason", ""),
    }
