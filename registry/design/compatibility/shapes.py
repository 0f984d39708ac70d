"""Brings JSON Schemas into one form, however they are written: alternatives, each with all constraints that apply."""

from collections.abc import Iterable, Iterator
from functools import cached_property
from typing import Any
from urllib.parse import unquote

from .budget import TooComplex, spend
from .documents import Document, as_dict, as_list, has_effect, to_json

TYPES = frozenset({"string", "number", "integer", "boolean", "null", "array", "object"})
MAX_ALTERNATIVES = 2_000
_NOTHING: dict[str, Any] = {"type": []}
_IMPLIED_TYPES = {"properties": "object", "items": "array", "contentMediaType": "string", "contentEncoding": "string"}
_NEWER_WORDS = {
    "binary": ("contentMediaType", "application/octet-stream"),
    "byte": ("contentEncoding", "base64"),
    "base64": ("contentEncoding", "base64"),
}
"""How OpenAPI 3.1 writes these formats."""
_NULL: dict[str, Any] = {"type": "null"}
_CHOICES = ("oneOf", "anyOf")
_COMPOSITION = frozenset({"$ref", "$dynamicRef", "allOf"})
_JSON_TYPES = {bool: "boolean", int: "integer", float: "number", str: "string", list: "array", dict: "object"}

Part = dict[str, Any]
"""One schema object of the file. It has nothing to do with the parts of a record."""


class Shape:
    """The values that are valid for all of some schemas, whose references and `allOf` are resolved."""

    def __init__(self, parts: tuple[Part, ...], name: str) -> None:
        self.parts = parts
        self.name = name
        """The name of the shared schema, or "" if it is written in place."""
        self.keywords: dict[str, list[Any]] = {}
        for part in parts:
            for keyword, value in part.items():
                if keyword == "format" and isinstance(value, str):
                    keyword, value = _NEWER_WORDS.get(value, (keyword, value))
                self.keywords.setdefault(keyword, []).append(value)
        if "file" in self.get_all("type"):
            self.keywords.setdefault("contentMediaType", [_NEWER_WORDS["binary"][1]])

    def get_all(self, keyword: str) -> list[Any]:
        return self.keywords.get(keyword, [])

    def has_flag(self, keyword: str) -> bool:
        return any(value is True for value in self.get_all(keyword))

    @property
    def is_nullable(self) -> bool:
        return self.has_flag("nullable") or self.has_flag("x-nullable")

    @cached_property
    def declared_types(self) -> frozenset[str]:
        """With `number`, this includes `integer`."""
        allowed = TYPES
        for declared in self.get_all("type"):
            names = {"string" if name == "file" else str(name) for name in as_list(declared) or [declared]}
            allowed &= names | {"integer"} if "number" in names else names
        return allowed | {"null"} if self.is_nullable else allowed

    @cached_property
    def types(self) -> frozenset[str]:
        if self.values is None:
            return self.declared_types
        listed = frozenset(map(get_type, self.values.values()))
        return listed if listed <= self.declared_types else self.declared_types

    @property
    def implied_types(self) -> frozenset[str]:
        """Authors leave out a type that other keywords make obvious."""
        implied = frozenset(kind for keyword, kind in _IMPLIED_TYPES.items() if keyword in self.keywords)
        if self.types != TYPES or "type" in self.keywords or not implied:
            return self.types
        return implied | {"null"} if self.is_nullable else implied

    @cached_property
    def values(self) -> dict[str, Any] | None:
        """The only valid values by their JSON, or None if they aren't listed."""
        lists = [values for values in self.get_all("enum") if isinstance(values, list)]
        lists += [[constant] for constant in self.get_all("const")]
        if not lists:
            return None
        first, *others = ({to_json(value): value for value in values} for values in lists)
        common = {text: value for text, value in first.items() if all(text in other for other in others)}
        # Files often list numbers for a string, or the reverse. The list is what their authors mean.
        typed = {text: value for text, value in common.items() if get_type(value) in self.declared_types}
        return (typed or common) | ({"null": None} if self.is_nullable else {})

    @cached_property
    def required_names(self) -> frozenset[str]:
        return frozenset(str(name) for names in self.get_all("required") for name in as_list(names))

    @cached_property
    def properties(self) -> dict[str, list[Any]]:
        return self.collect_named("properties")

    @cached_property
    def refused_names(self) -> set[str]:
        """Properties that one part of `allOf` declares, and that another refuses because it only knows its own."""
        closed = [part for part in self.parts if part.get("additionalProperties") is False]
        known_names = [as_dict(part.get("properties")) for part in closed if "patternProperties" not in part]
        return {name for names in known_names for name in self.properties if name not in names}

    @property
    def version_dependent_keywords(self) -> set[str]:
        """JSON Schema 2019 and OpenAPI 3.1 ignore `nullable`. Older versions ignore what stands beside `$ref`."""
        siblings = {key for part in self.parts if "$ref" in part for key in part if has_effect(key)} - {"$ref"}
        return siblings | ({"nullable"} if self.has_flag("nullable") else set())

    def collect_named(self, keyword: str) -> dict[str, list[Any]]:
        by_name: dict[str, list[Any]] = {}
        for named in self.get_all(keyword):
            for name, schema in as_dict(named).items():
                by_name.setdefault(name, []).append(schema)
        return by_name

    @property
    def is_choice(self) -> bool:
        return "oneOf" in self.keywords or "anyOf" in self.keywords


def get_type(value: Any) -> str:
    if isinstance(value, float) and value.is_integer():
        return "integer"
    return _JSON_TYPES.get(type(value), "null")


class Shapes:
    """The shapes of one document. A schema always gives the same object, so shapes are compared by identity."""

    def __init__(self, document: Document) -> None:
        self.document = document
        self._by_schemas: dict[tuple[int, ...], tuple[Shape, list[Any]]] = {}
        self._by_parts: dict[tuple[int, ...], Shape] = {}
        self._alternatives: dict[Shape, list[Shape]] = {}
        self._names: dict[int, str] = {}
        self._restrictions: dict[tuple[int, str], Part] = {}

    def build(self, schemas: list[Any]) -> Shape:
        key = tuple(map(id, schemas))
        if key not in self._by_schemas:
            # The schemas are kept so that their IDs aren't used again.
            self._by_schemas[key] = self._intern(*self._flatten(schemas)), schemas
        return self._by_schemas[key][0]

    def find_owner(self, shape: Shape, property_name: str) -> str:
        """Return the name of the shared schema that declares or requires a property, or "" if it has none."""
        for keyword in ("properties", "required"):
            for part in shape.parts:
                if isinstance(part.get(keyword), dict | list) and property_name in part[keyword]:
                    return self._names.get(id(part), "")
        return ""

    def list_subtypes(self, shape: Shape) -> dict[str, str]:
        """Return the references of the shared schemas that include a shape with a discriminator, by their names."""
        parent = self._shapes_with_discriminator.get(shape.name, ("", shape))[1]
        part_ids = set(map(id, parent.parts))
        candidates = min((self._names_by_part.get(key, []) for key in part_ids), key=len, default=list[str]())
        spend(len(candidates))
        subtypes = {name: self._shapes_with_discriminator[name] for name in candidates}
        return {
            name: reference for name, (reference, other) in subtypes.items() if part_ids < set(map(id, other.parts))
        }

    @cached_property
    def _names_by_part(self) -> dict[int, list[str]]:
        names_by_part: dict[int, list[str]] = {}
        for name, (_, shape) in self._shapes_with_discriminator.items():
            for part in shape.parts:
                names_by_part.setdefault(id(part), []).append(name)
        return names_by_part

    @cached_property
    def _shapes_with_discriminator(self) -> dict[str, tuple[str, Shape]]:
        shapes = {}
        for holder in ("#/components/schemas", "#/definitions", "#/$defs"):
            for name in as_dict(self.document.find_target(holder)):
                reference = f"{holder}/{name.replace('~', '~0').replace('/', '~1')}"
                shape = self.build([{"$ref": reference}])
                if "discriminator" in shape.keywords:
                    shapes[name] = reference, shape
        return shapes

    def _intern(self, parts: Iterable[Part], name: str) -> Shape:
        by_id = {id(part): part for part in parts}
        key = tuple(by_id)
        spend(len(key))
        if key not in self._by_parts:
            self._by_parts[key] = Shape(tuple(by_id.values()), name if by_id else "")
        return self._by_parts[key]

    def _flatten(self, schemas: list[Any]) -> tuple[list[Part], str]:
        """Return the schemas with all that they refer to or include, and the first name among these."""
        parts = []
        seen = set()
        first_name = ""
        pending = [(schema, "") for schema in schemas]
        for schema, name in pending:
            if schema is False:
                parts.append(_NOTHING)
            elif not isinstance(schema, dict | bool | None):
                parts.append({"what stands for a schema": schema})
            if not isinstance(schema, dict) or id(schema) in seen:
                continue
            seen.add(id(schema))
            first_name = first_name or name
            reference = schema.get("$ref") or schema.get("$dynamicRef")
            target = self.document.find_target(reference) if isinstance(reference, str) else None
            if target is not None:
                pending.append((target, get_reference_name(str(reference))))
            pending += [(member, name) for member in as_list(schema.get("allOf"))]
            is_broken = reference is not None and target is None
            if is_broken or any(keyword not in _COMPOSITION and has_effect(keyword) for keyword in schema):
                parts.append(schema)
                self._names.setdefault(id(schema), name)
        return parts, first_name

    def list_alternatives(self, shape: Shape) -> list[Shape]:
        """Return one shape for each way through `oneOf` and `anyOf`. Raises TooComplex."""
        if not shape.is_choice:
            return [shape]
        if shape not in self._alternatives:
            alternatives = dict.fromkeys(self._expand(shape))
            if shape.is_nullable:
                alternatives[self.build([_NULL])] = None
            self._alternatives[shape] = self._join_values([form for form in alternatives if form.types])
        return self._alternatives[shape]

    def _expand(self, shape: Shape) -> Iterator[Shape]:
        pending: list[tuple[Shape, frozenset[int]]] = [(shape, frozenset())]
        for current, decided in pending:
            choices = (as_list(choice) for keyword in _CHOICES for choice in current.get_all(keyword))
            choice = next((members for members in choices if members and id(members) not in decided), None)
            if choice is None:
                yield current
                continue
            options = [(member, self.build([member])) for member in choice]
            # A subtype that includes its parent has already made the parent's choice.
            part_ids = set(map(id, current.parts))
            chosen = [
                (member, option) for member, option in options if option.parts and id(option.parts[0]) in part_ids
            ]
            for member, option in chosen if len(chosen) == 1 else options:
                parts = (*option.parts, *current.parts, *self._restrict_discriminator(current, member))
                pending.append((self._intern(parts, option.name), decided | {id(choice)}))
            if len(pending) > MAX_ALTERNATIVES:
                raise TooComplex

    def _restrict_discriminator(self, shape: Shape, member: Any) -> Iterator[Part]:
        """Yield the constraint that an alternative only has its own names in the discriminator's property."""
        reference = as_dict(member).get("$ref")
        for discriminator in map(as_dict, shape.get_all("discriminator")):
            property_name = discriminator.get("propertyName")
            if not isinstance(reference, str) or not isinstance(property_name, str):
                continue
            short = get_reference_name(reference)
            mapping = as_dict(discriminator.get("mapping"))
            names = [name for name, target in mapping.items() if target in (reference, short)] or [short]
            restriction = {"properties": {property_name: {"enum": names}}}
            yield self._restrictions.setdefault((id(discriminator), reference), restriction)

    def _join_values(self, alternatives: list[Shape]) -> list[Shape]:
        """Make one list of values from the alternatives that are such lists."""
        listed = [form for form in alternatives if form.values is not None]
        if len(listed) < 2:
            return alternatives
        joined = {"enum": [value for form in listed for value in (form.values or {}).values()]}
        return [self.build([joined]), *(form for form in alternatives if form.values is None)]


def get_reference_name(reference: str) -> str:
    """Return the name of a shared schema, or "" for the document itself."""
    return unquote(reference.rpartition("/")[2]).removeprefix("#").replace("~1", "/")[:200]
