"""Converts schemas of OpenAPI and AsyncAPI to self-contained JSON Schema 2020-12.

References are replaced by their content, and recursive ones are kept in $defs.
"""

from typing import Any

from ..definitions import schemas
from .base import Ledger, Path
from .fitting import code, unique
from .source import Source, as_written

__all__ = ["Schemas", "misfit"]

MAX_NODES = 4_000
"""The maximum number of values that are inlined in one schema. Beyond that, references to $defs are kept."""
MAX_NODES_IN_ALL = 150_000
"""The maximum number of values in all schemas of one import."""
MAX_DEPTH = 60
MAX_CODE = 1_500_000
"""The maximum length, in characters, of all schemas and examples of one import. A record can have 2,000,000 bytes."""
DROPPED = ("xml", "discriminator", "externalDocs", "nullable", "x-nullable", "x-parser-schema-id")


class Schemas:
    """Extracts schemas from one source."""

    def __init__(self, source: Source, ledger: Ledger) -> None:
        self._source = source
        self._ledger = ledger
        self._written = 0
        self._nodes = 0
        self._known: dict[str, str | None] = {}
        self.recorded: dict[int, Any] = {}
        """The schemas for which `code` returned a text, by their `id`."""

    def code(self, schema: Any, path: Path) -> str | None:
        """Return a schema as text. If it is too long, report that and return None."""
        if self._nodes > MAX_NODES_IN_ALL:
            self._ledger.left(path, "The schemas of this file are too large together: import a part of it.")
            return None
        text = self._kept(self._written_out(schema, path), path, "schema")
        if text is not None:
            self.recorded[id(schema)] = schema
        return text

    def _written_out(self, schema: Any, path: Path) -> str | None:
        """Return the self-contained schema as text. A schema that is only a reference is converted once."""
        reference = schema.get("$ref") if isinstance(schema, dict) and len(schema) == 1 else None
        if isinstance(reference, str) and reference in self._known:
            return self._known[reference]
        inlining = _Inlining(self._source, self._ledger, path)
        text = code(inlining.whole(schema))
        self._nodes += inlining.nodes
        if isinstance(reference, str):
            self._known[reference] = text
        return text

    def text(self, value: Any, path: Path, what: str) -> str | None:
        """Return data as JSON text, within the limits of a record."""
        return self._kept(code(value), path, what)

    def _kept(self, text: str | None, path: Path, what: str) -> str | None:
        if text is None or self._written + len(text) > MAX_CODE:
            self._ledger.left(path, f"The {what} is too long to be kept in a record.")
            return None
        self._written += len(text)
        return text

    def follow(self, value: Any, path: Path) -> tuple[Any, Path]:
        """Follow the `$ref`s of `value`, and return the target with its location. Report a broken reference and return
        None.
        """
        for _ in range(20):
            if not isinstance(value, dict) or not isinstance(value.get("$ref"), str):
                return value, path
            found = self._source.resolve(value["$ref"])
            if found is None:
                self._ledger.left(path, broken(value["$ref"]))
                return None, path
            value, path = found
        self._ledger.left(path, "This reference is circular.")
        return None, path


def broken(reference: str) -> str:
    """Explain why a reference was not followed."""
    if (written := as_written(reference)) != reference:
        return f"{written[:200]} is not in that file: add it, or remove the reference."
    if reference.startswith("#"):
        return f"{reference[:200]} is not in this file: add it, or remove the reference."
    return f"{reference[:200]} is in another file, which is not fetched. Import both files together."


def misfit(schema: str | None, example: str, member: str = "") -> str:
    """Return why an example, or a member of it, is invalid for its schema, or an empty string if it is valid or
    unknown.
    """
    if schema is None or schemas.read(schema).problem or schemas.find_problem(schema):
        return ""
    return "; ".join(schemas.compare(schema, example, member).wrong[:1])


class _Inlining:
    """Converts one schema to a self-contained one."""

    def __init__(self, source: Source, ledger: Ledger, path: Path) -> None:
        self._source = source
        self._ledger = ledger
        self._path = path
        self.nodes = 0
        self._names: dict[str, str] = {}
        self._taken: set[str] = set()
        self._waiting: list[str] = []

    def whole(self, schema: Any) -> Any:
        made = self._made(schema, (), 0)
        definitions = {}
        while self._waiting:
            reference = self._waiting.pop()
            found = self._source.resolve(reference)
            target = found[0] if found else {}
            definitions[self._names[reference]] = self._made(target, (reference,), 0)
        if definitions and isinstance(made, dict):
            made["$defs"] = {**made.get("$defs", {}), **dict(sorted(definitions.items()))}
        return made

    def _made(self, value: Any, inside: tuple[str, ...], depth: int) -> Any:
        self.nodes += 1
        if depth > MAX_DEPTH:
            return {}
        if isinstance(value, list):
            return [self._made(each, inside, depth + 1) for each in value]
        if not isinstance(value, dict):
            return value
        if isinstance(value.get("$ref"), str):
            return self._reference(value, inside, depth)
        fields = {name: each for name, each in value.items() if name not in DROPPED}
        made = {name: self._field(name, each, inside, depth) for name, each in fields.items()}
        _tell_apart(value, made)
        return _modern(made, nullable=value.get("nullable", value.get("x-nullable")) is True)

    def _field(self, name: str, value: Any, inside: tuple[str, ...], depth: int) -> Any:
        if name in ("example", "examples", "default", "enum", "const"):
            return self._source.followed(value, ())[0]
        if name in ("properties", "patternProperties", "$defs", "definitions") and isinstance(value, dict):
            if isinstance(value.get("$ref"), str):
                return self._included(value, inside, depth)
            return {each: self._made(schema, inside, depth + 1) for each, schema in value.items()}
        return self._made(value, inside, depth + 1)

    def _included(self, value: dict[str, Any], inside: tuple[str, ...], depth: int) -> dict[str, Any]:
        """Read `properties: {$ref: …}`, which bundlers accept."""
        reference, found = value["$ref"], self._source.followed(value, ())[0]
        if not isinstance(found, dict) or "$ref" in found or reference in inside or self.nodes > MAX_NODES:
            self._ledger.left(self._path, f"The properties in {as_written(reference)[:200]} could not be included.")
            return {}
        return {each: self._made(schema, (*inside, reference), depth + 1) for each, schema in found.items()}

    def _reference(self, value: dict[str, Any], inside: tuple[str, ...], depth: int) -> Any:
        reference = value["$ref"]
        found = self._source.resolve(reference)
        if found is None:
            self._ledger.left(self._path, broken(reference))
            return {"$comment": broken(reference)}
        beside = {name: each for name, each in value.items() if name in ("description", "title", "default")}
        if reference in inside or reference in self._names or self.nodes > MAX_NODES or len(inside) > 20:
            return {"$ref": f"#/$defs/{self._name(reference)}", **beside}
        made = self._made(found[0], (*inside, reference), depth + 1)
        return {**made, **beside} if isinstance(made, dict) else made

    def _name(self, reference: str) -> str:
        if reference not in self._names:
            short = "".join(each if each.isalnum() or each in "._-" else "_" for each in reference.split("/")[-1])
            self._names[reference] = unique(short[:100] or "root", self._taken)
            self._waiting.append(reference)
        return self._names[reference]


def _tell_apart(schema: dict[str, Any], made: dict[str, Any]) -> None:
    """Express a discriminator in JSON Schema: each alternative allows only its own names in that property."""
    discriminator = schema.get("discriminator")
    name = discriminator.get("propertyName") if isinstance(discriminator, dict) else None
    for choices in ("oneOf", "anyOf"):
        # Beyond the maximum depth, the converted value is not a list.
        if isinstance(name, str) and isinstance(schema.get(choices), list) and isinstance(made[choices], list):
            mapping = discriminator.get("mapping") if isinstance(discriminator, dict) else None
            pairs = zip(schema[choices], made[choices], strict=True)
            made[choices] = [
                _named(each, raw, name, mapping if isinstance(mapping, dict) else {}) for raw, each in pairs
            ]


def _named(choice: Any, raw: Any, name: str, mapping: dict[str, Any]) -> Any:
    reference = raw.get("$ref") if isinstance(raw, dict) else None
    if not isinstance(reference, str) or not isinstance(choice, dict):
        return choice
    short = reference.rpartition("/")[2]
    names = [each for each, target in mapping.items() if target in (reference, short)] or [short]
    properties = choice.get("properties")
    own = properties.get(name) if isinstance(properties, dict) else None
    told = {**(own if isinstance(own, dict) else {}), "enum": names}
    return {**choice, "properties": {**(properties if isinstance(properties, dict) else {}), name: told}}


def _modern(schema: dict[str, Any], *, nullable: bool) -> dict[str, Any]:
    """Convert keywords of OpenAPI 3.0 to those of JSON Schema."""
    if schema.get("type") == "file":
        schema |= {"type": "string", "format": "binary"}
    if "example" in schema:
        example = schema.pop("example")
        schema.setdefault("examples", [example])
    for limit, exclusive in (("minimum", "exclusiveMinimum"), ("maximum", "exclusiveMaximum")):
        if isinstance(schema.get(exclusive), bool) and schema.pop(exclusive) and limit in schema:
            schema[exclusive] = schema.pop(limit)
    if nullable:
        return _or_null(schema)
    return schema


def _or_null(schema: dict[str, Any]) -> dict[str, Any]:
    if isinstance(schema.get("enum"), list) and None not in schema["enum"]:
        schema["enum"] = [*schema["enum"], None]
    if isinstance(schema.get("type"), str):
        schema["type"] = [schema["type"], "null"]
    elif "type" not in schema and "enum" not in schema:
        return {"anyOf": [schema, {"type": "null"}]}
    return schema
