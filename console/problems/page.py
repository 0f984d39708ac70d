"""Problems: what is broken now, what needs attention, and what there is to tidy up."""

from typing import Any

from django.http import HttpResponse
from django.shortcuts import redirect, render
from django.urls import reverse
from django.views.decorators.http import require_safe

from console.current_user import get_user
from console.forms.form_pages import Link
from console.problems import coverage, outage_cards, own_state, side_lists, totals
from console.problems.board import MAX_ROWS, Board, Row
from console.requests import PageRequest
from registry.access import permissions
from registry.models import (
    Environment,
    Observation,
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
    if source in side_lists.LABELS:
        context = side_lists.build_context(request, source)
    else:
        context = _build_context(request, environments, may_manage=may_manage)
    if request.htmx.target == "board":
        return render(request, "console/problems/rows.html", context)
    context |= {
        "environments": environments if source in ("differences", "undesigned", "not-observed") else [],
        "may_connect": may_manage,
        **coverage.describe(environments, by=by),
    }
    return render(request, "console/problems/page.html", context)


def _build_context(request: PageRequest, environments: list[Environment], *, may_manage: bool) -> dict[str, Any]:
    has_production = any(environment.is_production for environment in environments)
    is_production = has_production and request.GET.get("in") != "others"
    environment_ids = [environment.pk for environment in environments if environment.is_production == is_production]
    board = Board(environments, side_lists.list_team_slugs(request))
    context = totals.load_totals(environment_ids, "production" if is_production else "others")
    cards = outage_cards.build_cards(board.list_outages(is_production=is_production), by=get_user(request))
    rows = [*(own_state.list_rows() if may_manage else ()), *context["shared_rows"]]
    rows += shorten(_move_into_cards(board, board.rows[is_production], cards), MAX_ROWS, "problems")
    if board.is_cut.get(is_production):
        get_omissions().nouns.add("problems")
    return context | {
        "is_production": is_production,
        "names_environments": len(environment_ids) > 1 or not is_production,
        "has_both_sides": len(environment_ids) < len(environments),
        "hidden_count": len(board.rows[not is_production]),
        "are_more_hidden": board.is_cut.get(not is_production),
        "is_cut": board.is_cut.get(is_production),
        "cards": cards,
        "broken_rows": [row for row in rows if row.worst.is_broken],
        "rows": [row for row in rows if not row.worst.is_broken],
    }


def _move_into_cards(board: Board, rows: list[Row], cards: list[outage_cards.Card]) -> list[Row]:
    """Return the rows of the integrations that no outage names. The other problems of those go into its card."""
    cards_by_integration, places_with_card = {}, set()
    for card in reversed(cards):
        for caller in card.outage.callers:
            cards_by_integration[caller.integration] = card
        for caller in (*card.outage.callers, *card.outage.elsewhere):
            places_with_card.add((caller.integration, caller.environment.pk, caller.reading.contract))
    remaining = []
    for row in rows:
        if row.integration is None or row.integration not in cards_by_integration:
            remaining.append(row)
            continue
        card, untold = cards_by_integration[row.integration], []
        for problem in row.problems:
            if (
                not problem.is_outage
                or (row.integration, problem.environment_id, problem.subject) not in places_with_card
            ):
                untold.append(problem)
        suffix = f" ({row.name})" if len(card.outage.callers) > 1 else ""
        for link in board.describe_further(untold, {card.outage.environment.pk}):
            card.further.append(Link(link.label + suffix, link.url))
    return remaining


@require_safe
def redirect_observations(request: PageRequest) -> HttpResponse:
    """Lead from the former lists of what was observed to their sources."""
    sources: dict[str, str] = {State.UNDESIGNED: "undesigned", State.NOT_OBSERVED: "not-observed"}
    query = {"source": sources.get(request.GET.get("state", ""), "differences")}
    if environment := request.GET.get("environment"):
        query["environment"] = environment
    return redirect(reverse("problems", query=query))
