"""Confirming, deprecating and retiring integrations."""

from functools import partial
from typing import Any

from django import forms
from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import redirect, render
from django.views.decorators.http import require_http_methods, require_POST

from console.current_user import get_user
from console.error_pages import get_status
from console.forms import edit_pages
from console.forms.action_forms import ActionForm, ReasonForm, TextField
from console.forms.form_pages import FormData
from console.integration import subject
from console.requests import PageRequest
from registry.access import permissions
from registry.authoring import lifecycle, review_dates
from registry.models import Integration, locks
from registry.models.authoring.integration_columns import select_links
from registry.models.live_periods import is_live, select_environment_names
from registry.releases import retiring
from registry.support.errors import Conflict, DomainError, Invalid

TEMPLATE = "console/authoring/lifecycle.html"


class DeprecationForm(forms.Form):
    reason = forms.CharField(
        required=False,
        max_length=lifecycle.MAX_REASON_LENGTH,
        help_text="It is part of the notification and of the audit log.",
        widget=forms.Textarea({"rows": 3}),
    )
    ends_on = forms.DateField(
        required=False,
        label="Last day",
        help_text="The consumers' teams are reminded 90, 30 and 7 days and 1 day before. Nothing is switched off on"
        " that day.",
        widget=forms.TextInput({"type": "date"}),
    )


class RetirementForm(ReasonForm):
    seen = TextField()
    """The hash of the endings that the page listed: the work that retiring ends."""


class ConfirmationForm(ActionForm):
    version = TextField()
    remark = TextField()


@require_http_methods(["GET", "HEAD", "POST"])
def deprecate(request: PageRequest, slug: str) -> HttpResponse:
    """Show what deprecating does, and ask for a reason."""
    integration = _get_changeable(request, slug)

    def submit(cleaned: FormData) -> HttpResponse:
        ends_on = cleaned["ends_on"]
        is_unchanged = integration.state == Integration.State.DEPRECATED and ends_on == integration.ends_on
        if cleaned["reason"] or not is_unchanged:
            lifecycle.deprecate(integration, by=get_user(request), reason=cleaned["reason"], ends_on=ends_on)
        messages.success(request, f"{integration.name} is deprecated.")
        return redirect("integration", slug)

    return edit_pages.handle(
        request,
        TEMPLATE,
        DeprecationForm,
        submit,
        partial(_build_context, request, integration, "deprecate"),
        row=integration,
        build_initial=lambda current: {"ends_on": str(current.ends_on or "")},
        lock=lambda _: locks.lock_integration(integration.pk),
    )


@require_http_methods(["GET", "HEAD", "POST"])
def retire(request: PageRequest, slug: str) -> HttpResponse:
    """Show what retiring does and who still uses the integration. Ask for a reason, or for an approver's decision."""
    by = get_user(request)
    integration = subject.find(slug)
    if integration.retirement_requested_at is not None:
        return _render_retirement(request, integration)
    integration = _get_changeable(request, slug)
    if request.method != "POST":
        return _render_retirement(request, integration)
    typed = RetirementForm.read(request)
    try:
        updated = lifecycle.retire(integration, by=by, reason=typed["reason"], seen_endings=typed["seen"])
    except (Invalid, Conflict) as error:
        return _render_retirement(request, integration, error)
    if updated.state == Integration.State.RETIRED:
        messages.success(request, f"{updated.name} is retired.")
    else:
        messages.success(request, f"Requested. {updated.name} is retired when an approver agrees.")
    return redirect("integration", slug)


@require_POST
def agree_to_retire(request: PageRequest, slug: str) -> HttpResponse:
    integration = subject.find(slug)
    try:
        lifecycle.agree_to_retire(integration, by=get_user(request), seen_endings=RetirementForm.read(request)["seen"])
    except Conflict as error:
        if subject.find(slug).retirement_requested_at is None:
            raise
        return _render_retirement(request, integration, error)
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


def _get_changeable(request: PageRequest, slug: str) -> Integration:
    integration = subject.find(slug)
    permissions.require_state_changer(get_user(request), integration)
    return integration


def _select_live_versions(integration: Integration) -> Any:
    """Select the live versions with their systems, because the integration's name may mention a replaced system."""
    versions = integration.revisions.filter(is_live("pk")).defer("document").order_by("number")
    return versions.annotate(links=select_links("pk"), live_in=select_environment_names("pk"))


def _render_retirement(
    request: PageRequest, integration: Integration, refusal: DomainError | None = None
) -> HttpResponse:
    context = _build_context(request, integration, "retire") | ReasonForm.read(request)
    context["problem" if isinstance(refusal, Invalid) else "conflict"] = refusal
    return render(request, TEMPLATE, context, status=get_status(refusal) if refusal else 200)


def _build_context(request: PageRequest, integration: Integration, action: str) -> dict[str, Any]:
    by = get_user(request)
    endings = retiring.describe_endings(integration) if action == "retire" else []
    return {
        "integration": integration,
        "act": action,
        "live_versions": _select_live_versions(integration),
        "uses": lifecycle.list_uses(integration),
        "endings": endings,
        "seen": retiring.hash_endings(endings),
        "is_requested": action == "retire" and integration.retirement_requested_at is not None,
        "may_agree": permissions.may_agree_to_retire(by, integration),
        "is_own": by.pk == integration.retirement_requested_by_id,
        "needs_second": action == "retire" and lifecycle.needs_second_person(integration, by=get_user(request)),
    }
