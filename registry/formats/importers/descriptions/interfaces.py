"""Turns OpenAPI, AsyncAPI and single schemas into what `registry.design.compatibility` compares."""

import itertools
import re
from collections.abc import Iterator
from typing import Any

from registry.design.compatibility.access import Credential, Security, expand_address
from registry.design.compatibility.documents import Document
from registry.design.compatibility.effects import EVENT, REQUEST, WEBHOOK
from registry.design.compatibility.http import HttpApi, HttpOperation
from registry.design.compatibility.messages import Channel, Message, MessageApi, Payload

from ..base import DescribedApi, Path
from ..coercion import as_dict, as_list, as_text
from ..reading.source import Source
from ..report import ImportReport
from .messages import Messages, Use, choose_name
from .paths import Operation, iter_callbacks, select_operations
from .schemas import Schemas
from .swagger import upgrade_operation


def _build_document(source: Source) -> Document:
    return Document(source.value, lambda reference: (source.resolve(reference) or (None,))[0])


def build_http_api(source: Source, operations: list[Operation], only: tuple[str, ...]) -> DescribedApi:
    report = ImportReport()
    schemas = Schemas(source, report)
    selected_ids = set(map(id, select_operations(operations, only)))
    converted = []
    unselected = set()
    for operation in operations:
        converted.append(parent := _convert_operation(operation, source))
        converted += [
            _convert_operation(callback, source, parent.name) for callback in iter_callbacks(operation, schemas, report)
        ]
        if id(operation) not in selected_ids:
            unselected.add(parent.name)
    return DescribedApi(HttpApi(_build_document(source), converted), frozenset(unselected))


def _convert_operation(original: Operation, source: Source, parent: str = "") -> HttpOperation:
    operation = upgrade_operation(original, source)
    inherited = {} if operation.name else source.value
    servers = [server for _, server in operation.servers] or as_list(inherited.get("servers"))
    addresses = [
        address
        for server in map(as_dict, servers)
        for address in expand_address(as_text(server.get("url")), server.get("variables"))
    ]
    return HttpOperation(
        operation.verb.upper(),
        operation.name or operation.template,
        operation.value,
        operation.list_parameters(source),
        [operation.template] if parent else addresses,
        _read_security(operation.value.get("security", inherited.get("security")), source),
        is_webhook=bool(operation.name),
        parent=parent,
    )


def _read_security(requirements: Any, source: Source) -> Security:
    """Read OpenAPI's and AsyncAPI 2's names with scopes, or AsyncAPI 3's schemes."""
    schemes = as_dict(source.follow(as_dict(source.value.get("components")).get("securitySchemes")))
    ways = []
    for requirement in map(as_dict, as_list(requirements)):
        scheme = as_dict(source.follow(requirement))
        if isinstance(scheme.get("type"), str):
            name = as_text(requirement.get("$ref")).rpartition("/")[2] or scheme["type"]
            ways.append([Credential(name, scheme, _to_set(scheme.get("scopes")))])
        else:
            ways.append(
                [
                    Credential(name, as_dict(source.follow(schemes.get(name))), _to_set(scopes))
                    for name, scopes in requirement.items()
                ]
            )
    return ways


def _to_set(names: Any) -> frozenset[str]:
    return frozenset(map(as_text, as_list(names)))


def build_event_api(source: Source, payloads: dict[str, Payload]) -> DescribedApi:
    messages = {name: Message(name, payload) for name, payload in payloads.items()}
    return DescribedApi(MessageApi(_build_document(source), [Channel("", "send", messages)]))


class MessageApiBuilder:
    """Collects the channels of an AsyncAPI description."""

    def __init__(self, source: Source, messages: Messages) -> None:
        self._source = source
        self._messages = messages
        self._document = _build_document(source)
        self._channels: dict[tuple[str, str], Channel] = {}

    def add(
        self, address: str, value: dict[str, Any], use: Use, servers: list[dict[str, Any]], *, is_socket: bool
    ) -> None:
        action = "send" if use.sends else "receive"
        operation = self._apply_traits(use.operation)
        parameters = as_dict(value.get("parameters"))
        securities = [operation.get("security"), *(server.get("security") for server in servers)]
        channel = Channel(
            address,
            action,
            {},
            self._merge_bindings(value.get("bindings"), operation.get("bindings")),
            [self._read_parameter(parameters.get(name)) for name in re.findall(r"\{([^}]*)\}", address)],
            list(itertools.chain.from_iterable(map(_list_addresses, servers))),
            _read_security(securities[0] or [way for ways in securities for way in as_list(ways)], self._source),
        )
        messages = self._channels.setdefault((address, action), channel).messages
        directions = ((WEBHOOK if use.sends else REQUEST),) if is_socket else EVENT
        for raw, raw_path in use.messages:
            key, name, message, payload = self._read_message(raw, raw_path, use)
            messages[key] = Message(name, payload, message, directions)

    def finish(self, selected_addresses: set[str]) -> DescribedApi:
        channels = list(self._channels.values())
        names: dict[bool, set[str]] = {True: set(), False: set()}
        for channel in channels:
            used = {channel.address, *(message.name for message in channel.messages.values())}
            names[channel.address in selected_addresses] |= used
        return DescribedApi(MessageApi(self._document, channels), frozenset(names[False] - names[True]))

    def _read_message(self, raw: Any, raw_path: Path, use: Use) -> tuple[str, str, dict[str, Any], Payload | None]:
        target, path = self._source.follow_with_path(raw, raw_path)
        message = {"contentType": self._source.value.get("defaultContentType")} | self._apply_traits(as_dict(target))
        name = self._messages.events.get(path, {}).get("name") or choose_name(message, path, use)
        key = as_text(message.get("name") or message.get("messageId")) or "".join(map(str, path[-1:]))
        return key, name, message, self._messages.find_payload(message, path)[0]

    def _apply_traits(self, value: dict[str, Any]) -> dict[str, Any]:
        layers = [*map(self._document.follow_object, as_list(value.get("traits"))), value]
        merged = {name: field for layer in layers for name, field in layer.items()}
        headers = [self._unwrap_schema(layer["headers"]) for layer in layers if layer.get("headers")]
        bindings = self._merge_bindings(*(layer.get("bindings") for layer in layers))
        return merged | {"headers": {"allOf": headers} if headers else None, "bindings": bindings}

    def _unwrap_schema(self, schema: Any) -> Any:
        holder = self._document.follow_object(schema)
        return holder.get("schema") if "schemaFormat" in holder else schema

    def _merge_bindings(self, *layers: Any) -> dict[str, Any]:
        merged: dict[str, Any] = {}
        for layer in layers:
            for protocol, binding in self._document.follow_object(layer).items():
                merged[protocol] = merged.get(protocol, {}) | self._document.follow_object(binding)
        return merged

    def _read_parameter(self, raw: Any) -> Any:
        parameter = self._document.follow_object(raw)
        return parameter.get("schema") or {name: parameter[name] for name in ("enum",) if name in parameter}


def _list_addresses(server: dict[str, Any]) -> Iterator[str]:
    host = as_text(server.get("host")) + as_text(server.get("pathname")) or as_text(server.get("url")).split("://")[-1]
    yield from expand_address(f"{as_text(server.get('protocol'))}://{host}", server.get("variables"))
