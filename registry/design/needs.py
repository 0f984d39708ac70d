"""Which systems a record involves, and which needs which. The index stores this for all pages of the catalog."""

from collections.abc import Iterator
from typing import NamedTuple

from .flows import trace_contract
from .record import DesignRecord
from .record.system_names import SystemNames, spell
from .record.topic_users import TopicTracer

POSSIBLE_READER = "possible_reader"


class Involvement(NamedTuple):
    """One way in which a record involves a system, perhaps with another system that it needs."""

    section: str
    role: str
    system: str
    """A slug, or the text of a name that matches no system."""
    needed: str = ""
    """The system without which this one is hit."""
    subject: str = ""
    """The name of the topic, of the saga's step, or of a consumer group that matches no system."""
    spellings: tuple[str, ...] = ()
    """Only for a name that matches no system: what a new one would have to be called."""

    @property
    def is_saga_call(self) -> bool:
        """Only the orchestrator makes a saga's calls. The consumers merely depend on them."""
        return self.role == "orchestrator"


def list_involvements(record: DesignRecord, names: SystemNames) -> list[Involvement]:
    involvements = [*_iter_named(names), *_iter_calls(record), *_iter_topics(record, names), *_iter_saga(record, names)]
    return list(dict.fromkeys(involvements))


def _iter_named(names: SystemNames) -> Iterator[Involvement]:
    """Every field that names a system counts, also one that no function below knows."""
    for reference in names.references:
        role = reference.meaning.names_system
        if role is None or role == "pact":
            continue
        if slug := names.identify(reference):
            yield Involvement(reference.section, role, slug)
        elif role == "group":
            yield Involvement("groups", role, "", subject=reference.text, spellings=spell(reference))
        else:
            yield Involvement(reference.section, role, reference.text, spellings=spell(reference))


def _iter_calls(record: DesignRecord) -> Iterator[Involvement]:
    for contract in record.contracts:
        for dependent, needed in trace_contract(contract).list_needs():
            role = "consumer" if dependent == contract.consumer else "provider"
            yield Involvement("contracts", role, dependent, needed)
    for event in record.events:
        for reader in event.consumed_by:
            yield Involvement("events", "reader", reader, event.published_by or "")


def _iter_topics(record: DesignRecord, names: SystemNames) -> Iterator[Involvement]:
    tracer = TopicTracer(record, names)
    for topic in tracer.topics:
        users = tracer.trace(topic)
        role = "reader" if users.are_readers_stated else POSSIBLE_READER
        for reader in users.readers or [""]:
            yield Involvement("topics", role, reader, users.writer, topic.name or "")


def _iter_saga(record: DesignRecord, names: SystemNames) -> Iterator[Involvement]:
    """The consumers need the orchestrator, which needs each step's service. Without one, they need the services."""
    role = "consumer"
    dependents = [party.system for party in record.parties if party.system and party.role == role]
    if orchestrator := names.to_slug_or_text(record.saga.orchestrator):
        if orchestrator not in dependents:
            yield from (Involvement("saga", role, consumer, orchestrator) for consumer in dependents)
        role, dependents = "orchestrator", [orchestrator]
    for step in record.saga.steps:
        service = names.to_slug_or_text(step.service)
        for dependent in dependents:
            if service not in ("", dependent):
                yield Involvement("saga", role, dependent, service, step.name or "")
