"""The conditions by which a list selects integrations."""

from collections.abc import Mapping, Sequence
from datetime import UTC, date, datetime, time
from typing import Any

from django.apps import apps
from django.contrib.postgres.expressions import ArraySubquery
from django.db import models
from django.db.models import Exists, OuterRef, Q

from registry.support.days import parse_day

from ..live_periods import LivePeriod, is_live
from ..sql import ExistsForRow, build_condition

AnyOf = str | Sequence[str]
"""The value of a filter, or several of which one has to match."""


def get_manager(model: str) -> Any:
    """Return the default manager of a model that refers to integrations, without a circular import."""
    return apps.get_model("registry", model)._default_manager


def list_conditions_now(filters: Mapping[str, AnyOf]) -> list[Any]:
    """Return the conditions for the filters, which the newest version or a live one has to meet."""
    conditions: list[Any] = []
    for name in ("type", "criticality"):
        if filters[name]:
            conditions.append(_states_value(name, _to_list(filters[name])))
    for parties in _select_parties(filters):
        conditions += [_ever_had(parties), has_row(parties)]
    return conditions


def list_conditions_on(day: date, filters: Mapping[str, AnyOf]) -> list[Any]:
    periods = select_periods_on(day, filters).filter(integration=OuterRef("pk"))
    return [*map(_ever_had, _select_parties(filters)), ExistsForRow(periods)]


def has_no_providing_team() -> Q:
    """Match what isn't retired, and has no provider with a team."""
    providers = get_manager("IndexedParty").filter(role="provider").exclude(team_slug="")
    return ~Q(has_row(providers)) & ~Q(state="retired")


def list_provider_conditions(teams: AnyOf) -> list[Any]:
    providers = get_manager("IndexedParty").filter(role="provider", team_slug__in=_to_list(teams))
    return [_ever_had(providers), has_row(providers)]


def select_periods_on(day: date, filters: Mapping[str, AnyOf]) -> models.QuerySet[LivePeriod]:
    """Select the day's periods in production whose own version has the type, criticality, team, system and role."""
    periods = LivePeriod.objects.on(day)
    for name in ("type", "criticality"):
        if filters[name]:
            periods = periods.filter(**{f"revision__document__overview__{name}__in": _to_list(filters[name])})
    for parties in _select_parties(filters):
        periods = periods.filter(Exists(parties.filter(revision=OuterRef("revision"))))
    return periods


def was_checked_before(name: str, day: str) -> Q:
    """Match what was neither changed nor confirmed since the day began. `name` is the filter's, for errors."""
    start = datetime.combine(parse_day(name, day), time.min, UTC)
    return Q(updated_at__lt=start) & (Q(confirmed_at=None) | Q(confirmed_at__lt=start))


def has_row(rows: Any) -> Exists:
    """Return the condition that one of these index rows is of the newest version or a live one."""
    counts = Q(revision=OuterRef("current")) | Q(is_live())
    return Exists(rows.filter(counts, revision__integration=OuterRef("pk")))


def has_party_named(word: str) -> Q:
    """Match by a word in the name of a system or a team. The words of their slugs are in `search_text` already."""
    system_slugs, team_slugs = (
        ArraySubquery(get_manager(model).filter(name__icontains=word).exclude(slug__contains=word).values("slug"))
        for model in ("System", "Team")
    )
    is_named = build_condition("{} = ANY({})", "system_slug", system_slugs)
    is_named |= build_condition("{} = ANY({})", "team_slug", team_slugs)
    return _ever_had(get_manager("IndexedParty").standing().filter(is_named))


def _ever_had(parties: Any) -> Q:
    """Match the integrations with one of these parties in any version. They are few, so the query starts from them."""
    return build_condition("{} = ANY({})", "pk", ArraySubquery(parties.values("revision__integration")))


def _states_value(name: str, choices: list[str]) -> Q:
    """Match the integrations whose newest version or a live one has one of these types or criticalities."""
    periods = LivePeriod.objects.now().filter(integration=OuterRef("pk"))
    matching = periods.filter(**{f"revision__document__overview__{name}__in": choices})
    return Q(**{f"{name}__in": choices}) | Q(ExistsForRow(matching), has_other_live_values=True)


def _select_parties(filters: Mapping[str, AnyOf]) -> list[Any]:
    """Return the matching parties for the filters `team` and `system`, and the index rows for `involving`."""
    parties = get_manager("IndexedParty").all()
    if roles := _to_list(filters["role"]):
        parties = parties.filter(role__in=roles)
    selections = []
    if teams := _to_list(filters["team"]):
        handed_over = get_manager("Handover").filter(named_team_slug__in=teams).values("integration")
        former = parties.filter(named_team_slug__in=teams, revision__integration__in=handed_over).values("pk")
        present = parties.filter(team_slug__in=teams).values("pk")
        selections.append(parties.filter(pk__in=present.union(former, all=True)))
    if systems := _to_list(filters["system"]):
        selections.append(parties.filter(system_slug__in=systems))
    if system := filters.get("involving"):
        selections.append(get_manager("IndexedSystem").filter(system=system))
    return selections


def _to_list(choices: AnyOf) -> list[str]:
    if isinstance(choices, str):
        return [choices] if choices else []
    return list(choices)
