"""The design record of one revision as a readable document."""

import re

from django.db.models import Value
from django.http import HttpResponse
from django.shortcuts import redirect, render
from django.utils.safestring import mark_safe
from django.views.decorators.http import require_POST

from console import fields, subject
from console.authoring import descriptions, exports
from console.current_user import get_user
from console.requests import PageRequest
from registry.design.record import SECTIONS, DesignRecord
from registry.formats.exporters.html_page import build_page_css
from registry.formats.exporters.pact import build_pacts
from registry.formats.exporters.saga import render_saga_svg
from registry.formats.exporters.topology import render_topology_svg
from registry.models import Integration, Review, Revision, SignOff, System, Team, Version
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
    system_names, team_names, _ = load_names(record)
    topology = render_topology_svg(record, system_names=system_names, team_names=team_names)
    saga = render_saga_svg(_name_saga_systems(record, system_names))
    context = subject.build_head_context(integration, by=get_user(request), tab="design")
    context |= descriptions.build_list_context(version.revision)
    context |= {
        "version": version,
        "revision": version.revision,
        "record": record,
        "chapters": [(chapter, _has_content(chapter, record)) for chapter in fields.CHAPTERS],
        "begins_with_notes": _is_mostly_notes(record),
        "may_add": context["may_edit"] and _can_be_continued(integration, version),
        "system_names": system_names,
        "team_names": team_names,
        "export_groups": exports.list_groups(version.revision) if "export" in request.GET else (),
        "contracts_kept_seconds": _get_contracts_cache_seconds(record),
        "is_large": len(record.contracts) > MAX_CONTRACTS_WITH_COLORED_SCHEMAS,
        "findings": findings,
        "past": integration.revisions.select_related("created_by").defer("document").order_by("number"),
        # Both diagrams come from the project's own exporters, which escape their text.
        "topology": mark_safe(topology),  # noqa: S308
        "topology_fits": _parse_width(topology) <= MAX_SHRUNK_WIDTH,
        "saga": mark_safe(saga),  # noqa: S308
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
    section = request.POST.get("section") or request.GET.get("section", "")
    return redirect("edit", slug, section if section in SECTIONS else "overview")


def load_names(record: DesignRecord) -> tuple[dict[str, str], dict[str, str], dict[str, str]]:
    """Return by slug the names of a record's systems, of its teams, and of the systems' owners. One query."""
    slugs = {record.saga.orchestrator, record.testing.pact.consumer, record.testing.pact.provider}
    slugs.update(party.system for party in record.parties)
    slugs.update(topic.producer for topic in record.topics)
    slugs.update(step.service for step in record.saga.steps)
    for contract in record.contracts:
        slugs.update((contract.consumer, contract.provider))
    for event in record.events:
        slugs.update((event.published_by, *event.consumed_by))
    systems = System.objects.filter(slug__in=slugs).order_by()
    teams = Team.objects.filter(slug__in=[party.team for party in record.parties]).order_by()
    team_rows = teams.values_list("slug", "name", Value(False), Value(""))
    rows = sorted(systems.values_list("slug", "name", Value(True), "team__name").union(team_rows))
    system_names = {slug: name for slug, name, is_system, _ in rows if is_system}
    team_names = {slug: name for slug, name, is_system, _ in rows if not is_system}
    return system_names, team_names, {slug: owner for slug, _, _, owner in rows if owner}


def _name_saga_systems(record: DesignRecord, system_names: dict[str, str]) -> DesignRecord:
    """Return the record with names instead of slugs in its saga, for the diagram."""
    saga = record.saga
    steps = tuple(
        step.model_copy(update={"service": system_names.get(step.service or "", step.service)}) for step in saga.steps
    )
    orchestrator = system_names.get(saga.orchestrator or "", saga.orchestrator)
    return record.model_copy(update={"saga": saga.model_copy(update={"steps": steps, "orchestrator": orchestrator})})


def _has_content(chapter: fields.Chapter, record: DesignRecord) -> bool:
    """The topology is also drawn from the parties, contracts and topics."""
    is_drawn = chapter.name == "topology" and bool(record.parties or record.contracts or record.topics)
    return is_drawn or chapter.is_used(record) or any(note.section == chapter.name for note in record.notes)


def _is_mostly_notes(record: DesignRecord) -> bool:
    """Whether notes outside the chapters have over two thirds of the prose, as after the import of a free document."""
    chapter_texts = [record.overview.purpose, record.overview.impact_if_down]
    chapter_texts += [note.text for note in record.notes if note.section]
    own_length = sum(len(note.text or "") for note in record.notes if not note.section)
    return own_length > 2 * sum(len(text or "") for text in chapter_texts)


def _can_be_continued(integration: Integration, version: Version) -> bool:
    """Whether this version is the open draft, or the one that a new draft would copy."""
    is_newest = version.revision.pk == integration.current_id and version.review is None
    return is_newest and version.state != Revision.State.IN_REVIEW and integration.state != Integration.State.RETIRED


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
