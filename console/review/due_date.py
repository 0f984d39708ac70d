"""The form that changes the due date of an open review."""

from django import forms
from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import redirect
from django.urls import reverse

from console.current_user import get_user
from console.forms import edit_pages, form_pages
from console.forms.form_pages import FormData, Link
from console.integration import subject
from console.requests import PageRequest
from registry.access import permissions
from registry.models import locks
from registry.review import due_dates


class DueDateForm(forms.Form):
    due_on = forms.DateField(label="Due on", widget=forms.DateInput({"type": "date"}, format="%Y-%m-%d"))


def change(request: PageRequest, slug: str) -> HttpResponse:
    by, integration = get_user(request), subject.find(slug)
    review = integration.reviews.open().first()
    if review is None:
        messages.info(request, "No review is open.")
        return redirect("review", slug)
    permissions.require_due_date_changer(by, review)

    def submit(cleaned: FormData) -> HttpResponse:
        changed = due_dates.change(review, due_on=cleaned["due_on"].isoformat(), by=by)
        messages.success(request, f"The review is due on {changed.due_at:%d %B %Y}.")
        return redirect("review", slug)

    context = {
        "title": "Change the due date",
        "lead": "The signatures stay. Those who still have to sign are told.",
        "crumb": Link(f"{integration.name} {review.version}", reverse("review", args=[slug])),
    }
    return edit_pages.handle(
        request,
        form_pages.TEMPLATE,
        DueDateForm,
        submit,
        lambda: context,
        row=review,
        build_initial=lambda row: {"due_on": row.due_at.date()},
        lock=lambda _: locks.lock_review(review.pk)[2],
    )
