"""The pages for a forgotten password and for accepting an invitation."""

from http import HTTPStatus

from django.conf import settings
from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import redirect, render

from console.accounts import form_pages, session, single_sign_on
from console.accounts.form_pages import Given
from console.accounts.sign_in_forms import EmailForm, NewPasswordForm
from console.requests import PageRequest
from registry.errors import Conflict, NotAllowed
from registry.models import SignIn
from registry.services.accounts import links, passwords


def forgot(request: PageRequest) -> HttpResponse:
    def submit(given: Given) -> HttpResponse:
        if not settings.PUBLIC_URL:
            raise Conflict("This registry can't send links yet.", "Ask the operator to set PUBLIC_URL.")
        passwords.request_reset(given["email"])
        messages.success(request, "If an account with a password has this address, a link is on its way.")
        return redirect("sign-in")

    return form_pages.answer(request, "registration/forgot.html", EmailForm, submit)


def reset(request: PageRequest) -> HttpResponse:
    token = request.GET.get("token", "")
    try:
        shown = {"person": links.RESET.owner(token)}
    except NotAllowed as refused:
        return _expired(request, refused)

    def submit(given: Given) -> HttpResponse:
        passwords.reset(token, given["new_password"])
        messages.success(request, "Your password is changed. Sign in with the new one.")
        return redirect("sign-in")

    return form_pages.answer(request, "registration/new_password.html", NewPasswordForm, submit, lambda: shown)


def invitation(request: PageRequest) -> HttpResponse:
    token = request.GET.get("token", "")
    try:
        shown = {"person": links.INVITATION.owner(token)}
    except NotAllowed as refused:
        return _expired(request, refused)
    if "sso" in request.POST:
        return single_sign_on.connect(request, invitation=token)

    def submit(given: Given) -> HttpResponse:
        session.begin(request, passwords.accept_invitation(token, given["new_password"]), SignIn.Method.PASSWORD)
        messages.success(request, "Your account is ready. You can add a second factor under Security.")
        return redirect("home")

    return form_pages.answer(request, "registration/invitation.html", NewPasswordForm, submit, lambda: shown)


def _expired(request: PageRequest, refused: NotAllowed) -> HttpResponse:
    return render(request, "registration/expired.html", {"refusal": refused}, status=HTTPStatus.GONE)
