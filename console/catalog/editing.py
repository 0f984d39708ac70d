"""Forms for the catalog. Administrators edit systems, teams and environments; architects can add systems."""

from collections.abc import Callable
from typing import Any

from django import forms
from django.contrib import messages
from django.db.models import Model
from django.http import HttpResponse
from django.shortcuts import get_object_or_404, redirect, render

from console.catalog.forms import EnvironmentForm, SystemForm, TeamForm
from console.current_user import get_user
from console.forms import add_form_errors
from console.requests import PageRequest
from registry.access import permissions
from registry.models import Environment, System, Team
from registry.services.catalog import entries
from registry.support.errors import DomainError, NotAllowed


def edit_system(request: PageRequest, slug: str = "") -> HttpResponse:
    return _edit(request, System, SystemForm, entries.save_system, slug)


def edit_team(request: PageRequest, slug: str = "") -> HttpResponse:
    return _edit(request, Team, TeamForm, entries.save_team, slug)


def edit_environment(request: PageRequest, slug: str = "") -> HttpResponse:
    return _edit(request, Environment, EnvironmentForm, entries.save_environment, slug)


def _edit(
    request: PageRequest, model: type[Model], form_type: Any, save: Callable[..., Any], slug: str
) -> HttpResponse:
    by = get_user(request)
    may_add = model is System and not slug and permissions.may_add_system(by)
    if not may_add and not permissions.may_manage_catalog(by):
        raise NotAllowed("Only administrators can change the catalog.", "Ask an administrator.")
    instance: Any = get_object_or_404(model._default_manager.all(), slug=slug) if slug else None
    form: forms.Form = form_type(request.POST or None, initial=form_type.build_initial(instance) if instance else None)
    if instance:
        form.fields["slug"].disabled = True
    if request.method == "POST" and form.is_valid() and _try_save(form, save, by):
        messages.success(request, f"{form.cleaned_data['name']} is saved.")
        return redirect(model._meta.model_name or "", form.cleaned_data["slug"])
    context = {
        "form": form,
        "instance": instance,
        "noun": model._meta.verbose_name,
        "back": f"{model._meta.model_name}s",
    }
    return render(request, "console/catalog/edit.html", context, status=400 if form.errors else 200)


def _try_save(form: forms.Form, save: Callable[..., Any], by: Any) -> bool:
    """Save the form. Return whether it was accepted; otherwise, the problems are added to the fields."""
    try:
        save(**form.cleaned_data, by=by)
    except DomainError as error:
        add_form_errors(form, error)
    return form.is_valid()
