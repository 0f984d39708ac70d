"""Finds releases that an alert followed closely, and rolls them back if the design record says so."""

from dataclasses import dataclass
from datetime import timedelta
from itertools import chain

from django.db import transaction
from django.db.models import Q, Subquery
from django.utils import timezone

from registry.design.alerts.routes import plan_alerts
from registry.design.alerts.signals import SIGNALS, SYNTHETIC_CHECK
from registry.design.phrases import format_count
from registry.models import Alert, Release, locks
from registry.models.monitoring import history, minutes
from registry.models.monitoring.alerts import REPEATED_WITHIN
from registry.releases.plans.applying import apply_plans
from registry.releases.plans.loading import load_plan
from registry.releases.plans.state import Action, Step
from registry.telemetry.current import SDK

SUSPICION_WINDOW = timedelta(minutes=30)
CRITICAL = "critical"
VERSION_CHANGING_KINDS = (Release.Kind.APPROVAL, Release.Kind.PUBLISHED, Release.Kind.SCHEDULED, Release.Kind.PROMOTED)
"""The kinds of releases that bring another version."""
FAILING_CALLS = (SIGNALS["circuit_open"].alert, SIGNALS["error_rate"].alert, SYNTHETIC_CHECK.alert)
"""The alerts that show an outage whatever their severity."""
MIN_CALM_PERIOD = timedelta(minutes=5)
"""An alert that ended less than this before a release may only have paused."""
MIN_FAILED_CALLS = 5
"""Fewer failed calls just before a release are not taken for an outage."""


@dataclass(frozen=True, slots=True)
class Suspicion:
    """A release that may have caused an alert, and the one to return to."""

    release: Release
    before: Release

    def count_minutes_until(self, alert: Alert) -> int:
        """Return how long after the release the alert started."""
        return int((alert.started_at - self.release.released_at).total_seconds()) // 60


def find_suspicion(alert: Alert) -> Suspicion | None:
    """Return the last change of version if the failures began soon after it and an older version preceded it."""
    if alert.environment is None:
        return None
    releases = Release.objects.filter(integration=alert.integration, environment=alert.environment)
    releases = releases.select_related("revision", "environment").defer("body").order_by("-number")
    before = releases.exclude(revision=Subquery(releases.values("revision")[:1])).first()
    if before is None:
        return None
    since = list(releases.filter(number__gt=before.number).defer("revision__document").reverse())
    release = since[0]
    if release.kind not in VERSION_CHANGING_KINDS or not _is_soon(alert, release):
        return None
    # A rollout of a further version answers for its own alerts.
    if since[-1].kind == Release.Kind.ROLLOUT or any(later.kind == Release.Kind.ROLLED_BACK for later in since):
        return None
    # Returning to a newer version would undo someone's roll-back.
    if before.revision.number > release.revision.number or was_failing_before(release):
        return None
    return None if _follows_forced_breaker(alert, release) else Suspicion(release, before)


def _follows_forced_breaker(alert: Alert, release: Release) -> bool:
    """Return whether a breaker that was forced open rejected the calls that the alert is about."""
    counted_since = alert.started_at - _find_delays(release).get(alert.name, timedelta()) - MIN_CALM_PERIOD
    releases = Release.objects.filter(integration=release.integration_id, environment=release.environment_id)
    earlier = releases.filter(released_at__lte=alert.started_at).select_related("override").defer("body")
    for served in earlier.order_by("-number"):
        contracts = served.patch["contracts"].values() if served.patch else ()
        if any(parts.get("circuit_breaker", {}).get("forced") == "open" for parts in contracts):
            return True
        if served.released_at < counted_since:
            break
    return False


def was_failing_before(release: Release) -> bool:
    """Return whether alerts or calls show that the integration was already failing at the release."""
    return _had_alert_before(release) or _had_reported_failures(release) or _had_observed_failures(release)


def _had_alert_before(release: Release) -> bool:
    alerts = Alert.objects.against_releases().filter(
        Q(environment=release.environment_id) | Q(environment__isnull=True),
        Q(severity=CRITICAL) | Q(name__in=FAILING_CALLS),
        Q(ended_at__gte=release.released_at - MIN_CALM_PERIOD)
        | Q(ended_at__isnull=True, seen_at__gte=release.released_at - REPEATED_WITHIN),
        integration=release.integration_id,
    )
    delays = _find_delays(release)
    return any(alert.started_at - delays.get(alert.name, timedelta()) < release.released_at for alert in alerts)


def _find_delays(release: Release) -> dict[str, timedelta]:
    """Return, by the name of an alert, how long its condition has at least lasted when it starts."""
    delays: dict[str, timedelta] = {}
    for alert in plan_alerts(release.revision.record, "").alerts:
        delay = timedelta(seconds=alert.for_seconds)
        delays[alert.name] = min(delay, delays.get(alert.name, delay))
    return delays


def _had_reported_failures(release: Release) -> bool:
    """Return whether at least half the calls of a contract failed in the last whole minute before the release."""
    last_minute = release.released_at.replace(second=0, microsecond=0) - timedelta(minutes=1)
    for minute in chain.from_iterable(minutes.load(release.integration_id, release.environment_id).values()):
        if minute.starts_s == last_minute.timestamp() and _is_outage(minute.failed, minute.attempted):
            return True
    return False


def _had_observed_failures(release: Release) -> bool:
    """Like `_had_reported_failures`, between the last two readings of telemetry, if that is the chosen source.

    A longer period is tried too, because the worker may have missed a reading.
    """
    for length in (timedelta(minutes=2), timedelta(minutes=3)):
        by_environment = history.load_calls(release.integration_id, release.released_at - length, release.released_at)
        if calls := by_environment.get(release.environment_id):
            return calls.source != SDK and _is_outage(calls.failed or 0, calls.count)
    return False


def _is_outage(failed: int, calls: int) -> bool:
    return failed >= max(MIN_FAILED_CALLS, calls / 2)


def roll_back(alert: Alert) -> Release | None:
    """Roll back the release that a critical alert followed, if its design record asks for it and it is recent."""
    if alert.severity != CRITICAL or alert.ended_at is not None or alert.environment is None:
        return None
    return _roll_back(alert)


@transaction.atomic
def _roll_back(alert: Alert) -> Release | None:
    alert.integration = locks.lock_integration(alert.integration_id)
    suspicion = find_suspicion(alert)
    if suspicion is None or not suspicion.release.revision.record.monitoring.roll_back_on_alert:
        return None
    if timezone.now() - suspicion.release.released_at > SUSPICION_WINDOW:
        return None
    delay = format_count(suspicion.count_minutes_until(alert), "minute")
    reason = f"{alert.name} started {delay} after release {suspicion.release.number}."[:500]
    before = suspicion.before
    step = Step(
        action=Action.ROLL_BACK,
        environment=before.environment,
        revision=before.revision,
        reason=reason,
        alert=alert.name,
        is_automatic=True,
    )
    plan = load_plan(alert.integration, step)
    return None if plan.objection else apply_plans([plan], by=suspicion.release.released_by)[0]


def _is_soon(alert: Alert, release: Release) -> bool:
    return timedelta() <= alert.started_at - release.released_at <= SUSPICION_WINDOW
