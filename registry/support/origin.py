"""The origin of the current request, for the audit log. Set by a middleware; empty outside of requests."""

from contextvars import ContextVar
from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class Origin:
    """The IP address and the ID of a request."""

    ip: str = ""
    request_id: str = ""


NO_ORIGIN = Origin()
current: ContextVar[Origin] = ContextVar("origin", default=NO_ORIGIN)
