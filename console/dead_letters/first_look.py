"""The first look at dead letters: a broker's list of queues, a look into one, and a design from what was seen.

A *look* reads the first messages of a queue and puts them back, without storing them. To *take over* a queue is to
remove its messages from now on, and store them. `first_look` in the code below is the module of `collection`.
"""

from http import HTTPStatus
from typing import Any

from django import forms
from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import get_object_or_404, redirect, render
from django.urls import reverse
from django.views.decorators.cache import never_cache
from django.views.decorators.http import require_http_methods, require_POST

from console.current_user import get_user
from console.dead_letters import mask_warnings
from console.dead_letters.forms import DesignField, build_kind_field, build_topic_kind_field
from console.dead_letters.letters import select_sources
from console.error_pages import get_status, list_problems
from console.forms.action_forms import ActionForm, TextListField
from console.forms.common import add_form_errors, get_form_status
from console.lists.listings import clean_param
from console.requests import PageRequest
from registry.access import permissions
from registry.dead_letters import design_drafts, designs, destinations
from registry.dead_letters.brokers import BROKERS, BrokerError
from registry.dead_letters.collection import first_look
from registry.dead_letters.collection.reading_modes import describe_risk
from registry.dead_letters.connecting import places
from registry.dead_letters.designs import DesignedTopic
from registry.document.fields.lists import split_values
from registry.models import Broker, DeadLetterSource, Person, Team
from registry.models.dead_letters.sources import DEFAULT_RETENTION_DAYS
from registry.support.errors import Conflict, Invalid, NotAllowed

MAX_LISTED = 50


class QueueForm(forms.Form):
    """A queue from the broker's list or by its name, and its team if no design names it."""

    listed = forms.CharField(required=False)
    """The kind and the name of the chosen queue, with a colon between them."""
    place = forms.CharField(required=False, max_length=300, label="Or enter a name")
    team = forms.ModelChoiceField(
        Team.objects.none(),
        to_field_name="slug",
        empty_label="Choose…",
        help_text="If an approved design names the queue, the source belongs to that design instead.",
    )
    masked = forms.CharField(
        required=False,
        widget=forms.Textarea(attrs={"rows": 2, "spellcheck": "false"}),
        help_text="Fields, such as customer.email, and headers whose values are hidden. One per line.",
    )
    field_order = ("listed", "place", "place_kind", "design", "topic_kind", "team", "masked")
    use_required_attribute = False
    """A browser doesn't know whether the chosen queue needs a team."""

    def __init__(self, posted: Any, *, broker: Broker, by: Person, has_list: bool) -> None:
        super().__init__(posted)
        team = self.fields["team"]
        assert isinstance(team, forms.ModelChoiceField)
        team.queryset = permissions.select_teams_for_sources(by)
        team.initial = by.memberships.values_list("team__slug", flat=True).first()
        if permissions.may_manage_catalog(by) and not Team.objects.exists():
            self.fields["team"] = forms.CharField(
                max_length=200, help_text="The name of your first team, which will own the source."
            )
        if not has_list:
            self.fields["place"].label = "Queue, stream or topic"
            self.fields["place"].required = True
        if kind_field := build_kind_field(broker, BROKERS[broker.kind].place_kinds):
            kind_field.required = kind_field.required and not has_list
            self.fields["place_kind"] = kind_field
        self.topics = designs.list_naming_topics(broker, self._read_place()) if self.is_bound else []
        if self.topics:
            del self.fields["team"]
        if len(self.topics) > 1:
            self.fields["design"] = DesignField(self.topics)
        if self.topics and BROKERS[broker.kind].topic_kinds:
            self.fields["topic_kind"] = build_topic_kind_field(broker)
        self.order_fields(self.field_order)

    def _read_place(self) -> str:
        """The other fields depend on the queue, so it is read before the form is cleaned."""
        typed_name = self.data.get("place", "").strip()
        return clean_param(typed_name or self.data.get("listed", "").partition(":")[2], max_length=300)

    def get_owner(self) -> DesignedTopic | Team | str:
        """Return the design's topic or the team that will own the source. A text is the name of a new team."""
        if len(self.topics) == 1:
            return self.topics[0]
        owner: DesignedTopic | Team | str = self.cleaned_data["design" if self.topics else "team"]
        return owner

    def to_arguments(self) -> dict[str, Any]:
        """Return the queue and its masks. A typed name comes before the chosen one."""
        kind, _, name = self.cleaned_data["listed"].partition(":")
        typed_name, typed_kind = self.cleaned_data["place"], self.cleaned_data.get("place_kind", "")
        if typed_name:
            name, kind = typed_name, typed_kind
        return {
            "place": name,
            "place_kind": kind or typed_kind,
            "topic_kind": self.cleaned_data.get("topic_kind", ""),
            "masked": split_values(self.cleaned_data["masked"]),
        }


class OriginsForm(ActionForm):
    origin = TextListField()


@never_cache
@require_http_methods(["GET", "HEAD", "POST"])
def pick_queue(request: PageRequest, key: int) -> HttpResponse:
    """List the broker's queues, likely dead-letter queues first, and add the chosen one as a source."""
    return _handle_queue(request, key, takes_over=False)


@never_cache
@require_POST
def pick_and_take_over(request: PageRequest, key: int) -> HttpResponse:
    """Like `pick_queue`, and take the queue over at once."""
    return _handle_queue(request, key, takes_over=True)


def _handle_queue(request: PageRequest, key: int, *, takes_over: bool) -> HttpResponse:
    by = get_user(request)
    permissions.require_source_adder(by)
    broker = get_object_or_404(Broker.objects.select_related("environment"), pk=key)
    context = _list_queues(broker, clean_param(request.GET.get("q", ""), max_length=300))
    form = QueueForm(request.POST or None, broker=broker, by=by, has_list=bool(context["rows"]))
    if broker.is_active and form.is_valid():
        try:
            source = first_look.add_source(form.get_owner(), broker, **form.to_arguments(), by=by)
        except (Invalid, Conflict) as error:
            add_form_errors(form, error)
        except NotAllowed:
            if not form.topics:
                raise
            form.add_error(None, f"This queue belongs to {form.get_owner()}. Ask a lead of its teams to add it.")
        else:
            if source.integration:
                messages.success(request, f"{source.place} belongs to {source.integration.name}, which names it.")
            if not permissions.may_read_messages(by, source.pk) and source.masked:
                messages.warning(request, mask_warnings.describe_unchecked(source, [], by))
            return _show_messages(source, by, takes_over=takes_over)
    may_take_over = permissions.may_manage_catalog(by) or by.memberships.filter(is_lead=True).exists()
    context |= {
        "broker": broker,
        "form": form,
        "retention_days": DEFAULT_RETENTION_DAYS,
        "effects": BROKERS[broker.kind].look_risk,
        "take_over_risk": " ".join([BROKERS[broker.kind].consume_risk, *BROKERS[broker.kind].consume_notes.values()])
        if may_take_over
        else "",
        "has_teams": permissions.may_manage_catalog(by) or Team.objects.exists(),
        "may_edit_broker": permissions.may_manage_catalog(by),
    }
    return render(request, "console/dead_letters/sources/pick.html", context, status=get_form_status(form))


@never_cache
@require_http_methods(["GET", "HEAD", "POST"])
def look(request: PageRequest, source: int) -> HttpResponse:
    """Say what a look changes. A POST request shows the first messages, and puts them back."""
    by = get_user(request)
    letter_source = get_object_or_404(select_sources(), pk=source)
    permissions.require_looker(by, letter_source.owner)
    # A source's keepers may change its settings, which taking it over does.
    may_keep = permissions.may_manage_sources(by, letter_source.owner)
    context: dict[str, Any] = {
        "source": letter_source,
        "take_over_risk": describe_risk(letter_source, DeadLetterSource.Mode.CONSUME) if may_keep else "",
        "can_look": first_look.can_look(letter_source),
        "effects": BROKERS[letter_source.broker.kind].look_risk,
        "max_messages": first_look.MAX_MESSAGES,
        "may_keep": may_keep,
        "may_design": letter_source.integration is None and permissions.may_edit(by),
    }
    status: int = HTTPStatus.OK
    if request.method == "POST":
        try:
            samples = first_look.look(letter_source, by=by)
        except Conflict as error:
            context["problems"], status = list_problems(error), get_status(error)
        else:
            origins = sorted({sample.failure.origin for sample in samples})
            context |= {"has_looked": True, "samples": samples, "origins": origins}
            context["mask_warning"] = mask_warnings.describe_names(
                first_look.list_unmatched_masks(samples), "these messages"
            )
    return render(request, "console/dead_letters/sources/look.html", context, status=status)


@require_POST
def take_over(request: PageRequest, source: int) -> HttpResponse:
    by = get_user(request)
    letter_source = get_object_or_404(select_sources(), pk=source)
    permissions.require_looker(by, letter_source.owner)
    return _show_messages(letter_source, by, takes_over=True)


@require_POST
def start_design(request: PageRequest, source: int) -> HttpResponse:
    by = get_user(request)
    letter_source = get_object_or_404(select_sources(), pk=source)
    integration = design_drafts.start_design(letter_source, origins=OriginsForm.read(request)["origin"], by=by)
    messages.success(
        request,
        f"The draft has the topics and events seen in {letter_source.place}. Once it is approved, the queue's page"
        " offers to link the two. The source keeps its messages.",
    )
    return redirect("design", integration.slug)


def _list_queues(broker: Broker, text: str) -> dict[str, Any]:
    if not broker.is_active:
        return {"rows": [], "listing_error": "This broker is not in use."}
    try:
        matches = [place for place in places.list_places(broker) if text.lower() in place.name.lower()]
    except BrokerError as error:
        return {"rows": [], "listing_error": str(error)}
    source_ids = dict(broker.sources.values_list("place", "pk"))
    return {
        "rows": [
            {
                "place": place,
                "choice": f"{place.kind}:{place.name}",
                "is_likely": places.looks_dead(place.name),
                "source": source_ids.get(place.name),
            }
            for place in matches[:MAX_LISTED]
        ],
        "unlisted_count": max(0, len(matches) - MAX_LISTED),
        "q": text,
    }


def _show_messages(source: DeadLetterSource, by: Person, *, takes_over: bool) -> HttpResponse:
    """Take the queue over if that was asked for, and redirect to where its messages are shown."""
    # `can_look` means that it is a queue whose messages are only counted so far.
    if takes_over and first_look.can_look(source):
        first_look.take_over(source, by=by)
    elif first_look.can_look(source) and permissions.may_read_messages(by, source.pk):
        # The form said what a look changes, so the browser repeats its POST request there.
        return redirect("source-look", source.pk, preserve_request=True)
    # With `added`, the queue's page proposes as destinations the queues that dead-letter to this one.
    if permissions.may_manage_sources(by, source.owner) and destinations.propose(source):
        return redirect(reverse("source", args=[source.pk], query={"added": 1}))
    return redirect("source", source.pk)
