"""The page that lists what blocks a deletion and what goes with it, before its button."""

from collections.abc import Callable
from http import HTTPStatus

from django.http import HttpResponse
from django.shortcuts import render
from django.utils.cache import add_never_cache_headers

from console.forms.action_forms import EtagForm
from console.forms.form_pages import Link
from console.requests import PageRequest
from registry.catalog.deletion_plans import DeletionPlan
from registry.support.errors import Conflict


def handle(
    request: PageRequest,
    crumb: Link,
    build_plan: Callable[[], DeletionPlan],
    delete: Callable[[str], HttpResponse],
    lead: str = "That can't be undone.",
) -> HttpResponse:
    """`delete` gets the ETag of the plan that the user has seen."""
    refusal, status = None, HTTPStatus.OK
    if request.method == "POST":
        try:
            return delete(EtagForm.read(request)["etag"])
        except Conflict as error:
            refusal, status = error, HTTPStatus.BAD_REQUEST
    context = {"crumb": crumb, "lead": lead, "plan": build_plan(), "refusal": refusal}
    response = render(request, "console/deletion.html", context, status=status)
    add_never_cache_headers(response)
    return response
