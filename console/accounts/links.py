"""The pages for a forgotten password."""

from http import HTTPStatus

from django.conf import settings
from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import redirect, render
from django.urls import reverse

from console.accounts.sign_in_forms import EmailForm, NewPasswordForm
from console.forms import form_pages
from console.forms.form_pages import FormData, Link
from console.requests import PageRequest
from registry.accounts import links, passwords
from registry.support.errors import Conflict, NotAllowed

NOT_SET_UP = (
    "Invited, but haven't set a password yet? Then you get no reset link. Use the link in the e-mail "
    "“Set up your account”, or ask an administrator to invite you again."
)


def forgot(request: PageRequest) -> HttpResponse:
    def submit(cleaned: FormData) -> HttpResponse:
        if not settings.PUBLIC_URL:
            raise Conflict("This registry can't send links yet.", "Ask the operator to set PUBLIC_URL.")
        passwords.request_reset(cleaned["email"])
        messages.success(request, "If an account with a password has this address, a link is on its way.")
        messages.info(request, NOT_SET_UP)
        return redirect("sign-in")

    context = {
        "title": "Reset your password",
        "lead": "You get a link by e-mail that works for one hour.",
        "button": "Send link",
        "note": NOT_SET_UP,
        "links": [Link("Back to sign-in", reverse("sign-in"))],
    }
    return form_pages.handle(request, "registration/step.html", EmailForm, submit, lambda: context)


def reset(request: PageRequest) -> HttpResponse:
    token = request.GET.get("token", "")
    try:
        owner = links.RESET.find_owner(token)
    except NotAllowed as error:
        return render_expired(request, error)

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


def render_expired(request: PageRequest, error: NotAllowed) -> HttpResponse:
    context = {
        "title": "This link doesn't work",
        "lead": f"{error.message} {error.fix}",
        "links": [Link("Back to sign-in", reverse("sign-in"))],
    }
    return render(request, "registration/step.html", context, status=HTTPStatus.GONE)
