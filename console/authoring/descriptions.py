"""The API descriptions of an integration: their list, reference pages and files."""

import io
from typing import Any

from django.contrib import messages
from django.db.models import Count
from django.http import FileResponse, Http404, HttpResponse
from django.shortcuts import get_object_or_404, redirect, render
from django.views.decorators.http import require_POST, require_safe

from console import subject
from console.comparison import compared
from console.people import signed_in
from console.requests import PageRequest
from registry import importers
from registry.errors import Conflict
from registry.models import Description, Revision, paginate
from registry.services.authoring import descriptions, readiness
from registry.services.text import truncate

MAX_CHANGES = 30
MAX_WORDS = 10
PAGE_SIZE = 30


@require_safe
def overview(request: PageRequest, slug: str) -> HttpResponse:
    """List the descriptions and sources, and offer to submit a draft that they changed."""
    context = _context(request, slug)
    revision = context["revision"]
    kept = list(Description.objects.for_revision(revision).select_related("saved_by"))
    context["descriptions"] = [(each, importers.get_label(each.format)) for each in kept]
    context["sources"] = context["integration"].followed_sources.select_related("followed_by")
    changed = [each for each in kept if each.revision_id == revision.pk]
    if changed and revision.based_on_id and revision.approved_at is None:
        context |= _change(revision, changed)
    return render(request, "console/authoring/descriptions/overview.html", context)


def _change(draft: Revision, changed: list[Description]) -> dict[str, Any]:
    assert draft.based_on is not None
    return {
        "readiness": readiness.assess(draft),
        "comparison": compared(draft.based_on.record, draft.record, limit=MAX_CHANGES),
        "change_note": f"Updated from the API description of {', '.join(each.name for each in changed[:10])}.",
    }


@require_safe
def reference(request: PageRequest, slug: str, name: str) -> HttpResponse:
    """Show the entries of a description that contain all words of the search."""
    context = _context(request, slug)
    kept = get_object_or_404(Description.objects.for_revision(context["revision"]), name=name)
    asked = {each: truncate(request.GET.get(each, ""), 500).strip() for each in ("q", "kind", "entry")}
    found = kept.entries.filter(name=asked["entry"]) if asked["entry"] else kept.entries.all()
    for word in asked["q"].casefold().split()[:MAX_WORDS]:
        found = found.filter(words__contains=word)
    kinds = list(found.values_list("kind").annotate(count=Count("id")).order_by("kind"))
    found = found.filter(kind=asked["kind"]) if asked["kind"] else found
    page = paginate(found.defer("words"), order="id", cursor=request.GET.get("cursor", ""), size=PAGE_SIZE)
    context |= {"description": kept, "asked": asked, "kinds": kinds, "page": page}
    return render(request, "console/authoring/descriptions/reference.html", context)


@require_safe
def download(request: PageRequest, slug: str, name: str) -> FileResponse:
    revision = subject.revision(subject.find(slug), request.GET.get("revision", ""))
    kept = get_object_or_404(Description.objects.for_revision(revision), name=name)
    file = descriptions.get_file(kept, request.GET.get("file", ""))
    if file is None:
        raise Http404("The description has no such file.")
    return FileResponse(
        io.BytesIO(file[1]), as_attachment=True, filename=file[0], content_type="application/octet-stream"
    )


@require_POST
def remove(request: PageRequest, slug: str, name: str) -> HttpResponse:
    try:
        descriptions.remove(subject.revision(subject.find(slug), ""), name, by=signed_in(request))
    except Conflict as refused:
        messages.error(request, f"{refused.message} {refused.fix}")
    else:
        messages.success(request, f"The description {name} was removed from the draft.")
    return redirect("descriptions", slug)


def _context(request: PageRequest, slug: str) -> dict[str, Any]:
    integration = subject.find(slug)
    revision = subject.revision(integration, request.GET.get("revision", ""))
    revision.integration = integration
    return subject.head(integration, by=signed_in(request), tab="descriptions") | {"revision": revision}
