"""The editor for the whole record as YAML."""

from collections.abc import Callable
from dataclasses import dataclass, replace
from functools import wraps

from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import redirect, render
from django.views.decorators.http import require_http_methods, require_POST

from console.authoring import presence, saving, yaml_marks
from console.authoring.drafts import INCOMPLETE, load_draft, render_no_draft
from console.authoring.presence import YAML
from console.authoring.yaml_clashes import parse_chosen_sides, render_conflict_page
from console.current_user import get_user
from console.error_pages import get_status
from console.forms.action_forms import ActionForm, TextField
from console.requests import PageRequest, View
from registry.authoring import revisions
from registry.design.phrases import format_count
from registry.design.record import DesignRecord, documents
from registry.design.record.findings import Finding
from registry.models import Integration, Revision
from registry.support.errors import DomainError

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
    return _render_page(_read_typed(source))


def _read_typed(source: YamlState) -> YamlState:
    typed = YamlForm.read(source.request)
    return replace(source, base=saving.Base.from_form_value(typed["base"]) or source.base, text=typed["text"])


def _save(source: YamlState) -> HttpResponse:
    parsed = yaml_marks.parse(source.text)
    if parsed.record is None:
        return _refuse(source, f"{format_count(parsed.problems, 'problem')} to fix first.", 400)
    work = saving.SaveRequest(source.draft, source.base, documents.dump(parsed.record), get_user(source.request))
    try:
        saved = saving.save(work)
    except saving.EditConflict as conflict:
        return render_conflict_page(source.request, source.integration, conflict)
    except DomainError as error:
        return _refuse(source, f"{error.message} {error.fix}", get_status(error))
    message = "Saved."
    if saved.was_merged:
        message += f" {work.name_other_writers()} also changed the draft. All changes are merged."
    messages.success(source.request, message)
    return redirect("edit-yaml", source.integration.slug)


def _refuse(source: YamlState, message: str, status: int) -> HttpResponse:
    return _render_page(replace(source, notice=message), status=status)


@require_POST
@_with_draft
def resolve_conflict(source: YamlState) -> HttpResponse:
    request = source.request
    integration = source.integration
    conflict = saving.unseal_conflict(source.draft, ConflictForm.read(request)["clash"], by=get_user(request))
    if conflict is None:
        return _refuse(source, INCOMPLETE, 400)
    sides = parse_chosen_sides(request, conflict)
    if sides is None:
        return render_conflict_page(
            request, integration, conflict, notice="Choose a value for every field. Nothing is saved yet."
        )
    work = saving.resolve_conflict(conflict, sides)
    return _save(replace(source, base=work.base, text=yaml_marks.dump(work.document)))


def _render_page(source: YamlState, *, status: int = 200) -> HttpResponse:
    parsed = yaml_marks.parse(source.text, source.list_findings)
    count = min(source.text.count("\n") + 1, MAX_NUMBERED_LINES)
    severities = parsed.lines
    context = {
        "integration": source.integration,
        "revision": source.draft,
        "source": source,
        "read": parsed,
        "lines": [(line, severities.get(line, "")) for line in range(1, count + 1)],
        "is_unsaved": parsed.record is None or documents.dump(parsed.record) != source.base.document,
        "others": presence.arrive(source.draft, YAML, get_user(source.request)),
    }
    return render(source.request, "console/authoring/edit_yaml.html", context, status=status)
