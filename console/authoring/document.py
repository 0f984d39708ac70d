"""The design record of one revision as a readable document."""

import re

from django.http import HttpResponse
from django.shortcuts import redirect, render
from django.utils.safestring import mark_safe
from django.views.decorators.http import require_POST

from console import subject
from console.authoring import outline
from console.people import signed_in
from console.requests import PageRequest
from registry.exporters.pact import build_pacts
from registry.exporters.paper import build_page_css
from registry.exporters.saga import render_saga_svg
from registry.exporters.topology import render_topology_svg
from registry.models import Review, Revision, Role, SignOff, Version
from registry.record import DesignRecord
from registry.services.authoring import revisions
from registry.services.monitoring import scenario_results

OPEN = (Revision.State.DRAFT, Revision.State.IN_REVIEW)
MAX_CONTRACTS_WITH_COLOURED_SCHEMAS = 20
MAX_SHRUNK_WIDTH = 1_250
"""The maximum width of a diagram that stays legible when scaled to fit the page. Wider diagrams scroll."""


def document(request: PageRequest, slug: str) -> HttpResponse:
    """Show the newest version, or the one in `?revision=`, which may also be a reviewed text that was changed later."""
    integration = subject.find(slug)
    version = subject.version(integration, request.GET.get("revision", ""))
    version.revision.integration = integration
    record = version.record
    findings = revisions.list_findings(version.revision) if version.state in OPEN else []
    topology = render_topology_svg(record)
    context = subject.head(integration, by=signed_in(request), tab="design") | {
        "version": version,
        "revision": version.revision,
        "record": record,
        "outline": outline.of(record, findings),
        "contracts_kept_seconds": _contracts_kept_seconds(record),
        "is_large": len(record.contracts) > MAX_CONTRACTS_WITH_COLOURED_SCHEMAS,
        "findings": findings,
        "past": integration.revisions.select_related("created_by").defer("document").order_by("number"),
        # Both diagrams come from the project's own exporters, which escape their text.
        "topology": mark_safe(topology),  # noqa: S308
        "topology_fits": _width(topology) <= MAX_SHRUNK_WIDTH,
        "saga": mark_safe(render_saga_svg(record)) if record.saga.steps else "",  # noqa: S308
        "pact_files": lambda: build_pacts(record),
        "scenario_results": scenario_results.load_last_results(version),
        "sign_offs": _sign_offs(version),
    }
    return render(request, "console/authoring/document/page.html", context)


def paper(request: PageRequest, slug: str) -> HttpResponse:
    """Return the headers and footers for printing a version. The address changes whenever their content does."""
    integration = subject.find(slug)
    version = subject.version(integration, request.GET.get("revision", ""))
    said = f"Version {version.number} · {(version.review or version.revision).get_state_display()}"
    return HttpResponse(
        build_page_css(integration.name, said, version.content_hash),
        content_type="text/css; charset=utf-8",
        headers={"Cache-Control": "private, max-age=31536000, immutable"},
    )


@require_POST
def start_draft(request: PageRequest, slug: str) -> HttpResponse:
    """Create a draft from the newest revision and open it in the editor."""
    revisions.start_draft(subject.find(slug), by=signed_in(request))
    return redirect("edit", slug, "overview")


def _contracts_kept_seconds(record: DesignRecord) -> int | None:
    """Return how long the rendered contracts stay valid. Only file names and schedules depend on the time."""
    return 0 if any(each.definition.file_pattern or each.definition.schedule for each in record.contracts) else None


def _width(svg: str) -> float:
    found = re.search(r'<svg[^>]* width="([\d.]+)', svg)
    return float(found[1]) if found else 0


def _sign_offs(version: Version) -> list[tuple[str, list[SignOff]]]:
    """Return the five roles with their signatures, including voided ones, from the version's round or else the newest
    round.
    """
    rounds = Review.objects.filter(revision=version.revision).defer("document").prefetch_related("sign_offs")
    review = version.review or rounds.order_by("-round").first()
    signed = list(review.sign_offs.all()) if review else []
    return [(role.label, [each for each in signed if each.role == role]) for role in Role]
