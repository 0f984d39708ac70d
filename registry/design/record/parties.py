"""Section 1 of the document: who is bound by it."""

from typing import ClassVar, Literal

from .base import Line, Part, Slug, optional_field
from .meanings import HARMLESS

PartyRole = Literal["consumer", "provider"]


class Party(Part):
    """A system, the team that owns it, and how to contact them."""

    TITLE: ClassVar[str] = "Party"
    KEY: ClassVar[str | None] = "system"
    ON_CHANGE = HARMLESS

    role: PartyRole | None = optional_field("consumer")
    """The consumer makes the calls or connects. The provider answers or runs the server."""
    system: Slug | None = optional_field("order-service", names_system="party")
    """The system's name in the catalog."""
    team: Slug | None = optional_field("checkout", refers_to="teams")
    """The team that owns the system. Its lead signs for this party."""
    contact: Line | None = optional_field("checkout@example.com", address_of="party", describes="address")
    """The team's e-mail address, chat channel or pager."""
    company: Line | None = optional_field("Example Payments Ltd")
    """The name of the outside company that runs the system, for information only."""
