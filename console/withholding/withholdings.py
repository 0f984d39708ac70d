"""Pages that withhold a text, show it again, and open it for an auditor. The text is never part of an address."""

import time
from typing import Any

from django import forms
from django.contrib import messages
from django.http import HttpRequest, HttpResponse
from django.shortcuts import get_object_or_404, redirect, render
from django.urls import reverse
from django.views.decorators.cache import never_cache
from django.views.decorators.http import require_POST, require_safe

from console.current_user import get_user
from console.forms import form_pages
from console.forms.form_pages import FormData, Link
from console.lists.listings import read_cursor
from console.requests import PageRequest
from registry.access import permissions, withholding
from registry.design.withheld_text import WithheldText
from registry.models import Person, Withholding, paginate
from registry.withholding import acts, places

OPEN_SECONDS = 15 * 60
_OPEN_UNTIL = "originals_open_until"
_PREVIEW = "console/withholding/withhold.html"


class SearchForm(forms.Form):
    text = forms.CharField(
        help_text="The whole key, name or number. Case doesn't matter.",
        widget=forms.Textarea({"rows": 3, "autofocus": True, "autocomplete": "off", "spellcheck": "false"}),
    )


class WithholdForm(forms.Form):
    text = forms.CharField(widget=forms.HiddenInput)
    reason = forms.CharField(
        max_length=acts.MAX_REASON_LENGTH, help_text="Everyone sees this reason instead of the text."
    )


class ReversalForm(forms.Form):
    reason = forms.CharField(max_length=500)


@require_safe
def list_withholdings(request: PageRequest) -> HttpResponse:
    by = get_user(request)
    permissions.require_log_reader(by)
    rows = Withholding.objects.select_related("by").defer("text")
    page = paginate(rows, order="-id", cursor=read_cursor(request.GET))
    context = {"page": page, "may_withhold": permissions.may_manage_catalog(by)}
    if page.rows and context["may_withhold"]:
        context["editable_places"] = places.list_editable_places(withholding.list_texts())
    return render(request, "console/withholding/withholdings.html", context)


def search(request: PageRequest) -> HttpResponse:
    by = get_user(request)
    permissions.require_withholder(by)

    def submit(typed: FormData) -> HttpResponse:
        return render(request, _PREVIEW, _build_preview(typed["text"], by) | {"form": WithholdForm(initial=typed)})

    context = {
        "title": "Withhold a text",
        "lead": "If it is a key or a password, rotate it first. You see where the text is before anything is hidden.",
        "button": "Search",
        "crumb": Link("Withheld text", reverse("withholdings")),
    }
    return form_pages.handle(request, form_pages.TEMPLATE, SearchForm, submit, lambda: context)


def _build_preview(text: str, by: Person) -> dict[str, Any]:
    return {"text": text, "occurrences": acts.preview(text, by=by)}


@require_POST
def withhold(request: PageRequest) -> HttpResponse:
    by = get_user(request)
    permissions.require_withholder(by)

    def submit(typed: FormData) -> HttpResponse:
        row = acts.withhold(typed["text"], reason=typed["reason"], by=by)
        messages.success(request, "The text is withheld.")
        return redirect("withholding", row.pk)

    text = WithholdForm(request.POST)["text"].value() or ""
    return form_pages.handle(request, _PREVIEW, WithholdForm, submit, lambda: _build_preview(text, by))


@never_cache
@require_safe
def show(request: PageRequest, key: int) -> HttpResponse:
    by = get_user(request)
    permissions.require_log_reader(by)
    row = get_object_or_404(Withholding.objects.select_related("by", "reversed_by"), pk=key)
    context: dict[str, Any] = {
        "withholding": row,
        "may_withhold": permissions.may_manage_catalog(by),
        "may_open": permissions.may_read_originals(by),
    }
    if key in list_opened_numbers(request):
        context |= {"text": row.text, "occurrences": places.search(WithheldText(row.text))}
    return render(request, "console/withholding/withholding.html", context)


def show_again(request: PageRequest, key: int) -> HttpResponse:
    by = get_user(request)
    permissions.require_withholder(by)
    row = get_object_or_404(Withholding, pk=key)

    def submit(typed: FormData) -> HttpResponse:
        acts.reverse(row, reason=typed["reason"], by=by)
        return redirect("withholding", key)

    context = {
        "title": "Show the text again?",
        "lead": "Everyone who could read it before can then read it again.",
        "button": "Show again",
        "is_danger": True,
        "crumb": Link(f"Withheld text {key}", reverse("withholding", args=[key])),
    }
    return form_pages.handle(request, form_pages.TEMPLATE, ReversalForm, submit, lambda: context)


@require_POST
def open_original(request: PageRequest, key: int) -> HttpResponse:
    """Show the text to this auditor, on all pages and in evidence."""
    acts.record_opening(get_object_or_404(Withholding, pk=key), by=get_user(request))
    request.session[_OPEN_UNTIL] = request.session.get(_OPEN_UNTIL, {}) | {str(key): time.time() + OPEN_SECONDS}
    return redirect("withholding", key)


def list_opened_numbers(request: HttpRequest) -> list[int]:
    numbers = [int(key) for key, until in request.session.get(_OPEN_UNTIL, {}).items() if until > time.time()]
    if numbers and isinstance(request.user, Person) and permissions.may_read_originals(request.user):
        return numbers
    return []
