"""Actions on all matching messages, after a page that shows the effect and the number of messages."""

from collections.abc import Mapping
from dataclasses import dataclass, fields
from http import HTTPStatus

from django.contrib import messages
from django.http import Http404, HttpResponse
from django.shortcuts import redirect, render
from django.urls import reverse
from django.views.decorators.cache import never_cache
from django.views.decorators.http import require_http_methods

from console.dead_letters.letter_filters import LetterFilters
from console.dead_letters.letters import readable
from console.error_pages import status_of
from console.numbers import number
from console.people import signed_in
from console.requests import PageRequest
from registry.dead_letters import bulk_actions
from registry.dead_letters.bulk_actions import MAX_AT_ONCE, BulkPreview, Confirmation
from registry.errors import DomainError, Invalid, NotAllowed
from registry.models import DeadLetterGroup, DeadLetterSource, Person


@dataclass(frozen=True, slots=True)
class Words:
    """The texts of an action: its label, its success message, and its effect."""

    verb: str
    done: str
    follows: str
    after: str = ""
    """The words that follow "messages" in the label."""


WORDS: Mapping[str, Words] = {
    "archive": Words("Archive", "archived", "They are closed. You can reopen them until their retention ends."),
    "park": Words("Park", "parked", "They are set aside until someone reopens them."),
    "reopen": Words("Reopen", "open again", "They are open again."),
    "take": Words("Assign", "assigned to you", "They are assigned to you.", after="to me"),
    "discard": Words("Discard", "discarded", "Their content is deleted permanently.", after="permanently"),
}


@never_cache
@require_http_methods(["GET", "HEAD", "POST"])
def every(request: PageRequest, source: int) -> HttpResponse:
    """GET shows what an action would do to all matching messages. POST applies it to the messages that were shown."""
    by = signed_in(request)
    held = readable(source, by)
    asked = LetterFilters.of(request.GET, held)
    act = request.GET.get("act") or "archive"
    if act not in WORDS:
        raise Http404("Unknown action.")
    try:
        rows = asked.letters(held, by)
    except Invalid:
        # The list shows which filter is invalid.
        return redirect(f"{reverse('letters', args=[held.pk])}?{request.GET.urlencode()}")
    planned = bulk_actions.build_preview(held, rows, act, by=by)
    refused: DomainError | None = None
    if request.method == "POST":
        try:
            return _swept(request, planned, asked, by)
        except NotAllowed:
            raise
        except DomainError as problem:
            refused = problem
    group = DeadLetterGroup.objects.filter(source=held, pk=number(asked.texts["group"]) or 0).first()
    context = {
        "source": held,
        "group": group,
        "marked": asked.marked,
        "filters": [words for words, _ in asked.chips(group)],
        "sweep": planned,
        "act": act,
        "words": WORDS[act],
        "tabs": [(name, words, _address(held, asked, name)) for name, words in WORDS.items()],
        "back": _list(held, asked),
        "first": _address(held, asked, "archive"),
        "needs_reason": bulk_actions.BULK_ACTIONS[act].needs_reason,
        "most": MAX_AT_ONCE,
        "refused": refused,
        "why": request.POST.get("why", request.GET.get("why", "")),
    }
    status = status_of(refused) if refused else HTTPStatus.OK
    return render(request, "console/dead_letters/all.html", context, status=status)


def _swept(request: PageRequest, planned: BulkPreview, asked: LetterFilters, by: Person) -> HttpResponse:
    """Apply the action and report the number of messages. If some are left, return to the same page. Raises
    DomainError.
    """
    posted = request.POST
    seen = Confirmation(**{each.name: number(posted.get(each.name, "")) or 0 for each in fields(Confirmation)})
    swept = bulk_actions.apply(planned, seen, reason=posted.get("why", ""), by=by)
    letters = "message is" if swept.done == 1 else "messages are"
    messages.success(request, f"{swept.done:,} {letters} {WORDS[planned.act].done}.")
    if swept.error:
        messages.warning(request, f"It then stopped. {swept.error.message} {swept.error.fix}")
    if swept.error or not planned.is_whole:
        return redirect(_address(planned.source, asked, planned.act))
    return redirect(_list(planned.source, asked))


def _address(source: DeadLetterSource, asked: LetterFilters, act: str) -> str:
    return f"{reverse('letters-all', args=[source.pk])}?{'&'.join(filter(None, (asked.query, f'act={act}')))}"


def _list(source: DeadLetterSource, asked: LetterFilters) -> str:
    return reverse("letters", args=[source.pk]) + (f"?{asked.query}" if asked.query else "")
