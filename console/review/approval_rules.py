"""The rules for how many signatures a review needs. All users can read them; administrators can change them."""

from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import get_object_or_404, redirect, render

from console.forms import put_problems
from console.people import signed_in
from console.requests import PageRequest
from console.review.forms import ApprovalRuleForm
from registry import permissions
from registry.errors import Invalid
from registry.models import ALL_FIVE, ApprovalRule, Role
from registry.services.review import approvals


def rules(request: PageRequest) -> HttpResponse:
    """List the rules by weight, highest first, and the requirement that applies if no rule matches."""
    context = {
        "rules": [(each, _wanted(each.minimums)) for each in ApprovalRule.objects.all()],
        "otherwise": _wanted(ALL_FIVE["minimums"]),
        "may_manage": permissions.may_manage_approval_rules(signed_in(request)),
    }
    return render(request, "console/review/approval_rules.html", context)


def edit(request: PageRequest, key: int = 0) -> HttpResponse:
    """Create or change a rule."""
    by = signed_in(request)
    permissions.require_approval_rule_editor(by)
    held = get_object_or_404(ApprovalRule, pk=key) if key else None
    form = ApprovalRuleForm(request.POST or None, initial=ApprovalRuleForm.initial_of(held) if held else None)
    if request.method == "POST" and form.is_valid():
        try:
            saved = approvals.save_rule(rule=held, by=by, **form.as_said())
        except Invalid as refused:
            put_problems(form, refused)
        else:
            messages.success(request, f"{saved.name} is saved. It applies to new reviews.")
            return redirect("approval-rules")
    context = {"form": form, "held": held, "noun": "approval rule", "back": "approval-rules"}
    return render(request, "console/review/approval_rule.html", context, status=422 if form.errors else 200)


def _wanted(minimums: dict[str, int]) -> list[tuple[str, int]]:
    return [(Role(role).label, minimums[role]) for role in Role.values if minimums.get(role)]
