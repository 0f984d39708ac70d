"""Differences within a contract's policy: one row per setting, one column per environment or operation."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from typing import Any

from registry.design.record import labels
from registry.design.record.base import Part, get_unit
from registry.design.record.policy import LIVE_PARTS, OPERATION_PARTS, Policy


@dataclass(frozen=True, slots=True)
class Setting:
    """One setting with its general value and the values of environments, or None for an environment without its own
    value.
    """

    label: str
    unit: str
    everywhere: Any
    values: tuple[Any, ...]


def list_settings(policy: Policy) -> list[Setting]:
    """Return the settings for which at least one environment has its own value."""
    return _list_differences(policy, policy.environments, LIVE_PARTS)


def list_operation_settings(policy: Policy) -> list[Setting]:
    """Return the settings for which at least one operation has its own value."""
    return _list_differences(policy, policy.operations, OPERATION_PARTS)


def _list_differences(policy: Policy, columns: Sequence[Part], part_names: Iterable[str]) -> list[Setting]:
    rows = []
    for name in part_names:
        parts = [getattr(column, name) for column in columns]
        stated_fields = {field for part in parts for field in part.model_fields_set}
        common: Part = getattr(policy, name)
        for field, info in type(common).model_fields.items():
            if field not in stated_fields:
                continue
            raw_values = (getattr(part, field) for part in parts)
            values = tuple(None if value == () else value for value in raw_values)
            if any(value is not None for value in values):
                label = f"{common.TITLE}: {(info.title or labels.format_field(field)).lower()}"
                rows.append(Setting(label, get_unit(field, info), getattr(common, field), values))
    return rows
