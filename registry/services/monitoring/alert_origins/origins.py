"""Finds the environment whose trouble raised an alert.

A scrape job can replace the label `environment`, and the rules then add all environments up under that one name.
"""

from collections.abc import Sequence
from datetime import timedelta

from django.utils import timezone

from registry.formats.monitoring.subject import build_plan
from registry.models import Alert, Environment, RuleReading
from registry.services.monitoring import designs
from registry.services.monitoring.alert_origins.measures import REACHED, measure
from registry.services.server_readings import explain_unread

MIXED_FOR = timedelta(minutes=30)
"""How long urgent rules still read mixed series after the scrape job is repaired."""


def assign(labeled: Sequence[tuple[Alert, str]]) -> None:
    """Set the environment of new alerts, each given with that of its label. Labels that are known to be kept stay."""
    if not labeled:
        return
    now, readings = timezone.now(), list(RuleReading.objects.all())
    is_mixed = any(reading.overwritten_at and reading.overwritten_at > now - MIXED_FOR for reading in readings)
    is_read = any(reading.scrapes_registry and not explain_unread("Prometheus", reading, now) for reading in readings)
    if is_read and not is_mixed:
        return
    for alert, label in labeled:
        levels, _ = _measure(alert, label)
        origin = _choose(levels, label)
        is_unexplained = origin is None and is_mixed and bool(levels)
        if is_unexplained or (origin and origin.slug != label):
            alert.environment, alert.labeled_environment = origin, label


def follow(alert: Alert) -> None:
    """Move an alert on when production has had the trouble for the signed time. Prometheus raises no second one."""
    label, now = alert.labeled_environment, timezone.now()
    levels, wait = _measure(alert, label)
    failing = {place: level for place, level in levels.items() if place.is_production and level == REACHED}
    origin = _choose(failing, label)
    if origin is None:
        if not (alert.environment and alert.environment.is_production):
            alert.returns_at = None
    elif origin != alert.environment:
        alert.returns_at = alert.returns_at or now + wait
        if alert.returns_at <= now:
            alert.environment, alert.labeled_environment = origin, "" if origin.slug == label else label


def _choose(levels: dict[Environment, float], label: str) -> Environment | None:
    """An alert is never moved into production on a suspicion."""
    troubled = [place for place, level in levels.items() if level]
    candidates = [
        place for place in troubled if levels[place] == REACHED or place.slug == label or not place.is_production
    ]
    return min(candidates, key=lambda place: (-levels[place], place.slug != label, place.distance), default=None)


def _measure(alert: Alert, label: str) -> tuple[dict[Environment, float], timedelta]:
    """Return the level of each environment with data, and how long the rule waits.

    The loaded rules may be those of another version than the one that is served under this label.
    """
    signed = []
    for subject in designs.load_subjects([alert.integration_id]).values():
        for slug in (label, *(served.environment for served in subject.served)):
            signed += [own for own in build_plan(subject.as_served_in(slug)).alerts if own.name == alert.name]
    rule = min(signed, key=lambda own: own.severity != alert.severity, default=None)
    if rule is None:
        return {}, timedelta()
    environments = Environment.objects.in_bulk()
    highest_last = sorted(measure(alert.integration_id, rule))
    return {environments[key]: level for key, level in highest_last}, timedelta(seconds=rule.for_seconds)
