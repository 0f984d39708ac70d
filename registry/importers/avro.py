"""Converts an Avro schema to JSON Schema 2020-12 for the same data in JSON."""

from collections.abc import Callable
from typing import Any

__all__ = ["as_json_schema", "full_name"]

MAX_DEPTH = 30
MAX_TYPES = 2_000
_PLAIN: dict[str, dict[str, Any]] = {
    "null": {"type": "null"},
    "boolean": {"type": "boolean"},
    "int": {"type": "integer", "minimum": -(2**31), "maximum": 2**31 - 1},
    "long": {"type": "integer"},
    "float": {"type": "number"},
    "double": {"type": "number"},
    "bytes": {"type": "string"},
    "string": {"type": "string"},
}
_LOGICAL = {"uuid": {"type": "string", "format": "uuid"}, "decimal": {"type": "string"}}


def as_json_schema(schema: Any, elsewhere: Callable[[str], Any] = lambda name: None) -> dict[str, Any] | None:
    """Return the JSON Schema of a record, or None if it is not an Avro record or uses an undeclared type.

    `elsewhere` returns the type with a full name that another file declares.
    """
    if not isinstance(schema, dict) or schema.get("type") != "record":
        return None
    reading = _Reading(elsewhere)
    try:
        made = reading.type(schema, 0)
    except ValueError:
        return None
    used = {name: each for name, each in reading.named.items() if name in reading.referred}
    return {**made, "$defs": used} if used else made


class _Reading:
    def __init__(self, elsewhere: Callable[[str], Any]) -> None:
        self.elsewhere = elsewhere
        self.named: dict[str, dict[str, Any]] = {}
        self.keys: dict[str, str] = {}
        """Keys in $defs by full name: the short name, unless another type already uses it."""
        self.space = ""
        self.referred: set[str] = set()
        self.count = 0

    def type(self, schema: Any, depth: int) -> dict[str, Any]:
        self.count += 1
        if depth > MAX_DEPTH or self.count > MAX_TYPES:
            raise ValueError("too deep or too large")
        if isinstance(schema, str):
            return self.reference(schema, depth)
        if isinstance(schema, list):
            return _union([self.type(each, depth + 1) for each in schema])
        if not isinstance(schema, dict):
            raise ValueError("no type")
        logical = schema.get("logicalType")
        if isinstance(logical, str) and logical in _LOGICAL:
            return dict(_LOGICAL[logical])
        return self.complex(schema, depth)

    def reference(self, name: str, depth: int) -> dict[str, Any]:
        if name in _PLAIN:
            return dict(_PLAIN[name])
        short = name.rpartition(".")[2]
        full = name if "." in name else _full(self.space, name)
        # Some registries accept short names from other namespaces. This is supported if only one type matches.
        key = self.keys.get(full) or (short if short in self.keys.values() and "." not in name else "")
        if not key and (declared := self.elsewhere(full)):
            return self.type(declared, depth + 1)
        if not key:
            raise ValueError(f"{name} is not declared")
        self.referred.add(key)
        return {"$ref": f"#/$defs/{key}"}

    def complex(self, schema: dict[str, Any], depth: int) -> dict[str, Any]:
        match schema.get("type"):
            case "array":
                return {"type": "array", "items": self.type(schema.get("items"), depth + 1)}
            case "map":
                return {"type": "object", "additionalProperties": self.type(schema.get("values"), depth + 1)}
            case "enum":
                return self.keep(schema, {"enum": [each for each in _list(schema, "symbols") if isinstance(each, str)]})
            case "fixed":
                return self.keep(schema, {"type": "string"})
            case "record" | "error":
                return self.record(schema, depth)
            case inner:
                return self.type(inner, depth + 1)

    def record(self, schema: dict[str, Any], depth: int) -> dict[str, Any]:
        outside = self.space
        self.space = self.declare(schema).rpartition(".")[0]
        properties: dict[str, Any] = {}
        required = []
        for field in _list(schema, "fields"):
            if not isinstance(field, dict) or not isinstance(field.get("name"), str):
                raise ValueError("a field without a name")
            made = self.type(field.get("type"), depth + 1)
            properties[field["name"]] = _described(made, field.get("doc"))
            if "default" not in field:
                required.append(field["name"])
        made = {"type": "object", "properties": properties, **({"required": required} if required else {})}
        self.space = outside
        return self.keep(schema, _described(made, schema.get("doc")))

    def keep(self, schema: dict[str, Any], made: dict[str, Any]) -> dict[str, Any]:
        self.named[self.keys[self.declare(schema)]] = made
        return made

    def declare(self, schema: dict[str, Any]) -> str:
        """Return the full name, using the type's own namespace or that of the enclosing type."""
        name, space = schema.get("name"), schema.get("namespace")
        if not isinstance(name, str):
            raise ValueError("a type without a name")
        full = name if "." in name else _full(space if isinstance(space, str) else self.space, name)
        short = full.rpartition(".")[2][:100]
        self.keys.setdefault(full, full[:300] if short in self.keys.values() else short)
        return full


def full_name(schema: Any) -> str:
    """Return the name of a top-level type with its namespace, or "" if it has no name."""
    name, space = (schema.get("name"), schema.get("namespace")) if isinstance(schema, dict) else (None, None)
    if not isinstance(name, str):
        return ""
    return _full(space, name) if isinstance(space, str) and "." not in name else name


def _full(space: str, name: str) -> str:
    return f"{space}.{name}" if space else name


def _union(types: list[dict[str, Any]]) -> dict[str, Any]:
    others = [each for each in types if each != {"type": "null"}]
    if len(others) == len(types) == 1:
        return types[0]
    if len(others) == 1 and len(types) == 2 and isinstance(others[0].get("type"), str):
        return others[0] | {"type": [others[0]["type"], "null"]}
    return {"anyOf": types}


def _described(schema: dict[str, Any], doc: Any) -> dict[str, Any]:
    return schema | {"description": doc[:1_000]} if isinstance(doc, str) and "$ref" not in schema else schema


def _list(schema: dict[str, Any], name: str) -> list[Any]:
    found = schema.get(name)
    if not isinstance(found, list):
        raise ValueError(f"{name} is not a list")
    return found
