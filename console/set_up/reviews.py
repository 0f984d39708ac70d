"""Who signs, how long an approval lasts, and what is checked. All users can read the rules."""

from collections.abc import Callable

from django import forms
from django.contrib import messages
from django.forms import model_to_dict
from django.http import HttpResponse
from django.shortcuts import redirect, render
from django.urls import reverse
from django.views.decorators.http import require_POST

from console.accounts.session import get_next_page
from console.authoring import rule_guides
from console.current_user import get_user
from console.forms import edit_pages, form_pages, older_tabs
from console.forms.action_forms import ActionForm, TextField
from console.forms.form_pages import FormData, Link
from console.requests import PageRequest
from console.set_up.forms import MODE_DESCRIPTIONS, ReviewModeForm, ReviewPeriodsForm, RulesForm, ShortReview
from registry.access import permissions
from registry.design.phrases import format_count
from registry.models import ApprovalRule, HouseRule, Organisation, ReviewMode, Role
from registry.set_up import organisation
from registry.signing import requirements


class KeywordForm(ActionForm):
    keyword = TextField()


def reviews_and_checks(request: PageRequest) -> HttpResponse:
    """List the approval rules by weight, highest first, and the requirement that applies if no rule matches."""
    current = Organisation.objects.first() or Organisation()
    mode = ReviewMode(current.review_mode)
    may_manage = permissions.may_manage_approval_rules(get_user(request))
    context = {
        "organisation": current,
        "rules_form": older_tabs.add_etag(RulesForm(initial=_build_initial(current))),
        "mode_summary": f"{mode.label}. {MODE_DESCRIPTIONS[mode]}",
        "rules_summary": _summarize_rules(current),
        "periods_summary": _summarize_periods(current),
        "mode_form": older_tabs.add_etag(ReviewModeForm(initial=_build_initial(current))),
        "periods_form": older_tabs.add_etag(ReviewPeriodsForm(initial=_build_initial(current))),
        "rules": [(rule, _list_minimums(rule.minimums)) for rule in ApprovalRule.objects.all()],
        "otherwise": _list_minimums(requirements.build_mode_requirement(mode)["minimums"]),
        "rule_count": sum(map(len, rule_guides.group_guides().values())),
        "house_rule_count": HouseRule.objects.count(),
        "may_manage": may_manage,
        "may_change": may_manage and not organisation.needs_set_up(),
    }
    return render(request, "console/set_up/reviews.html", context)


def _summarize_rules(current: Organisation) -> str:
    sentences = [f"Short review: {ShortReview.of(current).label.lower()}."]
    for name, field in RulesForm.base_fields.items():
        if isinstance(field, forms.BooleanField) and getattr(current, name):
            sentences.append(f"{field.label}.")
    if not current.requires_completeness:
        sentences.append("Blanks are only a checklist.")
    return " ".join(sentences)


def _summarize_periods(current: Organisation) -> str:
    periods = [f"{level}: every {format_count(months, 'month')}" for level, months in current.review_months.items()]
    return " · ".join(map(str.capitalize, periods)) or "Owners aren't asked to confirm approved designs."


@require_POST
def set_mode(request: PageRequest) -> HttpResponse:
    def submit(cleaned: FormData) -> HttpResponse:
        organisation.change(review_mode=cleaned["review_mode"], by=get_user(request))
        messages.success(request, "Saved. The review mode applies to new reviews.")
        return redirect("approval-rules")

    return _edit(request, "Review mode", ReviewModeForm, submit)


@require_POST
def set_rules(request: PageRequest) -> HttpResponse:
    def submit(cleaned: FormData) -> HttpResponse:
        switches = dict(cleaned)
        short_review = ShortReview(switches.pop("short_review"))
        organisation.set_rules(**switches, **short_review.flags, by=get_user(request))
        messages.success(request, "Saved. This applies to drafts and new reviews.")
        return redirect("approval-rules")

    return _edit(request, "How strict reviews are", RulesForm, submit)


def set_review_periods(request: PageRequest) -> HttpResponse:
    def submit(cleaned: FormData) -> HttpResponse:
        periods = {criticality: months for criticality, months in cleaned.items() if months}
        organisation.set_review_periods(periods, by=get_user(request))
        messages.success(request, "Saved. The review dates of all integrations follow these periods.")
        return redirect("approval-rules")

    return _edit(request, "Months between review dates", ReviewPeriodsForm, submit)


def _edit(
    request: PageRequest,
    title: str,
    form_class: type[forms.Form],
    submit: Callable[[FormData], HttpResponse],
) -> HttpResponse:
    """Save one of the page's forms. If it is refused, show that form alone."""
    permissions.require_organisation_editor(get_user(request))
    if organisation.needs_set_up():
        return redirect("set-up")
    if request.method != "POST":
        return redirect(reverse("approval-rules", fragment="review-dates"))
    context = {"title": title, "crumb": Link("Reviews and checks", reverse("approval-rules"))}
    return edit_pages.handle(
        request,
        form_pages.TEMPLATE,
        form_class,
        submit,
        lambda: context,
        row=Organisation.objects.first() or Organisation(),
        build_initial=_build_initial,
        lock=lambda _: organisation.lock(),
    )


def _build_initial(current: Organisation) -> FormData:
    return {**model_to_dict(current), **current.review_months, "short_review": ShortReview.of(current).value}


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
