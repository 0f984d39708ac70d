"""Collects the JSON Schemas of a record in one document."""

from collections.abc import Iterator
from typing import Any

from registry.design.definitions import schemas
from registry.design.record import DesignRecord
from registry.design.record.derived_values import list_named_operations

from .base import CannotExport, to_identifier
from .markdown import Cover
from .yaml_json import as_json

DIALECT = "https://json-schema.org/draft/2020-12/schema"
DATA_KEYWORDS = ("example", "examples", "default", "enum", "const")
NAMING_KEYWORDS = ("properties", "patternProperties", "dependentSchemas", "$defs", "definitions")


def parse_json(text: str, name: str) -> Any:
    """Return the JSON in a field. Only drafts can have invalid JSON."""
    parsed = schemas.read(text)
    if parsed.problem:
        raise CannotExport(f"The JSON of {name} is invalid: {parsed.problem}.", "Fix it in the editor.")
    return parsed.value


class Schemas:
    """The schemas at one location of a document. Equal schemas are stored once."""

    def __init__(self, location: str, *, is_draft_7: bool = False) -> None:
        self.by_name: dict[str, Any] = {}
        self._location = location
        self._is_draft_7 = is_draft_7
        self._names: dict[str, str] = {}

    def build_reference(self, text: str, name: str) -> dict[str, str]:
        if text not in self._names:
            self._names[text] = self.add(text, name)
        return {"$ref": f"{self._location}/{self._names[text]}"}

    def add(self, text: str, name: str) -> str:
        """Store a schema, and return the name that it got."""
        schema = parse_json(text, name)
        key = to_identifier(name, self.by_name)
        own_id = ""
        if isinstance(schema, dict):
            own_id = str(schema.get("$id", ""))
            schema = {keyword: value for keyword, value in schema.items() if keyword not in ("$id", "$schema")}
        self.by_name[key] = self._relocate(schema, f"{self._location}/{key}", own_id)
        return key

    def _relocate(self, schema: Any, location: str, own_id: str) -> Any:
        """Return a copy whose references to its own parts start at the new location."""
        if isinstance(schema, list):
            return [self._relocate(element, location, own_id) for element in schema]
        if not isinstance(schema, dict) or "$id" in schema:
            return schema
        relocated = dict(schema)
        for keyword, value in schema.items():
            if keyword == "$ref" and isinstance(value, str):
                document, _, fragment = value.partition("#")
                if document in ("", own_id):
                    relocated[keyword] = location + fragment if fragment[:1] in ("", "/") else f"#{fragment}"
            elif keyword in NAMING_KEYWORDS and isinstance(value, dict):
                relocated[keyword] = {
                    name: self._relocate(subschema, location, own_id) for name, subschema in value.items()
                }
            elif keyword not in DATA_KEYWORDS:
                relocated[keyword] = self._relocate(value, location, own_id)
        if self._is_draft_7 and "prefixItems" in relocated:
            relocated["additionalItems"] = relocated.get("items", True)
            relocated["items"] = relocated.pop("prefixItems")
        return relocated


def write_json_schema(record: DesignRecord, cover: Cover) -> str:
    """Return one JSON Schema with a definition for each request, response, frame and event."""
    collected = Schemas("#/$defs")
    for name, text in _iter_bodies(record):
        if text:
            collected.add(text, name)
    title = f"{cover.name} {cover.version}"
    return as_json({"$schema": DIALECT, "title": title, "$defs": collected.by_name}) if collected.by_name else ""


def _iter_bodies(record: DesignRecord) -> Iterator[tuple[str, str | None]]:
    for contract in record.contracts:
        for operation in list_named_operations(contract):
            name = f"{to_identifier(contract.name)}.{to_identifier(operation.name)}"
            yield f"{name}.request", operation.request_schema
            for response in (*operation.responses, *operation.error_responses):
                yield f"{name}.{response.status or 'response'}", response.body_schema
        for frame in contract.definition.frames:
            yield f"{to_identifier(contract.name)}.{to_identifier(frame.name)}", frame.body_schema
    for event in record.events:
        yield to_identifier(event.type or event.name), event.data_schema
