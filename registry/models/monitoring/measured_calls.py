"""The last week's calls of a record's contracts, as telemetry saw them."""

from collections.abc import Sequence

from registry.design.record.contracts import Contract
from registry.telemetry.counted_calls import CountedCalls
from registry.telemetry.summary import Summary

from ..authoring.integrations import Integration
from .observations import Measurement

ByContract = dict[str, Measurement]


def load(integration: Integration, contracts: Sequence[Contract]) -> tuple[list[CountedCalls], ByContract]:
    """Return the calls in all environments, and each contract's measurement that is closest to production."""
    parts = []
    closest: ByContract = {}
    measurements = Measurement.objects.filter(
        consumer__in={contract.consumer for contract in contracts},
        provider__in={contract.provider for contract in contracts},
        summary__calls__gt=0,
    )
    for measurement in sorted(measurements.select_related("environment"), key=lambda row: row.environment.distance):
        for contract in contracts:
            if (contract.consumer, contract.provider) == (measurement.consumer, measurement.provider):
                closest.setdefault(str(contract.name), measurement)
                parts.append(_read_measurement(measurement, integration, str(contract.name)))
    return parts, closest


def _read_measurement(measurement: Measurement, integration: Integration, contract: str) -> CountedCalls:
    summary, environment = Summary.from_json(measurement.summary), measurement.environment
    return CountedCalls(
        contract=contract,
        environment=environment.slug,
        environment_name=environment.name,
        distance=environment.distance,
        # Calls that aren't known to be this integration's name their system, which limits who may see them.
        system="" if measurement.integration_id == integration.pk else measurement.consumer,
        is_telemetry=True,
        period_s=summary.active_seconds,
        last_s=summary.active_seconds,
        calls=round(summary.calls),
        failures=round(summary.failed),
        mixed={limits: calls for limits, calls in summary.buckets.items() if calls},
    )
