"""Exports topics, events, and WebSocket and AMQP contracts as AsyncAPI 3.0, as publishers and providers see them."""

from typing import Any
from urllib.parse import urlsplit

from ..definitions.paths import PARAMETER
from ..record import DesignRecord
from ..record.base import format_duration
from ..record.contracts import Contract
from ..record.events import Event
from ..record.topics import Topic
from .base import identifier
from .cloudevents import envelope_schema
from .markdown import Cover
from .plain import as_yaml, stated
from .schemas import Schemas, parsed

PROTOCOLS = ("websocket", "amqp")


def asyncapi(record: DesignRecord, cover: Cover) -> str:
    made = _Description()
    dead_letters = {each.dead_letter for each in record.topics}
    channels = [(each, made.channel(each.name, each.name, description=_about(each))) for each in record.topics]
    produced = [(topic.producer, key) for topic, key in channels if topic.producer and topic.name not in dead_letters]
    for event in record.events:
        # A record doesn't say which topic carries an event. That is only certain if its publisher has a single one.
        own = [key for producer, key in produced if producer == event.published_by]
        made.event(event, own[0] if len(own) == 1 else made.channel(event.name, None))
    for contract in record.contracts:
        if contract.protocol in PROTOCOLS:
            made.contract(contract)
    if not made.channels:
        return ""
    return as_yaml(
        stated(
            asyncapi="3.0.0",
            info=stated(title=cover.name, version=cover.version, description=record.overview.purpose),
            servers=made.servers,
            channels=made.channels,
            operations=made.operations,
            components=stated(schemas=made.schemas.by_name),
        )
    )


def _about(topic: Topic) -> str:
    """Describe the topic in words. Bindings would need the broker's protocol, which a record doesn't state."""
    facts = {
        "Broker": topic.broker,
        "Partitions": topic.partitions,
        "Replication factor": topic.replication_factor,
        "Retention": topic.retention and format_duration(topic.retention),
        "Key": topic.key,
        "Producer": topic.producer,
        "Consumer groups": ", ".join(topic.consumer_groups),
        "Dead letters": topic.dead_letter,
    }
    return " ".join(f"{name}: {value}." for name, value in facts.items() if value)


class _Description:
    def __init__(self) -> None:
        self.servers: dict[str, Any] = {}
        self.channels: dict[str, Any] = {}
        self.operations: dict[str, Any] = {}
        self.schemas = Schemas("#/components/schemas", is_draft_7=True)

    def channel(self, name: str | None, address: str | None, **more: Any) -> str:
        """Add a channel and return its key. In AsyncAPI, an address of null is unknown."""
        key = identifier(name, self.channels)
        parameters = {each: dict[str, str]() for each in PARAMETER.findall(address or "")}
        self.channels[key] = {"address": address, **stated(parameters=parameters, **more)}
        return key

    def event(self, event: Event, channel: str) -> None:
        name = identifier(event.name or event.type)
        data = self.schemas.reference(event.data_schema, name) if event.data_schema else None
        sides = {"Published by": event.published_by, "Consumed by": ", ".join(event.consumed_by)}
        message = stated(
            name=event.name,
            summary=" ".join(f"{side} {systems}." for side, systems in sides.items() if systems),
            contentType="application/cloudevents+json",
            payload=envelope_schema(event, data),
        )
        self._message(channel, name, "send", message, event.example)

    def contract(self, contract: Contract) -> None:
        servers = [self._server(contract, each.environment, each.url) for each in contract.base_urls if each.url]
        definition = contract.definition
        if contract.protocol == "amqp":
            exchange = stated(name=definition.exchange, type=definition.exchange_type)
            routing_key = definition.routing_key or ""
            channel = self.channel(
                contract.name,
                # AsyncAPI reads these characters as the query and the fragment of a URL.
                None if "#" in routing_key or "?" in routing_key else definition.routing_key,
                description=routing_key and f"Routing key: {routing_key}",
                servers=servers,
                bindings={"amqp": {"is": "routingKey", "exchange": exchange}},
            )
            headers = {each.name: stated(description=each.value) for each in definition.message_headers if each.name}
            message = {"headers": {"type": "object", "properties": headers}} if headers else {}
            self._message(channel, channel, "send", message, None)
            return
        channel = self.channel(contract.name, None, servers=servers)
        for frame in definition.frames:
            name = identifier(frame.name)
            payload = frame.body_schema and self.schemas.reference(frame.body_schema, name)
            action = {"provider": "send", "consumer": "receive", None: ""}[frame.sent_by]
            self._message(channel, name, action, stated(name=frame.name, payload=payload), frame.example)

    def _server(self, contract: Contract, environment: str | None, url: str) -> dict[str, str]:
        parts = urlsplit(url)
        key = identifier("-".join(filter(None, (contract.name, environment))).replace(".", "-"), self.servers)
        self.servers[key] = stated(host=parts.netloc.rpartition("@")[2], protocol=parts.scheme, pathname=parts.path)
        return {"$ref": f"#/servers/{key}"}

    def _message(self, channel: str, name: str, action: str, message: dict[str, Any], example: str | None) -> None:
        messages = self.channels[channel].setdefault("messages", {})
        key = identifier(name, messages)
        messages[key] = message | stated(examples=example and [{"payload": parsed(example, name)}])
        if action:
            self.operations[identifier(f"{action}-{key}", self.operations)] = {
                "action": action,
                "channel": {"$ref": f"#/channels/{channel}"},
                "messages": [{"$ref": f"#/channels/{channel}/messages/{key}"}],
            }
