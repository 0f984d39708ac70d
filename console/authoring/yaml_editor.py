"""The editor for the whole record as YAML."""

from dataclasses import dataclass, replace
from typing import Any

from django.contrib import messages
from django.http import HttpResponse, JsonResponse
from django.shortcuts import redirect, render
from django.template.loader import render_to_string
from django.views.decorators.http import require_http_methods

from console.authoring import presence, saving, yaml_marks
from console.authoring.drafts import INCOMPLETE, load_draft, render_no_draft
from console.authoring.presence import YAML
from console.authoring.yaml_clashes import parse_chosen_sides, render_conflict_page
from console.current_user import get_user
from console.requests import PageRequest
from registry.design.quantities.plurals import format_count
from registry.design.record import DesignRecord, documents
from registry.design.record.findings import Finding
from registry.models import Integration, Revision
from registry.services.authoring import revisions
from registry.support.errors import Conflict, DomainError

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


@require_http_methods(["GET", "HEAD", "POST"])
def edit_yaml(request: PageRequest, slug: str) -> HttpResponse:
    """Edit the whole document as text. A POST request saves or checks it."""
    integration, draft = load_draft(request, slug)
    if draft is None:
        return render_no_draft(request, integration)
    base = saving.Base.from_draft(draft)
    source = YamlState(request, integration, draft, base, yaml_marks.dump(base.document))
    if request.method != "POST":
        return _render_page(source)
    if "clash" in request.POST:
        return _resolve_conflict(source)
    posted_base = saving.Base.from_form_value(request.POST.get("base", "")) or base
    source = replace(source, base=posted_base, text=request.POST.get("text", ""))
    return _check(source) if "check" in request.POST else _save(source)


def _check(source: YamlState) -> HttpResponse:
    return _respond(source, "checked") if source.is_for_script else _render_page(source)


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
        status = 409 if isinstance(error, Conflict) else 403
        return _refuse(source, "refused", f"{error.message} {error.fix}", status)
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


def _resolve_conflict(source: YamlState) -> HttpResponse:
    request = source.request
    integration = source.integration
    conflict = saving.unseal_conflict(source.draft, request.POST["clash"], by=get_user(request))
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
