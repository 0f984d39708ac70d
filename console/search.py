"""Global search, as a page and as the short list in the dialog that Ctrl-K opens."""

from django.http import HttpResponse
from django.shortcuts import render

from console import navigation
from console.current_user import get_user
from console.requests import PageRequest
from registry.access import permissions
from registry.search import finder, question

PARTIALS = {"search-found": "console/search/found.html", "jump-found": "console/search/jump.html"}
"""Templates for htmx requests, by the ID of the target element."""
PER_KIND_IN_DIALOG = 3
"""The number of results of each kind in the dialog."""


def search(request: PageRequest) -> HttpResponse:
    target = request.htmx.target or ""
    query = question.parse(request.GET.get("q", ""))
    by = get_user(request)
    per_kind = PER_KIND_IN_DIALOG if target == "jump-found" else finder.PER_KIND
    context = {
        "pages": navigation.search_pages(query.text, by) if target == "jump-found" else [],
        "answer": finder.find(query, by=by, per_kind=per_kind),
        "query": query,
        "has_letters": bool(query.text) and permissions.select_readable_sources(by).filter(harvested__gt=0).exists(),
        "kinds": question.KINDS.values(),
        "longest": question.MAX_LENGTH,
    }
    return render(request, PARTIALS.get(target, "console/search/page.html"), context)
