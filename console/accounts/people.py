"""People and teams. Administrators invite users, set their roles and teams, and deactivate them."""

import functools
from typing import Any

from allauth.socialaccount.models import SocialAccount
from django.conf import settings
from django.contrib import messages
from django.db import transaction
from django.db.models import Exists, OuterRef, Prefetch, Q, QuerySet
from django.http import HttpResponse
from django.shortcuts import get_object_or_404, redirect, render
from django.urls import reverse
from django.views.decorators.http import require_POST, require_safe

from console.accounts import access, people_forms, session
from console.current_user import get_user
from console.forms import form_pages
from console.forms.form_pages import FormData, Link
from console.requests import PageRequest
from registry.access import permissions
from registry.models import AuthenticatorApp, Membership, Page, Passkey, Person, Review, Team, paginate
from registry.services.accounts import people
from registry.services.operations import delivery_problems
from registry.support.shortening import shorten

MAX_REVIEWS = 20
SEARCH_FIELDS = ("username", "first_name", "last_name", "email")
PAGE_SIZE = 25


@require_safe
def people_and_teams(request: PageRequest) -> HttpResponse:
    """Show teams and roles to everyone, and people to administrators and auditors."""
    by = get_user(request)
    may_manage = permissions.may_manage_catalog(by)
    may_read_people = may_manage or permissions.may_read_people(by)
    search = request.GET.get("q", "").replace("\x00", "")[:200]
    context = {
        "teams": paginate(Team.objects.all(), order="name", size=PAGE_SIZE),
        "page": _paginate_people(search, request.GET.get("cursor", "")) if may_read_people else None,
        "search": search,
        "may_manage": may_manage,
        "may_read_people": may_read_people,
        "provider": session.get_provider_name(),
        "callback_url": (settings.PUBLIC_URL or request.build_absolute_uri("/")).rstrip("/") + reverse("sso-callback"),
        **access.build_context(by, may_manage=may_manage),
    }
    return render(request, "console/accounts/people.html", context)


def invite(request: PageRequest) -> HttpResponse:
    by = get_user(request)
    permissions.require_people_manager(by)

    def submit(cleaned: FormData) -> HttpResponse:
        rights = people_forms.parse_access(cleaned)
        people.invite(username=cleaned["username"], name=cleaned["name"], email=cleaned["email"], access=rights, by=by)
        messages.success(request, describe_invitation(cleaned["email"]))
        return redirect("people")

    context = {
        "title": "Invite someone",
        "lead": "They get a link by e-mail to set up their account. It works for 7 days.",
        "button": "Send invitation",
        "crumb": Link("People and teams", reverse("people")),
    }
    return form_pages.handle(request, form_pages.TEMPLATE, people_forms.InvitationForm, submit, lambda: context)


def person(request: PageRequest, key: int) -> HttpResponse:
    user = get_object_or_404(_select_manageable_people(request), pk=key)
    is_invited = user.email and not (user.is_machine or user.is_superuser or people.is_set_up(user))

    @transaction.atomic
    def submit(cleaned: FormData) -> HttpResponse:
        people.change_access(user, people_forms.parse_access(cleaned), by=get_user(request))
        if is_invited:
            people.change_profile(user, name=cleaned["name"], email=cleaned["email"], by=get_user(request))
            if user.is_active and cleaned["email"] != user.email:
                messages.success(request, describe_invitation(cleaned["email"]))
        messages.success(request, f"The access of {cleaned.get('name', user.name)} is saved.")
        return redirect("people")

    form_class = people_forms.InvitedPersonForm if is_invited else people_forms.AccessForm
    form = functools.partial(form_class, initial=people_forms.build_initial(user))
    return form_pages.handle(request, "console/accounts/person.html", form, submit, lambda: _describe_warnings(user))


def _describe_warnings(user: Person) -> dict[str, Any]:
    """Return what their page warns of: an e-mail that was refused, and what depends on them."""
    others = Person.objects.filter(is_active=True).exclude(pk=user.pk)
    other_leads = Membership.objects.filter(team=OuterRef("team"), is_lead=True, person__in=others)
    led = user.memberships.filter(is_lead=True).annotate(has_other_lead=Exists(other_leads)).select_related("team")
    return {
        "person": user,
        "led": led.order_by("has_other_lead", "team__name"),
        "last_in": user.groups.exclude(Exists(others.filter(groups=OuterRef("pk")))),
        "reviews": shorten(
            Review.objects.waiting_for(user).values("integration__name", "integration__slug"), MAX_REVIEWS, "reviews"
        ),
        "has_late_mail": delivery_problems.has_late_mail(user),
        "refused_mail": delivery_problems.find_refused_mail(user),
    }


@require_POST
def deactivate(request: PageRequest, key: int) -> HttpResponse:
    user = get_object_or_404(_select_manageable_people(request), pk=key)
    people.set_active(user, is_active=False, by=get_user(request))
    messages.success(request, f"{user.name} is deactivated.")
    return redirect("person", key)


@require_POST
def reactivate(request: PageRequest, key: int) -> HttpResponse:
    user = get_object_or_404(_select_manageable_people(request), pk=key)
    people.set_active(user, is_active=True, by=get_user(request))
    messages.success(request, f"{user.name} is reactivated.")
    return redirect("person", key)


@require_POST
def invite_again(request: PageRequest, key: int) -> HttpResponse:
    user = get_object_or_404(_select_manageable_people(request), pk=key)
    people.invite_again(user, by=get_user(request))
    messages.success(request, describe_invitation(user.email))
    return redirect("person", key)


def _paginate_people(search: str, cursor: str) -> Page[Any]:
    memberships = Prefetch("memberships", Membership.objects.select_related("team").order_by("team__name"))
    users = _select_with_sign_in_methods().prefetch_related("groups", memberships)
    for word in search.split():
        users = users.filter(Q(*((f"{field}__icontains", word) for field in SEARCH_FIELDS), _connector=Q.OR))
    return paginate(users, order="username", cursor=cursor, size=PAGE_SIZE)


def describe_invitation(email: str) -> str:
    if settings.EMAIL_BACKEND.endswith("filebased.EmailBackend"):
        folder = settings.EMAIL_FILE_PATH
        return f"No mail server is set up (EMAIL_URL), so the invitation is written to a file in {folder}."
    return f"An invitation is on its way to {email}."


def _select_manageable_people(request: PageRequest) -> QuerySet[Any]:
    """Select all users with how they sign in, if the signed-in user may manage them."""
    permissions.require_people_manager(get_user(request))
    return _select_with_sign_in_methods()


def _select_with_sign_in_methods() -> QuerySet[Any]:
    return Person.objects.annotate(
        has_sso=Exists(SocialAccount.objects.filter(user=OuterRef("pk"))),
        has_app=Exists(AuthenticatorApp.objects.filter(person=OuterRef("pk"))),
        has_passkey=Exists(Passkey.objects.filter(person=OuterRef("pk"))),
    )
