"""The form for a rule that says how many signatures a review needs."""

from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import get_object_or_404, redirect, render
from django.urls import reverse

from console.current_user import get_user
from console.forms import form_pages
from console.forms.common import add_form_errors, get_form_status
from console.forms.form_pages import Link
from console.requests import PageRequest
from console.review.forms import ApprovalRuleForm
from registry.access import permissions
from registry.models import ApprovalRule, Integration, Role
from registry.services.review import approvals
from registry.support.errors import Invalid


def edit(request: PageRequest, key: int = 0) -> HttpResponse:
    """Create or change a rule. The page that submits a draft links here with a suggestion."""
    by = get_user(request)
    permissions.require_approval_rule_editor(by)
    rule = get_object_or_404(ApprovalRule, pk=key) if key else None
    suggestion = {name: request.GET[name] for name in ("name", "systems", *Role.values) if name in request.GET}
    form = ApprovalRuleForm(request.POST or None, initial=ApprovalRuleForm.build_initial(rule) if rule else suggestion)
    if request.method == "POST" and form.is_valid():
        try:
            saved = approvals.save_rule(rule=rule, by=by, **form.to_arguments())
        except Invalid as error:
            add_form_errors(form, error)
        else:
            messages.success(request, f"{saved.name} is saved. It applies to new reviews.")
            integration = Integration.objects.filter(slug=request.GET.get("submit", "").replace("\x00", "")).first()
            return redirect("submit", integration.slug) if integration else redirect("approval-rules")
    context = {
        "form": form,
        "title": f"Edit {rule.name}" if rule else "New approval rule",
        "crumb": Link("Reviews and checks", reverse("approval-rules")),
    }
    return render(request, form_pages.TEMPLATE, context, status=get_form_status(form))
