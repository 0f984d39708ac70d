"""The list of all integrations, with search, filters, sorting, columns, saved views and pagination."""

import functools
from collections.abc import Sequence
from typing import Any, get_args

from django.http import HttpResponse

from console import list_pages
from console.list_pages import MAX_CHOICES, Choice
from console.listings import INTEGRATIONS, ListQuery
from console.people import signed_in
from console.requests import PageRequest
from registry import permissions
from registry.models import ME, NOBODY, Integration, Revision, choices, paginate
from registry.models.people import select_display_name
from registry.record import labels
from registry.record.overview import Criticality, IntegrationType

COUNTED_UP_TO = 1_000
SHOWN = (
    *("pk", "slug", "name", "project", "type", "criticality", "criticality_rank", "state", "created_at", "updated_at"),
    *("errors", "warnings", "findings_rank", "current__major", "current__minor", "current__state"),
    *("tag_slugs", "overridden", "party_systems", "owner_name"),
)
"""The fields that the columns show or sort by."""


def integrations(request: PageRequest) -> HttpResponse:
    by = signed_in(request)
    may_edit = permissions.may_edit(by)

    def found(asked: ListQuery) -> dict[str, Any]:
        rows = Integration.objects.listing(**asked.for_reader(by))
        shown: Any = (
            rows.with_tags().with_override().with_party_systems().annotate(owner_name=select_display_name("owner"))
        )
        return {
            "page": paginate(shown.values_list(*SHOWN, named=True), order=asked.field, cursor=asked.cursor),
            "count": rows.order_by()[: COUNTED_UP_TO + 1].count(),
            "counted_up_to": COUNTED_UP_TO,
            "may_edit": may_edit,
        }

    new = {"url": "integration-new", "label": "New integration"} if may_edit else None
    return list_pages.answer(request, INTEGRATIONS, found=found, menus=_menus(), whole=lambda: {"new": new})


def _words(values: tuple[str, ...]) -> list[Choice]:
    return [(each, labels.format_choice(each)) for each in values]


def _states(states: Any) -> Sequence[Choice]:
    return list(states.choices)


def _menus() -> list_pages.Menus:
    stored = functools.cache(lambda: choices.read("tags", "owners", "teams", "systems", limit=MAX_CHOICES + 1))
    return (
        ("state", "State", lambda: _states(Integration.State)),
        ("revision_state", "Latest version", lambda: _states(Revision.State)),
        ("type", "Type", lambda: _words(get_args(IntegrationType))),
        ("criticality", "Criticality", lambda: _words(get_args(Criticality))),
        ("findings", "Findings", lambda: [("error", "Errors"), ("warning", "Warnings"), ("none", "Neither")]),
        ("tag", "Tag", lambda: stored()["tags"][:MAX_CHOICES]),
        ("owner", "Owner", lambda: [(ME, "Me"), (NOBODY, "Nobody"), *stored()["owners"][:MAX_CHOICES]]),
        ("team", "Team", lambda: list_pages.all_or_none(stored()["teams"])),
        ("system", "System", lambda: list_pages.all_or_none(stored()["systems"])),
    )
