"""Compares the calls in one environment with the contracts."""

import re
from collections.abc import Iterator
from datetime import datetime, timedelta
from functools import partial
from typing import Any

from registry.design.record.protocols import get_traits
from registry.models import InstanceReport, Measurement, TelemetryServer
from registry.models.monitoring.observations import DETOUR
from registry.monitoring.observations import left_out
from registry.monitoring.observations.designs import OTHER_THAN_HTTP, Design, Designs
from registry.monitoring.observations.entries import Entry, State
from registry.monitoring.observations.naming import Names
from registry.monitoring.observations.rows import upsert
from registry.monitoring.observations.silence import PROTOCOLS, Silence
from registry.monitoring.observations.traffic import SAME_TIME, Traffic, load_traffic
from registry.telemetry import differences
from registry.telemetry.instrumentation import describe_sources
from registry.telemetry.names import NO_NAME
from registry.telemetry.proposals import MIN_CALLS
from registry.telemetry.summary import Summary
from registry.telemetry.wording import describe_basis, format_p99, format_percent, format_period, format_rough

SETTLED_AFTER_S = 3_600
"""After this much time with calls, a pair's usual load is stored as `settled_per_minute`."""
STILL_IN_USE = timedelta(days=1)
_DATA_STORE = re.compile(
    r"(?:.*[-_.])?(?:redis|valkey|memcached|postgres(?:ql)?|mysql|mariadb|mongo(?:db)?|cassandra|mssql)(?:[-_.:].*)?"
)
NO_NAME_HINT = "Its provider has no name. For a service graph, set virtual_node_peer_attributes."


class CallComparison:
    def __init__(self, server: TelemetryServer, names: Names, designs: Designs, now: datetime) -> None:
        self.server = server
        self.environment = server.environment
        self.names = names
        self.designs = designs
        self.now = now
        self.traffic_by_pair = load_traffic(server, names, designs, now)
        self.silence = Silence(server, self.traffic_by_pair, now)
        self.silent_for = format_period(60 * server.silent_after_minutes)
        reports = InstanceReport.objects.filter(environment=self.environment).counting_calls(now)
        self.with_sdk = set(reports.values_list("integration", flat=True).distinct())

    def store_measurements(self) -> None:
        rows = [row for traffic in self.traffic_by_pair.values() if (row := self._build_measurement(traffic))]
        upsert(Measurement, rows, unique=("consumer", "provider", "environment_id"))
        current = {(row["consumer"], row["provider"]) for row in rows}
        stored = Measurement.objects.filter(environment=self.environment).values_list("pk", "consumer", "provider")
        Measurement.objects.filter(pk__in=[row[0] for row in stored if row[1:] not in current]).delete()

    def store_left_out(self) -> None:
        all_traffic = self.traffic_by_pair.values()
        left_out.replace_all(self.server, ((traffic, self._explain_unlisted(traffic)) for traffic in all_traffic))

    def _explain_unlisted(self, traffic: Traffic) -> str:
        if self._list_calls_in_force(traffic.consumer, traffic.provider):
            return ""
        if traffic.is_ignored(self.names):
            return "Someone chose to ignore these calls."
        return left_out.explain_unlisted(traffic)

    def _build_measurement(self, traffic: Traffic) -> dict[str, Any] | None:
        contracts = self._list_calls_in_force(traffic.consumer, traffic.provider)
        summary = traffic.summary
        if traffic.consumer == NO_NAME or not (summary.calls or contracts):
            return None
        integration_ids = {design.integration_id for design in contracts}
        is_settled = len(contracts) == 1 and summary.active_seconds >= SETTLED_AFTER_S and not traffic.is_sampled
        parts = traffic.parts
        return {
            "consumer": traffic.consumer,
            "provider": traffic.provider,
            "environment_id": self.environment.pk,
            "integration_id": contracts[0].integration_id if len(integration_ids) == 1 else None,
            "contract": contracts[0].name if len(contracts) == 1 else "",
            "source": traffic.sources[0],
            "parts": parts,
            "counted_parts": {name: parts[name] for name in traffic.exact_sources},
            "protocol": _find_protocol(traffic),
            "summary": summary.to_json(),
            "settled_per_minute": max(round(summary.usual_per_minute), 1) if is_settled else None,
            "called_at": traffic.called_at,
        }

    def _list_calls_in_force(self, consumer: str, provider: str) -> list[Design]:
        designs = self.designs.by_pair.get((consumer, provider), ())
        return [design for design in designs if design.is_in_force and get_traits(design.protocol).is_call]

    def list_entries(self) -> Iterator[Entry]:
        for traffic in self.traffic_by_pair.values():
            if traffic.summary.calls and not left_out.explain_unlisted(traffic):
                yield from self._check_for_design(traffic)
        for pair in self.designs.by_pair:
            contracts = self._list_calls_in_force(*pair)
            for design in contracts:
                yield from self._check_contract(*pair, design, contracts)

    def _check_for_design(self, traffic: Traffic) -> Iterator[Entry]:
        """Yield an entry if the calls have no design in force: they are undesigned, or their design is retired."""
        between = self.designs.by_pair.get((traffic.consumer, traffic.provider), ())
        other_protocols = {*OTHER_THAN_HTTP} - {_find_protocol(traffic)}
        designs = [design for design in between if design.protocol not in other_protocols]
        if any(design.is_in_force for design in designs):
            return
        draft_slug = next((design.slug for design in designs if design.state != "retired"), "")
        build_entry = self._prepare_entry(traffic.consumer, traffic.provider, traffic)
        retired = None if draft_slug else max(designs, key=lambda design: design.changed_at, default=None)
        if retired is None and not traffic.is_ignored(self.names):
            suggestions = {name: self.names.suggest_system(name) for name in traffic.unknown_names}
            observed = _describe_quality(traffic)
            yield build_entry(
                State.UNDESIGNED,
                "calls",
                title="Runs without a design",
                observed=observed,
                unknown_names=suggestions,
                draft_slug=draft_slug,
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
            columns["evidence"] = describe_basis(traffic.summary, describe_sources(traffic.sources))
            columns["calls_per_minute"] = traffic.summary.usual_per_minute
        return partial(Entry, environment_id=self.environment.pk, consumer=consumer, provider=provider, **columns)

    def _check_contract(self, consumer: str, provider: str, design: Design, contracts: list[Design]) -> Iterator[Entry]:
        """Yield the entries of a contract in force. `contracts` are all of those between the same two systems."""
        traffic = self.traffic_by_pair.get((consumer, provider))
        build_entry = self._prepare_entry(
            consumer, provider, traffic, integration_id=design.integration_id, subject=design.name
        )
        has_calls = traffic is not None and traffic.summary.calls > 0
        detour = self.silence.explain_detour(consumer, provider, design)
        if traffic and not has_calls and traffic.called_at and traffic.called_at > self.silence.cutoff:
            detour = "It is in use, but the mesh only counts its connections."
        doubt = detour or self.silence.explain_doubt(consumer, provider, design)
        if not doubt and design.integration_id in self.with_sdk:
            doubt = "An SDK reports calls of this integration, but the telemetry has none."
        if self.environment.is_production and not doubt:
            called_at = traffic.called_at if traffic else None
            last_call = f"The last calls were on {called_at:%d %B %Y}" if called_at else "No calls so far"
            yield build_entry(
                State.SILENT, "calls", title=f"No calls for {self.silent_for}", designed="in use", observed=last_call
            )
        elif traffic is None or not has_calls:
            if self.environment.is_production:
                yield build_entry(State.NOT_OBSERVED, DETOUR if detour else "calls", title="Calls", observed=doubt)
        elif summary := _find_own_calls(traffic, design, contracts):
            yield from self._compare(traffic, summary, design, build_entry)
        else:
            reason = "Several contracts have this consumer and provider, and the telemetry can't tell them apart."
            yield build_entry(State.NOT_OBSERVED, "calls", title="Calls", observed=reason)

    def _compare(
        self, traffic: Traffic, summary: Summary, design: Design, build_entry: partial[Entry]
    ) -> Iterator[Entry]:
        record = self.designs.get_served(design, self.environment.pk).parse()
        [contract] = record.contracts
        contradictions = list(differences.compare_policy(contract, self.environment.slug, summary))
        if self.environment.is_production:
            contradictions += differences.compare_promises(contract, record.sla, summary)
        if traffic.is_sampled:
            contradictions = [difference for difference in contradictions if difference.kind in ("timeout", "latency")]
            reason = "Its calls appear only in sampled traces, so load and errors aren't compared."
            yield build_entry(State.NOT_OBSERVED, "sampled", title="Load and errors", observed=reason)
        elif not summary.are_outcomes_known:
            reason = f"{format_percent(summary.unknown / summary.calls)} of the calls have no recognized status label."
            yield build_entry(State.NOT_OBSERVED, "errors", title="Errors", observed=reason)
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
            reason = f"The telemetry has had no data on these calls since {traffic.reported_at:%d %B, %H:%M} UTC."
            yield build_entry(State.NOT_OBSERVED, "calls", title="Calls", observed=reason)


def _find_own_calls(traffic: Traffic, design: Design, contracts: list[Design]) -> Summary | None:
    """Return the calls of one contract, if they can be told from those of the others between the same systems."""
    if len(contracts) == 1:
        return traffic.summary
    protocol = PROTOCOLS.get(design.protocol, design.protocol)
    is_unique = [PROTOCOLS.get(other.protocol, "http") for other in contracts].count(protocol) == 1
    return traffic.by_protocol.get(protocol) if is_unique else None


def _find_protocol(traffic: Traffic) -> str:
    """Return the protocol of most calls as a contract names it, or "" if it isn't known."""
    protocol = max(traffic.by_protocol, key=lambda name: traffic.by_protocol[name].calls)
    if protocol in ("http", "grpc"):
        return "grpc" if protocol == "grpc" else "rest"
    return "database" if _DATA_STORE.fullmatch(traffic.provider) else ""


def _describe_quality(traffic: Traffic) -> str:
    summary = traffic.summary
    p99 = summary.estimate_p99_ms() if summary.timed_calls >= MIN_CALLS else None
    facts = [f"{format_percent(summary.failed / summary.calls)} errors"]
    if not summary.are_outcomes_known:
        facts = ["Errors not known (no recognized status label)"]
    counts = {"refused": summary.refused, "without an answer": summary.cut_off + sum(summary.waits.values())}
    facts += [f"{format_percent(count / summary.calls)} {label}" for label, count in counts.items() if count]
    quality = ", ".join([*facts, format_p99(p99) if p99 else "latency not observed"])
    return f"{quality}. {NO_NAME_HINT}" if traffic.provider == NO_NAME else quality
