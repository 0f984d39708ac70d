"""One dead letter: its content, its history, and the available actions."""

import re
from collections.abc import Iterable
from dataclasses import dataclass, replace
from http import HTTPStatus
from typing import Any

from django.contrib import messages
from django.db.models import Q
from django.http import HttpResponse, QueryDict
from django.shortcuts import get_object_or_404, redirect, render
from django.views.decorators.cache import never_cache
from django.views.decorators.http import require_http_methods

from console import visible_text
from console.dead_letters import causes, edit_diffs, letter_history
from console.dead_letters.edit_diffs import Edited
from console.dead_letters.letters import ACTS
from console.error_pages import problems_of, status_of
from console.numbers import number
from console.people import signed_in
from console.requests import PageRequest
from registry import permissions
from registry.dead_letters import actions, edits, sources
from registry.dead_letters.edits import EditedMeanwhile, EditStart
from registry.dead_letters.hidden_values import HiddenValues
from registry.dead_letters.masking import MAX_SHOWN_LENGTH, MaskedHeader
from registry.dead_letters.redrives.route import Clause, load_route
from registry.errors import DomainError
from registry.models import DeadLetter, Person
from registry.services.text import normalize_like_browser

EDIT = "console/dead_letters/edit.html"
MAX_COMPARED = 3
MAX_HIDDEN = 500
"""The maximum number of a message's hidden values that can be selected. To see more, download the message."""
MAX_MOVES = 100
MAX_NOTES = 200
MAX_LINEAGE = 20
MAX_EDITS = 50
BLANK_ROWS = 2
TRACEPARENT = re.compile(r"[0-9a-f]{2}-([0-9a-f]{32})-[0-9a-f]{16}-[0-9a-f]{2}")
"""The header of W3C Trace Context, with the ID of the trace."""
State = DeadLetter.State
DECIDED_ON = (State.OPEN, State.UNCERTAIN, State.PARKED, State.ARCHIVED, State.PRESUMED_RESOLVED)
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


@never_cache
@require_http_methods(["GET", "HEAD", "POST"])
def letter(request: PageRequest, letter: int) -> HttpResponse:
    """Show one message without its hidden values, and the available actions."""
    by = signed_in(request)
    held = get_object_or_404(
        DeadLetter.objects.select_related("source__integration__in_force", "source__broker__environment", "assignee"),
        pk=letter,
        source__in=permissions.select_readable_sources(by),
    )
    revealed, refused = "", None
    posted, why = request.POST, request.POST.get("why", "")
    if request.method == "POST":
        try:
            match posted.get("act"):
                case "reveal":
                    revealed = actions.reveal(held, posted.get("path", ""), reason=why, by=by)
                case "download":
                    return _file(held, actions.download(held, reason=why, by=by))
                case _:
                    return _acted(request, held, by)
        except DomainError as problem:
            refused = problem
    context = _whole(held, by) | {"posted": posted, "act": posted.get("act"), "problems": []}
    context |= {"revealed": revealed[:MAX_SHOWN_LENGTH], "revealed_size": len(revealed)}
    if refused:
        context |= {"problems": problems_of(refused), "refused_at": _place(context)}
    status = status_of(refused) if refused else HTTPStatus.OK
    return render(request, "console/dead_letters/letter.html", context, status=status)


@never_cache
@require_http_methods(["GET", "HEAD", "POST"])
def edit(request: PageRequest, letter: int) -> HttpResponse:
    """Edit the content to be redriven, starting from the previous edit or from the original message."""
    by = signed_in(request)
    held = get_object_or_404(DeadLetter.objects.select_related("source__integration__in_force"), pk=letter)
    permissions.require_letter_editor(by)
    if request.method == "POST":
        return _edited(request, held, by)
    edits.require_editable(held)
    asked = request.GET.get("from", "")
    start = edits.start(held, base=edits.ORIGINAL if asked == "original" else number(asked), by=by)
    return render(request, EDIT, _form(held, start, seen=start.newest.pk if start.newest else edits.ORIGINAL))


def _edited(request: PageRequest, held: DeadLetter, by: Person) -> HttpResponse:
    """Save the edit. If it is refused, show the form again with the typed values and the problems."""
    posted, headers, body = request.POST, _typed_headers(request.POST), request.POST.get("body")
    base, seen = (number(posted.get(name, "")) or edits.ORIGINAL for name in ("base", "seen"))
    try:
        edits.edit(
            held,
            body=body,
            headers=headers,
            reason=posted.get("reason", ""),
            is_new_event=bool(posted.get("is_new_event")),
            base=base,
            seen=seen,
            by=by,
        )
    except EditedMeanwhile as clash:
        theirs = edits.start(held, base=clash.newest.pk, by=by)
        rows = edit_diffs.rows(edits.compare_input(theirs, body, headers))
        more = {"clash": clash, "theirs": theirs, "rows": rows, "problems": []}
        context = _form(held, edits.start(held, base=base, by=by), seen=clash.newest.pk, posted=posted) | more
        return render(request, EDIT, context, status=status_of(clash))
    except DomainError as refused:
        context = _form(held, edits.start(held, base=base, by=by), seen=seen, posted=posted)
        return render(request, EDIT, context | {"problems": problems_of(refused)}, status=status_of(refused))
    messages.success(request, "Saved. A redrive sends the edited message after a second person approves it.")
    return redirect("letter", held.pk)


@never_cache
def raw(request: PageRequest, letter: int) -> HttpResponse:
    """Download the original body, if none of it is hidden."""
    by = signed_in(request)
    held = get_object_or_404(
        DeadLetter.objects.select_related("source__integration"),
        pk=letter,
        source__in=permissions.select_readable_sources(by),
    )
    return _file(held, actions.download_unmasked(held, by=by))


def _file(held: DeadLetter, body: bytes) -> HttpResponse:
    """Return bytes as a download that browsers never display as a page."""
    headers = {
        "Content-Disposition": f'attachment; filename="letter-{held.pk}.bin"',
        "X-Content-Type-Options": "nosniff",
    }
    return HttpResponse(body, content_type="application/octet-stream", headers=headers)


def _acted(request: PageRequest, held: DeadLetter, by: Person) -> HttpResponse:
    """Apply the requested action to one message. Raises DomainError."""
    posted, act = request.POST, request.POST.get("act", "")
    why = posted.get("why", "")
    if act == "note":
        actions.add_note(held, text=posted.get("text", ""), by=by)
        messages.success(request, "Note added.")
    elif act in ("arrived", "lost"):
        settled = actions.settle_uncertain(held, arrived=act == "arrived", reason=why, by=by)
        messages.success(request, f"It {actions.SETTLED_LABELS[settled.state]}.")
    elif act in ACTS:
        became, do = ACTS[act]
        done = do(held.source, [held.pk], why, by)
        messages.success(
            request, f"The message is {became}." if done else "Someone changed it in the meantime. Check again."
        )
    else:
        return render(request, "400.html", status=HTTPStatus.BAD_REQUEST)
    return redirect("letter", held.pk)


def _place(context: dict[str, Any]) -> str:
    """Return where on the page to show an error: next to the form it is about, if that form is on the page."""
    forms = {"reveal": ("hidden", context["hidden"]), "download": ("body", context["source"].masked)}
    place, is_there = forms.get(context["act"], ("top", False))
    return place if is_there and context["may_reveal"] and context["shown"].form != "gone" else "top"


def _whole(held: DeadLetter, by: Person) -> dict[str, Any]:
    """Return the template context of a message's page."""
    shown = actions.get_masked_content(held, by=by)
    design = held.source.integration.in_force
    tries = held.redrive_attempts.select_related("item__job__requested_by").defer("item__job__plan")
    return {
        "letter": held,
        "source": held.source,
        "clause": _clause(held),
        "shown": shown,
        "died": causes.died(shown.headers),
        "headers": [causes.row(each) for each in shown.headers],
        "facts": {name: held.facts[name] for name in sources.list_searchable_names(held.source) if name in held.facts},
        "trace": _trace(shown.headers),
        "tracing": design.record.monitoring.tracing if design else None,
        "hidden": [(path, visible_text.named(path)) for path in shown.hidden[:MAX_HIDDEN]],
        "moves": letter_history.steps(held.moves.select_related("by").order_by("-version")[:MAX_MOVES]),
        "notes": [(note, shown.values.redact(note.text)) for note in held.notes.select_related("by")[:MAX_NOTES]],
        "edits": _edits(held, shown.values, by),
        "tries": [(each, letter_history.outcome(each)) for each in tries.order_by("-number")[:MAX_MOVES]],
        "lineage": _lineage(held),
        "may_redrive": permissions.may_redrive(by),
        "may_reopen": held.state in actions.REOPENABLE and shown.form != "gone",
        "is_decided_on": held.state in DECIDED_ON,
        "may_reveal": permissions.may_reveal(by),
    }


def _trace(headers: Iterable[MaskedHeader]) -> str:
    """Return the ID of the trace that the message belongs to, or an empty string."""
    found = (TRACEPARENT.fullmatch(each.value.strip()) for each in headers if each.name.lower() == "traceparent")
    return next((each[1] for each in found if each), "")


def _lineage(held: DeadLetter) -> list[DeadLetter]:
    """Return all dead letters of the same message, oldest first, or an empty list if it failed only once."""
    root = held.root_id or held.pk
    found = DeadLetter.objects.filter(Q(pk=root) | Q(root=root)).order_by("pk")
    rows = list(found.only("state", "died_at", "parent_id", "error_class", "reason")[:MAX_LINEAGE])
    return rows if len(rows) > 1 else []


def _edits(held: DeadLetter, hidden: HiddenValues, by: Person) -> list[Edited]:
    """Return the edits, newest first. The newest one includes its changes."""
    made: Any = held.edits.select_related("by").order_by("-pk")
    newest = list(made[:MAX_COMPARED])
    older = made.defer("body", "headers")[MAX_COMPARED:MAX_EDITS] if len(newest) == MAX_COMPARED else []
    diffs = edits.diff_edits(held, newest, by=by) if newest else {}
    return edit_diffs.edited(held, [*newest, *older], diffs, hidden)


def _form(held: DeadLetter, start: EditStart, *, seen: int, posted: QueryDict | None = None) -> dict[str, Any]:
    """Return the form's context: the starting values of an edit, or the typed values."""
    fields = [FormRow(each.name, each.value, each.fixed_because, each.is_locked) for each in start.headers]
    body = normalize_like_browser(start.shown.body)
    if posted is not None:
        known, left_out = dict(enumerate(fields)), posted.getlist("leave")
        fields = [
            replace(known.get(place, BLANK), name=name, value=value, is_left_out=str(place) in left_out)
            for place, (name, value) in enumerate(_rows(posted))
        ]
        body = normalize_like_browser(posted.get("body", body))
    blank = [BLANK] * max(0, BLANK_ROWS - sum(each.is_new for each in fields))
    return {
        "letter": held,
        "source": held.source,
        "start": start,
        "seen": seen,
        "body": body,
        "headers": [*fields, *blank],
        "posted": posted or {},
    }


def _rows(posted: QueryDict) -> list[tuple[str, str]]:
    return list(zip(posted.getlist("name"), posted.getlist("value"), strict=False))


def _typed_headers(posted: QueryDict) -> list[tuple[str, str]]:
    """Return the typed headers without removed and empty ones."""
    left_out = posted.getlist("leave")
    return [each for place, each in enumerate(_rows(posted)) if any(each) and str(place) not in left_out]


def _clause(held: DeadLetter) -> Clause | None:
    """Return the clause of the design in force that advises against a redrive, if there is one."""
    route = load_route(held.source)
    found: Any = DeadLetter.objects.filter(pk=held.pk).annotate(**route.build_failure_annotations())
    return route.find_forbidding_clause(*found.values_list("failed_status", "failed_code").get())
