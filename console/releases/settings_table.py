"""Live settings in one group per contract and part, each value with its label.

An applied value sums up what the SDKs make of several settings, such as the waits between retries.
"""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from typing import Any

from console.releases import applied_values
from registry.delivery.served_operations import list_served_operations
from registry.design.record import labels
from registry.design.record.base import Part
from registry.design.record.contracts import Contract
from registry.design.record.field_names import name_field
from registry.design.record.policy import LIMITS_BY_ACTION, LIVE_PARTS, OPERATION_PARTS

Settings = dict[str, Any]
# A release sorts its settings by name for the hash. The tables use the order of the document instead.
_PARTS: list[type[Part]] = [Contract, *LIVE_PARTS.values()]
_ORDER = [name for part in _PARTS for name in part.model_fields]
_FINE_NAMES = (*LIMITS_BY_ACTION, "alert_after_seconds", "provider_requests_per_minute", "provider_limit_is_shared")
"""The settings that don't decide whether a call is sent."""
NOT_SET = "not set"


@dataclass(frozen=True, slots=True)
class Value:
    """One setting: its label, its name in the release, and its value with the unit. An applied value has no name."""

    label: str
    name: str
    text: str
    designed: str = ""
    """The value of the approved version, if an override replaces it."""


@dataclass(frozen=True, slots=True)
class Group:
    """A group of related settings."""

    title: str
    values: tuple[Value, ...]


@dataclass(frozen=True, slots=True)
class Block:
    """The settings of a contract or a topic: those that people tune, and the others."""

    name: str
    groups: list[Group]
    details: list[Group]
    url: str = ""


def build_blocks(served: Settings, designed: Settings) -> list[Block]:
    """Return the settings of a release. Values that differ from the `designed` ones are marked."""
    blocks = []
    for name, contract in (served.get("contracts") or {}).items():
        # An operation can be served for several paths, with the same values.
        policy_groups = dict.fromkeys(_iter_policy_groups(contract, designed["contracts"].get(name, {})))
        groups, details = _fold_fine_values(policy_groups)
        details += _iter_detail_groups(contract)
        url = contract.get("connection", {}).get("url") or contract.get("endpoint", "")
        blocks.append(Block(name, groups, details, url) if groups else Block(name, details, [], url))
    for name, topic in (served.get("topics") or {}).items():
        scalars = {key: setting for key, setting in topic.items() if key != "retry"}
        groups = [_build_group("Topic", scalars, scalars)]
        if retry := topic.get("retry"):
            groups.append(_build_policy_group("Retry", "retry", retry, retry, {}))
        blocks.append(Block(name, *_fold_fine_values(groups)))
    if tracing := served.get("tracing"):
        blocks.append(Block("", [], [_build_group("Tracing", tracing, tracing)]))
    return blocks


def _fold_fine_values(groups: Iterable[Group]) -> tuple[list[Group], list[Group]]:
    """Return the groups without the values that few readers need, and groups of those. An override is never folded."""
    main_groups, fine_groups = [], []
    for group in groups:
        fine_names = set(_FINE_NAMES)
        for value in group.values:
            fine_names.update(applied_values.SOURCES.get(value.label, ()))
            if (value.name, value.text) == ("max_retries", "0"):
                fine_names.update(applied_values.ONLY_FOR_RETRIES)
        fine_values = tuple(value for value in group.values if value.name in fine_names and not value.designed)
        main_values = tuple(value for value in group.values if value not in fine_values)
        if main_values:
            main_groups.append(Group(group.title, main_values))
        if fine_values:
            fine_groups.append(Group(group.title, fine_values))
    return main_groups, fine_groups


def _iter_policy_groups(contract: Settings, designed: Settings) -> Iterator[Group]:
    for key in dict.fromkeys(("timeouts", *LIVE_PARTS)):
        if contract.get(key) or designed.get(key):
            yield _build_policy_group(
                labels.format_field(key), key, contract.get(key, {}), designed.get(key, {}), contract
            )
    designed_operations = {_identify(operation): operation for operation in list_served_operations(designed)}
    for operation in list_served_operations(contract):
        designed_operation = designed_operations.get(_identify(operation), {})
        for key in OPERATION_PARTS:
            if part := operation.get(key):
                title = f"{operation.get('name') or operation['path']}: {labels.format_field(key).lower()}"
                yield _build_policy_group(title, key, part, designed_operation.get(key, {}), contract)


def _identify(operation: Settings) -> tuple[str | None, ...]:
    return operation.get("name"), operation.get("method"), operation.get("path")


def _iter_detail_groups(contract: Settings) -> Iterator[Group]:
    settings = {**contract, **contract.get("graphql", {}), **contract.get("connection", {})}
    scalars = {key: value for key, value in settings.items() if not isinstance(value, dict | list)}
    if codes := settings.get("caller_error_codes"):
        scalars["caller_error_codes"] = codes
    yield _build_group("Contract", scalars, scalars)
    for operation in list_served_operations(contract):
        request = {key: setting for key, setting in operation.items() if key not in ("name", *OPERATION_PARTS)}
        yield _build_group(operation.get("name") or operation["path"], request, request)
    if actions := settings.get("close_codes"):
        yield Group(
            "Close codes", tuple(Value(code, "action", labels.format_choice(actions[code])) for code in actions)
        )
    if contract.get("errors"):
        yield Group("Errors", tuple(_build_error_value(row) for row in contract["errors"]))


def _build_policy_group(title: str, key: str, part: Settings, designed: Settings, contract: Settings) -> Group:
    values = list(_build_group(title, part, designed, key).values)
    applied = [Value(label, "", text) for label, text in applied_values.describe(key, part, contract).items()]
    # Waits and statuses belong to the number of retries, which is the first value.
    position = 1 if key == "retry" else len(values)
    values[position:position] = applied
    return Group(title, tuple(values))


def _build_group(title: str, part: Settings, designed: Settings, key: str = "") -> Group:
    values = []
    for name in sorted(part | designed, key=lambda name: _ORDER.index(name) if name in _ORDER else len(_ORDER)):
        text, designed_text = _format_value(part, name), _format_value(designed, name)
        values.append(Value(name_field(f"{key}.{name}"), name, text, "" if text == designed_text else designed_text))
    return Group(title, tuple(values))


def _format_value(part: Settings, name: str) -> str:
    return labels.format_setting(name, part[name]) if name in part else NOT_SET


def _build_error_value(row: Settings) -> Value:
    action = labels.format_choice(row["action"]) if "action" in row else "no action is stated"
    return Value(f"{row.get('status', '')} {row.get('code', '')}".strip(), "action", action)
