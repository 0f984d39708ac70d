"""The effects of a change to a definition."""

from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class Effect:
    """One difference, and whether it can break an existing client or server."""

    what: str
    is_breaking: bool = False
    is_compared: bool = True
    """False if the effect is unknown. `what` then says what was left out."""
