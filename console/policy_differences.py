"""Differences between the environments of a contract's policy: one row per setting, one column per environment."""

from dataclasses import dataclass
from typing import Any

from registry.record import labels
from registry.record.base import Part, get_unit
from registry.record.policy import LIVE_PARTS, Policy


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
    rows = []
    for name in LIVE_PARTS:
        parts = [getattr(environment, name) for environment in policy.environments]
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
