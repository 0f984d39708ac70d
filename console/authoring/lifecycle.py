"""Deprecating and retiring integrations."""

from typing import Any

from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import redirect, render
from django.views.decorators.http import require_http_methods

from console import subject
from console.people import signed_in
from console.requests import PageRequest
from registry import permissions
from registry.errors import Invalid
from registry.models import Integration
from registry.services.authoring import lifecycle


@require_http_methods(["GET", "HEAD", "POST"])
def deprecate(request: PageRequest, slug: str) -> HttpResponse:
    """Show what deprecating does, and ask for a reason."""
    integration = _to_change(request, slug)
    if request.method != "POST":
        return _page(request, integration, "deprecate")
    try:
        moved = lifecycle.deprecate(integration, by=signed_in(request), reason=request.POST.get("reason", ""))
    except Invalid as refused:
        return _page(request, integration, "deprecate", refused)
    messages.success(request, f"{moved.name} is deprecated.")
    return redirect("integration", slug)


@require_http_methods(["GET", "HEAD", "POST"])
def retire(request: PageRequest, slug: str) -> HttpResponse:
    """Show what retiring does and who still uses the integration. Ask for a reason, or for an approver's decision."""
    by, integration = signed_in(request), subject.find(slug)
    if integration.retirement_requested_at is not None:
        return _requested(request, integration)
    integration = _to_change(request, slug)
    if request.method != "POST":
        return _page(request, integration, "retire")
    try:
        moved = lifecycle.retire(integration, by=by, reason=request.POST.get("reason", ""))
    except Invalid as refused:
        return _page(request, integration, "retire", refused)
    if moved.state == Integration.State.RETIRED:
        messages.success(request, f"{moved.name} is retired.")
    else:
        messages.success(request, f"Requested. {moved.name} is retired when an approver agrees.")
    return redirect("integration", slug)


def _to_change(request: PageRequest, slug: str) -> Integration:
    integration = subject.find(slug)
    permissions.require_state_changer(signed_in(request), integration)
    return integration


def _requested(request: PageRequest, integration: Integration) -> HttpResponse:
    """Let an approver agree to or decline a request to retire the integration."""
    by, act = signed_in(request), request.POST.get("act", "")
    if act == "agree":
        lifecycle.agree_to_retire(integration, by=by)
        messages.success(request, f"{integration.name} is retired.")
        return redirect("integration", integration.slug)
    if act == "keep":
        lifecycle.decline_retirement(integration, by=by)
        messages.success(request, f"{integration.name} is not retired.")
        return redirect("integration", integration.slug)
    return _page(request, integration, "retire")


def _page(request: PageRequest, integration: Integration, act: str, problem: Invalid | None = None) -> HttpResponse:
    by = signed_in(request)
    context: dict[str, Any] = {
        "integration": integration,
        "act": act,
        "uses": lifecycle.list_uses(integration),
        "is_requested": act == "retire" and integration.retirement_requested_at is not None,
        "may_agree": permissions.may_agree_to_retire(by, integration),
        "is_own": by.pk == integration.retirement_requested_by_id,
        "needs_second": act == "retire" and lifecycle.needs_second_person(integration),
        "reason": request.POST.get("reason", ""),
        "problem": problem,
    }
    return render(request, "console/authoring/lifecycle.html", context, status=400 if problem else 200)
