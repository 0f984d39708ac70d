"""The form that edits a dead letter before its redrive."""

from dataclasses import dataclass, replace
from typing import Any

from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import get_object_or_404, redirect, render
from django.views.decorators.cache import never_cache
from django.views.decorators.http import require_http_methods

from console.current_user import get_user
from console.dead_letters import edit_diffs
from console.dead_letters.letter import build_return_url
from console.dead_letters.letter_filters import LetterFilters
from console.error_pages import get_status, list_problems
from console.forms.action_forms import ActionForm, NumberField, TextField, TextListField
from console.forms.form_pages import FormData
from console.forms.numbers import parse_number
from console.requests import PageRequest
from registry.access import permissions
from registry.audit import letter_reasons
from registry.dead_letters import edits
from registry.dead_letters.edits import EditedMeanwhile, EditStart
from registry.models import DeadLetter, Person
from registry.support.errors import DomainError
from registry.support.validation import normalize_like_browser

EDIT_TEMPLATE = "console/dead_letters/edit.html"
BLANK_ROWS = 2


@dataclass(frozen=True, slots=True)
class FormRow:
    """A header in the form for editing a message."""

    name: str
    value: str
    fixed_because: str = ""
    """Why the value can't be edited, or ""."""
    is_locked: bool = False
    """Whether the header can't be removed either."""
    is_new: bool = False
    is_left_out: bool = False

    @property
    def has_lines(self) -> bool:
        """Whether the value needs a multi-line control, because a single-line one would lose its line breaks."""
        return "\n" in self.value


BLANK = FormRow("", "", is_new=True)


class EditForm(ActionForm):
    body = TextField(default=None)
    name = TextListField()
    value = TextListField()
    leave = TextListField()
    """The positions of the headers that are removed."""
    reason = TextField()
    is_new_event = TextField()
    base = NumberField()
    """The key of the edit that the form started from."""
    seen = NumberField()
    """The key of the newest edit that the user has seen. In both, `edits.ORIGINAL` stands for no edit."""


@never_cache
@require_http_methods(["GET", "HEAD", "POST"])
def edit(request: PageRequest, letter: int) -> HttpResponse:
    """Edit the content to be redriven, starting from the previous edit or from the original message."""
    by = get_user(request)
    dead_letter = get_object_or_404(DeadLetter.objects.select_related("source__integration__in_force"), pk=letter)
    permissions.require_letter_editor(by)
    if request.method == "POST":
        return _save_edit(request, dead_letter, by)
    edits.require_editable(dead_letter)
    requested_base = request.GET.get("from", "")
    start = edits.start(
        dead_letter, base=edits.ORIGINAL if requested_base == "original" else parse_number(requested_base), by=by
    )
    seen = start.newest.pk if start.newest else edits.ORIGINAL
    return render(request, EDIT_TEMPLATE, _build_form_context(request, dead_letter, start, seen=seen))


def _save_edit(request: PageRequest, dead_letter: DeadLetter, by: Person) -> HttpResponse:
    """Save the edit. If it is refused, show the form again with the typed values and the problems."""
    typed = EditForm.read(request)
    headers, body = _parse_headers(typed), typed["body"]
    base, seen = typed["base"] or edits.ORIGINAL, typed["seen"] or edits.ORIGINAL
    try:
        edits.edit(
            dead_letter,
            body=body,
            headers=headers,
            reason=typed["reason"],
            is_new_event=bool(typed["is_new_event"]),
            base=base,
            seen=seen,
            by=by,
        )
    except EditedMeanwhile as conflict:
        theirs = edits.start(dead_letter, base=conflict.newest.pk, by=by)
        rows = edit_diffs.build_rows(edits.compare_input(theirs, body, headers))
        start = edits.start(dead_letter, base=base, by=by)
        context = _build_form_context(request, dead_letter, start, seen=conflict.newest.pk, typed=typed)
        letter_reasons.hide_in_edits(dead_letter.source, [conflict.newest], by)
        context |= {"clash": conflict, "rows": rows, "problems": []}
        return render(request, EDIT_TEMPLATE, context, status=get_status(conflict))
    except DomainError as error:
        context = _build_form_context(
            request, dead_letter, edits.start(dead_letter, base=base, by=by), seen=seen, typed=typed
        )
        return render(request, EDIT_TEMPLATE, context | {"problems": list_problems(error)}, status=get_status(error))
    messages.success(request, "Saved. A redrive sends the edited message.")
    return redirect(build_return_url(request, dead_letter))


def _build_form_context(
    request: PageRequest, dead_letter: DeadLetter, start: EditStart, *, seen: int, typed: FormData | None = None
) -> dict[str, Any]:
    """Return the form's context: the starting values of an edit, or the typed values."""
    fields = [FormRow(header.name, header.value, header.fixed_because, header.is_locked) for header in start.headers]
    body = normalize_like_browser(start.payload.body)
    if typed is not None:
        fields_by_index = dict(enumerate(fields))
        left_out = typed["leave"]
        fields = [
            replace(fields_by_index.get(index, BLANK), name=name, value=value, is_left_out=str(index) in left_out)
            for index, (name, value) in enumerate(_parse_rows(typed))
        ]
        if typed["body"] is not None:
            body = normalize_like_browser(typed["body"])
    if start.newest:
        letter_reasons.hide_in_edits(dead_letter.source, [start.newest], get_user(request))
    blank = [BLANK] * max(0, BLANK_ROWS - sum(field.is_new for field in fields))
    return {
        "letter": dead_letter,
        "source": dead_letter.source,
        "place_query": LetterFilters.from_query(request.GET, dead_letter.source).query_with_place,
        "return_url": build_return_url(request, dead_letter),
        "start": start,
        "seen": seen,
        "body": body,
        "headers": [*fields, *blank],
        "posted": typed or {},
    }


def _parse_rows(typed: FormData) -> list[tuple[str, str]]:
    return list(zip(typed["name"], typed["value"], strict=False))


def _parse_headers(typed: FormData) -> list[tuple[str, str]]:
    """Return the typed headers without removed and empty ones."""
    left_out = typed["leave"]
    return [row for index, row in enumerate(_parse_rows(typed)) if any(row) and str(index) not in left_out]
