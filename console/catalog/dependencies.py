"""Who uses whom in a version of an integration, and through what.

An agreement is one version of an integration, reduced to the names that the map needs.
"""

from collections.abc import Iterator
from dataclasses import dataclass
from typing import Literal

from registry.design.flow_sentences import EVENTS, SAGA
from registry.design.flows import Flow, trace_flow, trace_message, trace_parties
from registry.design.record import labels
from registry.exporting.maps import Agreement


@dataclass(frozen=True, slots=True, eq=False)
class Dependency:
    """A side that the record doesn't state is empty. The provider is whatever the consumer needs, also middleware."""

    agreement: Agreement
    flow: Flow
    consumer: str
    provider: str
    kind: Literal["contract", "topic", "event", "saga", "party"]
    name: str = ""
    protocol: str = ""
    event_type: str = ""
    expected_per_minute: int = 0
    is_stated: bool = True
    """False if the record only implies it, as for a possible reader of a topic."""

    @property
    def is_message(self) -> bool:
        return self.flow.kind != "call"

    @property
    def measured_contracts(self) -> list[str]:
        """The contracts whose traffic shows whether this dependency works. For messages, only AMQP contracts count."""
        if self.kind == "contract":
            return [self.name]
        names = []
        for contract in self.agreement.contracts:
            if (contract.consumer, contract.provider, contract.protocol) == (self.consumer, self.provider, "amqp"):
                names.append(contract.name)
        return names


def list_dependencies(agreement: Agreement) -> list[Dependency]:
    """Return the dependencies of the version's contracts, topics, saga and events.

    An early draft may have no contracts yet. Its dependencies then follow from the roles of its parties.
    """
    dependencies = list(_iter_described(agreement))
    described = set()
    for dependency in dependencies:
        if dependency.consumer and dependency.provider:
            described |= {dependency.consumer, dependency.provider}
    sideless = agreement.sideless_flow
    if sideless and not {sideless.source, sideless.target} <= described:
        dependencies.append(Dependency(agreement, sideless, "", "", "party"))
    consumers = [party.system for party in agreement.parties if party.role == "consumer"]
    providers = [party.system for party in agreement.parties if party.role == "provider"]
    for consumer in consumers or [""]:
        for provider in providers or [""]:
            if {consumer, provider} - described - {""}:
                flow = trace_parties(agreement.type, consumer, provider)
                dependencies.append(Dependency(agreement, flow, consumer, provider, "party"))
    return dependencies


def _iter_described(agreement: Agreement) -> Iterator[Dependency]:
    for contract in agreement.contracts:
        for dependent, needed in contract.flow.list_needs():
            yield Dependency(
                agreement,
                contract.flow,
                dependent,
                needed,
                "contract",
                contract.name,
                protocol=labels.name_protocol(contract.protocol, contract.protocol_name),
                expected_per_minute=0 if contract.protocol == "file" else contract.expected_per_minute,
            )
    for topic in agreement.topics:
        for reader in topic.readers or [""]:
            flow = trace_message(topic.producer, reader)
            yield Dependency(
                agreement, flow, reader, topic.producer, "topic", topic.name, EVENTS, is_stated=topic.are_readers_stated
            )
    for need in agreement.list_saga_needs():
        flow = trace_flow("", need.system, need.needed)
        yield Dependency(
            agreement, flow, need.system, need.needed, "saga", need.subject, SAGA, is_stated=need.is_saga_call
        )
    for event in agreement.events:
        name = event.name or event.type
        for reader in event.consumers or [""]:
            flow = trace_message(event.publisher, reader)
            yield Dependency(agreement, flow, reader, event.publisher, "event", name, EVENTS, event_type=event.type)
