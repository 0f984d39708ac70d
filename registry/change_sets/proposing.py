"""Starts a change set for the records that use one API of a provider.

A fact is a field of the API or of one operation, found by `route` and `path`. Its variants are the different values
that the records have for it, and a use is one record's contract.
"""

from dataclasses import asdict
from typing import Any

from registry.access import permissions
from registry.authoring import providers
from registry.change_sets import starting
from registry.design.change_sets.provided import Api, Use
from registry.design.change_sets.stored import Recipe
from registry.models import ChangeSet, Membership, Person, System
from registry.support.errors import Conflict, NotAllowed
from registry.support.validation import clean_line

MAX_VERSIONS = 3 * starting.MAX_RECORDS
CHANGED = ("The live records have changed since you opened the page.", "Open the system's page again.")


def may_propose(by: Person, provider: str) -> bool:
    """A member of the provider's team who is no architect prepares the set, and hands it over."""
    teams = System.objects.filter(slug=provider).values("team")
    return permissions.may_edit(by) or Membership.objects.filter(person=by, team__in=teams).exists()


def change_fact(provider: str, *, api: str, route: str, path: str, variant: str, text: str, by: Person) -> ChangeSet:
    """Give all records the typed `text`, or those that disagree the value of a `variant`."""
    provided = _find_api(provider, api, by)
    fact = next((fact for fact in provided.facts if (fact.route, fact.path) == (route, path)), None)
    if fact is None:
        raise Conflict(*CHANGED)
    title = f"{fact.label} of {provider}"
    if not variant:
        return _start(
            title,
            provided,
            route,
            {path: clean_line("value", text, max_length=2_000, verbatim=True)},
            provided.uses,
            by,
        )
    agreed = next((candidate for candidate in fact.variants if candidate.key == variant), None)
    if agreed is None:
        raise Conflict(*CHANGED)
    uses = []
    for other in fact.variants:
        if other is not agreed:
            uses += other.uses
    return _start(title, provided, route, {path: agreed.value}, uses, by)


def deprecate(provider: str, *, api: str, route: str, sunset: str, successor: str, by: Person) -> ChangeSet:
    provided = _find_api(provider, api, by)
    operation = next((operation for operation in provided.operations if operation.route == route), None)
    if operation is None:
        raise Conflict(*CHANGED)
    values = {
        "deprecation.sunset": clean_line("last day", sunset),
        "deprecation.successor": clean_line("successor", successor, max_length=300, required=False, verbatim=True)
        or None,
    }
    return _start(f"Deprecate {operation.title} of {provider}", provided, route, values, operation.users, by)


def _find_api(provider: str, key: str, by: Person) -> Api:
    if not may_propose(by, provider):
        raise NotAllowed("Only architects and the provider's team can propose a change set.", "Ask one of them.")
    provided = providers.load_apis(provider, limit=MAX_VERSIONS)
    if not provided.is_complete:
        raise Conflict("The provider has too many records for one change set.", "Select some in the list instead.")
    for api in provided.apis:
        if api.key == key:
            return api
    raise Conflict(*CHANGED)


def _start(title: str, api: Api, route: str, values: dict[str, Any], uses: list[Use], by: Person) -> ChangeSet:
    recipe: Recipe = {"kind": "api", "api": asdict(api.traits), "route": route, "values": list(values.items())}
    return starting.start(title, recipe, [use.integration_id for use in uses], by=by)
