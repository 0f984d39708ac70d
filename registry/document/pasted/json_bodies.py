"""Reads pasted JSON: the attributes of a CloudEvent, and the schema that an example suggests."""

import json
import re
from typing import Any

from registry.design.record.findings import InvalidRecord
from registry.design.untrusted.json_comments import blank_comments
from registry.support import exact_json

from . import PastedItem, UnreadableText

MAX_BYTES = 200_000
_NAME_KEYS = ("event_type", "eventType", "event", "type")
_EVENT_NAME = re.compile(r"[\w.:/-]{1,200}")
_TYPES = ((bool, "boolean"), (int, "integer"), (float, "number"), (str, "string"), (list, "array"), (dict, "object"))


def parse_json(text: str) -> Any:
    try:
        return exact_json.parse(blank_comments(text.strip()).encode(errors="replace"), max_bytes=MAX_BYTES)
    except InvalidRecord as error:
        problem = error.problems[0]
        raise UnreadableText(f"The text {problem.message}. {problem.fix}") from None


def is_cloud_event(body: Any) -> bool:
    return isinstance(body, dict) and "specversion" in body


def read_event(text: str) -> PastedItem:
    """The text becomes the event's example as it is, so no attribute gets lost. Its subject is only a sample."""
    body = parse_json(text)
    event = PastedItem({"example": text.strip()})
    if not is_cloud_event(body):
        event.remarks.append("This JSON has no specversion, so it was read as the event's data.")
        for key in _NAME_KEYS:
            if isinstance(body, dict) and isinstance(body.get(key), str) and _EVENT_NAME.fullmatch(body[key]):
                event.fields.setdefault("name", body[key])
        return event
    event.fields["envelope"] = "cloudevents"
    event.fields |= {name: body[name] for name in ("type", "source") if isinstance(body.get(name), str)}
    if isinstance(media_type := body.get("datacontenttype"), str) and not media_type.startswith("application/json"):
        event.fields["media_type"] = media_type
    if event_type := event.fields.get("type"):
        event.fields["name"] = _derive_event_name(event_type)
    return event


def _derive_event_name(event_type: str) -> str:
    """Return refund.completed for com.example.refund.completed.v1."""
    words = [word for word in event_type.split(".") if not word.removeprefix("v").isdigit()]
    if len(words) < 2:
        return event_type
    return f"{words[-2]}.{words[-1]}"


def infer_schema(example: str, *, is_event: bool = False) -> str:
    """Return a JSON Schema with the example's fields and types. One example can't tell which fields are required."""
    body = parse_json(example)
    if is_event and is_cloud_event(body):
        body = body.get("data")
    return json.dumps(_describe([body]), indent=2, ensure_ascii=False)


def _describe(samples: list[Any]) -> dict[str, Any]:
    """Describe all values that stand at one place. A null alone says nothing about the type."""
    type_names = list(dict.fromkeys(map(_name_type, samples)))
    if type_names in ([], ["null"]):
        return {}
    if "number" in type_names and "integer" in type_names:
        type_names.remove("integer")
    schema: dict[str, Any] = {"type": type_names[0] if len(type_names) == 1 else type_names}
    members: dict[str, list[Any]] = {}
    elements = []
    for sample in samples:
        if isinstance(sample, dict):
            for name, member in sample.items():
                members.setdefault(name, []).append(member)
        elif isinstance(sample, list):
            elements += sample
    if members:
        schema["properties"] = {name: _describe(member_samples) for name, member_samples in members.items()}
    if elements:
        schema["items"] = _describe(elements)
    return schema


def _name_type(sample: Any) -> str:
    return next((name for kind, name in _TYPES if isinstance(sample, kind)), "null")
