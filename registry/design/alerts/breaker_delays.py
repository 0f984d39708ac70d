"""How long each circuit breaker may be open before its alert starts."""

from dataclasses import dataclass

from ..record import DesignRecord
from ..record.policy import Policy


@dataclass(frozen=True, slots=True)
class BreakerDelay:
    """The delay of the breakers with these labels. Without labels, that of all breakers."""

    seconds: int
    labels: tuple[tuple[str, str], ...] = ()
    """The labels that all these breakers have, with their values."""
    excluded: tuple[tuple[str, str], ...] = ()
    """The labels of the breakers with a delay of their own."""


def list_breaker_delays(record: DesignRecord, *, at_least: int = 0) -> list[BreakerDelay]:
    """Return delays from `alert_after_seconds`, so that every breaker has exactly one."""
    policies = {contract.name: contract.policy for contract in record.contracts if contract.name}
    delays = [delay for name, policy in policies.items() for delay in _list_contract_delays(name, policy, at_least)]
    durations = {delay.seconds for delay in delays}
    if len(durations) <= 1:
        return [BreakerDelay(max(durations, default=at_least))]
    # An instance may still run an older version, with contracts that this one doesn't have.
    return [*delays, BreakerDelay(at_least, excluded=tuple(("contract", name) for name in policies))]


def _list_contract_delays(contract: str, policy: Policy, at_least: int) -> list[BreakerDelay]:
    default_seconds = max(policy.circuit_breaker.alert_after_seconds or 0, at_least)
    exceptions: dict[str, int] = {}
    for override in policy.environments:
        seconds = max(override.circuit_breaker.alert_after_seconds or default_seconds, at_least)
        if override.environment and seconds != default_seconds:
            exceptions.setdefault(override.environment, seconds)
    excluded = tuple(("environment", slug) for slug in exceptions)
    delays = [BreakerDelay(default_seconds, (("contract", contract),), excluded)]
    for environment, seconds in exceptions.items():
        delays.append(BreakerDelay(seconds, (("contract", contract), ("environment", environment))))
    return delays
