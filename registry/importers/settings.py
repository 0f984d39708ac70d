"""Reads the settings of one environment, with one row per setting, such as `Retry: Base delay` and `200 ms`."""

from typing import Any, Literal, get_args, get_origin

from pydantic.fields import FieldInfo

from ..quantities import get_quantity
from ..record import labels
from ..record.policy import LIVE_PARTS, EnvironmentPolicy
from .blocks import plain
from .phrases import exact, flag

__all__ = ["setting"]


def setting(written: str, value: str) -> tuple[str, str, Any] | None:
    """Return the part of the policy, the field and its value. Raises Unclear for an ambiguous value."""
    for part in LIVE_PARTS:
        group: Any = EnvironmentPolicy.model_fields[part].annotation
        title = labels.format_field(part) + ": "
        for field, info in group.model_fields.items() if written.startswith(title) else ():
            if title + labels.format_field(field) == written:
                return part, field, _value(field, info, plain(value))
    return None


def _value(field: str, info: FieldInfo, text: str) -> Any:
    """Parse the value. Text that is not understood is returned unchanged; the record refuses it with a reason."""
    if measured := get_quantity(field, info):
        found = measured.read_list(text) if get_origin(info.annotation) is tuple else measured.read(text)
        return text if found is None else found
    choices = next((each for each in get_args(info.annotation) if get_origin(each) is Literal), None)
    return exact(choices, text) or text if choices else flag(text) if flag(text) is not None else text
