"""The states of an alert, and of each part of its way."""

from enum import StrEnum
from typing import NamedTuple


class State(StrEnum):
    """The worst comes first."""

    NOT_LOADED = "not loaded"
    OUTDATED = "outdated"
    NOT_DELIVERED = "not delivered"
    NO_INPUT = "no input"
    NOT_KNOWN = "not known"
    LOADED = "loaded"


class Verdict(NamedTuple):
    state: State
    reason: str = ""
    is_installation_wide: bool = False
    """Whether the cause is in a server or its connection, and so isn't this integration's own."""
    was_set_up: bool = True
    """False if this part of the way has never been set up, as opposed to having broken."""
    is_unread: bool = False
    """Whether a connected server doesn't answer, which setting alerts up again wouldn't cure."""

    @property
    def is_not_connected(self) -> bool:
        return self.state == State.NOT_KNOWN and not self.was_set_up

    @property
    def rank(self) -> int:
        """A sort key that is lower for a worse state."""
        return list(State).index(self.state)


LOADED = Verdict(State.LOADED)


def doubt_server(reason: str, *, is_connected: bool) -> Verdict:
    """Return the verdict for a server from which nothing is known."""
    return Verdict(State.NOT_KNOWN, reason, is_installation_wide=True, was_set_up=is_connected, is_unread=is_connected)
