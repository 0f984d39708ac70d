"""The page that sets up an empty registry, and the organisation's page with its custom fields and tags."""

import functools

from django.contrib import messages
from django.db import transaction
from django.db.models import OuterRef
from django.http import HttpResponse
from django.shortcuts import redirect
from django.views.decorators.http import require_POST

from console.accounts import session
from console.current_user import get_user
from console.forms import edit_pages, form_pages
from console.forms.form_pages import FormData
from console.forms.uploads import read_upload
from console.lists.listings import read_cursor
from console.requests import PageRequest
from console.set_up.forms import FirstAccountForm, NameForm, SetUpForm
from registry.access import permissions
from registry.accounts import passwords
from registry.models import (
    CustomField,
    Organisation,
    Page,
    Person,
    ReviewMode,
    SignIn,
    Tag,
    Tagging,
    count_capped,
    paginate,
)
from registry.set_up import organisation
from registry.support.errors import Invalid

MAX_COUNT = 1_000


def set_up(request: PageRequest) -> HttpResponse:
    by = get_user(request)
    permissions.require_organisation_editor(by)
    if not organisation.needs_set_up():
        return redirect("organisation")

    def submit(cleaned: FormData) -> HttpResponse:
        organisation.set_up(**cleaned, by=by)
        return _leave_set_up(request, cleaned["review_mode"])

    form = functools.partial(SetUpForm, initial={"own_name": by.get_full_name(), "email": by.email})
    return form_pages.handle(request, "console/set_up/set_up.html", form, submit)


def set_up_with_first_account(request: PageRequest, owner: Person, token: str) -> HttpResponse:
    """Accept the invitation of an empty registry's administrator, and set the registry up."""

    def submit(cleaned: FormData) -> HttpResponse:
        with transaction.atomic():
            person = passwords.accept_invitation(token, cleaned.pop("new_password"))
            organisation.set_up(**cleaned, by=person)
        session.begin(request, Person.objects.get(pk=person.pk), SignIn.Method.PASSWORD)
        return _leave_set_up(request, cleaned["review_mode"])

    form = functools.partial(FirstAccountForm, initial={"own_name": owner.get_full_name(), "email": owner.email})
    return form_pages.handle(request, "console/set_up/set_up.html", form, submit, lambda: {"owner": owner})


def _leave_set_up(request: PageRequest, review_mode: str) -> HttpResponse:
    messages.success(request, "The registry is set up. You can write and approve design records.")
    return redirect("integration-new" if review_mode == ReviewMode.ALONE else "home")


def edit(request: PageRequest) -> HttpResponse:
    """Show the custom fields and tags to everyone. Administrators change the name here."""
    by = get_user(request)
    may_manage = permissions.may_manage_catalog(by)
    needs_set_up = may_manage and organisation.needs_set_up()
    if request.method == "POST":
        permissions.require_organisation_editor(by)
        if needs_set_up:
            return redirect("set-up")
    current = (Organisation.objects.first() if may_manage else None) or Organisation()

    def submit(cleaned: FormData) -> HttpResponse:
        organisation.change(name=cleaned["name"], by=by)
        messages.success(request, "The name is saved.")
        return redirect("organisation")

    def build_context() -> FormData:
        return {
            "organisation": current,
            "may_manage": may_manage,
            "needs_set_up": needs_set_up,
            "fields": CustomField.objects.all(),
            "page": _paginate_tags(read_cursor(request.GET)),
            "counted_up_to": MAX_COUNT,
        }

    return edit_pages.handle(
        request,
        "console/set_up/organisation.html",
        NameForm,
        submit,
        build_context,
        row=current,
        build_initial=vars,
        lock=lambda _: organisation.lock(),
    )


@require_POST
def set_logo(request: PageRequest) -> HttpResponse:
    by = get_user(request)
    permissions.require_organisation_editor(by)
    if organisation.needs_set_up():
        return redirect("set-up")
    try:
        organisation.set_logo(read_upload(request) or ("The logo", b""), by=by)
    except Invalid as error:
        problem = error.problems[0]
        messages.error(request, f"{problem.path} {problem.message}. {problem.fix}")
    else:
        messages.success(request, "The logo is saved.")
    return redirect("organisation")


@require_POST
def remove_logo(request: PageRequest) -> HttpResponse:
    by = get_user(request)
    permissions.require_organisation_editor(by)
    if organisation.needs_set_up():
        return redirect("set-up")
    organisation.set_logo(None, by=by)
    messages.success(request, "The logo is removed.")
    return redirect("organisation")


@require_POST
def hide_steps(request: PageRequest) -> HttpResponse:
    organisation.hide_set_up_list(by=get_user(request))
    return redirect("home")


def _paginate_tags(cursor: str) -> Page[Tag]:
    """Return a page of tags, each with its number of integrations."""
    uses = Tagging.objects.filter(tag=OuterRef("pk")).order_by("integration").values("integration")
    used_tags = Tag.objects.in_use().annotate(count=count_capped(uses, up_to=MAX_COUNT))
    return paginate(used_tags, order="slug", cursor=cursor)
