"""Section 1 of the document: what the integration is for and what it costs when it is down."""

from typing import ClassVar, Literal

from .base import Line, Part, Prose, Slug, Url, list_field, optional_field
from .meanings import HARMLESS

IntegrationType = Literal["synchronous", "asynchronous", "bidirectional", "file_based"]
Criticality = Literal["critical", "high", "medium", "low"]
LinkKind = Literal["repository", "runbook", "dashboard", "decision", "documentation", "other"]


class Link(Part):
    """A page outside the registry that belongs to this integration."""

    TITLE: ClassVar[str] = "Link"
    KEY: ClassVar[str | None] = "title"
    ON_CHANGE = HARMLESS

    title: Line | None = optional_field("Payment runbook")
    """The name shown for the link."""
    kind: LinkKind | None = optional_field("runbook")
    """What it leads to: source code, a runbook, a dashboard, a decision (ADR) or documentation."""
    url: Url | None = optional_field("https://wiki.example.com/runbooks/payments")
    """The address."""


class CustomValue(Part):
    """The value of a field that the organisation has defined."""

    TITLE: ClassVar[str] = "Custom field"
    KEY: ClassVar[str | None] = "name"
    ON_CHANGE = HARMLESS

    name: Slug | None = optional_field("cost-centre")
    """The short name of the field."""
    value: Line | None = optional_field("4711")
    """The value. A date is written as 2027-03-31."""


class Overview(Part):
    """Why this integration exists, and how important it is."""

    TITLE: ClassVar[str] = "Overview"
    ON_CHANGE = HARMLESS

    project: Line | None = optional_field("Checkout renewal", describes="text")
    """The project or programme this integration belongs to."""
    type: IntegrationType | None = optional_field("synchronous")
    """How the two sides communicate: calls, events or queues, both, or files."""
    criticality: Criticality | None = optional_field("critical")
    """The business impact of a failure. It determines how complete this record must be."""
    purpose: Prose | None = optional_field(
        "Take the customer's money once, and only once, when an order is placed.", is_wording=True
    )
    """What the business uses this integration for, in a sentence or two."""
    impact_if_down: Prose | None = optional_field(
        "No one can pay: about 1,400 orders an hour are lost at peak.", is_wording=True
    )
    """What stops working, for whom, and the cost while it is unavailable."""
    links: tuple[Link, ...] = list_field()
    """Repository, runbook, dashboards and decisions. They are shown on every page of the integration."""
    custom_fields: tuple[CustomValue, ...] = list_field()
    """The fields that your organisation has defined."""

    @property
    def custom_values(self) -> dict[str, str]:
        return {field.name: field.value for field in self.custom_fields if field.name and field.value}
