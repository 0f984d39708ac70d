"""One dead letter: its content, its history, and the available actions."""

import re
from collections.abc import Iterable
from http import HTTPStatus
from typing import Any

from django.db.models import QuerySet
from django.http import HttpResponse
from django.shortcuts import get_object_or_404, render
from django.urls import reverse
from django.views.decorators.cache import never_cache
from django.views.decorators.http import require_safe

from console.current_user import get_user
from console.dead_letters import edit_diffs, letter_body, letter_headers, letter_history
from console.dead_letters.edit_diffs import EditDisplay
from console.dead_letters.letter_filters import LetterFilters
from console.dead_letters.letters import find_clauses, list_refusals
from console.error_pages import get_status
from console.forms.form_pages import FormData
from console.forms.numbers import parse_number
from console.requests import PageRequest
from registry.access import permissions
from registry.audit import letter_reasons
from registry.dead_letters import actions, duplicates, edits, failure_headers, lineages, sources
from registry.dead_letters.brokers.base import REDIS_FIELDS
from registry.dead_letters.content import contents
from registry.dead_letters.content.masking import MAX_SHOWN_LENGTH, Mask, MaskedHeader, MaskedPayload
from registry.dead_letters.redrives.route import load_route
from registry.models import DeadLetter, LetterNote, Person, RedriveAttempt
from registry.support.errors import Conflict, DomainError
from registry.support.shortening import shorten
from registry.support.validation import normalize_like_browser

MAX_COMPARED = 3
MAX_HIDDEN = 500
"""The maximum number of a message's hidden values that can be selected. To see more, download the message."""
MAX_MOVES = 100
MAX_NOTES = 200
MAX_LINEAGE = 20
TABS = {"body": "Body", "headers": "Headers", "details": "Details", "history": "History"}
TRACEPARENT = re.compile(r"[0-9a-f]{2}-([0-9a-f]{32})-[0-9a-f]{16}-[0-9a-f]{2}")
"""The header of W3C Trace Context, with the ID of the trace."""
State = DeadLetter.State
DECIDABLE_STATES = (State.OPEN, State.PUBLISHED, State.UNCERTAIN, State.PARKED, State.ARCHIVED, State.PRESUMED_RESOLVED)
"""The states in which a user can decide about a message and give a reason."""


@never_cache
@require_safe
def letter(request: PageRequest, letter: int) -> HttpResponse:
    """Show one message without its hidden values, and the available actions."""
    return render_page(request, get_readable_letter(letter, get_user(request)))


def get_readable_letter(key: int, by: Person) -> DeadLetter:
    letters = permissions.select_readable_letters(by).select_related(
        "source__integration", "source__broker__environment"
    )
    return get_object_or_404(letters, pk=key)


def build_return_url(request: PageRequest, dead_letter: DeadLetter) -> str:
    """Return the page on which an action began: the queue's list with its pane, or the message's own page."""
    filters = LetterFilters.from_query(request.GET, dead_letter.source)
    if "near" in filters.place:
        return f"{reverse('source', args=[dead_letter.source_id])}?{filters.query_with_place}"
    return f"{reverse('letter', args=[dead_letter.pk])}?{filters.query_with_place}".removesuffix("?")


def render_page(
    request: PageRequest,
    dead_letter: DeadLetter,
    *,
    action: str = "",
    typed: FormData | None = None,
    revealed: str | None = None,
    refusal: DomainError | None = None,
) -> HttpResponse:
    """Render the message's own page with all its parts, or one part for the pane beside a queue's list."""
    by = get_user(request)
    content = contents.get_masked_content(dead_letter, by=by)
    filters = LetterFilters.from_query(request.GET, dead_letter.source)
    url = f"{reverse('letter', args=[dead_letter.pk])}?{filters.query_with_place}"
    may_reveal = permissions.may_reveal(by)
    chosen_path = typed["path"] if typed and action == "reveal" else _find_asked_path(request, content)
    reveals = _build_reveals(content, url, chosen_path, revealed) if may_reveal else letter_body.Reveals()
    context: dict[str, Any] = _describe_summary(dead_letter, content, by) | {
        "list_query": filters.query,
        "place_query": filters.query_with_place,
        "action_query": filters.select_only(dead_letter).query_with_place,
        "url": url,
        "may_reveal": may_reveal,
        "reveals": reveals,
        "revealed_size": len(revealed or ""),
        "posted": typed or {},
        "act": action,
        "problems": list_refusals(refusal) if refusal else [],
    }
    tab = request.GET.get("tab", "") if request.htmx else ""
    if tab not in TABS:
        tab = ""
    if tab in ("", "body"):
        context["body"] = letter_body.build(content, reveals)
    if tab in ("", "headers"):
        context["header_rows"] = [letter_headers.build_row(header, reveals) for header in context["headers"]]
    if tab in ("", "details"):
        context |= _describe_details(dead_letter, content)
    if tab in ("", "history"):
        context |= _describe_history(dead_letter, content.mask, by)
    template = "console/dead_letters/letter/pane.html" if tab else "console/dead_letters/letter/page.html"
    status = get_status(refusal) if refusal else HTTPStatus.OK
    return render(request, template, context | {"tab": tab, "tabs": TABS}, status=status)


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


def _find_asked_path(request: PageRequest, content: MaskedPayload) -> str:
    """An address names a masked value by its position, because a path can be too long for one."""
    position = parse_number(request.GET.get("reveal", "")) or 0
    return content.hidden[position - 1] if 0 < position <= len(content.hidden) else ""


def _build_reveals(content: MaskedPayload, url: str, chosen_path: str, revealed: str | None) -> letter_body.Reveals:
    paths = shorten(content.hidden, MAX_HIDDEN, "hidden values")
    urls = {path: f"{url}&reveal={position}#reveal" for position, path in enumerate(paths, start=1)}
    # Browsers normalize the line breaks in a header's name.
    own_paths = {normalize_like_browser(path): path for path in content.hidden}
    if chosen_path not in content.hidden:
        chosen_path = own_paths.get(normalize_like_browser(chosen_path), "")
    if chosen_path:
        urls.setdefault(chosen_path, url)
    return letter_body.Reveals(urls, chosen_path, None if revealed is None else revealed[:MAX_SHOWN_LENGTH])


def _describe_summary(dead_letter: DeadLetter, content: MaskedPayload, by: Person) -> dict[str, Any]:
    """What stands above every part: the error, the warnings and the actions."""
    route = load_route(dead_letter.source, dead_letter.destination)
    clauses = find_clauses(route, [dead_letter.pk]) if route.has_error_table else {}
    failures = lineages.select_failures([dead_letter])
    return {
        "letter": dead_letter,
        "source": dead_letter.source,
        "clause": clauses.get(dead_letter.pk),
        "content": content,
        "headers": [header for header in content.headers if header.name != REDIS_FIELDS],
        "latest": failures.exclude(state=State.RETURNED).order_by("-twin_id", "-pk").first,
        "last_attempt": _select_attempts(dead_letter).first if dead_letter.is_result_unknown else None,
        "has_other_first_body": _has_other_first_body(dead_letter),
        **_describe_twin(dead_letter, by),
        "last_reason": "" if dead_letter.moved_by_id else content.mask.redact(dead_letter.why),
        "notes": _list_notes(dead_letter, content.mask, by),
        "edits": _list_edits(dead_letter, content.mask, by),
        "is_sent": dead_letter.state in (State.PUBLISHED, State.UNCERTAIN, State.RESOLVED, State.PRESUMED_RESOLVED),
        "may_keep": lambda: permissions.may_manage_sources(by, dead_letter.source.owner),
        "may_redrive": permissions.may_redrive(by),
        "may_reopen": dead_letter.state in actions.REOPENABLE and content.form != "gone" and not dead_letter.twin_id,
        "is_decided_on": dead_letter.state in DECIDABLE_STATES,
    }


def _describe_details(dead_letter: DeadLetter, content: MaskedPayload) -> dict[str, Any]:
    integration = dead_letter.source.integration
    design = integration.in_force if integration else None
    names = sources.list_searchable_names(dead_letter.source)
    return {
        "meaning": failure_headers.explain_reason(content.failure.reason),
        "facts": {name: dead_letter.facts[name] for name in names if name in dead_letter.facts},
        "trace": _find_trace_id(content.headers),
        "tracing": design.record.monitoring.tracing if design else None,
    }


def _describe_history(dead_letter: DeadLetter, mask: Mask, by: Person) -> dict[str, Any]:
    moves = shorten(dead_letter.moves.select_related("by").order_by("-version"), MAX_MOVES, "steps of its history")
    letter_reasons.hide_in_moves(dead_letter.source, moves, by)
    attempts = shorten(_select_attempts(dead_letter), MAX_MOVES, "attempts")
    return {
        "moves": letter_history.build_steps(moves, mask),
        "tries": [
            (attempt, letter_history.describe_outcome(attempt), mask.redact(attempt.why)) for attempt in attempts
        ],
        "lineage": _list_lineage(dead_letter),
    }


def _select_attempts(dead_letter: DeadLetter) -> QuerySet[RedriveAttempt]:
    attempts = RedriveAttempt.objects.filter(letter__in=lineages.select_failures([dead_letter]))
    return (
        attempts.select_related("item__job__requested_by").defer("item__job__plan").order_by("-claimed_at", "-number")
    )


def _list_notes(dead_letter: DeadLetter, mask: Mask, by: Person) -> list[tuple[LetterNote, str]]:
    """A note may quote a masked value of the failure at which it was written."""
    all_notes = LetterNote.objects.filter(letter__in=lineages.select_failures([dead_letter])).order_by("pk")
    masks_by_letter = {dead_letter.pk: Mask(())}
    notes = []
    for note in shorten(all_notes.select_related("by"), MAX_NOTES, "notes"):
        if note.letter_id not in masks_by_letter:
            masks_by_letter[note.letter_id] = contents.get_masked_content(note.letter, by=by).mask
        notes.append((note, mask.redact(masks_by_letter[note.letter_id].redact(note.text))))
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


def _list_edits(dead_letter: DeadLetter, mask: Mask, by: Person) -> list[EditDisplay]:
    """Return the edits, newest first. The newest one includes its changes."""
    all_edits: Any = dead_letter.edits.select_related("by").annotate(has_new_id=edits.HAS_NEW_ID).order_by("-pk")
    newest = list(all_edits[:MAX_COMPARED])
    older = all_edits.defer("body", "headers")[MAX_COMPARED:] if len(newest) == MAX_COMPARED else []
    diffs = edits.diff_edits(dead_letter, newest, by=by) if newest else {}
    listed_edits = [*newest, *older]
    letter_reasons.hide_in_edits(dead_letter.source, listed_edits, by)
    return edit_diffs.describe_edits(listed_edits, diffs, mask)
