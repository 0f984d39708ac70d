"""The page that connects a service: a token, and the lines to paste for curl and each SDK."""

import shlex
from dataclasses import dataclass
from datetime import timedelta

from django import forms
from django.conf import settings
from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import redirect, render
from django.utils import timezone
from django.views.decorators.cache import never_cache
from django.views.decorators.http import require_http_methods

from console.accounts.forms import DAYS
from console.current_user import get_user
from console.forms import resent_forms
from console.forms.common import get_form_status
from console.integration import subject
from console.requests import PageRequest
from console.set_up import sdk_downloads
from registry.access import permissions
from registry.design.record import DesignRecord
from registry.design.record.contracts import HTTP, Contract
from registry.models import Environment, Integration, Release, System
from registry.services.accounts import tokens
from registry.support import sdk_packages


@dataclass(frozen=True, slots=True, kw_only=True)
class Snippet:
    """Lines to paste."""

    name: str
    title: str
    code: str
    install: str = ""
    file_name: str = ""
    dependency: str = ""


class ConnectForm(forms.Form):
    """A token for one of the integration's systems, in an environment that serves it."""

    system = forms.ModelChoiceField(System.objects.none(), to_field_name="slug", empty_label=None)
    environment = forms.ModelChoiceField(Environment.objects.none(), to_field_name="slug", empty_label=None)
    days = forms.TypedChoiceField(choices=DAYS, coerce=int, initial=90, label="Expires after")

    def __init__(self, request: PageRequest, *, integration: Integration, record: DesignRecord) -> None:
        consumers = [party.system for party in record.parties if party.role == "consumer"]
        served = Release.objects.filter(integration=integration).values("environment")
        environments = Environment.objects.filter(pk__in=served)
        # A client can only call in an environment in which the provider has an address.
        addresses = [address for contract in record.contracts for address in contract.base_urls]
        addressed = {address.environment for address in addresses if address.url}
        requested = request.GET.get("environment")
        environment = min(
            environments, key=lambda row: (row.slug != requested, row.slug not in addressed, row.distance), default=None
        )
        initial = {"system": consumers[0] if consumers else None, "environment": environment}
        super().__init__(request.POST if request.method == "POST" else None, initial=initial)
        systems = System.objects.filter(slug__in=[party.system for party in record.parties], is_external=False)
        for name, choices in (("system", systems), ("environment", environments)):
            field = self.fields[name]
            assert isinstance(field, forms.ModelChoiceField)
            field.queryset = choices


@never_cache
@require_http_methods(["GET", "HEAD", "POST"])
def connect(request: PageRequest, slug: str) -> HttpResponse:
    """Show the lines to paste. A new token appears in this response only."""
    integration = subject.find(slug)
    by = get_user(request)
    if request.method == "POST":
        permissions.require_token_issuer(by)
    context = subject.build_head_context(integration, by=by, tab="live")
    if integration.in_force is None:
        return render(request, "console/set_up/connect.html", context)
    record = integration.in_force.record
    secret = ""
    form = ConnectForm(request, integration=integration, record=record)
    if form.is_valid():
        if resent_forms.is_resent(request):
            messages.info(request, resent_forms.NOTICE)
            return redirect("connect", slug)
        days = form.cleaned_data["days"]
        context["issued"], secret = tokens.issue_service(
            name=integration.slug,
            system=form.cleaned_data["system"],
            environment=form.cleaned_data["environment"],
            expires_at=timezone.now() + timedelta(days=days) if days else None,
            by=by,
        )
    url = (settings.PUBLIC_URL or request.build_absolute_uri("/")).rstrip("/")
    contract = next((contract for contract in record.contracts if contract.protocol in HTTP), None)
    addresses = {address.environment: address.url for address in contract.base_urls} if contract else {}
    environment = form.cleaned_data.get("environment") if form.is_bound else form.initial["environment"]
    needs_address = bool(contract and environment and not addresses.get(environment.slug))
    context |= {
        "without_address": environment if needs_address else None,
        "form": form if permissions.may_issue_tokens(by) else None,
        "snippets": _build_snippets(integration.slug, contract, url, secret or "paste the token here", needs_address),
    }
    return render(request, "console/set_up/connect.html", context, status=get_form_status(form))


def _build_snippets(slug: str, contract: Contract | None, url: str, secret: str, needs_address: bool) -> list[Snippet]:
    shell = [
        f"export REGISTRY_URL={shlex.quote(url)}",
        f"export REGISTRY_TOKEN={shlex.quote(secret)}",
        *(["export PROVIDER_URL='paste the URL of the provider here'"] if needs_address else []),
        f'curl -i -H "Authorization: Bearer $REGISTRY_TOKEN" "$REGISTRY_URL/api/v1/settings/{slug}"',
    ]
    python = [
        "import os",
        "from integration_registry import Registry",
        "",
        'registry = Registry(os.environ["REGISTRY_URL"], os.environ["REGISTRY_TOKEN"])',
        f'integration = registry.integration("{slug}")',
    ]
    java = [
        "import integrationregistry.Registry;",
        "",
        'var registry = Registry.builder(System.getenv("REGISTRY_URL"))',
        '    .token(System.getenv("REGISTRY_TOKEN")).build();',
        f'var integration = registry.integration("{slug}");',
    ]
    node = [
        'import { Registry } from "integration-registry-sdk";',
        "",
        "const registry = new Registry({ url: process.env.REGISTRY_URL, token: process.env.REGISTRY_TOKEN });",
        f'const integration = await registry.integration("{slug}");',
    ]
    if contract and (name := contract.name):
        python_option = ', base_url=os.environ["PROVIDER_URL"]' if needs_address else ""
        node_option = ", { baseUrl: process.env.PROVIDER_URL }" if needs_address else ""
        python.append(f'client = integration.http("{name}"{python_option})  # an httpx.Client')
        java.append(f'var client = integration.http("{name}"); // a java.net.http.HttpClient')
        node.append(f'const client = integration.http("{name}"{node_option}); // works like fetch')
        python.append('print(client.get("/").status_code)')
        node.append('console.log((await client("/")).status);')
    node.append("await registry.close(); // at shutdown: lets the process exit")
    commands = _build_install_commands(url)
    java_dependency = f"integration-registry:integration-registry-sdk:{sdk_packages.list_packages()['java'].version}"
    return [
        Snippet(name="curl", title="curl", code="\n".join(shell)),
        Snippet(
            name="python", title="Python", code="\n".join(python), install=commands["python"], file_name="first.py"
        ),
        Snippet(name="java", title="Java", code="\n".join(java), install=commands["java"], dependency=java_dependency),
        Snippet(name="node", title="Node.js", code="\n".join(node), install=commands["node"], file_name="first.mjs"),
    ]


def _build_install_commands(url: str) -> dict[str, str]:
    packages = sdk_packages.list_packages()
    urls = {language: shlex.quote(url + sdk_downloads.build_path(package)) for language, package in packages.items()}
    java_folder = packages["java"].file_name.removesuffix(".tar.gz")
    return {
        "python": f"pip install {urls['python']}",
        "java": f"curl -fsS {urls['java']} | tar xz &&\n  mvn -q -f {java_folder} install",
        "node": f"npm install {urls['node']}",
    }
