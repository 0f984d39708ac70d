"""Converts the messages of AsyncAPI to events: their content, their publisher and their consumers."""

import re
from dataclasses import dataclass
from typing import Any

from registry.design.compatibility.messages import Payload
from registry.design.definitions.schemas import read as read_json

from ..base import Path
from ..coercion import as_dict, as_list, as_text, make_unique, pick_value, to_line
from ..report import ImportReport
from .avro import inline_types, to_json_schema
from .schemas import ONE_EXAMPLE, Schemas, find_example_problem

MAX_SCHEMA_PARTS = 20


@dataclass(slots=True)
class Use:
    """How the application uses a channel."""

    sends: bool
    operation: dict[str, Any]
    path: Path
    messages: list[tuple[Any, Path]]


def choose_name(message: dict[str, Any], path: Path, use: Use) -> str:
    names = [message.get(field) for field in ("name", "messageId", "title")]
    last = use.operation.get("operationId") if path[-1:] == ("message",) else "".join(map(str, path[-1:]))
    return next((text for candidate in [*names, last] if (text := to_line(candidate))), "event")


def extract_payload(example: Any) -> Any:
    """Return the payload in the example of a message: plain data, JSON in a string, or nested as in AsyncAPI 2.0."""
    if not isinstance(example, dict):
        return None
    if "payload" not in example:
        inner = [nested for nested in example.values() if isinstance(nested, dict) and "payload" in nested]
        return extract_payload(inner[0]) if inner else None
    payload = example["payload"]
    if not isinstance(payload, str):
        return payload
    parsed = read_json(payload[:50_000])
    return payload if parsed.problem else parsed.value


class Messages:
    """The messages of one file. Each is read once, even if several channels use it."""

    def __init__(self, value: dict[str, Any], app: str, schemas: Schemas, report: ImportReport) -> None:
        self.value = value
        self.app = app
        self.schemas = schemas
        self.report = report
        self.events: dict[Path, dict[str, Any]] = {}
        self.topic_names: dict[Path, dict[str, None]] = {}
        self.names: set[str] = set()

    def resolve_message(self, raw: Any, path: Path) -> tuple[dict[str, Any] | None, Path]:
        """Return a message, including the content of its traits."""
        message, message_path = self.schemas.follow(raw, path)
        if not isinstance(message, dict):
            return None, message_path
        for trait in as_list(message.get("traits")):
            added = as_dict(self.schemas.follow(trait, (*message_path, "traits"))[0])
            headers = as_dict(self.schemas.follow(added.get("headers"), message_path)[0])
            own_headers = as_dict(self.schemas.follow(message.get("headers"), message_path)[0])
            properties = as_dict(headers.get("properties")) | as_dict(own_headers.get("properties"))
            message = added | message | {"headers": headers | own_headers | {"properties": properties}}
        return message, message_path

    def add(self, message: dict[str, Any], path: Path, use: Use, topic: dict[str, Any]) -> None:
        """Add the message as an event that the application sends or receives on a topic."""
        if path not in self.events:
            self.events[path] = self._build_event(message, path, use) | {"topic": topic["name"]}
        event = self.events[path]
        self.topic_names.setdefault(path, {})[topic["name"]] = None
        if event["topic"] != topic["name"]:
            # An event can't name several topics.
            event["topic"] = None
        if use.sends:
            event["published_by"] = self.app
        else:
            event["consumed_by"] = [self.app]
        key = as_dict(as_dict(as_dict(message.get("bindings")).get("kafka")).get("key"))
        if key and topic.get("key") and pick_value(key) != topic["key"]:
            note = f"This message has another key than its topic, which states {topic['key'][:100]}."
            self.report.note_left_out((*path, "bindings", "kafka", "key"), note, f"topics[{topic['name']}].key")
        if key and not topic.get("key"):
            topic["key"] = pick_value(key)
            key_path = (*path, "bindings", "kafka", "key")
            target = f"topics[{topic['name']}].key"
            if topic["key"]:
                self.report.note_taken(key_path, target, f"Message key: {topic['key'][:100]}")
            elif description := to_line(key.get("description"), 150):
                self.report.note_left_out(
                    key_path, f"The file describes the key as “{description}”. Enter the field's name.", target
                )

    def _build_event(self, message: dict[str, Any], path: Path, use: Use) -> dict[str, Any]:
        name = make_unique(choose_name(message, path, use), self.names)
        event: dict[str, Any] = {"name": name}
        self.report.note_taken(path, f"events[{name}]", f"Message {name[:100]}")
        payload, payload_path = self.find_payload(message, path)
        is_json = payload is not None and payload.language == "JSON Schema"
        headers = self._collect_properties(message.get("headers"), (*path, "headers"))
        attributes = self._collect_properties(payload.schema, payload_path) if payload and is_json else {}
        is_structured = "specversion" in attributes and "type" in attributes
        if is_structured:
            event |= self._read_envelope(attributes, (*payload_path, "properties"))
        elif payload is not None:
            event |= self._read_payload(payload, payload_path)
        media_type = to_line(message.get("contentType") or self.value.get("defaultContentType")) or ""
        if media_type != "application/json" and "cloudevents" not in media_type:
            event["media_type"] = media_type
        header_schemas = {re.sub("^(?:ce[-_]|cloudEvents[:_])", "", header): value for header, value in headers.items()}
        if "specversion" in header_schemas:
            event |= self._read_attributes(header_schemas)
            note = (
                "The CloudEvents attributes are sent as headers. The record shows them as an envelope around the data."
            )
            self.report.note_guessed((*path, "headers"), f"events[{name}].envelope", note)
        elif header_schemas:
            self.report.note_skipped(
                (*path, "headers"), f"Headers are not part of an event: {to_line(', '.join(header_schemas))}."
            )
        if is_structured or "specversion" in header_schemas or "cloudevents" in media_type:
            event["envelope"] = "cloudevents"
        example = self.pick_example(message, path)
        if "specversion" in as_dict(example) and (is_structured or "cloudevents" in media_type):
            event["example"] = self.schemas.dump_value(example, (*path, "examples"), "example")
            event |= {field: event.get(field) or to_line(example.get(field)) for field in ("type", "source")}
        elif payload is None or is_json or event.get("data_schema"):
            content = as_dict(example).get("data", example) if is_structured else example
            event["example"] = self._read_example(event, content, (*path, "examples"))
        elif example is not None:
            self.report.note_left_out((*path, "examples"), "The example is not imported: the payload is not JSON.")
        return event

    def pick_example(self, message: dict[str, Any], path: Path) -> Any:
        """Return the payload of the first example, or None."""
        examples_path = (*path, "examples")
        examples = [self.schemas.follow(raw, examples_path)[0] for raw in as_list(message.get("examples"))]
        if len(examples) > 1:
            self.report.note_skipped(examples_path, ONE_EXAMPLE)
        return next((payload for payload in map(extract_payload, examples) if payload is not None), None)

    def _collect_properties(self, schema: Any, path: Path) -> dict[str, Any]:
        """Include those of `allOf`, by which files extend a common envelope. The more specific keywords win."""
        properties: dict[str, Any] = {}
        waiting = [schema]
        for _ in range(MAX_SCHEMA_PARTS):
            if not waiting:
                break
            part = as_dict(self.schemas.follow(waiting.pop(), path)[0])
            waiting += as_list(part.get("allOf"))
            for name, raw in as_dict(part.get("properties")).items():
                if name in properties:
                    general, specific = (self.schemas.follow(side, path)[0] for side in (raw, properties[name]))
                    properties[name] = as_dict(general) | as_dict(specific)
                else:
                    properties[name] = raw
        return properties

    def find_payload(self, message: dict[str, Any], path: Path) -> tuple[Payload | None, Path]:
        """Return the schema of the payload with its language, and its location."""
        schema = message.get("payload")
        schema_path = (*path, "payload")
        kind = as_text(message.get("schemaFormat"))
        if "schemaFormat" in as_dict(self.schemas.follow(schema, schema_path)[0]):
            holder, holder_path = self.schemas.follow(schema, schema_path)
            kind = as_text(holder["schemaFormat"])
            schema = holder.get("schema")
            schema_path = (*holder_path, "schema")
        target, target_path = self.schemas.follow(schema, schema_path)
        if target is None:
            return None, target_path
        kind = kind.lower()
        content_type = as_text(message.get("contentType") or self.value.get("defaultContentType")).lower()
        if "avro" in kind or ("avro" in content_type and as_dict(target).get("type") == "record"):
            return Payload("Avro", inline_types(target, self._find_avro_type)), target_path
        if "protobuf" in kind or ("protobuf" in content_type and isinstance(target, str)):
            return Payload("Protobuf", target), target_path
        if "xml" in kind or "raml" in kind or isinstance(target, str):
            return Payload("another language", target), target_path
        return Payload("JSON Schema", target, original=schema), target_path

    def _find_avro_type(self, reference: str) -> Any:
        return self.schemas.follow({"$ref": reference}, ())[0] if reference.startswith("#") else None

    def dump_json_schema(self, payload: Payload | None, path: Path) -> str | None:
        """Return a payload as JSON Schema, or report that it has none."""
        if payload is None:
            return None
        if payload.language == "JSON Schema":
            return self.schemas.dump_schema(payload.schema, path)
        if payload.language == "Avro" and (converted := to_json_schema(payload.schema)):
            self.report.note_guessed(path, "events", "Converted from Avro to JSON Schema.")
            return self.schemas.dump_schema(converted, path)
        self.report.note_left_out(path, f"The payload is written in {payload.language}, and has no JSON Schema.")
        return None

    def _read_payload(self, payload: Payload, path: Path) -> dict[str, Any]:
        if payload.language == "Protobuf" and isinstance(payload.schema, str):
            return {"proto_schema": payload.schema}
        fields = {"data_schema": self.dump_json_schema(payload, path)}
        if payload.language == "Avro" and fields["data_schema"]:
            fields["avro_schema"] = self.schemas.dump_value(payload.schema, path, "Avro schema")
        return fields

    def _read_envelope(self, attributes: dict[str, Any], attributes_path: Path) -> dict[str, Any]:
        """Read a message whose payload is a CloudEvents envelope."""
        event = self._read_attributes(attributes)
        if "data" in attributes:
            event["data_schema"] = self.schemas.dump_schema(attributes["data"], (*attributes_path, "data"))
        self.report.note_taken(
            attributes_path, "events", "A CloudEvents envelope: its attributes and data were separated."
        )
        return event

    def _read_attributes(self, attributes: dict[str, Any]) -> dict[str, Any]:
        return {name: pick_value(attributes.get(name)) for name in ("type", "source", "subject")}

    def _read_example(self, event: dict[str, Any], content: Any, path: Path) -> str | None:
        """Return the file's example if it matches the schema."""
        text = None if content is None else self.schemas.dump_value(content, path, "example")
        if not text:
            return None
        target = f"events[{event['name']}].example"
        if mismatch := find_example_problem(event.get("data_schema"), text):
            self.report.note_left_out(path, f"Example does not match its schema: {mismatch[:200]}.", target)
            return None
        self.report.note_taken(path, target, "The file's example.")
        return text

    def finish(self) -> list[dict[str, Any]]:
        for path, event in self.events.items():
            if event["topic"] is None:
                topics = to_line(", ".join(self.topic_names[path]), 2_000)
                note = f"{event['name']} names no topic, because it is sent on several: {topics}."
                self.report.note_left_out(path, note, f"events[{event['name']}].topic")
        return list(self.events.values())
