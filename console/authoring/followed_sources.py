"""Following an API description at its address."""

from django import forms
from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import get_object_or_404, redirect, render
from django.views.decorators.http import require_http_methods, require_POST

from console.authoring.descriptions import build_list_url
from console.current_user import get_user
from console.forms.common import add_form_errors, get_form_status
from console.forms.form_pages import Link
from console.integration import subject
from console.requests import PageRequest
from registry.access import permissions
from registry.models import FollowedSource, Integration, Person
from registry.services.authoring import followed_sources, uploads
from registry.services.authoring.description_updates import Selection
from registry.support.errors import Conflict, DomainError, Invalid


class SourceForm(forms.Form):
    url = forms.CharField(
        label="URL",
        max_length=2_000,
        widget=forms.URLInput,
        help_text="A file on GitHub, GitLab, Bitbucket or Gitea, a subject of a Confluent Schema Registry, an artifact"
        " of Apicurio Registry, or any other file or zip archive.",
    )
    credential = forms.CharField(
        label="Token",
        required=False,
        widget=forms.PasswordInput(attrs={"autocomplete": "new-password"}),
        help_text="A token with read access, or user:password. It is stored encrypted. Enter it with every change.",
    )
    schedule = forms.ChoiceField(label="Read it", choices=FollowedSource.Schedule.choices)
    contract = forms.CharField(
        required=False,
        help_text="The contract to update. If empty, it is matched by name or operations, or a new one is added.",
    )
    only = forms.CharField(
        label="Tags, paths or channels",
        required=False,
        help_text="Separate with commas. If empty, the last import's selection is used, or else everything.",
    )
    main_file = forms.CharField(required=False, help_text="For a zip archive with several APIs: the file to read.")


@require_http_methods(["GET", "HEAD", "POST"])
def follow(request: PageRequest, slug: str) -> HttpResponse:
    integration = subject.find(slug)
    by = get_user(request)
    permissions.require_writer(by, integration)
    sources_by_key = {str(source.pk): source for source in integration.followed_sources.all()}
    existing_source = sources_by_key.get(request.GET.get("source", ""))
    form = SourceForm(
        request.POST or None,
        initial=vars(existing_source) | {"only": ", ".join(existing_source.only)} if existing_source else None,
    )
    form.fields["url"].disabled = existing_source is not None
    if integration.current and (
        names := [contract.name for contract in integration.current.record.contracts if contract.name]
    ):
        form.fields["contract"].help_text += f" This record has: {', '.join(names)}."
    if form.is_valid() and (source := _try_follow(form, integration, by)):
        return _report_outcome(request, source)
    context = {
        "title": "Sync from a URL",
        "lead": "Changes are saved to a draft in your name. Nothing is released without a review.",
        "crumb": Link(integration.name, build_list_url(slug)),
        "form": form,
        "button": "Read and follow",
    }
    return render(request, "console/form.html", context, status=get_form_status(form))


def _try_follow(form: SourceForm, integration: Integration, by: Person) -> FollowedSource | None:
    cleaned = dict(form.cleaned_data)
    selection = Selection(
        cleaned.pop("contract"), uploads.split_selection(cleaned.pop("only")), cleaned.pop("main_file")
    )
    try:
        return followed_sources.follow(integration, **cleaned, selection=selection, by=by)
    except (Invalid, Conflict) as error:
        is_about_field = isinstance(error, Invalid) and error.problems[0].path in form.fields
        # Other problems are in the files, and only the error's own message names the file.
        add_form_errors(form, error if is_about_field else DomainError(error.message, error.fix))
    return None


@require_POST
def read_now(request: PageRequest, slug: str, key: int) -> HttpResponse:
    source = get_object_or_404(subject.find(slug).followed_sources, pk=key)
    return _report_outcome(request, followed_sources.read_now(source, by=get_user(request)))


@require_POST
def unfollow(request: PageRequest, slug: str, key: int) -> HttpResponse:
    source = get_object_or_404(subject.find(slug).followed_sources, pk=key)
    followed_sources.unfollow(source, by=get_user(request))
    messages.success(request, "The URL is no longer followed.")
    return redirect(build_list_url(slug))


def _report_outcome(request: PageRequest, source: FollowedSource) -> HttpResponse:
    level = messages.ERROR if source.outcome == FollowedSource.Outcome.FAILED else messages.SUCCESS
    messages.add_message(request, level, source.detail or "The API description has not changed.")
    return redirect(build_list_url(source.integration.slug))
