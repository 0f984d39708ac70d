"""Guesses the fields by which people know a message, such as an order's number. Pure functions."""

import re
from collections.abc import Collection

from registry.dead_letters.content.visible_fields import VisibleFields

_ID_NAME = re.compile(r"(?:(?:^|[._-])(?i:id|no|number|key|ref|reference)|Id|ID|No|Number|Key|Ref|Reference)$")
_BUSINESS_NAME = re.compile(r"(?:^|\.)(?:order|invoice|booking|shipment|payment|ticket|entity)[._-]?(?:id|no|number)?$")
_TECHNICAL_NAME = re.compile(r"^id$|(?:trace|span|correlation|causation|request|event|message|idempotency)[^.]*$")
_READABLE_CODE = re.compile(r"[A-Za-z]{1,8}[-_/]?\d[\d/-]{0,14}")


def rank_paths(messages: Collection[VisibleFields]) -> list[str]:
    """Return the fields that are named or filled like a key, the likeliest first."""
    values: dict[str, set[str]] = {}
    for message in messages:
        for path in message.body_paths:
            texts = message.values[path]
            if len(texts) == 1 and _may_be_key(message.names[path], texts[0]):
                values.setdefault(path, set()).update(texts)
    most_values = max(map(len, values.values()), default=0)

    def rank(path: str) -> tuple[int, ...]:
        tells_apart = 2 * len(values[path]) > most_values
        is_readable = all(map(_READABLE_CODE.fullmatch, values[path]))
        is_named = bool(_BUSINESS_NAME.search(path))
        return tells_apart, is_named, is_readable, not _TECHNICAL_NAME.search(path), len(values[path])

    return sorted(values, key=rank, reverse=True)


def _may_be_key(name: str, text: str) -> bool:
    is_code = "-" in text and _READABLE_CODE.fullmatch(text)
    return bool(is_code or _ID_NAME.search(name) or _BUSINESS_NAME.search(name.lower()))
