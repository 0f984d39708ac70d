"""Imports a single schema or CloudEvent as an event: Avro, JSON Schema, or CloudEvents envelopes."""

import re
from collections.abc import Iterator
from typing import Any
from weakref import WeakKeyDictionary

from registry.design.compatibility.messages import Payload
from registry.design.record.base import MAX_LIST_LENGTH
from registry.design.record.characters import remove_hidden

from ..base import Importer, ImportOptions, ImportResult, Path, Role, accept_nothing
from ..coercion import as_list, as_text, make_unique, to_line, to_slug
from ..reading.files import refuse
from ..reading.folders import Folder, get_stem, in_file
from ..reading.linking import read_linked_source
from ..reading.source import Source, read_source
from ..reference.schemas import iter_event_entries
from ..report import ImportReport
from .avro import get_full_name, inline_types, to_json_schema
from .interfaces import build_event_api
from .schemas import Schemas

GENERIC_WORDS = ("api", "avro", "data", "event", "events", "message", "messages", "model", "schema", "schemas", "www")
"""Parts of names that do not identify the publisher."""
SCHEMA_NAMES = ("$defs", "allOf", "anyOf", "definitions", "enum", "oneOf", "properties", "type")
BODY_ADVICE = "If it is the body of a call, paste it into the operation under Contracts instead."
_VERSION = re.compile(r"v?\d*")
_AVRO_TYPES: WeakKeyDictionary[Folder, dict[str, tuple[str, Any]]] = WeakKeyDictionary()


def read(text: str, options: ImportOptions) -> ImportResult:
    """Read a file in one of the three formats. Raises InvalidRecord for anything else."""
    source = read_linked_source(text, options.file)
    return _EventReader(source, options).read()


class _EventReader:
    def __init__(self, source: Source, options: ImportOptions) -> None:
        self.source = source
        self.options = options
        self.report = ImportReport(lambda path: source.get_line(path) or 1, file_at=source.get_file)
        self.schemas = Schemas(source, self.report)
        self.own = options.sides.own
        self.payloads: dict[str, Payload] = {}
        """The schemas as they are written, by the name of their event."""

    def read(self) -> ImportResult:
        value = self.source.value
        first = value[0] if isinstance(value, list) and value else value
        if isinstance(first, dict) and "specversion" in first:
            events = list(self.read_envelopes(value if isinstance(value, list) else [value]))
        elif any(isinstance(entry, dict) and entry.get("type") == "record" for entry in as_list(value) or [value]):
            events = list(self.iter_record_events(value if isinstance(value, list) else [value]))
        elif isinstance(value, dict) and "fields" not in value and any(name in value for name in SCHEMA_NAMES):
            events = [self.read_json_schema(value)]
        else:
            message = "line 1, column 1: is not an Avro record, JSON Schema or CloudEvent"
            refuse(message, "Choose a file that holds one of these.")
        role: Role = self.options.sides.described or "provider"
        self.report.note_guessed((), "overview.type", "An event is sent without waiting for an answer: asynchronous.")
        document = {
            "overview": {"type": "asynchronous"},
            "parties": [{"role": role, "system": self.own}] if self.own else [],
            "events": events,
        }
        return self.report.finish(
            "event",
            document,
            title=to_line(events[0]["name"], 100) or "",
            reference=lambda: iter_event_entries(events),
            build_api=(lambda: build_event_api(self.source, self.payloads)) if self.payloads else None,
        )

    # Formats

    def iter_record_events(self, values: list[Any]) -> Iterator[dict[str, Any]]:
        """Yield an event for each Avro record. Records with undeclared types are left out and reported."""
        if len(values) > MAX_LIST_LENGTH:
            self.report.note_left_out(
                (MAX_LIST_LENGTH,), f"A record has at most {MAX_LIST_LENGTH} events: the rest is not read."
            )
        siblings = {get_full_name(schema): schema for schema in values}

        def find_type(name: str) -> Any:
            return siblings.get(name) or self.find_external_type(name)

        converted = [(value, to_json_schema(value, find_type)) for value in values[:MAX_LIST_LENGTH]]
        if not any(schema for _, schema in converted):
            message = "line 1, column 1: is an Avro record that names a type which is not declared in it"
            refuse(message, "Import it together with the .avsc file that declares the type.")
        names: set[str] = set()
        for index, (value, schema) in enumerate(converted):
            if schema is None:
                note = "This Avro type is not a record, or names a type that is not declared in it."
                self.report.note_left_out((index,), note)
            else:
                yield self.build_avro_event(inline_types(value, find_type), schema, names)

    def find_external_type(self, name: str) -> Any:
        """Return the Avro type with this full name from another file, or None."""
        main = self.options.file
        if main is None:
            return None
        path, value = _index_avro_types(main.folder).get(name, ("", None))
        if not path and (path := main.find(f"{name.rpartition('.')[2]}.avsc", main.path) or ""):
            value = _read_types(main.folder, path).get(name)
        if value:
            main.used.add(path)
        return value

    def build_avro_event(self, value: dict[str, Any], schema: dict[str, Any], names: set[str]) -> dict[str, Any]:
        full_name = f"{as_text(value.get('namespace'))}.{as_text(value.get('name'))}"
        namespace, _, name = full_name.strip(".").rpartition(".")
        self.report.note_guessed((), "events", "Converted from Avro to JSON Schema.")
        # A namespace begins with a reversed domain, such as com.example, which names no system.
        event = self.build_event(make_unique(to_line(name) or "event", names), schema, namespace.split(".")[2:])
        self.payloads[event["name"]] = Payload("Avro", value)
        return event | {"avro_schema": self.schemas.dump_value(value, (), "Avro schema")}

    def read_json_schema(self, value: dict[str, Any]) -> dict[str, Any]:
        identifier = as_text(value.get("$id")) or as_text(value.get("id"))
        name_from_id = re.sub(r"(?:[.-]schema)?\.\w+$", "", identifier.rstrip("/#").rpartition("/")[2])
        self.report.note_guessed((), "events", f"Imported as the schema of an event's data. {BODY_ADVICE}")
        name = to_line(value.get("title")) or to_line(name_from_id) or self.get_file_name() or "event"
        self.payloads[name] = Payload("JSON Schema", value)
        return self.build_event(name, value, [])

    def get_file_name(self) -> str | None:
        return to_line(get_stem(self.options.file.path).removesuffix(".schema")) if self.options.file else None

    def read_envelopes(self, values: list[Any]) -> Iterator[dict[str, Any]]:
        """Yield one event for each type of CloudEvent."""
        types: set[str] = set()
        names: set[str] = set()
        for index, value in enumerate(values):
            kind = as_text(value.get("type")) if isinstance(value, dict) else ""
            if kind in types or len(types) == MAX_LIST_LENGTH:
                continue
            types.add(kind)
            path: Path = (index,) if isinstance(self.source.value, list) else ()
            words = [word for word in kind.split(".") if word and not re.fullmatch(r"v?\d+", word)]
            name = make_unique(to_line(".".join(words[-2:])) or "event", names)
            self.guess_system(_split_source(as_text(value.get("source"))))
            self.report.note_taken(path, f"events[{name}]", f"CloudEvent {kind[:200]}, kept as the example.")
            note = "A CloudEvent does not contain the schema of its data: add it beside the example."
            self.report.note_left_out((*path, "data"), note, f"events[{name}].data_schema")
            yield {
                "name": name,
                **{field: to_line(value.get(field)) for field in ("type", "source")},
                "envelope": "cloudevents",
                **self.get_sides(),
                "example": self.schemas.dump_value(value, path, "example"),
            }

    # Common parts

    def build_event(self, name: str, schema: dict[str, Any], name_parts: list[str]) -> dict[str, Any]:
        """Return an event for the schema of its data."""
        self.guess_system(name_parts)
        self.report.note_taken((), f"events[{name}]", f"Schema {name[:100]}")
        return {"name": name, **self.get_sides(), "data_schema": self.schemas.dump_schema(schema, ())}

    def guess_system(self, name_parts: list[str]) -> None:
        """Guess the system that publishes from a namespace or an address, unless it is already known."""
        candidates = [part for part in name_parts if part.lower() not in GENERIC_WORDS and not _VERSION.fullmatch(part)]
        if not self.own and (system := next(filter(None, map(to_slug, candidates)), None)):
            self.own = system

    def get_sides(self) -> dict[str, Any]:
        if self.options.sides.described == "consumer":
            return {"published_by": self.options.sides.other, "consumed_by": [self.own] if self.own else []}
        return {"published_by": self.own}


def _index_avro_types(folder: Folder) -> dict[str, tuple[str, Any]]:
    """Return the top-level types of all .avsc files with their paths, by full name."""
    if folder not in _AVRO_TYPES:
        paths = [name for name in folder.files if name.lower().endswith(".avsc")]
        _AVRO_TYPES[folder] = {
            name: (path, schema) for path in paths for name, schema in _read_types(folder, path).items()
        }
    return _AVRO_TYPES[folder]


def _read_types(folder: Folder, path: str) -> dict[str, Any]:
    with in_file(path):
        value = read_source(remove_hidden(folder.read_text(path)), is_one_of_many=True).value
    return {get_full_name(schema): schema for schema in as_list(value) or [value]}


def _split_source(source: str) -> list[str]:
    """Return the parts of a CloudEvents source that may name a system, taken from its host or its path."""
    match = re.match(r"(?:[a-z][a-z0-9+.-]*:)?//([^/:?#]+)", source, re.IGNORECASE)
    # The last two parts of a host are its domain.
    return match[1].split(".")[:-2] if match and match[1].count(".") > 1 else re.split("[/:]", source)[:5]


_SCHEMA_SIGNS = (("$schema",), ("type", "properties"), ("properties", "required"))
NAMES = (("specversion", "type"), ("type", "name", "fields"), *_SCHEMA_SIGNS)
EVENT = Importer("event", "One event: Avro, JSON Schema or CloudEvents", accept_nothing, read, NAMES)
