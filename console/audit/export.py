"""Exports the events found in the audit log, streamed row by row."""

from datetime import UTC, datetime

from django.http.response import HttpResponseBase

from console.audit import log_filters
from console.people import signed_in
from console.requests import PageRequest
from console.sheets import Row, writer_of
from registry import permissions, streaming
from registry.models import Event


def audit_log(request: PageRequest, format: str) -> HttpResponseBase:  # noqa: A002 - the address's own word
    """Export all events found as CSV or JSON, newest first, each with its hash in the chain."""
    permissions.require_log_reader(signed_in(request))
    write = writer_of(request, format, "the audit log")
    rows = log_filters.events(log_filters.asked(request.GET)).select_related("actor")
    return write("trail", map(_event, streaming.iterate(rows)))


def _for_spreadsheets(at: datetime) -> str:
    """Format a time for spreadsheet programs, in UTC and to the second."""
    return f"{at.astimezone(UTC):%Y-%m-%d %H:%M:%S}"


def _event(row: Event) -> Row:
    return {
        "at": row.at.isoformat(timespec="microseconds"),
        "actor": row.actor.username if row.actor else "",
        "actor_name": row.actor_name,
        "kind": row.kind,
        "subject": row.subject,
        "chain": row.chain,
        "sequence": row.sequence,
        "origin_ip": row.origin_ip,
        "request_id": row.request_id,
        "data": row.data,
        "previous_hash": row.previous_hash,
        "hash": row.hash,
        "at_utc": _for_spreadsheets(row.at),
    }
