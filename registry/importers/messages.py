"""Converts the messages of AsyncAPI to CloudEvents: their content, their publisher and their consumers."""

import re
from dataclasses import dataclass
from typing import Any

from .avro import to_json_schema
from .base import ImportOptions, Path
from .cloudevents import (
    build_envelope,
    build_event_source,
    build_event_type,
    extract_payload,
    generate_example,
    guess_domain,
)
from .coercion import as_dict, as_list, as_text, make_unique, pick_value, to_line
from .report import ImportReport
from .schemas import Schemas, find_example_problem

__all__ = ["Messages", "Use"]

MAX_EXAMPLES = 60
"""The maximum number of events with a generated example, because validating the examples takes time."""


@dataclass(slots=True)
class Use:
    """How the application uses a channel."""

    sends: bool
    operation: dict[str, Any]
    path: Path
    messages: list[tuple[Any, Path]]


class Messages:
    """The messages of one file. Each is read once, even if several channels use it."""

    def __init__(
        self, value: dict[str, Any], app: str, options: ImportOptions, schemas: Schemas, report: ImportReport
    ) -> None:
        self.value = value
        self.app = app
        self.options = options
        self.schemas = schemas
        self.report = report
        self.events: dict[Path, dict[str, Any]] = {}
        self.names: set[str] = set()
        self.payloads: dict[str, Any] = {}

    def resolve_message(self, raw: Any, path: Path) -> tuple[dict[str, Any] | None, Path]:
        """Return a message, including the content of its traits."""
        message, message_path = self.schemas.follow(raw, path)
        if not isinstance(message, dict):
            return None, message_path
        for trait in as_list(message.get("traits")):
            added = as_dict(self.schemas.follow(trait, (*message_path, "traits"))[0])
            headers = (
                as_dict(self.schemas.follow(added.get("headers"), message_path)[0]) if added.get("headers") else {}
            )
            message_headers = as_dict(message.get("headers"))
            merged_headers = {
                **headers,
                **message_headers,
                "properties": {**as_dict(headers.get("properties")), **as_dict(message_headers.get("properties"))},
            }
            message = {**added, **message, "headers": merged_headers}
        return message, message_path

    def add(self, message: dict[str, Any], path: Path, use: Use, topic: dict[str, Any]) -> None:
        """Add the message as an event that the application sends or receives on a topic."""
        if path not in self.events:
            self.events[path] = self._build_event(message, path, use)
        event = self.events[path]
        if use.sends:
            event["published_by"] = self.app
        else:
            event["consumed_by"] = [self.app]
        key = as_dict(as_dict(as_dict(message.get("bindings")).get("kafka")).get("key"))
        if key and not topic.get("key"):
            topic["key"] = pick_value(key)
            key_path, target = (*path, "bindings", "kafka", "key"), f"topics[{topic['name']}].key"
            if topic["key"]:
                self.report.note_taken(key_path, target, f"Message key: {topic['key'][:100]}")
            elif description := to_line(key.get("description"), 150):
                self.report.note_left_out(
                    key_path, f"The file describes the key as “{description}”. Enter the field's name.", target
                )

    def _build_event(self, message: dict[str, Any], path: Path, use: Use) -> dict[str, Any]:
        names = [message.get(field) for field in ("name", "messageId", "title")]
        last = use.operation.get("operationId") if path[-1:] == ("message",) else "".join(map(str, path[-1:]))
        name = make_unique(
            next((text for candidate in [*names, last] if (text := to_line(candidate))), None) or "event", self.names
        )
        event: dict[str, Any] = {"name": name}
        self.report.note_taken(path, f"events[{name}]", f"Message {name[:100]}")
        payload, payload_path, readable = self.find_payload(message, path)
        headers = as_dict(self.schemas.follow(message.get("headers"), (*path, "headers"))[0])
        attributes = as_dict(as_dict(payload).get("properties"))
        if "specversion" in attributes and "type" in attributes:
            event |= self._read_envelope(attributes, (*payload_path, "properties"), message, path)
        elif payload is not None and readable:
            event["data_schema"] = self.schemas.dump_schema(payload, payload_path)
        header_schemas = {
            re.sub("^ce[-_]", "", header): value for header, value in as_dict(headers.get("properties")).items()
        }
        if "specversion" in header_schemas:
            event |= self._read_attributes(header_schemas)
        elif header_schemas:
            self.report.note_skipped(
                (*path, "headers"), f"Headers are not part of an event: {to_line(', '.join(header_schemas))}."
            )
        if readable:
            examples = map(extract_payload, as_list(message.get("examples")))
            self.payloads[name] = next((example for example in examples if example is not None), None)
        return event

    def find_payload(self, message: dict[str, Any], path: Path) -> tuple[Any, Path, bool]:
        """Return the schema of the payload, its location, and whether it can be imported."""
        payload, payload_path = message.get("payload"), (*path, "payload")
        kind = as_text(message.get("schemaFormat")) + as_text(message.get("contentType"))
        if isinstance(payload, dict) and "schemaFormat" in payload:
            kind += as_text(payload["schemaFormat"])
            payload, payload_path = payload.get("schema"), (*payload_path, "schema")
        if isinstance(payload, dict) and isinstance(payload.get("$ref"), str):
            target, target_path = self.schemas.follow(payload, payload_path)
            if "avro" not in kind.lower() or target is None:
                return target, target_path, target is not None
            payload, payload_path = target, target_path
        if "avro" in kind.lower() and (converted := to_json_schema(payload)):
            self.report.note_guessed(payload_path, "events", "Converted from Avro to JSON Schema.")
            return converted, payload_path, True
        for schema_format in ("avro", "protobuf", "xml", "raml"):
            if schema_format in kind.lower():
                self.report.note_left_out(
                    payload_path, f"The payload is written in {schema_format}; an event has a JSON Schema."
                )
                return payload, payload_path, False
        return payload, payload_path, True

    def _read_envelope(
        self, attributes: dict[str, Any], attributes_path: Path, message: dict[str, Any], path: Path
    ) -> dict[str, Any]:
        """Read a message whose payload is a CloudEvents envelope."""
        event = self._read_attributes(attributes)
        if "data" in attributes:
            event["data_schema"] = self.schemas.dump_schema(attributes["data"], (*attributes_path, "data"))
        self.report.note_taken(
            attributes_path, "events", "A CloudEvents envelope: its attributes and data were separated."
        )
        for index, example in enumerate(as_list(message.get("examples"))[:1]):
            payload = as_dict(example).get("payload")
            if "specversion" in as_dict(payload):
                event["example"] = self.schemas.dump_value(payload, (*path, "examples", index), "example")
        return event

    def _read_attributes(self, attributes: dict[str, Any]) -> dict[str, Any]:
        return {name: pick_value(attributes.get(name)) for name in ("type", "source", "subject")}

    def finish(self, hosts: list[str]) -> list[dict[str, Any]]:
        """Return the events, with the type, source and example that CloudEvents require."""
        mail = as_dict(as_dict(self.value.get("info")).get("contact")).get("email")
        identifier = as_text(self.value.get("id")).removeprefix("urn:")
        domain = self.options.domain or guess_domain(mail, [identifier, *hosts])
        for count, (path, event) in enumerate(self.events.items()):
            is_publisher = "published_by" in event
            publisher, pointer = self.app if is_publisher else self.options.sides.other, f"events[{event['name']}]"
            if not event.get("type") and (guessed_type := build_event_type(domain, publisher, event["name"])):
                event["type"] = guessed_type
                self.report.note_guessed(
                    path,
                    f"{pointer}.type",
                    f"CloudEvents type {guessed_type[:200]}: derived from the domain and names.",
                )
            source = build_event_source(self.value.get("id") if is_publisher else None, publisher)
            if not event.get("source") and source:
                event["source"] = source
                self.report.note_guessed(path, f"{pointer}.source", f"CloudEvents source {source[:200]}.")
            if event.get("type") and event.get("source") and not event.get("example") and count < MAX_EXAMPLES:
                event["example"] = self._build_example(event, path, f"{pointer}.example")
        return list(self.events.values())

    def _build_example(self, event: dict[str, Any], path: Path, target: str) -> str | None:
        """Return the file's example in an envelope if that is valid, or else one generated from the schema."""
        kind = as_text(self.value.get("defaultContentType")) or "application/json"
        schema, payload = event.get("data_schema"), self.payloads.get(event["name"])
        if payload is not None:
            text = self.schemas.dump_value(build_envelope(event, payload, kind), (*path, "examples"), "example")
            mismatch = find_example_problem(schema, text, "data") if text else ""
            if text and not mismatch:
                self.report.note_taken((*path, "examples"), target, "The file's example, in a CloudEvents envelope.")
                return text
            if mismatch:
                self.report.note_left_out(
                    (*path, "examples"), f"Example does not match its schema: {mismatch[:200]}.", target
                )
        generated = generate_example(event)
        if generated is None:
            return None
        self.report.note_guessed(
            path, target, "Example generated from the schema: replace its values with realistic ones."
        )
        return generated
