"""Marks changes in prose word by word."""

import re
from collections.abc import Iterable, Iterator, Sequence

from django.utils.safestring import SafeString

from registry.document.changes.alignment import Budget, Run, align
from registry.document.changes.html import join_html, wrap_in

_WORDS = re.compile(r"\w+(?:(?<=\d)[:.,/–-]\d\w*)*|\s+|[^\w\s]")
"""A time, date, range or number is one word."""


def compare(before: str, after: str, budget: Budget) -> list[Run]:
    """Return the runs of two texts, or no runs if they have no word in common."""
    runs = list(_merge_across_spaces(align(_WORDS.findall(before), _WORDS.findall(after), budget)))
    return runs if any(run.is_equal and not _is_space(run.old) for run in runs) else []


def render(runs: Sequence[Run], old_tag: str, new_tag: str) -> SafeString:
    """Render both texts as one, with removed text in one element and added text in another."""
    return join_html(_render_runs(runs, old_tag, new_tag))


def _render_runs(runs: Sequence[Run], old_tag: str, new_tag: str) -> Iterator[SafeString]:
    for run in runs:
        if not run.is_equal:
            yield from (
                wrap_in(tag, "".join(tokens)) for tag, tokens in ((old_tag, run.old), (new_tag, run.new)) if tokens
            )
        else:
            yield wrap_in("", "".join(run.old))


def _merge_across_spaces(runs: Iterable[Run]) -> Iterator[Run]:
    """Join replaced runs that only whitespace separates."""
    pending: list[Run] = []
    for run in runs:
        if not run.is_equal or (pending and _is_space(run.old)):
            pending.append(run)
            continue
        yield from _merge_runs(pending)
        pending = []
        yield run
    yield from _merge_runs(pending)


def _merge_runs(runs: list[Run]) -> Iterator[Run]:
    space = [runs.pop()] if runs and runs[-1].is_equal else []
    if runs:
        yield Run(False, [word for run in runs for word in run.old], [word for run in runs for word in run.new])
    yield from space


def _is_space(words: Sequence[str]) -> bool:
    return all(map(str.isspace, words))
