"""The design record of one revision as a readable document."""

import re

from django.http import HttpResponse
from django.shortcuts import redirect, render
from django.utils.safestring import mark_safe
from django.views.decorators.http import require_POST

from console import subject
from console.authoring import outline
from console.current_user import get_user
from console.requests import PageRequest
from registry.design.record import SECTIONS, DesignRecord
from registry.formats.exporters.html_page import build_page_css
from registry.formats.exporters.pact import build_pacts
from registry.formats.exporters.saga import render_saga_svg
from registry.formats.exporters.topology import render_topology_svg
from registry.models import Review, Revision, SignOff, Version
from registry.models.review.reviews import list_document_roles
from registry.services.authoring import revisions
from registry.services.monitoring import scenario_results

OPEN_STATES = (Revision.State.DRAFT, Revision.State.IN_REVIEW)
MAX_CONTRACTS_WITH_COLORED_SCHEMAS = 20
MAX_SHRUNK_WIDTH = 1_250
"""The maximum width of a diagram that stays legible when scaled to fit the page. Wider diagrams scroll."""


def document(request: PageRequest, slug: str) -> HttpResponse:
    """Show the newest version, or the one in `?revision=`, which may also be a reviewed text that was changed later."""
    integration = subject.find(slug)
    version = subject.get_version(integration, request.GET.get("revision", ""))
    version.revision.integration = integration
    record = version.record
    findings = revisions.list_findings(version.revision) if version.state in OPEN_STATES else []
    headings = outline.build(record, findings)
    topology = render_topology_svg(record)
    context = subject.build_head_context(integration, by=get_user(request), tab="design") | {
        "version": version,
        "revision": version.revision,
        "record": record,
        "outline": headings,
        "unused": {heading.anchor: heading for heading in headings if heading.is_unused},
        "contracts_kept_seconds": _get_contracts_cache_seconds(record),
        "is_large": len(record.contracts) > MAX_CONTRACTS_WITH_COLORED_SCHEMAS,
        "findings": findings,
        "past": integration.revisions.select_related("created_by").defer("document").order_by("number"),
        # Both diagrams come from the project's own exporters, which escape their text.
        "topology": mark_safe(topology),  # noqa: S308
        "topology_fits": _parse_width(topology) <= MAX_SHRUNK_WIDTH,
        "saga": mark_safe(render_saga_svg(record)) if record.saga.steps else "",  # noqa: S308
        "pact_files": lambda: build_pacts(record),
        "scenario_results": scenario_results.load_last_results(version),
        "sign_offs": _list_sign_offs(version),
    }
    return render(request, "console/authoring/document/page.html", context)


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
    """Create a draft from the newest revision and open it in the editor."""
    revisions.start_draft(subject.find(slug), by=get_user(request))
    section = request.POST.get("section", "")
    return redirect("edit", slug, section if section in SECTIONS else "overview")


def _get_contracts_cache_seconds(record: DesignRecord) -> int | None:
    """Return how long the rendered contracts stay valid. Only file names and schedules depend on the time."""
    return (
        0
        if any(contract.definition.file_pattern or contract.definition.schedule for contract in record.contracts)
        else None
    )


def _parse_width(svg: str) -> float:
    match = re.search(r'<svg[^>]* width="([\d.]+)', svg)
    return float(match[1]) if match else 0


def _list_sign_offs(version: Version) -> list[tuple[str, list[SignOff]]]:
    """Return the roles with their signatures, including voided ones, from the version's round or else the newest
    round.
    """
    rounds = Review.objects.filter(revision=version.revision).defer("document").prefetch_related("sign_offs")
    review = version.review or rounds.order_by("-round").first()
    sign_offs = list(review.sign_offs.all()) if review else []
    roles = list_document_roles(review)
    return [(role.label, [sign_off for sign_off in sign_offs if sign_off.role == role]) for role in roles]
