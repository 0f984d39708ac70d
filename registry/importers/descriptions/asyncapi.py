"""Imports AsyncAPI 2 and 3: topics, events and frames with their senders and receivers, and AMQP and WebSocket
contracts.
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Any

from registry.design.definitions import routing
from registry.design.record.base import MAX_LIST_LENGTH
from registry.design.record.contracts import Definition, ExchangeType
from registry.design.record.protocols import get_traits
from registry.design.record.websockets import CONNECTION_FIELDS

from ..base import DescribedApi, Group, Importer, ImportOptions, ImportResult, Offer, Path, Role, accept_nothing
from ..coercion import (
    as_dict,
    as_list,
    as_text,
    make_unique,
    to_choice,
    to_line,
    to_slug,
    to_system_name,
)
from ..reading.files import MAX_FILE_SIZE, refuse
from ..reading.linking import read_linked_source
from ..reading.source import Source
from ..reference.asyncapi import iter_entries
from .bindings import get_consumer_group, read_channel_facts
from .credentials import Credentials, Demand
from .interfaces import MessageApiBuilder
from .messages import Messages, Use
from .purpose import extract_purpose
from .schemas import Schemas
from .servers import Servers, expand_url, read_servers

SOCKET_PROTOCOLS = get_traits("websocket").schemes


@dataclass(slots=True)
class Channel:
    """A channel with its operations, in the same form for both versions of the format."""

    address: str
    value: dict[str, Any]
    path: Path
    uses: list[Use] = field(default_factory=list)

    def list_messages(self) -> list[tuple[Any, Path]]:
        return [(raw, (*self.path, "messages", key)) for key, raw in as_dict(self.value.get("messages")).items()]


def read(text: str, options: ImportOptions) -> ImportResult:
    """Read an AsyncAPI 2 or 3 document. Raises InvalidRecord for anything else."""
    source = read_linked_source(text, options.file)
    version = as_text(as_dict(source.value).get("asyncapi"))
    if version[:2] not in ("2.", "3."):
        line_number = source.get_line(("asyncapi",)) or 1
        message = f"line {line_number}, column 1: names no AsyncAPI version 2 or 3"
        refuse(message, "Write asyncapi: 3.0.0; convert version 1 first.")
    return _AsyncApiReader(source, options, is_v2=version[0] == "2").read()


class _AsyncApiReader:
    def __init__(self, source: Source, options: ImportOptions, *, is_v2: bool) -> None:
        self.value: dict[str, Any] = source.value
        self.options = options
        self.is_v2 = is_v2
        self.report = source.create_report()
        self.source = source
        self.schemas = Schemas(source, self.report)
        self.info = as_dict(self.value.get("info"))
        self.app = options.sides.own or to_system_name(self.info.get("title")) or "application"
        """The slug of the system that the file describes."""
        self.topics: dict[str, dict[str, Any]] = {}
        self.frames: dict[str, dict[str, Any]] = {}
        self.sockets: list[Channel] = []
        self.contract_servers: set[str] = set()
        """The servers whose security was read for a contract."""
        self.imported_brokers: set[str] = set()
        self.amqp: list[dict[str, Any]] = []
        self.unnamed_readers: dict[str, Path] = {}
        """By topic, the operation that receives without naming its consumer group."""
        self.messages = Messages(self.value, self.app, self.schemas, self.report)

    def read(self) -> ImportResult:
        channels = self.read_channels()
        selected = self.select_channels(channels)
        for channel in channels:
            if channel.path not in selected:
                self.report.note_skipped(channel.path, "Not selected.")
            elif len(self.topics) == MAX_LIST_LENGTH:
                self.report.note_left_out(
                    channel.path,
                    f"{channel.address[:200]}: not imported, a record has at most {MAX_LIST_LENGTH} topics.",
                )
            elif self.is_socket(channel):
                self.add_socket_frames(channel)
            else:
                self.read_topic(channel)
        self._drop_own_readers()
        contracts = [*self.read_socket_contract(), *self.amqp]
        document = {
            "overview": self.read_overview(),
            "parties": list(self.iter_parties()),
            "contracts": contracts,
            "events": self.messages.finish(),
            "topics": list(self.topics.values()),
        }
        self.leave_rest()
        groups = [
            Group(channel.address, max(1, sum(len(use.messages) for use in channel.uses))) for channel in channels
        ]
        title = to_line(self.info.get("title"), 100) or ""
        return self.report.finish(
            "asyncapi",
            document,
            title=title,
            groups=groups if len(groups) > 1 else (),
            offers=[self.build_offer(channel, selected) for channel in channels],
            reference=lambda: iter_entries(
                self.source, [(channel.address, channel.value, channel.uses) for channel in channels]
            ),
            build_api=lambda: self.build_api(channels, selected),
        )

    def build_offer(self, channel: Channel, selected: set[Path]) -> Offer:
        summary = to_line(channel.value.get("summary") or channel.value.get("description"), 100) or ""
        address = channel.address
        return Offer(selector=address, name=address, is_selected=channel.path in selected, summary=summary)

    def build_api(self, channels: list[Channel], selected: set[Path]) -> DescribedApi:
        builder = MessageApiBuilder(self.source, self.messages)
        for channel in channels:
            for use in channel.uses or [Use(True, {}, channel.path, channel.list_messages())]:
                servers = list(self.get_channel_servers(channel).values())
                builder.add(channel.address, channel.value, use, servers, is_socket=self.is_socket(channel))
        return builder.finish({channel.address for channel in channels if channel.path in selected})

    def select_channels(self, channels: list[Channel]) -> set[Path]:
        """Return the paths of the requested channels, selected by their addresses or, if none matches, by prefixes of
        them.
        """
        only = self.options.only
        exact = {channel.address for channel in channels if channel.address in only}
        prefixes = tuple(selector for selector in only if selector not in exact)
        return {
            channel.path
            for channel in channels
            if not only or channel.address in exact or channel.address.startswith(prefixes)
        }

    # Overview, parties, and everything outside the channels

    def read_overview(self) -> dict[str, Any]:
        kind = "asynchronous" if self.topics else "bidirectional"
        self.report.note_taken(("asyncapi",), "overview.type", f"AsyncAPI describes messages: {kind}.")
        purpose = extract_purpose(self.info.get("description"))
        if purpose:
            self.report.note_taken(("info", "description"), "overview.purpose", "The beginning of the description.")
        return {"type": kind, "purpose": purpose}

    def iter_parties(self) -> Iterator[dict[str, Any]]:
        sends = any(event.get("published_by") for event in self.messages.events.values())
        sends = sends or any(frame["sent_by"] == "provider" for frame in self.frames.values())
        contact = as_dict(self.info.get("contact"))
        contact_text = to_line(contact.get("email")) or to_line(contact.get("url")) or to_line(contact.get("name"))
        role: Role = self.options.sides.described or ("provider" if sends else "consumer")
        yield {"role": role, "system": self.app, "contact": contact_text}

    def leave_rest(self) -> None:
        """Report what the file states outside its channels, and a record has no field for."""
        for name in ("version", "license", "termsOfService"):
            if name in self.info:
                self.report.note_skipped(("info", name), f"The {name} of an API is not part of a design record.")
        for name, server in self.get_servers().items():
            if as_text(server.get("protocol")) not in SOCKET_PROTOCOLS and name not in self.imported_brokers:
                self.report.note_skipped(
                    ("servers", name),
                    f"A topic only states the broker's name, not its address {_get_host(server)[:100]}.",
                )
            if server.get("security") and name not in self.contract_servers:
                note = "Broker credentials are not part of a design record: a topic only names its broker."
                self.report.note_skipped(("servers", name, "security"), note)

    # Channels, in the same form for both versions

    def read_channels(self) -> list[Channel]:
        channels = {}
        for key, raw in as_dict(self.schemas.follow(self.value.get("channels"), ("channels",))[0]).items():
            value, path = self.schemas.follow(raw, ("channels", key))
            value = as_dict(value)
            address = to_line(value.get("address")) if not self.is_v2 else to_line(key)
            if not self.is_v2 and address is None:
                self.report.note_left_out(
                    path, f"{key[:100]} has no address: its name is used instead.", f"topics[{to_line(key)}]"
                )
            channels[key] = Channel(address or to_line(key) or "channel", value, path)
        if self.is_v2:
            for channel in channels.values():
                self._add_v2_uses(channel)
        else:
            by_path = {channel.path: channel for channel in channels.values()}
            for name, raw in as_dict(self.value.get("operations")).items():
                self._add_v3_use(by_path, raw, ("operations", name))
        return list(channels.values())

    def _add_v2_uses(self, channel: Channel) -> None:
        # In version 2, "publish" is what other applications do, so the described application receives the messages.
        for verb, sends in (("publish", False), ("subscribe", True)):
            operation, path = self.schemas.follow(channel.value.get(verb), (*channel.path, verb))
            if isinstance(operation, dict):
                message, message_path = self.schemas.follow(operation.get("message"), (*path, "message"))
                choices = as_list(as_dict(message).get("oneOf"))
                messages = [(choice, (*message_path, "oneOf", i)) for i, choice in enumerate(choices)]
                if not messages and isinstance(message, dict):
                    messages = [(message, message_path)]
                channel.uses.append(Use(sends, operation, path, messages))

    def _add_v3_use(self, channels: dict[Path, Channel], raw: Any, path: Path) -> None:
        operation, path = self.schemas.follow(raw, path)
        operation = as_dict(operation)
        sends = operation.get("action") == "send"
        self._add_use(channels, operation, operation, path, sends)
        reply = operation.get("reply")
        if reply is not None:
            value, reply_path = self.schemas.follow(reply, (*path, "reply"))
            self._add_use(channels, as_dict(value), operation, reply_path, not sends)
            if location := as_text(as_dict(as_dict(value).get("address")).get("location")):
                self.report.note_left_out(
                    (*reply_path, "address"),
                    f"The reply address is set at run time, in {location[:100]}: add it to the notes.",
                )

    def _add_use(
        self, channels: dict[Path, Channel], holder: dict[str, Any], operation: dict[str, Any], path: Path, sends: bool
    ) -> None:
        _, channel_path = self.schemas.follow(holder.get("channel"), (*path, "channel"))
        channel = channels.get(channel_path)
        if channel is None:
            self.report.note_left_out(path, "Refers to a channel that is not in this file.")
            return
        message_refs = holder.get("messages")
        if isinstance(message_refs, list):
            messages = [(message, (*path, "messages", index)) for index, message in enumerate(message_refs)]
        else:
            messages = channel.list_messages()
        channel.uses.append(Use(sends, operation, path, messages))

    def get_servers(self) -> dict[str, dict[str, Any]]:
        servers = as_dict(self.value.get("servers"))
        return {name: as_dict(self.schemas.follow(raw, ("servers", name))[0]) for name, raw in servers.items()}

    def get_channel_servers(self, channel: Channel) -> dict[str, dict[str, Any]]:
        servers = self.get_servers()
        server_refs = channel.value.get("servers")
        if not isinstance(server_refs, list) or not server_refs:
            return servers
        names = {as_text(ref) or as_text(as_dict(ref).get("$ref")).split("/")[-1] for ref in server_refs}
        return {name: server for name, server in servers.items() if name in names}

    def is_socket(self, channel: Channel) -> bool:
        bindings = as_dict(channel.value.get("bindings"))
        protocols = {as_text(server.get("protocol")) for server in self.get_channel_servers(channel).values()}
        return "ws" in bindings or bool(protocols and protocols <= set(SOCKET_PROTOCOLS))

    # Topics and events

    def read_topic(self, channel: Channel) -> None:
        bindings = as_dict(self.schemas.follow(channel.value.get("bindings"), (*channel.path, "bindings"))[0])
        facts = list(read_channel_facts(bindings, channel.value))
        name = next((fact.value for fact in facts if fact.field == "name" and fact.value), channel.address)
        topic = self.topics.setdefault(name, {"name": name, "kind": "topic", "consumer_groups": []})
        self.report.note_taken(channel.path, f"topics[{name}]", f"Channel {channel.address[:200]}")
        for fact in facts:
            if fact.field and fact.value is not None:
                topic[fact.field] = fact.value
                if fact.field not in ("name", "kind"):
                    note = f"{fact.field.replace('_', ' ').capitalize()}: {fact.value}"
                    self.report.note_taken((*channel.path, *fact.place), f"topics[{name}].{fact.field}", note)
            elif not fact.field:
                self.report.note_skipped((*channel.path, *fact.place), fact.value)
        if "broker" not in topic:
            topic["broker"] = self._guess_broker(channel, name)
        for parameter in as_dict(channel.value.get("parameters")):
            text = f"{{{parameter[:60]}}} stays in the topic's name."
            self.report.note_skipped((*channel.path, "parameters", parameter), text)
        for use in channel.uses:
            self._apply_use(topic, use)
        if not channel.uses:
            self.report.note_left_out(
                channel.path, "No operation states who writes and who reads here.", f"topics[{name}]"
            )
        if "amqp" in bindings and isinstance(bindings["amqp"], dict):
            self._add_amqp_contract(channel, bindings["amqp"], name)
        else:
            self._report_security(channel.uses)
        self._report_unused_messages(channel)

    def _report_unused_messages(self, channel: Channel) -> None:
        used_paths: set[Path] = set()
        for use in channel.uses:
            used_paths.update(self.source.follow_with_path(*message)[1] for message in use.messages)
        for raw, path in channel.list_messages():
            if self.source.follow_with_path(raw, path)[1] not in used_paths:
                self.report.note_left_out(path, "This message is not imported: no operation sends or receives it.")

    def _guess_broker(self, channel: Channel, topic: str) -> str | None:
        """Return the only server, or the host that several servers share."""
        servers = self.get_channel_servers(channel)
        target = f"topics[{topic}].broker"
        if len(servers) == 1:
            return to_line(next(iter(servers)))
        path: Path = (*channel.path, "servers") if "servers" in channel.value else ("servers",)
        hosts = {_get_host(server).partition(":")[0] for server in servers.values()}
        if len(hosts) == 1 and (host := to_line(hosts.pop())) and "{" not in host:
            self.report.note_guessed(
                path, target, f"{len(servers)} servers share the host {host}: check the broker's name."
            )
            return host
        if servers:
            self.report.note_left_out(path, f"On {len(servers)} servers: enter the broker's name yourself.", target)
        return None

    def _apply_use(self, topic: dict[str, Any], use: Use) -> None:
        if use.sends:
            topic["producer"] = self.app
        else:
            topic.setdefault("producer", self.options.sides.other)
        groups = (get_consumer_group(as_dict(holder.get("bindings"))) for holder in self._list_with_traits(use))
        group = next(filter(None, groups), None)
        if not use.sends and group is None:
            self.unnamed_readers[topic["name"]] = use.path
        elif not use.sends and group not in topic["consumer_groups"]:
            topic["consumer_groups"].append(group)
            self.report.note_taken(use.path, f"topics[{topic['name']}].consumer_groups", f"Consumer group {group}")
        for raw, path in use.messages:
            message, message_path = self.messages.resolve_message(raw, path)
            if message is not None:
                self.messages.add(message, message_path, use, topic)

    def _drop_own_readers(self) -> None:
        """Version 2 lists a message under both verbs to say that it is published and can be subscribed to.

        That doesn't make the publisher its reader, unless the file names its consumer group.
        """
        for event in self.messages.events.values() if self.is_v2 else ():
            path = self.unnamed_readers.get(event["topic"])
            if path and "published_by" in event and event.pop("consumed_by", None):
                note = f"{event['name']} is listed under both publish and subscribe. It is only imported as sent."
                self.report.note_left_out(path, note)

    # Contracts

    def _add_amqp_contract(self, channel: Channel, amqp: dict[str, Any], queue: str) -> None:
        binding = as_dict(amqp.get("exchange"))
        exchange = to_line(binding.get("name"))
        kind = to_choice(ExchangeType, binding.get("type"))
        used_names = {existing["name"] for existing in self.amqp}
        name = make_unique(to_slug(channel.address) or to_slug(queue) or "queue", used_names)
        sends = any(use.sends for use in channel.uses)
        side = "provider" if sends else "consumer"
        key = channel.address if amqp.get("is") != "queue" else None
        if key and kind == "topic":
            key = re.sub(r"(?<![^.])\{[^{}.]*\}(?![^.])", "*", key)
        definition = {"exchange": exchange, "exchange_type": kind, "routing_key": key}
        self._drop_unusable_routing(definition, channel)
        target = f"contracts[{name}]"
        self.report.note_taken(
            (*channel.path, "bindings", "amqp"), target, f"AMQP by {exchange or 'the default exchange'}"
        )
        contract: dict[str, Any] = {"name": name, "protocol": "amqp", side: self.app, "definition": definition}
        if brokers := self._select_brokers(channel):
            contract["base_urls"] = list(self._read_base_urls(name, brokers))
            self.imported_brokers.update(brokers)
        self.amqp.append({**contract, "authentication": self.read_authentication(name, [channel])})

    def _select_brokers(self, channel: Channel) -> dict[str, dict[str, Any]]:
        servers = self.get_channel_servers(channel)
        return {name: server for name, server in servers.items() if server.get("protocol") in ("amqp", "amqps")}

    def _drop_unusable_routing(self, definition: dict[str, Any], channel: Channel) -> None:
        """Every channel has an address, also where the exchange can't use it as a routing key."""
        for setting in ("routing_key", "exchange_type"):
            problem = next(routing.find_problems(Definition.model_construct(**definition)), None)
            if problem and definition[setting]:
                note = f"The {setting.replace('_', ' ')} {definition[setting]} is not imported. {problem[1]}"
                self.report.note_left_out((*channel.path, "bindings", "amqp"), note)
                definition[setting] = None

    def add_socket_frames(self, channel: Channel) -> None:
        target = f"contracts[{self.app}]"
        self.report.note_taken(
            channel.path, target, f"{channel.address[:200]}: messages are frames of a WebSocket contract."
        )
        self.sockets.append(channel)
        self._report_unused_messages(channel)
        address = channel.address if self.is_v2 or channel.value.get("address") else None
        for use in channel.uses:
            for raw, path in use.messages:
                message, message_path = self.messages.resolve_message(raw, path)
                if message is not None:
                    self._add_frame(message, message_path, use, address)

    def _add_frame(self, message: dict[str, Any], path: Path, use: Use, address: str | None) -> None:
        last = next((as_text(step) for step in reversed(path) if isinstance(step, str) and step != "message"), "")
        base_name = to_slug(message.get("name")) or to_slug(message.get("messageId")) or to_slug(last) or "frame"
        name = make_unique(base_name, set(self.frames))
        key = last if "messages" in path[-2:-1] else None
        real_name = to_line(message.get("name")) or to_line(message.get("messageId")) or to_line(key)
        schema = self.messages.dump_json_schema(*self.messages.find_payload(message, path))
        example = self.messages.pick_example(message, path)
        if as_dict(self.source.follow(message.get("headers"))).get("properties"):
            self.report.note_skipped((*path, "headers"), "Headers are not part of a frame.")
        self.frames[name] = {
            "name": name,
            "real_name": None if real_name == name else real_name,
            "channel": address,
            # A guess: the file describes the side that answers.
            "sent_by": "provider" if use.sends else "consumer",
            "body_schema": schema,
            "example": None if example is None else self.schemas.dump_value(example, (*path, "examples"), "example"),
        }
        self.report.note_taken(path, f"contracts[{self.app}].definition.frames[{name}]", f"Frame {name[:100]}")

    def read_socket_contract(self) -> Iterator[dict[str, Any]]:
        servers = self.get_servers()
        used = {name: server for name, server in servers.items() if as_text(server.get("protocol")) in SOCKET_PROTOCOLS}
        if not self.frames:
            return
        is_http = bool(used) and all(as_text(server.get("protocol")).startswith("http") for server in used.values())
        if is_http:
            note = "Messages over HTTP: choose the contract's protocol in the draft."
            self.report.note_left_out(("servers",), note, f"contracts[{self.app}].protocol")
        yield {
            "name": self.app,
            "protocol": None if is_http else "websocket",
            "provider": self.app,
            "authentication": self.read_authentication(self.app, self.sockets),
            "base_urls": list(self._read_base_urls(self.app, used)),
            "definition": {"frames": list(self.frames.values()), **self._read_connection()},
        }

    def _read_connection(self) -> dict[str, Any]:
        """Read the extension that the registry's own export writes."""
        values = as_dict(self.sockets[0].value.get("x-connection"))
        return {name: values[name] for name in (*CONNECTION_FIELDS, "close_codes") if name in values}

    def _read_base_urls(self, contract_name: str, servers: dict[str, dict[str, Any]]) -> Iterator[dict[str, str]]:
        as_openapi: Servers = []
        for name, server in servers.items():
            host = as_text(server.get("host")) + as_text(server.get("pathname"))
            protocol = as_text(server.get("protocol"))
            url = expand_url(server | {"url": server.get("url") or host})
            if "://" not in url:
                url = f"{protocol}://{url}"
            description = " ".join(as_text(server.get(field)) for field in ("title", "summary", "description"))
            as_openapi.append((("servers", name), {"url": url, "description": description, "name": name}))
        return read_servers(as_openapi, f"contracts[{contract_name}]", self.report, has_any_scheme=True)

    def read_authentication(self, contract_name: str, channels: list[Channel]) -> dict[str, Any]:
        """Read what the servers demand. What operations demand only counts if all of them do."""
        servers: dict[str, dict[str, Any]] = {}
        uses: list[Use] = []
        for channel in channels:
            servers |= self.get_channel_servers(channel)
            uses += channel.uses
        demands = []
        if any(server.get("security") for server in servers.values()):
            demands += [Demand("", ("servers", name), server.get("security")) for name, server in servers.items()]
        if not demands and all(map(self._find_security, uses)):
            demands += [Demand("", use.path, self._find_security(use)) for use in uses]
        else:
            self._report_security(uses)
        self.contract_servers.update(servers)
        target = f"contracts[{contract_name}].authentication"
        return Credentials(self.value, target, self.schemas, self.report).read(demands)

    def _find_security(self, use: Use) -> Any:
        return next(filter(None, (holder.get("security") for holder in self._list_with_traits(use))), None)

    def _report_security(self, uses: list[Use]) -> None:
        for use in filter(self._find_security, uses):
            note = "The credentials and scopes of this operation are not in the record: add them to the notes."
            self.report.note_left_out((*use.path, "security"), note)

    def _list_with_traits(self, use: Use) -> list[dict[str, Any]]:
        traits = as_list(use.operation.get("traits"))
        return [use.operation, *(as_dict(self.schemas.follow(trait, (*use.path, "traits"))[0]) for trait in traits)]


def _get_host(server: dict[str, Any]) -> str:
    address = expand_url(server | {"url": as_text(server.get("host")) or server.get("url")})
    return re.sub("^[a-z+]{1,20}://", "", address[:500])


ASYNCAPI = Importer("asyncapi", "AsyncAPI 2 or 3", accept_nothing, read, (("asyncapi",),), MAX_FILE_SIZE)
