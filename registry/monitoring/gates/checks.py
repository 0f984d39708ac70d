"""One reason for or against a release or a retirement."""

from collections.abc import Callable
from dataclasses import dataclass
from typing import Literal

from registry.support.errors import Conflict

State = Literal["passed", "failed", "not_checked"]


@dataclass(frozen=True, slots=True)
class Check:
    """One check and its result. It is not checked if nothing is known, for example if no instance reports."""

    name: str
    state: State
    text: str
    fix: str = ""
    applies: bool = True
    """False if there is nothing to check, such as alerts that were never set up."""


def is_possible(checks: list[Check]) -> bool:
    """Whether no check failed."""
    return all(check.state != "failed" for check in checks)


def check_requirement(name: str, require: Callable[[], None], success_text: str) -> Check:
    """Use the same conditions and messages as the operation itself."""
    try:
        require()
    except Conflict as error:
        return Check(name, "failed", error.message, error.fix)
    return Check(name, "passed", success_text)
