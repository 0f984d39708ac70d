"""Deactivating an account, letting its person in again, and locking a lost device out."""

from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import get_object_or_404, redirect
from django.urls import reverse
from django.views.decorators.http import require_POST

from console.accounts.people import describe_invitation
from console.current_user import get_user
from console.forms.action_forms import ActionForm, NumberListField, TextField
from console.requests import PageRequest
from registry.access import permissions
from registry.accounts import people, recovery
from registry.models import Person, Token
from registry.support.errors import DomainError


class TokenChoiceForm(ActionForm):
    tokens = TextField()
    kept_tokens = NumberListField()


def find_managed_person(request: PageRequest, key: int) -> Person:
    permissions.require_people_manager(get_user(request))
    return get_object_or_404(Person, pk=key)


@require_POST
def deactivate(request: PageRequest, key: int) -> HttpResponse:
    person = find_managed_person(request, key)
    people.set_active(person, is_active=False, by=get_user(request))
    messages.success(request, f"{person.name} is deactivated.")
    return redirect("person", key)


@require_POST
def reactivate(request: PageRequest, key: int) -> HttpResponse:
    person = find_managed_person(request, key)
    recovery.reactivate(person, kept_tokens=TokenChoiceForm.read(request)["kept_tokens"], by=get_user(request))
    messages.success(request, f"{person.name} is reactivated.")
    return redirect("person", key)


@require_POST
def invite_again(request: PageRequest, key: int) -> HttpResponse:
    person = find_managed_person(request, key)
    answer = TokenChoiceForm.read(request)["tokens"]
    if answer not in ("keep", "revoke") and person.tokens.filter(Token.is_valid_now()).exists():
        raise DomainError(
            f"{person.name} has personal tokens.", "Open their page again, and keep or revoke the tokens."
        )
    recovery.invite_again(person, revokes_tokens=answer != "keep", by=get_user(request))
    messages.success(request, describe_invitation(person.email))
    return redirect("person", key)


@require_POST
def lock_out_lost_device(request: PageRequest, key: int) -> HttpResponse:
    person = find_managed_person(request, key)
    recovery.lock_out_lost_device(person, by=get_user(request))
    invitation = "No invitation was sent: that needs an active account, its e-mail address and PUBLIC_URL."
    if recovery.can_be_invited(person):
        invitation = describe_invitation(person.email)
    messages.success(request, f"The sessions and personal tokens of {person.name} have ended. {invitation}")
    return redirect(reverse("person", args=[key], query={"lost": 1}))
