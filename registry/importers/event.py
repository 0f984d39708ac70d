"""Imports a single schema or CloudEvent as an event: Avro, JSON Schema, or CloudEvents envelopes."""

import re
from collections.abc import Iterator
from typing import Any
from weakref import WeakKeyDictionary

from ..record.base import MAX_LIST_LENGTH
from ..record.characters import remove_hidden
from ..record.findings import InvalidRecord, Problem
from .avro import as_json_schema, full_name
from .base import Imported, Importer, ImportOptions, Ledger, Path, Role, by_names
from .cloudevents import event_source, event_type, example_made, owner
from .fitting import line, list_of, slug, text_of, unique
from .folders import Folder, in_file, stem
from .linking import linked_source
from .reference.interfaces import Interface
from .reference.schemas import event_entries
from .schemas import Schemas
from .source import Source, read_source

__all__ = ["EVENT"]

GENERAL = ("api", "avro", "data", "event", "events", "message", "messages", "model", "schema", "schemas", "www")
"""Parts of names that do not identify the publisher."""
SCHEMA_NAMES = ("$defs", "allOf", "anyOf", "definitions", "enum", "oneOf", "properties", "type")
WHERE = "If it is the body of a call, paste it into the operation under Contracts instead."
_AVRO_TYPES: WeakKeyDictionary[Folder, dict[str, tuple[str, Any]]] = WeakKeyDictionary()


def read(text: str, asked: ImportOptions) -> Imported:
    """Read a file in one of the three formats. Raises InvalidRecord for anything else."""
    source = linked_source(text, asked.file)
    return _Reading(source, asked).imported()


class _Reading:
    def __init__(self, source: Source, asked: ImportOptions) -> None:
        self.source = source
        self.asked = asked
        self.ledger = Ledger(lambda path: source.line_at(path) or 1, file_at=source.file_at)
        self.schemas = Schemas(source, self.ledger)
        self.own = asked.sides.own
        self.originals: dict[str, Any] = {}
        """The schemas as they are written, by name."""

    def imported(self) -> Imported:
        value = self.source.value
        first = value[0] if isinstance(value, list) and value else value
        if isinstance(first, dict) and "specversion" in first:
            events = list(self.envelopes(value if isinstance(value, list) else [value]))
        elif any(isinstance(each, dict) and each.get("type") == "record" for each in list_of(value) or [value]):
            events = list(self.records(value if isinstance(value, list) else [value]))
        elif isinstance(value, dict) and "fields" not in value and any(name in value for name in SCHEMA_NAMES):
            events = [self.json_schema(value)]
        else:
            raise _refused("is not an Avro record, JSON Schema or CloudEvent", "Choose a file that holds one of these.")
        role: Role = self.asked.sides.described or "provider"
        self.ledger.guessed((), "overview.type", "An event is sent without waiting for an answer: asynchronous.")
        document = {
            "overview": {"type": "asynchronous"},
            "parties": [{"role": role, "system": self.own}] if self.own else [],
            "events": events,
        }
        interface = Interface(
            self.originals, self.source.follow, recorded_schemas=self.schemas.recorded, extensible=frozenset({"fields"})
        )
        return self.ledger.imported(
            "event",
            document,
            title=line(events[0]["name"], 100) or "",
            reference=lambda: event_entries(events),
            interface=lambda: interface,
        )

    # Formats

    def records(self, values: list[Any]) -> Iterator[dict[str, Any]]:
        """Yield an event for each Avro record. Records with undeclared types are left out and reported."""
        if len(values) > MAX_LIST_LENGTH:
            self.ledger.left(
                (MAX_LIST_LENGTH,), f"A record has at most {MAX_LIST_LENGTH} events: the rest is not read."
            )
        beside = {full_name(each): each for each in values}
        self.originals |= beside
        read = [
            (value, as_json_schema(value, lambda name: beside.get(name) or self.declared(name)))
            for value in values[:MAX_LIST_LENGTH]
        ]
        if not any(made for _, made in read):
            message = "is an Avro record that names a type which is not declared in it"
            raise _refused(message, "Import it together with the .avsc file that declares the type.")
        names: set[str] = set()
        for index, (value, made) in enumerate(read):
            if made is None:
                said = "This Avro type is not a record, or names a type that is not declared in it."
                self.ledger.left((index,), said)
            else:
                yield self.avro(value, made, names)

    def declared(self, name: str) -> Any:
        """Return the Avro type with this full name from another file, or None."""
        main = self.asked.file
        if main is None:
            return None
        path, value = _avro_types(main.folder).get(name, ("", None))
        if not path and (path := main.find(f"{name.rpartition('.')[2]}.avsc", main.path) or ""):
            value = _types_in(main.folder, path).get(name)
        if value:
            main.used.add(path)
            self.originals[name] = value
        return value

    def avro(self, value: dict[str, Any], made: dict[str, Any], names: set[str]) -> dict[str, Any]:
        namespace, _, name = f"{text_of(value.get('namespace'))}.{text_of(value.get('name'))}".strip(".").rpartition(
            "."
        )
        self.ledger.guessed((), "events", "Converted from Avro to JSON Schema.")
        domain = ".".join(namespace.split(".")[:2]) if namespace.count(".") else ""
        return self.described(unique(line(name) or "event", names), made, domain, namespace.split(".")[2:])

    def json_schema(self, value: dict[str, Any]) -> dict[str, Any]:
        self.originals["Schema"] = value
        identifier = text_of(value.get("$id")) or text_of(value.get("id"))
        called = re.sub(r"(?:[.-]schema)?\.\w+$", "", identifier.rstrip("/#").rpartition("/")[2])
        self.ledger.guessed((), "events", f"Imported as the schema of an event's data. {WHERE}")
        return self.described(
            line(value.get("title")) or line(called) or self.file_name() or "event", value, owner("", [identifier]), []
        )

    def file_name(self) -> str | None:
        return line(stem(self.asked.file.path).removesuffix(".schema")) if self.asked.file else None

    def envelopes(self, values: list[Any]) -> Iterator[dict[str, Any]]:
        """Yield one event for each type of CloudEvent."""
        types: set[str] = set()
        names: set[str] = set()
        for index, value in enumerate(values):
            kind = text_of(value.get("type")) if isinstance(value, dict) else ""
            if kind in types or len(types) == MAX_LIST_LENGTH:
                continue
            types.add(kind)
            path: Path = (index,) if isinstance(self.source.value, list) else ()
            words = [each for each in kind.split(".") if each and not re.fullmatch(r"v?\d+", each)]
            name = unique(line(".".join(words[-2:])) or "event", names)
            self.guess_own(_places(text_of(value.get("source"))))
            self.ledger.took(path, f"events[{name}]", f"CloudEvent {kind[:200]}, kept as the example.")
            said = "A CloudEvent does not contain the schema of its data: add it beside the example."
            self.ledger.left((*path, "data"), said, f"events[{name}].data_schema")
            yield {
                "name": name,
                **{field: line(value.get(field)) for field in ("type", "source", "subject")},
                **self.sides(),
                "example": self.schemas.text(value, path, "example"),
            }

    # Common parts

    def described(self, name: str, schema: dict[str, Any], domain: str, places: list[str]) -> dict[str, Any]:
        """Return an event for the schema of its data, with the type, source and example that CloudEvents require."""
        self.guess_own(places)
        sides, at = self.sides(), f"events[{name}]"
        event = {"name": name, **sides, "data_schema": self.schemas.code(schema, ())}
        self.ledger.took((), at, f"Schema {name[:100]}")
        publisher = text_of(sides.get("published_by"))
        if made := event_type(self.asked.domain or domain, publisher, name):
            event["type"] = made
            self.ledger.guessed((), f"{at}.type", f"CloudEvents type {made[:200]}: derived from the domain and names.")
        if source := event_source(None, publisher):
            event["source"] = source
            self.ledger.guessed((), f"{at}.source", f"CloudEvents source {source[:200]}.")
        if event.get("type") and source and (example := example_made(event)):
            event["example"] = example
            self.ledger.guessed(
                (), f"{at}.example", "Example generated from the schema: replace its values with realistic ones."
            )
        return event

    def guess_own(self, places: list[str]) -> None:
        """Guess the system that publishes from a namespace or an address, unless it is already known."""
        named = (slug(each) for each in places if each.lower() not in GENERAL and not re.fullmatch(r"v?\d*", each))
        if not self.own and (found := next(filter(None, named), None)):
            self.own = found
            self.ledger.guessed((), f"parties[{found}]", f"{found} publishes, by its name in the file.")

    def sides(self) -> dict[str, Any]:
        if self.asked.sides.described == "consumer":
            return {"published_by": self.asked.sides.other, "consumed_by": [self.own] if self.own else []}
        return {"published_by": self.own}


def _avro_types(folder: Folder) -> dict[str, tuple[str, Any]]:
    """Return the top-level types of all .avsc files with their paths, by full name."""
    if folder not in _AVRO_TYPES:
        paths = [each for each in folder.files if each.lower().endswith(".avsc")]
        _AVRO_TYPES[folder] = {name: (path, each) for path in paths for name, each in _types_in(folder, path).items()}
    return _AVRO_TYPES[folder]


def _types_in(folder: Folder, path: str) -> dict[str, Any]:
    with in_file(path):
        value = read_source(remove_hidden(folder.text(path)), is_one_of_many=True).value
    return {full_name(each): each for each in list_of(value) or [value]}


def _places(source: str) -> list[str]:
    """Return the parts of a CloudEvents source that may name a system, taken from its host or its path."""
    found = re.match(r"(?:[a-z][a-z0-9+.-]*:)?//([^/:?#]+)", source, re.IGNORECASE)
    return found[1].split(".")[:-2] if found and found[1].count(".") > 1 else re.split("[/:]", source)[:5]


def _refused(message: str, fix: str) -> InvalidRecord:
    return InvalidRecord([Problem("", f"line 1, column 1: {message}", fix)])


EVENT = Importer(
    "event",
    "One event: Avro, JSON Schema or CloudEvents",
    by_names,
    read,
    (
        ("specversion", "type"),
        ("type", "name", "fields"),
        ("$schema",),
        ("type", "properties"),
        ("properties", "required"),
    ),
)
