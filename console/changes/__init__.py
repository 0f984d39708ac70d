"""Marks the differences between two records: words in prose, lines in source text, and values in whole items."""

from collections.abc import Iterable, Iterator
from typing import Any, NamedTuple

from django.urls import reverse
from django.utils.html import format_html
from django.utils.safestring import SafeString, mark_safe

from console.changes import lines, words
from console.changes.alignment import Budget, Run, align, keep_new, keep_old
from console.changes.html import LineBudget, format_value, join_html, wrap_in
from console.changes.items import is_item, render_item
from console.templatetags.notes import note_html
from registry.design.diff import Change
from registry.design.diff.consequence import format_ratio
from registry.design.record.notes import Attachment

MIN_WORDS = 3
"""Texts with fewer words are shown in full, since that is easier to read than marked words."""


REFORMATTED = mark_safe('<span class="soft">Only the formatting changed.</span>')


class Cells(NamedTuple):
    """A change as HTML, either in one cell or with the old and new values in separate cells."""

    combined: SafeString = SafeString()
    old: SafeString = SafeString()
    new: SafeString = SafeString()


class Marker:
    """Marks the changes of one page, within limits for the number of comparisons and lines."""

    def __init__(self, *, side_by_side: bool = False, attachments: Iterable[Attachment] = ()) -> None:
        self.attachments = tuple(attachments)
        self.side_by_side = side_by_side
        self.budget = Budget()
        self.room = LineBudget()

    def render_cells(self, change: Change) -> Cells:
        """Return the change as marked HTML."""
        before, after = change.before, change.after
        if change.kind == "moved":
            return Cells(format_html("From place {} to place {}", before, after))
        if change.kind == "reformatted":
            return Cells(REFORMATTED)
        if change.kind == "added" and change.section == "notes" and isinstance(after, dict):
            return Cells(self._render_note(after))
        if change.section == "attachments" and (address := self._find_address(change)):
            cells = self._mark_value(before, after, change)
            link = format_html('<p><a href="{}">Open the file</a></p>', address)
            return (
                cells._replace(combined=cells.combined + link)
                if cells.combined
                else cells._replace(new=cells.new + link)
            )
        if change.language:
            hunks = lines.build_hunks(before or "", after or "", change.language, self.budget)
            return Cells(lines.render(hunks, side_by_side=self.side_by_side, budget=self.budget, room=self.room))
        if isinstance(before, str) and isinstance(after, str) and change.widget in ("prose", "line"):
            return self._mark_text(before, after)
        if isinstance(before, list) and isinstance(after, list) and not is_item(before) and not is_item(after):
            return self._mark_list(before, after, change.unit)
        return self._mark_value(before, after, change)

    def _render_note(self, note: dict[str, str]) -> SafeString:
        chapter = format_html('<p class="small soft">In {}</p>', note["section"]) if "section" in note else ""
        return format_html(
            '{}<div class="free-text">{}</div>', chapter, note_html(note.get("text"), self.attachments, 4)
        )

    def _find_address(self, change: Change) -> str:
        """Return the address of a file that was added or replaced."""
        digest = change.after.get("sha256") if isinstance(change.after, dict) else change.after
        files = (file for file in self.attachments if digest and file.sha256 == digest)
        return next((reverse("attachment", args=[digest, file.name or "file"]) for file in files), "")

    def _mark_value(self, before: Any, after: Any, change: Change) -> Cells:
        if before in (None, [], {}):
            return self._mark_one_side("ins", after, change)
        if after in (None, [], {}):
            return self._mark_one_side("del", before, change)
        old, new = (format_value(value, change.unit, change.widget) for value in (before, after))
        old, new = wrap_in("del", old), wrap_in("ins", new)
        factor = format_ratio(before, after) if _is_number(before) and _is_number(after) else ""
        return self._mark_both_sides(
            old, format_html('{} <span class="ratio">{}</span>', new, factor) if factor else new
        )

    def _mark_one_side(self, mark: str, value: Any, change: Change) -> Cells:
        if isinstance(value, dict):
            # The item's name is already shown in front of it.
            name = change.label.split(" › ")[-1]
            value = {key: child for key, child in value.items() if child != name} or value
        if is_item(value):
            return Cells(render_item("is-added" if mark == "ins" else "is-removed", value, self.room))
        cell = format_html('<div class="text">{}</div>', wrap_in(mark, format_value(value, change.unit, change.widget)))
        if not self.side_by_side:
            return Cells(cell)
        return Cells(old=cell) if mark == "del" else Cells(new=cell)

    def _mark_both_sides(self, old: SafeString, new: SafeString) -> Cells:
        return (
            Cells(old=old, new=new)
            if self.side_by_side
            else Cells(format_html('{} <span class="arrow">→</span> {}', old, new))
        )

    def _mark_text(self, before: str, after: str) -> Cells:
        is_short = "\n" not in before + after and len(before.split()) + len(after.split()) < 2 * MIN_WORDS
        runs = [] if is_short else words.compare(before, after, self.budget)
        if not runs:
            return self._mark_both_sides(wrap_in("del", before), wrap_in("ins", after))
        if not self.side_by_side:
            return Cells(_wrap_text(words.render(runs, "del", "ins", folds=True)))
        old, new = (words.render(side, "del", "ins", folds=True) for side in (keep_old(runs), keep_new(runs)))
        return Cells(old=_wrap_text(old), new=_wrap_text(new))

    def _mark_list(self, before: list[Any], after: list[Any], unit: str) -> Cells:
        runs = align(
            [format_value(element, unit) for element in before],
            [format_value(element, unit) for element in after],
            self.budget,
        )
        if not self.side_by_side:
            return Cells(join_html(_mark_elements(runs), ", "))
        return Cells(
            old=join_html(_mark_elements(keep_old(runs)), ", "), new=join_html(_mark_elements(keep_new(runs)), ", ")
        )


def _wrap_text(pieces: SafeString) -> SafeString:
    return format_html('<div class="text">{}</div>', pieces)


def _mark_elements(runs: Iterable[Run]) -> Iterator[SafeString]:
    for run in runs:
        if run.is_equal:
            yield from (wrap_in("", element) for element in run.new)
        else:
            yield from (wrap_in("del", element) for element in run.old)
            yield from (wrap_in("ins", element) for element in run.new)


def _is_number(value: Any) -> bool:
    return isinstance(value, int) and not isinstance(value, bool)
