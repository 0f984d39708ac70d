"""Compares events and the channels that carry them, in the terms of AsyncAPI."""

from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from typing import Any, Literal

from ..definitions import proto
from .access import Security, compare_addresses, compare_security
from .avro import compare_avro
from .documents import Document, as_dict, has_effect, is_same
from .effects import EVENT, Direction, Effect, to_key
from .protobuf import ProtoApi, compare_proto
from .rest import NO_RULE, compare_rest, judge_as
from .schemas import SchemaComparison

Language = Literal["JSON Schema", "Avro", "Protobuf", "another language"]
_TUNING = frozenset({"partitions", "replicas", "topicConfiguration", "groupId", "clientId"})
"""Bindings that a client doesn't depend on."""
_ROUTING = frozenset(
    {"topic", "exchange", "queue", "is", "method", "cc", "schemaIdLocation", "schemaIdPayloadEncoding"}
)
_SCHEMAS = frozenset({"key", "headers", "query"})
_MESSAGE = judge_as(
    object, "$ref name messageId payload schemaFormat headers contentType correlationId bindings traits"
)
MISSES_MESSAGES = "Clients that rely on the old one can miss or misread messages"


@dataclass(frozen=True, slots=True)
class Payload:
    language: Language
    schema: Any
    message: str = ""
    """For Protobuf, the message in the source, unless it is the first."""
    original: Any = None
    """For JSON Schema, the reference that leads to it, which has its name."""


@dataclass(frozen=True, slots=True)
class Message:
    name: str
    payload: Payload | None
    value: dict[str, Any] = field(default_factory=dict)
    """The AsyncAPI message with its traits and its content type."""
    directions: tuple[Direction, ...] = EVENT


@dataclass(frozen=True, slots=True)
class Channel:
    """The messages that an application sends to an address, or receives from it."""

    address: str
    action: str
    messages: dict[str, Message]
    bindings: dict[str, Any] = field(default_factory=dict)
    parameters: list[Any] = field(default_factory=list)
    addresses: list[str] = field(default_factory=list)
    security: Security = field(default_factory=list)
    rest: dict[str, Any] = field(default_factory=dict)
    """What the channel, its operations and its servers say, as far as no rule reads it."""


@dataclass(frozen=True, slots=True)
class MessageApi:
    document: Document
    channels: list[Channel]
    rest: dict[str, Any] = field(default_factory=dict)


def compare_messages(old: MessageApi, new: MessageApi) -> Iterator[Effect]:
    comparer = _MessageComparer(old.document, new.document)
    remaining = {(to_key(f"/{channel.address}"), channel.action): channel for channel in new.channels}
    for before in old.channels:
        reaches = tuple(filter(None, (before.address, *(message.name for message in before.messages.values()))))
        after = remaining.pop((to_key(f"/{before.address}"), before.action), None)
        if after is None:
            what = f"the application no longer {before.action}s messages here"
            yield Effect("breaking", before.address, what, "Its partners on this channel are cut off", reaches)
        else:
            yield from comparer.compare_channel(before, after, reaches)
    for channel in remaining.values():
        yield Effect(
            "harmless", channel.address, f"the application now {channel.action}s messages here", "", (channel.address,)
        )
    yield from comparer.schemas.list_effects()
    yield from compare_rest((old.rest, new.rest), "Description", "the API", documents=comparer.documents)


class _MessageComparer:
    def __init__(self, old: Document, new: Document) -> None:
        self.documents = (old, new)
        self.schemas = SchemaComparison(old, new)

    def compare_channel(self, old: Channel, new: Channel, reaches: tuple[str, ...]) -> Iterator[Effect]:
        yield from compare_addresses(old.addresses, new.addresses, reaches)
        yield from compare_security(old.security, new.security, reaches)
        yield from self._compare_bindings(old.bindings, new.bindings, old.address, reaches)
        yield from compare_rest((old.rest, new.rest), old.address, "the channel", reaches, documents=self.documents)
        for before, after in zip(old.parameters, new.parameters, strict=False):
            for direction in EVENT:
                self.schemas.add(before, after, direction, old.address, "address parameter", reaches)
        removed = [message for key, message in old.messages.items() if key not in new.messages]
        added = [message for key, message in new.messages.items() if key not in old.messages]
        pairs = [(message, new.messages[key]) for key, message in old.messages.items() if key in new.messages]
        # The name of a message isn't sent, so one that takes the place of another is the same message.
        if len(removed) == len(added) == 1:
            pairs.append((removed.pop(), added.pop()))
        for message in removed:
            reason = "Programs that rely on it are cut off"
            yield Effect("breaking", message.name, "the message was removed", reason, (message.name,))
        yield from (Effect("harmless", message.name, "the message is new", "", (message.name,)) for message in added)
        for old_message, new_message in pairs:
            yield from self._compare_message(
                old_message, new_message, tuple(filter(None, (old_message.name, old.address)))
            )

    def _compare_message(self, old: Message, new: Message, reaches: tuple[str, ...]) -> Iterator[Effect]:
        for effect in self._compare_payloads(old, new.payload, reaches):
            yield replace(effect, reaches=reaches)
        headers = [message.value.get("headers") or {} for message in (old, new)]
        for direction in old.directions if any(headers) else ():
            before, after = ({"type": "object", "allOf": [schema]} for schema in headers)
            self.schemas.add(before, after, direction, old.name, "headers", reaches)
        old_facts, new_facts = _list_facts(old, self.documents[0]), _list_facts(new, self.documents[1])
        for label, fact in old_facts.items():
            if fact and fact != new_facts[label]:
                what = f"the {label} is now {new_facts[label] or 'missing'} instead of {fact}"
                yield Effect("breaking", old.name, what, MISSES_MESSAGES, reaches)
            elif fact != new_facts[label]:
                yield Effect("harmless", old.name, f"the {label} is now stated: {new_facts[label]}", reaches=reaches)
        yield from compare_rest((old.value, new.value), old.name, "the message", reaches, _MESSAGE, self.documents)
        yield from self._compare_bindings(old.value.get("bindings"), new.value.get("bindings"), old.name, reaches)

    def _compare_payloads(self, message: Message, new: Payload | None, reaches: tuple[str, ...]) -> Iterator[Effect]:
        old = message.payload
        name = message.name
        if old is None or new is None:
            if old is not None:
                yield Effect("breaking", name, "the payload was removed", "Consumers that read it can fail")
            elif new is not None:
                yield Effect(
                    "not_compared", name, "the payload has a schema now", "There is nothing to compare it with"
                )
        elif old.language != new.language:
            yield Effect(
                "breaking", name, f"the payload is now {new.language} instead of {old.language}", MISSES_MESSAGES
            )
        elif old.language == "JSON Schema":
            for direction in message.directions:
                self.schemas.add(old.original or old.schema, new.original or new.schema, direction, name, "", reaches)
        elif old.language == "Avro":
            yield from compare_avro(old.schema, new.schema, name)
        elif old.language == "Protobuf":
            yield from _compare_proto_payloads(old, new, name)
        elif not is_same(old.schema, new.schema, self.documents):
            yield Effect("not_compared", name, "the payload changed", "The registry doesn't know its language")

    def _compare_bindings(self, old: Any, new: Any, subject: str, reaches: tuple[str, ...]) -> Iterator[Effect]:
        before, after = _flatten_bindings(old, self.documents[0]), _flatten_bindings(new, self.documents[1])
        for protocol, name in before | after:
            old_value, new_value = before.get((protocol, name)), after.get((protocol, name))
            label = f"{protocol} {name}"
            if is_same(old_value, new_value, self.documents):
                continue
            if name in _SCHEMAS and isinstance(old_value, dict) and isinstance(new_value, dict):
                for direction in EVENT:
                    self.schemas.add(old_value, new_value, direction, subject, label, reaches)
            elif name in _TUNING:
                yield Effect("harmless", subject, f"{label} changed", reaches=reaches)
            elif name in _ROUTING | _SCHEMAS and old_value is not None:
                yield Effect("breaking", subject, f"{label} changed", MISSES_MESSAGES, reaches)
            else:
                yield Effect("not_compared", subject, f"{label} changed", NO_RULE, reaches)


def _list_facts(message: Message, document: Document) -> dict[str, Any]:
    return {
        "content type": message.value.get("contentType"),
        "place of the correlation ID": document.follow_object(message.value.get("correlationId")).get("location"),
        "reference": message.value.get("$ref"),
    }


def _flatten_bindings(bindings: Any, document: Document) -> dict[tuple[str, str], Any]:
    flat: dict[tuple[str, str], Any] = {}
    for protocol, binding in document.follow_object(bindings).items():
        flat |= {
            (protocol, name): value for name, value in as_dict(document.follow(binding)).items() if has_effect(name)
        }
    return flat


def _compare_proto_payloads(old: Payload, new: Payload, name: str) -> Iterator[Effect]:
    if old == new:
        return
    apis = []
    for payload in (old, new):
        file = proto.read(payload.schema).file if isinstance(payload.schema, str) else None
        message = payload.message or (file.messages[0].name if file and file.messages else "")
        if file is None or file.find_message(message) is None:
            yield Effect("not_compared", name, "the schema changed", "One version is not valid, or lacks the message")
            return
        apis.append(ProtoApi([file], {name: message}))
    yield from compare_proto(*apis)
