"""Compares source text line by line. JSON is formatted first, with the keys of both texts in the same order."""

from collections.abc import Iterator, Sequence
from typing import Any, NamedTuple

from django.utils.html import format_html
from django.utils.safestring import SafeString, mark_safe

from registry.design.record.documents import MAX_DOCUMENT_SIZE
from registry.design.record.findings import InvalidRecord
from registry.document.changes import words
from registry.document.changes.alignment import Budget, align, keep_new, keep_old
from registry.document.changes.html import LineBudget, join_html
from registry.support import exact_json

CONTEXT_LINES = 3
"""The number of unchanged lines shown around a change. The others can be expanded."""


class Line(NamedTuple):
    """A line with its text and number in each version, or None where a version does not have it. Numbers start at 1."""

    old_number: int | None
    old: str | None
    new_number: int | None
    new: str | None

    @property
    def is_same(self) -> bool:
        return self.old_number is not None and self.new_number is not None and self.old == self.new


class Hunk(NamedTuple):
    """Consecutive lines that are either shown, because they are near a change, or collapsed."""

    is_folded: bool
    lines: list[Line]


def build_hunks(before: str, after: str, language: str, budget: Budget) -> list[Hunk]:
    """Compare both texts from the first line to the last."""
    old, new = format_json_pair(before, after) if language == "json" else (before, after)
    lines = list(_pair_lines(_split(old), _split(new), budget))
    return list(_fold(lines))


def _split(text: str) -> list[str]:
    """Split only at newlines. Other line separators stay in the text, where they are made visible."""
    return text.removesuffix("\n").split("\n") if text else []


def format_json_pair(before: str, after: str) -> tuple[str, str]:
    """Format two JSON texts with one value per line, and order the old one's keys like the new one's.

    Texts that are not valid JSON are returned unchanged.
    """
    try:
        old = _parse_json(before) if before else None
        new = _parse_json(after) if after else None
    except InvalidRecord:
        return before, after
    return _dump_json(_order_like(new, old)) if before else "", _dump_json(new) if after else ""


def _parse_json(text: str) -> Any:
    return exact_json.parse(text.encode(), max_bytes=MAX_DOCUMENT_SIZE)


def _dump_json(value: Any) -> str:
    return exact_json.dump(value, indent=2)


def _order_like(model: Any, value: Any) -> Any:
    if isinstance(model, list) and isinstance(value, list):
        return [_order_like(model[i] if i < len(model) else None, element) for i, element in enumerate(value)]
    if not isinstance(model, dict) or not isinstance(value, dict):
        return value
    extra_keys = [name for name in value if name not in model]
    return {
        name: _order_like(model.get(name), value[name]) for name in [*(n for n in model if n in value), *extra_keys]
    }


def _pair_lines(old: list[str], new: list[str], budget: Budget) -> Iterator[Line]:
    old_offset = new_offset = 0
    for run in align(old, new, budget):
        for i in range(max(len(run.old), len(run.new))):
            has_old, has_new = i < len(run.old), i < len(run.new)
            yield Line(
                old_offset + i + 1 if has_old else None,
                run.old[i] if has_old else None,
                new_offset + i + 1 if has_new else None,
                run.new[i] if has_new else None,
            )
        old_offset, new_offset = old_offset + len(run.old), new_offset + len(run.new)


def _fold(lines: list[Line]) -> Iterator[Hunk]:
    changed = [index for index, line in enumerate(lines) if not line.is_same]
    visible = {near for index in changed for near in range(index - CONTEXT_LINES, index + CONTEXT_LINES + 1)}
    start = 0
    for index in range(1, len(lines) + 1):
        if index == len(lines) or (index in visible) != (start in visible):
            # A single line is not collapsed, because the text in its place would be just as long.
            yield Hunk(start not in visible and index - start > 1, lines[start:index])
            start = index


# --- as HTML ----------------------------------------------------------------------------------------------------------


def render(hunks: Sequence[Hunk], *, budget: Budget, room: LineBudget) -> SafeString:
    pieces = []
    omitted_count = 0
    for hunk in hunks:
        fitting = hunk.lines[: room.left]
        room.left -= len(fitting)
        omitted_count += len(hunk.lines) - len(fitting)
        if fitting:
            rows = join_html(_render_inline(fitting, budget))
            pieces.append(_render_folded(len(fitting), rows) if hunk.is_folded else rows)
    if omitted_count:
        pieces.append(
            format_html(
                '<p class="more">{} more lines are not shown. Download both versions to see them.</p>',
                f"{omitted_count:,}",
            )
        )
    return format_html('<div class="lines">{}</div>', join_html(pieces))


def _render_folded(count: int, rows: SafeString) -> SafeString:
    return format_html("<details><summary>{} unchanged lines</summary>{}</details>", f"{count:,}", rows)


def _render_inline(lines: Sequence[Line], budget: Budget) -> Iterator[SafeString]:
    """Render each changed stretch as its removed lines, followed by its added lines."""
    removed: list[SafeString] = []
    added: list[SafeString] = []
    for line in lines:
        if line.is_same:
            yield from [*removed, *added]
            removed, added = [], []
            yield format_html('<div class="line is-same"><i>{}</i><code>{}</code></div>', line.new_number, line.new)
            continue
        old, new = _mark_line(line, budget)
        removed += [format_html('<div class="line">{}</div>', old)] if line.old is not None else []
        added += [format_html('<div class="line">{}</div>', new)] if line.new is not None else []
    yield from [*removed, *added]


def _mark_line(line: Line, budget: Budget) -> tuple[SafeString, SafeString]:
    old, new = format_html("{}", line.old or ""), format_html("{}", line.new or "")
    if line.old is not None and line.new is not None:
        if runs := words.compare(line.old, line.new, budget):
            old, new = words.render(keep_old(runs), "b", ""), words.render(keep_new(runs), "", "b")
    return _render_side("del", line.old_number, old), _render_side("ins", line.new_number, new)


def _render_side(mark: str, number: int | None, text: SafeString) -> SafeString:
    if number is None:
        return SafeString()
    return format_html("<i>{1}</i><code><{0}>{2}</{0}></code>", mark_safe(mark), number, text)  # noqa: S308 - ours
