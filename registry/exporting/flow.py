"""The calls and messages between the two sides of an integration, derived from its record for both diagrams."""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, replace
from typing import Literal

from registry.design.flows import trace_contract
from registry.design.phrases import keep_first
from registry.design.record import DesignRecord, labels
from registry.design.record.base import format_duration
from registry.design.record.contracts import Contract
from registry.design.record.durations import format_ms, format_seconds
from registry.design.record.events import Event
from registry.design.record.policy import CircuitBreaker, Retry
from registry.design.record.system_names import SystemNames
from registry.design.record.topic_users import TopicTracer, TopicUsers, find_amqp_topic
from registry.design.record.topics import Topic

from .alert_sources import AlertSources, find_alert_sources

MAX_SINGLE_CHANNELS = 3
Names = Mapping[str, str]
Side = Literal["consumer", "provider"]
SIDES: tuple[Side, Side] = ("consumer", "provider")


@dataclass(frozen=True, slots=True)
class Service:
    """A box on either side: the service of a system, or its worker."""

    key: str
    title: str
    detail: str
    side: Side
    kind: Literal["service", "worker"] = "service"


@dataclass(frozen=True, slots=True)
class Intermediary:
    """What a call passes through: a gateway, an exchange, or a file location."""

    kind: Literal["gateway", "exchange", "files"]
    title: str
    details: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class Call:
    """A contract, with the path from its caller to its callee."""

    contract: Contract
    caller: Service
    callee: Service
    through: Intermediary | None

    @property
    def name(self) -> str:
        return self.contract.name or "unnamed"

    @property
    def protocol(self) -> str:
        """The display name of the contract's protocol."""
        if self.contract.protocol == "other":
            return labels.name_protocol("other", self.contract.protocol_name)
        return labels.format_protocol(self.contract)

    @property
    def is_handed_over(self) -> bool:
        """Whether the provider delivers something that the consumer fetches, as with files and messages."""
        return trace_contract(self.contract).is_from_provider

    @property
    def is_download(self) -> bool:
        return self.contract.protocol == "file" and self.is_handed_over

    @property
    def is_upload(self) -> bool:
        return trace_contract(self.contract).is_upload


@dataclass(frozen=True, slots=True)
class Link:
    """A service that writes to a channel or reads from it."""

    service: Service
    publishes: bool
    lines: tuple[str, ...]
    """The label of its arrow: the names of events, or a consumer group."""
    contract: Contract | None = None
    is_stated: bool = True
    """False for a reader that the record only implies."""


@dataclass(frozen=True, slots=True)
class Channel:
    """A topic or queue with all services that use it."""

    name: str
    kind: str
    details: tuple[str, ...]
    links: tuple[Link, ...]
    dead_letter: str | None

    def list_links(self, side: Side) -> list[Link]:
        return [link for link in self.links if link.service.side == side]


@dataclass(frozen=True, slots=True)
class Flow:
    """The content of the diagram, without coordinates."""

    services: tuple[Service, ...]
    calls: tuple[Call, ...]
    channels: tuple[Channel, ...]
    store: str | None
    store_users: tuple[Service, ...]
    alert: str | None
    alert_sources: AlertSources
    system_names: Names
    """By slug. A system that isn't among them is shown by its slug."""

    def list_services(self, side: Side) -> list[Service]:
        return [service for service in self.services if service.side == side]


def build_flow(record: DesignRecord, system_names: Names | None = None, team_names: Names | None = None) -> Flow:
    """Derive the flow from a record: what it states, and what its contracts, topics and topology imply."""
    return _FlowBuilder(record, system_names or {}, team_names or {}).build()


class _FlowBuilder:
    """Collects the services while reading a record, so that each system has only one box."""

    def __init__(self, record: DesignRecord, system_names: Names, team_names: Names) -> None:
        self.record = record
        self.system_names = system_names
        self.tracer = TopicTracer(record, SystemNames(record, system_names))
        self.services: dict[str, Service] = {}
        self.teams = {party.system: team_names.get(party.team or "", party.team) for party in record.parties}
        for party in record.parties:
            if party.system:
                self.get_or_add_service(party.system, party.role or "consumer")

    def build(self) -> Flow:
        topics = self.tracer.topics
        amqp_topics = {contract.name: find_amqp_topic(contract, topics) for contract in self.record.contracts}
        calls = [self.build_call(contract) for contract in self.record.contracts if not amqp_topics.get(contract.name)]
        channels = self.build_channels(topics, amqp_topics) + self.build_webhooks()
        return Flow(
            services=tuple(self.services.values()),
            calls=tuple(sorted(calls, key=self.get_sort_key)),
            channels=tuple(_group_by_dead_letter(channels)),
            store=self.record.topology.provider_store,
            store_users=tuple(self.list_store_users()),
            alert=self.record.topology.alert_system,
            alert_sources=find_alert_sources(self.record),
            system_names=self.system_names,
        )

    def get_or_add_service(self, system: str, side: Side) -> Service:
        if system not in self.services:
            name = self.get_topology_name(side)
            team = self.teams.get(system)
            team_label = f"team {team}" if team else ""
            system_name = self.system_names.get(system, system)
            detail = system_name if name else team_label
            self.services[system] = Service(system, name or system_name, detail, side)
        return self.services[system]

    def get_topology_name(self, side: Side) -> str | None:
        """Return the service's own name. It is stated once per side, so it belongs to the first system on that side."""
        if any(service.side == side and service.kind == "service" for service in self.services.values()):
            return None
        topology = self.record.topology
        return topology.consumer_service if side == "consumer" else topology.provider_service

    def ensure_worker(self, side: Side, system: str) -> Service:
        """Return the service that handles the messages of `system`: its worker if one is stated, or else the system
        itself.
        """
        service = self.get_or_add_service(system, side)
        name = self.record.topology.worker
        first = next((candidate for candidate in self.services.values() if candidate.side == "provider"), None)
        if service.side == "consumer" or not name or service is not first:
            return service
        worker = Service(f"worker {system}", name, self.system_names.get(system, system), "provider", "worker")
        return self.services.setdefault(worker.key, worker)

    def build_call(self, contract: Contract) -> Call:
        caller = self.ensure_party(contract.consumer, "consumer", contract.provider)
        callee = self.ensure_party(contract.provider, "provider", contract.consumer)
        return Call(contract, caller, callee, self.build_intermediary(contract))

    def ensure_party(self, system: str | None, side: Side, opposite: str | None) -> Service:
        """Return one end of a contract. If it is not stated, it is placed on the opposite side of the other end."""
        if not system and opposite in self.services:
            side = "consumer" if self.services[opposite].side == "provider" else "provider"
        return self.get_or_add_service(system or side, side)

    def build_intermediary(self, contract: Contract) -> Intermediary | None:
        definition = contract.definition
        if contract.protocol == "file":
            location = (definition.location or "").removesuffix("/").split("://")[-1]
            facts = tuple(fact for fact in (location, definition.schedule) if fact)
            return Intermediary(
                "files", definition.file_pattern or "Files", (*facts, *self.describe_middleware(contract))
            )
        if contract.protocol == "amqp":
            key = (f"key {definition.routing_key}",) if definition.routing_key else ()
            return Intermediary(
                "exchange", definition.exchange or "Message exchange", (*key, *self.describe_middleware(contract))
            )
        gateway = self.name_middleware(contract) or self.record.topology.gateway
        return Intermediary("gateway", gateway) if gateway else None

    def name_middleware(self, contract: Contract) -> str:
        slug = trace_contract(contract).through
        return self.system_names.get(slug, slug)

    def describe_middleware(self, contract: Contract | None) -> tuple[str, ...]:
        if contract and (name := self.name_middleware(contract)):
            return (f"through {name}",)
        return ()

    def get_sort_key(self, call: Call) -> tuple[int, int, int, int]:
        kinds = ("gateway", "exchange", "files")
        keys = list(self.services)
        kind = kinds.index(call.through.kind) if call.through else len(kinds)
        reverse = call.caller.side == "provider"
        return (reverse, kind, keys.index(call.caller.key), keys.index(call.callee.key))

    def build_channels(self, topics: list[Topic], amqp_topics: dict[str | None, Topic | None]) -> list[Channel]:
        topology = self.record.topology
        if not topics and topology.queue:
            queue = Topic(name=topology.queue, kind="queue", dead_letter=topology.dead_letter_queue)
            return [self.build_channel(queue, amqp_topics)]
        return [self.build_channel(topic, amqp_topics) for topic in topics]

    def build_webhooks(self) -> list[Channel]:
        events_by_webhook: dict[str, list[Event]] = {}
        for event in self.record.events:
            if event.webhook:
                events_by_webhook.setdefault(event.webhook, []).append(event)
        return [self.build_webhook(name, events) for name, events in events_by_webhook.items()]

    def build_webhook(self, name: str, events: list[Event]) -> Channel:
        event_names: dict[str, list[str]] = {}
        receivers: list[str] = []
        for event in events:
            receivers += event.consumed_by
            event_names.setdefault(event.published_by or "provider", []).append(event.name or "unnamed")
        links = []
        for system in dict.fromkeys(receivers):
            links.append(Link(self.get_or_add_service(system, "consumer"), publishes=False, lines=()))
        for system, names in event_names.items():
            links.append(Link(self.get_or_add_service(system, "provider"), publishes=True, lines=tuple(names)))
        return Channel(name, "webhook", ("webhook",), tuple(links), None)

    def build_channel(self, topic: Topic, amqp_topics: dict[str | None, Topic | None]) -> Channel:
        users = self.tracer.trace(topic)
        contract = next(
            (candidate for candidate in self.record.contracts if amqp_topics.get(candidate.name) is topic), None
        )
        if contract and topic.retry.max_retries is not None:
            # The box before the reader shows what happens to a message.
            policy = contract.policy.model_copy(update={"retry": Retry().model_copy(update=dict(topic.retry))})
            contract = contract.model_copy(update={"policy": policy})
        links = [*self.build_reader_links(users, contract), *self.build_writer_links(users)]
        labels_of_links = {link.lines for link in links}
        other_groups = [
            group for group, system in users.systems_by_group.items() if not system and (group,) not in labels_of_links
        ]
        groups = f"read by {', '.join(other_groups)}" if other_groups else ""
        parts = f"{topic.partitions} partitions" if (topic.partitions or 0) > 1 else ""
        retention = f"kept {format_duration(topic.retention)}" if topic.retention else ""
        dead_letter = topic.dead_letter
        common_queue = self.record.topology.dead_letter_queue
        if topic.name != common_queue and not any(other.dead_letter for other in self.record.topics):
            dead_letter = common_queue
        details = tuple(detail for detail in (parts, retention, groups, *self.describe_middleware(contract)) if detail)
        return Channel(topic.name or "queue", topic.kind or "topic", details, tuple(links), dead_letter)

    def build_reader_links(self, users: TopicUsers, contract: Contract | None) -> list[Link]:
        links = []
        for system in users.readers:
            lines = _choose_group(users, system) if users.are_readers_stated else ("may read it",)
            own_contract = contract if contract and contract.consumer == system else None
            links.append(
                Link(self.ensure_worker("consumer", system), False, lines, own_contract, users.are_readers_stated)
            )
        return links

    def build_writer_links(self, users: TopicUsers) -> list[Link]:
        writer = users.writer or "provider"
        event_names: dict[str, list[str]] = {writer: []}
        for event in users.events:
            publisher = event.published_by if event.topic and event.published_by else writer
            if event.name:
                event_names.setdefault(publisher, []).append(event.name)
        return [
            Link(self.ensure_worker("provider", system), publishes=True, lines=tuple(names))
            for system, names in event_names.items()
        ]

    def list_store_users(self) -> list[Service]:
        services = [service for service in self.services.values() if service.side == "provider"]
        if not self.record.topology.provider_store or not services:
            return []
        return [service for service in services if service is services[0] or service.kind == "worker"]


def bundle_channels(flow: Flow, waiting_letters: Mapping[str, int]) -> Flow:
    """Draw many topics as one for each set of writers and readers. A topic with dead letters stays by itself."""
    if len(flow.channels) <= MAX_SINGLE_CHANNELS:
        return flow
    bundles: dict[object, list[Channel]] = {}
    for channel in flow.channels:
        ends = frozenset((link.service, link.publishes, link.contract, link.is_stated) for link in channel.links)
        is_single = channel.kind == "webhook" or waiting_letters.get(channel.dead_letter or "")
        bundles.setdefault(channel.name if is_single else (channel.kind, ends), []).append(channel)
    channels = [_bundle(bundle) for bundle in bundles.values()]
    # Commands and their replies stand together, so that the lines of two systems don't cross.
    channels.sort(key=lambda channel: sorted(flow.services.index(link.service) for link in channel.links))
    return replace(flow, channels=tuple(_group_by_dead_letter(channels)))


def _bundle(channels: list[Channel]) -> Channel:
    first = channels[0]
    if len(channels) == 1:
        return first
    names = [channel.name for channel in channels]
    if len(names) > MAX_SINGLE_CHANNELS:
        names = keep_first(names, MAX_SINGLE_CHANNELS - 1, "and {} more")
    links = tuple(replace(link, lines=()) if link.is_stated else link for link in first.links)
    is_shared = all(channel.dead_letter == first.dead_letter for channel in channels)
    title = f"{len(channels)} {first.kind}s"
    if not is_shared:
        title += ", with dead letters"
    return Channel(title, first.kind, tuple(names), links, first.dead_letter if is_shared else None)


def _group_by_dead_letter(channels: list[Channel]) -> list[Channel]:
    """Sort channels with the same dead-letter queue next to each other, and otherwise keep the order of the record."""
    first = {channel.dead_letter or channel.name: index for index, channel in reversed(list(enumerate(channels)))}
    return sorted(channels, key=lambda channel: first[channel.dead_letter or channel.name])


def _choose_group(users: TopicUsers, reader: str) -> tuple[str, ...]:
    """Return the reader's consumer group as a label, if it has one. The only reader has a group of any name."""
    groups = [group for group, system in users.systems_by_group.items() if system == reader]
    if len(users.readers) == 1:
        groups += users.systems_by_group
    return tuple(groups[:1])


def summarize_breaker(breaker: CircuitBreaker) -> list[str]:
    """Return the main values of a circuit breaker, or an empty list if none are stated."""
    lines = []
    if breaker.failure_percent is not None:
        window = f" in {format_seconds(breaker.window_seconds)}" if breaker.window_seconds is not None else ""
        lines.append(f"{breaker.failure_percent} %{window}")
    if breaker.consecutive_failures is not None:
        lines.append(f"{breaker.consecutive_failures} in a row")
    if breaker.open_seconds is not None:
        lines.append(f"open {format_seconds(breaker.open_seconds)}")
    return lines


def summarize_retry(retry: Retry) -> list[str]:
    """Return the main values of a retry policy, or an empty list if there are none or nothing is retried."""
    if not retry.max_retries:
        return []
    waits = retry.waits_ms() or ()
    times = "1 retry" if retry.max_retries == 1 else f"{retry.max_retries} retries"
    return [times, *([_format_waits(waits)] if waits else [])]


def _format_waits(waits: tuple[int, ...]) -> str:
    """A box has little room, so a unit that all share stands once."""
    texts = [format_ms(wait) for wait in waits[:3]]
    units = {text.partition(" ")[2] for text in texts}
    rest = ["…"] if len(waits) > 3 else []
    if units not in ({"ms"}, {"s"}, {"min"}, {"h"}):
        return ", ".join(texts + rest)
    numbers = [text.partition(" ")[0] for text in texts]
    return f"{', '.join(numbers + rest)} {units.pop()}"


def describe_flow(flow: Flow) -> str:
    """Describe the diagram in sentences for screen readers."""
    sentences = [_describe_call(call) for call in flow.calls]
    for channel in flow.channels:
        writers = _join_titles(link.service for link in channel.links if link.publishes)
        readers = _join_titles(link.service for link in channel.links if not link.publishes)
        verb = "consumes" if all(link.is_stated for link in channel.links) else "may read"
        reader_clause = f"; {readers} {verb} it" if readers else ""
        sentences.append(f"{writers} publishes to {channel.name}{reader_clause}.")
        if channel.dead_letter:
            alert_clause = f", which alerts {flow.alert}" if flow.alert_sources.dead_letters else ""
            sentences.append(f"Messages of {channel.name} that fail go to {channel.dead_letter}{alert_clause}.")
    if flow.store and flow.store_users:
        sentences.append(f"{flow.store_users[0].title} keeps its data in {flow.store}.")
    return " ".join(sentences) or "Empty."


def _describe_call(call: Call) -> str:
    through = f" through {call.through.title}" if call.through else ""
    verb = {"file": "exchanges files with", "amqp": "reads messages of"}.get(call.contract.protocol or "", "calls")
    if call.is_upload:
        verb = "uploads files to"
    elif call.is_download:
        verb = "receives files from"
    breaker = ", ".join(summarize_breaker(call.contract.policy.circuit_breaker))
    facts = [call.protocol or "protocol not stated", *([f"circuit breaker {breaker}"] if breaker else [])]
    facts += summarize_retry(call.contract.policy.retry)[:1]
    return f"{call.caller.title} {verb} {call.callee.title}{through} by {call.name} ({'; '.join(facts)})."


def _join_titles(services: Iterable[Service]) -> str:
    return " and ".join(service.title for service in services)
