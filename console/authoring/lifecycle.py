"""Confirming, deprecating and retiring integrations."""

from datetime import date
from typing import Any

from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import redirect, render
from django.views.decorators.http import require_http_methods, require_POST

from console.current_user import get_user
from console.forms.action_forms import ActionForm, ReasonForm, TextField
from console.integration import subject
from console.requests import PageRequest
from registry.access import permissions
from registry.design.custom_values import parse_date
from registry.design.record.findings import Problem
from registry.models import Integration
from registry.models.authoring.integration_columns import select_party_systems
from registry.models.live_periods import is_live, select_environment_names
from registry.services.authoring import lifecycle, review_dates
from registry.services.live.release_checks import describe_retirement_endings
from registry.support.errors import Invalid


class DeprecationForm(ReasonForm):
    ends_on = TextField(default=None)


class ConfirmationForm(ActionForm):
    version = TextField()
    remark = TextField()


@require_http_methods(["GET", "HEAD", "POST"])
def deprecate(request: PageRequest, slug: str) -> HttpResponse:
    """Show what deprecating does, and ask for a reason."""
    integration = _get_changeable(request, slug)
    if request.method != "POST":
        return _render_page(request, integration, "deprecate")
    typed = DeprecationForm.read(request)
    try:
        ends_on = _parse_end((typed["ends_on"] or "").strip())
        updated = lifecycle.deprecate(integration, by=get_user(request), reason=typed["reason"], ends_on=ends_on)
    except Invalid as error:
        return _render_page(request, integration, "deprecate", error)
    messages.success(request, f"{updated.name} is deprecated.")
    return redirect("integration", slug)


@require_http_methods(["GET", "HEAD", "POST"])
def retire(request: PageRequest, slug: str) -> HttpResponse:
    """Show what retiring does and who still uses the integration. Ask for a reason, or for an approver's decision."""
    by = get_user(request)
    integration = subject.find(slug)
    if integration.retirement_requested_at is not None:
        return _render_page(request, integration, "retire")
    integration = _get_changeable(request, slug)
    if request.method != "POST":
        return _render_page(request, integration, "retire")
    try:
        updated = lifecycle.retire(integration, by=by, reason=ReasonForm.read(request)["reason"])
    except Invalid as error:
        return _render_page(request, integration, "retire", error)
    if updated.state == Integration.State.RETIRED:
        messages.success(request, f"{updated.name} is retired.")
    else:
        messages.success(request, f"Requested. {updated.name} is retired when an approver agrees.")
    return redirect("integration", slug)


@require_POST
def agree_to_retire(request: PageRequest, slug: str) -> HttpResponse:
    integration = subject.find(slug)
    lifecycle.agree_to_retire(integration, by=get_user(request))
    messages.success(request, f"{integration.name} is retired.")
    return redirect("integration", slug)


@require_POST
def decline_retirement(request: PageRequest, slug: str) -> HttpResponse:
    integration = subject.find(slug)
    lifecycle.decline_retirement(integration, by=get_user(request))
    messages.success(request, f"{integration.name} is not retired.")
    return redirect("integration", slug)


@require_http_methods(["GET", "HEAD", "POST"])
def confirm(request: PageRequest, slug: str) -> HttpResponse:
    """Ask whether the version in force is still correct."""
    integration = subject.find(slug)
    by = get_user(request)
    typed = ConfirmationForm.read(request)
    problem = None
    if integration.in_force is None:
        return redirect("integration", slug)
    if request.method == "POST":
        try:
            updated = review_dates.confirm(integration, seen_version=typed["version"], remark=typed["remark"], by=by)
        except Invalid as error:
            problem = error.problems[0]
        else:
            next_check = f" The next check is due on {updated.review_due_on:%d %B %Y}." if updated.review_due_on else ""
            messages.success(request, f"{updated.name} is confirmed.{next_check}")
            return redirect("integration", slug)
    context = {
        "integration": integration,
        "record": integration.in_force.record,
        "may_confirm": review_dates.may_confirm(by, integration),
        "may_edit": permissions.may_edit(by, integration),
        "remark": typed["remark"],
        "problem": problem,
    }
    return render(request, "console/authoring/confirm.html", context, status=400 if problem else 200)


def _parse_end(text: str) -> date | None:
    day = parse_date(text)
    if text and day is None:
        raise Invalid([Problem("ends_on", "is not a date", "Write one such as 2027-03-31.")])
    return day


def _get_changeable(request: PageRequest, slug: str) -> Integration:
    integration = subject.find(slug)
    permissions.require_state_changer(get_user(request), integration)
    return integration


def _select_live_versions(integration: Integration) -> Any:
    """Select the live versions with their systems, because the integration's name may mention a replaced system."""
    versions = integration.revisions.filter(is_live("pk")).defer("document").order_by("number")
    return versions.annotate(party_systems=select_party_systems("pk"), live_in=select_environment_names("pk"))


def _render_page(
    request: PageRequest, integration: Integration, action: str, problem: Invalid | None = None
) -> HttpResponse:
    by = get_user(request)
    typed = DeprecationForm.read(request)
    if typed["ends_on"] is None:
        typed["ends_on"] = str(integration.ends_on or "")
    is_about_end = problem is not None and problem.problems[0].path == "ends_on"
    context: dict[str, Any] = {
        "integration": integration,
        "act": action,
        "live_versions": _select_live_versions(integration),
        "uses": lifecycle.list_uses(integration),
        "endings": describe_retirement_endings(integration) if action == "retire" else [],
        "is_requested": action == "retire" and integration.retirement_requested_at is not None,
        "may_agree": permissions.may_agree_to_retire(by, integration),
        "is_own": by.pk == integration.retirement_requested_by_id,
        "needs_second": action == "retire" and lifecycle.needs_second_person(integration, by=get_user(request)),
        "reason": typed["reason"],
        "ends_on": typed["ends_on"],
        "end_problem": problem if is_about_end else None,
        "problem": None if is_about_end else problem,
    }
    return render(request, "console/authoring/lifecycle.html", context, status=400 if problem else 200)
