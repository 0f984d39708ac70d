"""The graph behind the map: systems and their connections, derived from the names in records."""

import itertools
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from typing import Literal, NamedTuple

from registry.design.flow_sentences import FlowSentence, Route, describe_flow
from registry.design.flows import Flow, FlowKind, trace_flow, trace_message, trace_parties, trace_sideless
from registry.design.needs import Involvement
from registry.design.record import labels

UNSIGNED = "unsigned"
STATES = ("active", "deprecated", UNSIGNED, "proposed", "retired")
LEVELS = ("low", "medium", "high", "critical")
POSSIBLY_READ = "may read it"
NEEDS_SAGA = "needs saga"


@dataclass(frozen=True, slots=True)
class Party:
    role: str
    system: str
    team: str = ""


@dataclass(frozen=True, slots=True)
class Contract:
    protocol: str
    consumer: str
    provider: str
    written_by: str = ""
    through: str = ""
    protocol_name: str = ""
    name: str = ""
    expected_per_minute: int = 0

    @property
    def flow(self) -> Flow:
        return trace_flow(self.protocol, self.consumer, self.provider, self.written_by, self.through)


@dataclass(frozen=True, slots=True)
class Topic:
    name: str
    broker: str
    producer: str
    readers: tuple[str, ...] = ()
    are_readers_stated: bool = True


@dataclass(frozen=True, slots=True)
class Event:
    name: str
    publisher: str
    consumers: tuple[str, ...]
    topic: str = ""
    type: str = ""


@dataclass(frozen=True, slots=True)
class ServingEnvironment:
    id: int
    name: str
    is_production: bool


@dataclass(frozen=True, slots=True)
class Agreement:
    """A version of an integration with the names in its record. One that is only planned has the state "proposed"."""

    slug: str
    name: str
    state: str = "active"
    criticality: str = ""
    parties: tuple[Party, ...] = ()
    contracts: tuple[Contract, ...] = ()
    topics: tuple[Topic, ...] = ()
    events: tuple[Event, ...] = ()
    revision_id: int = 0
    environments: tuple[ServingEnvironment, ...] = ()
    saga: tuple[Involvement, ...] = ()
    type: str = ""

    @property
    def is_planned(self) -> bool:
        return self.state == "proposed"

    @property
    def is_unsigned(self) -> bool:
        """Whether it runs in production, where no signed version is live."""
        return self.state == UNSIGNED

    @property
    def sideless_flow(self) -> Flow | None:
        if any(party.role for party in self.parties):
            return None
        return trace_sideless(party.system for party in self.parties)

    def list_saga_needs(self) -> list[Involvement]:
        """Return those that no contract shows already."""
        pairs: set[tuple[str, str]] = set()
        for contract in self.contracts if self.saga else ():
            pairs.update(contract.flow.list_needs())
        return [need for need in self.saga if (need.system, need.needed) not in pairs]


@dataclass(frozen=True, slots=True)
class System:
    slug: str
    name: str
    team: str = ""
    team_name: str = ""


@dataclass(frozen=True, slots=True)
class MapNode:
    """A box on the map. Its criticality is the highest of its integrations."""

    key: str
    kind: Literal["system", "topic", "team"]
    title: str
    team: str = ""
    criticality: str = ""
    is_known: bool = True
    """Whether the system is in the catalog."""
    slug: str = ""
    """The slug of the system or team."""


class Need(NamedTuple):
    """A place that is hit if another one is down, and the integrations that say so."""

    dependent: str
    needed: str
    agreements: tuple[Agreement, ...] = ()


class _Use(NamedTuple):
    agreement: Agreement
    flow: Flow
    label: str = ""


@dataclass(frozen=True, slots=True)
class Link:
    """A line on the map: calls or messages from `start` to `end`."""

    start: str
    end: str
    kind: FlowKind
    protocols: tuple[str, ...]
    agreements: tuple[Agreement, ...]
    observed_load: str = ""
    """Set for calls that run without a design."""
    versions: tuple[Agreement, ...] = field(default=(), compare=False)
    """All versions that have this line. `agreements` has only one for each integration."""
    needs: tuple[Need, ...] = field(default=(), compare=False)
    """The dependencies of all flows on this line. With middleware, they also name places beyond its ends."""

    @property
    def key(self) -> str:
        """Identifies the line on its map."""
        return f"{self.kind} {self.start} {self.end}"

    @property
    def is_in_force(self) -> bool:
        """Whether services can report about one of the integrations."""
        return bool(self.agreements) and self.state in ("active", "deprecated")

    @property
    def needed_end(self) -> str:
        """The end that is called, or read from."""
        return next((need.needed for need in self.needs if need.needed in (self.start, self.end)), self.end)

    @property
    def state(self) -> str:
        """The most advanced state of the integrations. For example, one active integration makes the line active."""
        if self.observed_load:
            return "undesigned"
        states = {agreement.state for agreement in self.agreements}
        return next((state for state in STATES if state in states), "active")

    @property
    def criticality(self) -> str:
        return max_criticality(agreement.criticality for agreement in self.agreements)

    @property
    def words(self) -> str:
        """The label of the line."""
        return self.observed_load or ", ".join(self.protocols)


@dataclass(frozen=True, slots=True)
class Graph:
    """The content of the map, without coordinates."""

    places: Mapping[str, MapNode]
    links: tuple[Link, ...]
    teams: Mapping[str, str] = field(default_factory=dict)
    """The names of teams by slug."""

    def list_needs(self) -> list[Need]:
        needs = []
        for link in self.links:
            needs += [need for need in link.needs if need.dependent in self.places and need.needed in self.places]
        return needs

    def describe_link(self, link: Link) -> FlowSentence:
        flow = Flow(link.kind, self.places[link.start].title, self.places[link.end].title)
        if self.places[link.start].kind == "team":
            return FlowSentence(describe_flow(Route(flow)).text, link.words)
        if link.protocols == (NEEDS_SAGA,):
            return describe_flow(Route(flow, "saga", is_stated=False))
        is_stated = link.protocols != (POSSIBLY_READ,)
        protocols = [protocol for protocol in link.protocols if protocol not in (POSSIBLY_READ, NEEDS_SAGA)]
        return describe_flow(Route(flow, link.observed_load or ", ".join(protocols), is_stated))

    def restrict_to(self, keys: set[str]) -> Graph:
        """Return the part of the map with these places."""
        places = {key: place for key, place in self.places.items() if key in keys}
        links = tuple(link for link in self.links if link.start in places and link.end in places)
        return Graph(places, links, self.teams)


def max_criticality(levels: Iterable[str]) -> str:
    return max(levels, key=_rank, default="")


def _rank(level: str) -> int:
    return LEVELS.index(level) if level in LEVELS else -1


def build_graph(agreements: Iterable[Agreement], systems: Iterable[System] = ()) -> Graph:
    """Return the map of these integrations, in which each system occurs once."""
    all_agreements = list(agreements)
    catalog = {system.slug: system for system in systems}
    lines: dict[tuple[str, str, FlowKind], list[_Use]] = defaultdict(list)
    for agreement in all_agreements:
        for use in _list_uses(agreement):
            for start, end in use.flow.list_hops():
                lines[start, end, use.flow.kind].append(use)
    links = tuple(_build_link(*key, uses) for key, uses in sorted(lines.items()))
    teams = {system.team: system.team_name for system in catalog.values() if system.team}
    return Graph(_build_places(all_agreements, links, catalog), links, teams)


def _build_link(start: str, end: str, kind: FlowKind, uses: list[_Use]) -> Link:
    agreements = _choose_versions(use.agreement for use in uses)
    is_planned = {agreement.slug: agreement.is_planned for agreement in agreements}
    protocols = set()
    agreements_by_need = defaultdict(list)
    for agreement, flow, label in uses:
        if label and is_planned[agreement.slug] == agreement.is_planned:
            protocols.add(label)
        for pair in flow.list_needs():
            agreements_by_need[pair].append(agreement)
    needs = tuple(Need(*pair, _choose_versions(own)) for pair, own in agreements_by_need.items())
    versions = {use.agreement.revision_id: use.agreement for use in uses}
    return Link(start, end, kind, tuple(sorted(protocols)), agreements, versions=tuple(versions.values()), needs=needs)


def _choose_versions(versions: Iterable[Agreement]) -> tuple[Agreement, ...]:
    """Of several versions of an integration, the most critical live one stands for it."""
    by_slug: dict[str, Agreement] = {}
    for version in sorted(versions, key=lambda version: (version.is_planned, -_rank(version.criticality))):
        by_slug.setdefault(version.slug, version)
    return tuple(sorted(by_slug.values(), key=lambda agreement: agreement.name))


def _list_uses(agreement: Agreement) -> list[_Use]:
    """A version that states no more than its parties has a line from each consumer to each provider.

    Two parties without roles have a plain line, unless stated flows reach both.
    """
    uses = list(_iter_uses(agreement))
    if flow := agreement.sideless_flow:
        ends = {end for use in uses if use.label != POSSIBLY_READ for hop in use.flow.list_hops() for end in hop}
        if not {flow.source, flow.target} <= ends:
            uses.append(_Use(agreement, flow))
    if any(use.flow.list_needs() for use in uses):
        return uses
    for consumer, provider in itertools.permutations(agreement.parties, 2):
        if (consumer.role, provider.role) == ("consumer", "provider"):
            uses.append(_Use(agreement, trace_parties(agreement.type, consumer.system, provider.system)))
    return uses


def _iter_uses(agreement: Agreement) -> Iterator[_Use]:
    """Messages are drawn from and to their topics. Those that no topic carries get a line of their own."""
    pairs_on_topics = set()
    for topic in agreement.topics:
        yield _Use(agreement, trace_message(topic.producer, get_topic_key(topic)))
        for reader in topic.readers:
            pairs_on_topics.add((topic.producer, reader))
            yield _Use(
                agreement,
                trace_message(get_topic_key(topic), reader),
                "" if topic.are_readers_stated else POSSIBLY_READ,
            )
    for contract in agreement.contracts:
        flow, label = contract.flow, labels.name_protocol(contract.protocol, contract.protocol_name)
        if flow.kind == "undirected":
            label += ", direction not stated"
        if contract.protocol != "amqp" or flow.through or (flow.source, flow.target) not in pairs_on_topics:
            yield _Use(agreement, flow, label)
    for event in agreement.events:
        for reader in event.consumers:
            if (event.publisher, reader) not in pairs_on_topics:
                yield _Use(agreement, trace_message(event.publisher, reader), "events")
    for need in agreement.list_saga_needs():
        yield _Use(agreement, trace_flow("", need.system, need.needed), "saga" if need.is_saga_call else NEEDS_SAGA)


def get_topic_key(topic: Topic) -> str:
    """Return the key of a topic, which is the same in all records that name it on the same broker.

    Keys of topics contain a space, which slugs of systems cannot.
    """
    return f"topic {topic.broker} {topic.name}"


def _build_places(
    agreements: list[Agreement], links: tuple[Link, ...], catalog: Mapping[str, System]
) -> dict[str, MapNode]:
    teams = {party.system: party.team for agreement in agreements for party in agreement.parties if party.team}
    levels: dict[str, list[str]] = defaultdict(list)
    for link in links:
        for key in (link.start, link.end):
            levels[key].append(link.criticality)
    for agreement in agreements:
        for party in agreement.parties:
            if party.system:
                levels[party.system].append(agreement.criticality)
    places = {}
    declared = {get_topic_key(topic): topic for agreement in reversed(agreements) for topic in agreement.topics}
    for key, criticalities in sorted(levels.items()):
        if key in declared:
            topic = declared[key]
            producer = catalog.get(topic.producer)
            team = (producer.team if producer else "") or teams.get(topic.producer, "")
            places[key] = MapNode(key, "topic", topic.name, team, max_criticality(criticalities))
        else:
            system = catalog.get(key)
            team = (system.team if system else "") or teams.get(key, "")
            title = system.name if system else key
            places[key] = MapNode(key, "system", title, team, max_criticality(criticalities), system is not None, key)
    return places
