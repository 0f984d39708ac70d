"""Forms that send all values of a row again. An older tab would undo what a colleague has changed since."""

import hashlib
import json
from collections.abc import Callable
from http import HTTPStatus
from typing import Any, TypeVar

from django import forms
from django.contrib import messages
from django.db import transaction
from django.db.models import Model
from django.http import HttpResponse, QueryDict
from django.shortcuts import render

from console.forms import form_pages
from console.forms.form_pages import FormData
from console.requests import PageRequest
from registry.design.diff.consequence import format_names
from registry.support.errors import DomainError

Row = TypeVar("Row", bound=Model)


def handle(
    request: PageRequest,
    template: str,
    form_class: Callable[..., forms.Form],
    submit: Callable[[FormData], HttpResponse],
    context: Callable[[], dict[str, Any]],
    *,
    row: Row,
    build_initial: Callable[[Row], FormData],
    lock: Callable[[FormData], Row],
    catch: type[DomainError] = DomainError,
) -> HttpResponse:
    """Like `form_pages.handle`, but only save if the row is as the form showed it. `lock` returns it as stored now."""

    def build_form(posted: QueryDict | None, current: Row = row) -> forms.Form:
        form = form_class(posted, initial=build_initial(current))
        form.fields["etag"] = forms.CharField(widget=forms.HiddenInput, required=False, initial=_build_etag(form))
        return form

    def submit_if_unchanged(cleaned: FormData) -> HttpResponse:
        etag = cleaned.pop("etag")
        with transaction.atomic():
            form = build_form(None, lock(cleaned))
            if etag == form["etag"].initial:
                return submit(cleaned)
        labels = _keep_typed_values(form, form_class(request.POST, initial=form.initial), etag)
        changes = format_names(f"“{label}”" for label in labels) or "this form"
        messages.error(
            request, f"Nothing was saved, because someone has changed {changes}. Check the values, and save again."
        )
        return render(request, template, {"form": form, "is_stale": True, **context()}, status=HTTPStatus.CONFLICT)

    return form_pages.handle(request, template, build_form, submit_if_unchanged, context, catch=catch)


def _keep_typed_values(form: forms.Form, posted_form: forms.Form, etag: str) -> list[str]:
    """Copy what was typed into `form`, except where a colleague has changed a field. Return those fields' labels."""
    labels = []
    for field in form.visible_fields():
        if _hash_initial(form, field.name) in etag.split():
            form.initial[field.name] = posted_form[field.name].value()
        else:
            labels.append(str(field.label))
    return labels


def _build_etag(form: forms.Form) -> str:
    """Hash each value separately, so that a conflict can be traced to its field."""
    return " ".join(_hash_initial(form, name) for name in form.fields)


def _hash_initial(form: forms.Form, name: str) -> str:
    serialized = json.dumps([name, form.initial.get(name)], default=lambda related_row: related_row.pk)
    return hashlib.sha256(serialized.encode()).hexdigest()[:16]
