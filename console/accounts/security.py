"""The user's own password, second factors and sessions. Each change of how they sign in asks for the password."""

import json
import textwrap
from collections.abc import Callable
from urllib.parse import quote

from django import forms
from django.contrib import messages
from django.http import Http404, HttpResponse
from django.shortcuts import get_object_or_404, redirect, render
from django.views.decorators.http import require_POST

from console.accounts import form_pages, session, single_sign_on, user_agents
from console.accounts.form_pages import Given
from console.accounts.sign_in_forms import AppForm, ChangePasswordForm, ConfirmForm, NewPasskeyForm
from console.people import signed_in
from console.requests import PageRequest
from registry.models import AuthenticatorApp, Passkey, RecoveryCode, SignIn
from registry.quantities.plurals import format_count
from registry.services.accounts import passkeys, passwords, second_factors, sessions

SECRET, CHALLENGE = "new_authenticator_app", "new_passkey"
MAX_SESSIONS = 100


def security(request: PageRequest) -> HttpResponse:
    by = signed_in(request)
    context = {
        "provider": form_pages.provider_name(),
        "app": AuthenticatorApp.objects.filter(person=by).first(),
        "passkeys": Passkey.objects.filter(person=by),
        "recovery_codes": RecoveryCode.objects.filter(person=by).count(),
        "sessions": [
            (each, user_agents.describe(each.user_agent), each.session_key == request.session.session_key)
            for each in sessions.select_active(by)[:MAX_SESSIONS]
        ],
    }
    return render(request, "console/accounts/security.html", context)


@require_POST
def end_sessions(request: PageRequest, key: int | None = None) -> HttpResponse:
    """End one other session, or all others."""
    by = signed_in(request)
    others = sessions.select_active(by).exclude(session_key=request.session.session_key)
    count = sessions.end(others if key is None else others.filter(pk=key), by=by)
    return _done(request, f"{format_count(count, 'session')} ended.")


def password(request: PageRequest) -> HttpResponse:
    def submit(given: Given) -> HttpResponse:
        current = SignIn.objects.filter(session_key=request.session.session_key).first()
        person = passwords.change(given["new_password"], by=signed_in(request))
        session.begin(request, person, current.method if current else SignIn.Method.PASSWORD)
        return _done(request, "Your password is changed, and your other sessions have ended.")

    return _confirmed(request, "Change password", "This signs you out everywhere else.", submit, ChangePasswordForm)


def add_app(request: PageRequest) -> HttpResponse:
    by = signed_in(request)
    if request.method != "POST" or SECRET not in request.session:
        request.session[SECRET] = second_factors.generate_secret()
    secret = request.session[SECRET]

    def submit(given: Given) -> HttpResponse:
        codes = second_factors.add_app(secret, given["code"], by=by)
        del request.session[SECRET]
        return _done(request, "The authenticator app is added.", codes)

    def context() -> Given:
        return {
            "secret": " ".join(textwrap.wrap(secret, 4)),
            "qr_code": _qr_code(second_factors.build_setup_url(by, secret)),
        }

    lead = "Scan the QR code with the app, or enter the key."
    return _confirmed(request, "Add authenticator app", lead, submit, AppForm, context)


def add_passkey(request: PageRequest) -> HttpResponse:
    by, site = signed_in(request), session.site(request)

    def submit(given: Given) -> HttpResponse:
        codes = passkeys.add(site, request.session.pop(CHALLENGE, {}), given["answer"], name=given["name"], by=by)
        return _done(request, "The passkey is added.", codes)

    def context() -> Given:
        options, request.session[CHALLENGE] = passkeys.start_registration(site, by=by)
        return {"passkey_options": json.dumps(options)}

    lead = "Sign in with your fingerprint, face, PIN or security key."
    return _confirmed(request, "Add passkey", lead, submit, NewPasskeyForm, context)


def remove_app(request: PageRequest) -> HttpResponse:
    return _remove(request, get_object_or_404(AuthenticatorApp, person=request.user), "authenticator app")


def remove_passkey(request: PageRequest, key: int) -> HttpResponse:
    passkey = get_object_or_404(Passkey, person=request.user, pk=key)
    return _remove(request, passkey, f"passkey {passkey.name}")


def recovery_codes(request: PageRequest) -> HttpResponse:
    def submit(given: Given) -> HttpResponse:
        codes = second_factors.replace_recovery_codes(by=signed_in(request))
        return _done(request, "Your old recovery codes no longer work.", codes)

    return _confirmed(request, "Create new recovery codes", "Your old codes will stop working.", submit)


def connect(request: PageRequest) -> HttpResponse:
    if not form_pages.provider_name():
        raise Http404("single sign-on is not set up")
    lead = "This removes your password and second factors from the registry. Only an administrator can undo it."
    return _confirmed(request, "Turn on single sign-on", lead, lambda given: single_sign_on.connect(request))


def _remove(request: PageRequest, factor: AuthenticatorApp | Passkey, name: str) -> HttpResponse:
    def submit(given: Given) -> HttpResponse:
        second_factors.remove(factor, by=signed_in(request))
        return _done(request, f"The {name} is removed.")

    lead = "If this is your last second factor, your password alone signs you in."
    return _confirmed(request, f"Remove {name}", lead, submit)


def _confirmed(
    request: PageRequest,
    title: str,
    lead: str,
    submit: Callable[[Given], HttpResponse],
    form_class: type[forms.Form] = ConfirmForm,
    context: Callable[[], Given] = dict,
) -> HttpResponse:
    by = signed_in(request)
    if not by.has_usable_password():
        return redirect("security")

    def confirmed(given: Given) -> HttpResponse:
        passwords.confirm(by, given["password"])
        return submit(given)

    shown = {"title": title, "lead": lead}
    template = "console/accounts/security_form.html"
    return form_pages.answer(request, template, form_class, confirmed, lambda: shown | context())


def _done(request: PageRequest, message: str, codes: list[str] | None = None) -> HttpResponse:
    """Report success. Recovery codes are shown in this response only."""
    messages.success(request, message)
    return render(request, "console/accounts/recovery_codes.html", {"codes": codes}) if codes else redirect("security")


def _qr_code(text: str) -> str:
    import qrcode
    from qrcode.image.svg import SvgPathFillImage

    return f"data:image/svg+xml,{quote(qrcode.make(text, image_factory=SvgPathFillImage).to_string())}"
