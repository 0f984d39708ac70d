"""The telemetry server of each environment, which only administrators can see and change."""

from dataclasses import fields
from functools import partial

from django import forms
from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import get_object_or_404, redirect
from django.views.decorators.http import require_POST

from console.current_user import get_user
from console.forms import edit_pages
from console.forms.form_pages import FormData
from console.monitoring.access_form import CODE, AccessForm, build_text_area, get_secret, lock_server
from console.requests import PageRequest
from registry.access import permissions
from registry.models import Environment, TelemetryServer
from registry.monitoring import promql
from registry.monitoring.observations import servers
from registry.support.errors import Invalid

SETTINGS = [setting.name for setting in fields(servers.Connection)]


class ServerForm(AccessForm):
    url = forms.CharField(
        label="URL",
        help_text="The URL of Prometheus or a compatible server, such as Mimir, Thanos or VictoriaMetrics.",
        widget=forms.TextInput(attrs={"inputmode": "url", **CODE}),
    )
    label_filter = forms.CharField(
        required=False,
        help_text='If the server covers several environments, enter matchers for this one, such as cluster="prod".',
        widget=forms.TextInput(attrs=CODE),
    )
    silent_after_minutes = forms.TypedChoiceField(
        choices=list(servers.SILENCE_CHOICES.items()),
        coerce=int,
        initial=servers.WEEK_MINUTES,
        label="Silent after",
        help_text="A contract in production is listed as a problem after this long without calls.",
    )
    calls_query = build_text_area("Calls", "For example: sum by (client, server) (rate(calls_total[$window]))")
    errors_query = build_text_area("Errors", "The same query, for failed calls only.")
    latency_query = build_text_area("Latency", "The rates of a histogram's buckets, with the label le in seconds.")

    GROUPS = (
        *AccessForm.GROUPS,
        ("Own queries", "Each query must return rates per second with the labels client and server.", servers.QUERIES),
    )


def connect(request: PageRequest, environment: str) -> HttpResponse:
    by = get_user(request)
    permissions.require_telemetry_editor(by)
    place = get_object_or_404(Environment, slug=environment)
    server = TelemetryServer.objects.filter(environment=place).first()

    def submit(cleaned: FormData) -> edit_pages.AfterCommit:
        connection = servers.Connection(**{name: cleaned[name] for name in SETTINGS})
        saved = servers.connect(place, connection, secret=get_secret(cleaned), by=by)
        return partial(test_connection, saved)

    def test_connection(saved: TelemetryServer) -> HttpResponse:
        if problem := promql.find_problem(saved):
            messages.warning(request, f"Saved, but the connection test failed. {problem}")
            return redirect("telemetry-connect", place.slug)
        messages.success(request, "Saved. The server responds. Its metrics are being read. Reload to see them.")
        return redirect("connections")

    template = "console/monitoring/observations/connect.html"
    context = {
        "environment": place,
        "server": server,
        "title": f"Telemetry of {place.name}",
        "disconnect_page": "telemetry-disconnect",
        "disconnect_effect": "The measurements of the last week are deleted. Charts keep their history.",
    }
    return edit_pages.handle(
        request,
        template,
        partial(ServerForm, server),
        submit,
        lambda: context,
        row=server,
        build_initial=ServerForm.build_initial,
        lock=lambda _: lock_server(TelemetryServer, place),
        catch=Invalid,
    )


@require_POST
def disconnect(request: PageRequest, environment: str) -> HttpResponse:
    by = get_user(request)
    permissions.require_telemetry_editor(by)
    place = get_object_or_404(Environment, slug=environment)
    if server := TelemetryServer.objects.filter(environment=place).first():
        servers.disconnect(server, by=by)
    messages.success(request, f"{place.name} is no longer observed.")
    return redirect("connections")
