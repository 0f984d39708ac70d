"""The groups in which the documentation shows operations, and the summary of each operation."""

import functools
from dataclasses import dataclass
from pathlib import Path

import yaml


@dataclass(frozen=True, slots=True)
class Group:
    title: str
    description: str
    operations: dict[str, str]
    """The summaries by operation ID."""


@functools.cache
def load_groups() -> list[Group]:
    text = Path(__file__).with_name("groups.yaml").read_text("utf-8")
    return [Group(**fields) for fields in yaml.safe_load(text)]


def find_summary(operation_id: str) -> str:
    for group in load_groups():
        if operation_id in group.operations:
            return group.operations[operation_id]
    return ""
