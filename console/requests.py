"""The type of the requests that views receive."""

from django.http import HttpRequest
from django_htmx.middleware import HtmxDetails


class PageRequest(HttpRequest):
    """A request after the middleware of django-htmx."""

    htmx: HtmxDetails
