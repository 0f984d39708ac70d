"""The Alertmanager of each environment, which only administrators can see and change."""

from dataclasses import fields
from functools import partial

from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import get_object_or_404, redirect
from django.views.decorators.http import require_POST

from console.current_user import get_user
from console.forms import edit_pages
from console.forms.form_pages import FormData
from console.monitoring.access_form import AccessForm, get_secret, lock_server
from console.requests import PageRequest
from registry.access import permissions
from registry.models import Alertmanager, Environment
from registry.monitoring.alerting import connections
from registry.monitoring.server_access import Access
from registry.support.errors import Invalid


def connect(request: PageRequest, environment: str) -> HttpResponse:
    by = get_user(request)
    permissions.require_telemetry_editor(by)
    place = get_object_or_404(Environment, slug=environment)
    server = Alertmanager.objects.filter(environment=place).first()

    def submit(cleaned: FormData) -> HttpResponse:
        access = Access(**{setting.name: cleaned[setting.name] for setting in fields(Access)})
        connections.connect(place, access, secret=get_secret(cleaned), by=by)
        messages.success(request, "Saved. The registry will contact Alertmanager shortly.")
        return redirect("alerts-set-up" if place.is_production else "connections")

    context = {
        "environment": place,
        "server": server,
        "title": f"Alertmanager of {place.name}",
        "disconnect_page": "alertmanager-disconnect",
        "disconnect_effect": "Alerts still reach their receivers, but the registry can no longer check their routing.",
    }
    template = "console/monitoring/observations/connect.html"
    return edit_pages.handle(
        request,
        template,
        partial(AccessForm, server),
        submit,
        lambda: context,
        row=server,
        build_initial=AccessForm.build_initial,
        lock=lambda _: lock_server(Alertmanager, place),
        catch=Invalid,
    )


@require_POST
def disconnect(request: PageRequest, environment: str) -> HttpResponse:
    by = get_user(request)
    permissions.require_telemetry_editor(by)
    if server := Alertmanager.objects.filter(environment__slug=environment).first():
        connections.disconnect(server, by=by)
    messages.success(request, "Alertmanager is disconnected.")
    return redirect("connections")
