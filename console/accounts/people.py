"""The pages on which administrators invite users, set their roles and teams, and deactivate them."""

import functools
from typing import Any

from allauth.socialaccount.models import SocialAccount
from django.contrib import messages
from django.db.models import Exists, OuterRef, Prefetch, Q, QuerySet
from django.http import HttpResponse
from django.shortcuts import get_object_or_404, redirect, render
from django.views.decorators.http import require_POST

from console.accounts import form_pages, people_forms
from console.accounts.form_pages import Given
from console.people import signed_in
from console.requests import PageRequest
from registry import permissions
from registry.models import AuthenticatorApp, Membership, Passkey, Person, paginate
from registry.services.accounts import people

SEARCHED = ("username", "first_name", "last_name", "email")


def everyone(request: PageRequest) -> HttpResponse:
    by = signed_in(request)
    may_manage = permissions.may_manage_catalog(by)
    if not may_manage:
        permissions.require_people_reader(by)
    memberships = Prefetch("memberships", Membership.objects.select_related("team").order_by("team__name"))
    found = _with_sign_in().prefetch_related("groups", memberships)
    search = request.GET.get("q", "").replace("\x00", "")[:200]
    for word in search.split()[:8]:
        found = found.filter(Q(*((f"{field}__icontains", word) for field in SEARCHED), _connector=Q.OR))
    page = paginate(found, order="username", cursor=request.GET.get("cursor", ""))
    return render(request, "console/accounts/people.html", {"page": page, "search": search, "may_manage": may_manage})


def invite(request: PageRequest) -> HttpResponse:
    by = signed_in(request)
    permissions.require_people_manager(by)

    def submit(given: Given) -> HttpResponse:
        access = people_forms.access_in(given)
        people.invite(username=given["username"], name=given["name"], email=given["email"], access=access, by=by)
        messages.success(request, f"An invitation is on its way to {given['email']}.")
        return redirect("people")

    return form_pages.answer(request, "console/accounts/invite.html", people_forms.InvitationForm, submit)


def person(request: PageRequest, key: int) -> HttpResponse:
    shown = get_object_or_404(_people(request), pk=key)

    def submit(given: Given) -> HttpResponse:
        people.change_access(shown, people_forms.access_in(given), by=signed_in(request))
        messages.success(request, f"The access of {shown.name} is saved.")
        return redirect("people")

    form = functools.partial(people_forms.AccessForm, initial=people_forms.initial(people.get_access(shown)))
    return form_pages.answer(request, "console/accounts/person.html", form, submit, lambda: {"person": shown})


@require_POST
def set_active(request: PageRequest, key: int) -> HttpResponse:
    shown, is_active = get_object_or_404(_people(request), pk=key), "reactivate" in request.POST
    people.set_active(shown, is_active=is_active, by=signed_in(request))
    messages.success(request, f"{shown.name} is {'reactivated' if is_active else 'deactivated'}.")
    return redirect("person", key)


@require_POST
def invite_again(request: PageRequest, key: int) -> HttpResponse:
    shown = get_object_or_404(_people(request), pk=key)
    people.invite_again(shown, by=signed_in(request))
    messages.success(request, f"An invitation is on its way to {shown.email}.")
    return redirect("person", key)


def _people(request: PageRequest) -> QuerySet[Any]:
    """Select all users with how they sign in, if the signed-in user may manage them."""
    permissions.require_people_manager(signed_in(request))
    return _with_sign_in()


def _with_sign_in() -> QuerySet[Any]:
    return Person.objects.annotate(
        has_sso=Exists(SocialAccount.objects.filter(user=OuterRef("pk"))),
        has_app=Exists(AuthenticatorApp.objects.filter(person=OuterRef("pk"))),
        has_passkey=Exists(Passkey.objects.filter(person=OuterRef("pk"))),
    )
