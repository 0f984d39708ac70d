"""The parts of a WebSocket's definition, which are its frames and close codes, and the two forms of its URL."""

import re
from typing import Annotated, ClassVar, Literal

from pydantic import BeforeValidator, Field

from .base import Code, Line, Part, Slug, build_pattern_validator, optional_field, to_decimal_text
from .meanings import BREAKS_USERS, HARMLESS, NOT_COMPARED, compare_by, if_replaced

Resumption = Literal["replayed", "replaced_by_snapshot", "lost"]
CloseAction = Literal["reconnect", "start_new_session", "refresh_credentials", "stop"]
CloseStatus = Annotated[
    str,
    BeforeValidator(to_decimal_text),
    Field(max_length=20),
    build_pattern_validator("close_code", "[1-4][0-9]{3}", "is not a close code", "Write a number from 1000 to 4999."),
]
CONNECTION_FIELDS = ("heartbeat_interval_ms", "heartbeat_timeout_ms", "heartbeat_frame", "resumption", "resume_from")
"""The fields of a definition that are served as they are."""


class Frame(Part):
    """A message on a WebSocket."""

    TITLE: ClassVar[str] = "Frame"
    KEY: ClassVar[str | None] = "name"

    name: Slug | None = optional_field("position-update", on_change=HARMLESS)
    """The frame's name."""
    real_name: Line | None = optional_field("POSITION_UPDATE", on_change=if_replaced(BREAKS_USERS))
    """Only if the provider spells it differently than its name."""
    sent_by: Literal["consumer", "provider"] | None = optional_field("provider", on_change=if_replaced(BREAKS_USERS))
    """The side that sends it."""
    channel: Line | None = optional_field("/vehicles/{vehicleId}", on_change=if_replaced(BREAKS_USERS))
    """The path below the base URL, or the destination, on which it is sent."""
    body_schema: Code | None = optional_field(
        '{"type": "object"}', widget="code", language="json", on_change=compare_by("schema")
    )
    """The frame's JSON Schema."""
    example: Code | None = optional_field(
        '{"vehicle": "v-1"}', widget="code", language="json", example_of="body_schema", on_change=compare_by("example")
    )
    """An example of the frame."""


class CloseCode(Part):
    """What the consumer does when the provider closes the connection with this code."""

    TITLE: ClassVar[str] = "Close code"
    KEY: ClassVar[str | None] = "code"
    ON_CHANGE = NOT_COMPARED

    code: CloseStatus | None = optional_field("4004", title="Close code")
    """The number in the closing frame."""
    meaning: Line | None = optional_field("Authentication failed", is_wording=True, on_change=HARMLESS)
    """Why the provider closes."""
    action: CloseAction | None = optional_field("stop")
    """What the consumer does. Unless it stops, it reconnects as the contract's retries say."""


def to_handshake_url(url: str) -> str:
    """Return the HTTP address of the request that opens a WebSocket. Other URLs stay as they are."""
    return re.sub("^ws(s?://)", r"http\1", url)


def to_socket_url(url: str) -> str:
    return re.sub("^http(s?://)", r"ws\1", url)
