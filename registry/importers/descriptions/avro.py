"""Converts an Avro schema to JSON Schema 2020-12 for the same data in JSON."""

from collections.abc import Callable
from typing import Any

from registry.design.record import pointers

MAX_DEPTH = 30
MAX_TYPES = 2_000
_PRIMITIVES: dict[str, dict[str, Any]] = {
    "null": {"type": "null"},
    "boolean": {"type": "boolean"},
    "int": {"type": "integer", "minimum": -(2**31), "maximum": 2**31 - 1},
    "long": {"type": "integer"},
    "float": {"type": "number"},
    "double": {"type": "number"},
    "bytes": {"type": "string"},
    "string": {"type": "string"},
}
_COMPLEX = ("record", "error", "enum", "fixed", "array", "map")
_LOGICAL = {"uuid": {"type": "string", "format": "uuid"}, "decimal": {"type": "string"}}


def to_json_schema(schema: Any, find_external: Callable[[str], Any] = lambda name: None) -> dict[str, Any] | None:
    """Return the JSON Schema of a record, or None if it is not an Avro record or uses an undeclared type.

    `find_external` returns the type with a full name that another file declares.
    """
    if not isinstance(schema, dict) or schema.get("type") != "record":
        return None
    converter = _AvroConverter(find_external)
    try:
        converted = converter.convert_type(schema, 0)
    except ValueError:
        return None
    used = {name: definition for name, definition in converter.definitions.items() if name in converter.referenced}
    return {**converted, "$defs": used} if used else converted


class _AvroConverter:
    def __init__(self, find_external: Callable[[str], Any]) -> None:
        self.find_external = find_external
        self.definitions: dict[str, dict[str, Any]] = {}
        self.keys: dict[str, str] = {}
        """Keys in $defs by full name: the short name, unless another type already uses it."""
        self.namespace = ""
        self.referenced: set[str] = set()
        self.count = 0

    def convert_type(self, schema: Any, depth: int) -> dict[str, Any]:
        self.count += 1
        if depth > MAX_DEPTH or self.count > MAX_TYPES:
            raise ValueError("too deep or too large")
        if isinstance(schema, str):
            return self.convert_reference(schema, depth)
        if isinstance(schema, list):
            return _build_union([self.convert_type(member, depth + 1) for member in schema])
        if not isinstance(schema, dict):
            raise ValueError("no type")
        logical = schema.get("logicalType")
        if isinstance(logical, str) and logical in _LOGICAL:
            return dict(_LOGICAL[logical])
        return self.convert_complex(schema, depth)

    def convert_reference(self, name: str, depth: int) -> dict[str, Any]:
        if name in _PRIMITIVES:
            return dict(_PRIMITIVES[name])
        short = name.rpartition(".")[2]
        full = name if "." in name else pointers.join(self.namespace, name)
        # Some registries accept short names from other namespaces. This is supported if only one type matches.
        key = self.keys.get(full) or (short if short in self.keys.values() and "." not in name else "")
        if not key and (declared := self.find_external(full)):
            return self.convert_type(declared, depth + 1)
        if not key:
            raise ValueError(f"{name} is not declared")
        self.referenced.add(key)
        return {"$ref": f"#/$defs/{key}"}

    def convert_complex(self, schema: dict[str, Any], depth: int) -> dict[str, Any]:
        match schema.get("type"):
            case "array":
                return {"type": "array", "items": self.convert_type(schema.get("items"), depth + 1)}
            case "map":
                return {"type": "object", "additionalProperties": self.convert_type(schema.get("values"), depth + 1)}
            case "enum":
                symbols = [symbol for symbol in _require_list(schema, "symbols") if isinstance(symbol, str)]
                return self.keep(schema, {"enum": symbols})
            case "fixed":
                return self.keep(schema, {"type": "string"})
            case "record" | "error":
                return self.record(schema, depth)
            case inner:
                return self.convert_type(inner, depth + 1)

    def record(self, schema: dict[str, Any], depth: int) -> dict[str, Any]:
        outer_namespace = self.namespace
        self.namespace = self.declare(schema).rpartition(".")[0]
        properties: dict[str, Any] = {}
        required = []
        for field in _require_list(schema, "fields"):
            if not isinstance(field, dict) or not isinstance(field.get("name"), str):
                raise ValueError("a field without a name")
            converted = self.convert_type(field.get("type"), depth + 1)
            properties[field["name"]] = _add_description(converted, field.get("doc"))
            if "default" not in field:
                required.append(field["name"])
        converted = {"type": "object", "properties": properties, **({"required": required} if required else {})}
        self.namespace = outer_namespace
        return self.keep(schema, _add_description(converted, schema.get("doc")))

    def keep(self, schema: dict[str, Any], converted: dict[str, Any]) -> dict[str, Any]:
        """Remember a named type for later references to it, and return it."""
        self.definitions[self.keys[self.declare(schema)]] = converted
        return converted

    def declare(self, schema: dict[str, Any]) -> str:
        """Return the full name, using the type's own namespace or that of the enclosing type."""
        name = schema.get("name")
        namespace = schema.get("namespace")
        if not isinstance(name, str):
            raise ValueError("a type without a name")
        own_namespace = namespace if isinstance(namespace, str) else self.namespace
        full = name if "." in name else pointers.join(own_namespace, name)
        short = full.rpartition(".")[2][:100]
        self.keys.setdefault(full, full[:300] if short in self.keys.values() else short)
        return full


def inline_types(schema: Any, find_external: Callable[[str], Any]) -> Any:
    """Return a schema that declares each type of another file, named in full or by `$ref`, where it is first used."""
    declared: set[str] = set()
    references: set[str] = set()

    def inline(value: Any, namespace: str, depth: int) -> Any:
        if depth > 3 * MAX_DEPTH:
            return value
        if isinstance(value, list):
            return [inline(member, namespace, depth + 1) for member in value]
        if isinstance(value, str) and value not in _PRIMITIVES and value not in _COMPLEX:
            name = value if "." in value else pointers.join(namespace, value)
            external = None if name in declared else find_external(name)
            return inline(external, "", depth + 1) if external else value
        if not isinstance(value, dict):
            return value
        if isinstance(reference := value.get("$ref"), str):
            target = find_external(reference)
            if reference in references:
                return get_full_name(target) or value
            references.add(reference)
            return inline(target or value, namespace, depth + 1)
        if value.get("type") in ("record", "error", "enum", "fixed"):
            name = get_full_name({"namespace": namespace} | value)
            declared.add(name)
            namespace = name.rpartition(".")[0]
        nested = ("type", "items", "values", "fields")
        return value | {key: inline(value[key], namespace, depth + 1) for key in nested if key in value}

    return inline(schema, "", 0)


def get_full_name(schema: Any) -> str:
    """Return the name of a top-level type with its namespace, or "" if it has no name."""
    name, namespace = (schema.get("name"), schema.get("namespace")) if isinstance(schema, dict) else (None, None)
    if not isinstance(name, str):
        return ""
    return pointers.join(namespace, name) if isinstance(namespace, str) and "." not in name else name


def _build_union(types: list[dict[str, Any]]) -> dict[str, Any]:
    others = [member for member in types if member != {"type": "null"}]
    if len(others) == len(types) == 1:
        return types[0]
    if len(others) == 1 and len(types) == 2 and isinstance(others[0].get("type"), str):
        return others[0] | {"type": [others[0]["type"], "null"]}
    return {"anyOf": types}


def _add_description(schema: dict[str, Any], doc: Any) -> dict[str, Any]:
    return schema | {"description": doc[:1_000]} if isinstance(doc, str) and "$ref" not in schema else schema


def _require_list(schema: dict[str, Any], name: str) -> list[Any]:
    entries = schema.get(name)
    if not isinstance(entries, list):
        raise ValueError(f"{name} is not a list")
    return entries
