"""The sources of an integration's dead letters: those defined, those its design proposes, and their settings."""

from collections.abc import Iterator
from dataclasses import dataclass

from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import get_object_or_404, redirect, render
from django.utils import timezone
from django.views.decorators.cache import never_cache
from django.views.decorators.http import require_http_methods

from console.current_user import get_user
from console.dead_letters import mask_warnings
from console.dead_letters.forms import EditSourceForm, SourceForm
from console.dead_letters.retry_dialog import get_dialog_url
from console.error_pages import describe_error, get_status
from console.forms.action_forms import ActionForm, TextField, TextListField
from console.forms.common import add_form_errors, get_form_status
from console.forms.form_pages import FormData
from console.forms.numbers import parse_number
from console.integration import subject
from console.requests import PageRequest
from registry.access import permissions
from registry.dead_letters import designs, guarantees
from registry.dead_letters import sources as keeping
from registry.dead_letters.collection import reading_modes
from registry.dead_letters.content import contents, searchable_check
from registry.dead_letters.content.source_schemas import SourceSchemas
from registry.dead_letters.designs import SourceProposal
from registry.dead_letters.redrives.route import load_route
from registry.models import Broker, DeadLetterGroup, DeadLetterSource, Environment, Integration, Person, count_capped
from registry.models.dead_letters.letters import select_undecided
from registry.support.errors import Conflict, DomainError, Invalid
from registry.support.shortening import shorten

MAX_COUNT = 10_000
MAX_CAUSES = 10
MAX_PATHS = 3
CONSENT_LABEL = "I confirm this for this source"
LABELS = {"mode": "Reading", "agreed": CONSENT_LABEL}


@dataclass(frozen=True, slots=True)
class ModeOption:
    """A mode of reading a source, and its effect on the queue or topic."""

    mode: str
    label: str
    risk: str
    is_chosen: bool
    is_agreed: bool


class ModeForm(ActionForm):
    mode = TextField()
    mode_seen = TextField(default=None)
    agreed = TextListField()


def sources(request: PageRequest, slug: str) -> HttpResponse:
    """List the causes of the integration's open dead letters, its sources, and those that its design proposes."""
    by = get_user(request)
    integration = subject.find(slug)
    queryset = DeadLetterSource.objects.filter(integration=integration).select_related("broker__environment")
    causes = DeadLetterGroup.objects.filter(source__integration=integration, open_letters__gt=0)
    causes = causes.select_related("source__broker__environment").order_by("-open_letters", "pk")
    causes = causes.annotate(opened=count_capped(select_undecided("group"), up_to=MAX_COUNT))
    context = subject.build_head_context(integration, by=by, tab="dead-letters") | {
        "causes": shorten(causes, MAX_CAUSES, "causes"),
        "sources": queryset.annotate(opened=count_capped(select_undecided("source"), up_to=MAX_COUNT)),
        "counted_up_to": MAX_COUNT,
        "proposed": _list_proposals(integration),
        "may_keep": permissions.may_manage_sources(by, integration),
    }
    return render(request, "console/dead_letters/sources/of_integration.html", context)


@never_cache
@require_http_methods(["GET", "HEAD", "POST"])
def new(request: PageRequest, slug: str) -> HttpResponse:
    """Define where a topic's failed messages are stored. They are only counted until another mode is agreed."""
    by = get_user(request)
    integration = subject.find(slug)
    permissions.require_source_keeper(by, integration)
    record = integration.in_force.record if integration.in_force else None
    topics = [topic.name for topic in record.topics if topic.name] if record else []
    initial = {name: request.GET.get(name, "") for name in ("topic", "place", "broker")}
    form = SourceForm(
        request.POST or None, topics=topics, initial=initial | {"broker": parse_number(initial["broker"])}
    )
    if request.method == "POST" and form.is_valid():
        arguments = form.to_arguments()
        requested_at = timezone.now()
        try:
            source = keeping.define(integration, arguments.pop("broker"), **arguments, by=by)
        except (Invalid, Conflict) as error:
            add_form_errors(form, error)
        else:
            if source.created_at < requested_at:
                messages.success(request, f"{source.place} moved here from its team, with its messages and settings.")
            else:
                messages.success(request, f"Messages in {source.place} are now counted. You can turn on reading below.")
            return redirect("source-settings", source.pk)
    head = subject.build_head_context(integration, by=by, tab="dead-letters")
    context = head | {"form": form, "topics": topics, "has_brokers": Broker.objects.filter(is_active=True).exists()}
    return render(request, "console/dead_letters/sources/new.html", context, status=get_form_status(form))


@never_cache
@require_http_methods(["GET", "HEAD", "POST"])
def source_settings(request: PageRequest, source: int) -> HttpResponse:
    """Change how a source is read, which needs consent, and how its messages are stored."""
    by = get_user(request)
    queryset = DeadLetterSource.objects.select_related("broker__environment", "consented_by")
    letter_source = get_object_or_404(queryset, pk=source)
    integration = subject.find(letter_source.integration.slug) if letter_source.integration else None
    letter_source.integration = integration
    permissions.require_source_keeper(by, letter_source.owner)
    form = EditSourceForm(request.POST if request.method == "POST" else None, source=letter_source)
    typed = ModeForm.read(request)
    problems: list[str] = []
    status = 200
    if request.method == "POST":
        old_masks = list(letter_source.masked)
        try:
            if message := _save(letter_source, form, typed, by):
                messages.success(request, message)
                letter_source.refresh_from_db(fields=["masked", "searchable"])
                for warning in _describe_searchable_problems(letter_source, by):
                    messages.warning(request, warning)
                if warning := mask_warnings.describe_unchecked(letter_source, old_masks, by):
                    messages.warning(request, warning)
                if get_dialog_url(request) and (warning := mask_warnings.describe_unmatched(letter_source, by)):
                    messages.warning(request, warning)
                return redirect(get_dialog_url(request) or request.path)
        except DomainError as error:
            problems, status = describe_error(error, LABELS), get_status(error)
    route = load_route(letter_source)
    head = subject.build_head_context(integration, by=by, tab="dead-letters") if integration else {}
    context = head | {
        "source": letter_source,
        "form": form,
        "mask_warning": mask_warnings.describe_unmatched(letter_source, by),
        "ways": _list_mode_options(letter_source, typed),
        "mode_seen": typed["mode_seen"] or letter_source.mode,
        "agreed_label": CONSENT_LABEL,
        "problems": problems,
        "grade": guarantees.get_redrive_guarantee(route),
        "collection_note": guarantees.describe_collection(letter_source),
        "by_design": guarantees.get_designed_policy(route).label,
    }
    return render(request, "console/dead_letters/sources/settings.html", context, status=400 if form.errors else status)


def _save(source: DeadLetterSource, form: EditSourceForm, typed: FormData, by: Person) -> str:
    """Save the settings and describe the result, which is empty if a field has a problem. Raises DomainError."""
    if not form.is_valid():
        return ""
    mode = typed["mode"]
    try:
        if mode == typed["mode_seen"]:
            keeping.change(source, **form.to_arguments(), by=by)
            return f"The settings of {source.place} are saved."
        agreed = mode in typed["agreed"]
        updated = keeping.change_with_mode(source, mode, agreed=agreed, **form.to_arguments(), by=by)
    except Invalid as error:
        if LABELS.keys() & {problem.path for problem in error.problems}:
            raise
        add_form_errors(form, error)
        return ""
    return f"The settings of {updated.place} are saved. Reading mode: {updated.get_mode_display().lower()}."


def _describe_searchable_problems(source: DeadLetterSource, by: Person) -> Iterator[str]:
    if not source.searchable or not permissions.may_read_messages(by, source.pk):
        return
    samples = list(contents.decode_latest(source, SourceSchemas(source)).values())
    if not samples:
        return
    for name, paths in searchable_check.propose_paths(source, samples).items():
        proposal = " or ".join(f"“{path}”" for path in paths[:MAX_PATHS]) or "the field's full path"
        yield f"The searchable field “{name}” was not found in the latest messages. Write {proposal}."


def _list_mode_options(source: DeadLetterSource, typed: FormData) -> list[ModeOption]:
    possible = reading_modes.list_modes(source)
    agreed = typed["agreed"]
    selected = typed["mode"] if typed["mode"] in possible else source.mode
    modes = (DeadLetterSource.Mode(value) for value in possible)
    return [
        ModeOption(mode, mode.label, reading_modes.describe_risk(source, mode), mode == selected, mode in agreed)
        for mode in modes
    ]


def _list_proposals(integration: Integration) -> list[tuple[Environment, list[SourceProposal]]]:
    """Return the proposed sources by environment, without environments that have none."""
    environments = Environment.objects.filter(brokers__is_active=True).distinct()
    by_environment = [(environment, designs.propose_sources(integration, environment)) for environment in environments]
    return [(environment, proposals) for environment, proposals in by_environment if proposals]
