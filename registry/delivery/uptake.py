"""Compares the settings an instance reports with those that are served. Pure functions."""

from dataclasses import dataclass
from datetime import timedelta
from typing import Literal

State = Literal["on", "behind", "refused", "differs", "silent", "unknown"]
""""on" means that the instance uses the served release. "differs" means that it has its number, but another hash."""
ORDER: tuple[State, ...] = ("refused", "differs", "behind", "silent", "unknown", "on")
"""The states, those that need attention first."""
GRACE_PERIOD = timedelta(minutes=2)
"""How long after a release an instance may still use the previous one."""


@dataclass(frozen=True, slots=True)
class ServedRelease:
    """The release in force, and its hashes."""

    number: int
    hashes: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class LastReport:
    """The last report of an instance about one integration."""

    number: int | None
    content_hash: str = ""
    refused: int | None = None
    is_silent: bool = False


def classify(served: ServedRelease | None, report: LastReport) -> State:
    """Return the state of an instance. It is never "on" if the instance doesn't report, or if its report can't be
    verified.
    """
    if report.is_silent:
        return "silent"
    if served is None or (report.number is None and report.refused is None):
        return "unknown"
    if report.refused is not None and report.refused >= served.number and report.number != served.number:
        return "refused"
    if report.number is None or report.number > served.number:
        return "unknown"
    if report.number < served.number:
        return "behind"
    if report.content_hash and report.content_hash not in served.hashes:
        return "differs"
    return "on"
