"""Fields that refer to names in the catalog, and common ways to type these names."""

from registry.design.record.base import Part, is_slug
from registry.design.record.contracts import BaseUrl, Contract
from registry.design.record.events import Event
from registry.design.record.monitoring import Sampling
from registry.design.record.ordering import Ordering
from registry.design.record.parties import Party
from registry.design.record.policy import EnvironmentPolicy, OperationPolicy
from registry.design.record.saga import Saga, SagaStep
from registry.design.record.testing import TestEnvironment
from registry.design.record.topics import Topic
from registry.design.record.topology import Topology

from . import lists

CHOICES: dict[tuple[type[Part], str], str] = {
    (Party, "system"): "systems",
    (Party, "team"): "teams",
    (Contract, "consumer"): "systems",
    (Contract, "provider"): "systems",
    (Event, "published_by"): "systems",
    (Event, "consumed_by"): "systems",
    (Saga, "orchestrator"): "systems",
    (SagaStep, "service"): "systems",
    (OperationPolicy, "operation"): "operations",
    (Topic, "dead_letter"): "topics",
    (Event, "topic"): "topics",
    (Topic, "producer"): "systems",
    (Topic, "broker"): "brokers",
    (Ordering, "topic"): "topics",
    (Topology, "queue"): "topics",
    (BaseUrl, "environment"): "environments",
    (EnvironmentPolicy, "environment"): "environments",
    (Sampling, "environment"): "environments",
    (TestEnvironment, "name"): "environments",
}
"""The suggestions for a field. Other names can be typed, too."""


def split_names(text: str) -> list[str]:
    """Split a list of names. A space separates slugs such as `web-shop ledger`, but not `Web shop`."""
    typed_names = []
    for entry in lists.split_values(text):
        are_slugs = "-" in entry and all(is_slug(word) for word in entry.split())
        typed_names += entry.split() if are_slugs else [entry]
    return typed_names
