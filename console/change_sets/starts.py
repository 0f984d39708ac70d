"""Starts a change set: from a draft, a new environment, a replaced system or a house rule."""

from typing import Any

from django.contrib import messages
from django.http import HttpResponse, QueryDict
from django.shortcuts import redirect, render
from django.views.decorators.http import require_http_methods, require_POST

from console.change_sets.previews import find_change_set
from console.current_user import get_user
from console.error_pages import get_status
from console.forms.action_forms import ActionForm, FlagField, LineField, TextListField
from console.lists.listings import INTEGRATIONS, ListQuery
from console.requests import PageRequest
from registry.access import permissions
from registry.change_sets import finishing, starting
from registry.models import Environment, HouseRule, Integration, Person, Revision, System
from registry.support.errors import Conflict, DomainError, Invalid
from registry.support.validation import is_storable

MAX_SUGGESTIONS = 500


class StartForm(ActionForm):
    draft = LineField()
    environment = LineField()
    system = LineField()
    successor = LineField()
    rule = LineField()
    query = LineField()
    all = FlagField()
    chosen = TextListField()


@require_http_methods(["GET", "HEAD", "POST"])
def new(request: PageRequest) -> HttpResponse:
    by = get_user(request)
    form = StartForm(request.POST if request.method == "POST" else request.GET)
    form.full_clean()
    typed = form.cleaned_data
    selection = _select(typed, by)
    refusal = None
    if request.method == "POST":
        source = starting.Source(
            **{name: typed[name] for name in ("draft", "environment", "system", "successor", "rule")}
        )
        try:
            return redirect("change-set", starting.start_from(source, selection, by=by).pk)
        except DomainError as error:
            refusal = error
    own_drafts = Revision.objects.filter(state=Revision.State.DRAFT, created_by=by).exclude(based_on=None)
    context = {
        "typed": typed,
        "refusal": refusal,
        "may_edit": permissions.may_edit(by),
        "selected_count": None if selection is None else selection[: starting.MAX_RECORDS + 1].count(),
        "limit": starting.MAX_RECORDS,
        "drafts": own_drafts.order_by("-updated_at").values_list("integration__slug", "integration__name"),
        "environments": Environment.objects.values_list("slug", "name"),
        "systems": System.objects.values_list("slug", "name")[:MAX_SUGGESTIONS],
        "rules": [(f"house/{code}", code) for code in HouseRule.objects.values_list("slug", flat=True)],
    }
    return render(request, "console/change_sets/new.html", context, status=get_status(refusal) if refusal else 200)


@require_POST
def start_from_drafts(request: PageRequest) -> HttpResponse:
    """Preview submitting the drafts that were selected in the list of integrations."""
    by = get_user(request)
    typed = StartForm.read(request)
    selection = _select(typed, by)
    if selection is None or not (typed["all"] or typed["chosen"]):
        selection = Integration.objects.none()
    if typed["all"]:
        selection = selection.filter(current__state=Revision.State.DRAFT)
    try:
        return redirect("change-set", starting.start_from_drafts(selection, by=by).pk)
    except (Conflict, Invalid) as error:
        messages.error(request, f"{error.message} {error.fix}")
    list_query = ListQuery.parse(INTEGRATIONS.load_custom_fields(), QueryDict(typed["query"]))
    return redirect(f"{INTEGRATIONS.url}?{list_query.query}")


@require_POST
def start_for_remaining(request: PageRequest, key: int) -> HttpResponse:
    change_set = finishing.start_for_remaining(find_change_set(request, key), by=get_user(request))
    return redirect("change-set", change_set.pk)


def _select(typed: dict[str, Any], by: Person) -> starting.Selection | None:
    """Return what was selected in the list of integrations, if the user came from there."""
    if typed["chosen"] and not typed["all"]:
        return Integration.objects.filter(slug__in=list(filter(is_storable, typed["chosen"])))
    if typed["all"] or typed["query"]:
        list_query = ListQuery.parse(INTEGRATIONS.load_custom_fields(), QueryDict(typed["query"]))
        return Integration.objects.listing(**list_query.to_arguments(by))
    return None
