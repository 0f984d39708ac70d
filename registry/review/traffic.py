"""The last week's calls of a record, from SDKs and telemetry. Only pages show them (ADR 56).

`parts` are counts of calls, each for one contract and environment. `distance` orders them by closeness to production.
"""

from collections import defaultdict
from collections.abc import Callable, Hashable, Iterable
from dataclasses import dataclass, field, replace
from functools import cached_property

from registry.access import scoping
from registry.design.record import DesignRecord
from registry.design.record.contracts import Contract
from registry.models import Environment, Integration, Review, ReviewedCalls
from registry.models.monitoring import days, measured_calls
from registry.telemetry.counted_calls import CountedCalls, add_up
from registry.telemetry.estimates import Estimate, estimate_counted_load, list_estimates
from registry.telemetry.summary import Summary
from registry.telemetry.wording import format_period


@dataclass
class Traffic:
    parts: list[CountedCalls]
    measurements: measured_calls.ByContract = field(default_factory=dict)
    """For each contract that telemetry sees, that of the environment closest to production."""

    def list_environments(self, *contract_names: str | None) -> list[CountedCalls]:
        """Return a contract's calls by environment and source, the closest to production first. It may be renamed."""
        own_parts = [part for part in self.parts if part.contract in contract_names]
        sums = _add_groups(own_parts, lambda part: (part.environment, part.is_telemetry))
        with_calls = [counted for counted in sums if counted.calls or counted.cancelled]
        return sorted(with_calls, key=lambda counted: (tuple(counted.distance), counted.is_telemetry))

    def list_estimates(self, contract: Contract) -> list[Estimate]:
        """Telemetry comes first, because it sees all instances."""
        if measurement := self.measurements.get(contract.name or ""):
            summary = Summary.from_json(measurement.summary)
            span = f"In {format_period(summary.active_seconds)} of traffic"
            return [replace(own, span=span) for own in list_estimates(contract, measurement.environment.slug, summary)]
        counted_by_sdks = [counted for counted in self.list_environments(contract.name) if not counted.is_telemetry]
        return [estimate_counted_load(contract, counted) for counted in counted_by_sdks[:1]]

    def without_restricted(self) -> Traffic:
        """Leave out the calls that not every reader of the record may see, for text that is stored for all of them."""
        return Traffic([part for part in self.parts if not part.system])

    @cached_property
    def environment_names(self) -> dict[str, str]:
        return dict(Environment.objects.values_list("slug", "name"))


def load_traffic(integration: Integration, record: DesignRecord) -> Traffic:
    contracts = [contract for contract in record.contracts if contract.name and contract.traits.is_call]
    traffic = Traffic([])
    if not contracts:
        return traffic
    only_name = str(contracts[0].name) if len(contracts) == 1 else ""
    for day in days.load(integration, [party.system for party in record.parties if party.system]):
        traffic.parts.append(day if day.contract else replace(day, contract=only_name))
    measured_parts, traffic.measurements = measured_calls.load(integration, contracts)
    traffic.parts += measured_parts
    return traffic


def keep_with_review(review: Review) -> None:
    """Store the calls that an approved review goes on showing. Each reader later sees only their own part."""
    with scoping.lift_limits():
        parts = load_traffic(review.integration, review.record).parts
    by_system = defaultdict(list)
    for counted in _add_groups(parts, lambda part: (part.system, part.contract, part.environment, part.is_telemetry)):
        by_system[counted.system].append(counted.to_json())
    ReviewedCalls.objects.bulk_create(
        ReviewedCalls(review=review, system_slug=slug, counts=counts) for slug, counts in by_system.items()
    )


def load_kept_traffic(review: Review) -> Traffic:
    parts: list[CountedCalls] = []
    for counts in ReviewedCalls.objects.filter(review=review).values_list("counts", flat=True):
        parts += map(CountedCalls.from_json, counts)
    return Traffic(parts)


def _add_groups(parts: Iterable[CountedCalls], identify: Callable[[CountedCalls], Hashable]) -> list[CountedCalls]:
    groups = defaultdict(list)
    for part in parts:
        groups[identify(part)].append(part)
    return list(map(add_up, groups.values()))
