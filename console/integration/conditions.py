"""What the overview says of an environment: its problems, the rows of what was signed, or else the first step.

A line is one promise, or several that `fold` has joined. It becomes a row, unless it stands among the problems.
"""

from dataclasses import dataclass, field

from registry.models import Environment
from registry.monitoring.promises.condition import Condition
from registry.monitoring.promises.listing import fold
from registry.monitoring.promises.promise import Kind, Promise, State, Step
from registry.monitoring.promises.situation import Situation
from registry.support.shortening import shorten

MAX_PROBLEMS = 10
MARKS = {State.FAILS: "attention", State.NOT_KNOWN: "unknown", State.HOLDS: "met", State.NOT_SET_UP: "unset"}
"""In the order of the rows."""


@dataclass(frozen=True, slots=True)
class Conditions:
    problems: list[Condition] = field(default_factory=list)
    """Without outages, which have their own card."""
    rows: list[tuple[str, Promise]] = field(default_factory=list)
    """The mark and the promise of each row."""
    first_step: Step | None = None
    """Only while nothing is connected."""
    total: int = 0
    """The rows, and the promises that stand among the problems instead."""

    @property
    def met_count(self) -> int:
        return sum(promise.state == State.HOLDS for _, promise in self.rows)

    @property
    def unset_count(self) -> int:
        """These rows come last, so they may be out of sight."""
        return sum(promise.state == State.NOT_SET_UP for _, promise in self.rows)


def describe(promises: list[Promise], situation: Situation, environment: Environment) -> Conditions:
    problems = [problem for problem in situation.problems if problem.environment_id in (None, environment.pk)]
    all_lines = fold(promises)
    # An installation-wide line is about a connection that all records lack. It keeps its row even as a problem.
    lines = [line for line in all_lines if not line.is_problem or line.is_installation_wide]
    lines.sort(key=lambda line: list(MARKS).index(line.state))
    first_step = None
    if lines and not problems and not situation.readings and not any(map(_is_evidence, promises)):
        # Promises of one state are in the order of `listing.CHECKS`, which begins with what the integration itself
        # does: consumers, files and settings.
        first_step = next((promise.step for promise in promises if promise.state == State.NOT_SET_UP), None)
    return Conditions(
        shorten([problem for problem in problems if not problem.is_outage], MAX_PROBLEMS, "problems"),
        [(MARKS[line.state], line) for line in lines],
        first_step,
        len(all_lines),
    )


def _is_evidence(promise: Promise) -> bool:
    """Return whether a promise shows that something of this integration is connected."""
    if promise.is_installation_wide:
        return promise.is_problem
    # The whole installation shares the servers of alerts, so they don't show that this integration is connected.
    return promise.observed_at is not None and promise.kind not in (Kind.ALERT, Kind.ROLLBACK)
