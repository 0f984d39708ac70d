"""Arranges the checks of a redrive's plan for a page: each warning once, and one row each for the rest."""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from typing import Any

from registry.dead_letters.redrives.checks import LOST_FAILURES, Check
from registry.design.phrases import join_words


@dataclass(slots=True)
class CheckRow:
    check: Check
    topics: list[str] = field(default_factory=list)

    @property
    def tone(self) -> str:
        return "bad" if self.check.mark == "broken" else "warn"

    @property
    def is_spelled_out(self) -> bool:
        """Whether the detail is shown at once. The button accepts a risk, so its reason has to be in sight."""
        return self.check.mark == "broken" or self.check.code in (LOST_FAILURES, "edited")


@dataclass(frozen=True, slots=True)
class CheckList:
    warnings: list[CheckRow]
    unknown: list[CheckRow]
    passed: list[CheckRow]
    names_topics: bool
    """Whether rows say which destinations they are about, because there are several."""

    @property
    def unknown_text(self) -> str:
        return join_words(dict.fromkeys(row.check.title for row in self.unknown))


def arrange(checks: Iterable[Check]) -> CheckList:
    rows: dict[tuple[str, str, str], CheckRow] = {}
    topics = set()
    for check in checks:
        row = rows.setdefault((check.code, check.title, check.detail), CheckRow(check))
        if check.topic:
            row.topics.append(check.topic)
            topics.add(check.topic)
    return CheckList(
        warnings=[row for row in rows.values() if row.check.mark in ("broken", "attention")],
        unknown=[row for row in rows.values() if row.check.mark == "unknown"],
        passed=[row for row in rows.values() if row.check.mark == "met"],
        names_topics=len(topics) > 1,
    )


def arrange_stored(plan: Mapping[str, Any]) -> CheckList | None:
    entries = [*plan.get("warnings", ()), *plan.get("passed_checks", ())]
    return arrange(Check(**entry | {"at": None}) for entry in entries) if entries else None
