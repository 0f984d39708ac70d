"""The pages for a forgotten password and for accepting an invitation."""

from http import HTTPStatus

from django.conf import settings
from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import redirect, render
from django.urls import reverse

from console import form_pages
from console.accounts import session, single_sign_on
from console.accounts.sign_in_forms import EmailForm, NewPasswordForm
from console.form_pages import FormData, Link
from console.requests import PageRequest
from console.set_up.organisation import set_up_with_first_account
from registry.access import permissions
from registry.models import SignIn
from registry.services.accounts import links, passwords
from registry.services.set_up import organisation
from registry.support.errors import Conflict, NotAllowed


def forgot(request: PageRequest) -> HttpResponse:
    def submit(cleaned: FormData) -> HttpResponse:
        if not settings.PUBLIC_URL:
            raise Conflict("This registry can't send links yet.", "Ask the operator to set PUBLIC_URL.")
        passwords.request_reset(cleaned["email"])
        messages.success(request, "If an account with a password has this address, a link is on its way.")
        return redirect("sign-in")

    context = {
        "title": "Reset your password",
        "lead": "You get a link by e-mail that works for one hour.",
        "button": "Send link",
        "links": [Link("Back to sign-in", reverse("sign-in"))],
    }
    return form_pages.handle(request, "registration/step.html", EmailForm, submit, lambda: context)


def reset(request: PageRequest) -> HttpResponse:
    token = request.GET.get("token", "")
    try:
        owner = links.RESET.find_owner(token)
    except NotAllowed as error:
        return _render_expired(request, error)

    def submit(cleaned: FormData) -> HttpResponse:
        passwords.reset(token, cleaned["new_password"])
        messages.success(request, "Your password is changed. Sign in with the new one.")
        return redirect("sign-in")

    context = {
        "title": "Choose a new password",
        "lead": f"Your username is {owner.username}.",
        "button": "Change password",
        "owner": owner,
    }
    return form_pages.handle(request, "registration/step.html", NewPasswordForm, submit, lambda: context)


def invitation(request: PageRequest) -> HttpResponse:
    token = request.GET.get("token", "")
    try:
        owner = links.INVITATION.find_owner(token)
    except NotAllowed as error:
        return _render_expired(request, error)
    if "sso" in request.POST:
        return single_sign_on.connect(request, invitation=token)
    context = {"person": owner, "provider": session.get_provider_name()}
    is_first_account = permissions.may_manage_catalog(owner) and organisation.needs_set_up()
    # A form with only the two passwords sets up the account alone.
    if is_first_account and not context["provider"] and "repeated" not in request.POST:
        return set_up_with_first_account(request, owner, token)

    def submit(cleaned: FormData) -> HttpResponse:
        session.begin(request, passwords.accept_invitation(token, cleaned["new_password"]), SignIn.Method.PASSWORD)
        messages.success(request, "Your account is ready. You can add a second factor under Account.")
        return redirect("home")

    return form_pages.handle(request, "registration/invitation.html", NewPasswordForm, submit, lambda: context)


def _render_expired(request: PageRequest, error: NotAllowed) -> HttpResponse:
    context = {
        "title": "This link doesn't work",
        "lead": f"{error.message} {error.fix}",
        "links": [Link("Back to sign-in", reverse("sign-in"))],
    }
    return render(request, "registration/step.html", context, status=HTTPStatus.GONE)
