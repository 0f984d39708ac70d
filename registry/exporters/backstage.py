"""Exports a record as Backstage entities: a System for the integration, Components, APIs and Resources."""

from collections import defaultdict
from collections.abc import Iterable, Iterator
from typing import Any

from ..record import DesignRecord
from .asyncapi import asyncapi
from .base import identifier
from .definitions import graphql, proto
from .markdown import Cover
from .openapi import openapi
from .plain import as_yaml, stated

UNKNOWN = "unknown"
"""For the fields that Backstage requires and a record doesn't state."""
API_TYPES = {
    "rest": ("openapi", openapi),
    "grpc": ("grpc", proto),
    "graphql": ("graphql", graphql),
    "websocket": ("asyncapi", asyncapi),
    "amqp": ("asyncapi", asyncapi),
}

Entity = dict[str, Any]


def backstage(record: DesignRecord, cover: Cover) -> str:
    made = _Entities(record, cover)
    # Components come last, because the other entities add their relations.
    return "---\n".join(map(as_yaml, [made.system(), *made.apis(), *made.resources(), *made.components()]))


class _Entities:
    def __init__(self, record: DesignRecord, cover: Cover) -> None:
        self._record, self._cover, self._system = record, cover, identifier(cover.slug)
        self._teams = {each.system: identifier(each.team) for each in record.parties if each.team}
        self._names: defaultdict[str, set[str]] = defaultdict(set)
        self._relations: dict[str, dict[str, list[str]]] = {each.system: {} for each in record.parties if each.system}

    def system(self) -> Entity:
        overview = self._record.overview
        provider = next((each.system for each in self._record.parties if each.role == "provider"), None)
        made = self._entity("System", self._system, provider)
        links = [stated(url=each.url, title=each.title, type=each.kind) for each in overview.links if each.url]
        made["metadata"] |= stated(title=self._cover.name, description=overview.purpose, links=links)
        return made

    def apis(self) -> Iterator[Entity]:
        for contract in self._record.contracts:
            if contract.protocol in API_TYPES:
                kind, write = API_TYPES[contract.protocol]
                if definition := write(DesignRecord(contracts=(contract,)), self._cover):
                    yield self._api(identifier(contract.name), kind, definition, contract.provider, [contract.consumer])
        for publisher in dict.fromkeys(each.published_by for each in self._record.events):
            events = tuple(each for each in self._record.events if each.published_by == publisher)
            definition = asyncapi(DesignRecord(events=events, topics=self._record.topics), self._cover)
            consumers = dict.fromkeys(system for each in events for system in each.consumed_by)
            yield self._api(f"{identifier(publisher)}-events", "asyncapi", definition, publisher, consumers)

    def resources(self) -> Iterator[Entity]:
        for topic in self._record.topics:
            made = self._entity("Resource", topic.name, topic.producer, type=topic.kind or UNKNOWN, system=self._system)
            made["metadata"] |= stated(title=topic.name)
            if topic.producer in self._relations:
                self._relate([topic.producer], "dependsOn", f"resource:{made['metadata']['name']}")
            yield made

    def components(self) -> Iterator[Entity]:
        for system, relations in self._relations.items():
            yield self._entity("Component", system, system, type="service", lifecycle=UNKNOWN, **relations)

    def _api(
        self, name: str, kind: str, definition: str, provider: str | None, consumers: Iterable[str | None]
    ) -> Entity:
        spec = {"type": kind, "lifecycle": UNKNOWN, "system": self._system, "definition": definition}
        # Other integrations can have contracts with the same name.
        made = self._entity("API", f"{self._system}.{name}", provider, **spec)
        made["metadata"]["title"] = name
        self._relate([provider], "providesApis", made["metadata"]["name"])
        self._relate(consumers, "consumesApis", made["metadata"]["name"])
        return made

    def _relate(self, systems: Iterable[str | None], relation: str, target: str) -> None:
        for system in filter(None, systems):
            self._relations.setdefault(system, {}).setdefault(relation, []).append(target)

    def _entity(self, kind: str, name: str | None, owning_system: str | None, **spec: Any) -> Entity:
        name = identifier(name and name.lower(), self._names[kind])
        self._names[kind].add(name)
        spec = {"owner": self._teams.get(owning_system, UNKNOWN), **spec}
        return {"apiVersion": "backstage.io/v1alpha1", "kind": kind, "metadata": {"name": name}, "spec": spec}
