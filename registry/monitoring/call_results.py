"""Judges the calls of each version, and remembers whether they last worked or failed (ADR 69).

The `revision_number` 0 stands for calls of no version, such as those under an override.
"""

from collections import defaultdict
from collections.abc import Iterable
from dataclasses import replace
from datetime import UTC, datetime, timedelta

from django.db import transaction
from django.db.models import Q, QuerySet
from django.utils import timezone

from registry.models import Environment, Integration, ObservedReading, Release, Revision
from registry.models.monitoring.health import ALL_ENVIRONMENTS, Health, select_health
from registry.models.monitoring.health_points import round_down
from registry.models.monitoring.version_calls import KEY, CallResult, CallsOfVersion, VersionMinute
from registry.monitoring.observations.rows import upsert
from registry.telemetry.current import SDK, WINDOW_S, Proof, Reading
from registry.telemetry.reported import Minute, read_since_change

WINDOW = timedelta(seconds=WINDOW_S)
COMPLETE_AFTER = timedelta(seconds=70)
"""From the start of a minute until no more reports are added to it."""
NEVER = datetime.fromtimestamp(0, UTC)
_KEY_COLUMNS = ("integration_id", "environment_id", *KEY[2:])
_COLUMNS = (*_KEY_COLUMNS, "judged_until", "found_at", "works", "has_worked", "has_called_url", "reading")
Key = tuple[int, int, str, int, int]
ReadingsByIntegration = dict[int, list[Reading]]


def load(integration: Integration, environment: Environment, readings: list[Reading]) -> list[CallResult]:
    """Return the results as of now, the oldest first. `readings` are the current ones of that environment."""
    place = Q(integration=integration, environment=environment)
    # In this order, no minute is missed while `remember` moves it into a result.
    minutes = _group_minutes(VersionMinute.objects.filter(place))
    observed = _group_observed({integration.pk: readings})
    results = _advance(CallResult.objects.filter(place), minutes, observed)
    return sorted(results, key=lambda result: result.found_at)


@transaction.atomic
def remember() -> None:
    """Store what the complete minutes and the telemetry show, before they are gone."""
    last_minute = round_down(timezone.now() - COMPLETE_AFTER, 60)
    minutes = _group_minutes(VersionMinute.objects.filter(minute__lte=last_minute))
    called = ObservedReading.objects.filter(reading__has_any_keys=["calls", "doubt"]).values("integration")
    rows = Integration.objects.filter(pk__in=called).values_list("pk", select_health(ALL_ENVIRONMENTS))
    observed = _group_observed({key: Health.parse(health).readings for key, health in rows})
    keys = minutes.keys() | observed.keys()
    if not keys:
        return
    stored = CallResult.objects.filter(
        integration__in={key[0] for key in keys}, release_number__in={key[3] for key in keys}
    )
    results = _advance(stored.select_for_update().order_by("pk"), minutes, observed)
    upsert(CallResult, [{name: getattr(result, name) for name in _COLUMNS} for result in results], unique=_KEY_COLUMNS)
    VersionMinute.objects.filter(minute__lte=last_minute - WINDOW).delete()


def _get_key(calls: CallsOfVersion) -> Key:
    return calls.integration_id, calls.environment_id, calls.contract, calls.release_number, calls.revision_number


def _group_minutes(minutes: QuerySet[VersionMinute]) -> dict[Key, list[VersionMinute]]:
    by_key = defaultdict(list)
    for minute in minutes.order_by("minute"):
        by_key[_get_key(minute)].append(minute)
    return by_key


def _group_observed(readings_by_integration: ReadingsByIntegration) -> dict[Key, Reading]:
    """Telemetry doesn't know versions. A reading is a version's if all instances had its values the whole time."""
    observed = []
    for integration_id, readings in readings_by_integration.items():
        observed += [(integration_id, reading) for reading in readings if _is_observed(reading)]
    if not observed:
        return {}
    place = ("integration_id", "environment_id")
    releases = Release.objects.filter(integration__in={integration_id for integration_id, _ in observed})
    columns = (*place, "number", "revision__number", "released_at", "override", "kind")
    newest = {row[:2]: row[2:] for row in releases.order_by(*place, "-number").distinct(*place).values_list(*columns)}
    by_key = {}
    for integration_id, reading in observed:
        if release := newest.get((integration_id, reading.environment_id)):
            number, revision_number, released_at, override_id, kind = release
            if reading.starts_at < released_at or override_id or kind == Release.Kind.ROLLOUT:
                revision_number = 0
            by_key[integration_id, reading.environment_id, reading.contract, number, revision_number] = reading
    return by_key


def _is_observed(reading: Reading) -> bool:
    return reading.source != SDK and (reading.proof == Proof.FAILS or (reading.calls > 0 and not reading.doubt))


def _advance(
    stored: Iterable[CallResult], minutes: dict[Key, list[VersionMinute]], observed: dict[Key, Reading]
) -> list[CallResult]:
    """Return the results with these minutes and readings added. Nothing is saved."""
    results = {_get_key(result): result for result in stored}
    for key in (minutes.keys() | observed.keys()) - results.keys():
        results[key] = CallResult(**dict(zip(_KEY_COLUMNS, key, strict=True)), found_at=NEVER)
    for key, own_minutes in minutes.items():
        _add_minutes(results[key], own_minutes)
    for key, reading in observed.items():
        _add_reading(results[key], reading, timezone.now())
        results[key].has_called_url = True
    return [results[key] for key in sorted(results)]


def _add_minutes(result: CallResult, minutes: list[VersionMinute]) -> None:
    """Judge the five minutes up to each new one, as the pages would have."""
    new_minutes = [last for last in minutes if result.judged_until is None or last.minute > result.judged_until]
    signed_percent = None
    if new_minutes and any(minute.failures or minute.rejected for minute in minutes):
        signed_percent = _load_signed_percent(result)
    for last in new_minutes:
        window = [
            _count(minute) for minute in reversed(minutes) if last.minute - WINDOW <= minute.minute <= last.minute
        ]
        reading = read_since_change(window, last.called_at.timestamp())
        _add_reading(result, replace(reading, signed_percent=signed_percent), last.called_at)
        result.judged_until = last.minute
        result.has_called_url |= last.has_called_url


def _count(minute: VersionMinute) -> Minute:
    return Minute(minute.minute.timestamp(), *(getattr(minute, name) for name in Minute._fields[1:]))


def _load_signed_percent(result: CallResult) -> float | None:
    """Calls of no version are held to the error rate that is served now."""
    revisions = Revision.objects.filter(integration=result.integration_id)
    if result.revision_number:
        revisions = revisions.filter(number=result.revision_number)
    else:
        revisions = revisions.filter(releases__environment=result.environment_id).order_by("-releases__number")
    percent = revisions.values_list("document__sla__error_rate_percent", flat=True).first()
    return None if percent is None else float(percent)


def _add_reading(result: CallResult, reading: Reading, found_at: datetime) -> None:
    """Let a reading replace the result, unless it is older. One that proves nothing doesn't end a failure.

    Pages need three failures to show a problem. A release has often only had a short test, so here it is enough that
    most calls failed.
    """
    proof = Proof.FAILS if 2 * reading.failed > reading.calls else reading.proof
    if found_at < result.found_at or (proof == Proof.NOT_PROVEN and result.works is False):
        return
    result.reading, result.found_at = reading.serialize(), found_at
    result.works = None if proof == Proof.NOT_PROVEN else proof == Proof.WORKS
    result.has_worked |= proof == Proof.WORKS
