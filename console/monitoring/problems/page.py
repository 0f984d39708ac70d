"""Problems: what is broken now, what needs attention, and what there is to tidy up.

`?source=` names the list to show, and is empty for the tab *Now*. A side is production, or all other environments.
"""

from typing import Any

from django.http import HttpResponse
from django.shortcuts import redirect, render
from django.views.decorators.http import require_safe

from console.current_user import get_user
from console.monitoring.problems import coverage, outage_cards, own_state, side_lists, tabs, totals
from console.monitoring.problems.board import MAX_ROWS, Board, Row
from console.requests import PageRequest
from registry.access import permissions
from registry.models import (
    Environment,
    Observation,
    Person,
)
from registry.support.shortening import get_omissions, shorten

State = Observation.State


@require_safe
def problems(request: PageRequest) -> HttpResponse:
    source, by = request.GET.get("source", ""), get_user(request)
    if source == "registry":
        return redirect("self-check")
    environments = list(Environment.objects.select_related("telemetry_server"))
    may_manage = permissions.may_manage_catalog(by)
    has_production = any(environment.is_production for environment in environments)
    is_production = has_production and request.GET.get("in") != "others"
    environment_ids = [environment.pk for environment in environments if environment.is_production == is_production]
    has_both_sides = len(environment_ids) < len(environments)
    context = totals.load_totals(environment_ids, "production" if is_production else "others")
    context |= tabs.build_context(source, context["tab_counts"])
    context["names_environments"] = len(environment_ids) > 1 or not is_production
    context["may_connect"] = may_manage
    hidden_count = ""
    if source in side_lists.LABELS:
        context |= side_lists.build_context(request, source)
    elif source != tabs.TIDY:
        board = Board(environments, side_lists.list_team_slugs(request))
        own_rows = [*(own_state.list_rows() if may_manage else ()), *context["shared_rows"]]
        context |= _describe_now(board, own_rows, is_production=is_production, by=by)
        if hidden_rows := board.rows[not is_production]:
            hidden_count = f"{len(hidden_rows)}{'+' if board.is_cut.get(not is_production) else ''}"
    if source in ("differences", "undesigned", "not-observed") and len(environments) > 1:
        context["environment_menu"] = tabs.build_environment_menu(request, environments)
    elif source not in side_lists.LABELS and has_both_sides:
        context["environment_menu"] = tabs.build_side_menu(request, hidden_count, is_production=is_production)
    if request.htmx.target == "board":
        return render(request, "console/monitoring/problems/update.html", context)
    context |= coverage.describe(source, environments, by=by)
    return render(request, "console/monitoring/problems/page.html", context)


def _describe_now(board: Board, own_rows: list[Row], *, is_production: bool, by: Person) -> dict[str, Any]:
    cards = outage_cards.build_cards(board.list_outages(is_production=is_production), {}, by=by)
    rows = board.list_rows_beside([card.outage for card in cards], is_production=is_production)
    rows = own_rows + shorten(rows, MAX_ROWS, "problems")
    if board.is_cut.get(is_production):
        get_omissions().nouns.add("problems")
    return {
        "is_now": True,
        "is_cut": board.is_cut.get(is_production),
        "cards": cards,
        "broken_rows": [row for row in rows if row.worst.is_broken],
        "rows": [row for row in rows if not row.worst.is_broken],
    }
