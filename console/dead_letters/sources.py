"""The sources of an integration's dead letters: those defined, those its design proposes, and their settings."""

from collections.abc import Iterator
from dataclasses import dataclass
from functools import partial
from typing import Any

from django.contrib import messages
from django.db.models import Exists, OuterRef
from django.http import HttpResponse
from django.shortcuts import get_object_or_404, redirect, render
from django.urls import reverse
from django.utils import timezone
from django.views.decorators.cache import never_cache
from django.views.decorators.http import require_http_methods

from console.current_user import get_user
from console.dead_letters import mask_warnings
from console.dead_letters.forms import EditSourceForm, SourceForm
from console.dead_letters.retry_dialog import get_dialog_url
from console.dead_letters.source_rows import build_source_rows
from console.forms import edit_pages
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
from registry.support.errors import Conflict, Invalid
from registry.support.shortening import shorten

MAX_COUNT = 10_000
MAX_CAUSES = 10
MAX_PATHS = 3


@dataclass(frozen=True, slots=True)
class ModeOption:
    """A mode of reading a source, and its effect on the queue or topic."""

    mode: str
    label: str
    risk: str


def sources(request: PageRequest, slug: str) -> HttpResponse:
    """List the causes of the integration's open dead letters, its sources, and those that its design proposes."""
    by = get_user(request)
    integration = subject.find(slug)
    queryset = DeadLetterSource.objects.filter(integration=integration).select_related("broker__environment")
    causes: Any = DeadLetterGroup.objects.filter(source__integration=integration, open_letters__gt=0)
    causes = causes.select_related("source__broker__environment").order_by("-open_letters", "pk")
    causes = causes.annotate(opened=count_capped(select_undecided("group"), up_to=MAX_COUNT))
    causes = causes.annotate(may_read=Exists(permissions.select_readable_sources(by).filter(pk=OuterRef("source"))))
    may_keep = permissions.may_manage_sources(by, integration)
    proposals = _list_proposals(integration)
    shared_sources = {proposal.source.pk: proposal.source for _, proposal in proposals if proposal.source}
    context = subject.build_head_context(integration, by=by, tab="dead-letters") | {
        "causes": [cause for cause in shorten(causes, MAX_CAUSES, "causes") if cause.opened],
        "sources": build_source_rows(list(queryset)),
        "counted_up_to": MAX_COUNT,
        "shared_sources": [] if by.is_restricted else build_source_rows(list(shared_sources.values())),
        "proposed": [(environment, proposal) for environment, proposal in proposals if not proposal.source],
        "may_keep": may_keep,
        "add_url": reverse("source-new", args=[slug]) if may_keep and integration.in_force else "",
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
        arguments = form.to_arguments(form.cleaned_data)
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

    def submit(cleaned: FormData) -> edit_pages.AfterCommit:
        messages.success(request, _save(letter_source, cleaned, by))
        return partial(_check_saved_fields, request, letter_source)

    return edit_pages.handle(
        request,
        "console/dead_letters/sources/settings.html",
        partial(EditSourceForm, broker=letter_source.broker),
        submit,
        partial(_build_settings_context, letter_source, integration, by),
        row=letter_source,
        build_initial=EditSourceForm.build_initial,
        lock=lambda _: keeping.lock_source(letter_source),
    )


def _build_settings_context(source: DeadLetterSource, integration: Integration | None, by: Person) -> dict[str, Any]:
    route = load_route(source)
    head = subject.build_head_context(integration, by=by, tab="dead-letters") if integration else {}
    return head | {
        "source": source,
        "mask_warning": mask_warnings.describe_unmatched(source, by),
        "ways": _list_mode_options(source),
        "grade": guarantees.get_redrive_guarantee(route),
        "collection_note": guarantees.describe_collection(source),
        "by_design": guarantees.get_designed_policy(route).label,
    }


def _save(source: DeadLetterSource, cleaned: FormData, by: Person) -> str:
    """Save the settings, and describe the result."""
    arguments = EditSourceForm.to_arguments(cleaned)
    mode, agreed_modes = arguments.pop("mode"), arguments.pop("agreed")
    if mode == source.mode:
        keeping.change(source, **arguments, by=by)
        return f"The settings of {source.place} are saved."
    updated = keeping.change_with_mode(source, mode, agreed=mode in agreed_modes, **arguments, by=by)
    return f"The settings of {updated.place} are saved. Reading mode: {updated.get_mode_display().lower()}."


def _check_saved_fields(request: PageRequest, source: DeadLetterSource) -> HttpResponse:
    """Warn of masked and searchable fields that match nothing. `source` still has its earlier settings."""
    by, old_masks = get_user(request), source.masked
    source.refresh_from_db(fields=["masked", "searchable"])
    for warning in _describe_searchable_problems(source, by):
        messages.warning(request, warning)
    if warning := mask_warnings.describe_unchecked(source, old_masks, by):
        messages.warning(request, warning)
    if get_dialog_url(request) and (warning := mask_warnings.describe_unmatched(source, by)):
        messages.warning(request, warning)
    return redirect(get_dialog_url(request) or request.path)


def _describe_searchable_problems(source: DeadLetterSource, by: Person) -> Iterator[str]:
    if not source.searchable or not permissions.may_read_messages(by, source.pk):
        return
    samples = list(contents.decode_latest(source, SourceSchemas(source)).values())
    if not samples:
        return
    for name, paths in searchable_check.propose_paths(source, samples).items():
        proposal = " or ".join(f"“{path}”" for path in paths[:MAX_PATHS]) or "the field's full path"
        yield f"The searchable field “{name}” was not found in the latest messages. Write {proposal}."


def _list_mode_options(source: DeadLetterSource) -> list[ModeOption]:
    modes = map(DeadLetterSource.Mode, reading_modes.list_modes(source))
    return [ModeOption(mode, mode.label, reading_modes.describe_risk(source, mode)) for mode in modes]


def _list_proposals(integration: Integration) -> list[tuple[Environment, SourceProposal]]:
    proposals = []
    for environment in Environment.objects.filter(brokers__is_active=True).distinct():
        proposals += [(environment, proposal) for proposal in designs.propose_sources(integration, environment)]
    return proposals
