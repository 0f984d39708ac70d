"""Pages that consist of one form and call one service."""

from collections.abc import Callable
from http import HTTPStatus
from typing import Any, NamedTuple

from django import forms
from django.http import HttpResponse
from django.shortcuts import render
from django.utils.cache import add_never_cache_headers

from console.forms.common import add_form_errors, get_form_status
from console.requests import PageRequest
from registry.accounts.attempts import TooManyAttempts
from registry.support.errors import DomainError

FormData = dict[str, Any]
TEMPLATE = "console/form.html"
"""For a page that is only a title, a sentence and a form."""


class Link(NamedTuple):
    label: str
    url: str


def handle(
    request: PageRequest,
    template: str,
    form_class: Callable[..., forms.BaseForm],
    submit: Callable[[FormData], HttpResponse],
    context: Callable[[], dict[str, Any]] = dict,
    *,
    catch: type[DomainError] = DomainError,
) -> HttpResponse:
    """Call `submit` with a valid form. Otherwise, or if it refuses, show the form with the reasons.

    A refusal of another type than `catch` leads to the error page.
    """
    form = form_class(request.POST if request.method == "POST" else None)
    response = None
    wait_seconds = 0
    try:
        response = submit(form.cleaned_data) if form.is_valid() else None
    except catch as error:
        add_form_errors(form, error)
        wait_seconds = error.wait_seconds if isinstance(error, TooManyAttempts) else 0
    if response is None:
        page_context = {"form": form, **context()}
        response = render(request, template, page_context, status=get_form_status(form))
    if wait_seconds:
        response.status_code = HTTPStatus.TOO_MANY_REQUESTS
        response["Retry-After"] = wait_seconds
    add_never_cache_headers(response)
    return response
