"""Systems that a record involves without binding them, and names that match no system."""

from ..record import DesignRecord, documents
from ..record.findings import Repair, Severity
from ..record.system_names import SystemNames
from ..record.topic_users import TopicTracer
from .base import About, Catalog, RuleResults, Scope, rule
from .parties import get_systems
from .repairs import set_value

_DUTIES = {
    "orchestrator": ("consumer", "runs the saga"),
    "step": ("provider", "performs a step of the saga"),
    "reader": ("consumer", "reads this event"),
    "group": ("consumer", "reads this topic"),
}
"""The role that such a system would have as a party, and what it does."""


def _load_names(record: DesignRecord, catalog: Catalog) -> SystemNames:
    return SystemNames(record, {slug: catalog.system_names.get(slug, slug) for slug in catalog.systems})


@rule("system-not-party", Severity.HINT, "An affected system that is not a party", on=DesignRecord)
def check_system_not_party(scope: Scope[DesignRecord]) -> RuleResults:
    """Only the teams of the parties sign a record, and only their services get its live settings.

    Example: accounting performs two steps of the saga, but is not a party. Better: it is a party.

    Add the party. Its team can then read the record's dead letters, and its services can fetch the live settings.
    """
    parties = get_systems(scope.record)
    if scope.catalog is None or not parties:
        return
    names = _load_names(scope.record, scope.catalog)
    remaining = set(scope.catalog.systems - parties)
    for reference in names.references:
        if reference.meaning.names_system not in _DUTIES or (slug := names.identify(reference)) not in remaining:
            continue
        remaining.remove(slug)
        role, duty = _DUTIES[reference.meaning.names_system]
        yield (
            reference.pointer,
            f"{scope.name_system(reference.text)} {duty}, but is not a party, so its team doesn't sign.",
            "A party's team gets access to the integration and its dead letters, and its services to the settings.",
            _add_party(scope, slug, role, scope.catalog.owners.get(slug)),
        )


def _add_party(scope: Scope[DesignRecord], slug: str, role: str, team: str | None) -> Repair:
    label = f"Add {scope.name_system(slug)} as a party"
    if team:
        label += f", with access for team {scope.name_team(team)}"
    party = {"role": role, "system": slug, "team": team}
    return set_value(label, "/parties", [*documents.dump(scope.record.parties), party])


@rule("name-matches-no-system", Severity.HINT, "A name that matches no system", on=DesignRecord)
def check_name_matches_no_system(scope: Scope[DesignRecord]) -> RuleResults:
    """The map, the outage pages and the check before a deletion can only count a system that they recognize.

    Example: a step is performed by “the kitchen”. Better: by Kitchen Service, as in the catalog.

    Correct the name, or have the system added to the catalog.
    """
    if scope.catalog is None:
        return
    names = _load_names(scope.record, scope.catalog)
    tracer = TopicTracer(scope.record, names)
    for reference in names.references:
        role = reference.meaning.names_system
        # An unknown slug has a finding of its own.
        if reference.is_slug or role == "pact" or names.identify(reference):
            continue
        if role != "group":
            yield reference.pointer, About(reference.text, "matches no system."), "Write its name as the catalog does."
        elif any(
            topic is reference.parts[-1] and not tracer.trace(topic).are_readers_stated for topic in tracer.topics
        ):
            message = f"The group {reference.text} matches no system, so it isn't known who reads this topic."
            yield reference.pointer, message, "Name the reader as a consumer of an event on this topic."
