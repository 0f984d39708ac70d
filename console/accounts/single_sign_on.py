"""Sends users to the identity provider and receives them back: to sign in, to connect an account, or to sign.

An intent says why the user left, and comes back with them. It has "invitation", "connect", a "form" to confirm, or only
"next" for a sign-in. With `fresh`, the provider is asked to authenticate them again.
"""

import json
from dataclasses import dataclass
from datetime import datetime
from typing import Any

from django.conf import settings
from django.contrib import auth, messages
from django.http import Http404, HttpResponse, HttpResponseRedirect
from django.shortcuts import redirect, render
from django.urls import reverse
from django.views.decorators.cache import never_cache
from django.views.decorators.http import require_GET, require_POST

from console.accounts import session
from console.accounts.sign_in_forms import CodeForm, PasskeyForm
from console.current_user import get_user
from console.forms import form_pages
from console.forms.form_pages import FormData, Link
from console.requests import PageRequest
from registry.accounts import attempts, passkeys, second_factors, single_sign_on
from registry.accounts.identities import Identity
from registry.models import Passkey, Person, SignIn
from registry.support.errors import DomainError, NotAllowed
lazy from console.accounts import openid_connect

ID_TOKEN = "sso_id_token"  # noqa: S105 - a key of the session
CONFIRMATION = "sso_confirmation"
CHALLENGE = "passkey_to_confirm"


@dataclass(frozen=True, slots=True)
class Confirmation:
    """A form, and who authenticated at the provider after it was sent."""

    form: dict[str, str]
    identity: Identity


@never_cache
@require_GET
def start(request: PageRequest) -> HttpResponse:
    try:
        return HttpResponseRedirect(_build_provider_url(request, {"next": session.get_next_page(request)}, fresh=False))
    except NotAllowed as error:
        return _redirect_with_error(request, error, reverse("sign-in"))


def connect(request: PageRequest, *, invitation: str = "") -> HttpResponse:
    """Connect the invited account, or else that of the signed-in user, to whoever authenticates now."""
    intent = {"invitation": invitation} if invitation else {"connect": True, "next": reverse("account")}
    return _leave(request, _build_provider_url(request, intent, fresh=True))


def is_needed_to_sign(person: Person) -> bool:
    return bool(settings.OIDC_ISSUER) and not person.has_usable_password()


def confirm(request: PageRequest, form: dict[str, str]) -> HttpResponse:
    """Have the user authenticate again, and return to this address, where `take_confirmation` has the result."""
    return _leave(request, _build_provider_url(request, {"form": form, "next": request.path}, fresh=True))


def take_confirmation(request: PageRequest) -> Confirmation | None:
    """Return the confirmation for this address. Each is used once."""
    if request.method != "GET" or request.session.get(CONFIRMATION, {}).get("next") != request.path:
        return None
    stored = request.session.pop(CONFIRMATION)
    requested_at = datetime.fromisoformat(stored["requested_at"])
    return Confirmation(stored["form"], Identity(stored["claims"], requested_at, stored.get("second_factor", "")))


def second_factor(request: PageRequest) -> HttpResponse:
    """Add a passkey or a code to the confirmation, because the provider can't say that the sign-in was new."""
    by = get_user(request)
    site = session.get_origin(request)
    stored = request.session.get(CONFIRMATION)
    if stored is None:
        return redirect("home")
    has_passkey = Passkey.objects.filter(person=by).exists()
    uses_passkey = has_passkey and "code" not in request.GET

    def submit(cleaned: FormData) -> HttpResponse:
        if uses_passkey:
            passkeys.confirm(site, request.session.pop(CHALLENGE, {}), cleaned["answer"], by=by)
        else:
            second_factors.check_code(by, cleaned["code"])
        request.session[CONFIRMATION] = stored | {"second_factor": "passkey" if uses_passkey else "code"}
        return HttpResponseRedirect(stored["next"])

    def build_context() -> FormData:
        page: FormData = {"title": "Confirm that it is you", "cancel_url": reverse("home")}
        if not uses_passkey:
            return page | {"button": "Confirm", "links": [Link("Use a passkey", request.path)] if has_passkey else []}
        options, request.session[CHALLENGE] = passkeys.start_authentication(site, by=by)
        return page | {
            "lead": "Your device asks for your fingerprint, face or PIN.",
            "button": "Use passkey",
            "links": [Link("Enter a code", "?code")],
            "passkey_options": json.dumps(options),
        }

    form_class = PasskeyForm if uses_passkey else CodeForm
    return form_pages.handle(request, form_pages.TEMPLATE, form_class, submit, build_context)


@never_cache
@require_GET
def callback(request: PageRequest) -> HttpResponse:
    _require_provider()
    return_url = reverse("home")
    try:
        state = openid_connect.take_state(request)
        intent = state["data"]
        return_url = intent.get("next", return_url)
        identity, id_token = openid_connect.redeem(request, state)
        if "form" in intent:
            request.session[CONFIRMATION] = intent | {"claims": identity.claims}
            if _needs_second_factor(request):
                return redirect("sso-confirm")
        else:
            session.begin(request, _resolve_person(request, intent, identity), SignIn.Method.SSO)
            request.session[ID_TOKEN] = id_token
    except DomainError as error:
        return _redirect_with_error(request, error, return_url)
    return HttpResponseRedirect(return_url)


@never_cache
@require_POST
def sign_out(request: PageRequest) -> HttpResponse:
    """End the session, and then the one at the provider if the user came from there."""
    id_token = request.session.get(ID_TOKEN)
    auth.logout(request)
    if id_token and settings.OIDC_ISSUER and settings.OIDC_SIGN_OUT:
        try:
            if url := openid_connect.build_sign_out_url(request, id_token):
                return _leave(request, url)
        except NotAllowed:
            messages.warning(request, "You are signed out here, but your identity provider could not be reached.")
    return HttpResponseRedirect(session.get_next_page(request, default="sign-in"))


def _needs_second_factor(request: PageRequest) -> bool:
    if not single_sign_on.signs_with_second_factor() or not request.user.is_authenticated:
        return False
    return second_factors.has_any(get_user(request))


def _resolve_person(request: PageRequest, intent: dict[str, Any], identity: Identity) -> Person:
    if "invitation" in intent:
        return single_sign_on.accept_invitation(intent["invitation"], identity)
    if "connect" in intent and request.user.is_authenticated:
        return single_sign_on.connect(identity, by=get_user(request))
    try:
        return single_sign_on.authenticate(identity)
    except NotAllowed:
        attempts.record_failure(single_sign_on.find_owner(identity), "sso")
        raise


def _build_provider_url(request: PageRequest, intent: dict[str, Any], *, fresh: bool) -> str:
    _require_provider()
    can_ask_again = not single_sign_on.signs_with_second_factor()
    return openid_connect.build_authorization_url(request, intent, fresh=fresh and can_ask_again)


def _require_provider() -> None:
    if not settings.OIDC_ISSUER:
        raise Http404("single sign-on is not set up")


def _leave(request: PageRequest, url: str) -> HttpResponse:
    """Continue at the provider. The content security policy doesn't let a form redirect to another site."""
    context = {"title": "One moment", "lead": "Your identity provider opens next.", "links": [Link("Continue", url)]}
    response = render(request, "registration/step.html", context)
    response["Refresh"] = f"0; url={url}"
    response["Cache-Control"] = "no-store"
    return response


def _redirect_with_error(request: PageRequest, error: DomainError, return_url: str) -> HttpResponse:
    messages.error(request, f"{error.message} {error.fix}")
    return HttpResponseRedirect(return_url)
