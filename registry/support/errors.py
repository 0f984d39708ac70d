"""Errors that are displayed to the user, with what happened and what to do next."""

import traceback
from collections.abc import Iterable
from typing import Any

from registry.design.record.findings import Problem


def locate_error(error: Exception) -> tuple[str, str]:
    """Return the type and location of an unexpected error, without its text, which may contain a password."""
    frame = traceback.extract_tb(error.__traceback__)[-1]
    return type(error).__name__, f"{frame.filename}:{frame.lineno}"


class DomainError(Exception):
    """An operation was refused. `message` says what happened, and `fix` what to do next."""

    def __init__(self, message: str, fix: str = "") -> None:
        super().__init__(message)
        self.message = message
        self.fix = fix


class Invalid(DomainError):
    """The input is invalid. `problems` contains the field, the problem and the fix for each invalid value."""

    def __init__(self, problems: Iterable[Problem], message: str = "") -> None:
        self.problems = list(problems)
        first = self.problems[0] if self.problems else Problem("", "is not valid")
        super().__init__(message or f"{first.path or 'record'}: {first.message}", first.fix)


class NotAllowed(DomainError):
    """The user lacks the permission for this operation."""


class Conflict(DomainError):
    """The operation isn't possible in the current state."""


class Stale(Conflict):
    """The object was changed by another user. Contains the current state, so that both can be displayed."""

    def __init__(self, current_etag: str, current_document: dict[str, Any], message: str = "", fix: str = "") -> None:
        super().__init__(
            message or "Someone else saved this in the meantime.",
            fix or "Compare both versions, then save again.",
        )
        self.current_etag = current_etag
        self.current_document = current_document
