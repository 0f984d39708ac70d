"""The page that accepts an invitation. The first account also sets the registry up."""

from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import redirect

from console.accounts import session, single_sign_on
from console.accounts.links import render_expired
from console.accounts.sign_in_forms import NewPasswordForm
from console.forms import form_pages
from console.forms.form_pages import FormData
from console.requests import PageRequest
from console.set_up.organisation import set_up_with_first_account
from registry.access import permissions
from registry.models import SignIn
from registry.services.accounts import links, passwords
from registry.services.set_up import organisation
from registry.support.errors import NotAllowed


def accept(request: PageRequest) -> HttpResponse:
    token = request.GET.get("token", "")
    try:
        owner = links.INVITATION.find_owner(token)
    except NotAllowed as error:
        return render_expired(request, error)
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
