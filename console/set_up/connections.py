"""What the registry is connected to. Only administrators see telemetry servers and webhooks."""

from django.db.models import Prefetch
from django.http import HttpResponse
from django.shortcuts import render

from console.current_user import get_user
from console.requests import PageRequest
from registry.access import permissions
from registry.models import Broker, DeadLetterSource, Environment
from registry.operations import delivery_problems


def connections(request: PageRequest) -> HttpResponse:
    by = get_user(request)
    permissions.require_broker_reader(by)
    may_manage = permissions.may_manage_catalog(by)
    sources = DeadLetterSource.objects.select_related("integration", "team").order_by("integration__name", "pk")
    sources = sources.defer("integration__search_text", "sealed_key")
    context = {
        "brokers": Broker.objects.select_related("environment").prefetch_related(Prefetch("sources", sources)),
        "environments": Environment.objects.select_related("telemetry_server", "alertmanager") if may_manage else [],
        "webhooks": delivery_problems.select_webhooks().select_related("created_by") if may_manage else [],
        "may_manage": may_manage,
        "may_pick": permissions.may_add_sources(by),
    }
    return render(request, "console/set_up/connections.html", context)
