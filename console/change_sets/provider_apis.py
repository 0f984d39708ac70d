"""The APIs on a system's page, and the change sets that start there.

A fact is one thing that the consumers' records say about an API, such as its URL. Each of its values is a variant.
"""

from typing import Any

from django.http import HttpResponse
from django.shortcuts import get_object_or_404, redirect
from django.views.decorators.http import require_POST

from console.current_user import get_user
from console.forms.action_forms import ActionForm, TextField
from console.requests import PageRequest
from registry.access import permissions
from registry.authoring import providers
from registry.change_sets import proposing
from registry.models import Person, System


class ApiForm(ActionForm):
    api = TextField()
    route = TextField()
    """Identifies an operation. Empty for a fact about the whole API."""


class FactForm(ApiForm):
    path = TextField()
    """The fact's field in the operation or the contract, such as authentication.type. It is no URL path."""
    variant = TextField()
    """The key of the variant that the other records get. If it is empty, all get `text`."""
    text = TextField()


class DeprecationForm(ApiForm):
    sunset = TextField()
    successor = TextField()


def build_context(slug: str, by: Person) -> dict[str, Any]:
    provided = providers.load_apis(slug)
    if not provided.apis:
        return {}
    apis = [(api, list(filter(None, map(api.compute_load, provided.production_slugs)))) for api in provided.apis]
    may_create = permissions.may_edit(by)
    return {
        "apis": apis,
        "main_paths": ["authentication.type", *(f"base_urls[{slug}].url" for slug in provided.production_slugs)],
        "is_complete": provided.is_complete,
        "limit": providers.MAX_ON_PAGE,
        "may_create": may_create,
        "may_propose": may_create or proposing.may_propose(by, slug),
    }


@require_POST
def change(request: PageRequest, slug: str) -> HttpResponse:
    get_object_or_404(System, slug=slug)
    return redirect("change-set", proposing.change_fact(slug, **FactForm.read(request), by=get_user(request)).pk)


@require_POST
def deprecate(request: PageRequest, slug: str) -> HttpResponse:
    get_object_or_404(System, slug=slug)
    return redirect("change-set", proposing.deprecate(slug, **DeprecationForm.read(request), by=get_user(request)).pk)
