"""A JSON value as people read it."""

from typing import Any

import yaml


def as_text(value: Any) -> str:
    """Return a value, a list of values or a whole item as text."""
    if value in (None, "", [], {}):
        return "not stated"
    if isinstance(value, bool):
        return "yes" if value else "no"
    if isinstance(value, dict | list):
        if isinstance(value, list) and not any(isinstance(element, dict) for element in value):
            return ", ".join(str(element) for element in value)
        return str(yaml.safe_dump(value, sort_keys=False, allow_unicode=True, width=100)).rstrip()
    return str(value)
