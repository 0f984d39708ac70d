"""The editor for the whole record as YAML."""

from collections.abc import Callable
from dataclasses import dataclass, replace
from functools import wraps
from typing import Any

from django.contrib import messages
from django.http import HttpResponse, JsonResponse
from django.shortcuts import redirect, render
from django.template.loader import render_to_string
from django.views.decorators.http import require_http_methods, require_POST

from console.authoring import presence, saving, yaml_marks
from console.authoring.drafts import INCOMPLETE, load_draft, render_no_draft
from console.authoring.presence import YAML
from console.authoring.yaml_clashes import parse_chosen_sides, render_conflict_page
from console.current_user import get_user
from console.error_pages import get_status
from console.forms.action_forms import ActionForm, TextField
from console.requests import PageRequest, View
from registry.design.quantities.plurals import format_count
from registry.design.record import DesignRecord, documents
from registry.design.record.findings import Finding
from registry.models import Integration, Revision
from registry.services.authoring import revisions
from registry.support.errors import DomainError

SETTLED = "settled"
"""Marks the message after which the browser may discard its copy of what the user typed."""
MAX_NUMBERED_LINES = 5_000
"""The most lines that are shown with line numbers. The longest real record seen has 1,500."""


@dataclass(frozen=True, slots=True)
class YamlState:
    """The record's text in the editor, and the saved version that it is based on."""

    request: PageRequest
    integration: Integration
    draft: Revision
    base: saving.Base
    text: str
    notice: str = ""

    def list_findings(self, record: DesignRecord) -> list[Finding]:
        """Return the findings for the draft with this record."""
        return revisions.check_record(self.draft, record)

    @property
    def is_for_script(self) -> bool:
        """Whether the request is from static/js/yaml.js, which expects a response without the page around it."""
        return bool(self.request.htmx)


class YamlForm(ActionForm):
    base = TextField()
    text = TextField()


class ConflictForm(ActionForm):
    clash = TextField()


def _with_draft(action: Callable[[YamlState], HttpResponse]) -> View:
    """Give an action the draft as text, or answer that there is no draft."""

    @wraps(action)
    def view(request: PageRequest, slug: str) -> HttpResponse:
        integration, draft = load_draft(request, slug)
        if draft is None:
            return render_no_draft(request, integration)
        base = saving.Base.from_draft(draft)
        return action(YamlState(request, integration, draft, base, yaml_marks.dump(base.document)))

    return view


@require_http_methods(["GET", "HEAD", "POST"])
@_with_draft
def edit_yaml(source: YamlState) -> HttpResponse:
    """Edit the whole document as text."""
    if source.request.method != "POST":
        return _render_page(source)
    return _save(_read_typed(source))


@require_POST
@_with_draft
def check(source: YamlState) -> HttpResponse:
    source = _read_typed(source)
    if source.is_for_script:
        return _respond(source, "checked")
    return _render_page(source)


def _read_typed(source: YamlState) -> YamlState:
    typed = YamlForm.read(source.request)
    return replace(source, base=saving.Base.from_form_value(typed["base"]) or source.base, text=typed["text"])


def _save(source: YamlState) -> HttpResponse:
    parsed = yaml_marks.parse(source.text)
    if parsed.record is None:
        return _refuse(source, "problems", f"{format_count(parsed.problems, 'problem')} to fix first.", 400)
    work = saving.SaveRequest(source.draft, source.base, documents.dump(parsed.record), get_user(source.request))
    try:
        saved = saving.save(work)
    except saving.EditConflict as conflict:
        if source.is_for_script:
            return _respond(source, "clash", f"{work.name_other_writers()} changed the same fields.")
        return render_conflict_page(source.request, source.integration, conflict)
    except saving.DraftBusy as busy:
        return _refuse(source, "busy", f"{busy.message} {busy.fix}", 409)
    except DomainError as error:
        return _refuse(source, "refused", f"{error.message} {error.fix}", get_status(error))
    return _respond_saved(source, work, saved)


def _refuse(source: YamlState, state: str, message: str, status: int) -> HttpResponse:
    if source.is_for_script:
        return _respond(source, state, message)
    return _render_page(replace(source, notice=message), status=status)


def _respond_saved(source: YamlState, work: saving.SaveRequest, saved: saving.SaveResult) -> HttpResponse:
    if not source.is_for_script:
        suffix = " and merged with changes by someone else" if saved.was_merged else ""
        messages.success(source.request, f"Saved{suffix}.", extra_tags=SETTLED)
        return redirect("edit-yaml", source.integration.slug)
    new_base = saving.Base.from_draft(saved.revision)
    message = f"{work.name_other_writers()} also changed the draft. All changes are merged." if saved.was_merged else ""
    # The typed text is kept, including its comments, unless changes by others were merged into it.
    text = yaml_marks.dump(new_base.document) if saved.was_merged else source.text
    source = replace(source, draft=saved.revision, base=new_base, text=text)
    return _respond(source, "saved", message, merged=text if saved.was_merged else None)


def _respond(source: YamlState, state: str, message: str = "", **extra: Any) -> JsonResponse:
    context = _build_context(source)
    return JsonResponse(
        {
            "state": state,
            "said": message,
            "base": source.base.sealed,
            "etag": source.draft.etag,
            "seconds_ago": source.draft.seconds_since_save,
            "lines": context["read"].lines,
            "parts": render_to_string("console/authoring/yaml/marks.html", context | {"oob": True}),
            **extra,
        }
    )


@require_POST
@_with_draft
def resolve_conflict(source: YamlState) -> HttpResponse:
    request = source.request
    integration = source.integration
    conflict = saving.unseal_conflict(source.draft, ConflictForm.read(request)["clash"], by=get_user(request))
    if conflict is None:
        return _render_page(replace(source, notice=INCOMPLETE), status=400)
    sides = parse_chosen_sides(request, conflict)
    if sides is None:
        return render_conflict_page(
            request, integration, conflict, notice="Choose a value for every field. Nothing is saved yet."
        )
    work = saving.resolve_conflict(conflict, sides)
    return _save(replace(source, base=work.base, text=yaml_marks.dump(work.document)))


def _render_page(source: YamlState, *, status: int = 200) -> HttpResponse:
    context = _build_context(source)
    context["others"] = presence.arrive(source.draft, YAML, get_user(source.request))
    return render(source.request, "console/authoring/edit_yaml.html", context, status=status)


def _build_context(source: YamlState) -> dict[str, Any]:
    parsed = yaml_marks.parse(source.text, source.list_findings)
    count = min(source.text.count("\n") + 1, MAX_NUMBERED_LINES)
    return {
        "integration": source.integration,
        "revision": source.draft,
        "source": source,
        "read": parsed,
        "lines": [(line, parsed.lines.get(line, "")) for line in range(1, count + 1)],
        "is_unsaved": parsed.record is None or documents.dump(parsed.record) != source.base.document,
        "saved_seconds_ago": source.draft.seconds_since_save,
    }
