"""One thing that isn't fine, in the words that every page uses."""

from dataclasses import KW_ONLY, dataclass
from datetime import datetime

from registry.models.monitoring.conditions import Level
from registry.monitoring.promises.promise import Kind, Promise, State, Step

INTERNAL_KINDS = (Kind.ALERT, Kind.ROLLBACK, Kind.TOPIC, Kind.DEAD_LETTER_QUEUE)
"""Promises that are hidden from external users, who can't read all their evidence."""
LABELS = {
    Kind.SETTINGS: "Other settings",
    Kind.SERVICE_LEVEL: "Level missed",
    Kind.ALERT: "Can't alert",
    Kind.ROLLBACK: "No rollback",
    Kind.SYNTHETIC_CHECK: "Check fails",
    Kind.PACT: "Pact fails",
    Kind.SCENARIO: "Test fails",
    Kind.PROGRESS: "Stuck",
    Kind.FILE: "File late",
    Kind.TOPIC: "Topic differs",
    Kind.DEAD_LETTER_QUEUE: "Dead letters",
}
NOT_KNOWN = "Not known"
MARKS = {Level.BROKEN: "broken", Level.ATTENTION: "attention", Level.NOT_KNOWN: "unknown", Level.NOT_SET_UP: "unset"}


@dataclass(frozen=True, slots=True)
class Condition:
    kind: Kind
    level: Level
    label: str
    """Short enough for a badge."""
    title: str
    detail: str
    step: Step
    _: KW_ONLY
    environment_id: int | None
    subject: str = ""
    """The contract or topic, if it is about only one."""
    since: datetime | None = None
    is_internal: bool = False
    """Whether it is hidden from external users."""
    is_installation_wide: bool = False
    """Whether it is about a connection that all records lack."""

    @property
    def is_broken(self) -> bool:
        return self.level == Level.BROKEN

    @property
    def is_outage(self) -> bool:
        """Whether it is about broken calls, which pages show as an outage of their provider."""
        return self.is_broken and self.kind == Kind.CALLS

    @property
    def is_problem(self) -> bool:
        return self.level < Level.NOT_SET_UP and not self.is_installation_wide

    @property
    def state(self) -> State:
        return State.NOT_KNOWN if self.level == Level.NOT_KNOWN else State.FAILS

    @property
    def mark(self) -> str:
        """The name of the symbol that pages show for its level."""
        return MARKS[self.level]


def to_condition(promise: Promise, environment_id: int) -> Condition:
    """Convert a promise that is a problem, isn't set up, or is to be tidied up."""
    level, label = Level.NOT_SET_UP, ""
    if promise.is_past:
        level = Level.UNTIDY
    elif promise.state == State.FAILS:
        level, label = Level.BROKEN if promise.is_broken else Level.ATTENTION, LABELS[promise.kind]
    elif promise.is_problem:
        level, label = Level.NOT_KNOWN, NOT_KNOWN
    title = promise.title or promise.evidence
    detail = "" if promise.evidence in title else f"{promise.evidence.removesuffix('.')}."
    if promise.kind == Kind.TOPIC and promise.observed_at:
        # Brokers are asked about their topics less often than anything else.
        detail = f"{detail} Asked at {promise.observed_at:%H:%M} UTC.".strip()
    return Condition(
        promise.kind,
        level,
        label,
        title,
        detail,
        promise.step,
        environment_id=environment_id,
        subject=promise.subject,
        since=promise.since,
        is_internal=promise.kind in INTERNAL_KINDS,
        is_installation_wide=promise.is_installation_wide,
    )
