"""What the review of a first version begins with: who talks to whom, and the worst case of a call."""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from registry.design.flow_sentences import EVENTS, Route, describe_flow, describe_flows
from registry.design.flows import trace_contract, trace_message
from registry.design.record import labels
from registry.design.record.contracts import Contract
from registry.design.record.system_names import SystemNames
from registry.design.record.topic_users import TopicTracer
from registry.design.streams import has_only_streams
from registry.document.document_view import DocumentView
from registry.document.pictures.policy_picture import describe_worst_case

MAX_CONNECTIONS = 8


@dataclass(frozen=True, slots=True)
class Connection:
    sentence: str
    worst_cases: tuple[str, ...] = ()


def list_connections(view: DocumentView) -> list[Connection]:
    """Return a connection for each contract, topic and webhook whose two sides are stated."""
    names = view.names.get_by_slug("systems")
    connections = [*_iter_contracts(view, names), *_iter_messages(view, names)]
    if len(connections) > MAX_CONNECTIONS:
        return [*connections[:MAX_CONNECTIONS], Connection(f"And {len(connections) - MAX_CONNECTIONS} more, below.")]
    return connections


def _iter_contracts(view: DocumentView, names: dict[str, str]) -> Iterator[Connection]:
    for contract in view.record.contracts:
        flow = trace_contract(contract)
        if not (flow.source and flow.target and contract.protocol):
            continue
        route = Route(flow.rename(names), labels.name_protocol(contract.protocol, contract.protocol_name))
        worst_cases = _list_worst_cases(contract, view.names.get_by_slug("environments"))
        prefix = f"{contract.name}: " if len(view.record.contracts) > 1 else ""
        yield Connection(f"{prefix}{describe_flow(route)}.", worst_cases)


def _iter_messages(view: DocumentView, names: dict[str, str]) -> Iterator[Connection]:
    tracer = TopicTracer(view.record, SystemNames(view.record, names))
    for topic in tracer.topics:
        users = tracer.trace(topic)
        if users.writer and users.readers and users.are_readers_stated:
            yield from _describe_messages(users.writer, users.readers, names, topic.name or EVENTS)
        elif users.writer:
            yield from _describe_messages(users.writer, [topic.name or ""], names, EVENTS)
    for event in view.record.events:
        if event.webhook and event.published_by:
            yield from _describe_messages(event.published_by, event.consumed_by, names, f"{event.name} by webhook")


def _describe_messages(writer: str, readers: Iterable[str], names: dict[str, str], channel: str) -> list[Connection]:
    routes = [Route(trace_message(writer, reader).rename(names), channel) for reader in readers]
    return [Connection(f"{sentence}.") for sentence in describe_flows(routes)]


def _list_worst_cases(contract: Contract, environment_names: dict[str, str]) -> tuple[str, ...]:
    if not contract.traits.is_call or has_only_streams(contract):
        return ()
    common = describe_worst_case(contract)
    # Without signed retries, a service may keep its own, so no number of attempts is known.
    sentences = ["No retries are stated." if contract.policy.retry.max_retries is None else f"Worst case: {common}."]
    for environment in filter(None, (own.environment for own in contract.policy.environments)):
        own_contract = contract.model_copy(update={"policy": contract.policy.for_environment(environment)})
        if (own_case := describe_worst_case(own_contract)) != common:
            sentences.append(f"In {environment_names.get(environment, environment)}: {own_case}.")
    return tuple(sentences)
