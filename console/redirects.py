"""Addresses of pages that have moved."""

from collections.abc import Callable
from urllib.parse import urlsplit

from django.http import Http404, HttpRequest, HttpResponse, HttpResponseRedirect, QueryDict
from django.urls import reverse
from django.views.decorators.http import require_safe

from registry.models import Integration


def build_redirect(target: str) -> Callable[..., HttpResponse]:
    """Return a view that leads to `target`: the name of a URL, optionally followed by a query and a fragment.

    The arguments of the old address and its query are kept.
    """
    parts = urlsplit(target)

    @require_safe
    def redirect(request: HttpRequest, **arguments: str) -> HttpResponse:
        if "slug" in arguments and not Integration.objects.filter(slug=arguments["slug"]).exists():
            raise Http404
        query = {**dict(request.GET.lists()), **dict(QueryDict(parts.query).lists())}
        return HttpResponseRedirect(reverse(parts.path, kwargs=arguments, query=query, fragment=parts.fragment or None))

    return redirect
