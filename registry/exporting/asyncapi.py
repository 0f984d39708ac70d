"""Exports topics, events, and WebSocket and AMQP contracts as AsyncAPI 3.0, as publishers and providers see them."""

from typing import Any
from urllib.parse import urlsplit

from registry.design.definitions.envelopes import build_message
from registry.design.definitions.paths import PARAMETER
from registry.design.definitions.proto import add_preamble
from registry.design.record import DesignRecord
from registry.design.record.base import spell_duration
from registry.design.record.contracts import Contract, Definition
from registry.design.record.derived_values import list_effective_topics
from registry.design.record.documents import dump
from registry.design.record.events import Event
from registry.design.record.topics import Topic
from registry.design.record.websockets import CONNECTION_FIELDS

from .base import to_identifier
from .cloudevents import build_envelope_schema
from .markdown import Cover
from .schemas import Schemas, parse_json
from .yaml_json import as_yaml, drop_empty

AVRO_FORMAT = "application/vnd.apache.avro;version=1.9.0"


def write_asyncapi(record: DesignRecord, cover: Cover) -> str:
    builder = _AsyncApiBuilder()
    dead_letters = {topic.dead_letter for topic in record.topics}
    channels = [
        (topic, builder.add_channel(topic.name, topic.name, description=_describe_topic(topic)))
        for topic in list_effective_topics(record)
    ]
    produced = [(topic.producer, key) for topic, key in channels if topic.producer and topic.name not in dead_letters]
    for event in record.events:
        # If an event names no topic, that is only certain if its publisher has a single one.
        named_channels = [key for topic, key in channels if event.topic and topic.name == event.topic]
        publisher_channels = named_channels or [key for producer, key in produced if producer == event.published_by]
        builder.add_event(
            event, publisher_channels[0] if len(publisher_channels) == 1 else builder.add_channel(event.name, None)
        )
    for contract in record.contracts:
        if contract.traits.is_messaging:
            builder.add_contract(contract)
    if not builder.channels:
        return ""
    return as_yaml(
        drop_empty(
            asyncapi="3.0.0",
            info=drop_empty(title=cover.name, version=cover.version, description=record.overview.purpose),
            servers=builder.servers,
            channels=builder.channels,
            operations=builder.operations,
            components=drop_empty(schemas=builder.schemas.by_name),
        )
    )


def _describe_topic(topic: Topic) -> str:
    """Describe the topic in words. Bindings would need the broker's protocol, which a record doesn't state."""
    facts = {
        "Broker": topic.broker,
        "Partitions": topic.partitions,
        "Replication factor": topic.replication_factor,
        "Retention": topic.retention and spell_duration(topic.retention),
        "Key": topic.key,
        "Producer": topic.producer,
        "Consumer groups": ", ".join(topic.consumer_groups),
        "Dead letters": topic.dead_letter,
    }
    return " ".join(f"{name}: {value}." for name, value in facts.items() if value)


def _describe_connection(definition: Definition) -> dict[str, Any]:
    """AsyncAPI has no fields for heartbeats, resumption or close codes."""
    values = drop_empty(**{name: dump(getattr(definition, name)) for name in (*CONNECTION_FIELDS, "close_codes")})
    return {"x-connection": values} if values else {}


class _AsyncApiBuilder:
    def __init__(self) -> None:
        self.servers: dict[str, Any] = {}
        self.channels: dict[str, Any] = {}
        self.operations: dict[str, Any] = {}
        self.schemas = Schemas("#/components/schemas", is_draft_7=True)

    def add_channel(self, name: str | None, address: str | None, **fields: Any) -> str:
        """Add a channel and return its key. In AsyncAPI, an address of null is unknown."""
        key = to_identifier(name, self.channels)
        parameters = {parameter: dict[str, str]() for parameter in PARAMETER.findall(address or "")}
        self.channels[key] = {"address": address, **drop_empty(parameters=parameters, **fields)}
        return key

    def add_event(self, event: Event, channel: str) -> None:
        name = to_identifier(event.name or event.type)
        sides = {"Published by": event.published_by, "Consumed by": ", ".join(event.consumed_by)}
        message = drop_empty(
            name=event.name, summary=" ".join(f"{side} {systems}." for side, systems in sides.items() if systems)
        )
        example = event.example and build_message(event, parse_json(event.example, name))
        if event.envelope == "none":
            is_json = not (event.avro_schema or event.proto_schema)
            media_type = event.media_type or ("application/json" if is_json else None)
            message |= drop_empty(contentType=media_type, payload=self._build_plain_payload(event, name))
            if not is_json:
                example = None
        else:
            data = self.schemas.build_reference(event.data_schema, name) if event.data_schema else None
            message |= {"contentType": "application/cloudevents+json", "payload": build_envelope_schema(event, data)}
        self._add_message(channel, name, "send", message, example)

    def _build_plain_payload(self, event: Event, name: str) -> dict[str, Any] | None:
        if event.avro_schema:
            return {"schemaFormat": AVRO_FORMAT, "schema": parse_json(event.avro_schema, name)}
        if event.proto_schema:
            source = add_preamble(event.proto_schema)
            version = 3 if "proto3" in source else 2
            return {"schemaFormat": f"application/vnd.google.protobuf;version={version}", "schema": source}
        return self.schemas.build_reference(event.data_schema, name) if event.data_schema else None

    def add_contract(self, contract: Contract) -> None:
        servers = [
            self._add_server(contract, base_url.environment, base_url.url)
            for base_url in contract.base_urls
            if base_url.url
        ]
        definition = contract.definition
        if contract.protocol == "amqp":
            exchange = drop_empty(name=definition.exchange, type=definition.exchange_type)
            routing_key = definition.routing_key or ""
            channel = self.add_channel(
                contract.name,
                # AsyncAPI reads these characters as the query and the fragment of a URL.
                None if "#" in routing_key or "?" in routing_key else definition.routing_key,
                description=routing_key and f"Routing key: {routing_key}",
                servers=servers,
                bindings={"amqp": {"is": "routingKey", "exchange": exchange}},
            )
            headers = {
                header.name: drop_empty(description=header.value)
                for header in definition.message_headers
                if header.name
            }
            message = {"headers": {"type": "object", "properties": headers}} if headers else {}
            self._add_message(channel, channel, "send", message, None)
            return
        channels: dict[str | None, str] = {}
        for address in dict.fromkeys([frame.channel for frame in definition.frames] or [None]):
            if address and ("#" in address or "?" in address):
                channels[address] = self.add_channel(contract.name, None, servers=servers, description=address)
            else:
                channels[address] = self.add_channel(contract.name, address, servers=servers)
            self.channels[channels[address]] |= _describe_connection(definition)
        for frame in definition.frames:
            name = to_identifier(frame.name)
            payload = frame.body_schema and self.schemas.build_reference(frame.body_schema, name)
            action = {"provider": "send", "consumer": "receive", None: ""}[frame.sent_by]
            self._add_message(
                channels[frame.channel],
                name,
                action,
                drop_empty(name=frame.real_name or frame.name, payload=payload),
                frame.example and parse_json(frame.example, name),
            )

    def _add_server(self, contract: Contract, environment: str | None, url: str) -> dict[str, str]:
        parts = urlsplit(url)
        key = to_identifier("-".join(filter(None, (contract.name, environment))).replace(".", "-"), self.servers)
        self.servers[key] = drop_empty(host=parts.netloc.rpartition("@")[2], protocol=parts.scheme, pathname=parts.path)
        return {"$ref": f"#/servers/{key}"}

    def _add_message(self, channel: str, name: str, action: str, message: dict[str, Any], example: Any) -> None:
        messages = self.channels[channel].setdefault("messages", {})
        key = to_identifier(name, messages)
        messages[key] = message | ({} if example is None else {"examples": [{"payload": example}]})
        if action:
            self.operations[to_identifier(f"{action}-{key}", self.operations)] = {
                "action": action,
                "channel": {"$ref": f"#/channels/{channel}"},
                "messages": [{"$ref": f"#/channels/{channel}/messages/{key}"}],
            }
