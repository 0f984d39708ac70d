"""Addresses that the last release wrote into mails, chats and the output of its command line."""

from django.http import HttpResponse
from django.shortcuts import redirect
from django.views.decorators.http import require_safe

from console.authoring.descriptions import build_list_url
from console.integration import subject
from console.requests import PageRequest
from registry.support.page_paths import build_checks_path


@require_safe
def redirect_to_checks(request: PageRequest, slug: str) -> HttpResponse:
    return redirect(build_checks_path(subject.find(slug).slug))


@require_safe
def redirect_to_descriptions(request: PageRequest, slug: str) -> HttpResponse:
    return redirect(build_list_url(subject.find(slug).slug))
