"""Following an API description at its address."""

from django import forms
from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import get_object_or_404, redirect, render
from django.views.decorators.http import require_http_methods, require_POST

from console import subject
from console.forms import put_problems
from console.people import signed_in
from console.requests import PageRequest
from registry import permissions
from registry.errors import Conflict, DomainError, Invalid
from registry.models import FollowedSource, Integration, Person
from registry.services.authoring import followed_sources, uploads
from registry.services.authoring.description_updates import Selection


class SourceForm(forms.Form):
    url = forms.CharField(
        label="Address",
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
        widget=forms.TextInput(attrs={"list": "contracts"}),
        help_text="The contract to update. If empty, the one with the same name or operations, or else a new one.",
    )
    only = forms.CharField(
        label="Tags, paths or channels",
        required=False,
        help_text="Separate with commas. If empty, the selection of the last import, or else all.",
    )
    main_file = forms.CharField(required=False, help_text="For a zip archive with several APIs: the file to read.")


@require_http_methods(["GET", "HEAD", "POST"])
def follow(request: PageRequest, slug: str) -> HttpResponse:
    integration, by = subject.find(slug), signed_in(request)
    permissions.require_writer(by, integration)
    known = next(
        (each for each in integration.followed_sources.all() if str(each.pk) == request.GET.get("source")), None
    )
    form = SourceForm(request.POST or None, initial=vars(known) | {"only": ", ".join(known.only)} if known else None)
    form.fields["url"].disabled = known is not None
    if form.is_valid() and (source := _followed(form, integration, by)):
        return _outcome(request, source)
    context = {"integration": integration, "form": form}
    return render(request, "console/authoring/descriptions/follow.html", context, status=422 if form.errors else 200)


def _followed(form: SourceForm, integration: Integration, by: Person) -> FollowedSource | None:
    given = dict(form.cleaned_data)
    selection = Selection(given.pop("contract"), uploads.split_selection(given.pop("only")), given.pop("main_file"))
    try:
        return followed_sources.follow(integration, **given, selection=selection, by=by)
    except (Invalid, Conflict) as refused:
        is_about_field = isinstance(refused, Invalid) and refused.problems[0].path in form.fields
        # Other problems are in the files, and only the error's own message names the file.
        put_problems(form, refused if is_about_field else DomainError(refused.message, refused.fix))
    return None


@require_POST
def act(request: PageRequest, slug: str, key: int) -> HttpResponse:
    """Read a source now, or stop following it."""
    source = get_object_or_404(subject.find(slug).followed_sources, pk=key)
    if "stop" not in request.POST:
        return _outcome(request, followed_sources.read_now(source, by=signed_in(request)))
    followed_sources.unfollow(source, by=signed_in(request))
    messages.success(request, "The source is no longer followed.")
    return redirect("descriptions", slug)


def _outcome(request: PageRequest, source: FollowedSource) -> HttpResponse:
    level = messages.ERROR if source.outcome == FollowedSource.Outcome.FAILED else messages.SUCCESS
    messages.add_message(request, level, source.detail or "The source has not changed.")
    return redirect("descriptions", source.integration.slug)
