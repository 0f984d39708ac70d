"""What a broker knows about a message that is sent: where it goes, and whether a consumer has taken it."""

import json
from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import datetime
from enum import Enum, auto
from typing import Any, NamedTuple


class Evidence(Enum):
    """Ordered from the best to the worst."""

    TAKEN = auto()
    """A consumer got the message. That doesn't say what it did with it."""
    SEEMS_TAKEN = auto()
    """The counts suggest that a consumer got the message. They are approximate, so later readings must agree."""
    UNTRACEABLE = auto()
    """The broker can't tell, and nothing shows that the message still waits."""
    TOO_EARLY = auto()
    """The broker's counts don't include the message yet."""
    MISSING = auto()
    """The message has left its queue, but no acknowledgement is counted yet. It may have failed again."""
    WAITING = auto()
    NO_ANSWER = auto()
    """The broker couldn't be asked. A later reading may tell."""
    GONE = auto()
    """The broker will never tell: it has deleted the message, its queue, or its counts."""


class Receipt(NamedTuple):
    evidence: Evidence
    note: str = ""
    """Why the message doesn't count as taken."""


class SentMessage(NamedTuple):
    position: str
    """See `SendOutcome.position`. Empty if a person said that the message arrived."""
    sent_at: datetime
    attempt: str = ""
    """Its header ATTEMPT. A log that has lost its latest writes gives their positions to other messages."""
    broker_run: str = ""
    """See `SendOutcome.broker_run`."""


def write_run(run: str, counts: Mapping[str, Any]) -> str:
    """Join a broker's run with what it has counted so far, for `SendOutcome.broker_run`."""
    return f"{run}\n{json.dumps(counts, separators=(',', ':'))}"


def parse_run(broker_run: str) -> tuple[str, dict[str, Any]]:
    run, _, counts = broker_run.partition("\n")
    return run, json.loads(counts or "{}")


TAKEN = Receipt(Evidence.TAKEN)
TOO_EARLY = Receipt(Evidence.TOO_EARLY, "The broker's counts don't include it yet.")


@dataclass(frozen=True, slots=True)
class RouteTrace:
    """The way of a message to its consumer, and on from there if it fails."""

    arrival: str = ""
    """The exchange and the routing key that the consumer sees."""
    change: str = ""
    """How the route differs from the original one, in a way that may send a later try or failure elsewhere."""
    failure_places: frozenset[str] | None = None
    """The queues to which the broker would move the message if it failed. None if the broker can't tell."""
    waits: Mapping[str, float] = field(default_factory=dict)
    """The seconds that a failing message spends in each wait queue, over all its tries."""
    count_delay_s: int = 0
    """About how long the broker's counts take to show that the message was taken."""
