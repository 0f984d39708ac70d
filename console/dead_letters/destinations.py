"""The destinations that a source allows."""

from typing import Any

from django import forms
from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import get_object_or_404, redirect, render
from django.urls import reverse
from django.utils.http import urlencode
from django.views.decorators.cache import never_cache
from django.views.decorators.http import require_http_methods, require_POST

from console.current_user import get_user
from console.dead_letters.forms import build_kind_field
from console.dead_letters.letters import select_sources
from console.dead_letters.retry_dialog import RetryForm, get_dialog_url
from console.forms.action_forms import ActionForm, NumberField, TextField
from console.forms.common import add_form_errors, get_form_status
from console.requests import PageRequest
from registry.access import permissions
from registry.dead_letters import destinations
from registry.dead_letters.brokers import BROKERS
from registry.dead_letters.brokers.redis_streams_description import moves_body
from registry.dead_letters.connecting import places, readers
from registry.dead_letters.redrives.proposals import Proposer
from registry.dead_letters.redrives.route import load_route
from registry.models import DeadLetterSource, Person
from registry.support.errors import Conflict, Invalid


class DestinationForm(forms.Form):
    topic = forms.CharField(
        max_length=300,
        label="Send to",
        help_text="The consumer's own queue or retry topic.",
    )
    origin = forms.CharField(
        required=False,
        max_length=300,
        label="Messages from",
        help_text="The topic or queue that their headers name. Empty means the destination itself.",
    )
    consumer = forms.CharField(
        required=False, max_length=300, label="Consumer group", help_text="Empty means all groups."
    )

    def __init__(self, *args: Any, source: DeadLetterSource, **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        broker = source.broker
        if kind_field := build_kind_field(broker, BROKERS[broker.kind].topic_kinds):
            kind_field.required = False
            if BROKERS[broker.kind].has_free_kinds:
                kind_field.initial = source.place_kind
                kind_field.help_text = "The consumer usually expects the body in the field that this source reads."
            self.fields["topic_kind"] = kind_field


class RemovalForm(ActionForm):
    remove = NumberField(default=0)


class AliasRemovalForm(ActionForm):
    remove_alias = TextField()


@never_cache
@require_http_methods(["GET", "HEAD", "POST"])
def source_destinations(request: PageRequest, source: int) -> HttpResponse:
    """List the destinations, and add one."""
    by = get_user(request)
    letter_source = get_object_or_404(select_sources(), pk=source)
    dialog_url = get_dialog_url(request)
    form = DestinationForm(
        request.POST if request.method == "POST" else None, source=letter_source, initial=request.GET.dict()
    )
    if form.is_bound and (topic := _try_add(letter_source, form, by)):
        messages.success(request, f"{topic} is a destination now.")
        if dialog_url:
            answer = {f"to:{request.GET.get('question', '')}": form.cleaned_data["topic"]}
            return redirect(f"{dialog_url}&{urlencode(answer)}")
        _warn_if_missing(request, letter_source, form.cleaned_data["topic"])
        return redirect(request.path)
    may_keep = permissions.may_manage_sources(by, letter_source.owner)
    context = {
        "source": letter_source,
        "destinations": letter_source.destinations.select_related("proposed_by", "confirmed_by"),
        "form": form,
        "dialog_url": dialog_url,
        "may_keep": may_keep,
        "may_design": letter_source.integration is None and permissions.may_edit(by),
        "mismatched_topics": _list_mismatched(letter_source),
        "proposed_queues": destinations.propose(letter_source) if may_keep and not dialog_url else [],
    }
    status = get_form_status(form)
    return render(request, "console/dead_letters/sources/destinations.html", context, status=status)


@require_POST
def remove(request: PageRequest, source: int) -> HttpResponse:
    letter_source = get_object_or_404(select_sources(), pk=source)
    destination = letter_source.destinations.filter(pk=RemovalForm.read(request)["remove"]).first()
    if destination is None:
        raise Conflict("This destination was removed.", "Reload the page.")
    destinations.remove(destination, by=get_user(request))
    messages.success(request, f"{destination.topic} is removed.")
    return redirect(reverse("source-destinations", args=[source], query=request.GET))


@require_POST
def remove_alias(request: PageRequest, source: int) -> HttpResponse:
    letter_source = get_object_or_404(select_sources(), pk=source)
    destinations.remove_alias(letter_source, AliasRemovalForm.read(request)["remove_alias"], by=get_user(request))
    messages.success(request, "The destination is removed.")
    return redirect(reverse("source-destinations", args=[source], query=request.GET))


@require_POST
def repair_field(request: PageRequest, source: int) -> HttpResponse:
    letter_source = get_object_or_404(select_sources(), pk=source)
    destinations.use_source_field(letter_source, RetryForm.read(request)["repair"], by=get_user(request))
    messages.success(request, "The body is now sent in the field that it is read from.")
    return redirect(reverse("source-destinations", args=[source], query=request.GET))


def _list_mismatched(source: DeadLetterSource) -> list[str]:
    """Return the Redis streams that would get the body in another field than the source reads it from."""
    if not BROKERS[source.broker.kind].has_free_kinds or source.original_message_field:
        return []
    return [topic for topic, kind in Proposer(source).kinds.items() if moves_body(source.place_kind, kind, ())]


def _try_add(source: DeadLetterSource, form: DestinationForm, by: Person) -> str | None:
    """Return the added topic. If it is refused, add the problems to the fields and return None."""
    permissions.require_source_keeper(by, source.owner)
    if not form.is_valid():
        return None
    fields = form.cleaned_data
    if BROKERS[source.broker.kind].has_free_kinds:
        fields["topic_kind"] = fields["topic_kind"] or Proposer(source).kinds.get(fields["topic"], source.place_kind)
    fields["topic_kind"] = fields.get("topic_kind") or places.fetch_queue_kinds(source.broker).get(fields["topic"], "")
    if BROKERS[source.broker.kind].topic_kinds and not fields["topic_kind"]:
        form.add_error("topic", "No queue of this name was found. Check the name, or choose a kind to add it anyway.")
        return None
    try:
        return destinations.add(source, **fields, by=by).topic
    except Invalid as error:
        add_form_errors(form, error)
        return None


def _warn_if_missing(request: PageRequest, source: DeadLetterSource, topic: str) -> None:
    if readers.find_audience(load_route(source, topic), source.letters.none(), asks_broker=True).is_missing:
        messages.warning(request, f"The broker doesn't have {topic}. Create it there, or remove this destination.")
