"""The page that leads from signed alerts to a received one. Only administrators see the servers' addresses."""

import shlex
from typing import Any
from urllib.parse import urlsplit

from django import forms
from django.conf import settings
from django.db import transaction
from django.http import HttpResponse
from django.shortcuts import redirect, render
from django.views.decorators.cache import never_cache
from django.views.decorators.http import require_POST

from console.current_user import get_user
from console.forms.common import get_form_status
from console.requests import PageRequest
from console.set_up import sdk_downloads
from registry.access import permissions
from registry.accounts import tokens
from registry.models import Environment, Integration, LoadedRoutes, Person
from registry.monitoring.alerting import connections, set_up
from registry.monitoring.observations import servers as telemetry
from registry.monitoring.server_access import Access
from registry.monitoring.server_readings import Servers, load_servers
from registry.support import sdk_packages
from registry.support.errors import Conflict, Invalid

TOKEN_FILE = "/etc/alertmanager/secrets/registry-token"  # noqa: S105
RULES_FILE = "/etc/prometheus/integration-rules.yml"


class ServersForm(forms.Form):
    prometheus = forms.CharField(label="URL of Prometheus", help_text="Such as http://localhost:9090")
    alertmanager = forms.CharField(label="URL of Alertmanager", help_text="Such as http://localhost:9093")

    def __init__(self, servers: Servers, posted: Any) -> None:
        """Only ask for servers that aren't connected. The others are changed on their own pages."""
        super().__init__(posted)
        for name in ("prometheus", "alertmanager"):
            if getattr(servers, name):
                del self.fields[name]


def set_up_alerts(request: PageRequest) -> HttpResponse:
    by = get_user(request)
    permissions.require_broker_reader(by)
    environment = _get_production()
    servers = load_servers(environment)
    form = ServersForm(servers, request.POST if request.method == "POST" else None)
    if form.is_bound:
        permissions.require_telemetry_editor(by)
    if form.is_valid() and _connect(form, environment, by=by):
        return redirect("alerts-set-up")
    return _render(request, environment, servers, form)


@never_cache
@require_POST
def issue_token(request: PageRequest) -> HttpResponse:
    by = get_user(request)
    permissions.require_broker_reader(by)
    permissions.require_alert_reporter(by)
    environment = _get_production()
    servers = load_servers(environment)
    _, secret = tokens.issue_personal(name="Alertmanager", person=by, by=by)
    return _render(request, environment, servers, ServersForm(servers, None), secret)


def _get_production() -> Environment:
    environment = set_up.find_production()
    if environment is None:
        raise Conflict("There is no environment yet.", "Add one under Settings.")
    return environment


@transaction.atomic
def _connect(form: ServersForm, environment: Environment, *, by: Person) -> bool:
    for name, url in list(form.cleaned_data.items()):
        try:
            if name == "alertmanager":
                connections.connect(environment, Access(url), by=by)
            elif not hasattr(environment, "telemetry_server"):
                telemetry.connect(environment, telemetry.Connection(url), by=by)
        except Invalid as error:
            form.add_error(name, f"This {error.problems[0].message}. Write it as in the example.")
    transaction.set_rollback(bool(form.errors))
    return not form.errors


def _render(
    request: PageRequest, environment: Environment, servers: Servers, form: ServersForm, secret: str = ""
) -> HttpResponse:
    by = get_user(request)
    may_connect = permissions.may_manage_catalog(by)
    prometheus_url, alertmanager_url = "http://localhost:9090", "http://localhost:9093"
    if may_connect and servers.prometheus and servers.prometheus.server:
        prometheus_url = servers.prometheus.server.url
    if may_connect and servers.alertmanager:
        alertmanager_url = servers.alertmanager.url
    routed = LoadedRoutes.objects.filter(integration__in_force__isnull=False).select_related("integration")
    context = {
        "environment": environment,
        "servers": servers,
        "steps": set_up.check_steps(servers),
        "form": form,
        "may_connect": may_connect,
        "may_issue": permissions.may_report_alerts(by),
        "may_test": permissions.may_override(by),
        "has_new_token": bool(secret),
        "configuration": _build_configuration(alertmanager_url),
        "command": _build_command(prometheus_url, alertmanager_url, secret),
        "is_scrape_local": not settings.METRICS_TOKEN and not settings.METRICS_OPEN,
        "example": routed.exclude(integration__state=Integration.State.RETIRED).order_by("-id").first(),
    }
    return render(request, "console/set_up/alerts.html", context, status=get_form_status(form))


def _build_configuration(alertmanager_url: str) -> str:
    registry, alertmanager = urlsplit(settings.PUBLIC_URL), urlsplit(alertmanager_url)
    lines = [
        "rule_files:",
        f"  - {RULES_FILE}",
        "alerting:",
        "  alertmanagers:",
        f"    - scheme: {alertmanager.scheme}",
        f'      static_configs: [{{targets: ["{alertmanager.netloc}"]}}]',
        *([f"      path_prefix: {alertmanager.path}"] if alertmanager.path else []),
        "scrape_configs:",
        "  - job_name: integration-registry",
        f"    scheme: {registry.scheme}",
        "    honor_labels: true",
        "    scrape_interval: 15s",
        f'    static_configs: [{{targets: ["{registry.netloc}"]}}]',
    ]
    if settings.METRICS_TOKEN:
        lines.append("    authorization: {credentials_file: /etc/prometheus/metrics-token}  # has METRICS_TOKEN")
    return "\n".join(lines)


def _build_command(prometheus_url: str, alertmanager_url: str, secret: str) -> str:
    url = settings.PUBLIC_URL.rstrip("/")
    package_url = url + sdk_downloads.build_path(sdk_packages.list_packages()["python"])
    lines = [
        f"pip install {shlex.quote(f'integration-registry-sdk[alerts] @ {package_url}')}",
        f"echo {secret or 'YOUR_TOKEN'} | install -D -m 600 /dev/stdin {TOKEN_FILE}",
        f"python3 -m integration_registry sync-alerts --every 30 --url {shlex.quote(url)} \\",
        f"  --token-file {TOKEN_FILE} \\",
        f"  --rules-file {RULES_FILE} --prometheus-url {shlex.quote(prometheus_url)} \\",
        f"  --alertmanager-file /etc/alertmanager/alertmanager.yml --alertmanager-url {shlex.quote(alertmanager_url)}",
    ]
    return "\n".join(lines)
