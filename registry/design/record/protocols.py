"""Says what each protocol has, and what the SDKs do for it. No column has a default, so a new row must answer all."""

from collections.abc import Callable
from dataclasses import dataclass
from typing import Literal

Protocol = Literal["rest", "grpc", "graphql", "websocket", "amqp", "file", "soap", "database", "other"]
_HTTP_SCHEMES = ("https", "http")


@dataclass(frozen=True, kw_only=True)
class Traits:
    schemes: tuple[str, ...]
    """Those of its base URLs, the usual one first. Empty if it has no base URLs."""
    operation: Literal["route", "method", "graphql", "frame", "message", "file", "unread"]
    """What one operation is. The definition of an unread one is in notes and attachments."""
    sdks: Literal["apply", "apply_to_unary_calls", "hand_over"]
    """Whether the SDKs apply the settings and count the calls, or hand the values to the service's code."""
    is_http: bool
    """Whether each operation is answered with an HTTP status."""
    has_error_table: bool

    @property
    def is_call(self) -> bool:
        """Whether it has calls with answers, which the SDKs protect and count."""
        return self.sdks != "hand_over"

    @property
    def is_unread(self) -> bool:
        return self.operation == "unread"


PROTOCOLS: dict[str, Traits] = {
    "rest": Traits(schemes=_HTTP_SCHEMES, operation="route", sdks="apply", is_http=True, has_error_table=True),
    "grpc": Traits(
        schemes=_HTTP_SCHEMES, operation="method", sdks="apply_to_unary_calls", is_http=False, has_error_table=True
    ),
    "graphql": Traits(schemes=_HTTP_SCHEMES, operation="graphql", sdks="apply", is_http=True, has_error_table=True),
    "websocket": Traits(
        schemes=("wss", "ws", *_HTTP_SCHEMES), operation="frame", sdks="hand_over", is_http=False, has_error_table=True
    ),
    "amqp": Traits(
        schemes=("amqps", "amqp", *_HTTP_SCHEMES),
        operation="message",
        sdks="hand_over",
        is_http=False,
        has_error_table=False,
    ),
    "file": Traits(schemes=(), operation="file", sdks="hand_over", is_http=False, has_error_table=False),
    "soap": Traits(schemes=_HTTP_SCHEMES, operation="unread", sdks="apply", is_http=True, has_error_table=True),
    "database": Traits(schemes=(), operation="unread", sdks="hand_over", is_http=False, has_error_table=False),
    "other": Traits(schemes=_HTTP_SCHEMES, operation="unread", sdks="hand_over", is_http=False, has_error_table=False),
}
_NOT_STATED = Traits(schemes=_HTTP_SCHEMES, operation="route", sdks="hand_over", is_http=False, has_error_table=True)


def get_traits(protocol: str | None) -> Traits:
    """Nothing is claimed to be applied for a contract that names no protocol."""
    return PROTOCOLS.get(protocol or "", _NOT_STATED)


def list_protocols(has_trait: Callable[[Traits], object]) -> tuple[str, ...]:
    """Return the names of the protocols with a trait, such as for a query."""
    return tuple(name for name, traits in PROTOCOLS.items() if has_trait(traits))
