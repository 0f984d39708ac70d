"""Live settings as tables, with one group per contract and part, and one line per value with its unit."""

from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

from registry.design.record import labels
from registry.design.record.base import Part
from registry.design.record.contracts import Contract
from registry.design.record.policy import LIVE_PARTS, OPERATION_PARTS

# A release sorts its settings by name for the hash. The tables use the order of the document instead.
_PARTS: list[type[Part]] = [Contract, *LIVE_PARTS.values()]
_ORDER = [name for part in _PARTS for name in part.model_fields]


@dataclass(frozen=True, slots=True)
class Value:
    """One setting: its label, its name in the release, and its value with the unit."""

    label: str
    name: str
    text: str


@dataclass(frozen=True, slots=True)
class Group:
    """A group of related settings."""

    title: str
    values: tuple[Value, ...]


def build_groups(body: dict[str, Any]) -> list[Group]:
    """Return the settings of a release, without fields that only identify it."""
    return list(_iter_groups(body))


def _iter_groups(body: dict[str, Any]) -> Iterator[Group]:
    for name, contract in (body.get("contracts") or {}).items():
        scalars = {key: value for key, value in contract.items() if not isinstance(value, dict | list)}
        yield _build_group(name, scalars)
        for key in LIVE_PARTS:
            if part := contract.get(key):
                yield _build_group(f"{name}: {labels.format_field(key).lower()}", part)
        for operation in contract.get("operations", ()):
            yield from _iter_operation_groups(f"{name}, {operation.get('name', operation['path'])}", operation)
        if contract.get("errors"):
            yield Group(f"{name}: errors", tuple(_build_error_value(row) for row in contract["errors"]))
    for name, topic in (body.get("topics") or {}).items():
        yield _build_group(name, topic)
    if body.get("tracing"):
        yield _build_group("Tracing", body["tracing"])


def _iter_operation_groups(title: str, operation: dict[str, Any]) -> Iterator[Group]:
    yield _build_group(title, {key: operation[key] for key in ("method", "path", "idempotent") if key in operation})
    for key in OPERATION_PARTS:
        if part := operation.get(key):
            yield _build_group(f"{title}: {labels.format_field(key).lower()}", part)


def _build_group(title: str, part: dict[str, Any]) -> Group:
    ordered = sorted(part.items(), key=lambda item: _ORDER.index(item[0]) if item[0] in _ORDER else len(_ORDER))
    return Group(
        title,
        tuple(Value(labels.format_field(name), name, labels.format_setting(name, value)) for name, value in ordered),
    )


def _build_error_value(row: dict[str, Any]) -> Value:
    return Value(
        f"{row.get('status', '')} {row.get('code', '')}".strip(), "action", labels.format_choice(row.get("action", ""))
    )
