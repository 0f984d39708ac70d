"""The destinations that a source allows."""

from typing import Any

from django import forms
from django.contrib import messages
from django.http import HttpResponse, QueryDict
from django.shortcuts import get_object_or_404, redirect, render
from django.utils.http import urlencode
from django.views.decorators.cache import never_cache
from django.views.decorators.http import require_http_methods

from console.current_user import get_user
from console.dead_letters.forms import build_kind_field
from console.dead_letters.letters import select_sources
from console.dead_letters.retry_dialog import get_dialog_url
from console.forms.common import add_form_errors, get_form_status
from console.forms.numbers import parse_number
from console.requests import PageRequest
from registry.access import permissions
from registry.brokers import BROKERS
from registry.dead_letters import destinations
from registry.dead_letters.connecting import places, readers
from registry.dead_letters.redrives.route import load_route
from registry.models import Broker, DeadLetterSource, Person
from registry.support.errors import Conflict, Invalid


class DestinationForm(forms.Form):
    topic = forms.CharField(
        max_length=300,
        label="Send to",
        help_text="To reach only the consumer that failed, enter its own queue or retry topic.",
    )
    origin = forms.CharField(
        required=False,
        max_length=300,
        label="Failed in",
        help_text="The topic or queue. Leave it empty if it is the destination itself.",
    )
    consumer = forms.CharField(
        required=False, max_length=300, label="Consumer group", help_text="Leave it empty for all of them."
    )

    def __init__(self, *args: Any, broker: Broker, **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        if kind_field := build_kind_field(broker, BROKERS[broker.kind].topic_kinds):
            kind_field.required = False
            self.fields["topic_kind"] = kind_field


@never_cache
@require_http_methods(["GET", "HEAD", "POST"])
def source_destinations(request: PageRequest, source: int) -> HttpResponse:
    by = get_user(request)
    letter_source = get_object_or_404(select_sources(), pk=source)
    is_adding = request.method == "POST" and not {"remove", "remove_alias"} & request.POST.keys()
    dialog_url = get_dialog_url(request)
    form = DestinationForm(request.POST if is_adding else None, broker=letter_source.broker, initial=request.GET.dict())
    if request.method == "POST":
        message = _add(letter_source, form, by) if is_adding else _remove(letter_source, request.POST, by)
        if message:
            messages.success(request, message)
            if is_adding and dialog_url:
                answer = {f"to:{request.GET.get('question', '')}": form.cleaned_data["topic"]}
                return redirect(f"{dialog_url}&{urlencode(answer)}")
            if is_adding:
                _warn_if_missing(request, letter_source, form.cleaned_data["topic"])
            return redirect(request.path if is_adding else request.get_full_path())
    context = {
        "source": letter_source,
        "destinations": letter_source.destinations.select_related("proposed_by", "confirmed_by"),
        "form": form,
        "dialog_url": dialog_url,
        "may_keep": permissions.may_manage_sources(by, letter_source.owner),
    }
    status = get_form_status(form)
    return render(request, "console/dead_letters/sources/destinations.html", context, status=status)


def _add(source: DeadLetterSource, form: DestinationForm, by: Person) -> str:
    permissions.require_source_keeper(by, source.owner)
    if not form.is_valid():
        return ""
    fields = form.cleaned_data
    fields["topic_kind"] = fields.get("topic_kind") or places.fetch_queue_kinds(source.broker).get(fields["topic"], "")
    try:
        destination = destinations.add(source, **fields, by=by)
    except Invalid as error:
        add_form_errors(form, error)
        return ""
    return f"{destination.topic} is a destination now."


def _warn_if_missing(request: PageRequest, source: DeadLetterSource, topic: str) -> None:
    if readers.find_audience(load_route(source, topic), source.letters.none(), asks_broker=True).is_missing:
        messages.warning(request, f"The broker doesn't have {topic}. Create it there, or remove this destination.")


def _remove(source: DeadLetterSource, posted: QueryDict, by: Person) -> str:
    if alias := posted.get("remove_alias"):
        destinations.remove_alias(source, alias, by=by)
        return "The destination is removed."
    destination = source.destinations.filter(pk=parse_number(posted.get("remove", "")) or 0).first()
    if destination is None:
        raise Conflict("This destination was removed.", "Reload the page.")
    destinations.remove(destination, by=by)
    return f"{destination.topic} is removed."
