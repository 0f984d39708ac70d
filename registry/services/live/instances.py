"""Reports of running instances about the settings they use. Reports are validated, and deleted after a while."""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime, timedelta
from typing import Any, Literal

from django.db import transaction
from django.db.models import Exists, F, OuterRef, Subquery
from django.utils import timezone

from registry.models import (
    Environment,
    IndexedParty,
    Instance,
    InstanceReport,
    Integration,
    Release,
    Rollout,
    System,
    TrafficMinute,
)
from registry.models.instances import ATTEMPT_COUNTERS, COUNTERS, REPORT_EVERY_SECONDS, TRAFFIC_RETENTION
from registry.services.live import totals
from registry.services.live.totals import TOTALS, Growth
from registry.services.validation import Validator

BreakerState = Literal["closed", "open", "half_open", "forced_open", "forced_closed"]
MAX_INSTANCES = 5_000
"""The maximum number of instances per system and environment. More usually mean that a process changes its name with
each report, which the error explains.
"""
MAX_INTEGRATIONS = 200
MAX_CONTRACTS = 50
"""The maximum number of contracts per integration."""
MAX_COUNTED = 2**53
NEW_INSTANCE_WINDOW = timedelta(seconds=3 * REPORT_EVERY_SECONDS)
"""If a new instance started within this time, all calls since its start are counted."""


@dataclass(frozen=True, slots=True)
class Refusal:
    """A release that an instance refused to apply."""

    release: int
    reason: str


@dataclass(frozen=True, slots=True)
class Breaker:
    """The state of a circuit breaker."""

    state: BreakerState
    since: datetime


@dataclass(frozen=True, slots=True)
class Counters:
    """Totals since the start of the instance."""

    calls: int = 0
    failures: int = 0
    retries: int = 0
    rejected: int = 0
    timeouts: int = 0
    latency: tuple[int, ...] = ()
    """The number of calls in each bucket of LATENCY_BUCKETS_MS, the number of slower calls, and the sum in
    milliseconds. Empty if the SDK doesn't report it.
    """
    attempts: int = 0
    failed_attempts: int = 0
    """Both are 0 if the SDK doesn't report them."""


@dataclass(frozen=True, slots=True)
class IntegrationReport:
    """What an instance reports about one integration."""

    release: int | None = None
    content_hash: str = ""
    applied_at: datetime | None = None
    refused: Refusal | None = None
    breakers: Mapping[str, Breaker] = field(default_factory=dict)
    counters: Mapping[str, Counters] = field(default_factory=dict)


@transaction.atomic
def report(
    *,
    system: System,
    environment: Environment,
    instance: str,
    sdk: str,
    started_at: datetime,
    integrations: Mapping[str, IntegrationReport],
    follows_rollouts: bool = False,
    now: datetime | None = None,
) -> Instance:
    """Store the report of an instance. Integrations it doesn't mention keep their last report.

    Reports aren't recorded in the audit log: they contain no decisions, and thousands of instances that report every 30
    seconds would bury all other events.
    """
    now = now or timezone.now()
    validator = Validator()
    instance = validator.clean_line("instance", instance)
    sdk = validator.clean_line("sdk", sdk)
    refusals = {
        slug: _validate_refusal(validator, slug, integration_report)
        for slug, integration_report in integrations.items()
    }
    _require_bounds(validator, integrations)
    integration_ids, rollouts = _load_served_integrations(integrations, system, environment)
    for slug in integrations:
        if slug not in integration_ids:
            _refuse_foreign(validator, slug)
    validator.raise_if_invalid()
    locked_instance, started_before = _lock_instance(
        system, environment, instance, sdk, started_at, now, follows_rollouts=follows_rollouts
    )
    old_reports = {
        old_report.integration_id: old_report
        for old_report in locked_instance.reports.filter(integration__in=integration_ids.values())
    }
    is_same_process = started_before == started_at
    integrations = {
        slug: _complete_report(reported, old_reports.get(integration_ids[slug]) if is_same_process else None)
        for slug, reported in integrations.items()
    }
    _save_reports(locked_instance, integration_ids, integrations, refusals, now)
    growths: dict[tuple[int, str], Growth] = {}
    for slug, integration_report in sorted(integrations.items()):
        earlier = old_reports.get(integration_ids[slug])
        base = earlier.counters if earlier and is_same_process else None
        by_contract = dict(
            _compute_growth(base, integration_report.counters, is_fresh=started_at > now - NEW_INSTANCE_WINDOW)
        )
        growths |= {(integration_ids[slug], contract): growth for contract, growth in by_contract.items()}
        if slug in rollouts and earlier and earlier.release_number == integration_report.release:
            _count_in_rollout(rollouts[slug], integration_report, list(by_contract.values()))
    totals.add(environment, growths, now)
    return locked_instance


def prune(*, at: datetime | None = None, limit: int = 5_000) -> int:
    """Delete instances that stopped reporting long ago, and traffic counts that no chart shows. Return the number of
    instances.
    """
    now = at or timezone.now()
    TrafficMinute.objects.filter(minute__lt=now - TRAFFIC_RETENTION).delete()
    expired_ids = list(Instance.objects.past_retention(now).order_by("seen_at").values_list("pk", flat=True)[:limit])
    Instance.objects.filter(pk__in=expired_ids).delete()
    return len(expired_ids)


def _validate_refusal(validator: Validator, slug: str, reported: IntegrationReport) -> str:
    """Validate a report. Return the reason of a refusal as a single line."""
    if reported.refused is None:
        return ""
    reason = " ".join(reported.refused.reason.split())[:500]
    return validator.clean_line(f"integrations.{slug}.refused.reason", reason, max_length=500)


def _require_bounds(validator: Validator, integrations: Mapping[str, IntegrationReport]) -> None:
    if len(integrations) > MAX_INTEGRATIONS:
        validator.add_error(
            "integrations", f"are more than {MAX_INTEGRATIONS}", "Report the others in separate requests."
        )
    for slug, integration_report in integrations.items():
        names = {*integration_report.breakers, *integration_report.counters}
        if len(names) > MAX_CONTRACTS:
            validator.add_error(
                f"integrations.{slug}",
                f"has more than {MAX_CONTRACTS} contracts",
                "Report only contracts of this integration.",
            )
        for name in names:
            validator.clean_line(f"integrations.{slug}.contracts", name, max_length=100)


def _refuse_foreign(validator: Validator, slug: str) -> None:
    path = f"integrations.{slug[:100]}"
    validator.add_error(
        path, "is not served to this system here", "Report only integrations whose settings this system reads."
    )


def _load_served_integrations(
    integrations: Mapping[str, IntegrationReport], system: System, environment: Environment
) -> tuple[dict[str, int], dict[str, int]]:
    """Return the integrations that were ever served to the system in this environment, and their running rollouts. A
    system that was removed from a record may still use its old settings.
    """
    slugs = [slug for slug in integrations if "\x00" not in slug][: MAX_INTEGRATIONS + 1]
    party = IndexedParty.objects.filter(revision=OuterRef("revision"), system_slug=system.slug)
    served = Release.objects.filter(Exists(party), integration=OuterRef("pk"), environment=environment)
    running = Rollout.objects.running().filter(integration=OuterRef("pk"), environment=environment).values("pk")
    rows = Integration.objects.filter(Exists(served), slug__in=slugs).values_list("slug", "pk", Subquery(running))
    return {slug: key for slug, key, _ in rows}, {slug: rollout for slug, _, rollout in rows if rollout}


def _count_in_rollout(key: int, reported: IntegrationReport, growths: list[Growth]) -> None:
    """Add the calls between two reports of the same release to the version that the instance uses."""
    rollout = Rollout.objects.running().filter(pk=key)
    served = rollout.values_list("release__number", "revision__content_hash").first()
    if served is None or served[0] != reported.release:
        return
    group = "new" if reported.content_hash == served[1] else "old"
    sums = {name: sum(growth.counts[index] for growth in growths) for index, name in enumerate(COUNTERS)}
    increments = {f"{group}_calls": sums["calls"], f"{group}_errors": sums["failures"]}
    rollout.update(**{column: F(column) + count + sums["rejected"] for column, count in increments.items()})


def _lock_instance(
    system: System,
    environment: Environment,
    name: str,
    sdk: str,
    started_at: datetime,
    now: datetime,
    *,
    follows_rollouts: bool,
) -> tuple[Instance, datetime | None]:
    """Return the locked instance, and the start time of its previous report."""
    lookup = {"system": system, "environment": environment, "name": name}
    instance = Instance.objects.select_for_update(no_key=True).filter(**lookup).first()
    if instance is None:
        _require_room(system, environment)
        new_instance = Instance(
            **lookup, sdk=sdk, started_at=started_at, seen_at=now, follows_rollouts=follows_rollouts
        )
        Instance.objects.bulk_create([new_instance], ignore_conflicts=True)
        return Instance.objects.select_for_update(no_key=True).get(**lookup), None
    started_before = instance.started_at
    instance.sdk, instance.started_at, instance.seen_at = sdk, started_at, now
    instance.follows_rollouts = follows_rollouts
    instance.save(update_fields=("sdk", "started_at", "seen_at", "follows_rollouts"))
    return instance, started_before


def _require_room(system: System, environment: Environment) -> None:
    instances = Instance.objects.filter(system=system, environment=environment)
    if instances[:MAX_INSTANCES].count() == MAX_INSTANCES:
        validator = Validator()
        fix = "Use one instance name for as long as a process runs."
        validator.add_error("instance", f"exceeds the limit of {MAX_INSTANCES:,} instances", fix)
        validator.raise_if_invalid()


def _complete_report(reported: IntegrationReport, previous: InstanceReport | None) -> IntegrationReport:
    previous_counters = previous.counters if previous else {}
    counters = {
        contract: _complete_counters(contract_counters, previous_counters.get(contract, {}))
        for contract, contract_counters in reported.counters.items()
    }
    return replace(reported, counters=counters)


def _complete_counters(counters: Counters, previous: Mapping[str, Any]) -> Counters:
    """Fill in the optional counters.

    SDKs leave them out of their first report and of the one after an error. If the previous totals were forgotten
    then, the next report would add them again.
    """
    return replace(
        counters,
        attempts=max(counters.attempts, counters.calls, previous.get("attempts", 0)),
        failed_attempts=max(counters.failed_attempts, counters.failures, previous.get("failed_attempts", 0)),
        latency=counters.latency or tuple(previous.get("latency", ())),
    )


def _save_reports(
    instance: Instance,
    integration_ids: dict[str, int],
    integrations: Mapping[str, IntegrationReport],
    refusals: dict[str, str],
    now: datetime,
) -> None:
    rows = [
        InstanceReport(
            instance=instance,
            integration_id=integration_ids[slug],
            environment_id=instance.environment_id,
            reported_at=now,
            release_number=reported.release,
            content_hash=reported.content_hash,
            applied_at=reported.applied_at,
            refused_number=reported.refused.release if reported.refused else None,
            refused_reason=refusals[slug],
            breakers={
                name: {"state": breaker.state, "since": _format_utc(breaker.since)}
                for name, breaker in reported.breakers.items()
            },
            counters={name: _dump_counters(counters) for name, counters in reported.counters.items()},
        )
        for slug, reported in sorted(integrations.items())
    ]
    update_fields = [
        field.name for field in InstanceReport._meta.fields if field.name not in ("id", "instance", "integration")
    ]
    InstanceReport.objects.bulk_create(
        rows, update_conflicts=True, unique_fields=("instance", "integration"), update_fields=update_fields
    )


def _format_utc(at: datetime) -> str:
    return at.astimezone(UTC).isoformat(timespec="milliseconds")


def _dump_counters(counters: Counters) -> dict[str, Any]:
    fields: dict[str, Any] = {key: getattr(counters, key) for key in TOTALS}
    return fields | ({"latency": counters.latency} if counters.latency else {})


def _compute_growth(
    before: Mapping[str, Any] | None, current: Mapping[str, Counters], *, is_fresh: bool
) -> Iterator[tuple[str, Growth]]:
    """Yield the increase of each total. After a restart, or if the earlier total is unknown, counting starts with this
    report.
    """
    for contract, counters in current.items():
        counts = [getattr(counters, key) for key in TOTALS]
        latency = list(counters.latency)
        if before is not None and contract in before:
            old_counts = [_read_total(before[contract], key) for key in TOTALS]
            old_latency = before[contract].get("latency") or ([0] * len(latency) if is_fresh else latency)
        elif is_fresh or before is not None:
            old_counts, old_latency = [0] * len(TOTALS), [0] * len(latency)
        else:
            continue
        growth = Growth(_subtract_totals(counts, old_counts), _subtract_totals(latency, old_latency) if latency else [])
        if any(growth.counts) or any(growth.latency):
            yield contract, growth


def _read_total(stored: Mapping[str, Any], key: str) -> int:
    """Return a total of a stored report. One from before an upgrade has no attempts."""
    fallback = ATTEMPT_COUNTERS.get(key, key)
    return int(stored.get(key, stored.get(fallback, 0)))


def _subtract_totals(current: list[int], before: list[int]) -> list[int]:
    return [max(0, total - earlier) for total, earlier in zip(current, before, strict=True)]
