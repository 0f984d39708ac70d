"""Global search, as a page and as the short list in the dialog that Ctrl-K opens."""

from django.http import HttpResponse
from django.shortcuts import render

from console import navigation
from console.people import signed_in
from console.requests import PageRequest
from registry.search import finder, question

PARTS = {"search-found": "console/search/found.html", "jump-found": "console/search/jump.html"}
"""Templates for htmx requests, by the id of the target element."""
IN_DIALOG = 3
"""The number of results of each kind in the dialog."""


def search(request: PageRequest) -> HttpResponse:
    part = request.htmx.target or ""
    asked = question.parse(request.GET.get("q", ""))
    by = signed_in(request)
    per_kind = IN_DIALOG if part == "jump-found" else finder.PER_KIND
    context = {
        "pages": navigation.matching(asked.text, by) if part == "jump-found" else [],
        "answer": finder.find(asked, by=by, per_kind=per_kind),
        "asked": asked,
        "kinds": question.KINDS.values(),
        "longest": question.MAX_LENGTH,
    }
    return render(request, PARTS.get(part, "console/search/page.html"), context)
