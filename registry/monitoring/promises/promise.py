"""One statement of a signed record, with what is known about it."""

from dataclasses import KW_ONLY, dataclass
from datetime import datetime
from enum import StrEnum
from typing import NamedTuple


class State(StrEnum):
    """The worst comes first."""

    FAILS = "fails"
    NOT_SET_UP = "not_set_up"
    NOT_KNOWN = "not_known"
    HOLDS = "holds"


class Kind(StrEnum):
    SETTINGS = "settings"
    SERVICE_LEVEL = "service_level"
    ALERT = "alert"
    ROLLBACK = "rollback"
    SYNTHETIC_CHECK = "synthetic_check"
    PACT = "pact"
    SCENARIO = "scenario"
    DEDUPLICATION = "deduplication"
    PROGRESS = "progress"
    FILE = "file"
    TOPIC = "topic"
    DEAD_LETTER_QUEUE = "dead_letter_queue"
    # The following kinds are conditions that no statement of a record promises.
    CALLS = "calls"
    FIRING_ALERT = "firing_alert"
    OVERRIDE = "override"
    DIFFERENCE = "difference"
    SYMPTOM = "symptom"
    GRAPHQL_ERRORS = "graphql_errors"
    JUDGEMENT = "judgement"


class Step(NamedTuple):
    """A link to a page on which a person can act or see more."""

    label: str
    path: str


@dataclass(frozen=True, slots=True)
class Promise:
    kind: Kind
    pointer: str
    """Its place in the record."""
    sentence: str
    """What was signed. Programs tell promises apart by it, so rows have a `name` that is free to change."""
    state: State
    evidence: str
    """What was seen, in words."""
    step: Step
    """What closes the gap. If it holds: where the details are."""
    source: str = ""
    observed_at: datetime | None = None
    _: KW_ONLY
    name: str = ""
    """The title of its row, if the sentence is too long for that."""
    title: str = ""
    """What is wrong, if the evidence alone doesn't say it. A promise that is not known is only a problem with one."""
    subject: str = ""
    """The contract or topic, if it is about only one."""
    since: datetime | None = None
    is_broken: bool = False
    """Whether its failure is urgent, and doesn't only need attention."""
    is_listed_elsewhere: bool = False
    """Whether its cause, such as an override, is already listed as a problem, so that this one isn't listed too."""
    is_installation_wide: bool = False
    """Whether the gap is a connection that all records lack, so that lists say it once."""
    is_past: bool = False
    """Whether only earlier failures break it, which nobody can act on now."""

    def __post_init__(self) -> None:
        if self.state == State.HOLDS and not (self.source and self.observed_at):
            raise ValueError("A promise only holds with an observation and its time.")

    @property
    def is_problem(self) -> bool:
        if self.is_listed_elsewhere or self.is_past:
            return False
        return self.state == State.FAILS or bool(self.title)
