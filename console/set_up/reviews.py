"""Who signs, how long an approval lasts, and what is checked. All users can read the rules."""

from http import HTTPStatus

from django.contrib import messages
from django.forms import model_to_dict
from django.http import HttpResponse
from django.shortcuts import redirect, render
from django.urls import reverse
from django.views.decorators.http import require_POST

from console.accounts.session import get_next_page
from console.authoring import rule_guides
from console.current_user import get_user
from console.forms.action_forms import ActionForm, TextField
from console.requests import PageRequest
from console.set_up.forms import OrganisationForm, ReviewPeriodsForm, RulesForm
from registry.access import permissions
from registry.models import ApprovalRule, HouseRule, Organisation, ReviewMode, Role
from registry.services import requirements
from registry.services.set_up import organisation


class KeywordForm(ActionForm):
    keyword = TextField()


def reviews_and_checks(request: PageRequest, periods_form: ReviewPeriodsForm | None = None) -> HttpResponse:
    """List the approval rules by weight, highest first, and the requirement that applies if no rule matches."""
    current = Organisation.objects.first() or Organisation()
    mode = ReviewMode(current.review_mode)
    may_manage = permissions.may_manage_approval_rules(get_user(request))
    context = {
        "organisation": current,
        "rules_form": RulesForm(initial=model_to_dict(current, RulesForm.base_fields)),
        "mode": mode,
        "mode_form": OrganisationForm(initial={"review_mode": mode.value}),
        "periods_form": periods_form or ReviewPeriodsForm(initial=current.review_months),
        "rules": [(rule, _list_minimums(rule.minimums)) for rule in ApprovalRule.objects.all()],
        "otherwise": _list_minimums(requirements.build_mode_requirement(mode)["minimums"]),
        "rule_count": sum(map(len, rule_guides.group_guides().values())),
        "house_rule_count": HouseRule.objects.count(),
        "may_manage": may_manage,
        "may_change": may_manage and not organisation.needs_set_up(),
    }
    status = HTTPStatus.BAD_REQUEST if periods_form else HTTPStatus.OK
    return render(request, "console/set_up/reviews.html", context, status=status)


@require_POST
def set_rules(request: PageRequest) -> HttpResponse:
    by = get_user(request)
    permissions.require_organisation_editor(by)
    if organisation.needs_set_up():
        return redirect("set-up")
    form = RulesForm(request.POST)
    form.full_clean()
    organisation.set_rules(**form.cleaned_data, by=by)
    messages.success(request, "Saved. This applies to drafts and new reviews.")
    return redirect("approval-rules")


def set_review_periods(request: PageRequest) -> HttpResponse:
    by = get_user(request)
    permissions.require_organisation_editor(by)
    if organisation.needs_set_up():
        return redirect("set-up")
    if request.method != "POST":
        return redirect(reverse("approval-rules", fragment="review-dates"))
    form = ReviewPeriodsForm(request.POST)
    if not form.is_valid():
        return reviews_and_checks(request, form)
    organisation.set_review_periods({name: months for name, months in form.cleaned_data.items() if months}, by=by)
    messages.success(request, "Saved. The review dates of all integrations follow these periods.")
    return redirect("approval-rules")


def mark_keyword(request: PageRequest) -> HttpResponse:
    """Ask whether a keyword of a verdict is only documentation."""
    return _handle_keyword(request, is_documentation=True)


@require_POST
def unmark_keyword(request: PageRequest) -> HttpResponse:
    return _handle_keyword(request, is_documentation=False)


def _handle_keyword(request: PageRequest, *, is_documentation: bool) -> HttpResponse:
    by = get_user(request)
    permissions.require_organisation_editor(by)
    if organisation.needs_set_up():
        return redirect("set-up")
    keyword = KeywordForm.read(request)["keyword"] or request.GET.get("keyword")
    next_page = get_next_page(request, default="approval-rules")
    if not keyword:
        return redirect(next_page)
    if request.method != "POST":
        return render(request, "console/set_up/mark_keyword.html", {"keyword": keyword, "next": next_page})
    organisation.mark_keyword(keyword, is_documentation=is_documentation, by=by)
    messages.success(request, "Saved. This applies to drafts and new reviews.")
    return redirect(next_page)


def _list_minimums(minimums: dict[str, int]) -> list[tuple[str, int]]:
    return [(Role(role).label, minimums[role]) for role in Role.values if minimums.get(role)]
