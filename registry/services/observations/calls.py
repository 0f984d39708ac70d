"""Compares the calls in one environment with the contracts."""

from collections import defaultdict
from collections.abc import Iterator, Mapping
from datetime import datetime, timedelta
from functools import partial
from typing import Any

from registry.design.rules.completeness import CALL_PROTOCOLS
from registry.formats.monitoring.telemetry import LABELS
from registry.models import InstanceReport, Measurement, TelemetryServer
from registry.services.observations.designs import OTHER_THAN_HTTP, Design, Designs
from registry.services.observations.entries import Entry, State
from registry.services.observations.rows import upsert
from registry.services.observations.traffic import SAME_TIME, Names, Traffic, load_traffic
from registry.telemetry import differences
from registry.telemetry.proposals import MIN_CALLS
from registry.telemetry.wording import describe_basis, format_p99, format_percent, format_period, format_rough

SETTLED_AFTER_S = 3_600
STILL_IN_USE = timedelta(days=1)
SEEN_BY_ALL_SOURCES = ("rest", "graphql", "soap")
MAX_NAMED = 3


class Silence:
    """Decides whether a contract without calls is silent, or only not observed."""

    def __init__(
        self, server: TelemetryServer, traffic_by_pair: Mapping[tuple[str, str], Traffic], names: Names, now: datetime
    ) -> None:
        self.server = server
        self.traffic_by_pair = traffic_by_pair
        self.cutoff = (server.read_at or now) - timedelta(minutes=server.silent_after_minutes)
        self.reporting_since: dict[str, datetime] = {}
        self.unknown_callees: dict[str, list[Traffic]] = defaultdict(list)
        self.unknown_callers: dict[str, list[Traffic]] = defaultdict(list)
        for (consumer, provider), traffic in traffic_by_pair.items():
            if traffic.reported_at == server.read_at:
                self.reporting_since[consumer] = min(traffic.first_seen_at, self.reporting_since.get(consumer, now))
            if traffic.quiet_since <= self.cutoff or names.is_ignored(consumer, provider):
                continue
            if provider in traffic.unknown_names:
                self.unknown_callees[consumer].append(traffic)
            if consumer in traffic.unknown_names:
                self.unknown_callers[provider].append(traffic)

    def explain_doubt(self, consumer: str, provider: str, design: Design) -> str:
        """Return why it can't be said that the contract had no calls for the set time. Empty if it can."""
        traffic = self.traffic_by_pair.get((consumer, provider))
        server = self.server
        if server.state != "working" or server.complete_since is None:
            return "The telemetry of this environment isn't read completely."
        if consumer not in self.reporting_since:
            return f"The telemetry has no calls from {consumer} to anything."
        if traffic is None and design.protocol not in SEEN_BY_ALL_SOURCES:
            return "The telemetry may not cover its protocol."
        if names := self._list_possible_aliases(consumer, provider, traffic):
            return f"Its calls may be among those of names that match no system: {', '.join(names[:MAX_NAMED])}."
        since = (
            traffic.quiet_since if traffic else max(self.reporting_since[consumer], design.approved_at or self.cutoff)
        )
        if max(since, server.complete_since) > self.cutoff:
            return "No calls so far, but it hasn't been watched for the set time yet."
        return ""

    def _list_possible_aliases(self, consumer: str, provider: str, traffic: Traffic | None) -> list[str]:
        candidates = [*self.unknown_callees.get(consumer, ()), *self.unknown_callers.get(provider, ())]
        if traffic:
            # A name that was already in use next to this one didn't replace it.
            candidates = [other for other in candidates if other.first_seen_at > traffic.quiet_since - SAME_TIME]
        return sorted({name or "(no name)" for other in candidates for name in other.unknown_names})


class CallComparison:
    def __init__(self, server: TelemetryServer, names: Names, designs: Designs, now: datetime) -> None:
        self.environment = server.environment
        self.names = names
        self.designs = designs
        self.now = now
        self.traffic_by_pair = load_traffic(server, names, designs, now)
        self.silence = Silence(server, self.traffic_by_pair, names, now)
        self.silent_for = format_period(60 * server.silent_after_minutes)
        reports = InstanceReport.objects.filter(environment=self.environment).counting_calls(now)
        self.with_sdk = set(reports.values_list("integration", flat=True).distinct())

    def store_measurements(self) -> None:
        rows = [row for traffic in self.traffic_by_pair.values() if (row := self._build_measurement(traffic))]
        upsert(Measurement, rows, unique=("consumer", "provider", "environment_id"))
        current = {(row["consumer"], row["provider"]) for row in rows}
        stored = Measurement.objects.filter(environment=self.environment).values_list("pk", "consumer", "provider")
        Measurement.objects.filter(pk__in=[row[0] for row in stored if row[1:] not in current]).delete()

    def _build_measurement(self, traffic: Traffic) -> dict[str, Any] | None:
        contracts = self._list_calls_in_force(traffic.consumer, traffic.provider)
        summary = traffic.summary
        if not (traffic.consumer and traffic.provider and (summary.calls or contracts)):
            return None
        integration_ids = {design.integration_id for design in contracts}
        is_settled = len(contracts) == 1 and summary.active_seconds >= SETTLED_AFTER_S
        return {
            "consumer": traffic.consumer,
            "provider": traffic.provider,
            "environment_id": self.environment.pk,
            "integration_id": contracts[0].integration_id if len(integration_ids) == 1 else None,
            "contract": contracts[0].name if len(contracts) == 1 else "",
            "source": traffic.source,
            "selectors": traffic.selectors,
            "summary": summary.to_json(),
            "settled_per_minute": max(round(summary.usual_per_minute), 1) if is_settled else None,
            "called_at": traffic.called_at,
        }

    def _list_calls_in_force(self, consumer: str, provider: str) -> list[Design]:
        designs = self.designs.by_pair.get((consumer, provider), ())
        return [design for design in designs if design.is_in_force and design.protocol in CALL_PROTOCOLS]

    def list_entries(self) -> Iterator[Entry]:
        for pair, traffic in self.traffic_by_pair.items():
            if traffic.summary.calls and all(pair) and pair[0] != pair[1]:
                yield from self._check_for_design(traffic)
        for pair in self.designs.by_pair:
            contracts = self._list_calls_in_force(*pair)
            for design in contracts:
                yield from self._check_contract(*pair, design, is_alone=len(contracts) == 1)

    def _check_for_design(self, traffic: Traffic) -> Iterator[Entry]:
        between = self.designs.by_pair.get((traffic.consumer, traffic.provider), ())
        designs = [design for design in between if design.protocol not in OTHER_THAN_HTTP]
        if any(design.state != "retired" for design in designs):
            return
        build_entry = self._prepare_entry(traffic.consumer, traffic.provider, traffic)
        retired = max(designs, key=lambda design: design.changed_at, default=None)
        if retired is None and not self.names.is_ignored(traffic.consumer, traffic.provider):
            suggestions = {name: self.names.suggest_system(name) for name in traffic.unknown_names}
            observed = _describe_quality(traffic)
            yield build_entry(
                State.UNDESIGNED, "calls", title="Runs without a design", observed=observed, unknown_names=suggestions
            )
        elif retired and (traffic.called_at or retired.changed_at) > max(
            retired.changed_at + SAME_TIME, self.now - STILL_IN_USE
        ):
            yield build_entry(
                State.DIFFERENT,
                "retired",
                title="Retired, but still in use",
                integration_id=retired.integration_id,
                subject=retired.name,
                designed="no calls",
                observed=f"{format_rough(traffic.summary.usual_per_minute)} calls a minute",
            )

    def _prepare_entry(self, consumer: str, provider: str, traffic: Traffic | None, **columns: Any) -> partial[Entry]:
        if traffic and traffic.summary.calls:
            columns["evidence"] = describe_basis(traffic.summary, LABELS[traffic.source])
            columns["calls_per_minute"] = traffic.summary.usual_per_minute
        return partial(Entry, environment_id=self.environment.pk, consumer=consumer, provider=provider, **columns)

    def _check_contract(self, consumer: str, provider: str, design: Design, *, is_alone: bool) -> Iterator[Entry]:
        traffic = self.traffic_by_pair.get((consumer, provider))
        build_entry = self._prepare_entry(
            consumer, provider, traffic, integration_id=design.integration_id, subject=design.name
        )
        has_calls = traffic is not None and traffic.summary.calls > 0
        doubt = self.silence.explain_doubt(consumer, provider, design)
        if not doubt and design.integration_id in self.with_sdk:
            doubt = "An SDK reports calls of this integration, but the telemetry has none."
        if self.environment.is_production and not doubt:
            called_at = traffic.called_at if traffic else None
            last_call = f"The last calls were on {called_at:%d %B %Y}" if called_at else "No call was ever observed"
            yield build_entry(
                State.SILENT, "calls", title=f"No calls for {self.silent_for}", designed="in use", observed=last_call
            )
        elif traffic is None or not has_calls:
            if self.environment.is_production:
                yield build_entry(State.NOT_OBSERVED, "calls", title="Calls", observed=doubt)
        elif not is_alone:
            reason = "Several contracts have this consumer and provider, and the telemetry can't tell them apart."
            yield build_entry(State.NOT_OBSERVED, "calls", title="Calls", observed=reason)
        else:
            yield from self._compare(traffic, design, build_entry)

    def _compare(self, traffic: Traffic, design: Design, build_entry: partial[Entry]) -> Iterator[Entry]:
        record = design.parse()
        summary = traffic.summary
        [contract] = record.contracts
        contradictions = list(differences.compare_policy(contract, self.environment.slug, summary))
        if self.environment.is_production:
            contradictions += differences.compare_promises(contract, record.sla, summary)
        for difference in contradictions:
            yield build_entry(
                State.DIFFERENT,
                difference.kind,
                title=difference.title,
                designed=difference.designed,
                observed=difference.observed,
                fix=difference.fix,
            )
        if summary.calls < MIN_CALLS:
            reason = f"There were fewer than {MIN_CALLS} calls."
        else:
            reason = differences.explain_unknown_latency(contract, self.environment.slug, record.sla, summary)
        if reason:
            yield build_entry(State.NOT_OBSERVED, "latency", title="Latency", observed=reason)
        if reason := differences.explain_unknown_load(contract, self.environment.slug, summary):
            yield build_entry(State.NOT_OBSERVED, "limit", title="Limit", observed=reason)
        if traffic.reported_at < self.now - SAME_TIME:
            reason = f"The telemetry has had nothing about it since {traffic.reported_at:%d %B, %H:%M} UTC."
            yield build_entry(State.NOT_OBSERVED, "calls", title="Calls", observed=reason)


def _describe_quality(traffic: Traffic) -> str:
    summary = traffic.summary
    p99 = summary.estimate_p99_ms() if summary.timed_calls >= MIN_CALLS else None
    return (
        f"{format_percent(summary.failed / summary.calls)} errors, {format_p99(p99) if p99 else 'latency not observed'}"
    )
