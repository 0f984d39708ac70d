"""Edits of a message as shown on its pages: who made them, when and why, with the changes marked."""

from collections.abc import Iterable, Mapping
from contextlib import suppress
from dataclasses import dataclass

from django.utils.html import escape, format_html
from django.utils.safestring import SafeString

from console import visible_text
from console.changes import lines, words
from console.changes.alignment import Budget
from console.changes.html import Room, marked
from console.comparison import SIGNS
from registry.dead_letters import payloads
from registry.dead_letters.edits.edit_diff import EditDiff, HeaderChange
from registry.dead_letters.hidden_values import HiddenValues
from registry.errors import Conflict
from registry.models import DeadLetter, PayloadEdit

MAX_MARKED_LENGTH = 2_000
"""The maximum length, in characters, of a header value that is compared word by word."""
BODIES = {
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
class Edited:
    """An edit with its changed rows, or None if the changes were not computed."""

    edit: PayloadEdit
    rows: tuple[Row, ...] | None
    is_newest: bool
    is_new_event: bool
    reason: str
    schema_problem: str
    """The reason and the problem are without hidden values."""


def edited(
    letter: DeadLetter, edits: Iterable[PayloadEdit], found: Mapping[int, EditDiff], hidden: HiddenValues
) -> list[Edited]:
    """Return the edits of a message in the given order, which must be newest first."""
    budget, wire_id = Budget(), letter.wire_id
    with suppress(Conflict):
        wire_id = payloads.decrypt_wire_id(letter)
    return [
        Edited(
            each,
            rows(found[each.pk], budget) if each.pk in found else None,
            is_newest=not place,
            is_new_event=each.wire_id != wire_id,
            reason=hidden.redact(each.reason),
            schema_problem=hidden.redact(each.schema_problem or ""),
        )
        for place, each in enumerate(edits)
    ]


def rows(mending: EditDiff, budget: Budget | None = None) -> tuple[Row, ...]:
    """Return the changed headers, followed by the body."""
    budget = budget or Budget()
    found = [Row(each.kind, each.name, _header(each, budget)) for each in mending.headers]
    if mending.body != "same":
        found.append(Row("changed", "", _body(mending, budget)))
    if mending.hidden:
        found.append(Row("changed", "", _hidden(mending.hidden)))
    return tuple(found)


def _header(change: HeaderChange, budget: Budget) -> SafeString:
    before, after = change.before, change.after
    if before is not None and before == after:
        return escape("Another hidden value.")
    if max(len(before or ""), len(after or "")) > MAX_MARKED_LENGTH:
        return escape(f"{len(before or ''):,} characters became {len(after or ''):,}; too long to be compared here.")
    if before is None or after is None:
        return visible_text.badged(marked("ins" if before is None else "del", after or before or ""))
    runs = words.compared(before, after, budget)
    if runs:
        return visible_text.badged(words.marks(runs, "del", "ins"))
    arrow = format_html('{} <span class="arrow">→</span> {}', marked("del", before), marked("ins", after))
    return visible_text.badged(arrow)


def _body(mending: EditDiff, budget: Budget) -> SafeString:
    if mending.body != "changed":
        return escape(BODIES[mending.body])
    found = lines.stretches(mending.before, mending.after, mending.language, budget)
    if all(line.is_same for stretch in found for line in stretch.lines):
        return escape("Only the end of the last line changed.")
    return visible_text.badged(
        lines.shown(found, apart=False, budget=budget, room=Room(sum(len(each.lines) for each in found)))
    )


def _hidden(paths: tuple[str, ...]) -> SafeString:
    shown = ", ".join(paths[:10])
    more = f" and {len(paths) - 10:,} more" if len(paths) > 10 else ""
    return visible_text.badged(format_html("Another hidden value at <code>{}</code>{}.", shown, more))
