"""Builds the variants that `records.yaml` describes."""

import copy
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import yaml

INPUTS = yaml.safe_load(Path(__file__).with_suffix(".yaml").read_text())
BASE = INPUTS["base"]


def build_variant(changes: dict[str, Any], original: dict[str, Any] = BASE) -> dict[str, Any]:
    document = copy.deepcopy(original)
    for path, new_value in changes.items():
        *steps, last_step = path.split(".")
        parent: Any = document
        for step in steps:
            parent = parent[_parse_step(parent, step)]
        if new_value is None:
            del parent[_parse_step(parent, last_step)]
        else:
            parent[_parse_step(parent, last_step)] = copy.deepcopy(new_value)
    return document


def _parse_step(parent: Any, step: str) -> int | str:
    if isinstance(parent, list):
        return int(step)
    return step


def list_field_paths(part: dict[str, Any], prefix: str = "") -> Iterator[str]:
    """Yield the path of each single value. Of a list of parts, only the first is used."""
    for name, child in part.items():
        if isinstance(child, dict):
            yield from list_field_paths(child, f"{prefix}{name}.")
        elif isinstance(child, list) and isinstance(child[0], dict):
            yield from list_field_paths(child[0], f"{prefix}{name}.0.")
        else:
            yield prefix + name
