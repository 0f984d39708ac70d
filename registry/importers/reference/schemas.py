"""Lists the fields of JSON schemas. A schema with a name is listed once, and linked from where it is used."""

import itertools
import json
from collections import deque
from collections.abc import Iterator
from typing import Any

from ..base import Path
from ..coercion import as_dict, as_list, as_text, to_line, to_prose
from ..reading.source import Source, format_reference
from .entries import Entry, Row

MAX_ROWS = 500
MAX_DEPTH = 12
LIMITS = ("default", "const", "minimum", "maximum", "minLength", "maxLength", "minItems", "maxItems", "pattern")
CHOICES = {"allOf": "all of", "oneOf": "one of", "anyOf": "any of"}


class SchemaTables:
    def __init__(self, source: Source) -> None:
        self.source = source
        self._names: dict[Path, str] = {}
        self._uses: dict[str, int] = {}
        self._pending: deque[tuple[str, Any]] = deque()

    def list_rows(self, schema: Any, name: str) -> list[Row]:
        """Return a row for the schema, followed by those of its fields."""
        fields = list(itertools.islice(self._iter_field_rows(as_dict(schema), "", 0), MAX_ROWS + 1))
        fields[MAX_ROWS:] = [Row("…", text="Further fields are in the file.")] if fields[MAX_ROWS:] else []
        return [self.build_row(name, schema), *fields]

    def build_row(self, name: str, schema: Any, *, is_required: bool = False) -> Row:
        value = as_dict(schema)
        kind, link = self._describe_type(value)
        facts = [as_text(value.get("description"))]
        if choices := as_list(value.get("enum")):
            facts.append(f"One of: {', '.join(as_text(choice) or 'null' for choice in choices[:500])}.")
        facts += [
            f"{keyword}: {as_text(value[keyword])}."
            for keyword in LIMITS
            if keyword in value and as_text(value[keyword])
        ]
        facts += [f"{flag}." for flag in ("deprecated", "nullable", "readOnly", "writeOnly") if value.get(flag) is True]
        return Row(name, kind, to_line(" ".join(facts), 2_000) or "", is_required, link)

    def iter_named_schemas(self) -> Iterator[Entry]:
        """Yield the schemas that rows link to, and all others that the file declares."""
        root = as_dict(self.source.value)
        for path, declared in (
            (("components", "schemas"), as_dict(root.get("components")).get("schemas")),
            (("definitions",), root.get("definitions")),
        ):
            for name, schema in as_dict(declared).items():
                self._register_name(*self.source.follow_with_path(schema, (*self.source.moved.get(path, path), name)))
        while self._pending:
            name, schema = self._pending.popleft()
            summary = to_line(as_dict(schema).get("title")) or ""
            yield Entry(
                "Schema", name, summary if summary != name else "", tables={"Fields": self.list_rows(schema, name)}
            )

    def _register_name(self, schema: Any, path: Path) -> str:
        if path not in self._names:
            name = (to_line(path[-1], 200) if path else None) or "root"
            self._uses[name] = count = self._uses.get(name, 0) + 1
            self._names[path] = name if count == 1 else f"{name} ({count})"
            self._pending.append((self._names[path], schema))
        return self._names[path]

    def _describe_type(self, schema: dict[str, Any]) -> tuple[str, str]:
        if isinstance(schema.get("$ref"), str):
            target, path = self.source.follow_with_path(schema, ())
            name = "" if target is schema else self._register_name(target, path)
            return name or format_reference(schema["$ref"]), name
        if isinstance(schema.get("items"), dict):
            kind, link = self._describe_type(schema["items"])
            return f"array of {kind or 'any'}", link
        kind = as_text(schema.get("type")) or " or ".join(map(as_text, as_list(schema.get("type"))))
        return f"{kind} ({as_text(schema['format'])})" if "format" in schema else kind, ""

    def _iter_field_rows(self, schema: dict[str, Any], prefix: str, depth: int) -> Iterator[Row]:
        if depth > MAX_DEPTH:
            return
        required = set(map(as_text, as_list(schema.get("required"))))
        properties = as_dict(self.source.follow(schema.get("properties")))
        others = {"*": extra} if (extra := as_dict(schema.get("additionalProperties"))) else {}
        for name, subschema in itertools.chain(properties.items(), others.items()):
            yield self.build_row(f"{prefix}{name}", subschema, is_required=name in required)
            yield from self._iter_field_rows(as_dict(subschema), f"{prefix}{name[:100]}.", depth + 1)
        if isinstance(schema.get("items"), dict):
            yield from self._iter_field_rows(schema["items"], f"{prefix.removesuffix('.')}[].", depth + 1)
        for keyword, label in CHOICES.items():
            for subschema in as_list(schema.get(keyword)):
                yield self.build_row(f"{prefix}({label})", subschema)
                yield from self._iter_field_rows(as_dict(subschema), prefix, depth + 1)


def build_overview_entry(source: Source) -> Entry:
    """Return the introduction of OpenAPI or AsyncAPI, with its servers and security schemes."""
    info = as_dict(source.value.get("info"))
    servers = source.value.get("servers")
    server_values = [as_dict(source.follow(server)) for server in (*as_list(servers), *as_dict(servers).values())]
    raw_schemes = as_dict(as_dict(source.value.get("components")).get("securitySchemes"))
    schemes = {name: as_dict(source.follow(scheme)) for name, scheme in raw_schemes.items()}
    tables = {
        "Servers": [
            _build_fact_row(as_text(server.get("url") or server.get("host")), server, "protocol")
            for server in server_values
        ],
        "Security": [_build_fact_row(name, scheme, "type", "scheme", "in", "name") for name, scheme in schemes.items()],
    }
    version = f"Version {to_line(info['version'])}" if info.get("version") else ""
    return Entry(
        "Overview", to_line(info.get("title")) or "API", version, to_prose(info.get("description")) or "", tables
    )


def _build_fact_row(name: str, value: dict[str, Any], *fields: str) -> Row:
    kind = " ".join(filter(None, (to_line(value.get(field)) for field in fields)))
    return Row(name, kind, to_line(value.get("description"), 2_000) or "")


def iter_event_entries(events: list[dict[str, Any]]) -> Iterator[Entry]:
    """Yield the events of a record's document, and the schemas that they define."""
    for event in events:
        schemas = SchemaTables(Source(json.loads(event.get("data_schema") or "{}")))
        rows = schemas.list_rows(schemas.source.value, "data") if schemas.source.value else []
        yield Entry("Event", event.get("name", ""), tables={"Data": rows})
        yield from schemas.iter_named_schemas()
