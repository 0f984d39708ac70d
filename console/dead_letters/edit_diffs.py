"""Edits of a message as shown on its pages: who made them, when and why, with the changes marked."""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass

from django.utils.html import escape, format_html
from django.utils.safestring import SafeString

from registry.dead_letters.content.masking import Mask
from registry.dead_letters.edits.edit_diff import EditDiff, HeaderChange
from registry.design.phrases import join_first
from registry.document.changes import lines, words
from registry.document.changes.alignment import Budget
from registry.document.changes.html import LineBudget, wrap_in
from registry.document.text import visible_text
from registry.models import PayloadEdit

SIGNS = {"added": "+", "removed": "−", "moved": "⇅", "renamed": "→", "reformatted": "≈"}
MAX_MARKED_LENGTH = 2_000
"""The maximum length, in characters, of a header value that is compared word by word."""
BODY_CHANGE_TEXTS = {
    "laid out": "Only the formatting changed.",
    "long": "Changed. Too long to compare here.",
    "hidden": "Changed. The content is hidden.",
    "bytes": "Changed. Not text.",
}


@dataclass(frozen=True, slots=True)
class Row:
    """One header, or the body, and how it changed."""

    kind: str
    name: str
    """The name of the header. Empty for the body."""
    cell: SafeString

    @property
    def sign(self) -> str:
        return SIGNS.get(self.kind, "~")


@dataclass(frozen=True, slots=True)
class EditDisplay:
    """An edit with its changed rows, or None if the changes were not computed."""

    edit: PayloadEdit
    rows: tuple[Row, ...] | None
    is_newest: bool
    reason: str
    schema_problem: str
    """The reason and the problem are without hidden values."""


def describe_edits(edits: Iterable[PayloadEdit], diffs: Mapping[int, EditDiff], mask: Mask) -> list[EditDisplay]:
    """Return the edits of a message in the given order, which must be newest first."""
    budget = Budget()
    return [
        EditDisplay(
            edit,
            build_rows(diffs[edit.pk], budget) if edit.pk in diffs else None,
            is_newest=not index,
            reason=mask.redact(edit.reason),
            schema_problem=mask.redact(edit.schema_problem or ""),
        )
        for index, edit in enumerate(edits)
    ]


def build_rows(diff: EditDiff, budget: Budget | None = None) -> tuple[Row, ...]:
    """Return the changed headers, followed by the body."""
    budget = budget or Budget()
    changed_rows = [Row(change.kind, change.name, _mark_header(change, budget)) for change in diff.headers]
    if diff.body != "same":
        changed_rows.append(Row("changed", "", _mark_body(diff, budget)))
    if diff.hidden:
        changed_rows.append(Row("changed", "", _describe_hidden(diff.hidden)))
    return tuple(changed_rows)


def _mark_header(change: HeaderChange, budget: Budget) -> SafeString:
    before, after = change.before, change.after
    if before is not None and before == after:
        return escape("Another hidden value.")
    if max(len(before or ""), len(after or "")) > MAX_MARKED_LENGTH:
        return escape(f"{len(before or ''):,} characters became {len(after or ''):,}; too long to be compared here.")
    if before is None or after is None:
        return visible_text.add_badges(wrap_in("ins" if before is None else "del", after or before or ""))
    runs = words.compare(before, after, budget)
    if runs:
        return visible_text.add_badges(words.render(runs, "del", "ins"))
    arrow = format_html('{} <span class="arrow">→</span> {}', wrap_in("del", before), wrap_in("ins", after))
    return visible_text.add_badges(arrow)


def _mark_body(diff: EditDiff, budget: Budget) -> SafeString:
    if diff.body != "changed":
        return escape(BODY_CHANGE_TEXTS[diff.body])
    hunks = lines.build_hunks(diff.before, diff.after, diff.language, budget)
    if all(line.is_same for hunk in hunks for line in hunk.lines):
        return escape("Only the end of the last line changed.")
    return visible_text.add_badges(
        lines.render(hunks, budget=budget, room=LineBudget(sum(len(hunk.lines) for hunk in hunks)))
    )


def _describe_hidden(paths: tuple[str, ...]) -> SafeString:
    first_paths = ", ".join(paths[:10])
    suffix = join_first(paths, 10).removeprefix(first_paths)
    return visible_text.add_badges(format_html("Another hidden value at <code>{}</code>{}.", first_paths, suffix))
