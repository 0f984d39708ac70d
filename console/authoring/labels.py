"""Changes the tags or the owner of selected integrations, after a page that shows the effect."""

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from django.contrib import messages
from django.db.models import Count, QuerySet
from django.http import Http404, HttpResponse, QueryDict
from django.shortcuts import redirect, render
from django.urls import reverse

from console.current_user import get_user
from console.forms.numbers import parse_number
from console.lists.listings import INTEGRATIONS, ListQuery
from console.requests import PageRequest
from registry.access import permissions, scoping
from registry.design.record.findings import Problem
from registry.models import Integration, Person, Tag
from registry.services.authoring import labels
from registry.services.authoring.labels import MAX_AT_ONCE, BulkOutcome
from registry.support.errors import Invalid

MAX_NAMES = 10
MAX_CHOICES = 500


@dataclass(frozen=True, slots=True)
class BulkAction:
    """A bulk action: the label of its button, and the function that applies the typed value."""

    name: str
    verb: str
    past_tense: str
    do: Callable[[list[int], QueryDict, Person], BulkOutcome]


def _set_owner(keys: list[int], params: QueryDict, by: Person) -> BulkOutcome:
    username = params.get("owner", "").strip()
    owner = scoping.select_people().filter(username=username.replace("\x00", "")).first() if username else None
    if username and owner is None:
        raise Invalid([Problem("owner", "is not a known username", "Choose one of the list, or leave it empty.")])
    return labels.set_owner(keys, owner, by=by)


ACTIONS = {
    action.name: action
    for action in (
        BulkAction("tag", "Tag", "tagged", lambda keys, params, by: labels.tag(keys, _parse_tags(params), by=by)),
        BulkAction(
            "untag", "Untag", "untagged", lambda keys, params, by: labels.untag(keys, params.getlist("tags"), by=by)
        ),
        BulkAction("owner", "Set owner of", "assigned to that owner", _set_owner),
    )
}


def label(request: PageRequest) -> HttpResponse:
    """GET lists the selected integrations and asks for tags or an owner. POST changes exactly the listed ones."""
    by = get_user(request)
    permissions.require_labeler(by)
    params = request.POST if request.method == "POST" else request.GET
    action = ACTIONS.get(params.get("act", ""))
    if action is None:
        raise Http404("Unknown action.")
    list_query = ListQuery.parse(INTEGRATIONS.load_custom_fields(), QueryDict(params.get("query", "")))
    keys = _select_keys(params, list_query, by)
    if request.method != "POST":
        return _render_page(request, action, keys, list_query)
    try:
        outcome = action.do(keys, request.POST, by)
    except Invalid as error:
        return _render_page(request, action, keys, list_query, problem=error.problems[0])
    _report_outcome(request, action, outcome)
    return redirect(f"{reverse('integrations')}?{list_query.query or 'order=name'}")


def _select_keys(params: QueryDict, list_query: ListQuery, by: Person) -> list[int]:
    """Return the keys of the listed integrations, or of all found, or of the selected ones.

    At most `MAX_AT_ONCE + 1` keys are returned; the extra key means that there are too many.
    """
    if listed_keys := params.get("keys", ""):
        return [int(key) for key in listed_keys.split(",") if parse_number(key)]
    if "all" in params:
        integrations = Integration.objects.listing(**list_query.to_arguments(by))
    else:
        slugs = [slug.replace("\x00", "") for slug in params.getlist("chosen")]
        integrations = Integration.objects.filter(slug__in=slugs[:MAX_AT_ONCE])
    return list(integrations.order_by("name", "id").values_list("pk", flat=True)[: MAX_AT_ONCE + 1])


def _render_page(
    request: PageRequest, action: BulkAction, keys: list[int], list_query: ListQuery, *, problem: Problem | None = None
) -> HttpResponse:
    too_many = len(keys) > MAX_AT_ONCE
    rows = Integration.objects.filter(pk__in=[] if too_many else keys)
    changeable = rows.exclude(state=Integration.State.RETIRED)
    count = changeable.count()
    context = {
        "act": action,
        "list_query": list_query,
        "problem": problem,
        "too_many": too_many,
        "most": MAX_AT_ONCE,
        "keys": ",".join(map(str, keys[:MAX_AT_ONCE])),
        "count": count,
        "named": changeable.order_by("name", "id").only("name", "slug")[:MAX_NAMES],
        "more": max(0, count - MAX_NAMES),
        "refused": rows.filter(state=Integration.State.RETIRED).only("name", "slug")[:MAX_NAMES],
        "refused_count": rows.count() - count,
        "typed": request.POST,
        "ticked": request.POST.getlist("tags"),
    }
    return render(
        request, "console/lists/label.html", context | _list_choices(action, changeable), status=400 if problem else 200
    )


def _list_choices(action: BulkAction, rows: QuerySet[Integration]) -> dict[str, Any]:
    """Return the choices: all tags and users to add, or the tags that can be removed, with counts."""
    if action.name == "owner":
        people = scoping.select_people().filter(is_active=True).order_by("username")
        return {"people": people[:MAX_CHOICES]}
    if action.name == "untag":
        used_tags = Tag.objects.filter(taggings__integration__in=rows).annotate(count=Count("taggings"))
        return {"tags": used_tags.order_by("slug")[:MAX_CHOICES]}
    return {"tags": Tag.objects.in_use()[:MAX_CHOICES]}


def _parse_tags(params: QueryDict) -> list[str]:
    return params.get("tags", "").replace(",", " ").split()


def _report_outcome(request: PageRequest, action: BulkAction, outcome: BulkOutcome) -> None:
    """Report the result, with the names of integrations that could not be changed."""
    noun = "integration" if outcome.changed == 1 else "integrations"
    message = f"{outcome.changed:,} {noun} {action.past_tense}."
    if outcome.unchanged:
        message += f" {outcome.unchanged:,} already had it."
    messages.add_message(request, messages.SUCCESS if outcome.changed else messages.INFO, message)
    if outcome.refused:
        details = "; ".join(f"{integration.name} {reason}" for integration, reason in outcome.refused[:MAX_NAMES])
        hidden_count = len(outcome.refused) - MAX_NAMES
        suffix = f"; and {hidden_count:,} more" if hidden_count > 0 else ""
        messages.warning(request, f"{len(outcome.refused):,} not changed: {details}{suffix}.")
