"""The audit log, for a program that collects it."""

import re
from datetime import UTC, datetime
from typing import Any
from urllib.parse import urlencode

from pydantic import Field
from rest_framework.request import Request

from api import query_params
from api.auth import get_person
from api.endpoints import Endpoint
from api.openapi_decorators import describe, query_parameter
from api.problems import ApiError
from api.shapes import Shape
from registry.access import permissions
from registry.audit import following
from registry.design.record.findings import Problem
from registry.models import Event
from registry.review import log_reading

PARAMETERS = (
    query_parameter("since", "A day or a time, such as 2026-03-03T09:00:00Z. UTC without an offset. Default: all."),
    query_parameter("cursor", "The place after the last event that you have, as given in `next`."),
    query_parameter("size", "How many events an answer has at most, from 1 to 1000. Default: 200."),
)
_LOST_PLUS = re.compile(r"(:\d\d(?:[.,]\d+)?) (?=\d)")
"""The plus of an offset that wasn't escaped arrives as a space."""


class AuditEvent(Shape):
    """Who did what, when and from where."""

    at: datetime
    """When it happened."""
    kind: str = Field(examples=["revision.submitted"])
    """What happened."""
    subject: str = Field(examples=["integration/orders-to-payments/1.1"])
    """What it happened to."""
    actor: str | None
    """The username of the person who did it. Null for a service or the registry itself."""
    actor_name: str
    """The actor's name at that time."""
    origin_ip: str
    """The address that the request came from. May be empty."""
    request_id: str
    """The request, as in `X-Request-ID`. May be empty."""
    details: dict[str, Any]
    """What the kind of event records, such as the values before and after."""
    reasons: dict[str, str]
    """The `reason` and `override_reason` of an action on dead letters, of which `details` only has the hashes. Empty
    unless you are on call or an auditor.
    """
    chain: str
    """The slug of the integration, or `registry`."""
    sequence: int
    """The event's number in its chain. These numbers have no gaps."""
    previous_hash: str
    """The hash of the event before it in its chain."""
    hash: str
    """The event's hash, which also identifies it."""


class AuditEvents(Shape):
    """The next events of the audit log."""

    items: list[AuditEvent]
    """The events, oldest first."""
    next: str
    """The URL of the events after these. It is never null: store it, and ask it again later."""
    has_more: bool
    """Whether `next` has events already."""


class AuditEventList(Endpoint):
    @describe(AuditEvents, "invalid", parameters=PARAMETERS, operation_id="list_audit_events")
    def get(self, request: Request) -> AuditEvents:
        """Read the audit log in order, for a SIEM. Everyone but external users may.

        Begin with `since`, and from then on request `next`: at once while `has_more` is true, otherwise after a pause.
        That never skips an event. While a change is still being saved, the events after it are held back.
        """
        by = get_person(request)
        permissions.require_log_reader(by)
        params = query_params.parse(request, query_params.to_choices(PARAMETERS))
        size = query_params.parse_size(params["size"], default=200, limit=1_000)
        batch = following.read(cursor=params["cursor"], since=_parse_since(params["since"]), size=size)
        params["cursor"] = batch.cursor
        query = urlencode({name: text for name, text in params.items() if text})
        return AuditEvents(
            items=[_serialize_event(event) for event in log_reading.prepare(batch.events, by)],
            next=f"{request.path}?{query}",
            has_more=batch.has_more,
        )


def _serialize_event(event: Event) -> AuditEvent:
    actor = event.actor.username if event.actor else None
    return AuditEvent.from_attributes(event, actor=actor, reasons=dict(event.reasons))


def _parse_since(text: str) -> datetime | None:
    if not text:
        return None
    try:
        since = datetime.fromisoformat(_LOST_PLUS.sub(r"\1+", text))
        return since.replace(tzinfo=since.tzinfo or UTC).astimezone(UTC)
    except ValueError, OverflowError:
        problem = Problem("since", "is not a day or a time", "Write one such as 2026-03-03 or 2026-03-03T09:00:00Z.")
        raise ApiError("invalid", errors=[problem]) from None
