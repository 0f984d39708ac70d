"""The changes of an integration over time, and restoring sections of an older version."""

from datetime import UTC, datetime
from typing import Any

from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import redirect, render
from django.views.decorators.http import require_http_methods

from console import wait_texts
from console.authoring import timeline
from console.authoring.drafts import render_no_draft
from console.comparisons.comparison import Comparison
from console.current_user import get_user
from console.forms.action_forms import EtagForm, FlagField, TextListField
from console.integration import subject
from console.integration.environment_menu import Choice, build_menu
from console.requests import PageRequest
from registry.access import permissions
from registry.authoring import revisions
from registry.design.phrases import join_words
from registry.design.record import labels
from registry.design.record.findings import Problem
from registry.models import DraftAside, Environment, Integration, Person, Revision, Version
from registry.signing.waits import find_waits
from registry.support.errors import DomainError, Invalid, Stale

STALE = "The draft was saved again since you opened this page, so nothing was restored. Check the updated preview."


class RestoreForm(EtagForm):
    section = TextListField()
    then_submit = FlagField()


def history(request: PageRequest, slug: str) -> HttpResponse:
    """Show the open review or the draft, and below it what happened, newest first."""
    by = get_user(request)
    integration = subject.find(slug)
    environments = list(Environment.objects.all())
    environment = next((place for place in environments if place.slug == request.GET.get("environment")), None)
    before = _parse_time(request.GET.get("before", ""))
    entries, older = timeline.load_page(integration, environment=environment, before=before)
    context = subject.build_head_context(integration, by=by, tab="changes", environment=environment)
    context |= {
        "entries": entries,
        "before": before,
        "older": older.isoformat() if older else "",
        "environment": environment,
        "versions": timeline.list_comparable_versions(integration),
        "may_release": permissions.may_release(by) and integration.state != Integration.State.RETIRED,
        **({} if before else _describe_open_version(integration, by)),
    }
    if integration.served:
        menu = build_menu(integration, environments, environment)
        menu.choices.insert(0, Choice("All environments", request.path, environment is None))
        context["environment_menu"] = menu
    if not before:
        drafts_aside = DraftAside.objects.filter(revision__integration=integration).defer("revision__document")
        context["drafts_aside"] = drafts_aside.select_related("revision__created_by", "put_aside_by")
    context["may_restore"] = context["may_edit"] and not _is_frozen(integration)
    return render(request, "console/authoring/history.html", context)


def _describe_open_version(integration: Integration, by: Person) -> dict[str, Any]:
    """Return the draft or the version in review for the top of the page, or {} if there is neither."""
    current = integration.current
    assert current is not None
    if current.state == Revision.State.DRAFT:
        return {"open_version": current, "size": timeline.measure_draft(integration.in_force, current)}
    review = current.reviews.open().first() if current.state == Revision.State.IN_REVIEW else None
    if review is None:
        return {}
    return {
        "open_version": current,
        "open_review": review,
        "size": timeline.get_recorded_size(review),
        "awaited": wait_texts.list_rows(find_waits(review), by),
    }


def _parse_time(text: str) -> datetime | None:
    try:
        return datetime.fromisoformat(text).astimezone(UTC) if text else None
    except ValueError, OverflowError:
        raise Invalid([Problem("before", "is not a valid date and time", "Start from the first page.")]) from None


@require_http_methods(["GET", "HEAD", "POST"])
def restore(request: PageRequest, slug: str) -> HttpResponse:
    """Show what an older version would change in the draft, and let the user choose the sections to restore."""
    integration = subject.find(slug)
    version = subject.get_version(integration, request.GET.get("from", "in-force"))
    permissions.require_writer(get_user(request), integration)
    if request.method != "POST":
        return _render_restore_page(request, integration, version)
    typed = RestoreForm.read(request)
    sections, etag = typed["section"], typed["etag"]
    if not sections:
        return _render_restore_page(request, integration, version, "Choose at least one section.", status=400)
    try:
        draft = revisions.restore(integration, version, by=get_user(request), sections=sections, if_match=etag)
    except DomainError as error:
        notice = STALE if isinstance(error, Stale) else f"Nothing was restored. {error.message} {error.fix}"
        status = 400 if isinstance(error, Invalid) else 409
        return _render_restore_page(request, subject.find(slug), version, notice, status=status)
    messages.success(request, f"Restored from {version}: {_format_sections(sections)}. This is draft {draft.version}.")
    return redirect("submit", slug) if typed["then_submit"] else redirect("design", slug)


def _render_restore_page(
    request: PageRequest, integration: Integration, version: Version, notice: str = "", *, status: int = 200
) -> HttpResponse:
    if _is_frozen(integration):
        return render_no_draft(request, integration, status=409)
    draft = integration.current if integration.current_id != integration.in_force_id else None
    target = draft or integration.in_force
    assert target is not None
    comparison = Comparison(target.record, version.record, slug=integration.slug)
    checked = RestoreForm.read(request)["section"] if request.method == "POST" else None
    context = subject.build_head_context(integration, by=get_user(request), tab="changes") | {
        "version": version,
        "draft": draft,
        "target": target,
        "comparison": comparison,
        "sections": [(section, checked is None or section.name in checked) for section in comparison.sections],
        "notice": notice,
    }
    return render(request, "console/authoring/restore.html", context, status=status)


def _is_frozen(integration: Integration) -> bool:
    """Whether drafts cannot be edited, because the integration is retired or its newest version is in review."""
    current = integration.current
    in_review = current is not None and current.state == Revision.State.IN_REVIEW
    return in_review or integration.state == Integration.State.RETIRED


def _format_sections(sections: list[str]) -> str:
    return join_words(labels.format_field(section).lower() for section in sections)
