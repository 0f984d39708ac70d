"""Changes the tags or the owner of selected integrations, after a page that shows the effect."""

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from django.contrib import messages
from django.db.models import Count, OuterRef, QuerySet
from django.http import Http404, HttpResponse, QueryDict
from django.shortcuts import redirect, render
from django.urls import reverse

from console.authoring.integrations import COUNTED_UP_TO
from console.listings import INTEGRATIONS, MAX_CURSOR_LENGTH, ListQuery, plain
from console.people import signed_in
from console.requests import PageRequest
from registry import permissions, scoping
from registry.errors import Invalid
from registry.models import Integration, Person, Tag, Tagging, count_capped, paginate
from registry.record.findings import Problem
from registry.services.authoring import labels
from registry.services.authoring.labels import MAX_AT_ONCE, BulkOutcome

MAX_NAMED = 10
MAX_OFFERED = 500


@dataclass(frozen=True, slots=True)
class Act:
    """A bulk action: the label of its button, and the function that applies the typed value."""

    name: str
    verb: str
    told: str
    do: Callable[[list[int], QueryDict, Person], BulkOutcome]


def _owner(keys: list[int], given: QueryDict, by: Person) -> BulkOutcome:
    username = given.get("owner", "").strip()
    owner = scoping.select_people().filter(username=username.replace("\x00", "")).first() if username else None
    if username and owner is None:
        raise Invalid([Problem("owner", "is not a known user name", "Choose one of the list, or leave it empty.")])
    return labels.set_owner(keys, owner, by=by)


ACTS = {
    each.name: each
    for each in (
        Act("tag", "Tag", "tagged", lambda keys, given, by: labels.tag(keys, _typed(given), by=by)),
        Act("untag", "Untag", "untagged", lambda keys, given, by: labels.untag(keys, given.getlist("tags"), by=by)),
        Act("owner", "Set owner of", "assigned to that owner", _owner),
    )
}


def label(request: PageRequest) -> HttpResponse:
    """GET lists the selected integrations and asks for tags or an owner. POST changes exactly the listed ones."""
    by = signed_in(request)
    permissions.require_labeler(by)
    given = request.POST if request.method == "POST" else request.GET
    act = ACTS.get(given.get("act", ""))
    if act is None:
        raise Http404("Unknown action.")
    asked = ListQuery.of(INTEGRATIONS, QueryDict(given.get("query", "")))
    keys = _keys(given, asked, by)
    if request.method != "POST":
        return _page(request, act, keys, asked)
    try:
        outcome = act.do(keys, request.POST, by)
    except Invalid as refused:
        return _page(request, act, keys, asked, problem=refused.problems[0])
    _say(request, act, outcome)
    return redirect(f"{reverse('integrations')}?{asked.query or 'order=name'}")


def tags(request: PageRequest) -> HttpResponse:
    """List all tags, each with its number of integrations."""
    uses = Tagging.objects.filter(tag=OuterRef("pk")).order_by("integration").values("integration")
    found = Tag.objects.in_use().annotate(count=count_capped(uses, up_to=COUNTED_UP_TO))
    page = paginate(found, order="slug", cursor=plain(request.GET.get("cursor", ""), max_length=MAX_CURSOR_LENGTH))
    return render(request, "console/lists/tags.html", {"page": page, "counted_up_to": COUNTED_UP_TO})


def _keys(given: QueryDict, asked: ListQuery, by: Person) -> list[int]:
    """Return the keys of the listed integrations, or of all found, or of the selected ones.

    At most `MAX_AT_ONCE + 1` keys are returned; the extra key means that there are too many.
    """
    if shown := given.get("keys", ""):
        return [int(each) for each in shown.split(",") if each.isascii() and each.isdigit() and len(each) < 18]
    if "all" in given:
        found = Integration.objects.listing(**asked.for_reader(by))
    else:
        slugs = [each.replace("\x00", "") for each in given.getlist("chosen")]
        found = Integration.objects.filter(slug__in=slugs[:MAX_AT_ONCE])
    return list(found.order_by("name", "id").values_list("pk", flat=True)[: MAX_AT_ONCE + 1])


def _page(
    request: PageRequest, act: Act, keys: list[int], asked: ListQuery, *, problem: Problem | None = None
) -> HttpResponse:
    too_many = len(keys) > MAX_AT_ONCE
    rows = Integration.objects.filter(pk__in=[] if too_many else keys)
    open_ones = rows.exclude(state=Integration.State.RETIRED)
    count = open_ones.count()
    context = {
        "act": act,
        "asked": asked,
        "problem": problem,
        "too_many": too_many,
        "most": MAX_AT_ONCE,
        "keys": ",".join(map(str, keys[:MAX_AT_ONCE])),
        "count": count,
        "named": open_ones.order_by("name", "id").only("name", "slug")[:MAX_NAMED],
        "more": max(0, count - MAX_NAMED),
        "refused": rows.filter(state=Integration.State.RETIRED).only("name", "slug")[:MAX_NAMED],
        "refused_count": rows.count() - count,
        "typed": request.POST,
        "ticked": request.POST.getlist("tags"),
    }
    return render(
        request, "console/lists/label.html", context | _offered(act, open_ones), status=400 if problem else 200
    )


def _offered(act: Act, rows: QuerySet[Integration]) -> dict[str, Any]:
    """Return the choices: all tags and users to add, or the tags that can be removed, with counts."""
    if act.name == "owner":
        people = scoping.select_people().filter(is_active=True).order_by("username")
        return {"people": people[:MAX_OFFERED]}
    if act.name == "untag":
        borne = Tag.objects.filter(taggings__integration__in=rows).annotate(count=Count("taggings"))
        return {"tags": borne.order_by("slug")[:MAX_OFFERED]}
    return {"tags": Tag.objects.in_use()[:MAX_OFFERED]}


def _typed(given: QueryDict) -> list[str]:
    return given.get("tags", "").replace(",", " ").split()


def _say(request: PageRequest, act: Act, outcome: BulkOutcome) -> None:
    """Report the result, with the names of integrations that could not be changed."""
    many = "integration" if outcome.changed == 1 else "integrations"
    said = f"{outcome.changed:,} {many} {act.told}."
    if outcome.unchanged:
        said += f" {outcome.unchanged:,} already had it."
    messages.add_message(request, messages.SUCCESS if outcome.changed else messages.INFO, said)
    if outcome.refused:
        named = "; ".join(f"{each.name} {why}" for each, why in outcome.refused[:MAX_NAMED])
        more = len(outcome.refused) - MAX_NAMED
        rest = f"; and {more:,} more" if more > 0 else ""
        messages.warning(request, f"{len(outcome.refused):,} not changed: {named}{rest}.")
