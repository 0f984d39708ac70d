"""Lists the fields of JSON schemas. A schema with a name is listed once, and linked from where it is used."""

import itertools
import json
from collections import deque
from collections.abc import Iterator
from typing import Any

from ..base import Path
from ..fitting import dict_of, line, list_of, prose, text_of
from ..source import Source, as_written
from .entries import Entry, Row

__all__ = ["SchemaTables", "about", "event_entries"]

MAX_ROWS = 500
MAX_DEPTH = 12
LIMITS = ("default", "const", "minimum", "maximum", "minLength", "maxLength", "minItems", "maxItems", "pattern")
CHOICES = {"allOf": "all of", "oneOf": "one of", "anyOf": "any of"}


class SchemaTables:
    """The schemas of one source."""

    def __init__(self, source: Source) -> None:
        self.source = source
        self._names: dict[Path, str] = {}
        self._uses: dict[str, int] = {}
        self._waiting: deque[tuple[str, Any]] = deque()

    def rows(self, schema: Any, name: str) -> list[Row]:
        """Return a row for the schema, followed by those of its fields."""
        fields = list(itertools.islice(self._fields(dict_of(schema), "", 0), MAX_ROWS + 1))
        fields[MAX_ROWS:] = [Row("…", text="Further fields are in the file.")] if fields[MAX_ROWS:] else []
        return [self.row(name, schema), *fields]

    def row(self, name: str, schema: Any, *, is_required: bool = False) -> Row:
        value = dict_of(schema)
        kind, link = self._type(value)
        facts = [text_of(value.get("description"))]
        if choices := list_of(value.get("enum")):
            facts.append(f"One of: {', '.join(text_of(each) or 'null' for each in choices[:500])}.")
        facts += [f"{each}: {text_of(value[each])}." for each in LIMITS if each in value and text_of(value[each])]
        facts += [f"{each}." for each in ("deprecated", "nullable", "readOnly", "writeOnly") if value.get(each) is True]
        return Row(name, kind, line(" ".join(facts), 2_000) or "", is_required, link)

    def named(self) -> Iterator[Entry]:
        """Yield the schemas that rows link to, and all others that the file declares."""
        root = dict_of(self.source.value)
        for path, declared in (
            (("components", "schemas"), dict_of(root.get("components")).get("schemas")),
            (("definitions",), root.get("definitions")),
        ):
            for name, schema in dict_of(declared).items():
                self._name(*self.source.followed(schema, (*self.source.moved.get(path, path), name)))
        while self._waiting:
            name, schema = self._waiting.popleft()
            summary = line(dict_of(schema).get("title")) or ""
            yield Entry("Schema", name, summary if summary != name else "", tables={"Fields": self.rows(schema, name)})

    def _name(self, schema: Any, path: Path) -> str:
        if path not in self._names:
            name = (line(path[-1], 200) if path else None) or "root"
            self._uses[name] = count = self._uses.get(name, 0) + 1
            self._names[path] = name if count == 1 else f"{name} ({count})"
            self._waiting.append((self._names[path], schema))
        return self._names[path]

    def _type(self, schema: dict[str, Any]) -> tuple[str, str]:
        if isinstance(schema.get("$ref"), str):
            target, path = self.source.followed(schema, ())
            name = "" if target is schema else self._name(target, path)
            return name or as_written(schema["$ref"]), name
        if isinstance(schema.get("items"), dict):
            kind, link = self._type(schema["items"])
            return f"array of {kind or 'any'}", link
        kind = text_of(schema.get("type")) or " or ".join(map(text_of, list_of(schema.get("type"))))
        return f"{kind} ({text_of(schema['format'])})" if "format" in schema else kind, ""

    def _fields(self, schema: dict[str, Any], prefix: str, depth: int) -> Iterator[Row]:
        if depth > MAX_DEPTH:
            return
        required = set(map(text_of, list_of(schema.get("required"))))
        properties = dict_of(self.source.followed(schema.get("properties"), ())[0])
        others = {"*": extra} if (extra := dict_of(schema.get("additionalProperties"))) else {}
        for name, each in itertools.chain(properties.items(), others.items()):
            yield self.row(f"{prefix}{name}", each, is_required=name in required)
            yield from self._fields(dict_of(each), f"{prefix}{name[:100]}.", depth + 1)
        if isinstance(schema.get("items"), dict):
            yield from self._fields(schema["items"], f"{prefix.removesuffix('.')}[].", depth + 1)
        for keyword, words in CHOICES.items():
            for each in list_of(schema.get(keyword)):
                yield self.row(f"{prefix}({words})", each)
                yield from self._fields(dict_of(each), prefix, depth + 1)


def about(source: Source) -> Entry:
    """Return the introduction of OpenAPI or AsyncAPI, with its servers and security schemes."""
    info, servers = dict_of(source.value.get("info")), source.value.get("servers")
    places = [dict_of(source.followed(each, ())[0]) for each in (*list_of(servers), *dict_of(servers).values())]
    stated = dict_of(dict_of(source.value.get("components")).get("securitySchemes"))
    schemes = {name: dict_of(source.followed(each, ())[0]) for name, each in stated.items()}
    tables = {
        "Servers": [_fact(text_of(each.get("url") or each.get("host")), each, "protocol") for each in places],
        "Security": [_fact(name, each, "type", "scheme", "in", "name") for name, each in schemes.items()],
    }
    version = f"Version {line(info['version'])}" if info.get("version") else ""
    return Entry("Overview", line(info.get("title")) or "API", version, prose(info.get("description")) or "", tables)


def _fact(name: str, value: dict[str, Any], *fields: str) -> Row:
    kind = " ".join(filter(None, (line(value.get(each)) for each in fields)))
    return Row(name, kind, line(value.get("description"), 2_000) or "")


def event_entries(events: list[dict[str, Any]]) -> Iterator[Entry]:
    """Yield the events of a record's document, and the schemas that they define."""
    for event in events:
        schemas = SchemaTables(Source(json.loads(event.get("data_schema") or "{}")))
        rows = schemas.rows(schemas.source.value, "data") if schemas.source.value else []
        yield Entry("Event", event.get("name", ""), tables={"Data": rows})
        yield from schemas.named()
