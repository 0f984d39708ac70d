"""Exports a record as Backstage entities: a System for the integration, Components, APIs and Resources."""

from collections import defaultdict
from collections.abc import Iterable, Iterator
from typing import Any

from registry.design.record import DesignRecord

from .asyncapi import write_asyncapi
from .base import to_identifier
from .definitions import write_graphql, write_proto
from .markdown import Cover
from .openapi import write_openapi
from .yaml_json import as_yaml, drop_empty

UNKNOWN = "unknown"
"""For the fields that Backstage requires and a record doesn't state."""
API_TYPES = {
    "rest": ("openapi", write_openapi),
    "grpc": ("grpc", write_proto),
    "graphql": ("graphql", write_graphql),
    "websocket": ("asyncapi", write_asyncapi),
    "amqp": ("asyncapi", write_asyncapi),
}

Entity = dict[str, Any]


def write_backstage(record: DesignRecord, cover: Cover) -> str:
    builder = _EntityBuilder(record, cover)
    # Components come last, because the other entities add their relations.
    return "---\n".join(
        map(
            as_yaml,
            [builder.build_system(), *builder.build_apis(), *builder.build_resources(), *builder.build_components()],
        )
    )


class _EntityBuilder:
    def __init__(self, record: DesignRecord, cover: Cover) -> None:
        self._record = record
        self._cover = cover
        self._system = to_identifier(cover.slug)
        self._teams = {party.system: to_identifier(party.team) for party in record.parties if party.team}
        self._names: defaultdict[str, set[str]] = defaultdict(set)
        self._relations: dict[str, dict[str, list[str]]] = {
            party.system: {} for party in record.parties if party.system
        }

    def build_system(self) -> Entity:
        overview = self._record.overview
        provider = next((party.system for party in self._record.parties if party.role == "provider"), None)
        entity = self._build_entity("System", self._system, provider)
        links = [drop_empty(url=link.url, title=link.title, type=link.kind) for link in overview.links if link.url]
        entity["metadata"] |= drop_empty(title=self._cover.name, description=overview.purpose, links=links)
        return entity

    def build_apis(self) -> Iterator[Entity]:
        for contract in self._record.contracts:
            if contract.protocol in API_TYPES:
                kind, write = API_TYPES[contract.protocol]
                if definition := write(DesignRecord(contracts=(contract,)), self._cover):
                    yield self._build_api(
                        to_identifier(contract.name), kind, definition, contract.provider, [contract.consumer]
                    )
        for publisher in dict.fromkeys(event.published_by for event in self._record.events):
            events = tuple(event for event in self._record.events if event.published_by == publisher)
            definition = write_asyncapi(DesignRecord(events=events, topics=self._record.topics), self._cover)
            consumers = dict.fromkeys(system for event in events for system in event.consumed_by)
            yield self._build_api(f"{to_identifier(publisher)}-events", "asyncapi", definition, publisher, consumers)

    def build_resources(self) -> Iterator[Entity]:
        for topic in self._record.topics:
            entity = self._build_entity(
                "Resource", topic.name, topic.producer, type=topic.kind or "topic", system=self._system
            )
            entity["metadata"] |= drop_empty(title=topic.name)
            if topic.producer in self._relations:
                self._relate([topic.producer], "dependsOn", f"resource:{entity['metadata']['name']}")
            yield entity

    def build_components(self) -> Iterator[Entity]:
        for system, relations in self._relations.items():
            yield self._build_entity("Component", system, system, type="service", lifecycle=UNKNOWN, **relations)

    def _build_api(
        self, name: str, kind: str, definition: str, provider: str | None, consumers: Iterable[str | None]
    ) -> Entity:
        spec = {"type": kind, "lifecycle": UNKNOWN, "system": self._system, "definition": definition}
        # Other integrations can have contracts with the same name.
        entity = self._build_entity("API", f"{self._system}.{name}", provider, **spec)
        entity["metadata"]["title"] = name
        self._relate([provider], "providesApis", entity["metadata"]["name"])
        self._relate(consumers, "consumesApis", entity["metadata"]["name"])
        return entity

    def _relate(self, systems: Iterable[str | None], relation: str, target: str) -> None:
        for system in filter(None, systems):
            self._relations.setdefault(system, {}).setdefault(relation, []).append(target)

    def _build_entity(self, kind: str, name: str | None, owning_system: str | None, **spec: Any) -> Entity:
        name = to_identifier(name and name.lower(), self._names[kind])
        self._names[kind].add(name)
        spec = {"owner": self._teams.get(owning_system, UNKNOWN), **spec}
        return {"apiVersion": "backstage.io/v1alpha1", "kind": kind, "metadata": {"name": name}, "spec": spec}
