"""The revisions of an integration over time, and restoring sections of an older one."""

from django.contrib import messages
from django.db.models import Prefetch
from django.http import HttpResponse
from django.shortcuts import redirect, render
from django.views.decorators.http import require_http_methods

from console import subject
from console.authoring import timeline
from console.authoring.editor import no_draft
from console.comparison import compared
from console.people import signed_in
from console.requests import PageRequest
from registry import permissions
from registry.errors import DomainError, Invalid, Stale
from registry.models import Integration, Review, Revision, Version, paginate
from registry.record import labels
from registry.services.authoring import revisions

MAX_REVISIONS = 25
STALE = (
    "The draft was saved again since you opened this page, so nothing was restored. This is what it would change now."
)


def history(request: PageRequest, slug: str) -> HttpResponse:
    """List the revisions, newest first, each with its rounds of review and where it was served."""
    integration = subject.find(slug)
    rounds = Review.objects.select_related("submitted_by", "ended_by").defer(*timeline.UNREAD)
    found = (
        integration.revisions.select_related("created_by", "based_on")
        .defer("document", "section_hashes", "based_on__document", "based_on__section_hashes")
        .prefetch_related(Prefetch("reviews", rounds), "reviews__sign_offs")
    )
    page = paginate(found, order="-number", cursor=request.GET.get("cursor", ""), size=MAX_REVISIONS)
    context = subject.head(integration, by=signed_in(request), tab="history") | {
        "page": page,
        "entries": timeline.entries(integration, page.rows),
    }
    context["may_restore"] = context["may_edit"] and not _is_frozen(integration)
    return render(request, "console/authoring/history.html", context)


@require_http_methods(["GET", "HEAD", "POST"])
def restore(request: PageRequest, slug: str) -> HttpResponse:
    """Show what an older version would change in the draft, and let the user choose the sections to restore."""
    integration = subject.find(slug)
    version = subject.version(integration, request.GET.get("from", "in-force"))
    permissions.require_writer(signed_in(request), integration)
    if request.method != "POST":
        return _restore_page(request, integration, version)
    sections, etag = request.POST.getlist("section"), request.POST.get("etag", "")
    if not sections:
        return _restore_page(request, integration, version, "Choose at least one section.", status=422)
    try:
        draft = revisions.restore(integration, version, by=signed_in(request), sections=sections, if_match=etag)
    except DomainError as refused:
        notice = STALE if isinstance(refused, Stale) else f"Nothing was restored. {refused.message} {refused.fix}"
        status = 422 if isinstance(refused, Invalid) else 409
        return _restore_page(request, subject.find(slug), version, notice, status=status)
    messages.success(request, f"Restored from {version}: {_named(sections)}. This is draft {draft.version}.")
    return redirect("edit", slug, sections[0])


def _restore_page(
    request: PageRequest, integration: Integration, version: Version, notice: str = "", *, status: int = 200
) -> HttpResponse:
    if _is_frozen(integration):
        return no_draft(request, integration, status=409)
    draft = integration.current if integration.current_id != integration.in_force_id else None
    target = draft or integration.in_force
    assert target is not None
    comparison = compared(target.record, version.record)
    ticked = request.POST.getlist("section") if request.method == "POST" else None
    context = subject.head(integration, by=signed_in(request), tab="history") | {
        "version": version,
        "draft": draft,
        "target": target,
        "comparison": comparison,
        "sections": [(each, ticked is None or each.name in ticked) for each in comparison.contents],
        "notice": notice,
    }
    return render(request, "console/authoring/restore.html", context, status=status)


def _is_frozen(integration: Integration) -> bool:
    """Whether drafts cannot be edited, because the integration is retired or its newest version is in review."""
    current = integration.current
    in_review = current is not None and current.state == Revision.State.IN_REVIEW
    return in_review or integration.state == Integration.State.RETIRED


def _named(sections: list[str]) -> str:
    return ", ".join(labels.format_field(each).lower() for each in sections)
