"""Addresses of pages that have moved."""

from collections.abc import Callable
from urllib.parse import urlsplit

from django.http import HttpRequest, HttpResponse, HttpResponseRedirect, QueryDict
from django.urls import reverse
from django.views.decorators.http import require_safe


def build_redirect(target: str) -> Callable[..., HttpResponse]:
    """Return a view that leads to `target`: the name of a URL, optionally followed by a query and a fragment.

    The arguments of the old address and its query are kept.
    """
    parts = urlsplit(target)

    @require_safe
    def redirect(request: HttpRequest, **arguments: str) -> HttpResponse:
        query = {**dict(request.GET.lists()), **dict(QueryDict(parts.query).lists())}
        return HttpResponseRedirect(reverse(parts.path, kwargs=arguments, query=query, fragment=parts.fragment or None))

    return redirect
