"""The reference of an AsyncAPI description: channels, messages and schemas."""

from collections.abc import Iterator
from typing import Any

from ..avro import as_json_schema
from ..base import Path
from ..fitting import dict_of, line, prose
from ..messages import Use
from ..source import Source
from .entries import Entry, Row
from .schemas import SchemaTables, about

__all__ = ["entries"]


def entries(source: Source, channels: list[tuple[str, dict[str, Any], list[Use]]]) -> Iterator[Entry]:
    schemas = SchemaTables(source)
    messages: dict[Path, tuple[str, dict[str, Any]]] = {}
    yield about(source)
    for address, channel, uses in channels:
        tables: dict[str, list[Row]] = {"Sends": [], "Receives": []}
        for use in uses:
            for raw, at in use.messages:
                message, path = source.followed(raw, at)
                key = path[-1] if path and path[-1] != "message" else f"{address} message"
                name = line(dict_of(message).get("name")) or line(key) or "message"
                messages[path] = (name, dict_of(message))
                row = Row("message", name, line(use.operation.get("summary")) or "", link=name)
                tables["Sends" if use.sends else "Receives"].append(row)
        yield _entry("Channel", address, channel, tables)
    for name, message in messages.values():
        parts = [each for each in ("headers", "payload") if message.get(each)]
        tables = {each.capitalize(): schemas.rows(_schema(message[each], source), each) for each in parts}
        yield _entry("Message", name, message, tables)
    yield from schemas.named()


def _entry(kind: str, name: str, value: dict[str, Any], tables: dict[str, list[Row]]) -> Entry:
    return Entry(kind, name, line(value.get("summary")) or "", prose(value.get("description")) or "", tables)


def _schema(payload: Any, source: Source) -> Any:
    schema = payload.get("schema") if "schemaFormat" in dict_of(payload) else payload
    return as_json_schema(source.followed(schema, ())[0]) or schema
