"""What only a superuser may change about an account."""

from functools import partial
from typing import Any

from django import forms
from django.contrib import messages
from django.http import HttpResponse, QueryDict
from django.shortcuts import get_object_or_404, redirect
from django.urls import reverse

from console.accounts.people_forms import ProfileForm
from console.accounts.sign_in_forms import NewPasswordForm
from console.current_user import get_user
from console.forms import edit_pages, form_pages
from console.forms.form_pages import FormData, Link
from console.requests import PageRequest
from registry.access import permissions
from registry.accounts import grants, passwords, people
from registry.models import Person


class CorrectionForm(ProfileForm):
    username = forms.CharField(max_length=150)

    def __init__(self, *args: Any, **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        self.fields["name"].required = self.fields["email"].required = False
        self.fields["shares_email"].label = "Use this address anyway"


class GrantsForm(forms.Form):
    is_superuser = forms.BooleanField(label="Superuser", required=False, help_text="Can take over any account.")
    is_staff = forms.BooleanField(label="Staff", required=False, help_text="Can open /admin/.")

    def __init__(self, sent: QueryDict | None, *, initial: FormData, person: Person) -> None:
        super().__init__(sent, initial=initial)
        offered = (*grants.select_useful_permissions(), *person.user_permissions.all())
        choices = {permission.codename: grants.describe_permission(permission) for permission in offered}
        self.fields["codenames"] = forms.MultipleChoiceField(
            label="Direct permissions", choices=choices.items(), required=False, widget=forms.CheckboxSelectMultiple
        )


def correct(request: PageRequest, key: int) -> HttpResponse:
    person, by = _find_person(request, key), get_user(request)

    def submit(cleaned: FormData) -> HttpResponse:
        grants.change_username(person, cleaned["username"], by=by)
        people.change_profile(person, name=cleaned["name"], email=cleaned["email"], by=by)
        return _confirm(request, key, "The account is corrected.")

    lead = "Both the old and the new address are notified. Existing signatures keep the old name."
    context = partial(_build_context, person, "Correct the account", lead)
    return edit_pages.handle(
        request,
        form_pages.TEMPLATE,
        CorrectionForm,
        submit,
        context,
        row=person,
        build_initial=_describe_profile,
        lock=lambda _: people.lock_person(person, by=by),
    )


def grant(request: PageRequest, key: int) -> HttpResponse:
    person = _find_person(request, key)

    def submit(cleaned: FormData) -> HttpResponse:
        chosen = grants.Grants(cleaned["is_superuser"], cleaned["is_staff"], frozenset(cleaned["codenames"]))
        grants.change(person, chosen, by=get_user(request))
        return _confirm(request, key, "The rights are saved.")

    context = partial(_build_context, person, "Rights in addition to roles", "Prefer a role where one fits.")
    return edit_pages.handle(
        request,
        form_pages.TEMPLATE,
        partial(GrantsForm, person=person),
        submit,
        context,
        row=person,
        build_initial=_describe_grants,
        lock=lambda _: people.lock_person(person, by=get_user(request)),
    )


def set_password(request: PageRequest, key: int) -> HttpResponse:
    person = _find_person(request, key)

    def submit(cleaned: FormData) -> HttpResponse:
        passwords.set_temporary(person, cleaned["new_password"], by=get_user(request))
        return _confirm(request, key, "The temporary password is set.")

    lead = "This ends their sessions. They have to replace the password at their next sign-in."
    context = partial(_build_context, person, "Set a temporary password", lead)
    return form_pages.handle(request, form_pages.TEMPLATE, NewPasswordForm, submit, context)


def _describe_profile(person: Person) -> FormData:
    return {"name": person.get_full_name(), "email": person.email, "username": person.username}


def _describe_grants(person: Person) -> FormData:
    granted = grants.load(person)
    return {"is_superuser": granted.is_superuser, "is_staff": granted.is_staff, "codenames": sorted(granted.codenames)}


def _find_person(request: PageRequest, key: int) -> Person:
    permissions.require_superuser(get_user(request))
    return get_object_or_404(Person, pk=key)


def _build_context(person: Person, title: str, lead: str) -> dict[str, Any]:
    return {"title": title, "lead": lead, "crumb": Link(person.name, reverse("person", args=[person.pk]))}


def _confirm(request: PageRequest, key: int, message: str) -> HttpResponse:
    messages.success(request, message)
    return redirect("person", key)
