"""Compares events and the channels that carry them, in the terms of AsyncAPI."""

from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from typing import Any, Literal

from ..definitions import proto
from .access import Security, compare_addresses, compare_security
from .avro import compare_avro
from .documents import Document, as_dict, has_effect, is_same, normalize_media_type
from .effects import EVENT, Direction, Effect, are_placeholders_swapped, to_key
from .pairing import Pairing
from .protobuf import ProtoApi, compare_proto
from .rest import NO_RULE, compare_rest, find_extension, judge_as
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
SECOND_MESSAGE = "Consumers that expect only the old kinds of messages can fail"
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
    key: str | None = None
    """Its key in the file, if it has one."""
    original: Any = None
    """The message as the file has it."""


@dataclass(frozen=True, slots=True)
class Channel:
    """The messages that an application sends to an address, or receives from it."""

    address: str
    action: str
    """What the application does: "send" or "receive"."""
    messages: list[Message]
    bindings: dict[str, Any] = field(default_factory=dict)
    parameters: list[Any] = field(default_factory=list)
    addresses: list[str] = field(default_factory=list)
    """Those of its servers."""
    security: Security = field(default_factory=list)
    rest: dict[str, Any] = field(default_factory=dict)
    """What the channel, its operations and its servers say, as far as no rule reads it."""
    originals: list[Any] = field(default_factory=list, compare=False)
    """The file's channels with this address."""
    operations: set[str] = field(default_factory=set, compare=False)
    """The names of the operations that use it, with "" for one without a name. A file may have only channels."""

    @property
    def reaches(self) -> tuple[str, ...]:
        """What a change of the channel affects: its address, and the names of its messages."""
        return tuple(filter(None, (self.address, *(message.name for message in self.messages))))


@dataclass(frozen=True, slots=True)
class MessageApi:
    document: Document
    channels: list[Channel]
    rest: dict[str, Any] = field(default_factory=dict)


def compare_messages(old: MessageApi, new: MessageApi) -> Iterator[Effect]:
    comparer = _MessageComparer(old.document, new.document)
    pairing = Pairing(old.channels, new.channels)
    pairing.match_by(lambda channel: (channel.address, channel.action))
    # With the slash, `to_key` treats the address as a path, and ignores the names of its placeholders.
    pairing.match_by(lambda channel: (to_key(f"/{channel.address}"), channel.action))
    pairing.match_by(lambda channel: (to_key(f"/{channel.address}"), channel.action, frozenset(channel.reaches[1:])))
    for channel in pairing.removed:
        _mark_reported(channel, old.document)
        yield _judge_unused(channel)
    yield from _compare_operations(pairing)
    for before, after in pairing.pairs:
        old.document.mark_read(*before.originals)
        new.document.mark_read(*after.originals)
        yield from comparer.compare_channel(before, after, before.reaches)
    for channel in pairing.added:
        _mark_reported(channel, new.document)
        yield Effect(
            "harmless", channel.address, f"the application now {channel.action}s messages here", "", (channel.address,)
        )
    yield from comparer.schemas.list_effects()
    yield from compare_rest((old.rest, new.rest), "Description", "the API", documents=comparer.documents)


def _judge_unused(channel: Channel) -> Effect:
    what = f"the application no longer {channel.action}s messages here"
    return Effect("breaking", channel.address, what, "Its partners on this channel are cut off", channel.reaches)


def _compare_operations(pairing: Pairing[Channel]) -> Iterator[Effect]:
    """An operation's name isn't sent. But if it moves to another address, the messages there mean something else."""
    new_channels = [*pairing.added, *(new for _, new in pairing.pairs)]
    addresses = {name: channel.address for channel in new_channels for name in channel.operations if name}
    for old, new in pairing.pairs:
        if old.operations and not new.operations:
            yield _judge_unused(old)
        for name in sorted(old.operations - new.operations):
            if name in addresses:
                what = f"the operation {name[:80]} now uses {addresses[name]}"
                yield Effect(
                    "not_compared", old.address, what, "The messages here may mean something else", old.reaches
                )


def _mark_reported(channel: Channel, document: Document) -> None:
    document.mark_read(*channel.originals)
    for message in channel.messages:
        document.mark_read(message.original)


def _judge_new_message(message: Message, channel: Channel) -> Effect:
    """Whoever reads a channel gets each kind of message on it."""
    for direction in message.directions:
        if channel.address and channel.messages and not direction.is_new_reader:
            what = f"the channel now also carries {message.name}"
            return Effect("breaking", channel.address, what, SECOND_MESSAGE, channel.reaches, direction.mode)
    return Effect("harmless", message.name, "the message is new", "", (message.name,))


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
        if are_placeholders_swapped(old.address, new.address):
            what = f"the address is now {new.address}, in another order"
            yield Effect("breaking", old.address, what, MISSES_MESSAGES, reaches)
        pairing = self._pair_messages(old.messages, new.messages)
        for message in pairing.removed:
            self.documents[0].mark_settled(message.original)
            reason = "Programs that rely on it are cut off"
            yield Effect("breaking", message.name, "the message was removed", reason, (message.name,))
        for message in pairing.added:
            self.documents[1].mark_read(message.original)
            yield _judge_new_message(message, old)
        for old_message, new_message in pairing.pairs:
            yield from self._compare_message(
                old_message, new_message, tuple(filter(None, (old_message.name, old.address)))
            )

    def _pair_messages(self, old: list[Message], new: list[Message]) -> Pairing[Message]:
        """Names and order aren't sent, so a message that has no namesake is recognized by its content."""
        pairing = Pairing(old, new)
        pairing.match_by(lambda message: str(message.value.get("name") or message.value.get("messageId") or "") or None)
        pairing.match_by(lambda message: message.key)
        pairing.match_equal(lambda before, after: is_same(_get_content(before), _get_content(after), self.documents))
        pairing.match_by(lambda message: str(message.value.get("title") or "") or None)
        pairing.match_equal(self._means_the_same)
        pairing.match_by(_list_field_names)
        pairing.match_by(lambda _: "the only one that is left")
        return pairing

    def _means_the_same(self, old: Message, new: Message) -> bool:
        trial = _MessageComparer(*self.documents)
        return not list(trial._compare_message(old, new, ())) and not trial.schemas.has_differences()

    def _compare_message(self, old: Message, new: Message, reaches: tuple[str, ...]) -> Iterator[Effect]:
        for message, document in zip((old, new), self.documents, strict=True):
            document.mark_read(message.original)
            if message.payload and message.payload.language != "JSON Schema":
                document.mark_settled(message.value.get("payload"))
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
                yield Effect(
                    "not_compared", subject, f"{label} changed", NO_RULE, reaches, keyword=find_extension(name)
                )


def _get_content(message: Message) -> list[Any]:
    fields = {name: value for name, value in message.value.items() if name not in ("name", "messageId", "payload")}
    return [fields, message.payload and message.payload.schema]


def _list_field_names(message: Message) -> frozenset[str] | None:
    return frozenset(as_dict(as_dict(message.payload and message.payload.schema).get("properties"))) or None


def _list_facts(message: Message, document: Document) -> dict[str, Any]:
    return {
        "content type": normalize_media_type(str(message.value.get("contentType") or "")),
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
