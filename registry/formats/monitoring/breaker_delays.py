"""How long the circuit breakers of a design record must be open before their alert starts."""

from dataclasses import dataclass

from registry.design.record import DesignRecord
from registry.design.record.policy import Policy


@dataclass(frozen=True, slots=True)
class BreakerDelay:
    """The delay of the breakers that the PromQL matchers select. Without matchers, that of all breakers."""

    seconds: int
    labels: tuple[tuple[str, str], ...] = ()
    """The labels that all these breakers have, with their values."""
    exclusion: str = ""
    """A matcher that leaves out the breakers with a delay of their own."""

    @property
    def matchers(self) -> list[str]:
        matchers = [f'{name}="{value}"' for name, value in self.labels]
        return [*matchers, self.exclusion] if self.exclusion else matchers


def list_delays(record: DesignRecord, *, at_least: int = 0) -> list[BreakerDelay]:
    """Return delays from `alert_after_seconds`, so that every breaker has exactly one."""
    policies = {contract.name: contract.policy for contract in record.contracts if contract.name}
    delays = [delay for name, policy in policies.items() for delay in _list_contract_delays(name, policy, at_least)]
    durations = {delay.seconds for delay in delays}
    if len(durations) <= 1:
        return [BreakerDelay(max(durations, default=at_least))]
    # An environment may still serve an older version, with contracts that this one doesn't have.
    return [*delays, BreakerDelay(at_least, exclusion=_exclude("contract", list(policies)))]


def _list_contract_delays(contract: str, policy: Policy, at_least: int) -> list[BreakerDelay]:
    default_seconds = max(policy.circuit_breaker.alert_after_seconds or 0, at_least)
    exceptions: dict[str, int] = {}
    for override in policy.environments:
        seconds = max(override.circuit_breaker.alert_after_seconds or default_seconds, at_least)
        if override.environment and seconds != default_seconds:
            exceptions.setdefault(override.environment, seconds)
    delays = [BreakerDelay(default_seconds, (("contract", contract),), _exclude("environment", list(exceptions)))]
    for environment, seconds in exceptions.items():
        delays.append(BreakerDelay(seconds, (("contract", contract), ("environment", environment))))
    return delays


def _exclude(label: str, slugs: list[str]) -> str:
    if not slugs:
        return ""
    pattern = "|".join(slug.replace(".", "[.]") for slug in slugs)
    return f'{label}!~"{pattern}"'
