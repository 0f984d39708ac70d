"""Decides whether the test results of a branch count (ADR 73)."""

from collections.abc import Sequence
from dataclasses import dataclass
from fnmatch import fnmatchcase

from registry.support.validation import Validator

USUAL_DEFAULTS = ("main", "master")


@dataclass(frozen=True, slots=True)
class Branch:
    """The branch that was tested, as its pipeline describes it."""

    name: str = ""
    default_name: str = ""
    release_patterns: Sequence[str] = ()


NO_BRANCH = Branch()


def explain_ignored(branch: Branch) -> str:
    """Say why the branch's results aren't stored, or return "" if they are."""
    if not branch.name:
        return ""
    default_names = (branch.default_name,) if branch.default_name else USUAL_DEFAULTS
    if branch.name in default_names:
        return ""
    if any(fnmatchcase(branch.name, pattern) for pattern in branch.release_patterns):
        return ""
    validator = Validator()
    if not branch.default_name:
        # It may be the default branch, whose failures must not be lost silently.
        validator.add_error(
            "default_branch",
            f"is missing, so it isn't known whether the results of {branch.name} count",
            "Name the default branch, or name this one as a release branch.",
        )
    validator.raise_if_invalid()
    return f"{branch.name} is neither the default branch ({branch.default_name}) nor a release branch"
