"""Dismisses the failures of tests that won't run again."""

from functools import partial

from django import forms
from django.contrib import messages
from django.http import HttpResponse, QueryDict
from django.shortcuts import redirect
from django.urls import reverse
from django.views.decorators.http import require_http_methods

from console.current_user import get_user
from console.forms import form_pages
from console.integration import subject
from console.requests import PageRequest
from registry.access import permissions
from registry.models import FailedTest
from registry.monitoring import failed_tests
from registry.support.validation import MAX_REMARK_LENGTH


class DismissalForm(forms.Form):
    reason = forms.CharField(max_length=MAX_REMARK_LENGTH)

    def __init__(self, posted: QueryDict | None, *, tests: list[FailedTest]) -> None:
        super().__init__(posted)
        self.fields["tests"] = forms.TypedMultipleChoiceField(
            choices=[(test.pk, f"{test.detail} ({test.reporter_name}, {test.revision.version})") for test in tests],
            coerce=int,
            widget=forms.CheckboxSelectMultiple,
            error_messages={"invalid_choice": failed_tests.HAS_CHANGED},
        )
        self.order_fields(["tests"])


@require_http_methods(["GET", "HEAD", "POST"])
def dismiss(request: PageRequest, slug: str) -> HttpResponse:
    integration = subject.find(slug)
    by = get_user(request)
    permissions.require_test_dismisser(by, integration)
    results_url = reverse("report-results", args=[slug])
    tests = failed_tests.list_open(integration)
    if not tests:
        messages.info(request, "There is no failed test to dismiss.")
        return redirect(results_url)

    def submit(fields: form_pages.FormData) -> HttpResponse:
        failed_tests.dismiss(integration, fields["tests"], reason=fields["reason"], by=by)
        messages.success(request, "Dismissed. A test that fails again counts again.")
        return redirect(results_url)

    context = {
        "title": "Dismiss failed tests",
        "lead": "For tests that were renamed or deleted. Their failures no longer stop a release.",
        "button": "Dismiss",
        "crumb": form_pages.Link(f"Test results of {integration.name}", results_url),
    }
    return form_pages.handle(request, form_pages.TEMPLATE, partial(DismissalForm, tests=tests), submit, lambda: context)
