"""The API descriptions of an integration: their list on Design, reference pages and files."""

import io
from typing import Any

from django.contrib import messages
from django.db.models import Count
from django.http import FileResponse, Http404, HttpResponse
from django.shortcuts import get_object_or_404, redirect, render
from django.urls import reverse
from django.views.decorators.http import require_POST, require_safe

from console.current_user import get_user
from console.integration import subject
from console.requests import PageRequest
from registry import importers
from registry.authoring import consumers, descriptions, readiness, verdicts
from registry.design.diff import compare
from registry.design.diff.consequence import format_names
from registry.design.record import documents
from registry.models import Description, Revision, paginate
from registry.support.errors import Conflict
from registry.support.validation import truncate

MAX_WORDS = 10
PAGE_SIZE = 30


def build_list_context(revision: Revision) -> dict[str, Any]:
    """Return the descriptions and sources, and what is needed to submit a draft that they changed."""
    saved_descriptions = list(
        Description.objects.for_revision(revision).defer(None).defer("content", "comparison").select_related("saved_by")
    )
    context: dict[str, Any] = {
        "descriptions": [
            (description, importers.get_label(description.format), _list_notes(description, revision))
            for description in saved_descriptions
        ],
        "sources": revision.integration.followed_sources.select_related("followed_by"),
    }
    changed = [description for description in saved_descriptions if description.revision_id == revision.pk]
    if changed and revision.based_on_id and revision.approved_at is None:
        context |= _build_change_context(revision, changed)
    return context


def _list_notes(description: Description, revision: Revision) -> list[str]:
    """Return the import's notes, after those on schemas that differ from the record.

    Schemas are compared now, because people can edit them after the import.
    """
    differing = verdicts.list_changed_schemas(documents.parse_stored(description.document), revision.record)
    return [*(f"{verdicts.describe_difference(pointer)}." for pointer in differing), *description.notes]


def build_list_url(slug: str) -> str:
    return reverse("design", args=[slug], fragment="descriptions")


def _build_change_context(draft: Revision, changed: list[Description]) -> dict[str, Any]:
    assert draft.based_on is not None
    assessed = readiness.assess(draft)
    return {
        "readiness": assessed,
        "consumers": consumers.find_visible(draft, draft.record, assessed.verdict),
        "change_count": len(compare(draft.based_on.record, draft.record)),
        "change_note": (
            f"Updated from the API description of {format_names(description.name for description in changed)}."
        ),
    }


@require_safe
def reference(request: PageRequest, slug: str, name: str) -> HttpResponse:
    """Show the entries of a description that contain all words of the search."""
    integration = subject.find(slug)
    revision = subject.get_revision(integration, request.GET.get("revision", ""))
    description = get_object_or_404(Description.objects.for_revision(revision), name=name)
    filters = {key: truncate(request.GET.get(key, ""), 500).strip() for key in ("q", "kind", "entry")}
    entries = description.entries.filter(name=filters["entry"]) if filters["entry"] else description.entries.all()
    for word in filters["q"].casefold().split()[:MAX_WORDS]:
        entries = entries.filter(words__contains=word)
    kinds = list(entries.values_list("kind").annotate(count=Count("id")).order_by("kind"))
    entries = entries.filter(kind=filters["kind"]) if filters["kind"] else entries
    page = paginate(entries.defer("words"), order="id", cursor=request.GET.get("cursor", ""), size=PAGE_SIZE)
    context = subject.build_head_context(integration, by=get_user(request), tab="design")
    context |= {"revision": revision, "description": description, "filters": filters, "kinds": kinds, "page": page}
    return render(request, "console/authoring/descriptions/reference.html", context)


@require_safe
def download(request: PageRequest, slug: str, name: str) -> FileResponse:
    revision = subject.get_revision(subject.find(slug), request.GET.get("revision", ""))
    description = get_object_or_404(Description.objects.for_revision(revision), name=name)
    file = descriptions.get_file(description, request.GET.get("file", ""))
    if file is None:
        raise Http404("The description has no such file.")
    return FileResponse(
        io.BytesIO(file[1]), as_attachment=True, filename=file[0], content_type="application/octet-stream"
    )


@require_POST
def remove(request: PageRequest, slug: str, name: str) -> HttpResponse:
    try:
        descriptions.remove(subject.get_revision(subject.find(slug), ""), name, by=get_user(request))
    except Conflict as error:
        messages.error(request, f"{error.message} {error.fix}")
    else:
        messages.success(request, f"The description {name} was removed from the draft.")
    return redirect(build_list_url(slug))
