"""Compares NATS subjects, which may have the wildcards `*` and `>`."""

from collections.abc import Mapping
from itertools import zip_longest
from typing import Any


def reads(config: Mapping[str, Any], subject: str) -> bool:
    """Whether the filter of a consumer, or of a stream's source, lets all messages of the subject through."""
    patterns = config.get("filter_subjects") or [config.get("filter_subject") or ">"]
    return any(_covers(pattern, subject) for pattern in patterns)


def _covers(pattern: str, subject: str) -> bool:
    for part, word in zip_longest(pattern.split("."), subject.split(".")):
        if part == ">":
            return word is not None
        if word in (None, ">") or part not in ("*", word):
            return False
    return True


def overlaps(pattern: str, other_pattern: str) -> bool:
    """Whether some subject fits both."""
    for parts in zip_longest(pattern.split("."), other_pattern.split(".")):
        if None in parts:
            return False
        if ">" in parts:
            return True
        if "*" not in parts and parts[0] != parts[1]:
            return False
    return True
