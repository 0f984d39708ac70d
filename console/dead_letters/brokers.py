"""The form on which administrators add, change and test a broker."""

from typing import Any

from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import get_object_or_404, redirect, render
from django.views.decorators.cache import never_cache

from console.current_user import get_user
from console.dead_letters.forms import BrokerForm
from console.dead_letters.retry_dialog import get_dialog_url
from console.forms.common import add_form_errors
from console.requests import PageRequest
from registry.access import permissions
from registry.dead_letters.connecting import connections
from registry.dead_letters.connecting.connections import ConnectionTest
from registry.models import Broker, Person
from registry.support.errors import Invalid


@never_cache
def edit(request: PageRequest, key: int = 0) -> HttpResponse:
    """Add or change a broker, or test the connection to a saved one."""
    by = get_user(request)
    permissions.require_broker_editor(by)
    broker = get_object_or_404(Broker.objects.select_related("environment"), pk=key) if key else None
    posted = request.POST if request.method == "POST" else None
    is_test = broker is not None and posted is not None and posted.get("act") == "try"
    form = BrokerForm(None if is_test else posted, broker=broker)
    if posted is not None and not is_test and form.is_valid() and (saved := _try_save(form, broker, by)):
        name = f"{saved.slug} in {saved.environment.name}"
        if saved.is_active and not (test := connections.check_connection(saved, by=by)).is_reached:
            messages.warning(request, f"{name} is saved, but the connection test failed. {test.words}")
            return redirect("broker-edit", saved.pk)
        messages.success(request, f"{name} is saved. {'It responds.' if saved.is_active else 'It is not in use.'}")
        if dialog_url := get_dialog_url(request):
            return redirect(dialog_url)
        return redirect("broker-queues" if broker is None and saved.is_active else "broker-edit", saved.pk)
    context: dict[str, Any] = {"form": form, "broker": broker, "place": request.POST.get("place", "")}
    if is_test and broker:
        context |= _test_connection(broker, request, by)
    status = 400 if form.errors or "refused" in context else 200
    return render(request, "console/dead_letters/brokers/edit.html", context, status=status)


def _test_connection(broker: Broker, request: PageRequest, by: Person) -> dict[str, ConnectionTest | Invalid]:
    try:
        return {"tried": connections.check_connection(broker, request.POST.get("place", ""), by=by)}
    except Invalid as error:
        return {"refused": error}


def _try_save(form: BrokerForm, broker: Broker | None, by: Person) -> Broker | None:
    """Save the form and return the broker. If it is refused, add the problems to the fields and return None."""
    try:
        return connections.save(**form.to_arguments(), broker=broker, by=by)
    except Invalid as error:
        add_form_errors(form, error)
        return None
