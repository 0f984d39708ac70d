"""Marks changes in prose word by word. Long unchanged stretches are shortened to their ends."""

import re
from collections.abc import Iterable, Iterator, Sequence

from django.utils.html import format_html
from django.utils.safestring import SafeString

from console.changes.alignment import Budget, Run, align
from console.changes.html import join_html, wrap_in

MAX_SAME_LENGTH = 60
"""The maximum length, in words and spaces, of unchanged text that is shown in full. Longer text is collapsed."""
CONTEXT_WORDS = 24
_WORDS = re.compile(r"\w+|\s+|[^\w\s]")


def compare(before: str, after: str, budget: Budget) -> list[Run]:
    """Return the runs of two texts, or no runs if they have no word in common."""
    runs = list(_merge_across_spaces(align(_WORDS.findall(before), _WORDS.findall(after), budget)))
    return runs if any(run.is_equal and not _is_space(run.old) for run in runs) else []


def render(runs: Sequence[Run], old_tag: str, new_tag: str, *, folds: bool = False) -> SafeString:
    """Render both texts as one, with removed text in one element and added text in another."""
    return join_html(_render_runs(runs, old_tag, new_tag, folds=folds))


def _render_runs(runs: Sequence[Run], old_tag: str, new_tag: str, *, folds: bool) -> Iterator[SafeString]:
    for index, run in enumerate(runs):
        if not run.is_equal:
            yield from (
                wrap_in(tag, "".join(tokens)) for tag, tokens in ((old_tag, run.old), (new_tag, run.new)) if tokens
            )
        elif folds:
            yield _fold(run.old, is_first=index == 0, is_last=index == len(runs) - 1)
        else:
            yield wrap_in("", "".join(run.old))


def _fold(words: Sequence[str], *, is_first: bool, is_last: bool) -> SafeString:
    head, tail = 0 if is_first else CONTEXT_WORDS, len(words) - (0 if is_last else CONTEXT_WORDS)
    hidden = words[head:tail]
    if len(hidden) <= MAX_SAME_LENGTH:
        return wrap_in("", "".join(words))
    return format_html(
        '{}<details class="gap"><summary>{} unchanged words</summary>{}</details>{}',
        "".join(words[:head]),
        f"{sum(not word.isspace() for word in hidden):,}",
        "".join(hidden),
        "".join(words[tail:]),
    )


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
