"""Changes the tags, the owner or the mark of selected integrations, after a page that shows the effect."""

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from django.contrib import messages
from django.db.models import Count, QuerySet
from django.http import Http404, HttpResponse, QueryDict
from django.shortcuts import redirect, render
from django.urls import reverse
from django.views.decorators.http import require_POST, require_safe

from console.current_user import get_user
from console.forms.action_forms import ActionForm, FlagField, TextField, TextListField
from console.forms.form_pages import FormData
from console.forms.numbers import parse_number
from console.lists.listings import INTEGRATIONS, ListQuery
from console.requests import PageRequest
from registry.access import permissions, scoping
from registry.authoring import labels
from registry.authoring.labels import MAX_AT_ONCE, BulkOutcome
from registry.design.phrases import keep_first
from registry.design.record.findings import Problem
from registry.models import Integration, Person, Tag
from registry.support.errors import Invalid

MAX_NAMES = 10
MAX_SUGGESTIONS = 500


@dataclass(frozen=True, slots=True)
class BulkAction:
    """The words of a bulk action."""

    name: str
    verb: str
    past_tense: str


TAG = BulkAction("tag", "Tag", "tagged")
UNTAG = BulkAction("untag", "Untag", "untagged")
SET_OWNER = BulkAction("owner", "Set owner of", "assigned to that owner")
MARK = BulkAction("running", "Mark", "marked as running")
UNMARK = BulkAction("running", "Mark", "marked as not running")
ACTIONS = {action.name: action for action in (TAG, UNTAG, SET_OWNER, MARK)}


class SelectionForm(ActionForm):
    """The list's `query` with the `chosen` slugs or `all` its results, or the `keys` that this page has listed."""

    query = TextField()
    keys = TextField()
    all = FlagField()
    chosen = TextListField()


class TagsForm(ActionForm):
    tags = TextListField()


class RunningForm(ActionForm):
    is_running = FlagField()


class OwnerForm(ActionForm):
    owner = TextField()
    confirmed_external = TextField()


@require_safe
def label(request: PageRequest) -> HttpResponse:
    """List the selected integrations, and ask for tags or an owner."""
    by = get_user(request)
    permissions.require_labeler(by)
    action = ACTIONS.get(request.GET.get("act", ""))
    if action is None:
        raise Http404("Unknown action.")
    form = SelectionForm(request.GET)
    form.full_clean()
    return _render_page(request, action, *_load_selection(form.cleaned_data, by))


@require_POST
def tag(request: PageRequest) -> HttpResponse:
    tags = " ".join(TagsForm.read(request)["tags"]).replace(",", " ").split()
    return _apply(request, TAG, lambda keys: labels.tag(keys, tags, by=get_user(request)))


@require_POST
def untag(request: PageRequest) -> HttpResponse:
    tags = TagsForm.read(request)["tags"]
    return _apply(request, UNTAG, lambda keys: labels.untag(keys, tags, by=get_user(request)))


@require_POST
def set_owner(request: PageRequest) -> HttpResponse:
    form = OwnerForm.read(request)
    return _apply(request, SET_OWNER, lambda keys: labels.set_owner(keys, _find_owner(form), by=get_user(request)))


@require_POST
def mark_running(request: PageRequest) -> HttpResponse:
    is_running = RunningForm.read(request)["is_running"]
    action = MARK if is_running else UNMARK
    return _apply(request, action, lambda keys: labels.mark_running(keys, is_running=is_running, by=get_user(request)))


def _find_owner(form: FormData) -> Person | None:
    username = form["owner"].strip()
    if not username:
        return None
    owner: Person | None = scoping.select_people().filter(username=username.replace("\x00", "")).first()
    if owner is None:
        raise Invalid([Problem("owner", "is not a known username", "Choose one from the list, or leave it empty.")])
    if owner.is_external and form["confirmed_external"].strip() != username:
        message = f"{owner.name} is from another company, and would see these integrations"
        raise Invalid([Problem("confirmed_external", message, "Send the form again to confirm that.")])
    return owner


def _apply(request: PageRequest, action: BulkAction, change: Callable[[list[int]], BulkOutcome]) -> HttpResponse:
    """Change exactly the integrations that the page listed."""
    by = get_user(request)
    permissions.require_labeler(by)
    keys, list_query = _load_selection(SelectionForm.read(request), by)
    try:
        outcome = change(keys)
    except Invalid as error:
        return _render_page(request, action, keys, list_query, problem=error.problems[0])
    _report_outcome(request, action, outcome)
    return redirect(f"{reverse('integrations')}?{list_query.query or 'order=name'}")


def _load_selection(selection: FormData, by: Person) -> tuple[list[int], ListQuery]:
    list_query = ListQuery.parse(INTEGRATIONS.load_custom_fields(), QueryDict(selection["query"]))
    return _select_keys(selection, list_query, by), list_query


def _select_keys(selection: FormData, list_query: ListQuery, by: Person) -> list[int]:
    """Return the keys of the listed integrations, or of all found, or of the selected ones.

    At most `MAX_AT_ONCE + 1` keys are returned; the extra key means that there are too many.
    """
    if listed_keys := selection["keys"]:
        return [int(key) for key in listed_keys.split(",") if parse_number(key)]
    if selection["all"]:
        integrations = Integration.objects.listing(**list_query.to_arguments(by))
    else:
        slugs = [slug.replace("\x00", "") for slug in selection["chosen"]]
        integrations = Integration.objects.filter(slug__in=slugs)
    return list(integrations.order_by("name", "id").values_list("pk", flat=True)[: MAX_AT_ONCE + 1])


def _render_page(
    request: PageRequest, action: BulkAction, keys: list[int], list_query: ListQuery, *, problem: Problem | None = None
) -> HttpResponse:
    too_many = len(keys) > MAX_AT_ONCE
    rows = Integration.objects.filter(pk__in=[] if too_many else keys)
    changeable = rows.exclude(state=Integration.State.RETIRED)
    count = changeable.count()
    tags = TagsForm.read(request)["tags"]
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
        "typed": OwnerForm.read(request) | {"tags": " ".join(tags)},
        "ticked": tags,
    }
    return render(
        request, "console/lists/label.html", context | _list_choices(action, changeable), status=400 if problem else 200
    )


def _list_choices(action: BulkAction, rows: QuerySet[Integration]) -> dict[str, Any]:
    """Return the choices: all tags and users to add, or the tags that can be removed, with counts."""
    if action.name == "owner":
        people = scoping.select_people().filter(is_active=True).order_by("username")
        return {"people": people[:MAX_SUGGESTIONS]}
    if action.name == "running":
        return {}
    if action.name == "untag":
        used_tags = Tag.objects.filter(taggings__integration__in=rows).annotate(count=Count("taggings"))
        return {"tags": used_tags.order_by("slug")}
    return {"tags": Tag.objects.in_use()[:MAX_SUGGESTIONS]}


def _report_outcome(request: PageRequest, action: BulkAction, outcome: BulkOutcome) -> None:
    """Report the result, with the names of integrations that could not be changed."""
    noun = "integration" if outcome.changed == 1 else "integrations"
    message = f"{outcome.changed:,} {noun} {action.past_tense}."
    if outcome.unchanged:
        message += f" {outcome.unchanged:,} already had it."
    messages.add_message(request, messages.SUCCESS if outcome.changed else messages.INFO, message)
    if outcome.refused:
        reasons = [f"{integration.name} {reason}" for integration, reason in outcome.refused]
        details = "; ".join(keep_first(reasons, MAX_NAMES, "and {} more"))
        messages.warning(request, f"{len(outcome.refused):,} not changed: {details}.")
