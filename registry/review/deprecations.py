"""Tells each team that uses an operation, once, that it is deprecated."""

from typing import Any

from registry.authoring import providers
from registry.design.change_sets.apis import find_operation_step, format_route, identify_route
from registry.design.record import DesignRecord
from registry.design.record.contracts import Contract, Deprecation
from registry.models import AnnouncedDeprecation, IndexedParty, Integration, Person, Revision
from registry.notifications import change_set_notices

MAX_VERSIONS = 10_000
EVERY_TEAM = ""
"""Stands for the team in the row that says that all users of the operation were told."""


def announce(approved: Revision, previous: Revision | None) -> None:
    """The first approval tells all teams, also those whose own record is still in review or was left out."""
    earlier_deprecations = _index_deprecations(previous.record) if previous else {}
    for key, (contract, deprecation) in _index_deprecations(approved.record).items():
        if key in earlier_deprecations:
            continue
        provider, route, sunset = key
        subject: dict[str, Any] = {"provider_slug": provider, "route": route, "sunset": sunset}
        users = {(approved.integration_id, contract.consumer)}
        _, is_first = AnnouncedDeprecation.objects.get_or_create(**subject, team_slug=EVERY_TEAM)
        if is_first:
            users |= _find_users(contract, route)
        for team, integrations in sorted(_group_by_team(users).items()):
            _, is_new = AnnouncedDeprecation.objects.get_or_create(**subject, team_slug=team)
            if is_new:
                members = Person.objects.filter(memberships__team__slug=team)
                change_set_notices.notify_operation_deprecated(
                    members, _name(contract, route), deprecation, integrations
                )


def _index_deprecations(record: DesignRecord) -> dict[tuple[str, str, str], tuple[Contract, Deprecation]]:
    deprecations = {}
    for contract in record.contracts:
        for operation in contract.operations:
            if contract.provider and operation.deprecation.is_stated:
                key = (contract.provider, identify_route(operation), operation.deprecation.sunset or "")
                deprecations[key] = (contract, operation.deprecation)
    return deprecations


def _name(contract: Contract, route: str) -> str:
    operation = next(operation for operation in contract.operations if identify_route(operation) == route)
    return f"{format_route(operation)} of {contract.provider}"


def _find_users(contract: Contract, route: str) -> set[tuple[int, str | None]]:
    """Return the integrations that call the operation, each with its consumer."""
    apis = providers.load_apis(contract.provider or "", limit=MAX_VERSIONS).apis
    api = max(apis, key=lambda api: api.traits.rate(contract), default=None)
    if api is None or not api.traits.rate(contract):
        return set()
    uses = [use for use in api.uses if find_operation_step(use.contract, route)]
    return {(use.integration_id, use.contract.consumer) for use in uses}


def _group_by_team(users: set[tuple[int, str | None]]) -> dict[str, list[Integration]]:
    integrations = Integration.objects.in_bulk([key for key, _ in users])
    parties = IndexedParty.objects.filter(revision__integration__in=integrations).exclude(team_slug="")
    rows = (parties.live() | parties.in_force()).values_list("revision__integration", "system_slug", "team_slug")
    by_team: dict[str, list[Integration]] = {}
    for key, system, team in sorted(set(rows)):
        if (key, system) in users:
            by_team.setdefault(team, []).append(integrations[key])
    return by_team
