"""The yardstick for pages: a Django view with one query and no template, behind the same middleware."""

from django.http import HttpRequest, HttpResponse
from django.urls import path

from registry.models import Integration
from server import urls

NAME, ADDRESS = "bare view, one query", "/bare/"


def view(request: HttpRequest) -> HttpResponse:
    return HttpResponse(Integration.objects.get(pk=1).name, content_type="text/plain")


urlpatterns = [path(ADDRESS[1:], view), *urls.urlpatterns]
