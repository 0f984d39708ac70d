"""Says what the live values of one line of a design document are."""

from typing import Any

from registry.design.record import labels
from registry.design.record.base import format_duration
from registry.design.record.field_names import name_field
from registry.design.record.policy import LIVE_PARTS
from registry.importers.base import Setting

LABELS = {field: name_field(f"{key}.{field}") for key, part in LIVE_PARTS.items() for field in part.model_fields}
LABELS |= {"path": "URL", "listed": "Delays in ms"}


def describe_setting(setting: Setting) -> str:
    return " · ".join(dict.fromkeys(_describe_value(field, value) for field, value in setting.values))


def _describe_value(field: str, value: Any) -> str:
    if field == "sampling":
        return ", ".join(f"{rate['percent'] or '—'} % in {rate['environment'] or '—'}" for rate in value)
    if field == "retry":
        return " · ".join(_describe_value(*setting) for setting in value.items())
    if field == "contract":
        return f"Import this section as the contract {value}"
    if field in ("action", "guarantee"):
        return labels.format_choice(value)
    if field == "window":
        return f"Window: {format_duration(value)}"
    if field.endswith("_action"):
        return f"Above the limit: {labels.format_setting(field, value)}"
    if field in ("requests_per_minute", "burst_per_second"):
        return labels.format_setting(field, value)
    return f"{LABELS.get(field) or labels.format_field(field)}: {labels.format_setting(field, value)}"
