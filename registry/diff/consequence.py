"""The effect of a change, and the formatting of its numbers."""

import math
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass
from typing import Any, Literal

from ..record import base, labels

Verdict = Literal["better", "worse", "neutral"]
OPPOSITE: dict[Verdict, Verdict] = {"better": "worse", "worse": "better", "neutral": "neutral"}
MAX_NAMED = 5
NEVER = math.inf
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

    def __str__(self) -> str:
        values = " → ".join(filter(None, (self.before, self.after)))
        ratio = f"({self.ratio})" if self.ratio else ""
        sentence = " ".join(filter(None, (self.what, values, ratio)))
        return "".join((f"{self.about}: {sentence}", f"; {self.note}" if self.note else ""))


def ratio(was: float | None, now: float | None) -> str:
    """Format the relative change: +50 %, −20 %, × 3."""
    if not was or not now or NEVER in (was, now):
        return ""
    factor, sign = now / was, "+" if now > was else "−"
    if 0.5 <= factor < 2:
        percent = abs(factor - 1) * 100
        return f"{sign}{percent:.0f} %" if percent >= 1 else f"{sign}{percent:.1g} %"
    if factor < 0.5:
        return f"× {factor:.2g}"
    return f"× {factor:,.0f}" if factor >= 10 else f"× {factor:.1f}".removesuffix(".0")


def quantity(
    about: str,
    what: str,
    was: float | None,
    now: float | None,
    *,
    show: Callable[[float], str],
    path: str,
    more_is: Verdict = "neutral",
    note: str = "",
) -> Iterator[Consequence]:
    """Compare two numbers. None means "not stated"; NEVER is larger than all numbers and always worse."""
    if was == now:
        return
    before, after = (shown(each, show) for each in (was, now))
    verdict: Verdict = "neutral"
    if was is not None and now is not None:
        more_is = "worse" if NEVER in (was, now) else more_is
        verdict = more_is if now > was else OPPOSITE[more_is]
    yield Consequence(about, what, before, after, ratio(was, now), verdict, note, path)


def span(
    about: str,
    what: str,
    was: str | None,
    now: str | None,
    *,
    path: str,
    longer_is: Verdict = "neutral",
    note: str = "",
) -> Iterator[Consequence]:
    """Compare two ISO 8601 durations."""
    lengths = (None if each is None else base.to_seconds(each) for each in (was, now))
    return quantity(about, what, *lengths, show=_in_words, path=path, more_is=longer_is, note=note)


def text(
    about: str, what: str, was: str | None, now: str | None, *, path: str, note: str = ""
) -> Iterator[Consequence]:
    """Compare two texts or names."""
    if was != now:
        yield Consequence(about, what, was or NOT_STATED, now or NOT_STATED, note=note, path=path)


def choice(
    about: str, what: str, was: str | bool | None, now: str | bool | None, *, path: str
) -> Iterator[Consequence]:
    """Compare two choices or booleans."""
    return text(about, what, *(None if each is None else said(each) for each in (was, now)), path=path)


def lists(
    about: str, come: str, gone: str, was: Sequence[Any], now: Sequence[Any], *, path: str
) -> Iterator[Consequence]:
    """Yield the items that were added to a list or removed from it."""
    if new := [str(each) for each in now if each not in was]:
        yield Consequence(about, f"{come} {named(new)}", path=path)
    if old := [str(each) for each in was if each not in now]:
        yield Consequence(about, f"{gone} {named(old)}", path=path)


def shown(value: float | None, show: Callable[[float], str]) -> str:
    """Format a number for display, including the cases "not stated" and "never"."""
    if value is None:
        return NOT_STATED
    return "never" if value == NEVER else show(value)


def _in_words(seconds: float) -> str:
    return base.format_duration(f"PT{int(seconds)}S")


def crossed(wrong: tuple[bool, bool], begins: str, ceases: str, path: str, about: str = "") -> Iterator[Consequence]:
    """Yield an effect if a problem was introduced or fixed."""
    was, now = wrong
    if now and not was:
        yield Consequence(about, begins, verdict="worse", path=path)
    elif was and not now:
        yield Consequence(about, ceases, verdict="better", path=path)


def time(ms: float) -> str:
    """Format milliseconds for display."""
    if ms < 1_000:
        return f"{ms:g} ms"
    return f"{ms / 1_000:g} s" if ms < 120_000 else base.format_duration(f"PT{round(ms / 1_000)}S")


def count(number: float) -> str:
    return f"{number:,}"


def named(names: Iterable[str]) -> str:
    """Format names as `a, b, c`. Long lists are shortened, with the number of omitted names."""
    found = list(names)
    more = len(found) - MAX_NAMED
    return ", ".join(found) if more <= 1 else f"{', '.join(found[:MAX_NAMED])} and {more:,} more"


def said(value: str | bool) -> str:
    """Format a choice or boolean for display."""
    if isinstance(value, bool):
        return "yes" if value else "no"
    return labels.format_choice(value)
