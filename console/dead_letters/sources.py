"""The sources of an integration's dead letters: those defined, those its design proposes, and their settings."""

from collections.abc import Sequence
from dataclasses import dataclass

from django.contrib import messages
from django.http import HttpResponse, QueryDict
from django.shortcuts import get_object_or_404, redirect, render
from django.views.decorators.cache import never_cache
from django.views.decorators.http import require_http_methods

from console import subject
from console.dead_letters.forms import KeptForm, SourceForm
from console.error_pages import sentences, status_of
from console.forms import put_problems
from console.numbers import number
from console.people import signed_in
from console.requests import PageRequest
from registry import permissions
from registry.dead_letters import designs, failure_headers, guarantees, reading_modes
from registry.dead_letters import sources as keeping
from registry.dead_letters.designs import SourceProposal
from registry.dead_letters.redrives.route import load_route
from registry.errors import DomainError, Invalid
from registry.models import Broker, DeadLetterSource, Environment, Integration, Person, count_capped
from registry.models.letters import select_undecided

COUNTED_UP_TO = 10_000
AGREED = "I confirm this for this source"
LABELS = {"mode": "Reading", "agreed": AGREED}


@dataclass(frozen=True, slots=True)
class Way:
    """A mode of reading a source, and its effect on the queue or topic."""

    mode: str
    label: str
    risk: str
    is_chosen: bool
    is_agreed: bool


def sources(request: PageRequest, slug: str) -> HttpResponse:
    """List the integration's sources, and those that its design proposes."""
    by, integration = signed_in(request), subject.find(slug)
    found = DeadLetterSource.objects.filter(integration=integration).select_related("broker__environment")
    context = subject.head(integration, by=by, tab="dead-letters") | {
        "sources": found.annotate(opened=count_capped(select_undecided("source"), up_to=COUNTED_UP_TO)),
        "counted_up_to": COUNTED_UP_TO,
        "proposed": _proposed(integration),
        "may_keep": permissions.may_manage_sources(by, integration),
    }
    return render(request, "console/dead_letters/sources/of_integration.html", context)


@never_cache
@require_http_methods(["GET", "HEAD", "POST"])
def new(request: PageRequest, slug: str) -> HttpResponse:
    """Define where a topic's failed messages are stored. They are only counted until another mode is agreed."""
    by, integration = signed_in(request), subject.find(slug)
    permissions.require_source_keeper(by, integration)
    record = integration.in_force.record if integration.in_force else None
    topics = [each.name for each in record.topics if each.name] if record else []
    asked = {name: request.GET.get(name, "") for name in ("topic", "place", "broker")}
    asked["topic"] = asked["topic"] or failure_headers.guess_topic(asked["place"], topics)
    form = SourceForm(request.POST or None, topics=topics, initial=asked | {"broker": number(asked["broker"])})
    if request.method == "POST" and form.is_valid():
        given = form.as_said()
        try:
            made = keeping.define(integration, given.pop("broker"), **given, by=by)
        except Invalid as refused:
            put_problems(form, refused)
        else:
            messages.success(request, f"{made.place} is counted from now on. You can turn on reading below.")
            return redirect("source-settings", made.pk)
    head = subject.head(integration, by=by, tab="dead-letters")
    context = head | {"form": form, "topics": topics, "has_brokers": Broker.objects.filter(is_active=True).exists()}
    return render(request, "console/dead_letters/sources/new.html", context, status=422 if form.errors else 200)


@never_cache
@require_http_methods(["GET", "HEAD", "POST"])
def keep(request: PageRequest, source: int) -> HttpResponse:
    """Change how a source is read, which needs consent, and how its messages are stored."""
    by = signed_in(request)
    found = DeadLetterSource.objects.select_related("broker__environment", "consented_by")
    held = get_object_or_404(found, pk=source)
    integration = subject.find(held.integration.slug)
    held.integration = integration
    permissions.require_source_keeper(by, integration)
    form = KeptForm(request.POST if request.method == "POST" else None, source=held)
    problems: list[str] = []
    status = 200
    if request.method == "POST":
        try:
            if done := _saved(held, form, request.POST, by):
                messages.success(request, done)
                return redirect("source-settings", held.pk)
        except DomainError as refused:
            problems, status = sentences(refused, LABELS), status_of(refused)
    route = load_route(held)
    context = subject.head(integration, by=by, tab="dead-letters") | {
        "source": held,
        "form": form,
        "ways": _ways(held, request.POST),
        "mode_seen": request.POST.get("mode_seen", held.mode),
        "agreed_label": AGREED,
        "problems": problems,
        "grade": guarantees.get_redrive_guarantee(route),
        "taken_in": guarantees.get_collection_guarantee(held),
        "by_design": guarantees.get_designed_policy(route).label,
    }
    return render(request, "console/dead_letters/sources/settings.html", context, status=422 if form.errors else status)


def _saved(held: DeadLetterSource, form: KeptForm, posted: QueryDict, by: Person) -> str:
    """Save the settings and describe the result, which is empty if a field has a problem. Raises DomainError."""
    if not form.is_valid():
        return ""
    mode = posted.get("mode", "")
    try:
        if mode == posted.get("mode_seen"):
            keeping.change(held, **form.as_said(), by=by)
            return f"The settings of {held.place} are saved."
        agreed = mode in posted.getlist("agreed")
        read = keeping.change_with_mode(held, mode, agreed=agreed, **form.as_said(), by=by)
    except Invalid as refused:
        if LABELS.keys() & {each.path for each in refused.problems}:
            raise
        put_problems(form, refused)
        return ""
    return f"The settings of {read.place} are saved. Reading mode: {read.get_mode_display().lower()}."


def _ways(source: DeadLetterSource, posted: QueryDict) -> list[Way]:
    possible, agreed = reading_modes.list_modes(source), posted.getlist("agreed")
    chosen = posted.get("mode") if posted.get("mode") in possible else source.mode
    modes = (DeadLetterSource.Mode(each) for each in possible)
    return [
        Way(each, each.label, reading_modes.describe_risk(source, each), each == chosen, each in agreed)
        for each in modes
    ]


def _proposed(integration: Integration) -> list[tuple[Environment, list[SourceProposal]]]:
    """Return the proposed sources by environment, without environments that have none."""
    found = [(place, designs.propose_sources(integration, place)) for place in _with_brokers()]
    return [(place, proposals) for place, proposals in found if proposals]


def _with_brokers() -> Sequence[Environment]:
    return list(Environment.objects.filter(brokers__is_active=True).distinct())
