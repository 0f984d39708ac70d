"""The revisions of an integration over time, and restoring sections of an older one."""

from django.contrib import messages
from django.db.models import Prefetch
from django.http import HttpResponse
from django.shortcuts import redirect, render
from django.views.decorators.http import require_http_methods

from console import subject
from console.authoring import timeline
from console.authoring.editor import render_no_draft
from console.comparison import build_comparison
from console.current_user import get_user
from console.requests import PageRequest
from registry.access import permissions
from registry.design.record import labels
from registry.models import Integration, Review, Revision, Version, paginate
from registry.services.authoring import revisions
from registry.support.errors import DomainError, Invalid, Stale

MAX_REVISIONS = 25
STALE = (
    "The draft was saved again since you opened this page, so nothing was restored. This is what it would change now."
)


def history(request: PageRequest, slug: str) -> HttpResponse:
    """List the revisions, newest first, each with its rounds of review and where it was served."""
    integration = subject.find(slug)
    rounds = Review.objects.select_related("submitted_by", "ended_by").defer(*timeline.DEFERRED_FIELDS)
    queryset = (
        integration.revisions.select_related("created_by", "based_on")
        .defer("document", "section_hashes", "based_on__document", "based_on__section_hashes")
        .prefetch_related(Prefetch("reviews", rounds), "reviews__sign_offs")
    )
    page = paginate(queryset, order="-number", cursor=request.GET.get("cursor", ""), size=MAX_REVISIONS)
    context = subject.build_head_context(integration, by=get_user(request), tab="history") | {
        "page": page,
        "entries": timeline.build_entries(integration, page.rows),
    }
    context["may_restore"] = context["may_edit"] and not _is_frozen(integration)
    return render(request, "console/authoring/history.html", context)


@require_http_methods(["GET", "HEAD", "POST"])
def restore(request: PageRequest, slug: str) -> HttpResponse:
    """Show what an older version would change in the draft, and let the user choose the sections to restore."""
    integration = subject.find(slug)
    version = subject.get_version(integration, request.GET.get("from", "in-force"))
    permissions.require_writer(get_user(request), integration)
    if request.method != "POST":
        return _render_restore_page(request, integration, version)
    sections = request.POST.getlist("section")
    etag = request.POST.get("etag", "")
    if not sections:
        return _render_restore_page(request, integration, version, "Choose at least one section.", status=422)
    try:
        draft = revisions.restore(integration, version, by=get_user(request), sections=sections, if_match=etag)
    except DomainError as error:
        notice = STALE if isinstance(error, Stale) else f"Nothing was restored. {error.message} {error.fix}"
        status = 422 if isinstance(error, Invalid) else 409
        return _render_restore_page(request, subject.find(slug), version, notice, status=status)
    messages.success(request, f"Restored from {version}: {_format_sections(sections)}. This is draft {draft.version}.")
    return redirect("edit", slug, sections[0])


def _render_restore_page(
    request: PageRequest, integration: Integration, version: Version, notice: str = "", *, status: int = 200
) -> HttpResponse:
    if _is_frozen(integration):
        return render_no_draft(request, integration, status=409)
    draft = integration.current if integration.current_id != integration.in_force_id else None
    target = draft or integration.in_force
    assert target is not None
    comparison = build_comparison(target.record, version.record)
    checked = request.POST.getlist("section") if request.method == "POST" else None
    context = subject.build_head_context(integration, by=get_user(request), tab="history") | {
        "version": version,
        "draft": draft,
        "target": target,
        "comparison": comparison,
        "sections": [(section, checked is None or section.name in checked) for section in comparison.contents],
        "notice": notice,
    }
    return render(request, "console/authoring/restore.html", context, status=status)


def _is_frozen(integration: Integration) -> bool:
    """Whether drafts cannot be edited, because the integration is retired or its newest version is in review."""
    current = integration.current
    in_review = current is not None and current.state == Revision.State.IN_REVIEW
    return in_review or integration.state == Integration.State.RETIRED


def _format_sections(sections: list[str]) -> str:
    return ", ".join(labels.format_field(section).lower() for section in sections)
