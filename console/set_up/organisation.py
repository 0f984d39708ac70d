"""The page that sets up an empty registry, and the one that changes the organisation later."""

import functools

from django.conf import settings
from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import redirect
from django.urls import reverse
from django.views.decorators.http import require_POST

from console import form_pages
from console.accounts import session
from console.current_user import get_user
from console.form_pages import FormData
from console.requests import PageRequest
from console.set_up.forms import OrganisationForm, ReviewPeriodsForm, SetUpForm
from console.uploads import read_upload
from registry.access import permissions
from registry.models import Organisation
from registry.services.set_up import organisation
from registry.support.errors import Invalid


def set_up(request: PageRequest) -> HttpResponse:
    by = get_user(request)
    permissions.require_organisation_editor(by)
    if not organisation.needs_set_up():
        return redirect("organisation")

    def submit(cleaned: FormData) -> HttpResponse:
        organisation.set_up(**cleaned, by=by)
        messages.success(request, "The registry is set up. You can write and approve design records.")
        return redirect("home")

    form = functools.partial(SetUpForm, initial={"own_name": by.get_full_name()})
    return form_pages.handle(request, "console/set_up/set_up.html", form, submit)


def edit(request: PageRequest) -> HttpResponse:
    by = get_user(request)
    permissions.require_organisation_editor(by)
    if organisation.needs_set_up():
        return redirect("set-up")

    def submit(cleaned: FormData) -> HttpResponse:
        organisation.change(**cleaned, by=by)
        messages.success(request, "Saved. The review mode applies to new reviews.")
        return redirect("approval-rules")

    callback_url = (settings.PUBLIC_URL or request.build_absolute_uri("/")).rstrip("/") + reverse("sso-callback")
    current = Organisation.objects.first() or Organisation()
    form = functools.partial(OrganisationForm, initial={"name": current.name, "review_mode": current.review_mode})
    context = {"callback_url": callback_url, "organisation": current, "provider": session.get_provider_name()}
    return form_pages.handle(request, "console/set_up/organisation.html", form, submit, lambda: context)


def review_periods(request: PageRequest) -> HttpResponse:
    by = get_user(request)
    permissions.require_organisation_editor(by)
    if organisation.needs_set_up():
        return redirect("set-up")

    def submit(cleaned: FormData) -> HttpResponse:
        organisation.set_review_periods({name: months for name, months in cleaned.items() if months}, by=by)
        messages.success(request, "Saved. The review dates of all integrations follow these periods.")
        return redirect("organisation")

    form = functools.partial(ReviewPeriodsForm, initial=(Organisation.objects.first() or Organisation()).review_months)
    return form_pages.handle(request, "console/set_up/review_periods.html", form, submit)


@require_POST
def set_logo(request: PageRequest) -> HttpResponse:
    by = get_user(request)
    permissions.require_organisation_editor(by)
    if organisation.needs_set_up():
        return redirect("set-up")
    try:
        upload = None if "remove" in request.POST else read_upload(request) or ("The logo", b"")
        organisation.set_logo(upload, by=by)
    except Invalid as error:
        problem = error.problems[0]
        messages.error(request, f"{problem.path} {problem.message}. {problem.fix}")
    else:
        messages.success(request, "The logo is saved." if upload else "The logo is removed.")
    return redirect("organisation")


@require_POST
def hide_steps(request: PageRequest) -> HttpResponse:
    organisation.hide_set_up_list(by=get_user(request))
    return redirect("home")
