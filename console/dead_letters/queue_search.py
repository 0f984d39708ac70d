"""The progress of a search in one queue, and the search in all queues."""

import time

from django.http import HttpResponse
from django.shortcuts import redirect, render
from django.views.decorators.cache import never_cache
from django.views.decorators.http import require_POST, require_safe
from django_htmx.http import HttpResponseClientRefresh

from console.current_user import get_user
from console.dead_letters import queue_matches, statuses
from console.dead_letters.letter_filters import LetterFilters
from console.dead_letters.letters import get_readable_source, select_sources
from console.requests import PageRequest
from registry.access import permissions
from registry.dead_letters.content import content_search
from registry.models import (
    LetterSearch,
)
from registry.support.shortening import shorten

MAX_SOURCES = 50
MAX_RUN_S = 2
"""After this time, no further queue is searched in one request."""


@never_cache
@require_safe
def search(request: PageRequest, source: int) -> HttpResponse:
    """Report the progress of a search to the list."""
    return _handle_search(request, source)


@require_POST
def stop_search(request: PageRequest, source: int) -> HttpResponse:
    return _handle_search(request, source, is_running=False)


@require_POST
def continue_search(request: PageRequest, source: int) -> HttpResponse:
    return _handle_search(request, source, is_running=True)


def _handle_search(request: PageRequest, source: int, *, is_running: bool | None = None) -> HttpResponse:
    by = get_user(request)
    letter_source = get_readable_source(source, by)
    filters = LetterFilters.from_query(request.GET, letter_source)
    letter_search = filters.build_selector(letter_source, by).find_search(letter_source)
    if letter_search and is_running is not None:
        content_search.set_running(letter_search, is_running, by=by)
    if not request.htmx:
        return redirect(filters.build_url(letter_source))
    if letter_search is None or letter_search.state != LetterSearch.State.RUNNING:
        return HttpResponseClientRefresh()
    context = {"source": letter_source, "filters": filters, "search": letter_search}
    return render(request, "console/dead_letters/search_progress.html", context)


@never_cache
@require_safe
def search_all(request: PageRequest) -> HttpResponse:
    """Count the matches in each queue that the user may read, and lead to its page."""
    by, deadline = get_user(request), time.monotonic() + MAX_RUN_S
    readable = (select_sources() & permissions.select_readable_sources(by)).filter(harvested__gt=0)
    text = request.GET.get("search", "").strip()
    sources = shorten(readable.order_by("open_since", "pk"), MAX_SOURCES, "queues") if text else []
    rows = []
    for letter_source in sources:
        filters = LetterFilters.from_query(request.GET, letter_source).change(state=statuses.ALL)
        if len(sources) == 1:
            return redirect(filters.build_url(letter_source))
        matches = queue_matches.load(letter_source, filters, by, "") if time.monotonic() < deadline else None
        rows.append((letter_source, filters.build_url(letter_source), matches))
    rows.sort(key=lambda row: -row[2].count if row[2] else 0)
    meaning = next((matches.notes.meaning for *_, matches in rows if matches and matches.notes), "")
    return render(request, "console/dead_letters/search.html", {"text": text, "meaning": meaning, "rows": rows})
