"""Says what each protocol has, and what the SDKs do for it. No column has a default, so a new row must answer all."""

from collections.abc import Callable
from dataclasses import dataclass
from itertools import chain
from typing import Literal

Protocol = Literal["rest", "grpc", "graphql", "websocket", "amqp", "file", "soap", "database", "other"]
_HTTP_SCHEMES = ("https", "http")
# Records from before these schemes were accepted have HTTP addresses.
_SOCKET_SCHEMES = ("wss", "ws", *_HTTP_SCHEMES)
_AMQP_SCHEMES = ("amqps", "amqp", *_HTTP_SCHEMES)


@dataclass(frozen=True, kw_only=True)
class Traits:
    """What one protocol has. It is a row of the table `PROTOCOLS`, and these fields are the columns."""

    schemes: tuple[str, ...]
    """Those of its base URLs, the usual one first. Empty if it has no base URLs."""
    operation: Literal["route", "method", "graphql", "frame", "message", "file", "unread"]
    """What one operation is. The definition of an unread one is in notes and attachments."""
    sdks: Literal["apply", "apply_to_unary_calls", "hand_over"]
    """Whether the SDKs apply the settings and count the calls, or hand the values to the service's code."""
    usual_type: Literal["synchronous", "asynchronous", "bidirectional", "file_based"] | None
    """The type of an integration that has only this protocol."""
    is_http: bool
    """Whether each operation is answered with an HTTP status."""
    is_routable: bool
    """Whether it travels over HTTP to a base URL, so that a proxy can route it."""
    has_error_table: bool
    telemetry: Literal["http", "grpc", "apart"] | None
    """The metrics that count its calls. Traffic that is counted apart explains no direct call between two systems."""

    @property
    def is_call(self) -> bool:
        """Whether it has calls with answers, which the SDKs protect and count."""
        return self.sdks != "hand_over"

    @property
    def is_unread(self) -> bool:
        """Whether the registry can't read the protocol's definition, as for SOAP."""
        return self.operation == "unread"

    @property
    def is_free_form(self) -> bool:
        """Whether only people read its address and its definition."""
        return self.is_unread and not self.is_call

    @property
    def is_indirect(self) -> bool:
        """Whether a broker or a folder stands between the two sides."""
        return self.operation in ("message", "file")

    @property
    def is_messaging(self) -> bool:
        """Whether messages travel over a connection that the service's own code keeps open."""
        return self.operation in ("frame", "message")

    @property
    def is_transfer(self) -> bool:
        """Whether the record only knows that data moves, and not which side asks for it."""
        return self.operation == "file" or (self.is_unread and self.usual_type is None)

    @property
    def has_paths(self) -> bool:
        return self.operation in ("route", "method")

    @property
    def has_definition(self) -> bool:
        return self.operation not in ("route", "unread")

    @property
    def has_source(self) -> bool:
        """Whether a source defines its calls, their answers and its streams."""
        return self.operation in ("method", "graphql")


PROTOCOLS: dict[str, Traits] = {
    "rest": Traits(
        schemes=_HTTP_SCHEMES, operation="route", sdks="apply", usual_type="synchronous",
        is_http=True, is_routable=True, has_error_table=True, telemetry="http",
    ),
    "grpc": Traits(
        schemes=_HTTP_SCHEMES, operation="method", sdks="apply_to_unary_calls", usual_type="synchronous",
        is_http=False, is_routable=True, has_error_table=True, telemetry="grpc",
    ),
    "graphql": Traits(
        schemes=_HTTP_SCHEMES, operation="graphql", sdks="apply", usual_type="synchronous",
        is_http=True, is_routable=True, has_error_table=True, telemetry="http",
    ),
    "websocket": Traits(
        schemes=_SOCKET_SCHEMES, operation="frame", sdks="hand_over", usual_type="bidirectional",
        is_http=False, is_routable=True, has_error_table=True, telemetry=None,
    ),
    "amqp": Traits(
        schemes=_AMQP_SCHEMES, operation="message", sdks="hand_over", usual_type="asynchronous",
        is_http=False, is_routable=False, has_error_table=False, telemetry="apart",
    ),
    "file": Traits(
        schemes=(), operation="file", sdks="hand_over", usual_type="file_based",
        is_http=False, is_routable=False, has_error_table=False, telemetry=None,
    ),
    "soap": Traits(
        schemes=_HTTP_SCHEMES, operation="unread", sdks="apply", usual_type="synchronous",
        is_http=True, is_routable=True, has_error_table=True, telemetry="http",
    ),
    "database": Traits(
        schemes=(), operation="unread", sdks="hand_over", usual_type="synchronous",
        is_http=False, is_routable=False, has_error_table=False, telemetry="apart",
    ),
    "other": Traits(
        schemes=_HTTP_SCHEMES, operation="unread", sdks="hand_over", usual_type=None,
        is_http=False, is_routable=False, has_error_table=False, telemetry=None,
    ),
}  # fmt: skip
_NOT_STATED = Traits(
    schemes=_HTTP_SCHEMES, operation="route", sdks="hand_over", usual_type=None,
    is_http=False, is_routable=False, has_error_table=True, telemetry=None,
)  # fmt: skip
SCHEMES = sorted(set(chain.from_iterable(traits.schemes for traits in PROTOCOLS.values())))


def get_traits(protocol: str | None) -> Traits:
    """Return a protocol's traits. For a contract that names none, the SDKs aren't claimed to apply anything."""
    return PROTOCOLS.get(protocol or "", _NOT_STATED)


def list_protocols(has_trait: Callable[[Traits], object]) -> tuple[str, ...]:
    """Return the names of the protocols with a trait, such as for a query."""
    return tuple(name for name, traits in PROTOCOLS.items() if has_trait(traits))


def has_own_scheme(url: str) -> bool:
    """Whether a base URL is no HTTP address."""
    return "://" in url and not url.startswith(_HTTP_SCHEMES)
