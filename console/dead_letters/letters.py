"""The list of all sources, the export of their messages, and what the pages of dead letters share."""

from typing import Any

from django.db.models import Case, When
from django.db.models.functions import Coalesce
from django.http import HttpResponse
from django.http.response import HttpResponseBase
from django.shortcuts import get_object_or_404, render

from console.charts import small_charts
from console.current_user import get_user
from console.dead_letters import letters_export
from console.dead_letters.letter_filters import LetterFilters
from console.requests import PageRequest
from registry.access import permissions
from registry.dead_letters import trends
from registry.dead_letters.redrives.route import Clause, Route
from registry.models import (
    DeadLetter,
    DeadLetterSource,
    Person,
    count_capped,
)
from registry.models.dead_letters.letters import select_duplicates, select_undecided
from registry.support.shortening import shorten

MAX_SOURCES = 200
MAX_COUNT = 1_000


def dead_letters(request: PageRequest) -> HttpResponse:
    """List all sources, those with the oldest messages first."""
    get_user(request)
    queryset = select_sources().annotate(opened=count_capped(select_undecided("source"), up_to=MAX_COUNT))
    queryset = queryset.annotate(duplicates=count_capped(select_duplicates(), up_to=MAX_COUNT))
    # A log keeps the messages that were dealt with, so its own oldest one says nothing.
    waits_since = Case(
        When(mode=DeadLetterSource.Mode.CURSOR, then="open_since"), default=Coalesce("oldest_at", "open_since")
    )
    rows = shorten(queryset.order_by(waits_since.asc(nulls_last=True), "pk"), MAX_SOURCES, "sources")
    context = {
        "sources": rows,
        "charts": {
            key: small_charts.draw_day(counts) for key, counts in trends.load_depths(row.pk for row in rows).items()
        },
        "counted_up_to": MAX_COUNT,
    }
    return render(request, "console/dead_letters/sources.html", context)


def export(request: PageRequest, source: int, format: str) -> HttpResponseBase:  # noqa: A002 - the address's word
    """Export the matching messages as a file."""
    by = get_user(request)
    letter_source = get_readable_source(source, by)
    filters = LetterFilters.from_query(request.GET, letter_source)
    return letters_export.export(request, letter_source, filters.select_letters(letter_source, by), format)


def select_sources() -> Any:
    return DeadLetterSource.objects.with_related().defer("sealed_key")


def get_readable_source(source: int, by: Person) -> DeadLetterSource:
    """Return the source if the user may read its messages, or raise Http404."""
    letter_source: DeadLetterSource = get_object_or_404(
        select_sources() & permissions.select_readable_sources(by), pk=source
    )
    return letter_source


def find_clauses(route: Route, keys: list[int]) -> dict[int, Clause]:
    """Return the clauses of the design in force about the errors of these messages, where there are any."""
    letters: Any = DeadLetter.objects.filter(pk__in=keys)
    failed = letters.annotate(**route.build_failure_annotations())
    failures = failed.values_list("pk", "failed_status", "failed_code")
    return {key: clause for key, status, code in failures if (clause := route.find_clause(status, code))}
