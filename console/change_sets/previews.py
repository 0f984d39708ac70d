"""The preview of a change set: one table, in which values are corrected, and from which it is submitted.

A cell is the control for one edit of one record. A ticked record is submitted. One with doubts is undecided, and so
unticked, until its author ticks it.
"""

import re
from collections import Counter
from dataclasses import dataclass
from typing import Any

from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import get_object_or_404, redirect, render
from django.views.decorators.http import require_http_methods, require_POST

from console.accounts import single_sign_on
from console.change_sets import blanks
from console.current_user import get_user
from console.document.links import build_field_url
from console.error_pages import get_status
from console.forms.action_forms import ActionForm, FlagField, NumberListField, TextField
from console.requests import PageRequest
from registry.access import permissions, scoping
from registry.accounts.identities import Identity
from registry.change_sets import previews, reading
from registry.design.change_sets.edits import NO_ITEMS, Edit
from registry.design.change_sets.summaries import SEPARATOR, Line, Summary
from registry.design.record.field_names import name_path
from registry.design.record.findings import Problem
from registry.design.rules import RULES
from registry.document.fields.quantity_fields import explain_problem, parse_value
from registry.document.fields.text import format_for_control, parse_control
from registry.models import ChangeSet, ChangeSetEntry, Role
from registry.support.errors import DomainError, Invalid

MAX_CELLS = 15_000
"""A form can have 20,000 fields."""
MAX_SUGGESTIONS = 500
_LIKE_SECONDS = re.compile(r"(?!0$)[0-9]{1,2}(?:[.,][0-9]{1,2})?")
"""A number that is so small that its author may have meant seconds, and not milliseconds."""


class PreviewForm(ActionForm):
    title = TextField()
    reason = TextField()
    due_on = TextField()
    state = TextField()
    """Identifies the preview that the page showed."""
    column = TextField()
    """Pasted lines, which fill the cells."""
    architect = TextField()
    password = TextField()
    chosen = NumberListField()
    ticks_all = FlagField()


@dataclass(slots=True, kw_only=True)
class Cell:
    key: previews.Cell
    """The entry's key, and the position of the edit in it."""
    entry: ChangeSetEntry
    edit: Edit
    old_text: str
    text: str

    @property
    def name(self) -> str:
        """The control's name. It includes a hash, so that a stale form can't restore an older version's list items."""
        return f"{self.key[0]}-{self.key[1]}-{self.entry.preview.get('edited_hash', '')[:8]}"

    @property
    def label(self) -> str:
        return name_path(self.edit.path)

    @property
    def place(self) -> str:
        return f"{self.entry.integration.name}: {self.label}"

    @property
    def old_words(self) -> str:
        return self.add_unit(self.old_text)

    def add_unit(self, text: str) -> str:
        spec = self.edit.spec
        if spec and spec.kind == "whole" and re.fullmatch("[0-9]{1,18}", text):
            return spec.format_value(int(text)).replace(",", "")
        if spec and spec.is_duration and re.fullmatch("P[0-9]{1,5}D|PT[0-9]{1,5}[HMS]", text):
            return format_for_control(spec, text)
        return text

    def read(self) -> str:
        """Return the typed text as it is stored."""
        spec = self.edit.spec
        if self.text == self.add_unit(self.edit.text):
            return self.edit.text
        text = self.text.strip()
        if spec is None or text in ("", NO_ITEMS):
            return text
        if spec.is_list:
            return text if spec.kind == "lines" else Edit(self.edit.path, parse_control(spec, text)).text
        if spec.quantity is None:
            return self.text
        if spec.unit == "ms" and _LIKE_SECONDS.fullmatch(text):
            raise Invalid([Problem(self.place, "needs a unit", f"Write {text} s for seconds, or a number with ms.")])
        parsed = parse_value(spec.quantity, text)
        if spec.unit in ("ms", "s") and spec.kind == "whole" and isinstance(parsed, str):
            problem = Problem(self.place, "is not a time", "Write a number with its unit, such as 10 s.")
            raise Invalid([explain_problem(spec.quantity, text, problem)])
        return str(parsed)

    def to_line(self) -> Line | None:
        """Return the change as a summary words it, but only with the last part of its label."""
        spec = self.edit.spec
        if spec is None:
            return None
        texts = ["" if text == NO_ITEMS else text for text in (self.old_text, self.edit.text)]
        return Line(spec.label, *(spec.format_value(parse_control(spec, text)) for text in texts))


@dataclass(frozen=True, slots=True)
class Row:
    entry: ChangeSetEntry
    cells: list[Cell]
    summary: Summary

    @property
    def lines(self) -> tuple[Line, ...]:
        """The changes that no cell shows."""
        changed_cells = [cell for cell in self.cells if cell.edit.text != cell.old_text]
        if not self.summary.lines or len(self.summary.lines) == len(changed_cells) == len(self.entry.edits):
            return ()
        unshown = Counter[Line | None](map(_shorten_label, self.summary.lines))
        unshown.subtract(cell.to_line() for cell in changed_cells)
        return tuple(line for line in self.summary.lines if unshown[_shorten_label(line)] > 0)

    @property
    def errors(self) -> list[tuple[dict[str, str], str]]:
        """The first errors of a draft, each with the address at which it is fixed."""
        errors = self.entry.preview.get("errors", ())
        return [(error, build_field_url(self.entry.integration, error["path"])) for error in errors]


def _shorten_label(line: Line) -> Line:
    return Line(line.label.rpartition(SEPARATOR)[2], line.before, line.after)


def find_change_set(request: PageRequest, key: int) -> ChangeSet:
    return get_object_or_404(reading.select_visible(get_user(request)), pk=key)


@require_POST
def check(request: PageRequest, key: int) -> HttpResponse:
    change_set = find_change_set(request, key)
    try:
        _check_new_values(request, change_set, is_asked_for=True)
    except DomainError as error:
        return render_preview(request, change_set, error)
    return redirect("change-set", key)


@require_http_methods(["GET", "HEAD", "POST"])
def submit(request: PageRequest, key: int) -> HttpResponse:
    change_set = find_change_set(request, key)
    try:
        if confirmation := single_sign_on.take_confirmation(request):
            _submit(request, change_set, confirmation.form["state"], confirmation.identity)
        elif request.method == "POST" and not _check_new_values(request, change_set):
            state = PreviewForm.read(request)["state"]
            if single_sign_on.is_needed_to_sign(get_user(request)):
                return single_sign_on.confirm(request, {"state": state})
            _submit(request, change_set, state)
    except DomainError as error:
        return render_preview(request, find_change_set(request, key), error)
    return redirect("change-set", key)


def _submit(request: PageRequest, change_set: ChangeSet, state: str, identity: Identity | None = None) -> None:
    previews.submit(
        change_set,
        title=change_set.title,
        reason=change_set.reason,
        state=state,
        justifications=change_set.recipe["justifications"],
        left_out=set(change_set.recipe["unticked"]),
        due_on=change_set.recipe.get("due_on", ""),
        password=PreviewForm.read(request)["password"],
        identity=identity,
        by=get_user(request),
    )


@require_POST
def hand_over(request: PageRequest, key: int) -> HttpResponse:
    change_set = find_change_set(request, key)
    try:
        if _check_new_values(request, change_set):
            return redirect("change-set", key)
        previews.hand_over(change_set, PreviewForm.read(request)["architect"], by=get_user(request))
    except DomainError as error:
        return render_preview(request, change_set, error)
    messages.success(request, f"{change_set.author.name} is asked to submit it.")
    return redirect("change-sets")


@require_POST
def discard(request: PageRequest, key: int) -> HttpResponse:
    previews.discard(find_change_set(request, key), by=get_user(request))
    messages.success(request, "The preview is discarded. No record has changed.")
    return redirect("change-sets")


def _check_new_values(request: PageRequest, change_set: ChangeSet, *, is_asked_for: bool = False) -> bool:
    """Save the form, and preview any new values. Return whether there were any, so that nothing is sent unseen.

    With `is_asked_for`, the records are checked again even without new values.
    """
    texts = _save_form(request, change_set)
    answers = {}
    if change_set.submits_drafts:
        answers = blanks.read_entry_answers(change_set.entries.all(), PreviewForm(request.POST).collect_prefixed(""))
    if answers:
        previews.fill_blanks(change_set, answers, by=get_user(request))
    elif texts or is_asked_for:
        previews.correct(change_set, texts, by=get_user(request))
    if (texts or answers) and not is_asked_for:
        messages.info(request, "Nothing is sent yet, because values have changed. Read the new preview first.")
    return bool(texts or answers)


def _save_form(request: PageRequest, change_set: ChangeSet) -> dict[previews.Cell, str]:
    """Store the texts and the selection, and return the values that differ from the preview."""
    typed = PreviewForm.read(request)
    rows = _build_rows(request, change_set)
    unticked = _list_unticked(change_set, rows, typed)
    previews.describe(
        change_set,
        title=typed["title"],
        reason=typed["reason"],
        due_on=typed["due_on"],
        justifications=PreviewForm(request.POST).collect_prefixed("why-"),
        unticked=sorted(unticked),
        decided=[row.entry.decision_key for row in rows if row.entry.doubts and row.entry.pk not in unticked],
        by=get_user(request),
    )
    cells = [cell for row in rows for cell in row.cells]
    _paste(typed["column"], [cell for cell in cells if not cell.edit.is_list] or cells)
    return {cell.key: cell.read() for cell in cells if cell.read() != cell.edit.text}


def _list_unticked(change_set: ChangeSet, rows: list[Row], typed: dict[str, Any]) -> set[int]:
    """Return the keys of the entries that won't be submitted.

    A record with doubts is only ticked from a page that showed them.
    """
    entries = [row.entry for row in rows]
    decided = set(change_set.recipe.get("decided", ()))
    undecided = {entry.pk for entry in entries if entry.doubts and entry.decision_key not in decided}
    if "chosen" not in typed:
        return undecided | set(change_set.recipe.get("unticked", ()))
    offered = {entry.pk for entry in entries if not entry.obstacle}
    if typed["state"] == previews.compute_state(entries):
        undecided -= offered
    if typed["ticks_all"]:
        return undecided
    return undecided | (offered - set(typed["chosen"]))


def _paste(column: str, cells: list[Cell]) -> None:
    """Write the pasted lines into the cells: one for each, one for all, or a provider and its URL in each line."""
    lines = [line.strip() for line in column.strip().splitlines()]
    if not lines:
        return
    if all("\t" in line for line in lines):
        for line in lines:
            provider, _, text = line.partition("\t")
            own_cells = [cell for cell in cells if cell.edit.provider == provider]
            if not own_cells:
                raise Invalid([Problem("column", f"names {provider[:100]}, which has no URL field here", "Remove it.")])
            _paste(text.replace("\t", " "), own_cells)
        return
    if len(lines) == 1:
        lines *= len(cells)
    if len(lines) != len(cells):
        message = f"has {len(lines):,} lines, but the table has {len(cells):,} values"
        raise Invalid([Problem("column", message, "Paste one line for each value, or one line for all.")])
    for cell, line in zip(cells, lines, strict=True):
        cell.text = line


def _build_rows(request: PageRequest, change_set: ChangeSet) -> list[Row]:
    texts = PreviewForm(request.POST).collect_prefixed("value-")
    entries = reading.list_entries(change_set)
    rows = []
    for entry in entries:
        cells: list[Cell] = []
        for position, old_text in enumerate(entry.preview.get("old_values", [])):
            edit = Edit(**entry.edits[position])
            if edit.is_typable and len(cells) < MAX_CELLS // len(entries):
                cell = Cell(
                    key=(entry.pk, position),
                    entry=entry,
                    edit=edit,
                    old_text=old_text,
                    text=edit.text,
                )
                cell.text = texts.get(cell.name, cell.add_unit(edit.text))
                cells.append(cell)
        rows.append(Row(entry, cells, Summary.from_json(entry.summary)))
    return rows


def _name_rule(code: str) -> str:
    """A house rule has no title."""
    return f"“{RULES[code].title}”" if code in RULES else f"the house rule {code.removeprefix('house/')}"


def render_preview(request: PageRequest, change_set: ChangeSet, refusal: DomainError | None = None) -> HttpResponse:
    if change_set.submitted_at:
        messages.info(request, "This change set is submitted already.")
        return redirect("change-set", change_set.pk)
    by = get_user(request)
    rows = _build_rows(request, change_set)
    ready = [row.entry for row in rows if row.entry.preview and not row.entry.obstacle]
    typed: dict[str, Any] = {"title": change_set.title, "reason": change_set.reason}
    typed["due_on"] = change_set.recipe.get("due_on", "")
    justifications = change_set.recipe.get("justifications", {})
    if request.method == "POST":
        typed = PreviewForm.read(request)
        justifications = PreviewForm(request.POST).collect_prefixed("why-")
    unticked = _list_unticked(change_set, rows, typed)
    roles = {role for entry in ready for role in entry.preview["roles"]}
    architects = previews.select_architects().filter(pk__in=scoping.select_people()).exclude(pk=by.pk)
    context = {
        "change_set": change_set,
        "rows": rows,
        "ready_count": len(ready),
        "left_out_count": len(rows) - len(ready),
        "has_cells": any(row.cells for row in rows),
        "state": previews.compute_state(row.entry for row in rows),
        "typed": typed,
        "unticked": unticked,
        "undecided_count": sum(bool(entry.doubts) and entry.pk in unticked for entry in ready),
        "warnings": [
            (code, _name_rule(code), texts, justifications.get(code, ""))
            for code, texts in previews.collect_new_warnings(ready).items()
        ],
        "file_count": sum(entry.summary["has_files"] for entry in ready),
        "meanings": list(dict.fromkeys(entry.preview["meaning"] for entry in ready)),
        "gaps": Counter(gap for entry in ready for gap in entry.preview["gaps"]).most_common(),
        "roles": [role.label.lower() for role in Role if role in roles and role != Role.AUTHOR],
        "may_submit": permissions.may_edit(by),
        "architects": architects.order_by("username")[:MAX_SUGGESTIONS],
        "refusal": refusal,
    }
    template = "console/change_sets/preview.html"
    if change_set.submits_drafts:
        template = "console/change_sets/drafts.html"
        context |= blanks.build_context((row.entry for row in rows), PreviewForm(request.POST).collect_prefixed(""))
        context["rows"] = sorted(rows, key=lambda row: not row.entry.obstacle)
    return render(request, template, context, status=get_status(refusal) if refusal else 200)
