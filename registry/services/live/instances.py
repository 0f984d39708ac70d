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
from registry.models.instances import ATTEMPT_COUNTERS, COUNTED, REPORT_EVERY_SECONDS, TRAFFIC_KEPT
from registry.services.live import totals
from registry.services.live.totals import TOTALS, Growth
from registry.services.text import Reading

BreakerState = Literal["closed", "open", "half_open", "forced_open", "forced_closed"]
MAX_INSTANCES = 5_000
"""The maximum number of instances per system and environment. More usually mean that a process changes its name with
each report, which the error explains.
"""
MAX_INTEGRATIONS = 200
MAX_CONTRACTS = 50
"""The maximum number of contracts per integration."""
MAX_COUNTED = 2**53
FRESH = timedelta(seconds=3 * REPORT_EVERY_SECONDS)
"""If a new instance started within this time, all calls since its start are counted."""


@dataclass(frozen=True, slots=True)
class Refused:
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
class Reported:
    """What an instance reports about one integration."""

    release: int | None = None
    content_hash: str = ""
    applied_at: datetime | None = None
    refused: Refused | None = None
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
    integrations: Mapping[str, Reported],
    follows_rollouts: bool = False,
    now: datetime | None = None,
) -> Instance:
    """Store the report of an instance. Integrations it doesn't mention keep their last report.

    Reports aren't recorded in the audit log: they contain no decisions, and thousands of instances that report every 30
    seconds would bury all other events.
    """
    now = now or timezone.now()
    reading = Reading()
    instance = reading.line("instance", instance)
    sdk = reading.line("sdk", sdk)
    refusals = {slug: _read(reading, slug, each) for slug, each in integrations.items()}
    _require_bounds(reading, integrations)
    known, rollouts = _known(integrations, system, environment)
    for slug in integrations:
        if slug not in known:
            _refuse_foreign(reading, slug)
    reading.done()
    held, started_before = _held(system, environment, instance, sdk, started_at, now, follows_rollouts=follows_rollouts)
    before = {each.integration_id: each for each in held.reports.filter(integration__in=known.values())}
    is_same_process = started_before == started_at
    integrations = {
        slug: _complete_report(reported, before.get(known[slug]) if is_same_process else None)
        for slug, reported in integrations.items()
    }
    _keep(held, known, integrations, refusals, now)
    grown: dict[tuple[int, str], Growth] = {}
    for slug, each in sorted(integrations.items()):
        earlier = before.get(known[slug])
        base = earlier.counters if earlier and is_same_process else None
        by_contract = dict(_grown(base, each.counters, is_fresh=started_at > now - FRESH))
        grown |= {(known[slug], contract): growth for contract, growth in by_contract.items()}
        if slug in rollouts and earlier and earlier.release_number == each.release:
            _count_in_rollout(rollouts[slug], each, list(by_contract.values()))
    totals.add(environment, grown, now)
    return held


def prune(*, at: datetime | None = None, limit: int = 5_000) -> int:
    """Delete instances that stopped reporting long ago, and traffic counts that no chart shows. Return the number of
    instances.
    """
    now = at or timezone.now()
    TrafficMinute.objects.filter(minute__lt=now - TRAFFIC_KEPT).delete()
    gone = list(Instance.objects.gone(now).order_by("seen_at").values_list("pk", flat=True)[:limit])
    Instance.objects.filter(pk__in=gone).delete()
    return len(gone)


def _read(reading: Reading, slug: str, reported: Reported) -> str:
    """Validate a report. Return the reason of a refusal as a single line."""
    if reported.refused is None:
        return ""
    words = " ".join(reported.refused.reason.split())[:500]
    return reading.line(f"integrations.{slug}.refused.reason", words, max_length=500)


def _require_bounds(reading: Reading, integrations: Mapping[str, Reported]) -> None:
    if len(integrations) > MAX_INTEGRATIONS:
        reading.refuse("integrations", f"are more than {MAX_INTEGRATIONS}", "Report the others in separate requests.")
    for slug, each in integrations.items():
        names = {*each.breakers, *each.counters}
        if len(names) > MAX_CONTRACTS:
            reading.refuse(
                f"integrations.{slug}",
                f"has more than {MAX_CONTRACTS} contracts",
                "Report only contracts of this integration.",
            )
        for name in names:
            reading.line(f"integrations.{slug}.contracts", name, max_length=100)


def _refuse_foreign(reading: Reading, slug: str) -> None:
    path = f"integrations.{slug[:100]}"
    reading.refuse(
        path, "is not served to this system here", "Report only integrations whose settings this system reads."
    )


def _known(
    integrations: Mapping[str, Reported], system: System, environment: Environment
) -> tuple[dict[str, int], dict[str, int]]:
    """Return the integrations that were ever served to the system in this environment, and their running rollouts. A
    system that was removed from a record may still use its old settings.
    """
    plain = [slug for slug in integrations if "\x00" not in slug][: MAX_INTEGRATIONS + 1]
    party = IndexedParty.objects.filter(revision=OuterRef("revision"), system_slug=system.slug)
    served = Release.objects.filter(Exists(party), integration=OuterRef("pk"), environment=environment)
    running = Rollout.objects.running().filter(integration=OuterRef("pk"), environment=environment).values("pk")
    rows = Integration.objects.filter(Exists(served), slug__in=plain).values_list("slug", "pk", Subquery(running))
    return {slug: key for slug, key, _ in rows}, {slug: rollout for slug, _, rollout in rows if rollout}


def _count_in_rollout(key: int, reported: Reported, growths: list[Growth]) -> None:
    """Add the calls between two reports of the same release to the version that the instance uses."""
    rollout = Rollout.objects.running().filter(pk=key)
    served = rollout.values_list("release__number", "revision__content_hash").first()
    if served is None or served[0] != reported.release:
        return
    group = "new" if reported.content_hash == served[1] else "old"
    sums = {name: sum(each.counts[index] for each in growths) for index, name in enumerate(COUNTED)}
    added = {f"{group}_calls": sums["calls"], f"{group}_errors": sums["failures"]}
    rollout.update(**{column: F(column) + count + sums["rejected"] for column, count in added.items()})


def _held(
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
    place = {"system": system, "environment": environment, "name": name}
    found = Instance.objects.select_for_update(no_key=True).filter(**place).first()
    if found is None:
        _require_room(system, environment)
        fresh = Instance(**place, sdk=sdk, started_at=started_at, seen_at=now, follows_rollouts=follows_rollouts)
        Instance.objects.bulk_create([fresh], ignore_conflicts=True)
        return Instance.objects.select_for_update(no_key=True).get(**place), None
    started_before = found.started_at
    found.sdk, found.started_at, found.seen_at = sdk, started_at, now
    found.follows_rollouts = follows_rollouts
    found.save(update_fields=("sdk", "started_at", "seen_at", "follows_rollouts"))
    return found, started_before


def _require_room(system: System, environment: Environment) -> None:
    there = Instance.objects.filter(system=system, environment=environment)
    if there[:MAX_INSTANCES].count() == MAX_INSTANCES:
        reading = Reading()
        fix = "Use one instance name for as long as a process runs."
        reading.refuse("instance", f"exceeds the limit of {MAX_INSTANCES:,} instances", fix)
        reading.done()


def _complete_report(reported: Reported, previous: InstanceReport | None) -> Reported:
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


def _keep(
    held: Instance, known: dict[str, int], integrations: Mapping[str, Reported], refusals: dict[str, str], now: datetime
) -> None:
    rows = [
        InstanceReport(
            instance=held,
            integration_id=known[slug],
            environment_id=held.environment_id,
            reported_at=now,
            release_number=each.release,
            content_hash=each.content_hash,
            applied_at=each.applied_at,
            refused_number=each.refused.release if each.refused else None,
            refused_reason=refusals[slug],
            breakers={name: {"state": b.state, "since": _utc(b.since)} for name, b in each.breakers.items()},
            counters={name: _kept(counters) for name, counters in each.counters.items()},
        )
        for slug, each in sorted(integrations.items())
    ]
    told = [field.name for field in InstanceReport._meta.fields if field.name not in ("id", "instance", "integration")]
    InstanceReport.objects.bulk_create(
        rows, update_conflicts=True, unique_fields=("instance", "integration"), update_fields=told
    )


def _utc(moment: datetime) -> str:
    return moment.astimezone(UTC).isoformat(timespec="milliseconds")


def _kept(counters: Counters) -> dict[str, Any]:
    kept: dict[str, Any] = {key: getattr(counters, key) for key in TOTALS}
    return kept | ({"latency": counters.latency} if counters.latency else {})


def _grown(
    before: Mapping[str, Any] | None, now: Mapping[str, Counters], *, is_fresh: bool
) -> Iterator[tuple[str, Growth]]:
    """Yield the increase of each total. After a restart, or if the earlier total is unknown, counting starts with this
    report.
    """
    for contract, counters in now.items():
        counts = [getattr(counters, key) for key in TOTALS]
        latency = list(counters.latency)
        if before is not None and contract in before:
            was = [_read_total(before[contract], key) for key in TOTALS]
            took = before[contract].get("latency") or ([0] * len(latency) if is_fresh else latency)
        elif is_fresh or before is not None:
            was, took = [0] * len(TOTALS), [0] * len(latency)
        else:
            continue
        growth = Growth(_more(counts, was), _more(latency, took) if latency else [])
        if any(growth.counts) or any(growth.latency):
            yield contract, growth


def _read_total(stored: Mapping[str, Any], key: str) -> int:
    """Return a total of a stored report. One from before an upgrade has no attempts."""
    fallback = ATTEMPT_COUNTERS.get(key, key)
    return int(stored.get(key, stored.get(fallback, 0)))


def _more(now: list[int], before: list[int]) -> list[int]:
    return [max(0, total - earlier) for total, earlier in zip(now, before, strict=True)]
