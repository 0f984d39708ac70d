"""Importing systems and integrations from a sheet or a Backstage catalog: upload, preview, confirm."""

import functools
import uuid

from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import redirect, render
from django.urls import reverse
from django.views.decorators.http import require_http_methods, require_POST

from console.authoring.importing.imports import PasteForm, render_expired
from console.current_user import get_user
from console.forms.action_forms import ActionForm, FlagField
from console.forms.form_pages import FormData
from console.forms.uploads import read_upload
from console.requests import PageRequest
from registry.access import permissions
from registry.formats.importers.landscape.assignments import COLUMN, FIRST_ROW, WORDS
from registry.services.authoring import landscape_imports, uploads
from registry.support.errors import DomainError, Invalid

CHOOSE_TEMPLATE = "console/authoring/import/landscape.html"


class AssignmentForm(ActionForm):
    corrects = FlagField()

    def clean(self) -> FormData:
        return self.cleaned_data | {"answers": self.collect_prefixed("means:")}


@require_http_methods(["GET", "HEAD", "POST"])
def choose(request: PageRequest) -> HttpResponse:
    by = get_user(request)
    permissions.require_landscape_importer(by)
    if request.method != "POST":
        return render(request, CHOOSE_TEMPLATE)
    text = PasteForm.read(request)["text"]
    try:
        filename, content = read_upload(request) or (uploads.PASTED, text.encode(errors="replace"))
        landscape_imports.build_plan(content, filename, by=by, answers={})
    except Invalid as error:
        return render(request, CHOOSE_TEMPLATE, {"refused": error, "text": text}, status=400)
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
    build_plan = functools.partial(landscape_imports.build_plan, bytes(upload.content), upload.filename, by=by)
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
    if saves and all(question.answer for question in questions if question.subject == FIRST_ROW):
        return _save(request, plan)
    return _render_preview(request, plan)


def _save(request: PageRequest, plan: landscape_imports.Plan) -> HttpResponse:
    try:
        landscape_imports.apply(plan, by=get_user(request))
    except DomainError as error:
        return _render_preview(request, plan, error)
    message = f"{plan.source.filename} was imported. New entries: {plan.count:,}."
    if plan.corrects:
        message += f" Corrected drafts: {len(plan.corrections):,}."
    if any(
        question.subject == WORDS and not question.answer for question in plan.landscape.assignments.questions.values()
    ):
        message += " Settings that you didn't tick were only saved as notes."
    messages.success(request, message)
    return redirect("landscape" if any(row.action in ("create", "correct") for row in plan.integrations) else "systems")


def _render_preview(
    request: PageRequest, plan: landscape_imports.Plan, error: DomainError | None = None
) -> HttpResponse:
    questions = plan.landscape.assignments.questions.values()
    context = {
        "plan": plan,
        "refused": error,
        "row_questions": [question for question in questions if question.subject == FIRST_ROW],
        "column_questions": [question for question in questions if question.subject == COLUMN],
        "value_questions": [question for question in questions if question.subject not in (COLUMN, FIRST_ROW, WORDS)],
        "word_questions": [question for question in questions if question.subject == WORDS],
        "tables": (
            ("Integrations", "Consumer → provider", plan.integrations),
            ("Systems", "Team", plan.systems),
            ("Teams", "Contact", plan.teams),
        ),
    }
    return render(request, "console/authoring/import/landscape_preview.html", context, status=400 if error else 200)
