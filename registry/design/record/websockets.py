"""What a WebSocket has."""

from typing import ClassVar, Literal

from .base import Code, Line, Part, Slug, optional_field
from .meanings import BREAKS_USERS, HARMLESS, compare_by, if_replaced


class Frame(Part):
    """A message on a WebSocket."""

    TITLE: ClassVar[str] = "Frame"
    KEY: ClassVar[str | None] = "name"

    name: Slug | None = optional_field("position-update", on_change=HARMLESS)
    """The frame's name."""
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
