"""Compares the approved, the served and the reported settings. Read-only; the number of queries doesn't depend on the
number of instances.
"""

from collections import Counter
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from datetime import datetime

from django.db import connection
from django.db.models import Case, Count, Prefetch, Q, Value, When, prefetch_related_objects
from django.utils import timezone

from registry.delivery import features, uptake
from registry.delivery.uptake import LastReport, ServedRelease, State
from registry.models import (
    Environment,
    InstanceReport,
    Integration,
    Override,
    Release,
    Rollout,
    ScheduledRelease,
)
from registry.models.releases.instances import HAS_ENDED, IS_COUNTED_BREAKER, SILENT_AFTER

IntegrationEnvironmentKey = tuple[int, int]
"""The primary keys of an integration and an environment."""


@dataclass(frozen=True, slots=True)
class Uptake:
    """The number of instances in each state."""

    counts: Mapping[State, int] = field(default_factory=dict)

    @property
    def total(self) -> int:
        return sum(self.counts.values())

    @property
    def in_order(self) -> list[tuple[State, int]]:
        """The states with at least one instance, the worst first."""
        return [(state, self.counts[state]) for state in uptake.ORDER if self.counts.get(state)]


@dataclass(frozen=True, slots=True)
class EnvironmentStatus:
    """The state of an integration in one environment: its release, the instances, and what is scheduled."""

    environment: Environment
    release: Release | None
    uptake: Uptake
    override: Override | None
    scheduled: ScheduledRelease | None
    source: Release | None
    """The release that can be promoted, if the environment is served by promoting."""

    @property
    def rollout(self) -> Rollout | None:
        return self.release.rollout if self.release and self.release.kind == Release.Kind.ROLLOUT else None

    @property
    def may_be_promoted(self) -> bool:
        """Whether the previous environment serves a newer version."""
        if self.source is None:
            return False
        return self.release is None or self.release.revision.number < self.source.revision.number

    @property
    def is_ahead_of_source(self) -> bool:
        """Whether the previous environment serves an older version, so that a promotion would be a rollback."""
        if self.source is None or self.release is None:
            return False
        return self.release.revision.number > self.source.revision.number


@dataclass(frozen=True, slots=True)
class InstanceStatus:
    report: InstanceReport
    state: State
    since: datetime | None
    """For an outdated instance: since when there is a newer release."""
    is_late: bool
    """Whether it is still behind after the grace period."""
    ignored_settings: list[str]
    """The served settings that its client doesn't know."""

    @property
    def has_ended(self) -> bool:
        """Whether its process ended normally, and nothing was wrong with its settings."""
        return features.LAST_REPORT in self.report.instance.features and self.state in ("on", "behind", "silent")

    @property
    def miscounted_contracts(self) -> list[str]:
        return [name for name, totals in self.report.counters.items() if "has_impossible_durations" in totals]

    @property
    def caller_timeouts(self) -> list[tuple[str, int]]:
        """The contracts whose attempts it ends too early, each with its own timeout in milliseconds."""
        if self.state == "silent":
            return []
        breakers = self.report.breakers.items()
        return [(name, breaker["caller_timeout_ms"]) for name, breaker in breakers if "caller_timeout_ms" in breaker]

    @property
    def differing_urls(self) -> list[tuple[str, str | None]]:
        """The contracts whose signed URL it doesn't call, each with the origin that it calls instead."""
        if self.state == "silent":
            return []
        return [(name, own_url["origin"]) for name, own_url in self.report.own_urls.items() if own_url["differs"]]

    @property
    def shares(self) -> list[tuple[str, float, float | None]]:
        """The instance's share of each contract's limits: as a percentage, and in calls a minute if there is a rate."""
        shares = []
        for contract, use in self.report.shares.items():
            if self.state != "silent" and (ppm := use["share_ppm"]) is not None:
                rate = use.get("calls_per_minute")
                shares.append((contract, ppm / 10_000, rate and rate * ppm / 1_000_000))
        return shares


@dataclass(frozen=True, slots=True)
class Breaker:
    """The circuit breakers of one contract in all active instances: the number in each state, and since when."""

    state: str
    instances: int
    since: str
    caller_timeout_ms: int | None = None
    """The shortest timeout of a service that ends its attempts too early for the breaker to count them."""
    opened_at: str = ""
    """Like `since`, but a failed trial doesn't start it anew."""

    @property
    def is_open(self) -> bool:
        return self.state in ("open", "half_open", "forced_open")


def to_served(release: Release | None) -> ServedRelease | None:
    """Return a release in the form that instances are compared with."""
    if release is None:
        return None
    rolled_out = [release.rollout.revision.content_hash] if release.kind == Release.Kind.ROLLOUT else []
    return ServedRelease(release.number, (release.content_hash, release.sha256, *rolled_out))


def count_uptake(releases: Iterable[Release]) -> dict[IntegrationEnvironmentKey, Uptake]:
    """Count the instances by state for these releases, which must be in force. Rollouts add a second query."""
    releases = list(releases)
    rollouts = Prefetch("rollout", Rollout.objects.select_related("revision").defer("revision__document"))
    prefetch_related_objects([release for release in releases if release.kind == Release.Kind.ROLLOUT], rollouts)
    served_by_key = {(release.integration_id, release.environment_id): to_served(release) for release in releases}
    silent_before = timezone.now() - SILENT_AFTER
    reports = InstanceReport.objects.filter(
        integration__in={integration for integration, _ in served_by_key},
        environment__in={environment_id for _, environment_id in served_by_key},
    )
    columns = ("integration_id", "environment_id", "release_number", "content_hash", "refused_number", "is_silent")
    counts_by_key: dict[IntegrationEnvironmentKey, Counter[State]] = {}
    for *ids, number, content_hash, refused_number, is_silent, has_ended, count in (
        reports.annotate(is_silent=Q(reported_at__lt=silent_before), has_ended=HAS_ENDED)
        .values_list(*columns, "has_ended")
        .annotate(count=Count("id"))
        .order_by()
    ):
        key = (ids[0], ids[1])
        state = uptake.classify(served_by_key.get(key), LastReport(number, content_hash, refused_number, is_silent))
        if has_ended and state in ("behind", "silent"):
            continue
        counts_by_key.setdefault(key, Counter())[state] += count
    return {key: Uptake(counts) for key, counts in counts_by_key.items()}


def list_environment_statuses(integration: Integration) -> list[EnvironmentStatus]:
    """Return the state of an integration in each environment."""
    in_force = Release.objects.filter(integration=integration).defer("revision__document").in_force().with_actor()
    related = ("revision", "released_by", "override", "environment", "integration")
    newest = {release.environment_id: release for release in in_force.select_related(*related)}
    running = Override.objects.running().filter(integration=integration)
    overrides = {override.environment_id: override for override in running.select_related("environment", "begun_by")}
    waiting = ScheduledRelease.objects.waiting().filter(integration=integration).defer("revision__document")
    scheduled = {schedule.environment_id: schedule for schedule in waiting.select_related("revision", "scheduled_by")}
    uptakes = count_uptake(newest.values())
    return [
        EnvironmentStatus(
            environment,
            newest.get(environment.pk),
            uptakes.get((integration.pk, environment.pk), Uptake()),
            overrides.get(environment.pk),
            scheduled.get(environment.pk),
            newest.get(environment.promoted_from_id or 0),
        )
        for environment in Environment.objects.select_related("promoted_from")
    ]


def list_instance_statuses(
    integration: Integration, environment: Environment, release: Release | None, *, limit: int = 50
) -> list[InstanceStatus]:
    """Return the instances of an integration in one environment, those that need attention first."""
    now = timezone.now()
    served_release = to_served(release)
    reports = InstanceReport.objects.filter(integration=integration, environment=environment)
    is_current = Q(
        reported_at__gte=now - SILENT_AFTER, release_number=served_release.number if served_release else None
    )
    has_other_version = ~Q(content_hash__in=["", release.content_hash] if release else [""])
    urgency = Case(
        When(HAS_ENDED, then=Value(3)),
        When(is_current & has_other_version, then=Value(1)),
        When(is_current, then=Value(2)),
        default=Value(0),
    )
    rows = list(reports.select_related("instance__system").order_by(urgency, "instance__name", "id")[:limit])
    numbers = _list_newer_releases(integration, environment, rows)
    return [_build_instance_status(report, served_release, release, numbers, now) for report in rows]


def count_ignoring_instances(integration: Integration, release: Release) -> list[tuple[list[str], int]]:
    """Return the sets of served settings that reporting instances ignore, each with the number of those instances."""
    if not features.has_newer_settings(release.settings) and not release.retrying_systems:
        return []
    reports = InstanceReport.objects.filter(
        integration=integration, environment=release.environment_id, reported_at__gte=timezone.now() - SILENT_AFTER
    )
    clients = reports.values_list("instance__system__slug", "instance__features").annotate(count=Count("id"))
    counts: Counter[tuple[str, ...]] = Counter()
    for system, known_features, count in clients.order_by():
        counts[tuple(features.name_settings(release.list_ignored(system, known_features)))] += count
    return [(list(names), count) for names, count in sorted(counts.items()) if names]


def _build_instance_status(
    report: InstanceReport,
    served_release: ServedRelease | None,
    release: Release | None,
    numbers: list[tuple[int, datetime]],
    now: datetime,
) -> InstanceStatus:
    is_silent = report.reported_at < now - SILENT_AFTER
    state = uptake.classify(
        served_release, LastReport(report.release_number, report.content_hash, report.refused_number, is_silent)
    )
    since = None
    if report.release_number is not None and state in ("behind", "refused"):
        since = next((at for number, at in numbers if number > report.release_number), None)
    is_late = state == "behind" and since is not None and now - since > uptake.GRACE_PERIOD
    ignored = release.list_ignored(report.instance.system.slug, report.instance.features) if release else []
    return InstanceStatus(report, state, since, is_late, features.name_settings(ignored))


def _list_newer_releases(
    integration: Integration, environment: Environment, rows: list[InstanceReport]
) -> list[tuple[int, datetime]]:
    """Return the releases that are newer than the oldest one in use by these instances."""
    used_numbers = [report.release_number for report in rows if report.release_number is not None]
    if not used_numbers:
        return []
    later = Release.objects.filter(integration=integration, environment=environment, number__gt=min(used_numbers))
    return list(later.order_by("number").values_list("number", "released_at")[:200])


_BREAKERS = f"""
    SELECT breaker.key, breaker.value ->> 'state', count(*), min(breaker.value ->> 'since'),
        min((breaker.value ->> 'caller_timeout_ms')::bigint),
        min(coalesce(breaker.value ->> 'opened_at', breaker.value ->> 'since'))
    FROM registry_instancereport report, jsonb_each(report.breakers) breaker
    WHERE report.integration_id = %s AND report.environment_id = %s AND report.reported_at >= %s
        AND {IS_COUNTED_BREAKER}
    GROUP BY 1, 2 ORDER BY 1, 3 DESC, 2
"""  # noqa: S608


def load_breakers(integration: Integration, environment: Environment) -> dict[str, list[Breaker]]:
    """Return the circuit breakers of each contract in the instances that reported recently."""
    by_contract: dict[str, list[Breaker]] = {}
    with connection.cursor() as cursor:
        cursor.execute(_BREAKERS, [integration.pk, environment.pk, timezone.now() - SILENT_AFTER])
        for contract, *columns in cursor.fetchall():
            by_contract.setdefault(contract, []).append(Breaker(*columns))
    return by_contract


def find_caller_timeouts(breakers: Mapping[str, list[Breaker]]) -> list[tuple[str, int]]:
    """Return the contracts whose attempts a service ends too early, each with the shortest timeout in milliseconds."""
    caller_timeouts = []
    for contract, states in breakers.items():
        timeouts_ms = [breaker.caller_timeout_ms for breaker in states if breaker.caller_timeout_ms is not None]
        if timeouts_ms:
            caller_timeouts.append((contract, min(timeouts_ms)))
    return caller_timeouts
