"""Findings of the rules, and problems of invalid documents."""

from dataclasses import dataclass, field
from enum import StrEnum
from typing import Any

from . import pointers

MAX_OTHERS = 8
"""The maximum number of integrations that a finding names. A topic may have hundreds."""


class Severity(StrEnum):
    """An error blocks submission, a warning needs a justification, and a hint is optional."""

    ERROR = "error"
    WARNING = "warning"
    HINT = "hint"


@dataclass(frozen=True, slots=True)
class RelatedPlace:
    """A related place in the record of another integration."""

    integration: str
    version: str
    state: str
    """The state of the version: the approved one, or else the newest."""
    path: str

    @property
    def title(self) -> str:
        """The place in a sentence after "with", such as "1.2 of orders-to-stock"."""
        return f"{self.version_title} of {self.integration}"

    @property
    def version_title(self) -> str:
        prefix = {"draft": "draft ", "in_review": "submitted "}.get(self.state, "")
        return f"{prefix}{self.version}"


@dataclass(frozen=True, slots=True)
class Repair:
    """A change of the record that removes a finding."""

    label: str
    """The text of its button, such as "Set the total to 14 s"."""
    values: tuple[tuple[str, Any], ...]
    """Pointers with their new plain values, to be passed to `documents.replace_value` in this order."""


@dataclass(frozen=True, slots=True)
class Finding:
    """A problem in a record: its place, and how to fix it."""

    code: str
    severity: Severity
    path: str
    message: str
    fix: str
    others: tuple[RelatedPlace, ...] = ()
    """The places in other integrations that were compared."""
    is_checklist: bool = False
    """Whether it is a hint about something that is not stated yet, because completeness is not required."""
    repair: Repair | None = field(default=None, compare=False)
    further_paths: tuple[str, ...] = ()
    """If it stands for many equal findings: the places of the others."""
    subject: str = field(default="", compare=False)
    """The name with which the message begins, if it has one. Findings that only differ in it can be merged."""

    @property
    def section(self) -> str:
        """The section of the finding; "" for the whole record."""
        return pointers.get_section(self.path)

    @property
    def key(self) -> str:
        """The key under which a justification is stored. It stays the same at each check."""
        return f"{self.code} {self.path}"


@dataclass(frozen=True, slots=True)
class Problem:
    """An invalid value: its place, the problem, and the fix."""

    path: str
    message: str
    fix: str = ""
    location: tuple[int | str, ...] = field(default=(), compare=False)
    """The place as names and list positions, for code that uses the raw document."""
    line: int = field(default=0, compare=False)
    """The line in the source text, if known."""


class InvalidRecord(ValueError):
    """The document isn't a valid design record. `problems` contains the place, the problem and the fix for each invalid
    value.
    """

    def __init__(self, problems: list[Problem]) -> None:
        super().__init__("; ".join(f"{problem.path or 'record'}: {problem.message}" for problem in problems))
        self.problems = problems
