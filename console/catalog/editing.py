"""Forms for the catalog. Administrators edit systems, teams and environments; architects can add systems."""

from collections.abc import Callable
from typing import Any

from django import forms
from django.contrib import messages
from django.db.models import Model
from django.http import HttpResponse, QueryDict
from django.shortcuts import get_object_or_404, redirect
from django.urls import reverse

from console.catalog.forms import EnvironmentForm, SystemForm, TeamForm
from console.current_user import get_user
from console.forms import deletion_page, edit_pages, form_pages
from console.forms.form_pages import FormData, Link
from console.requests import PageRequest
from registry.access import permissions
from registry.catalog import entries, removal, taken_names
from registry.catalog.deletion_plans import DeletionPlan
from registry.design.record.findings import Problem
from registry.models import Environment, System, Team, locks
from registry.reorganising import systems
from registry.support.errors import Invalid, NotAllowed
from registry.support.names import derive_slug


def edit_system(request: PageRequest, slug: str = "") -> HttpResponse:
    return _edit(request, System, SystemForm, systems.save_system, slug)


def delete_system(request: PageRequest, slug: str) -> HttpResponse:
    return _delete(request, System, removal.plan_system_deletion, removal.delete_system, slug)


def delete_team(request: PageRequest, slug: str) -> HttpResponse:
    return _delete(request, Team, removal.plan_team_deletion, removal.delete_team, slug)


def delete_environment(request: PageRequest, slug: str) -> HttpResponse:
    return _delete(request, Environment, removal.plan_environment_deletion, removal.delete_environment, slug)


def _delete(
    request: PageRequest,
    model: type[Model],
    build_plan: Callable[[Any], DeletionPlan],
    delete: Callable[..., None],
    slug: str,
) -> HttpResponse:
    by = get_user(request)
    permissions.require_catalog_editor(by)
    instance: Any = get_object_or_404(model._default_manager.all(), slug=slug)
    noun = model.__name__.lower()

    def submit(seen_plan: str) -> HttpResponse:
        delete(instance, by=by, seen_plan=seen_plan)
        messages.success(request, f"{instance.name} is deleted.")
        return redirect(f"{noun}s")

    crumb = Link(instance.name, reverse(noun, args=[slug]))
    return deletion_page.handle(request, crumb, lambda: build_plan(instance), submit)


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
    noun = model.__name__.lower()

    def build_form(posted: QueryDict | None, initial: FormData | None = None) -> forms.Form:
        form: forms.Form = form_type(posted, initial=initial)
        form.fields["slug"].disabled = instance is not None
        form.fields["slug"].required = instance is not None
        return form

    def submit(cleaned: FormData) -> HttpResponse:
        cleaned["slug"] = cleaned["slug"] or derive_slug(cleaned["name"])
        if not instance and permissions.may_manage_catalog(by):
            _refuse_taken_slug(model, cleaned["name"], cleaned["slug"])
        save(**cleaned, by=by)
        messages.success(request, f"{cleaned['name']} is saved.")
        return redirect(noun, cleaned["slug"])

    context = {
        "title": f"Edit {instance.name}" if instance else f"New {noun}",
        "lead": "It can't be deleted once it has a release." if model is Environment and not instance else "",
        "crumb": Link(f"{noun.capitalize()}s", reverse(f"{noun}s")),
        "cancel_url": reverse(noun, args=[slug]) if instance else "",
        "links": [Link("Delete…", reverse(f"{noun}-delete", args=[slug]))] if instance else [],
    }
    if instance is None:
        return form_pages.handle(request, form_pages.TEMPLATE, build_form, submit, lambda: context)
    return edit_pages.handle(
        request,
        form_pages.TEMPLATE,
        build_form,
        submit,
        lambda: context,
        row=instance,
        build_initial=form_type.build_initial,
        lock=lambda cleaned: _lock(instance, cleaned),
    )


def _lock(entry: Model, cleaned: FormData) -> Model:
    """Take the locks of the entry's service, in its order."""
    rows = type(entry)._default_manager.select_for_update(no_key=True)
    if isinstance(entry, Environment):
        list(rows.order_by("pk"))
    if isinstance(entry, System):
        systems.lock_move(entry.slug, cleaned["team"])
    current = get_object_or_404(rows, pk=entry.pk)
    if isinstance(current, Team):
        locks.lock_members(current, joining=[*cleaned["leads"], *cleaned["members"]])
    return current


def _refuse_taken_slug(model: type[Model], name: str, slug: str) -> None:
    """For an administrator, the service would replace the values of the entry with this slug."""
    rows = model._default_manager.all()
    if holder := rows.filter(slug=slug).first():
        taken_names.refuse_taken(rows, name)
        fix = f"Choose another, or edit that {model.__name__.lower()}."
        raise Invalid([Problem("slug", f"{holder} has this slug", fix)])
