"""What flows from which system, through which, to which. The diagram, the map and the catalog all ask here."""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, replace
from itertools import pairwise
from typing import Literal

from .record import DesignRecord
from .record.contracts import Contract

FlowKind = Literal["call", "message", "undirected"]
"""A call gets an answer. A message or a file goes one way. A flow whose direction isn't stated is undirected."""


@dataclass(frozen=True, slots=True)
class Flow:
    """Systems are named by their slugs. One that isn't stated is empty."""

    kind: FlowKind
    consumer: str
    provider: str
    through: str = ""
    """The gateway or other middleware between the two."""
    is_from_provider: bool = False
    """Whether the data goes from the provider to the consumer, as an event does."""
    has_sides: bool = True
    """False if it isn't known which of the two is the consumer. Then neither is known to need the other."""

    @property
    def source(self) -> str:
        return self.provider if self.is_from_provider else self.consumer

    @property
    def target(self) -> str:
        return self.consumer if self.is_from_provider else self.provider

    @property
    def is_upload(self) -> bool:
        return self.kind == "message" and not self.is_from_provider

    def rename(self, names: Mapping[str, str]) -> Flow:
        consumer, provider, through = (names.get(slug, slug) for slug in (self.consumer, self.provider, self.through))
        return replace(self, consumer=consumer, provider=provider, through=through)

    def list_hops(self) -> list[tuple[str, str]]:
        stops = (self.source, self.through, self.target) if self.through else (self.source, self.target)
        return [(start, end) for start, end in pairwise(stops) if start and end and start != end]

    def list_needs(self) -> list[tuple[str, str]]:
        """Return each system that is hit if another one is down, with that other one.

        Whoever connects needs the other side, and so does whoever waits for an upload. Middleware needs neither side,
        so one provider's outage doesn't spread to everything behind the same gateway.
        """
        if not self.has_sides:
            return []
        needs = [(self.consumer, self.provider)]
        if self.is_upload:
            needs.append((self.provider, self.consumer))
        if self.through:
            needs += [(dependent, self.through) for dependent, _ in needs]
        return needs


def trace_flow(protocol: str, consumer: str, provider: str, written_by: str = "", through: str = "") -> Flow:
    """The arguments are a contract's values, from its record or from the index."""
    if through in (consumer, provider):
        through = ""
    if protocol == "amqp" or (protocol == "file" and written_by == "provider"):
        return Flow("message", consumer, provider, through, is_from_provider=True)
    if protocol == "file":
        return Flow("message" if written_by else "undirected", consumer, provider, through)
    return Flow("call", consumer, provider, through)


def trace_message(publisher: str, reader: str) -> Flow:
    return trace_flow("amqp", reader, publisher)


def trace_parties(integration_type: str, consumer: str, provider: str) -> Flow:
    """Return the flow of a record that states no more than its parties, and perhaps its type."""
    protocol = {"asynchronous": "amqp", "file_based": "file"}.get(integration_type, "")
    return trace_flow(protocol, consumer, provider)


def trace_sideless(systems: Iterable[str]) -> Flow | None:
    """Return the flow of a record whose parties have no roles. Of more than two, it isn't known which are connected."""
    ends = sorted(set(systems) - {""}, key=str.casefold)
    return Flow("undirected", ends[0], ends[1], has_sides=False) if len(ends) == 2 else None


def trace_contract(contract: Contract) -> Flow:
    texts = contract.protocol, contract.consumer, contract.provider, contract.definition.written_by, contract.through
    return trace_flow(*(text or "" for text in texts))


def has_opposite_contracts(record: DesignRecord) -> bool:
    """Whether two contracts have swapped sides, or carry data in opposite directions, as upload and download do."""
    flows = [trace_contract(contract) for contract in record.contracts if contract.consumer and contract.provider]
    sides = {(flow.consumer, flow.provider) for flow in flows}
    directions = {(flow.source, flow.target) for flow in flows if flow.kind != "undirected"}
    return _has_reversed_pair(sides) or _has_reversed_pair(directions)


def _has_reversed_pair(pairs: set[tuple[str, str]]) -> bool:
    return any(start != end and (end, start) in pairs for start, end in pairs)
