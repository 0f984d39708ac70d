"""Turns OpenAPI, AsyncAPI and single schemas into what `registry.design.compatibility` compares."""

import itertools
import re
from collections.abc import Iterator
from dataclasses import replace
from typing import Any

from registry.design.compatibility.access import Credential, Security, expand_address
from registry.design.compatibility.documents import Document, to_json
from registry.design.compatibility.effects import EVENT, REQUEST, WEBHOOK
from registry.design.compatibility.http import HttpApi, HttpOperation
from registry.design.compatibility.messages import Channel, Message, MessageApi, Payload
from registry.design.compatibility.rest import Judged, judge_as, select_rest

from ..base import DescribedApi, Path
from ..coercion import as_dict, as_list, as_text
from ..reading.source import Source
from ..report import ImportReport
from .messages import Messages, Use, choose_name
from .paths import OTHER_VERBS, VERBS, Operation, iter_callbacks, select_operations
from .schemas import Schemas
from .swagger import upgrade_operation

# For each kind of object, the keywords that are read or compared by a rule. `select_rest` returns the others.
_OPENAPI = judge_as(object, "openapi info paths webhooks x-webhooks components servers security")
_SWAGGER = judge_as(object, "swagger host basePath consumes produces parameters responses securityDefinitions")
_UNREAD_OPERATIONS = (*OTHER_VERBS, "additionalOperations")
_PATH = judge_as(object, " ".join((*VERBS, *_UNREAD_OPERATIONS, "parameters servers")))
_SERVER = judge_as(object, "name url host pathname protocol variables security")
_ASYNCAPI = judge_as(object, "asyncapi info servers channels operations components defaultContentType")
_CHANNEL = judge_as(object, "address messages parameters servers bindings publish subscribe")
_USE = judge_as(object, "operationId action channel message messages reply traits bindings security headers")
_PAYLOAD = judge_as(object, "schema schemaFormat")
_VARIABLE = judge_as(object, "schema enum default")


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
        callbacks = iter_callbacks(operation, schemas, report)
        converted += [_convert_operation(callback, source, parent.name) for callback in callbacks]
        if id(operation) not in selected_ids:
            unselected.add(parent.name)
    return DescribedApi(HttpApi(_build_document(source), converted, _collect_http_rest(source)), frozenset(unselected))


def _collect_http_rest(source: Source) -> dict[str, Any]:
    rest = select_rest(source.value, _OPENAPI | _SWAGGER if "swagger" in source.value else _OPENAPI)
    if "host" in source.value and len(as_list(rest.get("schemes"))) == 1:
        del rest["schemes"]  # It is part of the address.
    for path, raw in as_dict(source.value.get("paths")).items():
        item = as_dict(source.follow(raw))
        rest |= {path: raw} if path.startswith("x-") or not isinstance(raw, dict) else {}
        rest |= {f"{verb} of {path}": item[verb] for verb in _UNREAD_OPERATIONS if verb in item}
    return rest


def _collect_rest(label: str, parts: list[Any], judged: Judged) -> dict[str, Any]:
    """Return the different values that these parts have for keywords without a rule."""
    rest: dict[str, dict[str, Any]] = {}
    for part in parts:
        for keyword, value in select_rest(as_dict(part), judged).items():
            rest.setdefault(f"{keyword} of {label}", {})[to_json(value)] = value
    return {keyword: [values[text] for text in sorted(values)] for keyword, values in rest.items()}


def _collect_server_rest(servers: list[Any]) -> dict[str, Any]:
    variables = [variable for server in servers for variable in as_dict(as_dict(server).get("variables")).values()]
    return _collect_rest("a server", servers, _SERVER) | _collect_rest("a variable", variables, _VARIABLE)


def _convert_operation(original: Operation, source: Source, parent: str = "") -> HttpOperation:
    operation = upgrade_operation(original, source)
    inherited = {} if operation.name else source.value
    servers = [server for _, server in operation.servers] or as_list(inherited.get("servers"))
    addresses = [
        address
        for server in map(as_dict, servers)
        for address in expand_address(as_text(server.get("url")), server.get("variables"))
    ]
    rest = select_rest(as_dict(operation.item), _PATH) | _collect_server_rest(servers)
    return HttpOperation(
        operation.verb.upper(),
        operation.name or operation.template,
        operation.value,
        operation.list_parameters(source),
        [operation.template] if parent else addresses,
        _read_security(operation.value.get("security", inherited.get("security")), source),
        rest | {"query": operation.template.partition("?")[2]},
        is_webhook=bool(operation.name),
        parent=parent,
        originals=(original.value, *_list_converted_parts(original, source)),
    )


def _list_converted_parts(operation: Operation, source: Source) -> Iterator[Any]:
    """Yield the parts that rules never read directly: overridden parameters, and what is converted from Swagger."""
    own_parameters = [as_dict(source.follow(parameter)) for parameter in as_list(operation.value.get("parameters"))]
    own_names = [(parameter.get("in"), parameter.get("name")) for parameter in own_parameters]
    for parameter in map(source.follow, as_list(as_dict(operation.item).get("parameters"))):
        if (as_dict(parameter).get("in"), as_dict(parameter).get("name")) in own_names:
            yield parameter
    if "swagger" in source.value:
        yield from operation.list_parameters(source)
        for response in map(source.follow, as_dict(source.follow(operation.value.get("responses"))).values()):
            yield from (response, *as_dict(as_dict(response).get("headers")).values())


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
            named = {name: as_dict(source.follow(schemes.get(name))) for name in requirement}
            ways.append([Credential(name, named[name], _to_set(scopes)) for name, scopes in requirement.items()])
    return ways


def _to_set(names: Any) -> frozenset[str]:
    return frozenset(map(as_text, as_list(names)))


def build_event_api(source: Source, payloads: dict[str, Payload]) -> DescribedApi:
    messages = [Message(name, payload, key=name) for name, payload in payloads.items()]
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
        declared = as_dict(value.get("parameters"))
        parameters = [self._document.follow_object(declared.get(name)) for name in re.findall(r"\{([^}]*)\}", address)]
        securities = [operation.get("security"), *(server.get("security") for server in servers)]
        channel = Channel(
            address,
            action,
            [],
            self._merge_bindings(value.get("bindings"), operation.get("bindings")),
            list(map(_read_parameter, parameters)),
            list(itertools.chain.from_iterable(map(_list_addresses, servers))),
            _read_security(securities[0] or [way for ways in securities for way in as_list(ways)], self._source),
            select_rest(value, _CHANNEL)
            | _collect_server_rest(servers)
            | _collect_rest("a parameter", parameters, _VARIABLE)
            | _collect_rest("the operation", [operation], _USE)
            | _collect_rest("the reply", [self._document.follow(operation.get("reply"))], _USE),
        )
        first = self._channels.setdefault((address, action), channel)
        if replace(channel, messages=first.messages) != first:
            first.rest.setdefault("a further operation", []).append([channel.bindings, securities[0], channel.rest])
        directions = ((WEBHOOK if use.sends else REQUEST),) if is_socket else EVENT
        first.originals.append(value)
        if use.operation:
            key = use.path[-1] if use.path[-2:-1] == ("operations",) else ""
            first.operations.add(as_text(operation.get("operationId") or key))
        known_ids = {id(message.original) for message in first.messages}
        for raw, raw_path in use.messages:
            message = self._read_message(raw, raw_path, use)
            if id(message.original) not in known_ids:
                first.messages.append(replace(message, directions=directions))

    def finish(self, selected_addresses: set[str]) -> DescribedApi:
        channels = list(self._channels.values())
        # The names of channels and messages, by whether their channel is selected.
        names: dict[bool, set[str]] = {True: set(), False: set()}
        for channel in channels:
            used = {channel.address, *(message.name for message in channel.messages)}
            names[channel.address in selected_addresses] |= used
        api = MessageApi(self._document, channels, select_rest(self._source.value, _ASYNCAPI))
        return DescribedApi(api, frozenset(names[False] - names[True]))

    def _read_message(self, raw: Any, raw_path: Path, use: Use) -> Message:
        target, path = self._source.follow_with_path(raw, raw_path)
        message = {"contentType": self._source.value.get("defaultContentType")} | self._apply_traits(as_dict(target))
        name = self._messages.events.get(path, {}).get("name") or choose_name(message, path, use)
        holder = self._document.follow_object(message.get("payload"))
        message |= _collect_rest("the payload", [holder] if "schemaFormat" in holder else [], _PAYLOAD)
        correlation = self._document.follow(message.get("correlationId"))
        message |= _collect_rest("the correlation ID", [correlation], {"location": str})
        key = path[-1] if path and isinstance(path[-1], str) else None
        return Message(name, self._messages.find_payload(message, path)[0], message, key=key, original=target)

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
                settings = self._document.follow_object(binding) if isinstance(binding, dict) else {"binding": binding}
                merged[protocol] = merged.get(protocol, {}) | settings
        return merged


def _read_parameter(parameter: dict[str, Any]) -> Any:
    """In AsyncAPI 3, every parameter is a string."""
    limits = {name: parameter[name] for name in ("enum", "default") if name in parameter}
    return parameter.get("schema") or {"type": "string", **limits}


def _list_addresses(server: dict[str, Any]) -> Iterator[str]:
    host = as_text(server.get("host")) + as_text(server.get("pathname")) or as_text(server.get("url")).split("://")[-1]
    yield from expand_address(f"{as_text(server.get('protocol'))}://{host}", server.get("variables"))
