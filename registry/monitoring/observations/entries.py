"""Keeps the lists up to date, and tells the owners of an integration about each new entry once."""

import hashlib
from collections import defaultdict
from collections.abc import Iterable
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from typing import Any

from django.db import transaction
from django.utils import timezone

from registry.access import permissions
from registry.audit import events
from registry.models import Environment, Integration, Observation, Person, locks
from registry.models.monitoring.health import ALL_ENVIRONMENTS, Health, select_health
from registry.models.monitoring.observations import SYMPTOMS
from registry.monitoring.observations.rows import upsert
from registry.notifications import integration_notices
from registry.support.errors import Conflict
from registry.support.validation import clean_remark
from registry.telemetry.current import Reading

State = Observation.State
RETENTION = timedelta(days=90)
"""How long after its end an entry can return without being announced again."""


@dataclass(frozen=True)
class Entry:
    """The columns of an `Observation`."""

    state: str
    kind: str
    environment_id: int
    title: str
    integration_id: int | None = None
    consumer: str = ""
    provider: str = ""
    subject: str = ""
    designed: str = ""
    observed: str = ""
    evidence: str = ""
    fix: dict[str, Any] = field(default_factory=dict)
    unknown_names: dict[str, str] = field(default_factory=dict)
    calls_per_minute: float = 0
    draft_slug: str = ""

    @property
    def key(self) -> str:
        about = (
            self.state,
            self.kind,
            self.environment_id,
            self.integration_id,
            self.consumer,
            self.provider,
            self.subject,
        )
        return hashlib.sha256("\n".join(map(str, about)).encode()).hexdigest()


def replace_all(entries: Iterable[Entry], now: datetime) -> None:
    by_key = {entry.key: entry for entry in entries}
    Observation.objects.filter(ended_at__lt=now - RETENTION).delete()
    stored = {row[0]: row[1:] for row in Observation.objects.values_list("key", "pk", "started_at", "ended_at")}
    running = {key: started_at for key, (_, started_at, ended_at) in stored.items() if ended_at is None}
    rows = [
        vars(entry) | {"key": key, "started_at": running.get(key, now), "ended_at": None}
        for key, entry in by_key.items()
    ]
    upsert(Observation, rows, unique=("key",))
    ended_entries = Observation.objects.filter(pk__in=[stored[key][0] for key in running.keys() - by_key.keys()])
    ended_entries.update(ended_at=now, accepted_until=None, accepted_because="")
    _announce(entry for key, entry in by_key.items() if key not in stored)


@transaction.atomic
def accept(observation: Observation, *, days: int, reason: str, by: Person) -> None:
    """Keep an entry out of the problems for some days, or until it ends. With 0 days, it is a problem again."""
    if observation.integration is None or observation.ended_at:
        raise Conflict("This entry is no longer listed.", "Reload the page.")
    permissions.require_writer(by, observation.integration)
    reason = clean_remark("reason", reason, required=bool(days))
    locks.lock_integration(observation.integration.pk)
    until = timezone.now() + timedelta(days=days)
    Observation.objects.filter(pk=observation.pk).update(accepted_until=until, accepted_because=f"{by.name}: {reason}")
    event_data = {"title": observation.title, "subject": observation.subject, "days": days, "reason": reason}
    subject = f"integration/{observation.integration.slug}"
    events.record("observation.accepted", by=by, integration=observation.integration, subject=subject, data=event_data)


def _announce(entries: Iterable[Entry]) -> None:
    by_integration = defaultdict(list)
    for entry in entries:
        if entry.integration_id and entry.state in (State.DIFFERENT, State.SILENT):
            by_integration[entry.integration_id].append(entry)
    integrations = Integration.objects.filter(pk__in=by_integration)
    for integration in integrations.annotate(health=select_health(ALL_ENVIRONMENTS)):
        readings = Health.parse(vars(integration)["health"]).readings
        _notify(integration, by_integration[integration.pk], readings)


def _notify(integration: Integration, entries: list[Entry], readings: list[Reading]) -> None:
    """The symptoms of an outage are announced as one, with the figure that the pages show."""
    broken = {(reading.environment_id, reading.contract): reading for reading in readings if reading.is_broken}
    outages = {}
    lines = []
    environments = Environment.objects.in_bulk()
    for entry in entries:
        place = entry.environment_id, entry.subject
        if entry.kind in SYMPTOMS and place in broken:
            outages[place] = broken[place]
            continue
        subject = f"{entry.subject} in {environments[entry.environment_id].name}"
        line = f"{entry.title} ({subject}). Designed: {entry.designed}. Observed: {entry.observed}."
        if entry.evidence:
            line += f" {entry.evidence}."
        lines.append(line)
    for reading in outages.values():
        text = f"{reading.contract}: {reading.sentence} {reading.period}."
        integration_notices.notify_outage(integration, environments[reading.environment_id], text)
    if lines:
        integration_notices.notify_differences(integration, lines)
