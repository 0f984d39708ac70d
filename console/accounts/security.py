"""The user's own password, second factors and sessions. To change how they sign in, users must authenticate again."""

import json
import textwrap
import time
from collections.abc import Callable
from typing import Any
from urllib.parse import quote

from django import forms
from django.contrib import messages
from django.http import Http404, HttpResponse
from django.shortcuts import get_object_or_404, redirect, render
from django.urls import reverse
from django.utils.text import Truncator
from django.views.decorators.http import require_POST
lazy import qrcode
lazy from qrcode.image.svg import SvgPathFillImage

from console.accounts import session, single_sign_on, user_agents
from console.accounts.sign_in_forms import AppForm, ChangePasswordForm, ConfirmForm, NewPasskeyForm
from console.current_user import get_user
from console.forms import form_pages, resent_forms
from console.forms.form_pages import FormData, Link
from console.requests import PageRequest
from registry.accounts import passkeys, passwords, second_factors, sessions
from registry.accounts import single_sign_on as provider
from registry.design.phrases import format_count
from registry.models import AuthenticatorApp, Passkey, RecoveryCode, SignIn
from registry.support.errors import NotAllowed

SECRET = "new_authenticator_app"  # noqa: S105 - a key of the session
CHALLENGE = "new_passkey"
CONFIRMED_UNTIL = "security_confirmed_until"
ALREADY_DONE = "That has already worked. Recovery codes aren't shown again. If you didn't save them, create new ones."


def build_context(request: PageRequest) -> dict[str, object]:
    """Return how the user signs in, and where they are signed in."""
    by = get_user(request)
    return {
        "provider": session.get_provider_name(),
        "signs_with_second_factor": provider.signs_with_second_factor(),
        "app": AuthenticatorApp.objects.filter(person=by).first(),
        "passkeys": Passkey.objects.filter(person=by),
        "recovery_codes": RecoveryCode.objects.filter(person=by).count(),
        "sessions": [
            (sign_in, user_agents.describe(sign_in.user_agent), sign_in.session_key == request.session.session_key)
            for sign_in in sessions.select_active(by)
        ],
    }


@require_POST
def end_sessions(request: PageRequest, key: int | None = None) -> HttpResponse:
    """End one other session, or all others."""
    by = get_user(request)
    others = sessions.select_active(by).exclude(session_key=request.session.session_key)
    count = sessions.end(others if key is None else others.filter(pk=key), by=by)
    return _report_success(request, f"{format_count(count, 'session')} ended.")


def password(request: PageRequest) -> HttpResponse:
    if not get_user(request).has_usable_password():
        return redirect("account")

    def submit(cleaned: FormData) -> HttpResponse:
        current = SignIn.objects.filter(session_key=request.session.session_key).first()
        person = passwords.change(cleaned["new_password"], by=get_user(request))
        session.begin(request, person, current.method if current else SignIn.Method.PASSWORD)
        return _report_success(request, "Your password is changed, and your other sessions have ended.")

    return _handle_with_proof(
        request, "Change password", "This signs you out everywhere else.", submit, ChangePasswordForm
    )


def add_app(request: PageRequest) -> HttpResponse:
    by = get_user(request)
    if request.method != "POST" or SECRET not in request.session:
        request.session[SECRET] = second_factors.generate_secret()
    secret = request.session[SECRET]

    def submit(cleaned: FormData) -> HttpResponse:
        codes = second_factors.add_app(secret, cleaned["code"], by=by)
        del request.session[SECRET]
        return _report_success(request, "The authenticator app is added.", codes)

    def build_context() -> FormData:
        return {
            "secret": " ".join(textwrap.wrap(secret, 4)),
            "qr_code": _render_qr_code(second_factors.build_setup_url(by, secret)),
        }

    lead = "Scan the QR code with the app, or enter the key."
    return _handle_with_proof(request, "Add authenticator app", lead, submit, AppForm, build_context)


def add_passkey(request: PageRequest) -> HttpResponse:
    by = get_user(request)
    site = session.get_origin(request)

    def submit(cleaned: FormData) -> HttpResponse:
        codes = passkeys.add(site, request.session.pop(CHALLENGE, {}), cleaned["answer"], name=cleaned["name"], by=by)
        return _report_success(request, "The passkey is added.", codes)

    def build_context() -> FormData:
        options, request.session[CHALLENGE] = passkeys.start_registration(site, by=by)
        return {"passkey_options": json.dumps(options)}

    action = "Sign in" if by.has_usable_password() else "Confirm your signatures"
    lead = f"{action} with your fingerprint, face, PIN or security key."
    return _handle_with_proof(request, "Add passkey", lead, submit, NewPasskeyForm, build_context)


def remove_app(request: PageRequest) -> HttpResponse:
    return _remove(request, get_object_or_404(AuthenticatorApp, person=request.user), "authenticator app")


def remove_passkey(request: PageRequest, key: int) -> HttpResponse:
    passkey = get_object_or_404(Passkey, person=request.user, pk=key)
    return _remove(request, passkey, f"passkey {passkey.name}")


def recovery_codes(request: PageRequest) -> HttpResponse:
    def submit(cleaned: FormData) -> HttpResponse:
        codes = second_factors.replace_recovery_codes(by=get_user(request))
        return _report_success(request, "Your old recovery codes no longer work.", codes)

    return _handle_with_proof(request, "Create new recovery codes", "Your old codes will stop working.", submit)


def connect(request: PageRequest) -> HttpResponse:
    if not session.get_provider_name():
        raise Http404("single sign-on is not set up")
    if not get_user(request).has_usable_password():
        return redirect("account")
    removed = "password" if provider.signs_with_second_factor() else "password and second factors"
    lead = f"This removes your {removed} from the registry. Only an administrator can undo it."
    return _handle_with_proof(request, "Turn on single sign-on", lead, lambda cleaned: single_sign_on.connect(request))


def _remove(request: PageRequest, factor: AuthenticatorApp | Passkey, name: str) -> HttpResponse:
    def submit(cleaned: FormData) -> HttpResponse:
        second_factors.remove(factor, by=get_user(request))
        return _report_success(request, f"The {name} is removed.")

    effect = "your password alone signs you in" if get_user(request).has_usable_password() else "you can't sign"
    lead = f"If this is your last second factor, {effect}."
    return _handle_with_proof(request, f"Remove {name}", lead, submit)


def _handle_with_proof(
    request: PageRequest,
    title: str,
    lead: str,
    submit: Callable[[FormData], HttpResponse],
    form_class: type[forms.Form] = ConfirmForm,
    context: Callable[[], FormData] = dict,
) -> HttpResponse:
    """Handle a form that is only submitted after the user has proved again who they are.

    They enter their password or, if they have none, authenticate at the identity provider.
    """
    if resent_forms.is_remembered(request):
        messages.info(request, ALREADY_DONE)
        return redirect("account")
    by = get_user(request)
    has_password = by.has_usable_password()
    if not has_password and (detour := _confirm_at_provider(request)):
        return detour

    def build_form(fields: Any) -> forms.Form:
        form = form_class(fields)
        if not has_password:
            del form.fields["password"]
        return form

    def confirm_and_submit(cleaned: FormData) -> HttpResponse:
        if has_password:
            passwords.confirm(by, cleaned["password"])
        response = submit(cleaned)
        request.session.pop(CONFIRMED_UNTIL, None)
        return response

    page = {
        "title": title,
        "lead": lead,
        "button": Truncator(title).chars(36),
        "crumb": Link("Account", reverse("account")),
        "owner": by,
    }
    return form_pages.handle(request, form_pages.TEMPLATE, build_form, confirm_and_submit, lambda: page | context())


def _confirm_at_provider(request: PageRequest) -> HttpResponse | None:
    """Return where a user without a password proves who they are, or None if they have just done so."""
    by = get_user(request)
    if not provider.signs_with_second_factor():
        return redirect("account")
    confirmation = single_sign_on.take_confirmation(request)
    try:
        if confirmation:
            check = provider.confirm if second_factors.has_any(by) else provider.confirm_without_second_factor
            check(by, confirmation.identity)
            request.session[CONFIRMED_UNTIL] = time.time() + provider.MAX_PROOF_AGE.total_seconds()
        if request.session.get(CONFIRMED_UNTIL, 0) < time.time():
            return single_sign_on.confirm(request, {})
    except NotAllowed as error:
        messages.error(request, f"{error.message} {error.fix}")
        return redirect("account")
    return None


def _report_success(request: PageRequest, message: str, codes: list[str] | None = None) -> HttpResponse:
    """Report success. Recovery codes are shown in this response only."""
    messages.success(request, message)
    if not codes:
        return redirect("account")
    resent_forms.remember(request)
    return render(request, "console/accounts/recovery_codes.html", {"codes": codes})


def _render_qr_code(text: str) -> str:
    return f"data:image/svg+xml,{quote(qrcode.make(text, image_factory=SvgPathFillImage).to_string())}"
