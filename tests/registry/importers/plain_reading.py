"""A plain reading of OpenAPI, Swagger and AsyncAPI, which judges imports. It shares no code with the registry.

Each fact of an operation or a message has to be in the record, or the report has to say that it isn't.
"""

import json
import re
from collections.abc import Iterator
from typing import Any, NamedTuple
from urllib.parse import unquote

METHODS = ("get", "put", "post", "delete", "patch", "head", "options")
TOKENS = {"bearer_jwt", "oauth2_client_credentials"}
RECORD_TYPES = {"oauth2": TOKENS, "openidconnect": TOKENS, "bearer": TOKENS}
RECORD_TYPES |= {name: {"basic"} for name in ("basic", "userpassword", "plain", "scramsha256", "scramsha512")}
RECORD_TYPES |= {"apikey": {"api_key"}, "httpapikey": {"api_key"}, "mutualtls": {"mtls"}, "x509": {"mtls"}}
Credentials = list[tuple[dict[str, Any], list[str]]]
"""Schemes that are needed together, each with its scopes."""


class Node:
    """A value of the file and its JSON pointer, after following references."""

    def __init__(self, root: Any, value: Any, pointer: str = "") -> None:
        while isinstance(value, dict) and str(value.get("$ref")).startswith("#/"):
            pointer, value = unquote(value["$ref"][1:]), root
            for step in pointer.split("/")[1:]:
                value = _index(value).get(step.replace("~1", "/").replace("~0", "~"))
        self.root, self.value, self.pointer = root, value, pointer

    def __getitem__(self, key: str) -> Node:
        step = key.replace("~", "~0").replace("/", "~1")
        return Node(self.root, _index(self.value).get(key), f"{self.pointer}/{step}")

    def __bool__(self) -> bool:
        return self.value is not None

    def __iter__(self) -> Iterator[Node]:
        return (self[key] for key in _index(self.value))

    def items(self) -> list[tuple[str, Node]]:
        return [(key, self[key]) for key in _index(self.value)]


def _index(value: Any) -> dict[str, Any]:
    if isinstance(value, list):
        return {str(position): element for position, element in enumerate(value)}
    return value if isinstance(value, dict) else {}


class Difference(NamedTuple):
    """A fact that the record doesn't match. The report needs a note at or below `pointer` that matches `words`."""

    fact: str
    pointer: str
    words: str


def list_silent_differences(description: dict[str, Any], imported: Any) -> list[Difference]:
    file = Node(description, description)
    compare = _compare_messages if file["asyncapi"] else _compare_operations
    notes = [*imported.left_out, *(note for note in imported.understood if note.kind == "guessed")]
    differences = dict.fromkeys(compare(file, imported))
    return [difference for difference in differences if not any(_lists(note, difference) for note in notes)]


def _lists(note: Any, difference: Difference) -> bool:
    is_there = f"{note.path_in_source}/".startswith(f"{difference.pointer}/")
    return is_there and re.search(difference.words, note.text, re.IGNORECASE) is not None


def _compare_operations(file: Node, imported: Any) -> Iterator[Difference]:
    contract = imported.document["contracts"][0]
    rows = {(row["method"].lower(), row.get("path")): row for row in contract.get("operations", [])}
    authentication = contract.get("authentication", {})
    needed_scopes = set()
    is_security_stated = '"security": [{' in json.dumps(file.value)
    for path, item in file["paths"].items():
        for method in filter(item.__getitem__, METHODS):
            operation, row = item[method], rows.get((method, path))
            if method in ("post", "patch") and _is_repeated_without_key(contract, row, path, item, operation):
                yield Difference("safety to repeat", operation.pointer, "repeat")
            if row is None:
                yield Difference("operation", operation.pointer, "select")
                continue
            servers = operation["servers"] or item["servers"] or file["servers"]
            yield from _compare_servers(servers, contract)
            choices = _read_security(file, operation["security"] or file["security"])
            needed_scopes |= {scope for choice in choices for _, scopes in choice for scope in scopes}
            if authentication.get("type", "none") != "none" and not is_security_stated:
                yield Difference("assumed credentials", "", "assumed")
            elif not any(_satisfies(authentication, choice) for choice in choices):
                yield Difference("credentials", operation.pointer, "credential")
            timeout = contract.get("policy", {}).get("timeouts", {}).get("total_ms")
            if timeout and not (file["x-timeout"] or operation["x-timeout"]):
                yield Difference("another operation's timeout", operation.pointer, "timeout")
            yield from _compare_bodies(operation, row)
            yield from _compare_details(item, operation)
            if len(choices) == 1 and _satisfies(authentication, choices[0]):
                yield from _compare_flows(choices[0], authentication)
    if set(authentication.get("scopes", [])) - needed_scopes:
        yield Difference("needless scopes", "", "scopes that it offers")


def _compare_details(item: Node, operation: Node) -> Iterator[Difference]:
    for parameter in (*item["parameters"], *operation["parameters"]):
        schema = parameter["schema"] or parameter
        is_restricted = any(schema[key] for key in ("minimum", "maximum", "maxLength", "default", "format", "enum"))
        if is_restricted and parameter["in"].value not in ("body", "formData"):
            yield Difference("values of a parameter", "", "limits, defaults, formats")
    if any(response["headers"].value for response in operation["responses"]):
        yield Difference("response headers", "", "response headers")


def _compare_flows(credentials: Credentials, authentication: Any) -> Iterator[Difference]:
    for scheme, _ in credentials:
        for url in re.findall(r'"(?:authorization|token|openIdConnect)Url": "(http[^"]+)"', json.dumps(scheme)):
            if url != authentication.get("token_endpoint"):
                yield Difference("way to get a token", "", re.escape(url))


def _is_repeated_without_key(contract: Any, row: Any, path: str, item: Node, operation: Node) -> bool:
    parameters = [*item["parameters"], *operation["parameters"]]
    headers = [parameter["name"].value.lower() for parameter in parameters if parameter["in"].value == "header"]
    if not contract.get("idempotent") or contract.get("idempotency_header", "").lower() in headers:
        return False
    for policy in contract.get("policy", {}).get("operations", []):
        if policy.get("path") == path or (row and policy["operation"] == row["name"]):
            return policy.get("idempotent") is not False
    return True


def _compare_servers(servers: Any, contract: Any) -> Iterator[Difference]:
    urls = [row["url"].rstrip("/") for row in contract.get("base_urls", [])]
    for server in servers:
        url = server["url"].value or f"{server['host'].value}{server['pathname'].value or ''}"
        if server["protocol"] and "://" not in url:
            url = f"{server['protocol'].value}://{url}"
        for name, variable in server["variables"].items():
            url = url.replace(f"{{{name}}}", str(variable["default"].value))
        if url.rstrip("/") not in urls:
            words = "instead" if "://" in url else "instead|no complete URL"
            yield Difference("server", "", words)


def _read_security(file: Node, security: Node) -> list[Credentials]:
    schemes = file["components"]["securitySchemes"] or file["securityDefinitions"]
    choices = []
    for choice in security:
        if isinstance(choice["type"].value, str):
            choices.append([(choice.value, choice["scopes"].value or [])])
        else:
            choices.append([(schemes[name].value or {}, scopes.value or []) for name, scopes in choice.items()])
    return choices or [[]]


def _satisfies(authentication: Any, credentials: Credentials) -> bool:
    stated_types = list(filter(None, (authentication.get("type"), authentication.get("second_type"))))
    if not credentials:
        return stated_types in ([], ["none"])
    for scheme, scopes in credentials:
        kind = scheme.get("scheme") if scheme.get("type") == "http" else scheme.get("type")
        if RECORD_TYPES.get(str(kind).lower(), set()).isdisjoint(stated_types):
            return False
        if not set(scopes) <= set(authentication.get("scopes", [])):
            return False
        words = f"{authentication.get('header')} {authentication.get('details')} header"
        if "name" in scheme and "in" in scheme and not (scheme["name"] in words and scheme["in"] in words):
            return False
    return len(credentials) == len(stated_types)


def _compare_bodies(operation: Node, row: Any) -> Iterator[Difference]:
    examples = {str(response["status"]): response.get("body_example") for response in row.get("responses", [])}
    bodies = [(operation["requestBody"], row.get("request_example"))]
    for status, response in operation["responses"].items():
        if status in examples:
            bodies.append((response, examples[status]))
        elif status[0] in "123":
            yield Difference("response", operation.pointer, status)
        elif response["content"].value:
            yield Difference("error body", "", "bodies of errors")
    for body, text in bodies:
        for media in body["content"]:
            stated = [example["value"] or example for example in media["examples"]]
            for example in filter(None, (media["example"], *stated)):
                if not _is_same_example(example.value, text and json.loads(text)):
                    yield Difference("example", media.pointer, "example|same body")


def _is_same_example(stated: Any, recorded: Any) -> bool:
    if isinstance(stated, str) and isinstance(recorded, dict | list):
        stated = json.loads(stated)
    return bool(stated == recorded)


def _iter_uses(file: Node) -> Iterator[tuple[str, Node, Node, list[Node]]]:
    """Yield the address, the channel, the operation and the messages."""
    for key, channel in file["channels"].items():
        for operation in filter(None, (channel["publish"], channel["subscribe"])):
            messages = operation["message"]["oneOf"] or filter(None, [operation["message"]])
            yield key, channel, operation, list(messages)
        address = channel["address"].value or ""
        yield address, channel, channel["no operation"], list(channel["messages"])
        for operation in file["operations"]:
            if operation["channel"].pointer == channel.pointer:
                yield address, channel, operation, list(operation["messages"])


def _compare_messages(file: Node, imported: Any) -> Iterator[Difference]:
    contracts = imported.document.get("contracts", [])
    parts = {f"events[{event['name']}]": event for event in imported.document.get("events", [])}
    for contract in contracts:
        for frame in contract.get("definition", {}).get("frames", []):
            parts[f"contracts[{contract['name']}].definition.frames[{frame['name']}]"] = frame
        if contract["protocol"] == "websocket":
            sockets = [server for server in file["servers"] if server["protocol"].value.startswith(("ws", "http"))]
            yield from _compare_servers(sockets, contract)
    holders = list(file["servers"])
    for address, channel, operation, messages in _iter_uses(file):
        holders.append(operation)
        for message in messages:
            targets = [note.target_pointer for note in imported.understood if note.path_in_source == message.pointer]
            rows = [parts[target] for target in targets if target in parts]
            if not rows:
                yield Difference("message", channel.pointer, "not imported|not selected")
                continue
            addresses = {address, channel["bindings"]["kafka"]["topic"].value}
            addresses |= {channel["bindings"]["amqp"][kind]["name"].value for kind in ("queue", "exchange")}
            if address and addresses.isdisjoint(row.get("topic") or row.get("channel", "") for row in rows):
                yield Difference("address", message.pointer, re.escape(address))
            yield from _compare_content(file, message, rows[0])
    stated = [contract.get("authentication", {}) for contract in contracts] or [{}]
    for holder in holders:
        choices = _read_security(file, holder["security"])
        if choices != [[]] and not any(_satisfies(method, choice) for method in stated for choice in choices):
            yield Difference("credentials", holder.pointer, "credential")


def _list_properties(schema: Node) -> set[str]:
    return set(_index(schema["properties"].value)).union(*map(_list_properties, schema["allOf"]))


def _compare_content(file: Node, message: Node, row: Any) -> Iterator[Difference]:
    headers = set().union(*(_list_properties(holder["headers"]) for holder in (message, *message["traits"])))
    is_binary = "sent_by" not in row and any(header.endswith("specversion") for header in headers)
    media_type = (message["contentType"] or file["defaultContentType"]).value or ""
    is_structured = "specversion" in _list_properties(message["payload"]) or "cloudevents" in media_type
    has_envelope = "sent_by" not in row and row.get("envelope") == "cloudevents"
    describes_envelope = "specversion" in (row.get("data_schema") or row.get("body_schema", ""))
    if has_envelope + describes_envelope != (is_binary or is_structured):
        yield Difference("envelope", message.pointer, "envelope is")
    if headers:
        yield Difference("headers", message.pointer, "headers")
    recorded = json.loads(row.get("example", "null"))
    for example in message["examples"]:
        stated = example["payload"].value
        is_wrapped = has_envelope and "specversion" in _index(recorded) and "specversion" not in _index(stated)
        if stated is not None and not _is_same_example(stated, recorded["data"] if is_wrapped else recorded):
            yield Difference("example", f"{message.pointer}/examples", "example")
