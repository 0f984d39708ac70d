"""Converts text of other formats to valid values for a record's fields. The functions return None if nothing usable is
left.
"""

import json
import re
from typing import Any, get_args

from pydantic import TypeAdapter, ValidationError

from .. import quantities
from ..names import spelled
from ..quantities import format_iso
from ..record import contracts
from ..record.base import Url

__all__ = [
    "code",
    "dict_of",
    "duration",
    "format_iso",
    "kebab",
    "line",
    "list_of",
    "one_of",
    "one_value",
    "prose",
    "slug",
    "system_name",
    "text_of",
    "unique",
    "url",
]

MAX_CODE_LENGTH = 200_000
_URL = TypeAdapter(Url)
_UNPRINTABLE = re.compile("[\x00-\x08\x0b\x0c\x0e-\x1f\x7f\ud800-\udfff]")


def text_of(value: Any) -> str:
    """Return a scalar as text, or an empty string for anything else."""
    if isinstance(value, str):
        return value
    if isinstance(value, bool):
        return "true" if value else "false"
    return str(value) if isinstance(value, int | float) else ""


def dict_of(value: Any) -> dict[str, Any]:
    """Return a mapping, or an empty one for anything else."""
    return value if isinstance(value, dict) else {}


def list_of(value: Any) -> list[Any]:
    """Return a list, or an empty one for anything else."""
    return value if isinstance(value, list) else []


def slug(value: Any) -> str | None:
    """Convert a name such as `Streetlights Kafka API` to streetlights-kafka-api."""
    plain = re.sub(r"[^a-z0-9.]+", "-", spelled(text_of(value)[:1_000]).lower()).strip("-.")
    return plain[:80].strip("-.") or None


def system_name(title: Any) -> str | None:
    """Convert a title to a slug without a version at its end: `Payments API v1.15` becomes payments-api."""
    return slug(re.sub(r"[\s_-]+(?:v|version\s*)?\d+(?:\.\d+)*\s*$", "", text_of(title)[:1_000], flags=re.IGNORECASE))


def one_value(schema: Any) -> str | None:
    """Return the only value that a schema allows, or its first example. A plain value is returned unchanged."""
    if not isinstance(schema, dict):
        return line(schema)
    enum, examples = schema.get("enum"), schema.get("examples")
    choices = [schema.get("const"), *(enum if isinstance(enum, list) else []), schema.get("default")]
    choices += [schema.get("example"), *(examples if isinstance(examples, list) else [])]
    return next((found for each in choices if (found := line(each))), None)


def kebab(value: Any) -> str | None:
    """Convert a name such as `createPaymentIntent` to create-payment-intent."""
    text = spelled(text_of(value)[:1_000])
    return slug(re.sub(r"(?<=[a-z0-9])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z])", "-", text))


def line(value: Any, max_length: int = 300) -> str | None:
    """Return the beginning of a text on one line."""
    plain = " ".join(_UNPRINTABLE.sub("", text_of(value)[: 20 * max_length]).split())
    return (plain if len(plain) <= max_length else plain[: max_length - 1].rstrip() + "…") or None


def prose(value: Any) -> str | None:
    """Return a longer text with its line breaks."""
    plain = _UNPRINTABLE.sub("", text_of(value).replace("\r\n", "\n").replace("\r", "\n")).strip()
    return plain[:20_000].strip() or None


def url(value: Any) -> str | None:
    """Return a valid web address, or None."""
    try:
        return _URL.validate_python(text_of(value).strip())
    except ValidationError:
        return None


def code(value: Any) -> str | None:
    """Return data as JSON, indented by two spaces, or None if it is too long."""
    # Python writes indented JSON slowly, so the length is first checked without indentation.
    if len(json.dumps(value, ensure_ascii=False)) > MAX_CODE_LENGTH:
        return None
    text = json.dumps(value, indent=2, ensure_ascii=False)
    return text if len(text) <= MAX_CODE_LENGTH and not _UNPRINTABLE.search(text) else None


def duration(text: str) -> str | None:
    """Convert `7 days`, `1h 30m` or `P7D` to an ISO 8601 duration. Return None for invalid or ambiguous text."""
    try:
        return quantities.parse_duration(text)
    except quantities.UnclearQuantity:
        return None


def one_of(kind: Any, value: Any) -> Any:
    """Return the choice of a Literal that `value` names, or None."""
    found = text_of(value).strip().lower().replace("-", "_").replace(" ", "_")
    return next((each for each in get_args(kind) if str(each).lower() == found), None)


def unique(name: str, taken: set[str]) -> str:
    """Return `name`, with a number if it is already taken, and mark the result as taken."""
    free, count = name, 2
    while free in taken:
        free, count = f"{name}-{count}", count + 1
    taken.add(free)
    return free


METHODS: tuple[str, ...] = get_args(contracts.Method)
