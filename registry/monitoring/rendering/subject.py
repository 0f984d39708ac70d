"""The integration that files are written for."""

from collections.abc import Iterable
from dataclasses import dataclass, replace

from registry.design.alerts.routes import Plan, plan_alerts
from registry.design.record import DesignRecord
from registry.telemetry.instrumentation import Selector, Source

OWN_ENVIRONMENT = "registry_environment"
"""The registry's metrics repeat their label `environment` under this name, because a scrape job can replace that."""


@dataclass(frozen=True, slots=True)
class MonitoredEnvironment:
    slug: str
    is_production: bool


@dataclass(frozen=True, slots=True)
class ObservedCalls:
    """Where telemetry has the calls of a contract. `contract` is empty if several share them."""

    environment: str
    contract: str
    source: Source
    selectors: tuple[Selector, ...]


@dataclass(frozen=True, slots=True)
class ServedVersion:
    environment: str
    version: str
    record: DesignRecord
    is_rolled_out: bool = False
    """Whether its rollout is under way, so that other instances still have the environment's previous version."""


@dataclass(frozen=True, slots=True)
class Subject:
    """An integration with its newest approved version. `variants.py` makes copies with the served versions."""

    slug: str
    name: str
    version: str
    record: DesignRecord
    environments: tuple[MonitoredEnvironment, ...]
    url: str
    """The registry's public URL, without a slash at the end."""
    uses_shared_slack: bool = False
    """Whether all Slack routes use one webhook, instead of that of their channel."""
    observed: tuple[ObservedCalls, ...] = ()
    served: tuple[ServedVersion, ...] = ()
    environment_matchers: tuple[str, ...] = ()
    """Limit all selectors to the environments that have this version."""
    requested_environment: str = ""
    """The environment that a file of service levels is for. Empty for production."""

    @property
    def production(self) -> str:
        return next((environment.slug for environment in self.environments if environment.is_production), "")

    def as_served_in(self, environment: str) -> Subject:
        """Return it with the version that an environment serves. If that serves none, it has the approved one."""
        for served in self.served:
            if served.environment == environment and not served.is_rolled_out:
                return replace(self, version=served.version, record=served.record)
        return self

    def limit_to(self, environment: str) -> Subject:
        return replace(self, environment_matchers=(f'environment="{environment}"',))

    @property
    def team(self) -> str:
        """The team that is alerted: that of the first consumer, or else of the first party."""
        parties = sorted(self.record.parties, key=lambda party: party.role != "consumer")
        return next((party.team for party in parties if party.team), "")

    @property
    def providers(self) -> list[str]:
        return sorted({contract.provider for contract in self.record.contracts if contract.provider})

    @property
    def selector(self) -> str:
        """The PromQL selector of the metrics that the rules record. A slug needs no escaping."""
        return self.select()

    @property
    def registry_selector(self) -> str:
        """The selector of the metrics that the registry exports. See also `restore_environment`."""
        return self.select_from_registry()

    @property
    def service_selector(self) -> str:
        """The selector of metrics that services export. Those without the label belong to whoever lists them."""
        return "{" + ", ".join([match_service_metrics(self.slug), *self.environment_matchers]) + "}"

    def select(self, *matchers: str) -> str:
        """Return the selector of recorded metrics with further matchers."""
        return "{" + ", ".join([f'integration="{self.slug}"', *self.environment_matchers, *matchers]) + "}"

    def select_from_registry(self, *matchers: str) -> str:
        environments = [matcher.replace("environment", OWN_ENVIRONMENT, 1) for matcher in self.environment_matchers]
        return "{" + ", ".join([f'integration="{self.slug}"', *environments, *matchers]) + "}"

    def get_page_url(self, path: str = "") -> str:
        return f"{self.url}/integrations/{self.slug}/{path}"


def restore_environment(expression: str) -> str:
    """Give the registry's series their own environment, before they are added up or joined by it.

    Samples from before release 0.12.0 keep the label that they have, so they still count for the error budget.
    """
    return f'label_replace({expression}, "environment", "$1", "{OWN_ENVIRONMENT}", "(.+)")'


def match_service_metrics(slug: str) -> str:
    """Return a PromQL matcher for the time series of this integration and those that name none."""
    return f'integration=~"{slug.replace(".", "[.]")}|"'


def match_none_of(label: str, slugs: Iterable[str]) -> str:
    pattern = "|".join(slug.replace(".", "[.]") for slug in slugs)
    return f'{label}!~"{pattern}"'


def build_plan(subject: Subject) -> Plan:
    return plan_alerts(subject.record, subject.slug)
