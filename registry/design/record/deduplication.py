"""Section 4.4 of the document: how a message handled twice takes effect once.

A `plain_field` is an `optional_field` that a design document has as a line of its own, with the text unchanged.
"""

from typing import ClassVar, Literal

from .base import Duration, Line, Part, Prose, optional_field, plain_field
from .meanings import HARMLESS

DeduplicationStrategy = Literal["processed_events", "idempotency_key", "natural_key", "none"]


class Deduplication(Part):
    """How a consumer detects messages that it has already processed."""

    TITLE: ClassVar[str] = "Deduplication"
    ON_CHANGE = HARMLESS

    strategy: DeduplicationStrategy | None = optional_field("processed_events")
    """A table of processed event IDs, an idempotency key, a natural unique key, or none."""
    store: Line | None = plain_field("processed_events in payments-db")
    """Where processed IDs are stored."""
    window: Duration | None = optional_field("P14D")
    """How long IDs are kept. Later duplicates are processed again."""
    notes: Prose | None = plain_field("Insert the event ID first, in the same transaction as the effect.")
    """Implementation notes, such as: insert the event ID first, and stop if it already exists."""
