"""What the review of a first version begins with: who talks to whom, and the worst case of a call."""

from collections.abc import Iterator
from dataclasses import dataclass

from registry.design.flows import trace_contract
from registry.design.quantities.plurals import join_words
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
        source, target, through = (names.get(slug, slug) for slug in (flow.source, flow.target, flow.through))
        protocol = labels.name_protocol(contract.protocol, contract.protocol_name)
        if flow.kind == "undirected":
            sentence = f"{source} and {target} exchange files"
        elif contract.protocol == "file":
            sentence = f"{source} sends files to {target}"
        elif flow.kind == "message":
            sentence = f"{source} sends messages to {target} over {protocol}"
        else:
            sentence = f"{source} {'calls' if contract.traits.is_call else 'connects to'} {target} over {protocol}"
        if through:
            sentence += f", through {through}"
        if len(view.record.contracts) > 1:
            sentence += f" ({contract.name})"
        yield Connection(f"{sentence}.", _list_worst_cases(contract, view.names.get_by_slug("environments")))


def _iter_messages(view: DocumentView, names: dict[str, str]) -> Iterator[Connection]:
    tracer = TopicTracer(view.record, SystemNames(view.record, names))
    for topic in tracer.topics:
        users = tracer.trace(topic)
        if users.writer:
            readers = join_words(names.get(slug, slug) for slug in users.readers) if users.are_readers_stated else ""
            sentence = f"{names.get(users.writer, users.writer)} writes to {topic.name}"
            yield Connection(f"{sentence}, for {readers}." if readers else f"{sentence}.")
    for event in view.record.events:
        if event.webhook and event.published_by and event.consumed_by:
            readers = join_words(names.get(slug, slug) for slug in event.consumed_by)
            publisher = names.get(event.published_by, event.published_by)
            yield Connection(f"{publisher} sends {event.name} to {readers} by webhook.")


def _list_worst_cases(contract: Contract, environment_names: dict[str, str]) -> tuple[str, ...]:
    if not contract.traits.is_call or has_only_streams(contract):
        return ()
    common = describe_worst_case(contract)
    sentences = [f"Worst case: {common}."]
    for environment in filter(None, (own.environment for own in contract.policy.environments)):
        own_contract = contract.model_copy(update={"policy": contract.policy.for_environment(environment)})
        if (own_case := describe_worst_case(own_contract)) != common:
            sentences.append(f"In {environment_names.get(environment, environment)}: {own_case}.")
    return tuple(sentences)
