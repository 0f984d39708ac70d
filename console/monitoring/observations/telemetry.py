"""The telemetry server of each environment, which only administrators can see and change."""

from dataclasses import fields

from django import forms
from django.contrib import messages
from django.http import HttpResponse, QueryDict
from django.shortcuts import get_object_or_404, redirect
from django.views.decorators.http import require_POST

from console.current_user import get_user
from console.forms import form_pages
from console.forms.form_pages import FormData
from console.requests import PageRequest
from registry.access import permissions
from registry.models import Environment, TelemetryServer
from registry.services import promql
from registry.services.monitoring.observations import servers
from registry.support.errors import Invalid

SETTINGS = [setting.name for setting in fields(servers.Connection)]
CODE = {"autocomplete": "off", "spellcheck": "false"}


def _build_text_area(label: str, help_text: str) -> forms.CharField:
    widget = forms.Textarea(attrs={"rows": 3, "class": "mono", **CODE})
    return forms.CharField(required=False, label=label, help_text=help_text, widget=widget)


class ServerForm(forms.Form):
    url = forms.CharField(
        label="URL",
        help_text="Of Prometheus, or of a server with its query API, such as Mimir, Thanos or VictoriaMetrics.",
        widget=forms.TextInput(attrs={"inputmode": "url", **CODE}),
    )
    label_filter = forms.CharField(
        required=False,
        help_text='If the server has several environments: the matchers for this one, such as cluster="prod".',
        widget=forms.TextInput(attrs=CODE),
    )
    silent_after_minutes = forms.TypedChoiceField(
        choices=list(servers.SILENCE_CHOICES.items()),
        coerce=int,
        initial=servers.WEEK_MINUTES,
        label="Silent after",
        help_text="How long a contract in production may be without calls before it is listed.",
    )
    username = forms.CharField(required=False, widget=forms.TextInput(attrs=CODE))
    secret = forms.CharField(
        required=False,
        label="Password or token",
        help_text="Without a username, it is sent as a bearer token. It is stored encrypted, and never shown.",
        widget=forms.PasswordInput(attrs={"autocomplete": "new-password"}),
    )
    removes_secret = forms.BooleanField(required=False, label="Remove the stored password or token")
    tenant = forms.CharField(required=False)
    tenant_header = forms.CharField(required=False, initial="X-Scope-OrgID")
    authority = _build_text_area("CA certificate", "In PEM format. If you enter one, no other CA is trusted.")
    calls_query = _build_text_area("Calls", "For example: sum by (client, server) (rate(calls_total[$window]))")
    errors_query = _build_text_area("Errors", "The same for the calls that failed.")
    latency_query = _build_text_area("Latency", "The rates of a histogram's buckets, with the label le in seconds.")

    def list_groups(self) -> list[tuple[str, str, list[forms.BoundField], bool]]:
        """Return the folded parts, each with whether it is open."""
        access = ("username", "secret", "removes_secret", "tenant", "tenant_header", "authority")
        groups = []
        for title, text, names in (
            ("Access", "", access),
            ("Own queries", "Each returns rates per second with the labels client and server.", servers.QUERIES),
        ):
            bound_fields = [self[name] for name in names if name in self.fields]
            is_used = any(field.errors or (field.value() and field.name != "tenant_header") for field in bound_fields)
            groups.append((title, text, bound_fields, is_used))
        return groups


def connect(request: PageRequest, environment: str) -> HttpResponse:
    by = get_user(request)
    permissions.require_telemetry_editor(by)
    place = get_object_or_404(Environment, slug=environment)
    server = TelemetryServer.objects.filter(environment=place).first()

    def build_form(posted: QueryDict | None) -> ServerForm:
        form = ServerForm(posted, initial={name: getattr(server, name) for name in SETTINGS} if server else None)
        if not (server and server.sealed_secret):
            del form.fields["removes_secret"]
        return form

    def submit(cleaned: FormData) -> HttpResponse:
        connection = servers.Connection(**{name: cleaned[name] for name in SETTINGS})
        secret = cleaned["secret"] or ("" if cleaned.get("removes_secret") else None)
        saved = servers.connect(place, connection, secret=secret, by=by)
        if problem := promql.find_problem(saved):
            messages.warning(request, f"Saved, but the connection test failed. {problem}")
            return redirect("telemetry-connect", place.slug)
        messages.success(request, "Saved. The server responds. It is read now: reload to see what it has.")
        return redirect("connections")

    template = "console/monitoring/observations/connect.html"
    context = {"environment": place, "server": server}
    return form_pages.handle(request, template, build_form, submit, lambda: context, catch=Invalid)


@require_POST
def disconnect(request: PageRequest, environment: str) -> HttpResponse:
    by = get_user(request)
    permissions.require_telemetry_editor(by)
    place = get_object_or_404(Environment, slug=environment)
    if server := TelemetryServer.objects.filter(environment=place).first():
        servers.disconnect(server, by=by)
    messages.success(request, f"{place.name} is no longer observed.")
    return redirect("connections")
