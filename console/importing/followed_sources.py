"""Following an API description at its address."""

from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial

from django import forms
from django.contrib import messages
from django.http import HttpResponse, QueryDict
from django.shortcuts import get_object_or_404, redirect
from django.views.decorators.http import require_http_methods, require_POST

from console.authoring.descriptions import build_list_url
from console.current_user import get_user
from console.forms import edit_pages, form_pages, older_tabs
from console.forms.form_pages import FormData, Link
from console.integration import subject
from console.requests import PageRequest
from registry.access import permissions
from registry.authoring import uploads
from registry.importing import followed_sources
from registry.importing.description_updates import Selection
from registry.models import FollowedSource, Integration, Person, locks
from registry.support.errors import DomainError, Invalid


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

    def build_form(posted: QueryDict | None, initial: FormData) -> SourceForm:
        form = SourceForm(posted, initial=initial | {"url": existing_source.url} if existing_source else initial)
        form.fields["url"].disabled = existing_source is not None
        contracts = integration.current.record.contracts if integration.current else ()
        if names := [contract.name for contract in contracts if contract.name]:
            form.fields["contract"].help_text += f" This record has: {', '.join(names)}."
        return form

    def lock(fetched: FormData) -> FollowedSource | None:
        return locks.lock_integration(integration.pk).followed_sources.filter(url=fetched["source"].url).first()

    def submit(fetched: FormData) -> HttpResponse:
        with _naming_files():
            return _report_outcome(request, followed_sources.store(**fetched, by=by))

    context = {
        "title": "Sync from a URL",
        "lead": "Changes are saved to a draft in your name. Nothing is released without a review.",
        "crumb": Link(integration.name, build_list_url(slug)),
        "button": "Read and follow",
    }
    return edit_pages.handle(
        request,
        form_pages.TEMPLATE,
        build_form,
        submit,
        lambda: context,
        row=existing_source,
        build_initial=_build_initial,
        lock=lock,
        prepare=partial(_fetch, integration, by),
    )


def _build_initial(source: FollowedSource | None) -> FormData:
    if source is None:
        return {}
    return vars(source) | {
        "only": ", ".join(source.only),
        "credential": older_tabs.mark_secret(source.sealed_credential),
    }


def _fetch(integration: Integration, by: Person, cleaned: FormData) -> FormData:
    selection = Selection(
        cleaned.pop("contract"), uploads.split_selection(cleaned.pop("only")), cleaned.pop("main_file")
    )
    with _naming_files():
        source, descriptions = followed_sources.read_first(integration, **cleaned, selection=selection, by=by)
    return {"source": source, "descriptions": descriptions}


@contextmanager
def _naming_files() -> Iterator[None]:
    """Turn a problem in the fetched files into an error of the whole form.

    A problem that is about no field is in the files, and only the error's own message names the file.
    """
    try:
        yield
    except Invalid as error:
        if error.problems[0].path in SourceForm.base_fields:
            raise
        raise DomainError(error.message, error.fix) from error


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
