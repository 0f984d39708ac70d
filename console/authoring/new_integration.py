"""Creating a new integration.

The field `start` holds the kind to start from. With a file, this page creates nothing, and passes what was typed on to
the preview of the import.
"""

import uuid
from http import HTTPStatus
from typing import Any, get_args

from django import forms
from django.contrib import messages
from django.db import transaction
from django.http import HttpResponse
from django.shortcuts import redirect, render
from django.urls import reverse
from django.views.decorators.http import require_http_methods

from console.current_user import get_user
from console.forms.action_forms import ActionForm, TextListField
from console.forms.common import add_form_errors
from console.forms.form_pages import FormData
from console.forms.uploads import has_upload
from console.importing import first_answers, imports, many_documents, sheets
from console.requests import PageRequest
from registry import importers
from registry.access import permissions
from registry.authoring import labels, providers, starting
from registry.catalog import entries
from registry.design import skeletons
from registry.design.change_sets.known_parts import KnownParts
from registry.design.phrases import join_words
from registry.design.record import DesignRecord
from registry.design.record.findings import Problem
from registry.design.record.overview import Criticality
from registry.importing import matching
from registry.models import Integration, Organisation, Person, ReviewMode, System, Team, Upload
from registry.models.checks import SLUG
from registry.support.errors import Invalid

MAX_TO_COPY = 200
"""The most integrations offered in a menu to copy from. If there are more, the name is typed."""
MAX_SUGGESTIONS = 500
"""The most systems and teams that are suggested while typing. The others are found by their name too."""
COMMON_KINDS = ("rest", "events", "grpc", "files")
KINDS = {template.name: template.title for template in skeletons.TEMPLATES}
KINDS |= {"blank": "Blank", "copy": "A copy of another integration"}
FOLDED = ("name", "slug", "contract", "project")
"""The fields that are hidden until the user unfolds them."""
NEEDED_TO_SERVE = ("address", "criticality")
"""Someone who works alone signs at once, and so is asked for these. For others they are folded."""
KINDS_WITH_MIDDLEWARE = ("files", "other", "two-way")
PASSED_ON = (
    *("consumer", "provider", "name", "slug", "purpose", "criticality", "project", "address", "contract"),
    *("written_by", "protocol_name"),
)
"""The fields that the preview of a file has under the same name."""
WRITERS = [
    ("", "Choose…"),
    ("consumer", "The consumer uploads it to the provider"),
    ("provider", "The consumer downloads it from the provider"),
]
CRITICALITIES = [("", "Choose before the review…"), *((name, name.capitalize()) for name in get_args(Criticality))]


def _build_text_field(label: str, help_text: str = "", **attrs: str) -> forms.CharField:
    return forms.CharField(label=label, help_text=help_text, required=False, widget=forms.TextInput(attrs))


class NewIntegrationForm(forms.Form):
    """Who calls whom, and how. The service decides what is required, because that depends on the kind."""

    consumer = _build_text_field("Consumer", list="systems", placeholder="e.g. Web shop")
    provider = _build_text_field("Provider", list="systems", placeholder="e.g. Payments")
    consumer_team = _build_text_field("Consumer's team", list="teams", placeholder="e.g. Checkout")
    provider_team = _build_text_field("Provider's team", list="teams", placeholder="e.g. Finance")
    is_external = forms.BooleanField(label="Another company runs the provider", required=False)
    start = _build_text_field("Protocol")
    written_by = forms.ChoiceField(label="Direction of the file", choices=WRITERS, required=False)
    protocol_name = _build_text_field("Name of the protocol", placeholder="e.g. HL7 v2 over MLLP")
    through = _build_text_field("Gateway or middleware", list="systems", placeholder="If there is one")
    through_team = _build_text_field("Middleware's team", list="teams", placeholder="If the system is new")
    address = _build_text_field("URL in production", placeholder="e.g. https://payments.example.com/v1")
    purpose = _build_text_field("Purpose", placeholder="e.g. Take the payment for an order.")
    is_running = forms.BooleanField(label="It already runs in production", required=False)
    criticality = forms.ChoiceField(choices=CRITICALITIES, required=False)
    name = _build_text_field("Name", placeholder="Derived from the systems' names")
    slug = _build_text_field("Short name", "Part of links and of the settings URL. It can't be changed later.")
    contract = forms.RegexField(
        SLUG, max_length=100, required=False, label="Contract", help_text="The name that the service uses."
    )
    project = _build_text_field("Project")
    copy = _build_text_field("Integration to copy", placeholder="Its short name")

    def __init__(self, *args: Any, **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        self.auto_id = "%s"
        self.field_names = {f"overview.{name}": name for name in ("purpose", "project")}

    def clean(self) -> FormData:
        """A ticked proposal counts unless a team is typed. Its box names the system, which may have been retyped."""
        for role in matching.ROLES:
            system = starting.find_system(self.cleaned_data.get(role, ""))
            if system and not self.cleaned_data.get(f"{role}_team"):
                self.cleaned_data[f"{role}_team"] = self.data.get(f"team-of-{system.slug}", "")
        return self.cleaned_data


class KeptFileForm(forms.Form):
    """A browser doesn't send a file a second time, so a form that comes back names the stored one."""

    upload = forms.UUIDField(required=False)


class TicksForm(ActionForm):
    """What the new integration uses of its provider."""

    operations = TextListField()
    event_types = TextListField()


@require_http_methods(["GET", "HEAD", "POST"])
def new(request: PageRequest) -> HttpResponse:
    """Start from a protocol, a file, a copy, or an empty record."""
    permissions.require_creator(get_user(request))
    if request.method != "POST":
        return _render_first_page(request)
    form = NewIntegrationForm(request.POST)
    form.full_clean()
    try:
        # Spreadsheets and several documents have previews of their own. Each `receive` returns None for other files.
        if sheet_preview := sheets.receive(request, form.cleaned_data):
            return sheet_preview
        if table := many_documents.receive(request, form.cleaned_data):
            return table
    except Invalid as error:
        return _render_page(request, form, brought=imports.UploadResult(None, problems=tuple(error.problems)))
    upload, is_expired = _find_kept_file(request)
    if imports.PasteForm.read(request)["text"].strip() or has_upload(request):
        brought = imports.receive_upload(request)
        if brought.upload is None:
            return _render_page(request, form, brought=brought)
        upload = brought.upload
    elif is_expired:
        form.add_error(None, "The file was only kept for a day. Choose it again.")
    try:
        if form.is_valid():
            return _preview_file(request, form.cleaned_data, upload) if upload else _create(request, form.cleaned_data)
    except Invalid as error:
        for problem in error.problems:
            if "contracts" in problem.path:
                form.field_names[problem.path] = (
                    "protocol_name" if problem.path.endswith("protocol_name") else "address"
                )
        add_form_errors(form, error)
    return _render_page(request, form, upload=upload)


def _render_first_page(request: PageRequest) -> HttpResponse:
    copy = request.GET.get("copy", "")
    initial = {"copy": copy, "start": "copy" if copy else "rest"}
    initial |= {name: request.GET.get(name, "") for name in ("consumer", "provider", "slug", "contract")}
    upload, _ = _find_kept_file(request)
    if upload:
        initial |= {"start": ""} | first_answers.recall_typed(request, upload)
    return _render_page(request, NewIntegrationForm(initial=initial), upload=upload)


def _find_kept_file(request: PageRequest) -> tuple[Upload | None, bool]:
    """Return the file that was sent earlier, and whether it has expired."""
    form = KeptFileForm(request.POST if request.method == "POST" else request.GET)
    key: uuid.UUID | None = form.cleaned_data["upload"] if form.is_valid() else None
    upload = imports.find_upload(request, key) if key else None
    return upload, bool(key) and upload is None


def _preview_file(request: PageRequest, typed: FormData, upload: Upload) -> HttpResponse:
    if typed["start"] == "copy" or typed["copy"] or any(TicksForm.read(request).values()):
        fix = "Untick the file, or clear the copy and the ticked operations."
        raise Invalid([Problem("file", "a file can't be combined with parts of other integrations", fix)])
    answers = {name: typed[name] for name in PASSED_ON if typed[name]}
    if typed["start"] in KINDS_WITH_MIDDLEWARE:
        answers["through"] = typed["through"]
    if any(typed.values()):
        answers |= _rehearse(typed, upload, get_user(request))
    answers["from_first_form"] = " ".join(name for name in PASSED_ON if name in answers)
    answers["kind"] = typed["start"]
    texts = {name: str(value) for name, value in typed.items() if value}
    first_answers.remember(request, upload, typed=texts, answers=answers)
    return redirect("import-new", upload.pk)


def _rehearse(typed: FormData, upload: Upload, by: Person) -> dict[str, str]:
    """Create the integration as if there were no file, and roll that back, so that the same mistakes are refused.

    Return the name and the systems' owners, as answers for the preview.
    """
    has_name = bool(typed["name"] or (typed["consumer"] and typed["provider"]))
    has_events = upload.format in matching.TWO_SIDED_FORMATS and not typed["address"]
    kind_of_calls = "grpc" if upload.format == "proto" else "rest"
    kind_of_file = "events" if has_events else kind_of_calls
    # The file will give the name and the kind that are missing.
    stand_ins = {"name": typed["name"] if has_name else upload.pk.hex, "start": typed["start"] or kind_of_file}
    roles = [*matching.ROLES, "through"] if typed["start"] in KINDS_WITH_MIDDLEWARE else matching.ROLES
    new_roles = [role for role in roles if not starting.find_system(typed[role])]
    with transaction.atomic():
        integration, _ = _create_from_template(typed | stand_ins, None, by)
        systems = {role: starting.find_system(typed[role]) for role in roles}
        answers = {"name": integration.name} if has_name else {}
        for role, system in systems.items():
            if system:
                own_team = system.team.name if system.team and role in new_roles else ""
                answers[f"team:{system.slug}"] = typed[f"{role}_team"] or own_team
                answers |= {f"external:{system.slug}": "on"} if system.is_external else {}
        transaction.set_rollback(True)
    return answers


def _read_overview(answers: FormData) -> dict[str, str]:
    return {name: answers[name] for name in ("purpose", "criticality", "project") if answers[name]}


@transaction.atomic
def _create(request: PageRequest, answers: FormData) -> HttpResponse:
    provider_parts = _collect_ticked(request, answers["provider"])
    if answers["start"] == "copy" or answers["copy"]:
        integration, additions = _create_copy(answers, get_user(request))
        if answers["consumer"] or answers["provider"]:
            messages.info(request, "A replaced system's addresses aren't copied. Check the names, texts and links.")
    elif not (answers["start"] or provider_parts):
        raise Invalid([Problem("start", "is missing", "Choose a protocol, or a file that describes it.")])
    else:
        integration, additions = _create_from_template(answers, provider_parts, get_user(request))
    if answers["is_running"]:
        labels.mark_running([integration.pk], is_running=True, by=get_user(request))
    if provider_parts and provider_parts.disputes:
        subjects = join_words(provider_parts.disputes)
        messages.warning(
            request, f"This provider's other records disagree about: {subjects}. Check the values in this draft."
        )
    if additions:
        messages.info(request, f"Added to the catalog: {join_words(additions)}.")
    is_servable = answers["address"] and answers["criticality"] and answers["start"] in ("rest", "grpc", "files")
    if is_servable and not answers["contract"] and Organisation.load_review_mode() == ReviewMode.ALONE:
        return redirect(reverse("design", args=[integration.slug], query={"submit": "1"}))
    return redirect("design", integration.slug)


def _collect_ticked(request: PageRequest, provider_name: str) -> KnownParts | None:
    """Return the ticked operations and events as the provider's other records describe them, or None."""
    ticked = TicksForm.read(request)
    if not any(ticked.values()):
        return None
    provider = starting.find_system(provider_name)
    if provider is None:
        raise Invalid([Problem("provider", "is not the system whose operations you ticked", "Check its name.")])
    return providers.collect_known_parts(provider.slug, **ticked)


def _create_from_template(
    answers: FormData, provider_parts: KnownParts | None, by: Person
) -> tuple[Integration, list[str]]:
    return starting.start(
        name=answers["name"],
        slug=answers["slug"],
        overview=_read_overview(answers),
        address=answers["address"],
        template=skeletons.find_template(answers["start"]),
        consumer=starting.Side("consumer", answers["consumer"], answers["consumer_team"]),
        provider=starting.Side("provider", answers["provider"], answers["provider_team"], answers["is_external"]),
        provider_parts=provider_parts,
        contract_name=answers["contract"],
        details=skeletons.ContractDetails(answers["written_by"], answers["protocol_name"]),
        middleware=starting.Side("through", answers["through"], answers["through_team"])
        if answers["start"] in KINDS_WITH_MIDDLEWARE
        else None,
        by=by,
    )


def _create_copy(answers: FormData, by: Person) -> tuple[Integration, list[str]]:
    if answers["start"] not in ("copy", "") or not answers["copy"]:
        fix = "Choose the one to copy." if answers["start"] == "copy" else "Select “A copy”, or clear the menu."
        raise Invalid([Problem("copy", "doesn't match the selected option", fix)])
    return starting.start_copy(
        _load_original(answers["copy"]),
        name=answers["name"],
        slug=answers["slug"],
        overview=_read_overview(answers),
        address=answers["address"],
        consumer=starting.Side("consumer", answers["consumer"], answers["consumer_team"]),
        provider=starting.Side("provider", answers["provider"], answers["provider_team"], answers["is_external"]),
        by=by,
    )


def _load_original(slug: str) -> DesignRecord:
    source = Integration.objects.select_related("current").filter(slug=slug).first()
    if source is None or source.current is None:
        raise Invalid([Problem("copy", "no longer exists", "Choose another one, or start from a template.")])
    return source.current.record


def _render_page(
    request: PageRequest,
    form: NewIntegrationForm,
    *,
    upload: Upload | None = None,
    brought: imports.UploadResult | None = None,
) -> HttpResponse:
    others = list(Integration.objects.order_by("name").values_list("slug", "name")[: MAX_TO_COPY + 1])
    if len(others) <= MAX_TO_COPY:
        form.fields["copy"].widget = forms.Select(choices=[("", "Choose…"), *others])
    is_alone = Organisation.load_review_mode() == ReviewMode.ALONE
    folded = FOLDED if is_alone else FOLDED + NEEDED_TO_SERVE
    consumer, provider = (starting.find_system((form[role].value() or "").strip()) for role in matching.ROLES)
    teamless_slugs = [system.slug for system in (consumer, provider) if system and not system.team_id]
    context: dict[str, Any] = {
        "form": form,
        "consumer": consumer,
        "provider": provider,
        "proposed_teams": entries.propose_teams(teamless_slugs) if teamless_slugs else {},
        "ticked_teams": ActionForm(request.POST).collect_prefixed("team-of-"),
        "is_alone": is_alone,
        "has_more": any(form[name].value() or form[name].errors for name in folded),
        "systems": System.objects.values_list("name", flat=True)[:MAX_SUGGESTIONS],
        "teams": Team.objects.values_list("name", flat=True)[:MAX_SUGGESTIONS],
        "common_kinds": {name: KINDS[name] for name in COMMON_KINDS},
        "other_kinds": {name: title for name, title in KINDS.items() if name not in COMMON_KINDS},
        "upload": upload,
        "formats": importers.IMPORTERS,
        "brought": brought,
    }
    if provider:
        context["apis"] = providers.load_apis(provider.slug).apis
        context["event_types"] = sorted(providers.load_events(provider.slug))
        context["ticked"] = TicksForm.read(request)
    status = HTTPStatus.BAD_REQUEST if form.is_bound else HTTPStatus.OK
    return render(request, "console/authoring/edit_new.html", context, status=status)
