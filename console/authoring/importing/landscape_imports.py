"""Importing systems and integrations from a sheet or a Backstage catalog: upload, preview, confirm."""

import functools
import hashlib
import uuid
from collections import defaultdict
from collections.abc import Iterable
from typing import Any

from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import redirect, render
from django.urls import reverse
from django.views.decorators.http import require_http_methods, require_POST

from console.authoring.importing.imports import PasteForm, render_expired
from console.authoring.importing.sheet_editor import SheetEditor
from console.current_user import get_user
from console.forms.action_forms import ActionForm, FlagField
from console.forms.form_pages import FormData
from console.forms.uploads import read_files, read_upload
from console.requests import PageRequest
from registry.access import permissions
from registry.design.quantities.plurals import format_count
from registry.formats.importers.landscape import SHEETS
from registry.formats.importers.landscape.assignments import (
    CALLER,
    COLUMN,
    FIRST_ROW,
    MAX_SAMPLES,
    UNIT,
    WORDS,
    Question,
)
from registry.formats.importers.landscape.sheets import CHOICES
from registry.services.authoring import landscape_imports, uploads
from registry.support.errors import DomainError, Invalid

CHOOSE_TEMPLATE = "console/authoring/import/landscape.html"
MAX_UNREAD_CELLS = 1_000


class AssignmentForm(ActionForm):
    corrects = FlagField()

    def clean(self) -> FormData:
        return self.cleaned_data | {"answers": self.collect_prefixed("means:"), "shown": self.data.get("shown")}


@require_http_methods(["GET", "HEAD", "POST"])
def choose(request: PageRequest) -> HttpResponse:
    by = get_user(request)
    permissions.require_landscape_importer(by)
    if request.method != "POST":
        return render(request, CHOOSE_TEMPLATE)
    text = PasteForm.read(request)["text"]
    try:
        return _lead_to_preview(request, text)
    except Invalid as error:
        return render(request, CHOOSE_TEMPLATE, {"refused": error, "text": text}, status=400)


def receive(request: PageRequest, typed: FormData) -> HttpResponse | None:
    """Lead to the preview if only spreadsheets were chosen in *New integration*. Raises Invalid."""
    paths = [path.lower() for path, _ in read_files(request)]
    if not paths or not all(path.endswith(SHEETS) for path in paths) or PasteForm.read(request)["format"]:
        return None
    if not permissions.may_import_landscape(get_user(request)):
        return None
    response = _lead_to_preview(request)
    if any(value for name, value in typed.items() if name != "start"):
        messages.info(request, "What you typed doesn't apply to a spreadsheet.")
    return response


def _lead_to_preview(request: PageRequest, text: str = "") -> HttpResponse:
    by = get_user(request)
    filename, content = read_upload(request) or (uploads.PASTED, text.encode(errors="replace"))
    landscape_imports.build_plan(content, filename, by=by, answers={})
    return redirect(
        "landscape-import-preview", uploads.store(content, filename=filename, format=landscape_imports.FORMAT, by=by).pk
    )


@require_http_methods(["GET", "HEAD", "POST"])
def preview(request: PageRequest, upload: uuid.UUID) -> HttpResponse:
    return _preview_or_save(request, upload, saves=False)


@require_POST
def confirm(request: PageRequest, upload: uuid.UUID) -> HttpResponse:
    return _preview_or_save(request, upload, saves=True)


def _preview_or_save(request: PageRequest, key: uuid.UUID, *, saves: bool) -> HttpResponse:
    by = get_user(request)
    permissions.require_landscape_importer(by)
    upload = uploads.find(key, by=by)
    if upload is None:
        return render_expired(request, reverse("landscape-import"))
    typed = AssignmentForm.read(request)
    build_plan = functools.partial(
        landscape_imports.build_plan, bytes(upload.content), upload.filename, by=by, editor=SheetEditor()
    )
    try:
        plan = build_plan(answers=typed["answers"], corrects=typed["corrects"])
    except Invalid as error:
        try:
            plan = build_plan(answers={})
        except Invalid:
            return render(request, CHOOSE_TEMPLATE, {"refused": error}, status=400)
        # The answers caused it, so they stay in the form.
        for question in plan.landscape.assignments.questions.values():
            question.answer = typed["answers"].get(question.key, question.answer)
        return _render_preview(request, plan, error)
    questions = plan.landscape.assignments.questions.values()
    # Newly assigned columns may raise questions, or have cells that aren't understood.
    is_unseen = typed["shown"] not in (None, _hash_assignments(questions))
    if saves and not is_unseen and all(question.answer for question in questions if question.subject == FIRST_ROW):
        return _save(request, plan)
    return _render_preview(request, plan, is_unseen=saves and is_unseen)


def _hash_assignments(questions: Iterable[Question]) -> str:
    answers = [question.answer for question in questions if question.subject in (FIRST_ROW, COLUMN, UNIT, CALLER)]
    return hashlib.sha256(ascii(answers).encode()).hexdigest()[:12]


def _save(request: PageRequest, plan: landscape_imports.Plan) -> HttpResponse:
    try:
        landscape_imports.apply(plan, by=get_user(request))
    except DomainError as error:
        return _render_preview(request, plan, error)
    message = f"{plan.source.filename} was imported."
    if plan.differences:
        count = format_count(len(plan.differences), "integration")
        message = f"{plan.source.filename} differs from {count}. Those values were not taken."
    message += f" Created: {_name_main_creation(plan) or 'nothing'}."
    if plan.corrects:
        message += f" Corrected drafts: {len(plan.corrections):,}."
    questions = plan.landscape.assignments.questions.values()
    if any(question.subject == WORDS and not question.answer for question in questions):
        message += " Settings that you didn't tick were only saved as notes."
    messages.add_message(request, messages.WARNING if plan.differences else messages.SUCCESS, message)
    if any(row.action in ("create", "correct") for row in plan.integrations):
        return redirect(f"{reverse('integrations')}?revision_state=draft")
    return redirect("systems")


def _describe_questions(plan: landscape_imports.Plan, *subjects: str) -> list[dict[str, Any]]:
    """Add to each question its options in groups, and the first values of its column as they were read."""
    fields = plan.landscape.editor.fields if plan.landscape.editor else {}
    values = defaultdict(list)
    for integration in plan.landscape.integrations.values():
        for filled_field, words in integration.values:
            values[filled_field].append(words)
    descriptions = []
    for question in plan.landscape.assignments.questions.values():
        if question.subject not in subjects:
            continue
        groups = defaultdict(list)
        for meaning, label in question.options.items():
            if field := fields.get(meaning):
                has_unit = field.spec.unit and not field.is_time
                groups[field.group].append((meaning, f"{label} ({field.spec.unit})" if has_unit else label))
            else:
                groups[""].append((meaning, label))
        read_values = dict.fromkeys(values[fields[question.answer]] if question.answer in fields else ())
        descriptions.append(
            {"question": question, "groups": groups.items(), "read_values": list(read_values)[:MAX_SAMPLES]}
        )
    return descriptions


def _describe_integrations(plan: landscape_imports.Plan) -> list[dict[str, Any]]:
    """Those that need attention come first."""
    entries = []
    for plan_item, (slug, new) in zip(plan.integrations, plan.landscape.integrations.items(), strict=True):
        joined_rows = [place.position for place in new.rows] if len(new.rows) > 1 else []
        entries.append({"item": plan_item, "differences": plan.differences.get(slug), "joined_rows": joined_rows})
    return sorted(entries, key=lambda entry: not _needs_attention(entry))


def _needs_attention(entry: dict[str, Any]) -> bool:
    return bool(entry["item"].action == "not_allowed" or entry.get("differences") or entry.get("joined_rows"))


def _describe_list(title: str, entries: list[dict[str, Any]]) -> dict[str, Any]:
    return {
        "title": title,
        "entries": entries,
        "new_count": sum(entry["item"].action == "create" for entry in entries),
        "needs_attention": any(map(_needs_attention, entries)),
    }


def _name_main_creation(plan: landscape_imports.Plan) -> str:
    for noun, plan_items in (("draft", plan.integrations), ("system", plan.systems), ("team", plan.teams)):
        if count := sum(plan_item.action == "create" for plan_item in plan_items):
            return format_count(count, noun)
    return ""


def _render_preview(
    request: PageRequest, plan: landscape_imports.Plan, error: DomainError | None = None, *, is_unseen: bool = False
) -> HttpResponse:
    questions = plan.landscape.assignments.questions.values()
    lists = {
        "Integrations": _describe_integrations(plan),
        "Systems": [{"item": system} for system in plan.systems],
        "Teams": [{"item": team} for team in plan.teams],
    }
    context = {
        "plan": plan,
        "main_creation": _name_main_creation(plan),
        "refused": error,
        "is_unseen": is_unseen,
        "shown": _hash_assignments(questions),
        "row_questions": _describe_questions(plan, FIRST_ROW),
        "column_questions": _describe_questions(plan, COLUMN),
        "unit_questions": _describe_questions(plan, UNIT),
        "value_questions": _describe_questions(plan, *CHOICES),
        "caller_questions": _describe_questions(plan, CALLER),
        "unread_cells": plan.landscape.unread_cells[:MAX_UNREAD_CELLS],
        "word_questions": [question for question in questions if question.subject == WORDS],
        "lists": [_describe_list(title, entries) for title, entries in lists.items() if entries],
    }
    return render(request, "console/authoring/import/landscape_preview.html", context, status=400 if error else 200)
