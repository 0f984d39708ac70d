"""The reference of an AsyncAPI description: channels, messages and schemas."""

from collections.abc import Iterator
from typing import Any

from ..base import Path
from ..coercion import as_dict, to_line, to_prose
from ..descriptions.avro import to_json_schema
from ..descriptions.messages import Use
from ..reading.source import Source
from .entries import Entry, Row
from .schemas import SchemaTables, build_overview_entry


def iter_entries(source: Source, channels: list[tuple[str, dict[str, Any], list[Use]]]) -> Iterator[Entry]:
    schemas = SchemaTables(source)
    messages: dict[Path, tuple[str, dict[str, Any]]] = {}
    yield build_overview_entry(source)
    for address, channel, uses in channels:
        tables: dict[str, list[Row]] = {"Sends": [], "Receives": []}
        for use in uses:
            for raw, raw_path in use.messages:
                message, path = source.follow_with_path(raw, raw_path)
                key = path[-1] if path and path[-1] != "message" else f"{address} message"
                name = to_line(as_dict(message).get("name")) or to_line(key) or "message"
                messages[path] = (name, as_dict(message))
                row = Row("message", name, to_line(use.operation.get("summary")) or "", link=name)
                tables["Sends" if use.sends else "Receives"].append(row)
        yield _build_entry("Channel", address, channel, tables)
    for name, message in messages.values():
        parts = [part for part in ("headers", "payload") if message.get(part)]
        tables = {part.capitalize(): schemas.list_rows(_extract_schema(message[part], source), part) for part in parts}
        yield _build_entry("Message", name, message, tables)
    yield from schemas.iter_named_schemas()


def _build_entry(kind: str, name: str, value: dict[str, Any], tables: dict[str, list[Row]]) -> Entry:
    return Entry(kind, name, to_line(value.get("summary")) or "", to_prose(value.get("description")) or "", tables)


def _extract_schema(payload: Any, source: Source) -> Any:
    schema = payload.get("schema") if "schemaFormat" in as_dict(payload) else payload
    return to_json_schema(source.follow(schema)) or schema
