"""Connects a queue and the design that names it: a new source with one button, and a team's source by its choice."""

from typing import Any

from django import forms
from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import get_object_or_404, redirect, render
from django.urls import reverse
from django.views.decorators.cache import never_cache
from django.views.decorators.http import require_http_methods, require_POST

from console.current_user import get_user
from console.dead_letters.forms import DesignField, build_topic_kind_field
from console.dead_letters.letters import select_sources
from console.forms.action_forms import ActionForm, NumberField, TextField
from console.forms.common import add_form_errors, get_form_status
from console.integration import subject
from console.requests import PageRequest
from registry.access import permissions
from registry.dead_letters import designs, sources
from registry.dead_letters.brokers import BROKERS
from registry.dead_letters.collection import first_look
from registry.dead_letters.connecting import places
from registry.dead_letters.designs import DesignedTopic
from registry.models import Broker, DeadLetterSource
from registry.support.errors import Conflict, Invalid


class ProposalForm(ActionForm):
    broker = NumberField(default=0)
    topic = TextField()


class LinkForm(forms.Form):
    def __init__(self, posted: Any, *, broker: Broker, topics: list[DesignedTopic]) -> None:
        super().__init__(posted)
        # Even a single design is sent back, so that the source never goes to one that the page didn't show.
        design = DesignField(topics)
        if len(topics) == 1:
            design.initial = next(iter(design.topics))
        self.fields["design"] = design
        if BROKERS[broker.kind].topic_kinds:
            self.fields["topic_kind"] = build_topic_kind_field(broker)


@require_POST
def add_proposed(request: PageRequest, slug: str) -> HttpResponse:
    """Add the dead-letter queue of a topic. A log is copied at once, and a queue is only taken over with consent."""
    by = get_user(request)
    integration = subject.find(slug)
    permissions.require_source_keeper(by, integration)
    typed = ProposalForm.read(request)
    broker = Broker.objects.filter(pk=typed["broker"], is_active=True).select_related("environment").first()
    topic = designs.find_designed_topic(integration, typed["topic"])
    if broker is None or topic is None or not topic.dead_letter:
        raise Conflict("The design no longer proposes this queue.", "Reload the page.")
    place = topic.dead_letter
    place_kind = places.fetch_queue_kinds(broker).get(place, "")
    owner = DesignedTopic(integration, typed["topic"])
    try:
        source = first_look.add_source(owner, broker, place=place, place_kind=place_kind, by=by)
    except (Invalid, Conflict) as error:
        # The form asks what the broker didn't tell, and also takes a queue that doesn't exist yet.
        messages.warning(request, f"{place} wasn't added. {_describe_refusal(error)}")
        query = {"topic": owner.name, "place": place, "broker": broker.pk}
        return redirect(reverse("source-new", args=[slug], query=query))
    if first_look.can_look(source):
        messages.success(request, f"Messages in {place} are now counted.")
        return redirect("source-look", source.pk)
    messages.success(request, f"Messages in {place} are now copied. Nothing changes in the broker.")
    return redirect("source", source.pk)


def _describe_refusal(error: Invalid | Conflict) -> str:
    if isinstance(error, Conflict):
        return error.message
    problem = error.problems[0]
    if problem.path in ("topic_kind", "place_kind"):
        return "The broker doesn't say of which kind the topic and the queue are."
    return f"The {problem.path} {problem.message}."


def list_offered_topics(source: DeadLetterSource) -> list[DesignedTopic]:
    return [] if source.integration_id else designs.list_naming_topics(source.broker, source.place)


@never_cache
@require_http_methods(["GET", "HEAD", "POST"])
def link(request: PageRequest, source: int) -> HttpResponse:
    """Say what changes when a team's source moves to a design, and move it."""
    by = get_user(request)
    letter_source = get_object_or_404(select_sources(), pk=source)
    permissions.require_source_keeper(by, letter_source.owner)
    topics = list_offered_topics(letter_source)
    form = LinkForm(request.POST if request.method == "POST" else None, broker=letter_source.broker, topics=topics)
    if form.is_valid():
        topic = form.cleaned_data["design"]
        kind = form.cleaned_data.get("topic_kind")
        kind = kind or places.fetch_topic_kind(letter_source.broker, topic.name, letter_source.place_kind)
        try:
            sources.link(letter_source, topic, topic_kind=kind, by=by)
        except (Invalid, Conflict) as error:
            add_form_errors(form, error)
        else:
            messages.success(request, f"{letter_source.place} now belongs to {topic.integration.name}.")
            return redirect("source", letter_source.pk)
    context = {"source": letter_source, "form": form, "topics": topics}
    return render(request, "console/dead_letters/sources/link.html", context, status=get_form_status(form))
