"""The form that moves a system, merges two teams, or hands over what a leaver has."""

from http import HTTPStatus
from typing import Any

from django import forms
from django.contrib import messages
from django.http import HttpResponse, QueryDict
from django.shortcuts import get_object_or_404, redirect, render
from django.views.decorators.http import require_POST, require_safe

from console.current_user import get_user
from console.forms.action_forms import ActionForm, TextField
from console.forms.common import add_form_errors
from console.lists.listings import read_cursor
from console.requests import PageRequest
from registry.access import permissions
from registry.inbox import upkeep_tasks
from registry.models import Person, Reorganisation, System, paginate
from registry.models.accounts.people import select_display_name
from registry.models.reorganising import select_unmerged_teams
from registry.reorganising import handovers, kinds, previews, requests
from registry.support.errors import Conflict, DomainError, Invalid
from registry.support.shortening import shorten

Kind = Reorganisation.Kind
MAX_CHOICES = 500
MAX_RECENT = 10
LABELS = {
    Kind.MOVE: ("System", "New team"),
    Kind.MERGE: ("Team that ends", "Team that it joins"),
    Kind.LEAVE: ("Who leaves", "Who takes over"),
}


class ReorganisationForm(forms.Form):
    subject = forms.CharField(max_length=150)
    target = forms.CharField(max_length=150)

    def __init__(self, query: QueryDict) -> None:
        super().__init__(query if "target" in query else None, initial={"subject": query.get("subject", "")})
        self.kind = next((kind for kind in Kind if kind == query.get("kind")), Kind.MOVE)
        for field, label, rows in zip(self.fields.values(), LABELS[self.kind], _select_choices(self.kind), strict=True):
            field.label = label
            choices = [(key, f"{name} ({key})") for key, name in rows[: MAX_CHOICES + 1]]
            if len(choices) > MAX_CHOICES:
                field.help_text = "Enter the username." if self.kind == Kind.LEAVE else "Enter the short name."
            else:
                field.widget = forms.Select(choices=[("", "Choose…"), *choices])


class SeenForm(ActionForm):
    seen = TextField()


def _select_choices(kind: str) -> tuple[Any, Any]:
    teams = select_unmerged_teams().values_list("slug", "name")
    if kind == Kind.MOVE:
        return System.objects.values_list("slug", "name"), teams
    if kind == Kind.MERGE:
        return teams, teams
    people = (
        Person.objects.filter(is_machine=False).order_by("username").values_list("username", select_display_name("pk"))
    )
    return people, people.filter(is_active=True)


@require_safe
def plan(request: PageRequest) -> HttpResponse:
    permissions.require_catalog_editor(get_user(request))
    return _render_form(request, ReorganisationForm(request.GET))


@require_POST
def start(request: PageRequest) -> HttpResponse:
    by = get_user(request)
    permissions.require_catalog_editor(by)
    form = ReorganisationForm(request.POST)
    if not form.is_valid():
        return _render_form(request, form)
    try:
        row = requests.start(form.kind, **form.cleaned_data, by=by, seen=SeenForm.read(request)["seen"])
    except Invalid:
        return _render_form(request, form)
    except Conflict as error:
        return _render_form(request, form, error)
    return redirect("reorganisation", row.pk)


def _render_form(request: PageRequest, form: ReorganisationForm, refusal: Conflict | None = None) -> HttpResponse:
    by = get_user(request)
    context: dict[str, Any] = {
        "form": form,
        "kinds": Kind.choices,
        "refusal": refusal,
        "recent": shorten(Reorganisation.objects.all(), MAX_RECENT, "earlier changes"),
    }
    if form.is_valid():
        try:
            context["preview"] = previews.build(kinds.load(form.kind, **form.cleaned_data, by=by), by=by)
        except Invalid as error:
            add_form_errors(form, error)
    status = HTTPStatus.OK
    if form.errors:
        status = HTTPStatus.BAD_REQUEST
    elif refusal:
        status = HTTPStatus.CONFLICT
    return render(request, "console/reorganising/form.html", context, status=status)


@require_safe
def show(request: PageRequest, key: int) -> HttpResponse:
    row = _find(request, key)
    context: dict[str, Any] = {
        "row": row,
        "may_agree": requests.may_agree(get_user(request), row),
        "stuck_reviews": list(upkeep_tasks.describe_stuck_reviews(upkeep_tasks.select_stuck_reviews())),
    }
    if row.state == Reorganisation.State.WAITING:
        try:
            change = kinds.load(row.kind, row.subject, row.target, by=row.requested_by)
            context["preview"] = previews.build(change, by=row.requested_by)
        except DomainError as error:
            context["refusal"] = error
    return render(request, "console/reorganising/request.html", context)


@require_POST
def agree(request: PageRequest, key: int) -> HttpResponse:
    try:
        requests.agree(_find(request, key), by=get_user(request), seen=SeenForm.read(request)["seen"])
    except Conflict as error:
        messages.warning(request, f"{error.message} {error.fix}")
    return redirect("reorganisation", key)


@require_POST
def decline(request: PageRequest, key: int) -> HttpResponse:
    requests.decline(_find(request, key), by=get_user(request))
    return redirect("reorganisation", key)


@require_safe
def differences(request: PageRequest) -> HttpResponse:
    permissions.require_catalog_editor(get_user(request))
    parties = handovers.select_differing_parties().select_related("system__team", "revision__integration")
    page = paginate(parties.defer("revision__document"), order="system_slug", cursor=read_cursor(request.GET))
    return render(request, "console/reorganising/differences.html", {"page": page})


def _find(request: PageRequest, key: int) -> Reorganisation:
    permissions.require_reorganisation_decider(get_user(request))
    return get_object_or_404(Reorganisation.objects.select_related("requested_by", "decided_by"), pk=key)
