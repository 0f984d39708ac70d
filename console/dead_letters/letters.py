"""The list of all sources, the export of their messages, and what the pages of dead letters share."""

from dataclasses import replace
from typing import Any

from django.http import HttpResponse
from django.http.response import HttpResponseBase
from django.shortcuts import get_object_or_404, render

from console.current_user import get_user
from console.dead_letters import letters_export
from console.dead_letters.letter_filters import LetterFilters
from console.dead_letters.source_rows import build_source_rows
from console.error_pages import list_problems
from console.requests import PageRequest
from registry.access import permissions
from registry.dead_letters.redrives.route import Clause, Route
from registry.design.record.findings import Problem
from registry.models import DeadLetter, DeadLetterSource, Person
from registry.monitoring.queue_counts import WAITS_SINCE
from registry.support.errors import DomainError
from registry.support.shortening import shorten

MAX_SOURCES = 200
MAX_COUNT = 1_000


def dead_letters(request: PageRequest) -> HttpResponse:
    """List all queues, those that need a person first."""
    get_user(request)
    oldest_first = select_sources().order_by(WAITS_SINCE.asc(nulls_last=True), "-trouble", "place", "pk")
    rows = build_source_rows(shorten(oldest_first, MAX_SOURCES, "queues"))
    context = {
        "urgent_queues": [row for row in rows if row.is_urgent],
        "calm_queues": [row for row in rows if not row.is_urgent],
    }
    return render(request, "console/dead_letters/sources.html", context)


def export(request: PageRequest, source: int, format: str) -> HttpResponseBase:  # noqa: A002 - the address's word
    """Export the matching messages as a file."""
    by = get_user(request)
    letter_source = get_readable_source(source, by)
    filters = LetterFilters.from_query(request.GET, letter_source)
    letters = filters.select_letters(letter_source, by, with_doubtful=True)
    return letters_export.export(request, letter_source, letters, format)


def list_refusals(error: DomainError) -> list[Problem]:
    """Name the reason's field as its label does."""
    return [replace(problem, path="reason") if problem.path == "why" else problem for problem in list_problems(error)]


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
