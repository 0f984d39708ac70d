"""Converts text of other formats to valid values for a record's fields. The functions return None if nothing usable is
left.
"""

import json
import re
from typing import Any, get_args

from pydantic import TypeAdapter, ValidationError

from registry.design import quantities
from registry.design.compatibility.documents import as_dict as as_dict
from registry.design.compatibility.documents import as_list as as_list
from registry.design.record import contracts
from registry.design.record.base import Url, UrlOrHost
from registry.support.names import transliterate

MAX_CODE_LENGTH = 200_000
_URL = TypeAdapter(Url)
_BASE_URL = TypeAdapter(UrlOrHost)
_UNPRINTABLE = re.compile("[\x00-\x08\x0b\x0c\x0e-\x1f\x7f\ud800-\udfff]")


def as_text(value: Any) -> str:
    """Return a scalar as text, or an empty string for anything else."""
    if isinstance(value, str):
        return value
    if isinstance(value, bool):
        return "true" if value else "false"
    return str(value) if isinstance(value, int | float) else ""


def to_slug(value: Any) -> str | None:
    """Convert a name such as `Streetlights Kafka API` to streetlights-kafka-api."""
    slug = re.sub(r"[^a-z0-9.]+", "-", transliterate(as_text(value)[:1_000]).lower()).strip("-.")
    return slug[:80].strip("-.") or None


def to_system_name(title: Any) -> str | None:
    """Convert a title to a slug without a version at its end: `Payments API v1.15` becomes payments-api."""
    return to_slug(
        re.sub(r"[\s_-]+(?:v|version\s*)?\d+(?:\.\d+)*\s*$", "", as_text(title)[:1_000], flags=re.IGNORECASE)
    )


def pick_value(schema: Any) -> str | None:
    """Return the only value that a schema allows, or its first example. A plain value is returned unchanged."""
    if not isinstance(schema, dict):
        return to_line(schema)
    choices = [schema.get("const"), *as_list(schema.get("enum")), schema.get("default")]
    choices += [schema.get("example"), *as_list(schema.get("examples"))]
    return next((text for choice in choices if (text := to_line(choice))), None)


def to_kebab_case(value: Any) -> str | None:
    """Convert a name such as `createPaymentIntent` to create-payment-intent."""
    text = transliterate(as_text(value)[:1_000])
    return to_slug(re.sub(r"(?<=[a-z0-9])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z])", "-", text))


def to_line(value: Any, max_length: int = 300) -> str | None:
    """Return the beginning of a text on one line."""
    text = " ".join(_UNPRINTABLE.sub("", as_text(value)[: 20 * max_length]).split())
    return (text if len(text) <= max_length else text[: max_length - 1].rstrip() + "…") or None


def to_prose(value: Any) -> str | None:
    """Return a longer text with its line breaks."""
    text = _UNPRINTABLE.sub("", as_text(value).replace("\r\n", "\n").replace("\r", "\n")).strip()
    return text[:20_000].strip() or None


def to_url(value: Any, *, has_any_scheme: bool = False) -> str | None:
    try:
        return (_BASE_URL if has_any_scheme else _URL).validate_python(as_text(value).strip())
    except ValidationError:
        return None


def to_json_text(value: Any) -> str | None:
    """Return data as JSON, indented by two spaces, or None if it is too long."""
    # Python writes indented JSON slowly, so the length is first checked without indentation.
    if len(json.dumps(value, ensure_ascii=False)) > MAX_CODE_LENGTH:
        return None
    text = json.dumps(value, indent=2, ensure_ascii=False)
    return text if len(text) <= MAX_CODE_LENGTH and not _UNPRINTABLE.search(text) else None


def to_duration(text: str) -> str | None:
    """Convert `7 days`, `1h 30m` or `P7D` to an ISO 8601 duration. Return None for invalid or ambiguous text."""
    try:
        return quantities.parse_duration(text)
    except quantities.UnclearQuantity:
        return None


def to_choice(kind: Any, value: Any) -> Any:
    """Return the choice of a Literal that `value` names, or None."""
    normalized = as_text(value).strip().lower().replace("-", "_").replace(" ", "_")
    return next((choice for choice in get_args(kind) if str(choice).lower() == normalized), None)


def make_unique(name: str, used_names: set[str]) -> str:
    """Return `name`, with a number if it is already taken, and mark the result as taken."""
    candidate, count = name, 2
    while candidate in used_names:
        candidate, count = f"{name}-{count}", count + 1
    used_names.add(candidate)
    return candidate


METHODS: tuple[str, ...] = get_args(contracts.Method)
