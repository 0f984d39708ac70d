"""The form for a rule that says how many signatures a review needs."""

from functools import partial

from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import get_object_or_404, redirect
from django.urls import reverse

from console.current_user import get_user
from console.forms import edit_pages, form_pages
from console.forms.form_pages import FormData, Link
from console.requests import PageRequest
from console.review.forms import ApprovalRuleForm
from registry.access import permissions
from registry.models import ApprovalRule, Integration, Role
from registry.review import approvals
from registry.support.errors import Invalid

TEMPLATE = "console/review/approval_rule.html"


def edit(request: PageRequest, key: int = 0) -> HttpResponse:
    """Create or change a rule. The page that submits a draft links here with a suggestion."""
    by = get_user(request)
    permissions.require_approval_rule_editor(by)
    rule = get_object_or_404(ApprovalRule, pk=key) if key else None

    def submit(cleaned: FormData) -> HttpResponse:
        minimums = {role: cleaned.pop(role) or 0 for role in Role.values}
        saved = approvals.save_rule(rule=rule, minimums=minimums, by=by, **cleaned)
        messages.success(request, f"{saved.name} is saved. It applies to new reviews.")
        integration = Integration.objects.filter(slug=request.GET.get("submit", "").replace("\x00", "")).first()
        return redirect("submit", integration.slug) if integration else redirect("approval-rules")

    context = {
        "title": f"Edit {rule.name}" if rule else "New approval rule",
        "lead": "The rule applies where all its conditions are met. An empty condition is always met.",
        "crumb": Link("Reviews and checks", reverse("approval-rules")),
    }
    if rule is None:
        suggestion = {name: request.GET[name] for name in ("name", "systems", *Role.values) if name in request.GET}
        build_form = partial(ApprovalRuleForm, initial=suggestion)
        return form_pages.handle(request, TEMPLATE, build_form, submit, lambda: context, catch=Invalid)
    return edit_pages.handle(
        request,
        TEMPLATE,
        ApprovalRuleForm,
        submit,
        lambda: context,
        row=rule,
        build_initial=ApprovalRuleForm.build_initial,
        lock=lambda _: get_object_or_404(ApprovalRule.objects.select_for_update(), pk=key),
        catch=Invalid,
    )
