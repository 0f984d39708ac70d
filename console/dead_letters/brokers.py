"""The form on which administrators add, change and test a broker."""

from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import get_object_or_404, redirect, render
from django.views.decorators.cache import never_cache
from django.views.decorators.http import require_POST

from console.current_user import get_user
from console.dead_letters.forms import BrokerForm
from console.dead_letters.retry_dialog import get_dialog_url
from console.error_pages import get_status
from console.forms.action_forms import ActionForm, TextField
from console.forms.common import add_form_errors, get_form_status
from console.requests import PageRequest
from registry.access import permissions
from registry.dead_letters.connecting import connections
from registry.models import Broker, Person
from registry.support.errors import Invalid

TEMPLATE = "console/dead_letters/brokers/edit.html"


class ConnectionTestForm(ActionForm):
    place = TextField()


@never_cache
def edit(request: PageRequest, key: int = 0) -> HttpResponse:
    """Add or change a broker."""
    by = get_user(request)
    permissions.require_broker_editor(by)
    broker = _get_broker(key) if key else None
    form = BrokerForm(request.POST if request.method == "POST" else None, broker=broker)
    if form.is_valid() and (saved := _try_save(form, broker, by)):
        name = f"{saved.slug} in {saved.environment.name}"
        if saved.is_active and not (test := connections.check_connection(saved, by=by)).is_reached:
            messages.warning(request, f"{name} is saved, but the connection test failed. {test.words}")
            return redirect("broker-edit", saved.pk)
        messages.success(request, f"{name} is saved. {'It responds.' if saved.is_active else 'It is not in use.'}")
        if dialog_url := get_dialog_url(request):
            return redirect(dialog_url)
        return redirect("broker-queues" if broker is None and saved.is_active else "broker-edit", saved.pk)
    return render(request, TEMPLATE, {"form": form, "broker": broker, "place": ""}, status=get_form_status(form))


@never_cache
@require_POST
def check_connection(request: PageRequest, key: int) -> HttpResponse:
    by = get_user(request)
    permissions.require_broker_editor(by)
    broker = _get_broker(key)
    place = ConnectionTestForm.read(request)["place"]
    context = {"form": BrokerForm(None, broker=broker), "broker": broker, "place": place}
    try:
        test = connections.check_connection(broker, place, by=by)
    except Invalid as error:
        return render(request, TEMPLATE, {**context, "refused": error}, status=get_status(error))
    return render(request, TEMPLATE, {**context, "tried": test})


def _get_broker(key: int) -> Broker:
    return get_object_or_404(Broker.objects.select_related("environment"), pk=key)


def _try_save(form: BrokerForm, broker: Broker | None, by: Person) -> Broker | None:
    """Save the form and return the broker. If it is refused, add the problems to the fields and return None."""
    try:
        return connections.save(**form.to_arguments(), broker=broker, by=by)
    except Invalid as error:
        add_form_errors(form, error)
        return None
