"""Renaming an integration, and discarding its draft."""

from functools import partial

from django import forms
from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import redirect
from django.urls import reverse

from console.current_user import get_user
from console.forms import deletion_page, edit_pages, form_pages
from console.forms.form_pages import FormData, Link
from console.integration import subject
from console.requests import PageRequest
from registry.access import permissions
from registry.authoring import corrections
from registry.design.phrases import join_words
from registry.models import Integration, locks
from registry.support.errors import Conflict


class NameForm(forms.Form):
    name = forms.CharField(max_length=200, help_text="Renaming doesn't change links or live settings.")


class SeenForm(forms.Form):
    etag = forms.CharField(widget=forms.HiddenInput)


def rename(request: PageRequest, slug: str) -> HttpResponse:
    by, integration = get_user(request), subject.find(slug)
    permissions.require_writer(by, integration)

    def submit(cleaned: FormData) -> HttpResponse:
        corrections.rename(integration, cleaned["name"], by=by)
        if Integration.objects.filter(name__iexact=cleaned["name"]).exclude(slug=slug).exists():
            messages.warning(request, "Renamed. Another integration has this name too.")
        else:
            messages.success(request, "Renamed. Its URL stays the same.")
        return redirect("integration", slug)

    context = {"title": "Rename", "crumb": Link(integration.name, reverse("integration", args=[slug]))}
    return edit_pages.handle(
        request,
        form_pages.TEMPLATE,
        NameForm,
        submit,
        lambda: context,
        row=integration,
        build_initial=lambda current: {"name": current.name},
        lock=lambda _: locks.lock_integration(integration.pk),
    )


def discard(request: PageRequest, slug: str) -> HttpResponse:
    """Discard the draft. If no version was approved, nothing would be left, so this deletes the integration."""
    by, integration = get_user(request), subject.find(slug)
    permissions.require_writer(by, integration)
    draft, in_force = subject.get_revision(integration, ""), integration.in_force
    if draft == in_force:
        return redirect("integration", slug)
    if in_force is None:
        return _delete(request, integration)

    def submit(cleaned: FormData) -> HttpResponse:
        corrections.discard_draft(draft, by=by, if_match=cleaned["etag"])
        messages.success(request, "The draft is discarded.")
        return redirect("integration", slug)

    editors = join_words(row.person.name for row in draft.contributions.select_related("person")) or "nobody"
    context = {
        "title": "Discard the draft?",
        "lead": f"All changes since {in_force.version} are lost, and that can't be undone. It was edited by {editors}.",
        "button": "Discard draft",
        "is_danger": True,
        "links": [Link("Put it aside instead…", reverse("put-aside", args=[slug]))],
        "crumb": Link(integration.name, reverse("integration", args=[slug])),
    }
    form = partial(SeenForm, initial={"etag": draft.etag})
    return form_pages.handle(request, form_pages.TEMPLATE, form, submit, lambda: context, catch=Conflict)


def _delete(request: PageRequest, integration: Integration) -> HttpResponse:
    def submit(seen_plan: str) -> HttpResponse:
        if not seen_plan:
            raise Conflict("The form was incomplete, so nothing was deleted.", "Try again.")
        corrections.delete(integration, by=get_user(request), seen_plan=seen_plan)
        messages.success(request, f"{integration.name} is deleted.")
        return redirect("integrations")

    crumb = Link(integration.name, reverse("integration", args=[integration.slug]))
    lead = (
        f"The draft, reviews and comments of {integration.slug} are lost, and that can't be undone. "
        "Its audit log stays, and its systems stay in the catalog."
    )
    return deletion_page.handle(request, crumb, partial(corrections.plan_deletion, integration), submit, lead)
