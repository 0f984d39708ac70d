"""The list of people and teams, and its export."""

from collections.abc import Iterator
from typing import Any

from allauth.socialaccount.models import SocialAccount
from django.conf import settings
from django.db.models import Exists, OuterRef, Prefetch, Q, QuerySet
from django.http import HttpResponse
from django.http.response import HttpResponseBase
from django.shortcuts import render
from django.urls import reverse
from django.views.decorators.http import require_safe

from console.accounts import access, session
from console.current_user import get_user
from console.lists.list_exports import Row, make_writer
from console.requests import PageRequest
from registry.access import permissions
from registry.accounts import holdings
from registry.models import AuthenticatorApp, Membership, Page, Passkey, Person, Team, paginate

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


@require_safe
def export(request: PageRequest, format: str) -> HttpResponseBase:  # noqa: A002 - the address's own word
    """Export what the pages of all people show, with a row for each thing."""
    permissions.require_people_reader(get_user(request))
    return make_writer(request, format, "people")("access", _iter_export_rows())


def _iter_export_rows() -> Iterator[Row]:
    for kind in (holdings.ACCOUNT, *holdings.RIGHTS, *holdings.POSSESSIONS, *holdings.WORK):
        for username, is_active, holding in kind.iterate_all():
            account = {"username": username, "is_active": is_active}
            yield account | {"kind": kind.key, "name": holding.name, "detail": holding.detail}


def _paginate_people(search: str, cursor: str) -> Page[Any]:
    memberships = Prefetch("memberships", Membership.objects.select_related("team").order_by("team__name"))
    users = select_with_sign_in_methods().prefetch_related("groups", memberships)
    users = users.annotate(
        has_permissions=Exists(holdings.PERMISSIONS.select().filter(person=OuterRef("pk"))),
        has_tokens=Exists(holdings.TOKENS.select().filter(person=OuterRef("pk"))),
    )
    for word in search.split():
        users = users.filter(Q(*((f"{field}__icontains", word) for field in SEARCH_FIELDS), _connector=Q.OR))
    return paginate(users, order="username", cursor=cursor, size=PAGE_SIZE)


def find_mail_folder() -> str:
    """Return where e-mails are written instead of being sent, or "" if there is a mail server."""
    return str(settings.MAILERS["default"].get("OPTIONS", {}).get("file_path", ""))


def describe_invitation(email: str) -> str:
    if folder := find_mail_folder():
        return f"No mail server is set up (EMAIL_URL), so the invitation is written to a file in {folder}."
    return f"An invitation is on its way to {email}."


def select_with_sign_in_methods() -> QuerySet[Any]:
    return Person.objects.annotate(
        has_sso=Exists(SocialAccount.objects.filter(user=OuterRef("pk"))),
        has_app=Exists(AuthenticatorApp.objects.filter(person=OuterRef("pk"))),
        has_passkey=Exists(Passkey.objects.filter(person=OuterRef("pk"))),
    )
