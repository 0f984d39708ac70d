"""Makes one problem of all calls that fail in one system. Read-only, with a fixed number of queries.

A caller is one contract in one environment. The cause `cut_off` means that a timeout ended the calls.
"""

from collections import defaultdict
from collections.abc import Iterable
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from functools import cached_property
from itertools import chain
from typing import Any

from django.contrib.postgres.expressions import ArraySubquery
from django.db.models import OuterRef
from django.utils import timezone

from registry.delivery.served_operations import list_served_operations
from registry.design.record.durations import format_ms
from registry.models import (
    Environment,
    IndexedContract,
    Integration,
    LivePeriod,
    Release,
    System,
    contacts,
    sql,
)
from registry.models.monitoring import minutes
from registry.models.monitoring.health import ALL_ENVIRONMENTS, SIGNED_PERCENT, Health, find_window_start, select_health
from registry.models.releases.instances import REPORT_EVERY_SECONDS, SILENT_AFTER, TRAFFIC_RETENTION
from registry.monitoring import latest_calls, outage_changes, reported_timeouts
from registry.monitoring.reported_timeouts import ReportedTimeouts
from registry.releases.safeguard import SUSPICION_WINDOW
from registry.support.shortening import shorten, widen
from registry.telemetry import reported
from registry.telemetry.current import FAILING_SHARE, MIN_EVIDENCE, REFUSED_SHARE, SDK, Reading, is_failing_share
from registry.telemetry.expired_timeouts import Timeout, describe_timeouts, find_timeouts

MAX_INTEGRATIONS = 300
_UNSUCCESSFUL = "coalesce(refused, 0) + coalesce(not_found, 0) + coalesce(declined, 0)"
_SUSPECTS = f"""
    SELECT integration_id FROM (
        SELECT integration_id, environment_id, concern FROM registry_observedreading place WHERE concern <> ''
            AND (concern <> 'some' OR 100 * reading['failed']::float > {SIGNED_PERCENT} * reading['calls']::float)
        UNION ALL
        SELECT integration_id, environment_id, CASE WHEN is_failing THEN 'failing' ELSE 'some' END FROM (
            SELECT integration_id, environment_id, sum(failures + rejected) AS failed, sum(calls + rejected) AS calls,
                sum(failures + rejected) >= greatest(%(failures)s, %(share)s * sum(calls + rejected))
                    OR bool_or(refused > 0 AND refused >= %(refused_share)s * calls) AS is_failing,
                sum({_UNSUCCESSFUL}) >= %(failures)s
                    AND bool_or({_UNSUCCESSFUL} >= greatest(1, calls - failures)) AS lacks_successes
            FROM registry_trafficminute WHERE minute >= %(starts_at)s GROUP BY integration_id, environment_id, contract
        ) place WHERE is_failing OR lacks_successes
            OR failed >= %(failures)s AND 100 * failed > {SIGNED_PERCENT} * calls
        UNION ALL
        SELECT integration_id, environment_id, 'failing' FROM registry_instancereport
        WHERE reported_at >= %(reported_since)s
            AND breakers @? '$.* ? (@.state like_regex "open" || exists(@.caller_timeout_ms))'
    ) suspect JOIN registry_environment environment ON environment.id = environment_id
    GROUP BY integration_id ORDER BY min(concern), bool_or(is_production) DESC, integration_id LIMIT %(limit)s
"""  # noqa: S608


@dataclass
class Caller:
    """One contract in one environment."""

    integration: Integration
    environment: Environment
    reading: Reading
    consumer: System
    provider: System
    """Like `consumer`, an unsaved object if the catalog doesn't have the system."""
    release: Release | None = None
    minutes: list[reported.Minute] = field(default_factory=list)
    opened_s: float = 0
    """Since when one of its breakers has been open, or 0."""
    latest: latest_calls.LatestCalls = field(default_factory=latest_calls.LatestCalls)
    earlier_releases: list[Release] = field(default_factory=list)
    """The releases that the failed calls may have used. Empty if that is only `release`."""
    timeouts: ReportedTimeouts = field(default_factory=ReportedTimeouts)

    @property
    def failing_system(self) -> System:
        return self.consumer if self.reading.lacks_credentials else self.provider

    @property
    def group(self) -> str:
        """Equal for the callers of one outage."""
        return self.credentials_group if self.reading.lacks_credentials else self.provider_group

    @property
    def provider_group(self) -> str:
        return f"system/{self.provider.slug}"

    @property
    def credentials_group(self) -> str:
        return f"caller/{self.consumer.slug}"

    @property
    def ending_own_timeout_ms(self) -> int | None:
        """The timeout in the service's code, if that ends the attempts and not a signed one."""
        own_ms = self.timeouts.own_ms
        if self.timeouts.ending_own_ms or not own_ms or not self.timeouts.expire_repeatedly:
            return self.timeouts.ending_own_ms
        # A client may only judge a call's last attempt. But a total timeout can't have ended the earlier ones.
        if all(timeout.name == "total" and timeout.ms > own_ms for timeout in self._find_signed_timeouts()):
            return own_ms
        return None

    def _find_signed_timeouts(self) -> list[Timeout]:
        used = [release.settings["contracts"].get(self.reading.contract, {}) for release in self.earlier_releases]
        policies = []
        for settings in used or [self.settings]:
            policies += _list_timeouts_ms(settings)
        return find_timeouts(policies, self.timeouts.failed_calls)

    @cached_property
    def settings(self) -> dict[str, Any]:
        if self.release is None:
            return {}
        return dict(self.release.settings["contracts"].get(self.reading.contract, {}))

    @property
    def cause(self) -> str:
        if self.reading.lacks_credentials:
            return self.reading.describe_cause({})
        if self.is_forced_open and self.reading.open_breakers:
            return "An override holds the breaker open."
        if (
            self.release
            and self.reading.source == SDK
            and self.reading.contract not in self.release.settings["contracts"]
        ):
            return (
                f"The live version has no contract {self.reading.contract}, but the service calls it. "
                "The calls are still sent, so check the provider."
            )
        if own_ms := self.ending_own_timeout_ms:
            return f"Calls hit the service's own timeout of {format_ms(own_ms)}."
        has_timed_out = self.reading.source == SDK and self.reading.cause == "cut_off" and self.reading.is_known
        timeouts = self._find_signed_timeouts() if has_timed_out else []
        if not timeouts:
            return self.reading.describe_cause(_read_timeouts_ms(self.settings))
        for policy in _list_timeouts_ms(self.settings):
            if any(policy.get(timeout.name) == timeout.ms for timeout in timeouts):
                return describe_timeouts(timeouts)
        return f"{describe_timeouts(timeouts)} The timeout has since been changed."

    @property
    def is_forced_open(self) -> bool:
        return bool(self.settings.get("circuit_breaker", {}).get("forced") == "open")

    @property
    def has_sdk(self) -> bool:
        return self.reading.source == SDK or self.reading.breakers > 0


@dataclass
class Outage:
    """Calls that fail in one environment because of one system, or did in the last minutes."""

    system: System
    """The provider, or the consumer if that can't get its credentials."""
    environment: Environment
    callers: list[Caller] = field(default_factory=list)
    """The worst first."""
    changes: list[Release] = field(default_factory=list)
    """The releases for the callers or the provider, from shortly before the failures until now. The oldest first."""
    earlier_release: Release | None = None
    """What a rollback of a suspect version would return to."""
    contact: str = ""
    elsewhere: list[Caller] = field(default_factory=list)
    """A caller for each other environment in which it is broken too."""

    @property
    def is_broken(self) -> bool:
        return self.callers[0].reading.is_broken

    @property
    def is_refusal(self) -> bool:
        return all(caller.reading.is_refused for caller in self.callers)

    @property
    def lacks_credentials(self) -> bool:
        return self.callers[0].reading.lacks_credentials

    @property
    def group(self) -> str:
        return self.callers[0].group

    @property
    def since(self) -> datetime:
        since_s = min(caller.reading.failing_since_s or caller.reading.starts_s for caller in self.callers)
        return datetime.fromtimestamp(since_s, UTC)

    @property
    def is_start_known(self) -> bool:
        """Whether `since` is the real start, and not only the earliest time that is known.

        The minutes that SDKs report are only kept for a while, and telemetry may have had a gap.
        """
        is_old = self.since < timezone.now() - TRAFFIC_RETENTION + timedelta(minutes=2)
        return self.callers[0].has_sdk and not is_old

    @property
    def is_recovering(self) -> bool:
        """Whether the latest reports of all callers have calls, and no failures.

        One good report doesn't end an outage, but its calls no longer fail.
        """
        return all(caller.latest.calls.total() and not caller.latest.failed.total() for caller in self.callers)

    @property
    def causes(self) -> list[str]:
        """Timeouts can differ by contract. If the causes differ, each begins with the names of its contracts."""
        if not any(caller.reading.cause == "cut_off" or caller.ending_own_timeout_ms for caller in self.callers):
            return [self._describe_cause(self.callers[0])]
        has_one_consumer = len({caller.consumer.slug for caller in self.callers}) == 1
        names_by_cause = defaultdict(list)
        for caller in self.callers:
            name = caller.reading.contract
            if not has_one_consumer:
                name += f" of {caller.consumer.name}"
            names_by_cause[self._describe_cause(caller)].append(name)
        if len(names_by_cause) == 1:
            return list(names_by_cause)
        return [f"{', '.join(names)}: {cause}" for cause, names in names_by_cause.items()]

    def _describe_cause(self, caller: Caller) -> str:
        if self.is_broken and self.is_recovering:
            return f"The latest calls succeeded. Why earlier calls failed: {caller.cause}"
        newest = next(iter(caller.minutes), None)
        is_only_rejecting = newest and newest.rejected and not newest.calls and caller.reading.open_breakers
        has_opened_it = caller.reading.cause not in ("rejected", "credentials")
        if is_only_rejecting and has_opened_it and not caller.is_forced_open:
            return f"The open breaker rejects the calls. Why it opened: {caller.cause}"
        return caller.cause


def _list_timeouts_ms(settings: dict[str, Any]) -> list[dict[str, int]]:
    """Return the timeouts of a contract, and those of each of its operations."""
    return [_read_timeouts_ms(settings | policy) for policy in (settings, *list_served_operations(settings))]


def _read_timeouts_ms(settings: dict[str, Any]) -> dict[str, int]:
    timeouts = {name.removesuffix("_ms"): ms for name, ms in settings.get("timeouts", {}).items()}
    timeouts["attempt"] = settings.get("retry", {}).get("attempt_timeout_ms")
    return {name: timeouts[name] for name in ("read", "attempt", "total", "connect") if timeouts.get(name)}


def list_suspect_ids(*, limit: int | None) -> list[int]:
    """Return the integrations whose readings may be failing or unknown.

    One query chooses them roughly, so that only their readings have to be loaded.
    """
    suspects = sql.select(
        _SUSPECTS,
        starts_at=find_window_start(),
        reported_since=timezone.now() - SILENT_AFTER,
        failures=MIN_EVIDENCE,
        share=FAILING_SHARE,
        refused_share=REFUSED_SHARE,
        limit=limit,
    )
    return [row.integration_id for row in suspects]


def list_unhealthy_callers() -> list[Caller]:
    """Return the contracts whose calls fail, those of critical integrations first."""
    suspects = shorten(list_suspect_ids(limit=widen(MAX_INTEGRATIONS) + 1), MAX_INTEGRATIONS, "failing integrations")
    if not suspects:
        return []
    integrations = Integration.objects.filter(pk__in=suspects)
    integrations = integrations.only("slug", "name", "state", "in_force").order_by("-criticality_rank", "name")
    unhealthy: list[tuple[Integration, Reading]] = []
    for integration in integrations.annotate(health=select_health(ALL_ENVIRONMENTS)):
        readings = Health.parse(vars(integration)["health"]).readings
        unhealthy += [(integration, reading) for reading in readings if reading.is_failing]
    return load_callers(unhealthy)


def load_callers(readings: list[tuple[Integration, Reading]]) -> list[Caller]:
    if not readings:
        return []
    environments = Environment.objects.in_bulk()
    sides = _load_sides([integration for integration, _ in readings])
    systems = System.objects.select_related("team").in_bulk(set().union(*sides.values()), field_name="slug")
    callers = []
    for integration, reading in readings:
        # An instance may still call a contract that the design no longer has.
        slugs = sides.get((integration.pk, None, reading.contract), (integration.name, reading.contract))
        slugs = sides.get((integration.pk, reading.environment_id, reading.contract), slugs)
        consumer, provider = (systems.get(slug) or System(slug=slug, name=slug) for slug in slugs)
        callers.append(Caller(integration, environments[reading.environment_id], reading, consumer, provider))
    return callers


def _load_sides(integrations: list[Integration]) -> dict[tuple[int, int | None, str], tuple[str, str]]:
    """Return the consumer and provider by integration, environment and contract. None stands for any environment."""
    contracts = IndexedContract.objects.compared() | IndexedContract.objects.filter(revision__state="approved")
    rows = contracts.filter(revision__integration__in=integrations).order_by("-revision_id")
    environment_ids = ArraySubquery(
        LivePeriod.objects.now().filter(revision=OuterRef("revision")).values("environment")
    )
    sides: dict[tuple[int, int | None, str], tuple[str, str]] = {}
    for key, name, consumer, provider, live_in in rows.values_list(
        "revision__integration", "name", "consumer_slug", "provider_slug", environment_ids
    ):
        for environment_id in (None, *live_in):
            sides[key, environment_id, name] = consumer, provider
    return sides


def group_by_provider(callers: Iterable[Caller], preferred: Environment | None = None) -> list[Outage]:
    """Return one outage for each provider: where it lasts, in the preferred environment or closest to production.

    A consumer that can't get its credentials has an outage of its own.
    """
    failing = [caller for caller in callers if caller.reading.is_failing]
    if not failing:
        return []
    _add_releases(failing)
    _add_minutes([caller for caller in failing if caller.has_sdk])
    by_place: dict[tuple[str, int], Outage] = {}
    for caller in failing:
        place = caller.group, caller.environment.pk
        by_place.setdefault(place, Outage(caller.failing_system, caller.environment)).callers.append(caller)
    outages = list(by_place.values())
    for outage in outages:
        outage.callers.sort(key=lambda caller: (not caller.reading.is_broken, not caller.has_sdk))
    outages.sort(key=lambda own: (not own.is_broken, own.environment != preferred, own.environment.distance))
    by_group: dict[str, Outage] = {}
    for outage in outages:
        first = by_group.setdefault(outage.group, outage)
        if first is not outage and outage.is_broken:
            first.elsewhere.append(outage.callers[0])
    outages = list(by_group.values())
    _add_contacts(outages)
    _add_changes(outages)
    return outages


def _add_releases(callers: list[Caller]) -> None:
    releases = Release.objects.filter(integration__in={caller.integration.pk for caller in callers})
    releases = releases.filter(environment__in={caller.environment.pk for caller in callers}).in_force()
    releases = releases.select_related("override")
    by_place = {(release.integration_id, release.environment_id): release for release in releases}
    for caller in callers:
        caller.release = by_place.get((caller.integration.pk, caller.environment.pk))


def _add_minutes(callers: list[Caller]) -> None:
    """Add the reported calls, and from them the start of the failures."""
    integration_ids = {caller.integration.pk for caller in callers}
    minutes_by_place = minutes.load_many(integration_ids, {caller.environment.pk for caller in callers})
    latest_by_place = latest_calls.load({caller.integration.pk for caller in callers if caller.reading.failed})
    # Some clients' own timeouts are counted as errors.
    failing = [caller for caller in callers if caller.reading.cause not in ("", "rejected", "credentials")]
    timeouts = reported_timeouts.load({caller.integration.pk for caller in failing}) if failing else {}
    for caller in failing:
        place = caller.integration.pk, caller.environment.pk, caller.reading.contract
        caller.timeouts = timeouts.get(place, caller.timeouts)
    for caller in callers:
        reading = caller.reading
        latest = latest_by_place[caller.integration.pk, caller.environment.pk, reading.contract]
        # Calls that an open breaker rejects may not be counted.
        if reading.source == SDK and not reading.is_refused and (latest.failed.total() or not reading.open_breakers):
            caller.latest = latest
        caller.minutes = minutes_by_place[caller.integration.pk, caller.environment.pk].get(reading.contract, [])
        if reading.source == SDK and reading.open_breakers:
            caller.opened_s = reading.failing_since_s
        if reading.source != SDK or not reading.has_many_failures:
            continue
        since_s = reported.find_failing_since(caller.minutes)
        # Within that minute, the opening of a breaker is the more exact time.
        if since_s and not 0 < reading.failing_since_s < since_s + 60:
            reading.failing_since_s = since_s


def _add_contacts(outages: list[Outage]) -> None:
    callers = [outage.callers[0] for outage in outages]
    revision_ids = [_get_revision_id(caller) for caller in callers]
    addresses = {
        (party.revision_id, party.system_slug): party.address for party in contacts.list_contacts(revision_ids)
    }
    for outage, revision_id in zip(outages, revision_ids, strict=True):
        outage.contact = addresses.get((revision_id, outage.system.slug)) or contacts.find_address(outage.system)


def _get_revision_id(caller: Caller) -> int:
    """Return the key of the live version, or else of the approved one. 0 if there is neither."""
    if caller.release:
        return caller.release.revision_id
    return caller.integration.in_force_id or 0


def _add_changes(outages: list[Outage]) -> None:
    """Set each outage's `changes` and `earlier_release`. The provider's own, onward calls count too."""
    earliest = min(outage.since for outage in outages) - SUSPICION_WINDOW
    providers = {outage.system.slug for outage in outages if not outage.lacks_credentials}
    onward = IndexedContract.objects.filter(
        is_compared=True, consumer_slug__in=providers, revision__integration__releases__released_at__gte=earliest
    )
    onward_ids = defaultdict(set)
    for provider, integration_id in onward.values_list("consumer_slug", "revision__integration"):
        onward_ids[provider].add(integration_id)
    integration_ids = {}
    for outage in outages:
        integration_ids[outage.group] = {
            caller.integration.pk for caller in outage.callers if _needs_history(caller, earliest)
        }
        if not outage.lacks_credentials:
            integration_ids[outage.group] |= onward_ids[outage.system.slug]
    changed_ids = set().union(*integration_ids.values())
    if not changed_ids:
        return
    releases = Release.objects.filter(integration__in=changed_ids)
    releases = releases.select_related("revision", "integration", "override").order_by("-number")
    history = defaultdict(list)
    for release in releases.defer("body", "revision__document", "integration__search_text"):
        history[release.integration_id, release.environment_id].append(release)
    for outage in outages:
        changes = []
        # Only an open breaker tells the second at which the failures began.
        is_exact = any(caller.opened_s for caller in outage.callers)
        for integration_id in integration_ids[outage.group]:
            own_releases = history[integration_id, outage.environment.pk]
            changes += outage_changes.list_changes(own_releases, outage.since, is_exact=is_exact)
        changes.sort(key=lambda change: (change.release.released_at, change.release.pk))
        outage.changes = [change.release for change in changes]
        outage.earlier_release = _find_rollback_target(outage, changes)
    _add_earlier_releases(list(chain.from_iterable(outage.callers for outage in outages)), history)


def _needs_history(caller: Caller, earliest: datetime) -> bool:
    """Whether to load the caller's releases: its last one is recent, or its calls time out.

    Calls that their timeout cuts off may use an earlier release, however old the last one is.
    """
    return caller.release is not None and (caller.release.released_at >= earliest or caller.reading.cause == "cut_off")


def _find_rollback_target(outage: Outage, changes: list[outage_changes.Change]) -> Release | None:
    """Return the release to which the latest suspect change could be rolled back.

    A version that went live during the outage may be its repair. It is only suspect once its own calls fail.
    """
    for change in reversed(changes):
        callers = [caller for caller in outage.callers if caller.integration.pk == change.release.integration_id]
        failing_numbers = set().union(*(caller.latest.failing_releases for caller in callers))
        has_failed = change.release.number <= max(failing_numbers, default=0)
        if has_failed or change.release.released_at <= outage.since + outage_changes.START_UNCERTAINTY:
            return change.rollback_target
    return None


def _add_earlier_releases(callers: list[Caller], history: dict[tuple[int, int], list[Release]]) -> None:
    changed = []
    for caller in callers:
        if caller.release and caller.reading.source == SDK and caller.reading.cause == "cut_off":
            keys = _find_used_releases(caller, history[caller.integration.pk, caller.environment.pk])
            # A report can have calls from before and after a change. If some succeed, the change may have helped.
            if len(keys) > 1 and caller.latest.failed.total() < caller.latest.calls.total():
                keys.discard(caller.release.pk)
            if keys != {caller.release.pk}:
                changed.append((caller, keys))
    releases = Release.objects.in_bulk(set().union(*(keys for _, keys in changed)))
    for caller, keys in changed:
        caller.earlier_releases = [releases[key] for key in keys]


def _find_used_releases(caller: Caller, releases: list[Release]) -> set[int]:
    """Return the keys of the releases that failing instances use, or that were served in the last failing minute."""
    keys = {release.pk for release in releases if release.number in caller.latest.failing_releases}
    failing_minutes = (minute for minute in caller.minutes if is_failing_share(minute.failures, minute.calls))
    minute_s = next((minute.starts_s for minute in failing_minutes), caller.reading.starts_s)
    for release in releases:
        if release.number > max(caller.latest.failing_releases, default=release.number):
            continue
        released_s = release.released_at.timestamp()
        if released_s < min(minute_s + 60, caller.reading.ends_s):
            keys.add(release.pk)
        if released_s < minute_s - REPORT_EVERY_SECONDS:
            break
    return keys
