"""What sending can do to the other messages of a destination, according to its own settings."""

from collections.abc import Iterable
from enum import StrEnum
from typing import NamedTuple


class Answer(StrEnum):
    YES = "yes"
    NO = "no"
    UNKNOWN = "unknown"


class Hazard(NamedTuple):
    answer: Answer
    reason: str = ""
    """The setting that makes it possible, why that isn't known, or what the settings don't show."""


NO_HAZARD = Hazard(Answer.NO)


def find_worst(hazards: Iterable[Hazard]) -> Hazard:
    """Return the worst hazard. What isn't known is worst, because nothing guards against it."""
    order = (Answer.NO, Answer.YES, Answer.UNKNOWN)
    return max(sorted(hazards), key=lambda hazard: (order.index(hazard.answer), bool(hazard.reason)), default=NO_HAZARD)
