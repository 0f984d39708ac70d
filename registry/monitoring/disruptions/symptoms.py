"""What each kind of disruption provides. A new kind is a module with a `Kind`, listed in `announcing.KINDS`."""

from collections.abc import Callable, Collection, Iterable
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from enum import Enum, auto

from registry.models import DisruptionWatch, Environment, Integration
from registry.notifications.kinds import NoticeKind

CALM_MINUTES = 15


class State(Enum):
    FAILING = auto()
    CALM = auto()
    IDLE = auto()
    """It is watched, but nothing happened that could have failed."""
    UNCLEAR = auto()
    """Data is missing, or there are too many failures to count as healthy."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Symptom:
    """What the stored data says about one contract, check or queue."""

    key: str
    state: State
    observed_at: datetime | None
    environment: Environment
    group: str
    """Symptoms of one group in one environment share a message, also if their kinds differ."""
    group_name: str
    possible_group_names: dict[str, str] = field(default_factory=dict)
    """By group, if that depends on the cause. A recovery has the name under which its failure was announced."""
    name: str
    problem: str
    """A sentence for everyone who may see the record. It never quotes a message or a response."""
    latest_problem: str = ""
    """What people are told instead of `problem`, which webhooks keep getting."""
    outage_facts: tuple[str, ...] = ()
    """Lines about its whole group. They aren't for external people."""
    page: str
    integration: Integration | None
    system_slugs: tuple[str, ...] = ()
    """The parties whose teams own it. Without any, all parties of the integration do."""
    team_slug: str = ""
    """The owner if there is no integration."""
    remaining_problem: str = ""
    """What is still wrong, although the outage has ended."""
    event_subject: str = ""
    event_data: dict[str, str] = field(default_factory=dict)

    @property
    def stored_group(self) -> str:
        return f"{self.environment.pk}/{self.group}"


@dataclass(frozen=True, slots=True, kw_only=True)
class Kind:
    name: str
    read: Callable[[Collection[str], DisruptionWatch], Iterable[Symptom]]
    """Returns the symptoms of what fails and of these keys, except what is gone. The number of queries is fixed."""
    title: str
    failure_kind: NoticeKind
    recovery_kind: NoticeKind | None = None
    """The kind of the notification and event for a recovery. Without one, recoveries aren't announced."""
    recovery_text: str = f"It has worked for at least {CALM_MINUTES} minutes."
    records_events: bool = True
    forgotten_after: timedelta = timedelta(days=1)
    """Without a failure for this long, the next one is news even if no recovery was seen."""
