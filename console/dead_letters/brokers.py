"""Brokers. All users can see which integrations use them; administrators add, change and test them."""

from typing import Any

from django.contrib import messages
from django.db.models import Prefetch
from django.http import HttpResponse
from django.shortcuts import get_object_or_404, redirect, render
from django.views.decorators.cache import never_cache

from console.dead_letters.forms import BrokerForm
from console.forms import put_problems
from console.people import signed_in
from console.requests import PageRequest
from registry import permissions
from registry.dead_letters import connections
from registry.dead_letters.connections import ConnectionTest
from registry.errors import Invalid
from registry.models import Broker, DeadLetterSource, Person


def brokers(request: PageRequest) -> HttpResponse:
    permissions.require_broker_reader(signed_in(request))
    used = DeadLetterSource.objects.select_related("integration").defer("integration__search_text", "sealed_key")
    found = Broker.objects.select_related("environment").prefetch_related(Prefetch("sources", used))
    context = {"brokers": found, "may_manage": permissions.may_manage_catalog(signed_in(request))}
    return render(request, "console/dead_letters/brokers/list.html", context)


@never_cache
def edit(request: PageRequest, key: int = 0) -> HttpResponse:
    """Add or change a broker, or test the connection to a saved one."""
    by = signed_in(request)
    permissions.require_broker_editor(by)
    held = get_object_or_404(Broker.objects.select_related("environment"), pk=key) if key else None
    posted = request.POST if request.method == "POST" else None
    tries = held is not None and posted is not None and posted.get("act") == "try"
    form = BrokerForm(None if tries else posted, held=held)
    if posted is not None and not tries and form.is_valid() and (saved := _saved(form, held, by)):
        messages.success(
            request, f"{saved.slug} in {saved.environment.name} is saved. You can test the connection now."
        )
        return redirect("broker-edit", saved.pk)
    context: dict[str, Any] = {"form": form, "held": held, "place": request.POST.get("place", "")}
    if tries and held:
        context |= _tried(held, request, by)
    status = 422 if form.errors or "refused" in context else 200
    return render(request, "console/dead_letters/brokers/edit.html", context, status=status)


def _tried(held: Broker, request: PageRequest, by: Person) -> dict[str, ConnectionTest | Invalid]:
    try:
        return {"tried": connections.test_connection(held, request.POST.get("place", ""), by=by)}
    except Invalid as refused:
        return {"refused": refused}


def _saved(form: BrokerForm, held: Broker | None, by: Person) -> Broker | None:
    """Save the form and return the broker. If it is refused, add the problems to the fields and return None."""
    try:
        return connections.save(**form.cleaned_data, broker=held, by=by)
    except Invalid as refused:
        put_problems(form, refused)
        return None
