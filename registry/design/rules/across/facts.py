"""What records tell each other: the calls, topics and events of one, as rules across integrations compare them."""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field, replace
from typing import Any

from ...definitions.schemas import hash_schema
from ...record import DesignRecord, pointers
from ...record.base import to_seconds
from ...record.derived_values import list_effective_topics
from ...record.findings import RelatedPlace
from ...record.policy import Policy
from ...record.protocols import get_traits

FIELDS = {
    "attempts": "retry.max_retries",
    "total_ms": "timeouts.total_ms",
    "requests_per_minute": "rate_limit.requests_per_minute",
}
"""Where a policy states a number."""
MAX_MS = 10**10
"""The upper limit for the duration of a call: 115 days."""
EVERYWHERE = ""
"""The environment name for values that apply unless an environment overrides them."""


@dataclass(frozen=True, slots=True)
class Owner:
    """The version of an integration that states a fact."""

    slug: str
    version: str = ""
    state: str = ""
    criticality: str = ""


@dataclass(frozen=True, slots=True)
class Numbers:
    """What a contract's policy comes to in one environment."""

    attempts: int | None = None
    longest_ms: int | None = None
    """The time of all attempts and delays together, without the total timeout."""
    total_ms: int | None = None
    requests_per_minute: int | None = None
    provider_requests_per_minute: int | None = None
    provider_limit_is_shared: bool | None = None

    @property
    def ends_ms(self) -> int | None:
        """The longest a call takes; None while nothing bounds it."""
        limits = [limit for limit in (self.longest_ms, self.total_ms) if limit is not None]
        return min(limits, default=None)

    @property
    def waits_ms(self) -> int | None:
        """How long the caller is ready to wait in all."""
        return self.longest_ms if self.total_ms is None else self.total_ms


@dataclass(frozen=True, slots=True, eq=False)
class Call:
    """A contract: one system uses another."""

    owner: Owner
    path: str
    consumer: str
    provider: str
    protocol: str = "rest"
    numbers: Numbers = Numbers()
    environments: Mapping[str, Mapping[str, Any]] = field(default_factory=dict)
    """The numbers that differ, by environment."""

    @property
    def is_call(self) -> bool:
        """Whether one side waits for the other's answer."""
        return (
            get_traits(self.protocol).is_call
            and bool(self.consumer and self.provider)
            and self.consumer != self.provider
        )

    def get_numbers(self, environment: str) -> Numbers:
        overrides = self.environments.get(environment)
        return replace(self.numbers, **overrides) if overrides else self.numbers

    def locate_field(self, name: str, environment: str = EVERYWHERE) -> str:
        """The pointer of the field that states a number in an environment."""
        if not self.path.endswith("]"):
            return self.path
        differs = name in self.environments.get(environment, {})
        environment_step = f".environments{pointers.format_key_step(environment)}" if differs else ""
        return f"{self.path}.policy{environment_step}.{FIELDS[name]}"


@dataclass(frozen=True, slots=True, eq=False)
class Topic:
    owner: Owner
    path: str
    name: str
    broker: str = ""
    kind: str = ""
    partitions: int | None = None
    key: str = ""
    retention_seconds: int | None = None


@dataclass(frozen=True, slots=True, eq=False)
class Event:
    owner: Owner
    path: str
    type: str
    schema_hash: str = ""


Fact = Call | Topic | Event


@dataclass(frozen=True, slots=True)
class Facts:
    """What one record tells."""

    owner: Owner
    calls: tuple[Call, ...] = ()
    topics: tuple[Topic, ...] = ()
    events: tuple[Event, ...] = ()

    @property
    def sync_calls(self) -> list[Call]:
        return [call for call in self.calls if call.is_call]


def collect_facts(record: DesignRecord, owner: Owner) -> Facts:
    """What a record tells, in its own order."""
    owner = replace(owner, criticality=record.overview.criticality or "")
    return Facts(
        owner, tuple(_iter_calls(record, owner)), tuple(_iter_topics(record, owner)), tuple(_iter_events(record, owner))
    )


def to_related_place(fact: Fact) -> RelatedPlace:
    """A fact as a finding of another integration refers to it."""
    return RelatedPlace(fact.owner.slug, fact.owner.version, fact.owner.state, fact.path)


def compute_numbers(policy: Policy) -> Numbers:
    """What a policy comes to, wherever no environment says otherwise."""
    longest = policy.retry.compute_longest_ms()
    return Numbers(
        policy.retry.attempts,
        # Listed delays may be any number while a rule calls them wrong.
        None if longest is None else min(max(longest, 0), MAX_MS),
        policy.timeouts.total_ms,
        policy.rate_limit.requests_per_minute,
        policy.rate_limit.provider_requests_per_minute,
        policy.rate_limit.provider_limit_is_shared,
    )


def compute_overrides(policy: Policy) -> dict[str, dict[str, Any]]:
    """The numbers that differ, by environment; those without any are left out."""
    common = compute_numbers(policy)
    names = dict.fromkeys(overrides.environment for overrides in policy.environments if overrides.environment)
    by_environment = {name: _diff_numbers(common, compute_numbers(policy.for_environment(name))) for name in names}
    return {name: differing for name, differing in by_environment.items() if differing}


def _diff_numbers(common: Numbers, specific: Numbers) -> dict[str, Any]:
    names = Numbers.__dataclass_fields__
    return {name: value for name in names if (value := getattr(specific, name)) != getattr(common, name)}


def _iter_calls(record: DesignRecord, owner: Owner) -> Iterator[Call]:
    for step, contract in zip(pointers.list_item_steps(record.contracts), record.contracts, strict=True):
        yield Call(
            replace(owner, criticality=contract.criticality or owner.criticality),
            f"contracts{step}",
            contract.consumer or "",
            contract.provider or "",
            contract.protocol or "",
            compute_numbers(contract.policy),
            compute_overrides(contract.policy),
        )


def _iter_topics(record: DesignRecord, owner: Owner) -> Iterator[Topic]:
    for step, topic in zip(pointers.list_item_steps(record.topics), list_effective_topics(record), strict=True):
        retention_seconds = None if topic.retention is None else to_seconds(topic.retention)
        yield Topic(
            owner,
            f"topics{step}",
            topic.name or "",
            topic.broker or "",
            topic.kind or "",
            topic.partitions,
            topic.key or "",
            retention_seconds,
        )


def _iter_events(record: DesignRecord, owner: Owner) -> Iterator[Event]:
    for step, event in zip(pointers.list_item_steps(record.events), record.events, strict=True):
        hashed = hash_schema(event.data_schema) if event.data_schema else ""
        yield Event(owner, f"events{step}", event.type or "", hashed)
