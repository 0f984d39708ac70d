"""Importing systems and integrations from a sheet or a Backstage catalog: upload, preview, confirm.

Pages are here design documents that were uploaded together with a sheet. They are imported after it.
"""

import uuid
from collections import defaultdict
from contextlib import suppress
from typing import Any

from django import forms
from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import redirect, render
from django.urls import reverse
from django.views.decorators.http import require_http_methods, require_POST

from console.current_user import get_user
from console.forms.action_forms import ActionForm, FlagField
from console.forms.form_pages import FormData
from console.forms.uploads import join_files, read_files
from console.importing.answer_forms import read_encoding
from console.importing.imports import PasteForm, render_expired
from console.requests import PageRequest
from registry.access import permissions
from registry.authoring import uploads
from registry.design.phrases import format_count, keep_first
from registry.document.sheet_editor import load_editor
from registry.importers.sheets import CATALOGS, SHEETS
from registry.importers.sheets.assignments import (
    CALLER,
    COLUMN,
    ENCODING,
    ENVIRONMENT,
    FIRST_ROW,
    MAX_SAMPLES,
    STATUS,
    TAKE,
    UNIT,
    VALUES,
    WORDS,
)
from registry.importing import document_batches, runs, sheet_imports, sheet_runs
from registry.models import ImportRun, Person, Upload
from registry.support.errors import DomainError, Invalid

CHOOSE_TEMPLATE = "console/importing/sheet.html"
MAX_UNREAD_CELLS = 1_000
MAX_UNFOLDED_WORDS = 10
MAX_REPEATED = 5


class AssignmentForm(ActionForm):
    """The answers to the plan's questions. `shown` is the digest of the plan that the page showed."""

    corrects = FlagField()
    """Whether untouched drafts of an earlier file are corrected."""
    take_all = FlagField()
    """Answers all questions about the sheet's words at once, by taking them."""

    def clean(self) -> FormData:
        answers = self.collect_prefixed("means:") | {ENCODING: read_encoding(self.data)}
        if self.cleaned_data["take_all"]:
            answers = {key: answer for key, answer in answers.items() if not key.startswith(f"{WORDS}:")}
            answers[WORDS] = TAKE
        return self.cleaned_data | {"answers": answers, "shown": self.data.get("shown")}


class PagesForm(forms.Form):
    """The stored pages that follow a sheet. Their key is passed on in the URL, then in the form, then in the run."""

    pages = forms.UUIDField(required=False)


@require_http_methods(["GET", "HEAD", "POST"])
def choose(request: PageRequest) -> HttpResponse:
    by = get_user(request)
    permissions.require_landscape_importer(by)
    if request.method != "POST":
        return render(request, CHOOSE_TEMPLATE)
    text = PasteForm.read(request)["text"]
    try:
        return _lead_to_pages(request) or _lead_to_preview(request, _store_pages(request), text)
    except Invalid as error:
        return render(request, CHOOSE_TEMPLATE, {"refused": error, "text": text}, status=400)


def receive(request: PageRequest, typed: FormData) -> HttpResponse | None:
    """Lead to the preview if spreadsheets were chosen in *New integration*, alone or with pages. Raises Invalid."""
    if PasteForm.read(request)["format"] or not permissions.may_import_landscape(get_user(request)):
        return None
    files, pages = read_files(request), None
    if not (files and all(path.lower().endswith(SHEETS) for path, _ in files)):
        pages = _store_pages(request) if _has_list_of_integrations(files, get_user(request)) else None
        if pages is None:
            return None
    response = _lead_to_preview(request, pages)
    if any(value for name, value in typed.items() if name != "start"):
        messages.info(request, "What you typed doesn't apply to a spreadsheet.")
    return response


def _is_chosen_sheet(path: str) -> bool:
    """Return whether a file is a sheet outside any folder. A sheet inside a folder of pages is an attachment."""
    return "/" not in path and path.lower().endswith(SHEETS)


def _has_list_of_integrations(files: list[tuple[str, bytes]], by: Person) -> bool:
    """Return whether the chosen sheets list integrations. Any other sheet among documents may be an attachment."""
    with suppress(Invalid):
        if sheet := join_files([(path, content) for path, content in files if _is_chosen_sheet(path)]):
            return bool(_plan_first(*sheet, by).integrations)
    return False


def _plan_first(filename: str, content: bytes, by: Person) -> sheet_imports.Plan:
    answers = {ENCODING: uploads.propose_encoding(content)}
    return sheet_imports.plan_import(content, filename, answers, editor=load_editor(), by=by)


def _store_pages(request: PageRequest) -> Upload | None:
    """Store the pages that were chosen together with a sheet. Their turn comes when the sheet's rows exist."""
    files = read_files(request)
    others = [(path, content) for path, content in files if not _is_chosen_sheet(path)]
    if len(others) in (0, len(files)):
        return None
    return document_batches.store(others, by=get_user(request), min_count=1)


def _lead_to_pages(request: PageRequest) -> HttpResponse | None:
    """Lead to the table of documents if several pages were chosen without a sheet or a catalog."""
    files = read_files(request)
    if len(files) < 2 or any(path.lower().endswith((*SHEETS, *CATALOGS)) for path, _ in files):
        return None
    pages = document_batches.store(files, by=get_user(request))
    return redirect("import-documents", pages.pk) if pages else None


def _lead_to_preview(request: PageRequest, pages: Upload | None, text: str = "") -> HttpResponse:
    by = get_user(request)
    files = [(path, content) for path, content in read_files(request) if not pages or _is_chosen_sheet(path)]
    filename, content = join_files(files) or (uploads.PASTED, text.encode(errors="replace"))
    # This only raises if the sheet can't be read.
    _plan_first(filename, content, by)
    upload = uploads.store(content, filename=filename, format=sheet_imports.FORMAT, by=by)
    return redirect(reverse("sheet-import-preview", args=[upload.pk], query={"pages": pages.pk} if pages else {}))


def _find_pages(request: PageRequest, run: ImportRun | None = None) -> Upload | None:
    form = PagesForm(request.POST) if request.method == "POST" else PagesForm(request.GET)
    if run:
        form = PagesForm(run.answers)
    key = form.cleaned_data["pages"] if form.is_valid() else None
    return uploads.find(key, by=get_user(request)) if key else None


@require_http_methods(["GET", "HEAD", "POST"])
def preview(request: PageRequest, upload: uuid.UUID) -> HttpResponse:
    own_upload = _find_upload(request, upload)
    if own_upload is None:
        return render_expired(request, reverse("sheet-import"))
    run = runs.find(own_upload)
    if run and run.finished_at is None:
        return redirect("import-run", upload)
    return _show_plan(request, own_upload, AssignmentForm.read(request))


@require_POST
def confirm(request: PageRequest, upload: uuid.UUID) -> HttpResponse:
    own_upload = _find_upload(request, upload)
    if own_upload is None:
        return render_expired(request, reverse("sheet-import"))
    typed = AssignmentForm.read(request)
    try:
        plan = _plan_upload(own_upload, typed, get_user(request))
    except Invalid as error:
        return _show_refused_answers(request, own_upload, typed, error)
    # The run is looked for after planning, because the first press of a double click may end in between.
    run = runs.find(own_upload)
    if run and _is_repeated(run, typed):
        confirmed = run.answers
    elif typed["shown"] in (None, plan.digest):
        pages = _find_pages(request)
        confirmed = sheet_runs.dump_answers(typed["answers"], plan) | {"pages": str(pages.pk) if pages else ""}
    else:
        return _render_preview(request, own_upload, plan, is_unseen=True)
    total = plan.draft_count or plan.count
    run = runs.start(own_upload, sheet_imports.FORMAT, confirmed, total=total, imports=runs.include_sheets(load_editor))
    if run.finished_at is None:
        return redirect("import-run", upload)
    return show_outcome(request, run)


def show_outcome(request: PageRequest, run: ImportRun) -> HttpResponse:
    """Lead to what was created, and repeat what was left out. After a refusal, the preview comes back."""
    if refusal := runs.build_refusal(run):
        return _show_plan(request, run.upload, run.answers, refusal)
    outcome = run.outcome
    level, message = messages.SUCCESS, f"{run.upload.filename} was imported."
    if outcome["differing_count"]:
        count = format_count(outcome["differing_count"], "integration")
        level, message = messages.WARNING, f"{run.upload.filename} differs from {count}. Those values were not taken."
    message += f" Created: {outcome['created'] or 'nothing'}."
    if outcome["corrected_count"]:
        message += f" Corrected drafts: {outcome['corrected_count']:,}."
    if outcome["marked_count"]:
        message += f" Marked as running, or unmarked: {outcome['marked_count']:,}."
    pages = _find_pages(request, run)
    messages.add_message(request, level, message, extra_tags="moved-in" if outcome["has_drafts"] and not pages else "")
    if left_out := outcome["left_out"]:
        messages.warning(request, " ".join(keep_first(left_out, MAX_REPEATED, "And {} more.")))
    if pages:
        return redirect("import-documents", pages.pk)
    if outcome["has_drafts"] or outcome["marked_count"]:
        return redirect(f"{reverse('integrations')}?revision_state=draft")
    return redirect("systems")


def _find_upload(request: PageRequest, key: uuid.UUID) -> Upload | None:
    by = get_user(request)
    permissions.require_landscape_importer(by)
    return uploads.find(key, by=by)


def _is_repeated(run: ImportRun, typed: FormData) -> bool:
    has_same_answers = all(run.answers.get(name) == typed[name] for name in ("answers", "corrects"))
    return has_same_answers and runs.build_refusal(run) is None


def _plan_upload(upload: Upload, typed: FormData, by: Person) -> sheet_imports.Plan:
    content = bytes(upload.content)
    return sheet_imports.plan_import(
        content,
        upload.filename,
        typed["answers"] | {ENCODING: typed["answers"].get(ENCODING) or uploads.propose_encoding(content)},
        editor=load_editor(),
        corrects=typed["corrects"],
        by=by,
    )


def _show_plan(
    request: PageRequest, upload: Upload, typed: FormData, refusal: DomainError | None = None
) -> HttpResponse:
    try:
        plan = _plan_upload(upload, typed, get_user(request))
    except Invalid as error:
        return _show_refused_answers(request, upload, typed, error)
    is_first_view = request.method != "POST" and refusal is None
    if is_first_view and (answers := sheet_runs.recall_answers(plan.questions, by=get_user(request))):
        # A field that was chosen then may be gone.
        with suppress(Invalid):
            recalled_plan = _plan_upload(upload, typed | {"answers": answers}, get_user(request))
            return _render_preview(request, upload, recalled_plan, is_recalled=True)
    return _render_preview(request, upload, plan, refusal)


def _show_refused_answers(request: PageRequest, upload: Upload, typed: FormData, error: Invalid) -> HttpResponse:
    """Draw the plan without the answers, but keep them in the form."""
    try:
        plan = _plan_upload(upload, {"answers": {}, "corrects": False}, get_user(request))
    except Invalid:
        return render(request, CHOOSE_TEMPLATE, {"refused": error}, status=400)
    for question in plan.questions:
        question.answer = typed["answers"].get(question.key, question.answer)
    return _render_preview(request, upload, plan, error)


def _describe_questions(plan: sheet_imports.Plan, *subjects: str) -> list[dict[str, Any]]:
    """Add to each question its options in groups, its first values as they were read, and what it leaves out."""
    fields = plan.contents.editor.fields
    values = defaultdict(list)
    for integration in plan.contents.integrations.values():
        for filled_field, words in integration.values:
            values[filled_field].append(words)
    losses = {left_out.question: left_out.text for left_out in plan.left_out}
    descriptions = []
    for question in plan.questions:
        if question.subject not in subjects:
            continue
        groups = defaultdict(list)
        for meaning, label in question.options.items():
            if field := fields.get(meaning):
                has_unit = field.spec.unit and not (field.is_time or field.is_rate)
                groups[field.group].append((meaning, f"{label} ({field.spec.unit})" if has_unit else label))
            else:
                groups[""].append((meaning, label))
        read_values = dict.fromkeys(values[fields[question.answer]] if question.answer in fields else ())
        descriptions.append(
            {
                "question": question,
                "groups": groups.items(),
                "read_values": list(read_values)[:MAX_SAMPLES],
                "loss": "" if question.answer else losses.get(question.key),
            }
        )
    return descriptions


def _describe_words(plan: sheet_imports.Plan) -> list[dict[str, Any]]:
    descriptions = []
    for question in plan.questions:
        if question.subject == WORDS:
            words = list(question.samples)
            descriptions.append(
                {"question": question, "words": words[:MAX_UNFOLDED_WORDS], "more_words": words[MAX_UNFOLDED_WORDS:]}
            )
    return descriptions


def _needs_attention(plan_item: sheet_imports.PlanItem) -> bool:
    return bool(plan_item.action == "not_allowed" or plan_item.differences or plan_item.joined_rows)


def _describe_list(title: str, entries: list[sheet_imports.PlanItem]) -> dict[str, Any]:
    return {
        "title": title,
        "entries": entries,
        "new_count": sum(entry.action == "create" for entry in entries),
        "needs_attention": any(map(_needs_attention, entries)),
    }


def _render_preview(
    request: PageRequest,
    upload: Upload,
    plan: sheet_imports.Plan,
    error: DomainError | None = None,
    *,
    is_unseen: bool = False,
    is_recalled: bool = False,
) -> HttpResponse:
    lists = {
        "Integrations": sorted(plan.integrations, key=lambda plan_item: not _needs_attention(plan_item)),
        "Systems": plan.systems,
        "Teams": plan.teams,
    }
    pages = _find_pages(request)
    if error and not pages:
        # The worker's refusal arrives without the form.
        pages = _find_pages(request, runs.find(upload))
    context = {
        "plan": plan,
        "upload": upload,
        "pages": pages,
        "encoding_question": uploads.ask_for_encoding(bytes(upload.content)),
        "encoding": plan.contents.assignments.answers[ENCODING],
        "refused": error,
        "is_unseen": is_unseen,
        "is_recalled": is_recalled,
        "row_questions": _describe_questions(plan, FIRST_ROW),
        "column_questions": _describe_questions(plan, COLUMN),
        "unit_questions": _describe_questions(plan, UNIT),
        "value_questions": _describe_questions(plan, *VALUES),
        "caller_questions": _describe_questions(plan, CALLER),
        "status_questions": [question for question in plan.questions if question.subject == STATUS],
        "environment_questions": [question for question in plan.questions if question.subject == ENVIRONMENT],
        "unread_cells": plan.contents.unread_cells[:MAX_UNREAD_CELLS],
        "word_questions": _describe_words(plan),
        "lists": [_describe_list(title, entries) for title, entries in lists.items() if entries],
    }
    return render(request, "console/importing/sheet_preview.html", context, status=400 if error else 200)
