"""One dead letter: its content, its history, and the available actions."""

import re
from collections.abc import Iterable
from dataclasses import dataclass, replace
from http import HTTPStatus
from typing import Any

from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import get_object_or_404, redirect, render
from django.views.decorators.cache import never_cache
from django.views.decorators.http import require_http_methods, require_safe

from console.current_user import get_user
from console.dead_letters import causes, edit_diffs, letter_history
from console.dead_letters.edit_diffs import EditDisplay
from console.dead_letters.letter_filters import LetterFilters
from console.dead_letters.letters import find_clauses
from console.error_pages import get_status, list_problems
from console.forms.action_forms import ActionForm, NumberField, TextField, TextListField
from console.forms.form_pages import FormData
from console.forms.numbers import parse_number
from console.requests import PageRequest
from registry.access import permissions
from registry.brokers.base import REDIS_FIELDS
from registry.dead_letters import actions, duplicates, edits, failure_headers, lineages, sources
from registry.dead_letters.content import contents
from registry.dead_letters.content.hidden_values import HiddenValues
from registry.dead_letters.content.masking import MAX_SHOWN_LENGTH, MaskedHeader
from registry.dead_letters.edits import EditedMeanwhile, EditStart
from registry.dead_letters.redrives.route import load_route
from registry.document.text import visible_text
from registry.models import DeadLetter, LetterNote, Person, RedriveAttempt
from registry.services.validation import normalize_like_browser
from registry.support.errors import Conflict, DomainError
from registry.support.shortening import shorten

EDIT_TEMPLATE = "console/dead_letters/edit.html"
MAX_COMPARED = 3
MAX_HIDDEN = 500
"""The maximum number of a message's hidden values that can be selected. To see more, download the message."""
MAX_MOVES = 100
MAX_NOTES = 200
MAX_LINEAGE = 20
BLANK_ROWS = 2
TRACEPARENT = re.compile(r"[0-9a-f]{2}-([0-9a-f]{32})-[0-9a-f]{16}-[0-9a-f]{2}")
"""The header of W3C Trace Context, with the ID of the trace."""
State = DeadLetter.State
DECIDABLE_STATES = (State.OPEN, State.PUBLISHED, State.UNCERTAIN, State.PARKED, State.ARCHIVED, State.PRESUMED_RESOLVED)
"""The states in which a user can decide about a message and give a reason."""


@dataclass(frozen=True, slots=True)
class FormRow:
    """A header in the form for editing a message."""

    name: str
    value: str
    fixed_because: str = ""
    is_locked: bool = False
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
    seen = NumberField()


@never_cache
@require_safe
def letter(request: PageRequest, letter: int) -> HttpResponse:
    """Show one message without its hidden values, and the available actions."""
    return render_page(request, get_readable_letter(letter, get_user(request)))


def get_readable_letter(key: int, by: Person) -> DeadLetter:
    related = ("source__integration__in_force", "source__broker__environment", "assignee")
    return get_object_or_404(permissions.select_readable_letters(by).select_related(*related), pk=key)


def render_page(
    request: PageRequest,
    dead_letter: DeadLetter,
    *,
    action: str = "",
    typed: FormData | None = None,
    revealed: str = "",
    refusal: DomainError | None = None,
) -> HttpResponse:
    context = _build_context(dead_letter, get_user(request)) | {"posted": typed or {}, "act": action, "problems": []}
    context["list_query"] = LetterFilters.from_query(request.GET, dead_letter.source).query
    context |= {"revealed": revealed[:MAX_SHOWN_LENGTH], "revealed_size": len(revealed)}
    if refusal:
        context |= {"problems": list_problems(refusal), "refused_at": _locate_error(context)}
    status = get_status(refusal) if refusal else HTTPStatus.OK
    return render(request, "console/dead_letters/letter.html", context, status=status)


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
    return render(request, EDIT_TEMPLATE, _build_form_context(dead_letter, start, seen=seen))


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
        context = _build_form_context(dead_letter, start, seen=conflict.newest.pk, typed=typed)
        context |= {"clash": conflict, "rows": rows, "problems": []}
        return render(request, EDIT_TEMPLATE, context, status=get_status(conflict))
    except DomainError as error:
        context = _build_form_context(dead_letter, edits.start(dead_letter, base=base, by=by), seen=seen, typed=typed)
        return render(request, EDIT_TEMPLATE, context | {"problems": list_problems(error)}, status=get_status(error))
    messages.success(request, "Saved. A redrive sends the edited message.")
    return redirect("letter", dead_letter.pk)


@never_cache
def raw(request: PageRequest, letter: int) -> HttpResponse:
    """Download the original body, if none of it is hidden."""
    by = get_user(request)
    dead_letter = get_object_or_404(
        permissions.select_readable_letters(by).select_related("source__integration"), pk=letter
    )
    return build_download(dead_letter, contents.download_unmasked(dead_letter, by=by))


def build_download(dead_letter: DeadLetter, body: bytes) -> HttpResponse:
    """Return bytes as a download that browsers never display as a page."""
    headers = {
        "Content-Disposition": f'attachment; filename="letter-{dead_letter.pk}.bin"',
        "X-Content-Type-Options": "nosniff",
    }
    return HttpResponse(body, content_type="application/octet-stream", headers=headers)


def _locate_error(context: dict[str, Any]) -> str:
    """Return where on the page to show an error: next to the form it is about, if that form is on the page."""
    forms = {"reveal": ("hidden", context["hidden"]), "download": ("body", context["source"].masked)}
    place, is_on_page = forms.get(context["act"], ("top", False))
    return place if is_on_page and context["may_reveal"] and context["content"].form != "gone" else "top"


def _build_context(dead_letter: DeadLetter, by: Person) -> dict[str, Any]:
    """Return the template context of a message's page."""
    content = contents.get_masked_content(dead_letter, by=by)
    integration = dead_letter.source.integration
    design = integration.in_force if integration else None
    route = load_route(dead_letter.source, dead_letter.destination)
    failures = lineages.select_failures([dead_letter])
    attempts = RedriveAttempt.objects.filter(letter__in=failures).select_related("item__job__requested_by")
    attempts = attempts.defer("item__job__plan")
    return {
        "letter": dead_letter,
        "source": dead_letter.source,
        "clause": find_clauses(route, [dead_letter.pk]).get(dead_letter.pk),
        "content": content,
        "meaning": failure_headers.explain_reason(content.failure.reason),
        "headers": [causes.build_row(header) for header in content.headers if header.name != REDIS_FIELDS],
        "facts": {
            name: dead_letter.facts[name]
            for name in sources.list_searchable_names(dead_letter.source)
            if name in dead_letter.facts
        },
        "trace": _find_trace_id(content.headers),
        "tracing": design.record.monitoring.tracing if design else None,
        "hidden": [
            (path, visible_text.replace_with_code_points(path))
            for path in shorten(content.hidden, MAX_HIDDEN, "hidden values")
        ],
        "moves": letter_history.build_steps(
            shorten(dead_letter.moves.select_related("by").order_by("-version"), MAX_MOVES, "steps of its history")
        ),
        "notes": _list_notes(dead_letter, content.values, by),
        "latest": failures.exclude(state=State.RETURNED).order_by("-twin_id", "-pk").first,
        "has_other_first_body": _has_other_first_body(dead_letter),
        **_describe_twin(dead_letter, by),
        "edits": _list_edits(dead_letter, content.values, by),
        "tries": [
            (attempt, letter_history.describe_outcome(attempt))
            for attempt in shorten(attempts.order_by("-claimed_at", "-number"), MAX_MOVES, "attempts")
        ],
        "is_sent": dead_letter.state in (State.PUBLISHED, State.UNCERTAIN, State.RESOLVED, State.PRESUMED_RESOLVED),
        "lineage": _list_lineage(dead_letter),
        "may_keep": lambda: permissions.may_manage_sources(by, dead_letter.source.owner),
        "may_redrive": permissions.may_redrive(by),
        "may_reopen": dead_letter.state in actions.REOPENABLE and content.form != "gone" and not dead_letter.twin_id,
        "is_decided_on": dead_letter.state in DECIDABLE_STATES,
        "may_reveal": permissions.may_reveal(by),
    }


def _list_notes(dead_letter: DeadLetter, hidden: HiddenValues, by: Person) -> list[tuple[LetterNote, str]]:
    """A note may quote a masked value of the failure at which it was written."""
    all_notes = LetterNote.objects.filter(letter__in=lineages.select_failures([dead_letter])).order_by("pk")
    hidden_by_letter = {dead_letter.pk: HiddenValues()}
    notes = []
    for note in shorten(all_notes.select_related("by"), MAX_NOTES, "notes"):
        if note.letter_id not in hidden_by_letter:
            hidden_by_letter[note.letter_id] = contents.get_masked_content(note.letter, by=by).values
        notes.append((note, hidden.redact(hidden_by_letter[note.letter_id].redact(note.text))))
    return notes


def _has_other_first_body(dead_letter: DeadLetter) -> bool:
    if dead_letter.root is None or dead_letter.state != State.OPEN:
        return False
    try:
        return contents.decode(dead_letter.root).body != contents.decode(dead_letter).body
    except Conflict:
        return False


def _describe_twin(dead_letter: DeadLetter, by: Person) -> dict[str, Any]:
    if not dead_letter.twin_id:
        return {"may_discard": dead_letter.state in actions.DISCARDABLE}
    twin = duplicates.load_twins([dead_letter]).get(dead_letter.twin_id)
    discardable = DeadLetter.objects.of_state(*actions.DISCARDABLE).filter(duplicates.build_discardable_condition())
    return {
        "twin": twin,
        "twin_content": contents.get_masked_content(twin.letter, by=by) if twin else None,
        "may_discard": discardable.filter(pk=dead_letter.pk).exists(),
    }


def _find_trace_id(headers: Iterable[MaskedHeader]) -> str:
    """Return the ID of the trace that the message belongs to, or an empty string."""
    matches = (
        TRACEPARENT.fullmatch(header.value.strip()) for header in headers if header.name.lower() == "traceparent"
    )
    return next((match[1] for match in matches if match), "")


def _list_lineage(dead_letter: DeadLetter) -> list[DeadLetter]:
    """Return all dead letters of the same message, oldest first, or an empty list if it failed only once."""
    rows = shorten(lineages.select_failures([dead_letter]), MAX_LINEAGE, "failures of this message")
    return rows if len(rows) > 1 else []


def _list_edits(dead_letter: DeadLetter, hidden: HiddenValues, by: Person) -> list[EditDisplay]:
    """Return the edits, newest first. The newest one includes its changes."""
    all_edits: Any = dead_letter.edits.select_related("by").annotate(has_new_id=edits.HAS_NEW_ID).order_by("-pk")
    newest = list(all_edits[:MAX_COMPARED])
    older = all_edits.defer("body", "headers")[MAX_COMPARED:] if len(newest) == MAX_COMPARED else []
    diffs = edits.diff_edits(dead_letter, newest, by=by) if newest else {}
    return edit_diffs.describe_edits([*newest, *older], diffs, hidden)


def _build_form_context(
    dead_letter: DeadLetter, start: EditStart, *, seen: int, typed: FormData | None = None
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
    blank = [BLANK] * max(0, BLANK_ROWS - sum(field.is_new for field in fields))
    return {
        "letter": dead_letter,
        "source": dead_letter.source,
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
