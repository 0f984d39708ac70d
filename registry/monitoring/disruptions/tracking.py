"""How a disruption goes from its first failure to its recovery. Nothing here reads the database or the clock."""

from dataclasses import dataclass, field
from datetime import datetime, timedelta

from registry.models import Disruption, Person
from registry.monitoring.disruptions.symptoms import CALM_MINUTES, Kind, State, Symptom
from registry.notifications.kinds import NoticeKind

DORMANT_AFTER = timedelta(hours=1)
"""A disruption without a failure for this long has gone quiet."""
JOINS_WITHIN = timedelta(hours=6)
"""For how long new failures join an outage. Limited, so that a contract that stays broken can't hide the next outage.
"""


@dataclass(eq=False, slots=True)
class TrackedDisruption:
    """A stored disruption, with the current state of its subject in `symptom`."""

    kind: Kind
    symptom: Symptom
    row: Disruption
    event_kind: NoticeKind | None = None
    """Set if it has just begun or recovered. The event has the name of the notice."""
    is_news: bool = False
    """Whether its owners should hear of the failure now: it is new, or had settled."""
    owners: set[Person] = field(default_factory=set)
    explanations: list[str] = field(default_factory=list)
    """Planned work that may be the cause. Like `owners`, only loaded when there is something to tell."""

    @property
    def announced_name(self) -> str:
        _, _, group = self.row.group.partition("/")
        return self.symptom.possible_group_names.get(group, self.symptom.group_name)

    def advance(self, now: datetime) -> None:
        """Update the row, `event_kind` and `is_news` from the current symptom. Nothing is saved."""
        row, symptom = self.row, self.symptom
        if symptom.state is State.FAILING:
            if row.pk and row.is_backlog and self.is_settled(now):
                row.is_backlog, self.event_kind = False, self.kind.failure_kind
            elif row.pk is None or row.has_recovered:
                self.event_kind = self.kind.failure_kind
            self.is_news = not row.is_backlog and (row.pk is None or self.is_settled(now))
            row.failed_at, row.calm_since, row.has_recovered = now, None, False
        elif symptom.state is State.UNCLEAR:
            row.calm_since = None
        elif symptom.state is State.CALM and symptom.observed_at and not row.has_recovered:
            row.calm_since = row.calm_since or now
            # The time of the data counts, because the last good reading stays for a while after its source is gone.
            if symptom.observed_at >= row.calm_since + timedelta(minutes=CALM_MINUTES):
                row.has_recovered = True
                self.event_kind = self.kind.recovery_kind

    def is_settled(self, now: datetime) -> bool:
        """Whether it has recovered or gone quiet. A consumer that has fallen silent doesn't keep an outage open."""
        return self.row.has_recovered or self.row.failed_at < now - DORMANT_AFTER

    def is_awaited(self, now: datetime) -> bool:
        """Whether the news of a recovery waits for it. After a worker's pause, a calm one only looks dormant."""
        calm_since = self.row.calm_since
        is_recovering = not self.row.has_recovered and calm_since is not None and calm_since > now - DORMANT_AFTER
        return is_recovering or not self.is_settled(now)

    def resume(self, now: datetime) -> None:
        """Go on after a time in which no worker looked. That time wasn't calm, and is no reason to forget an outage."""
        self.row.calm_since = None
        if self.row.notified_ids and self.kind.recovery_kind:
            self.row.failed_at = max(self.row.failed_at, now - self.kind.forgotten_after + DORMANT_AFTER)

    def can_be_joined(self, now: datetime) -> bool:
        is_recent = self.row.outage_started_at > now - JOINS_WITHIN
        return is_recent and not self.row.is_backlog and not self.is_settled(now)

    def is_over(self, now: datetime) -> bool:
        """Whether its row can be deleted."""
        if self.row.has_recovered:
            return not self.row.notified_ids
        is_recovering = self.symptom.state is State.CALM and bool(self.kind.recovery_kind)
        return not is_recovering and self.row.failed_at < now - self.kind.forgotten_after
