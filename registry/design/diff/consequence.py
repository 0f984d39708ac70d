"""The effect of a change, and the formatting of its numbers."""

import math
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from typing import Any, Literal

from ..phrases import join_first
from ..record import base, labels
from ..record.durations import format_seconds

Verdict = Literal["better", "worse", "neutral"]
"""The rating of a consequence. It is not the verdict on whether a change breaks the other side."""
OPPOSITE: dict[Verdict, Verdict] = {"better": "worse", "worse": "better", "neutral": "neutral"}
MAX_NAMED = 5
NEVER = math.inf
"""The time until something that doesn't happen, such as the opening of a breaker with too few calls."""
NOT_STATED = "not stated"


@dataclass(frozen=True, slots=True)
class Consequence:
    """An effect: its subject, the aspect, and the values before and after. It is only rated better or worse if that is
    beyond doubt.
    """

    about: str
    what: str
    before: str = ""
    after: str = ""
    ratio: str = ""
    verdict: Verdict = "neutral"
    note: str = ""
    path: str = ""
    """The field or item that caused the effect."""
    qualifier: str = field(default="", compare=False)
    """What exactly it covers."""

    @property
    def label(self) -> str:
        return ", ".join(filter(None, (self.what, self.qualifier)))

    def __str__(self) -> str:
        values = " → ".join(filter(None, (self.before, self.after)))
        ratio = f"({self.ratio})" if self.ratio else ""
        sentence = " ".join(filter(None, (self.label, values, ratio)))
        return "".join((f"{self.about}: {sentence}", f"; {self.note}" if self.note else ""))


def format_ratio(old: float | None, new: float | None) -> str:
    """Format the relative change: +50 %, −20 %, × 3."""
    if not old or not new or NEVER in (old, new):
        return ""
    factor = new / old
    sign = "+" if new > old else "−"
    if 0.5 <= factor < 2:
        percent = abs(factor - 1) * 100
        return f"{sign}{percent:.0f} %" if percent >= 1 else f"{sign}{percent:.1g} %"
    if factor < 0.5:
        return f"× {factor:.2g}"
    return f"× {factor:,.0f}" if factor >= 10 else f"× {factor:.1f}".removesuffix(".0")


def compare_quantity(
    about: str,
    what: str,
    old: float | None,
    new: float | None,
    *,
    formatter: Callable[[float], str],
    path: str,
    if_higher: Verdict = "neutral",
    note: str = "",
) -> Iterator[Consequence]:
    """Compare two numbers. None means "not stated"; NEVER is larger than all numbers and always worse."""
    if old == new:
        return
    before, after = (format_number(value, formatter) for value in (old, new))
    verdict: Verdict = "neutral"
    if old is not None and new is not None:
        if_higher = "worse" if NEVER in (old, new) else if_higher
        verdict = if_higher if new > old else OPPOSITE[if_higher]
    yield Consequence(about, what, before, after, format_ratio(old, new), verdict, note, path)


def compare_duration(
    about: str,
    what: str,
    old: str | None,
    new: str | None,
    *,
    path: str,
    if_longer: Verdict = "neutral",
    note: str = "",
) -> Iterator[Consequence]:
    lengths = (None if duration is None else base.to_seconds(duration) for duration in (old, new))
    return compare_quantity(about, what, *lengths, formatter=format_seconds, path=path, if_higher=if_longer, note=note)


def compare_text(
    about: str, what: str, old: str | None, new: str | None, *, path: str, note: str = ""
) -> Iterator[Consequence]:
    if old != new:
        yield Consequence(about, what, old or NOT_STATED, new or NOT_STATED, note=note, path=path)


def compare_choice(
    about: str, what: str, old: str | bool | None, new: str | bool | None, *, path: str
) -> Iterator[Consequence]:
    return compare_text(
        about, what, *(None if value is None else format_choice(value) for value in (old, new)), path=path
    )


def compare_lists(
    about: str, added_label: str, removed_label: str, before: Sequence[Any], after: Sequence[Any], *, path: str
) -> Iterator[Consequence]:
    """Yield the items that were added to a list or removed from it."""
    if added := [str(entry) for entry in after if entry not in before]:
        yield Consequence(about, f"{added_label} {format_names(added)}", path=path)
    if removed := [str(entry) for entry in before if entry not in after]:
        yield Consequence(about, f"{removed_label} {format_names(removed)}", path=path)


def judge_protection(old: str | None, new: str | None) -> Verdict:
    """Rate a change of authentication or deduplication: having none is always worse."""
    if new == "none":
        return "worse"
    return "better" if old == "none" else "neutral"


def format_number(value: float | None, formatter: Callable[[float], str]) -> str:
    """Format a number for display, including the cases "not stated" and "never"."""
    if value is None:
        return NOT_STATED
    return "never" if value == NEVER else formatter(value)


def compare_problem(
    has_problem: tuple[bool, bool], introduced_text: str, fixed_text: str, path: str, about: str = ""
) -> Iterator[Consequence]:
    """Yield an effect if a problem was introduced or fixed."""
    before, after = has_problem
    if after and not before:
        yield Consequence(about, introduced_text, verdict="worse", path=path)
    elif before and not after:
        yield Consequence(about, fixed_text, verdict="better", path=path)


def format_integer(number: float) -> str:
    return f"{number:,}"


def format_names(names: Iterable[str]) -> str:
    """Format names as `a, b, c`. Long lists are shortened, with the number of omitted names."""
    all_names = list(names)
    # "And 1 more" is no shorter than the name.
    limit = MAX_NAMED + 1 if len(all_names) == MAX_NAMED + 1 else MAX_NAMED
    return join_first(all_names, limit)


def format_choice(value: str | bool) -> str:
    if isinstance(value, bool):
        return "yes" if value else "no"
    return labels.format_choice(value)
