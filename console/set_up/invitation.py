"""The page that accepts an invitation. The first account also sets the registry up."""

from collections.abc import Callable
from functools import wraps

from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import redirect
from django.views.decorators.http import require_POST

from console.accounts import session, single_sign_on
from console.accounts.links import render_expired
from console.accounts.sign_in_forms import NewPasswordForm
from console.forms import form_pages
from console.forms.form_pages import FormData
from console.requests import PageRequest, View
from console.set_up.organisation import set_up_with_first_account
from registry.access import permissions
from registry.accounts import links, passwords, people
from registry.models import Person, SignIn
from registry.set_up import organisation
from registry.support.errors import NotAllowed


def _with_invitation(action: Callable[[PageRequest, Person, str], HttpResponse]) -> View:
    """Give an action the invited person and the token, or answer that the link has expired."""

    @wraps(action)
    def view(request: PageRequest) -> HttpResponse:
        token = request.GET.get("token", "")
        try:
            owner = links.INVITATION.find_owner(token)
        except NotAllowed as error:
            return render_expired(request, error)
        return action(request, owner, token)

    return view


@_with_invitation
def accept(request: PageRequest, owner: Person, token: str) -> HttpResponse:
    is_first_account = permissions.may_manage_catalog(owner) and organisation.needs_set_up()
    if is_first_account and not session.get_provider_name():
        return set_up_with_first_account(request, owner, token)
    return _handle_password(request, owner, token)


@require_POST
@_with_invitation
def set_password(request: PageRequest, owner: Person, token: str) -> HttpResponse:
    """Set up the account alone, even if it is the first."""
    return _handle_password(request, owner, token)


@require_POST
@_with_invitation
def accept_with_single_sign_on(request: PageRequest, owner: Person, token: str) -> HttpResponse:
    return single_sign_on.connect(request, invitation=token)


def _handle_password(request: PageRequest, owner: Person, token: str) -> HttpResponse:
    context = {
        "person": owner,
        "provider": session.get_provider_name(),
        "needs_group": people.returns_only_with_group(owner),
    }

    def submit(cleaned: FormData) -> HttpResponse:
        session.begin(request, passwords.accept_invitation(token, cleaned["new_password"]), SignIn.Method.PASSWORD)
        messages.success(request, "Your account is ready. You can add a second factor under Account.")
        return redirect("home")

    return form_pages.handle(request, "registration/invitation.html", NewPasswordForm, submit, lambda: context)
