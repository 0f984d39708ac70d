"""The origin of the current request, for the audit log. Set by a middleware; empty outside of requests."""

from contextvars import ContextVar
from dataclasses import dataclass, replace


@dataclass(frozen=True, slots=True)
class Origin:
    """The IP address, the ID and the token of a request."""

    ip: str = ""
    request_id: str = ""
    token_prefix: str = ""


NO_ORIGIN = Origin()
current: ContextVar[Origin] = ContextVar("origin", default=NO_ORIGIN)


def add_token(prefix: str) -> None:
    current.set(replace(current.get(), token_prefix=prefix))
