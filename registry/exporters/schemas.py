"""Collects the JSON Schemas of a record in one document."""

from collections.abc import Iterator
from typing import Any

from ..definitions import schemas
from ..record import DesignRecord
from .base import CannotExport, identifier
from .markdown import Cover
from .plain import as_json

DIALECT = "https://json-schema.org/draft/2020-12/schema"
DATA_KEYWORDS = ("example", "examples", "default", "enum", "const")
NAMING_KEYWORDS = ("properties", "patternProperties", "dependentSchemas", "$defs", "definitions")


def parsed(text: str, name: str) -> Any:
    """Return the JSON in a field. Only drafts can have invalid JSON."""
    found = schemas.read(text)
    if found.problem:
        raise CannotExport(f"The JSON of {name} is invalid: {found.problem}.", "Fix it in the editor.")
    return found.value


class Schemas:
    """The schemas at one location of a document. Equal schemas are stored once."""

    def __init__(self, location: str, *, is_draft_7: bool = False) -> None:
        self.by_name: dict[str, Any] = {}
        self._location, self._is_draft_7 = location, is_draft_7
        self._names: dict[str, str] = {}

    def reference(self, text: str, name: str) -> dict[str, str]:
        if text not in self._names:
            self._names[text] = self.add(text, name)
        return {"$ref": f"{self._location}/{self._names[text]}"}

    def add(self, text: str, name: str) -> str:
        """Store a schema, and return the name that it got."""
        schema, key, own_id = parsed(text, name), identifier(name, self.by_name), ""
        if isinstance(schema, dict):
            own_id = str(schema.get("$id", ""))
            schema = {keyword: each for keyword, each in schema.items() if keyword not in ("$id", "$schema")}
        self.by_name[key] = self._moved(schema, f"{self._location}/{key}", own_id)
        return key

    def _moved(self, schema: Any, to: str, own_id: str) -> Any:
        """Return a copy whose references to its own parts start at the new location."""
        if isinstance(schema, list):
            return [self._moved(each, to, own_id) for each in schema]
        if not isinstance(schema, dict) or "$id" in schema:
            return schema
        made = dict(schema)
        for keyword, value in schema.items():
            if keyword == "$ref" and isinstance(value, str):
                document, _, fragment = value.partition("#")
                if document in ("", own_id):
                    made[keyword] = to + fragment if fragment[:1] in ("", "/") else f"#{fragment}"
            elif keyword in NAMING_KEYWORDS and isinstance(value, dict):
                made[keyword] = {name: self._moved(each, to, own_id) for name, each in value.items()}
            elif keyword not in DATA_KEYWORDS:
                made[keyword] = self._moved(value, to, own_id)
        if self._is_draft_7 and "prefixItems" in made:
            made["additionalItems"], made["items"] = made.get("items", True), made.pop("prefixItems")
        return made


def json_schema(record: DesignRecord, cover: Cover) -> str:
    """Return one JSON Schema with a definition for each request, response, frame and event."""
    found = Schemas("#/$defs")
    for name, text in _bodies(record):
        if text:
            found.add(text, name)
    title = f"{cover.name} {cover.version}"
    return as_json({"$schema": DIALECT, "title": title, "$defs": found.by_name}) if found.by_name else ""


def _bodies(record: DesignRecord) -> Iterator[tuple[str, str | None]]:
    for contract in record.contracts:
        for operation in contract.operations:
            name = f"{identifier(contract.name)}.{identifier(operation.name)}"
            yield f"{name}.request", operation.request_schema
            for response in operation.responses:
                yield f"{name}.{response.status or 'response'}", response.body_schema
        for frame in contract.definition.frames:
            yield f"{identifier(contract.name)}.{identifier(frame.name)}", frame.body_schema
    for event in record.events:
        yield identifier(event.type or event.name), event.data_schema
