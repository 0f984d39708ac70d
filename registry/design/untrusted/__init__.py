"""Parses JSON and YAML from external sources into plain data, with limits for size, depth and digits. No I/O.

Objects with repeated names are refused.
"""

from typing import Any, Literal

from .json_text import MAX_DIGITS, read_json
from .texts import decode
from .yaml_text import Bounds, Lines, read_yaml

MAX_LONG_DIGITS = 20
"""Schemas of other tools contain the limits of 64-bit integers."""
YAML = Bounds(characters=500_000, values=15_000, digits=MAX_DIGITS)
"""These limits keep the time to refuse a text below 0.1 s of CPU time. The largest real record has 60,000 bytes."""
LONG_YAML = Bounds(characters=2_000_000, values=150_000, digits=MAX_LONG_DIGITS)
MAX_DEPTH = 60


def parse_untrusted(
    text: str | bytes,
    format: Literal["json", "yaml"] = "json",  # noqa: A002
    *,
    max_bytes: int = 2_000_000,
    max_digits: int = MAX_DIGITS,
) -> Any:
    """Parse `text` into plain data. Raises InvalidRecord with one problem that contains the line and column."""
    if format == "json":
        return read_json(decode(text, max_bytes), MAX_DEPTH, max_digits)
    return read_yaml(decode(text, min(max_bytes, YAML.characters)), MAX_DEPTH, YAML)


def parse_long_yaml(
    text: str | bytes,
    *,
    max_bytes: int = LONG_YAML.characters,
    is_one_of_many: bool = False,
    lines: Lines | None = None,
) -> Any:
    """Like `parse_untrusted`, but for YAML files of other tools. What aliases may add grows with the text.

    One of many files gets a smaller allowance, so that their sum is limited too.
    """
    size = len(text)
    characters, values = LONG_YAML.characters, LONG_YAML.values
    if is_one_of_many:
        characters, values = min(characters, 5_000 + 10 * size), min(values, 200 + size // 2)
    # If the caller allows longer files, the limits of a long one grow with its size.
    if size > LONG_YAML.characters // 2 and max_bytes > LONG_YAML.characters:
        characters, values = 2 * size, size // 5
    return read_yaml(decode(text, max_bytes), MAX_DEPTH, Bounds(characters, values, MAX_LONG_DIGITS), lines)
