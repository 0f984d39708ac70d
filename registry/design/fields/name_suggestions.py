"""Fields that refer to names in the catalog."""

from ..record.base import Part
from ..record.contracts import BaseUrl, Contract
from ..record.events import Event
from ..record.monitoring import Sampling
from ..record.ordering import Ordering
from ..record.parties import Party
from ..record.policy import EnvironmentPolicy, OperationPolicy
from ..record.saga import Saga, SagaStep
from ..record.testing import TestEnvironment
from ..record.topics import Topic
from ..record.topology import Topology

CHOICES: dict[tuple[type[Part], str], str] = {
    (Party, "system"): "systems",
    (Party, "team"): "teams",
    (Contract, "consumer"): "systems",
    (Contract, "provider"): "systems",
    (Contract, "through"): "systems",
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
