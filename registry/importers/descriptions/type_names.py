"""Finds the names that API descriptions give their shared schemas. A record has the schemas without them."""

from collections.abc import Iterable
from typing import Any

from registry.design.record.findings import InvalidRecord

from ..coercion import as_dict, as_list
from ..reading.source import Source, read_source

MAX_NAMESAKES = 2
MAX_PARTS = 50


def index_type_names(contents: Iterable[bytes]) -> dict[frozenset[str], str]:
    """Return each name by the names of its fields, unless many schemas have these fields."""
    names: dict[frozenset[str], list[str]] = {}
    for content in contents:
        try:
            source = read_source(content.decode(errors="replace"))
        except InvalidRecord:
            continue
        document = as_dict(source.value)
        schemas = as_dict(document.get("components")).get("schemas") or document.get("definitions")
        for name, schema in as_dict(schemas).items():
            if not _is_alias(as_dict(schema)):
                names.setdefault(_collect_fields(schema, source), []).append(str(name)[:100])
    return {
        fields: " or ".join(dict.fromkeys(namesakes))
        for fields, namesakes in names.items()
        if len(set(namesakes)) <= MAX_NAMESAKES
    }


def _is_alias(schema: dict[str, Any]) -> bool:
    return "properties" not in schema and len(as_list(schema.get("allOf"))) < 2


def _collect_fields(schema: Any, source: Source) -> frozenset[str]:
    """Include the fields of the schemas that it extends."""
    fields: set[str] = set()
    waiting = [schema]
    for _ in range(MAX_PARTS):
        if not waiting:
            break
        part = as_dict(source.follow(waiting.pop()))
        fields.update(as_dict(part.get("properties")))
        waiting += as_list(part.get("allOf"))
    return frozenset(fields)
