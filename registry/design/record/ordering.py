"""Section 4.3 of the document: which messages stay in order."""

from typing import ClassVar, Literal

from .base import Line, Part, Prose, optional_field

Guarantee = Literal["strict", "best_effort", "none"]


class Ordering(Part):
    """The order in which messages of a topic are processed."""

    TITLE: ClassVar[str] = "Ordering"
    KEY: ClassVar[str | None] = "topic"

    topic: Line | None = optional_field("orders.events")
    """The topic or queue."""
    guarantee: Guarantee | None = optional_field("strict")
    """Strict order, best effort, or none."""
    scope: Line | None = optional_field("tenantId")
    """Where the order applies: within a message key, or globally."""
    notes: Prose | None = optional_field("Partitioned by tenantId.")
    """How the order is guaranteed, and what can break it."""
