"""Signing in with a password or a passkey. The session only begins after the second factor and a required change of
the password, so no other page has to check for them.
"""

import json
import time
from collections.abc import Iterator
from contextlib import contextmanager

from django.conf import settings
from django.contrib.auth.views import redirect_to_login
from django.http import HttpResponse, HttpResponseRedirect
from django.shortcuts import redirect
from django.urls import reverse

from console.accounts import session
from console.accounts.sign_in_forms import CodeForm, NewPasswordForm, PasskeyForm, SignInForm
from console.forms import form_pages
from console.forms.form_pages import FormData, Link
from console.requests import PageRequest
from registry.access import permissions
from registry.accounts import attempts, passkeys, passwords, second_factors
from registry.models import Passkey, Person, SignIn
from registry.support.errors import NotAllowed

PENDING = "pending_sign_in"
CHALLENGE = "passkey_to_sign_in"
MAX_PENDING_SECONDS = 10 * 60


def sign_in(request: PageRequest) -> HttpResponse:
    next_page = session.get_next_page(request)
    switches_person = settings.IS_DEMO and request.method == "POST"
    if request.user.is_authenticated and not switches_person:
        return HttpResponseRedirect(next_page)

    def submit(cleaned: FormData) -> HttpResponse:
        with _count_blocked_attempts():
            person = passwords.authenticate(cleaned["username"], cleaned["password"])
        if second_factors.has_any(person):
            return _continue_at("sign-in-code", request, person, SignIn.Method.SECOND_FACTOR, next_page)
        return _finish(request, person, SignIn.Method.PASSWORD, next_page)

    template = "registration/sign_in.html"
    context = {"next": next_page, "provider": session.get_provider_name()}
    return form_pages.handle(request, template, SignInForm, submit, lambda: context)


def code(request: PageRequest) -> HttpResponse:
    person = _get_pending_person("sign-in-code", request)
    if person is None:
        return redirect("sign-in")
    next_page = request.session[PENDING]["next"]

    def submit(cleaned: FormData) -> HttpResponse:
        with _count_blocked_attempts():
            second_factors.check_code(person, cleaned["code"])
        return _finish(request, person, SignIn.Method.SECOND_FACTOR, next_page)

    def build_context() -> FormData:
        passkey_link = Link("Use a passkey", reverse("sign-in-passkey", query={"next": next_page}))
        return {
            "title": "Confirm it's you",
            "lead": "Your account has a second factor.",
            "button": "Sign in",
            "links": [passkey_link] if Passkey.objects.filter(person=person).exists() else [],
            "note": "Lost your device and your recovery codes? Ask an administrator for a new invitation.",
        }

    return form_pages.handle(request, "registration/step.html", CodeForm, submit, build_context)


def passkey(request: PageRequest) -> HttpResponse:
    site = session.get_origin(request)

    def submit(cleaned: FormData) -> HttpResponse:
        with _count_blocked_attempts():
            person = passkeys.authenticate(site, request.session.pop(CHALLENGE, {}), cleaned["answer"])
        return _finish(request, person, SignIn.Method.PASSKEY, session.get_next_page(request))

    def build_context() -> FormData:
        options, request.session[CHALLENGE] = passkeys.start_authentication(site)
        return {
            "title": "Sign in with a passkey",
            "lead": "Your device asks for your fingerprint, face or PIN.",
            "button": "Use passkey",
            "links": [Link("Back to sign-in", reverse("sign-in"))],
            "passkey_options": json.dumps(options),
        }

    return form_pages.handle(request, "registration/step.html", PasskeyForm, submit, build_context)


def new_password(request: PageRequest) -> HttpResponse:
    """Replace a password that someone else has set."""
    person = _get_pending_person("sign-in-new-password", request)
    if person is None:
        return redirect("sign-in")
    pending = request.session[PENDING]

    def submit(cleaned: FormData) -> HttpResponse:
        return _finish(
            request, passwords.change(cleaned["new_password"], by=person), pending["method"], pending["next"]
        )

    context = {
        "title": "Choose a new password",
        "lead": "Someone else has set your password. It confirms your signatures, so choose one that only you know.",
        "button": "Change password",
        "owner": person,
    }
    return form_pages.handle(request, "registration/step.html", NewPasswordForm, submit, lambda: context)


def admin_sign_in(request: PageRequest) -> HttpResponse:
    """Replace the sign-in page of Django's admin, which has neither second factors nor limits."""
    if request.user.is_authenticated and not permissions.may_open_admin(request.user):
        raise NotAllowed("Only internal staff can open the administration.", "Ask an administrator.")
    return redirect_to_login(session.get_next_page(request, default="admin:index"))


def _finish(request: PageRequest, person: Person, method: str, next_page: str) -> HttpResponse:
    if person.must_change_password:
        return _continue_at("sign-in-new-password", request, person, method, next_page)
    session.begin(request, person, method)
    return HttpResponseRedirect(next_page)


def _continue_at(step: str, request: PageRequest, person: Person, method: str, next_page: str) -> HttpResponse:
    """Remember for a few minutes who is signing in, without signing them in, and lead to the page `step`."""
    request.session.flush()
    request.session[PENDING] = {
        "step": step,
        "person": person.pk,
        "password": person.get_session_auth_hash(),
        "method": method,
        "next": next_page,
        "expires_at": time.time() + MAX_PENDING_SECONDS,
    }
    return redirect(step)


def _get_pending_person(step: str, request: PageRequest) -> Person | None:
    """Return the user who has passed the steps before this one, unless their password has changed since."""
    pending = request.session.get(PENDING)
    if not pending or pending["step"] != step or pending["expires_at"] < time.time():
        return None
    person = Person.objects.filter(pk=pending["person"], is_active=True).first()
    return person if person and person.get_session_auth_hash() == pending["password"] else None


@contextmanager
def _count_blocked_attempts() -> Iterator[None]:
    """Blocked attempts are only counted in the metric, so that they can't fill the audit log."""
    try:
        yield
    except attempts.TooManyAttempts:
        attempts.FAILURES.labels("blocked").inc()
        raise
