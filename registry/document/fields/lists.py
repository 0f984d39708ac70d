"""Lists typed into one control, separated by line breaks, commas or semicolons."""

import re

from registry.design.record.base import is_slug

_VALUE = re.compile(r"(?:\\[,;]|[^,;\n])+")


def split_values(text: str) -> list[str]:
    """Split text into values. A comma or semicolon within a value is escaped with a backslash."""
    values = (re.sub(r"\\([,;])", r"\1", raw).strip() for raw in _VALUE.findall("\n".join(text.splitlines())))
    return [value for value in values if value]


def escape_value(value: str) -> str:
    """Escape a value for a control with several values."""
    return re.sub("[,;]", r"\\\g<0>", value)


def split_names(text: str) -> list[str]:
    """Split a list of names. A space separates slugs such as `web-shop ledger`, but not `Web shop`."""
    typed_names = []
    for entry in split_values(text):
        are_slugs = "-" in entry and all(is_slug(word) for word in entry.split())
        typed_names += entry.split() if are_slugs else [entry]
    return typed_names
