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
        initial = build_initial(current)
        form = form_class(posted, initial=initial)
        form.fields["etag"] = forms.CharField(widget=forms.HiddenInput, required=False, initial=_hash(initial))
        return form

    def submit_if_unchanged(cleaned: FormData) -> HttpResponse:
        with transaction.atomic():
            current = lock(cleaned)
            if cleaned.pop("etag") == _hash(build_initial(current)):
                return submit(cleaned)
        messages.error(
            request, "Nothing was saved, because this changed while the form was open. Check it, and save again."
        )
        page_context = {"form": build_form(None, current), "is_stale": True, **context()}
        return render(request, template, page_context, status=HTTPStatus.CONFLICT)

    return form_pages.handle(request, template, build_form, submit_if_unchanged, context, catch=catch)


def _hash(initial: FormData) -> str:
    serialized = json.dumps(initial, sort_keys=True, default=lambda related_row: related_row.pk)
    return hashlib.sha256(serialized.encode()).hexdigest()[:32]
