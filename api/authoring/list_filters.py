"""The query of the list of integrations. All filters have to match, each with any of its values."""

from typing import Any

from django.db.models import Q
from rest_framework.request import Request

from api import ignored_params, query_params
from api.openapi_decorators import PAGING_PARAMETERS, query_parameter
from registry.models import NOBODY, Integration, Revision
from registry.models.authoring.integrations import MAX_SEARCH_WORDS, RUNNING
from registry.models.authoring.stages import Stage
from registry.support.days import parse_day_until_today

VERSION_FILTERS = ("type", "criticality", "team", "system", "role")
"""They depend on each other and on `live_on`, so `listing` takes all their values at once."""
ORDERS = {
    "name": "name",
    "criticality": "criticality_rank",
    "findings": "findings_rank",
    "created": "created_at",
    "updated": "updated_at",
}
FILTER_PARAMETERS = (
    query_parameter("q", "Words that must all occur in the name, purpose, systems, contracts, events or topics."),
    query_parameter("state", "The integration's state.", tuple(Integration.State.values)),
    query_parameter("stage", "Its stage, or `running` for all that run in production.", (RUNNING, *Stage.values)),
    query_parameter("revision_state", "The state of its latest version.", tuple(Revision.State.values)),
    query_parameter(
        "type",
        "The type of its latest or a live version.",
        ("synchronous", "asynchronous", "bidirectional", "file_based"),
    ),
    query_parameter(
        "criticality", "The criticality of its latest or a live version.", ("critical", "high", "medium", "low")
    ),
    query_parameter(
        "findings",
        "The most severe rule finding, or `none` for neither errors nor warnings.",
        ("error", "warning", "none"),
    ),
    query_parameter("finding", "The code of a rule with a finding."),
    query_parameter("tag", "One of its tags."),
    query_parameter("custom_field", "The slug of a custom field and its value, such as `cost-centre:4711`."),
    query_parameter("owner", f"The username of its owner; `{NOBODY}` for those without one."),
    query_parameter("team", "The slug of a team that is a party."),
    query_parameter("system", "The slug of a system that is a party of its latest or a live version."),
    query_parameter("live_on", "A day on which it was live in production. See also `/live-versions`."),
    query_parameter("checked_before", "A day since which it was neither changed nor confirmed, such as 2026-03-31."),
    query_parameter("checked_since", "A day since which it was changed or confirmed."),
    query_parameter("role", "The role of `team` and `system`. Default: any", ("consumer", "provider")),
)
PARAMETERS = (
    *FILTER_PARAMETERS,
    query_parameter(
        "order",
        "The sort order; a minus reverses it. Default: `name`",
        tuple(f"{sign}{name}" for name in ORDERS for sign in ("", "-")),
    ),
    *PAGING_PARAMETERS,
)


def parse(request: Request) -> tuple[dict[str, Any], Q]:
    """Return the arguments for `Integration.objects.listing`, and a condition for the repeated filters.

    `listing` takes one value for most filters, so several values become a union of its queries.
    """
    filters = query_params.parse_repeated(request, query_params.to_choices(FILTER_PARAMETERS))
    _note_ignored(request, filters)
    version_filters: dict[str, Any] = {name: filters.pop(name, []) for name in VERSION_FILTERS}
    days = filters.pop("live_on", [])
    for day in days:
        parse_day_until_today("live_on", day)
    alternatives_by_filter = [[version_filters | {"live_on": day} for day in days or [""]]]
    for name, texts in filters.items():
        alternatives_by_filter.append([_to_arguments(name, text) for text in texts])
    arguments: dict[str, Any] = {}
    condition = Q()
    for alternatives in alternatives_by_filter:
        if len(alternatives) == 1:
            arguments |= alternatives[0]
        else:
            condition &= _match_any(alternatives)
    return arguments, condition


def _match_any(alternatives: list[dict[str, Any]]) -> Q:
    first, *others = (Integration.objects.listing(**arguments).order_by().values("pk") for arguments in alternatives)
    return Q(pk__in=first.union(*others, all=True))


def _to_arguments(name: str, text: str) -> dict[str, Any]:
    if name == "q":
        return {"search": text}
    if name == "custom_field":
        slug, _, value = text.partition(":")
        return {"custom_values": {slug: value} if slug else {}}
    return {name: text}


def _note_ignored(request: Request, filters: dict[str, list[str]]) -> None:
    if "role" in filters and not filters.keys() & {"team", "system"}:
        ignored_params.note(request, "role")
    if any(text.startswith(":") for text in filters.get("custom_field", ())):
        ignored_params.note(request, "custom_field")
    for text in filters.get("q", ()):
        if further_words := text.split()[MAX_SEARCH_WORDS:]:
            ignored_params.note(request, "q", " ".join(further_words))
