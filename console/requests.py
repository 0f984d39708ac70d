"""The types of views, and of the requests that they receive."""

from collections.abc import Callable

from django.http import HttpRequest, HttpResponseBase
from django_htmx.middleware import HtmxDetails

View = Callable[..., HttpResponseBase]


class PageRequest(HttpRequest):
    """A request after the middleware of django-htmx."""

    htmx: HtmxDetails
