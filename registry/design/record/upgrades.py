"""Converts documents in older formats when they are read, with one pure function per format change."""

from collections.abc import Callable
from typing import Any

FORMAT = 1
"""The current format, which is stored with each document."""

UPGRADES: dict[int, Callable[[dict[str, Any]], dict[str, Any]]] = {}
"""The conversions from format n to n + 1. Empty, because there is only one format."""


def upgrade(document: dict[str, Any], *, stored_format: int = FORMAT) -> dict[str, Any]:
    """Return `document` in the current format. Raises ValueError for a newer format."""
    if stored_format > FORMAT:
        raise ValueError(f"this document has format {stored_format}; this version reads up to {FORMAT}")
    for number in range(stored_format, FORMAT):
        document = UPGRADES[number](document)
    return document
