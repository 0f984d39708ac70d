"""The page *Design*: one version of the record as a document, which its authors edit in place."""

from typing import Any

from django.http import HttpResponse
from django.shortcuts import get_object_or_404, redirect, render
from django.template.loader import render_to_string
from django.views.decorators.cache import never_cache
from django.views.decorators.http import require_POST

from console.accounts.session import get_next_page
from console.authoring import descriptions, presence
from console.current_user import get_user
from console.document.links import build_section_url
from console.document.version_view import VersionView
from console.exporting import exports
from console.forms.action_forms import ActionForm, TextField
from console.integration import subject
from console.requests import PageRequest
from console.review.readers import Reading
from registry.access import scoping
from registry.authoring import revisions
from registry.document.block_form import BlockForm
from registry.document.reading.assembling import draw_document
from registry.exporting.html_page import build_page_css
from registry.models import Integration, Review, Revision, SignOff, Version, to_version
from registry.models.review.reviews import list_document_roles


class SectionForm(ActionForm):
    section = TextField()


@never_cache
def document(request: PageRequest, slug: str) -> HttpResponse:
    """Show the newest version, or the one in `?revision=`, which may also be a reviewed text that was changed later.

    `?edit=` opens the block of a value, and `?show=` unfolds an item of a long list.
    """
    integration = subject.find(slug)
    version = subject.get_version(integration, request.GET.get("revision", ""))
    version.revision.integration = integration
    view = VersionView(request, integration, version)
    if "edit" in request.GET and view.is_editable:
        view.form = BlockForm.open(version.revision, view.root.find_nearest(request.GET["edit"]).id, view.names)
    return render_page(view)


def load_newest(request: PageRequest, slug: str) -> VersionView:
    """A script gets single blocks, which need nothing of the page's header."""
    if request.htmx:
        integration = get_object_or_404(Integration.objects.select_related("current").defer("search_text"), slug=slug)
    else:
        integration = subject.find(slug)
    version = subject.get_version(integration, "")
    version.revision.integration = integration
    return VersionView(request, integration, version)


def continue_with(view: VersionView, revision: Revision) -> VersionView:
    """Return the view of the version that an edit has left."""
    view.integration.current = revision
    next_view = VersionView(view.request, view.integration, to_version(revision))
    next_view.unfolded = view.unfolded
    return next_view


def render_page(view: VersionView, *, status: int = 200) -> HttpResponse:
    return render(view.request, "console/document/page.html", _build_context(view, view.integration), status=status)


def render_content(view: VersionView) -> str:
    """Draw the page for the script, without the console around it."""
    with scoping.lift_limits():
        # The edit may have taken its author's team out of the record.
        integration = subject.find(view.integration.slug)
    integration.current = view.version.revision
    return render_to_string("console/document/page_content.html", _build_context(view, integration), view.request)


def _build_context(view: VersionView, integration: Integration) -> dict[str, Any]:
    request, version = view.request, view.version
    context = subject.build_head_context(integration, by=get_user(request), tab="design")
    context |= descriptions.build_list_context(version.revision)
    context |= draw_document(view)
    context |= {
        "record": view.record,
        "version": version,
        "revision": version.revision,
        "export_groups": exports.list_groups(version.revision) if "export" in request.GET else (),
        "reading": Reading(integration, version.revision, get_user(request), version.content_hash),
        "newest_state": presence.describe_state(integration),
        "past": integration.revisions.select_related("created_by").defer("document").order_by("number"),
    }
    last_round = _load_last_round(version)
    context["sign_offs"] = _list_sign_offs(last_round)
    if view.is_draft and last_round and last_round.state == Review.State.CHANGES_REQUESTED:
        context["returned"] = last_round
    return context


def print_styles(request: PageRequest, slug: str) -> HttpResponse:
    """Return the headers and footers for printing a version. The address changes whenever their content does."""
    integration = subject.find(slug)
    version = subject.get_version(integration, request.GET.get("revision", ""))
    version_label = f"Version {version.number} · {(version.review or version.revision).get_state_display()}"
    return HttpResponse(
        build_page_css(integration.name, version_label, version.content_hash),
        content_type="text/css; charset=utf-8",
        headers={"Cache-Control": "private, max-age=31536000, immutable"},
    )


@require_POST
def start_draft(request: PageRequest, slug: str) -> HttpResponse:
    """Create a draft from the newest revision, and show it."""
    integration = subject.find(slug)
    revisions.start_draft(integration, by=get_user(request))
    if "next" in request.GET:
        return redirect(get_next_page(request))
    section = SectionForm.read(request)["section"] or request.GET.get("section", "")
    return redirect(build_section_url(integration, section))


def _load_last_round(version: Version) -> Review | None:
    """Return the version's round, or else the newest round."""
    rounds = Review.objects.filter(revision=version.revision).select_related("ended_by").defer("document")
    return version.review or rounds.order_by("-round").first()


def _list_sign_offs(review: Review | None) -> list[tuple[str, list[SignOff]]]:
    """Return the roles with their signatures, including voided ones."""
    sign_offs = list(review.sign_offs.all()) if review else []
    roles = list_document_roles(review)
    return [(role.label, [sign_off for sign_off in sign_offs if sign_off.role == role]) for role in roles]
