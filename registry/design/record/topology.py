"""Section 2 of the document: the names on the diagram; the diagram itself is drawn from the record."""

from typing import ClassVar

from .base import Line, Part, optional_field
from .meanings import HARMLESS


class Topology(Part):
    """The components between the two sides."""

    TITLE: ClassVar[str] = "Topology"
    ON_CHANGE = HARMLESS

    consumer_service: Line | None = optional_field("OrderService")
    """The consumer's service that makes the calls or reads the events."""
    provider_service: Line | None = optional_field("PaymentService")
    """The provider's service that responds or publishes."""
    gateway: Line | None = optional_field("Edge gateway")
    """A gateway's name on the diagram. For a system of the catalog, use the contract's Gateway or middleware."""
    queue: Line | None = optional_field("orders.events", refers_to="topics")
    """The queue between the two sides, if the record lists no topics."""
    dead_letter_queue: Line | None = optional_field("orders.events.dlq", refers_to="topics")
    """The queue for messages that could not be processed, if no topic names one."""
    alert_system: Line | None = optional_field("PagerDuty", describes="text")
    """The system that notifies people on call."""
    provider_store: Line | None = optional_field("payments-db", describes="text")
    """The provider's database."""
    worker: Line | None = optional_field("PaymentEventWorker")
    """The provider's process that publishes or processes events."""

    @property
    def gateway_slug(self) -> str:
        """What a system with the gateway's name is usually called in the catalog."""
        return "-".join((self.gateway or "").lower().split())
