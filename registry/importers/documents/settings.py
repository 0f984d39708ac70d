"""Reads the settings of an environment or operation from rows such as `Retry: Base delay` and `200 ms`."""

from typing import Any, Literal, get_args, get_origin

from pydantic.fields import FieldInfo

from registry.design.quantities import get_quantity
from registry.design.record import labels
from registry.design.record.policy import LIVE_PARTS, EnvironmentPolicy, OperationPolicy
from registry.design.record.topics import MessageRetry

from .blocks import strip_markdown
from .phrases import find_exact_choice, parse_flag


def parse_setting(label: str, value: str) -> tuple[str, str, Any] | None:
    """Return the part of the policy, the field and its value. Raises UnclearQuantity for an ambiguous value."""
    if label == "Path":
        return "", "path", strip_markdown(value)
    if label == "Idempotent":
        return "", "idempotent", _parse_value("idempotent", OperationPolicy.model_fields["idempotent"], value)
    for part in LIVE_PARTS:
        group: Any = EnvironmentPolicy.model_fields[part].annotation
        title = labels.format_field(part) + ": "
        for field, info in group.model_fields.items() if label.startswith(title) else ():
            if title + labels.format_field(field) == label:
                return part, field, _parse_value(field, info, strip_markdown(value))
    return None


def parse_message_retry(cell: str) -> dict[str, Any] | None:
    """Read `Max retries: 3; Base delay: 500 ms`. Return None unless every setting in it is known, and stated once."""
    fields = {labels.format_field(name).casefold(): name for name in MessageRetry.model_fields}
    retry = {}
    for setting in strip_markdown(cell).split(";"):
        label, _, text = setting.partition(":")
        name = fields.pop(label.strip().casefold(), None)
        if name is None:
            return None
        retry[name] = _parse_value(name, MessageRetry.model_fields[name], text.strip())
    return {"retry": retry}


def _parse_value(field: str, info: FieldInfo, text: str) -> Any:
    """Parse the value. Text that is not understood is returned unchanged; the record refuses it with a reason."""
    if quantity := get_quantity(field, info):
        parsed = quantity.read_list(text) if get_origin(info.annotation) is tuple else quantity.read(text)
        return text if parsed is None else parsed
    choices = next((member for member in get_args(info.annotation) if get_origin(member) is Literal), None)
    if choices:
        return find_exact_choice(choices, text) or text
    flag = parse_flag(text)
    return text if flag is None else flag
