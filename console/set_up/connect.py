"""The page that connects a service: a token, the lines to paste, and its first report.

A subscription is what one consumer group reads. The page is about one of those, or about one contract.
"""

from datetime import timedelta
from typing import Any

from django import forms
from django.conf import settings
from django.contrib import messages
from django.db.models import Q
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
from console.set_up import snippets
from console.set_up.consumer_steps import LOOPS, list_addresses, list_consumer_steps
from console.set_up.subscriptions import Subscription, find_broker_kind, list_subscriptions
from registry.access import permissions
from registry.accounts import tokens
from registry.design.record import DesignRecord
from registry.design.record.contracts import Contract
from registry.design.record.websockets import to_socket_url
from registry.models import Environment, InstanceReport, Integration, Release, System
from registry.models.monitoring import minutes
from registry.models.monitoring.messages import load_consumption
from registry.models.releases.instances import REPORT_EVERY_SECONDS, SILENT_AFTER
from registry.review.traffic import load_traffic


class ConnectForm(forms.Form):
    """A token for one of the integration's systems, in any environment. Calls count before anything is served."""

    system = forms.ModelChoiceField(System.objects.none(), to_field_name="slug", empty_label=None)
    environment = forms.ModelChoiceField(Environment.objects.none(), to_field_name="slug", empty_label=None)
    days = forms.TypedChoiceField(choices=DAYS, coerce=int, initial=90, label="Expires after")

    def __init__(self, request: PageRequest, *, integration: Integration, record: DesignRecord) -> None:
        consumers = [party.system for party in record.parties if party.role == "consumer"]
        calls = [contract for contract in record.contracts if contract.traits.is_call]
        self.contracts = calls + [contract for contract in record.contracts if contract.traits.is_messaging]
        # Here and below, `min` prefers what the address asks for, because False sorts first.
        self.contract = min(self.contracts, key=lambda own: own.name != request.GET.get("contract"), default=Contract())
        self.subscriptions = list_subscriptions(record)
        self.subscription = None
        has_contract = calls or self.contract.name == request.GET.get("contract", "")
        if self.subscriptions and (request.GET.get("group") or not has_contract):
            group, broker = request.GET.get("group"), request.GET.get("broker")
            self.subscription = min(self.subscriptions, key=lambda own: (own.group != group, own.broker != broker))
            self.contract = Contract(consumer=self.subscription.system)
        served = Release.objects.filter(integration=integration).values("environment")
        environments = Environment.objects.annotate(is_served=Q(pk__in=served))
        # A client can only call in an environment in which the provider has an address.
        addresses = [address for contract in record.contracts for address in contract.base_urls]
        addressed = {address.environment for address in addresses if address.url}
        requested = request.GET.get("environment")
        environment = min(
            environments,
            key=lambda row: (row.slug != requested, not row.is_served, row.slug not in addressed, row.distance),
            default=None,
        )
        initial = {"system": self.contract.consumer or next(iter(consumers), None), "environment": environment}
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
    is_poll = request.htmx.target == "first-report"
    context: dict[str, Any] = {"integration": integration}
    if not is_poll:
        context |= subject.build_head_context(integration, by=by, tab="live")
    revision = integration.in_force or integration.current
    assert revision is not None
    record = revision.record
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
    contract = form.contract
    environment = form.cleaned_data["environment"] if secret else form.initial["environment"]
    context |= {"contract": contract, "subscription": form.subscription, "environment": environment}
    context["has_files"] = any(own.protocol == "file" for own in record.contracts)
    if environment:
        context["served_contracts"] = [own.name for own in record.contracts]
        context |= _load_reports(integration, record, environment, contract)
        if form.subscription:
            consumption = load_consumption([integration.pk], environment, timezone.now())[integration.pk]
            own_rows = [row for row in consumption if row.group in (form.subscription.group, "")]
            context["has_messages"] = any(row.topic in form.subscription.topics for row in own_rows)
    if is_poll:
        return render(request, "console/set_up/first_report.html", context)
    url = (settings.PUBLIC_URL or request.build_absolute_uri("/")).rstrip("/")
    if form.subscription:
        context |= _describe_broker(request, form.subscription, environment)
        steps_by_language = list_consumer_steps(slug, form.subscription, context["broker_kind"], url)
        addresses = list_addresses(context["broker_kind"])
    else:
        steps_by_language = snippets.list_steps(slug, contract, url)
        addresses = {"PROVIDER_URL": _build_provider_url(contract, environment)}
    context |= {
        "contracts": form.contracts,
        "subscriptions": form.subscriptions,
        "has_choice": len(form.contracts) + len(form.subscriptions) > 1,
        "has_several_brokers": len({own.broker for own in form.subscriptions}) > 1,
        "form": form if permissions.may_issue_tokens(by) else None,
        "variables": snippets.build_variables(slug, url, secret or "paste the token here", addresses),
        "steps_by_language": steps_by_language,
    }
    return render(request, "console/set_up/connect.html", context, status=get_form_status(form))


def _describe_broker(
    request: PageRequest, subscription: Subscription, environment: Environment | None
) -> dict[str, Any]:
    """If the broker isn't connected, the person says what it is."""
    if kind := find_broker_kind(subscription, environment):
        return {"broker_kind": kind}
    choices = {own.value: own.label for own in LOOPS} | {"other": "Another broker"}
    kind = request.GET.get("kind", "")
    if kind not in choices:
        kind = ""
    return {"broker_kind": kind, "broker_choices": choices}


def _build_provider_url(contract: Contract, environment: Environment | None) -> str:
    endpoint = contract.find_endpoint(environment.slug) if environment else None
    url = endpoint or "paste the URL of the provider here"
    match contract.traits.operation:
        case "frame":
            return to_socket_url(url)
        case "graphql":
            return url
    return url.rstrip("/") if contract.traits.is_http else ""


def _load_reports(
    integration: Integration, record: DesignRecord, environment: Environment, contract: Contract
) -> dict[str, Any]:
    reports = InstanceReport.objects.filter(
        integration=integration, environment=environment, reported_at__gte=timezone.now() - SILENT_AFTER
    )
    if contract.consumer and not contract.name:
        # Other systems read the same topics, in groups of their own.
        reports = reports.filter(instance__system__slug=contract.consumer)
    last_report = reports.select_related("instance").order_by("-instance__started_at").first()
    everywhere = load_traffic(integration, record).list_environments(contract.name)
    counted = next((own for own in everywhere if own.environment == environment.slug and not own.is_telemetry), None)
    if last_report is None:
        return {"counted": counted}
    context: dict[str, Any] = {
        "last_report": last_report,
        "counted": counted,
        "report_every_seconds": REPORT_EVERY_SECONDS,
    }
    if counted is None:
        recent_minutes = minutes.load(integration.pk, environment.pk, after=last_report.reported_at - SILENT_AFTER)
        context["reported_contracts"] = list(recent_minutes)
    return context
