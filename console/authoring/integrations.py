"""The list of all integrations, with search, filters, sorting, columns, saved views and pagination."""

import functools
from typing import Any, get_args

from django.http import HttpResponse
from django.utils import timezone

from console.current_user import get_user
from console.lists import integration_rows, list_pages, progress
from console.lists.list_pages import Choice
from console.lists.listings import DAY_LABELS, INTEGRATIONS, STATUS, STATUSES, ListQuery
from console.requests import PageRequest
from registry.access import permissions
from registry.design.record import labels
from registry.design.record.overview import Criticality, IntegrationType
from registry.models import ME, NOBODY, Integration, paginate
from registry.models.accounts import choices
from registry.models.authoring.integration_filters import select_periods_on
from registry.models.releases.versions import load_live_versions
from registry.support.days import parse_day

MAX_COUNT = 1_000
_FINDING_CHOICES = [("error", "Must fix"), ("warning", "Must fix or justify"), ("none", "Nothing to fix")]


def integrations(request: PageRequest) -> HttpResponse:
    by = get_user(request)
    may_edit = permissions.may_edit(by)

    def build_results(list_query: ListQuery) -> dict[str, Any]:
        rows: Any = Integration.objects.listing(**list_query.to_arguments(by))
        keys = list(rows.order_by().values_list("pk", flat=True)[: MAX_COUNT + 1])
        if list_query.filters["q"] and len(keys) <= MAX_COUNT:
            # PostgreSQL may take a rare word for a common one, and then reads all rows in the list's order.
            rows = rows.filter(pk__in=keys)
        if list_query.filters["live_on"]:
            return _build_results_of_day(rows, list_query) | {"count": len(keys), "counted_up_to": MAX_COUNT}
        return {
            "page": paginate(integration_rows.select_rows(rows), order=list_query.field, cursor=list_query.cursor),
            # A count of more would take longer as the table grows. *Teams* counts all.
            "progress": progress.measure(Integration.objects.filter(pk__in=keys)) if len(keys) <= MAX_COUNT else None,
            "count": len(keys),
            "counted_up_to": MAX_COUNT,
            "may_edit": may_edit,
        }

    new_link = {"url": "integration-new", "label": "New integration"} if may_edit else None
    return list_pages.render_list(
        request, INTEGRATIONS, results=build_results, menus=_build_menus(), page_context=lambda: {"new": new_link}
    )


def _build_results_of_day(rows: Any, list_query: ListQuery) -> dict[str, Any]:
    day = parse_day("live_on", list_query.filters["live_on"])
    page = paginate(rows.select_related(None).only("name"), order="name", cursor=list_query.cursor)
    versions = load_live_versions([row.pk for row in page.rows], select_periods_on(day, list_query.filters))
    return {
        "part": "console/lists/live_versions.html",
        "page": page,
        "day": day,
        "today": timezone.now().date(),
        "versions": versions,
    }


def _label_choices(values: tuple[str, ...]) -> list[Choice]:
    return [(value, labels.format_choice(value)) for value in values]


def _build_menus() -> list_pages.Menus:
    load_choices = functools.cache(
        lambda: choices.read("tags", "owners", "teams", "systems", limit=list_pages.MAX_CHOICES + 1)
    )
    return (
        (STATUS, "Status", lambda: list(STATUSES.items())),
        ("type", "Type", lambda: _label_choices(get_args(IntegrationType))),
        ("criticality", "Criticality", lambda: _label_choices(get_args(Criticality))),
        ("findings", "Findings", lambda: _FINDING_CHOICES),
        ("tag", "Tag", lambda: list_pages.limit_choices(load_choices()["tags"])),
        (
            "owner",
            "Owner",
            lambda: list_pages.limit_choices([(ME, "Me"), (NOBODY, "Nobody"), *load_choices()["owners"]]),
        ),
        ("team", "Team", lambda: list_pages.limit_choices(load_choices()["teams"])),
        ("system", "System", lambda: list_pages.limit_choices(load_choices()["systems"])),
        *((name, label, lambda: None) for name, label in DAY_LABELS.items()),
    )
