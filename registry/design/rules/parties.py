"""Who is bound: names used elsewhere in the record are its parties, keys are unique, and the catalog knows them."""

from collections import Counter
from collections.abc import Iterator
from functools import cache

from ..flows import has_opposite_contracts
from ..record import DesignRecord, pointers
from ..record.base import Part
from ..record.columns import Column
from ..record.contracts import BaseUrl, Contract
from ..record.documents import get_part_type
from ..record.events import Event
from ..record.findings import Severity
from ..record.monitoring import AlertRoute, Sampling
from ..record.parties import Party
from ..record.policy import EnvironmentPolicy
from ..record.system_names import SystemNames
from ..record.testing import TestEnvironment
from ..record.topics import Topic
from .base import About, MergedResults, RuleResults, Scope, merged_rule, rule
from .repairs import set_value
from .standard_rows import ENVIRONMENTS


def get_systems(record: DesignRecord) -> set[str]:
    """The systems the record binds."""
    return {party.system for party in record.parties if party.system}


CATALOG_PAGES = {"system": "Systems", "team": "Settings → People and teams", "environment": "Settings → Environments"}


@rule("key-twice", Severity.ERROR, "Duplicate name", on=DesignRecord)
def check_key_twice(scope: Scope[DesignRecord]) -> RuleResults:
    """Items of a list are identified by their names, which are used for live settings, comments and changes. If two
    have the same name, only the first is found.

    Bad: two contracts called payments-api. Good: payments-api and refunds-api.

    Rename one of them.
    """
    for pointer, part in pointers.walk(scope.record):
        for name in _get_list_fields(type(part)):
            items = getattr(part, name)
            for key in _find_duplicate_keys(items):
                subject = _name_key(scope, items[0], key)[:100]
                yield pointers.join(pointer, name), About(subject, "is used twice."), "Rename or merge them."


def _name_key(scope: Scope[DesignRecord], item: Part, key: str) -> str:
    if isinstance(item, Party):
        return scope.name_system(key)
    if item.KEY == "environment" or isinstance(item, TestEnvironment):
        return scope.name_environment(key)
    return key


@cache
def _get_list_fields(part: type[Part]) -> tuple[str, ...]:
    return tuple(
        name for name, info in part.model_fields.items() if get_part_type(info.annotation) and info.default == ()
    )


def _may_repeat(part: Part) -> bool:
    """A field is found by its position. One condition may go to two addresses of one channel."""
    if isinstance(part, Column):
        return bool(part.start or part.filler)
    return isinstance(part, AlertRoute)


def _find_duplicate_keys(parts: tuple[Part, ...]) -> Iterator[str]:
    keys = Counter(part.full_key for part in parts if not _may_repeat(part))
    yield from (key for key, count in keys.items() if key is not None and count > 1)


@rule("contract-party-unknown", Severity.ERROR, "Contract names a system that is not a party", on=Contract)
def check_contract_party_unknown(scope: Scope[Contract]) -> RuleResults:
    """The team leads of the parties sign the design record. If a contract names a system that is not a party, its team
    is never asked.

    Bad: provider ledger, parties order-service and payment-service. Good: ledger is a party, or the contract moves to
    another integration.

    Add the party or correct the contract.
    """
    party_systems = get_systems(scope.record)
    for name in ("consumer", "provider"):
        system = getattr(scope.part, name)
        if system is not None and party_systems and system not in party_systems:
            message = About(scope.name_system(system), "is not a party of this integration.")
            yield name, message, "Add it to the parties, or correct the name."


@rule("contract-role-differs", Severity.WARNING, "Consumer and provider are swapped", on=Contract)
def check_contract_role_differs(scope: Scope[Contract]) -> RuleResults:
    """A party that is only a provider doesn't make calls, unless the integration is bidirectional. If the sides are
    swapped, the wrong service gets the settings.

    Bad: order-service is the consumer among the parties and the provider of the contract. Good: the same role in both.

    Swap the sides, or make the integration bidirectional.
    """
    if scope.record.overview.type == "bidirectional":
        return
    for role in ("consumer", "provider"):
        system = getattr(scope.part, role)
        roles = {party.role for party in scope.record.parties if party.system == system and party.role}
        if system is not None and roles and role not in roles:
            message = f"{scope.name_system(system)} is the {next(iter(roles))} among the parties."
            if has_opposite_contracts(scope.record):
                repair = set_value("Make it bidirectional", "/overview.type", "bidirectional")
                yield role, message, "The contracts go both ways, so choose the type Bidirectional.", repair
            else:
                yield role, message, "Swap the sides, or correct the role."


@rule("middleware-only-in-text", Severity.HINT, "Middleware that is only named in text", on=Contract)
def check_middleware_only_in_text(scope: Scope[Contract]) -> RuleResults:
    """The map and the outage pages follow a contract's gateway or middleware. A name on the diagram is only text.

    Example: the gateway is called Edge Gateway, as a system of the catalog is. Better: the contract names that system.

    Name the system in each contract whose traffic passes through it.
    """
    contract, slug = scope.part, scope.record.topology.gateway_slug
    is_other_system = scope.catalog and slug in scope.catalog.systems - {contract.consumer, contract.provider}
    if is_other_system and not contract.through:
        message = f"The diagram has the gateway {scope.record.topology.gateway}, but the map doesn't."
        yield (
            "through",
            message,
            "Name it here if this contract passes through it.",
            set_value(f"Name {scope.name_system(slug)}", "through", slug),
        )


@rule("party-unused", Severity.HINT, "Unused party", on=Party)
def check_party_unused(scope: Scope[Party]) -> RuleResults:
    """Each party signs the design record and gets live settings. If no contract, event, topic or saga names it, either
    it isn't needed or its contract is missing.

    Example: notification-service is a party, but nothing else names it. Better: it is a consumer of van.ARRIVING.

    Add the party to a contract, event or topic, or remove it.
    """
    record, name = scope.record, scope.part.system
    if not (record.contracts or record.events or any(topic.consumer_groups for topic in record.topics)):
        # The readers are still a blank of the template.
        return
    names = SystemNames(record, scope.catalog.system_names if scope.catalog else None)
    uses = [reference for reference in names.references if reference.meaning.names_system not in ("party", "pact")]
    has_other_uses = any(use.meaning.names_system != "group" for use in uses)
    if name is not None and has_other_uses and name not in map(names.identify, uses):
        yield (
            "system",
            f"No contract, event or topic names {scope.name_system(name)}.",
            "Add it to a contract, event or topic, or remove it.",
        )


@rule("publisher-unknown", Severity.WARNING, "Unknown publisher", on=(Event, Topic))
def check_publisher_unknown(scope: Scope[Part]) -> RuleResults:
    """The publisher is responsible for the schema and the order of events. If it is not a party, its team doesn't sign
    the design record.

    Bad: published by shop, parties order-service and payment-service. Good: published by order-service.

    Correct the name, or add the party.
    """
    part = scope.part
    name, field = (
        (part.published_by, "published_by")
        if isinstance(part, Event)
        else (getattr(part, "producer", None), "producer")
    )
    topology = scope.record.topology
    services = {topology.consumer_service, topology.provider_service, topology.worker}
    parties = get_systems(scope.record)
    if name is None or not parties or name in parties | services:
        return
    if SystemNames(scope.record, scope.catalog.system_names if scope.catalog else None).find(name) not in parties:
        message = About(scope.name_system(name), "is not a party of this integration.")
        yield field, message, "Correct the name, or add the party."


@rule("event-without-topic", Severity.HINT, "Event without a topic", on=Event)
def check_event_without_topic(scope: Scope[Event]) -> RuleResults:
    """Consumers receive an event on a topic that its publisher writes to. Here the publisher writes to none of the
    topics.

    Example: order.PLACED published by order-service, and all topics produced by payment-service.

    Describe the topic, or correct the producer.
    """
    publisher = scope.part.published_by
    producers = {topic.producer for topic in scope.record.topics}
    if publisher is not None and scope.record.topics and None not in producers and publisher not in producers:
        message = f"{scope.name_system(publisher)} produces none of the topics."
        yield "published_by", message, "Describe the topic it writes to."


@rule("parties-one-team", Severity.HINT, "One team on both sides", on=DesignRecord)
def check_parties_one_team(scope: Scope[DesignRecord]) -> RuleResults:
    """If one team owns both sides, its lead signs for both, and no one from another team reviews the design.

    Example: order-service and payment-service both owned by checkout.

    If this is correct, no change is needed. Consider asking someone from another team to read it.
    """
    teams = {party.team for party in scope.record.parties if party.team}
    roles = {party.role for party in scope.record.parties}
    if len(teams) == 1 and {"consumer", "provider"} <= roles and all(party.team for party in scope.record.parties):
        yield "parties", f"{scope.name_team(teams.pop())} is on both sides.", "Ignore this if it is correct."


@merged_rule(
    "A name that is not in the catalog",
    on=(Party, Contract, BaseUrl, EnvironmentPolicy, Sampling),
    errors="system-unknown team-unknown environment-unknown",
)
def check_name_unknown(scope: Scope[Part]) -> MergedResults:
    """Only systems in the catalog get tokens, only its teams have a lead who signs, and settings only go live
    in its environments.

    Bad: order-servcie, chekout, prod. Good: order-service, checkout, production, as in the catalog.

    Correct the name, or have it added to the catalog.
    """
    catalog = scope.catalog
    if catalog is None or (isinstance(scope.part, Sampling) and scope.part.environment in ENVIRONMENTS):
        return
    for field, names in (("system", catalog.systems), ("team", catalog.teams), ("environment", catalog.environments)):
        path = "through" if field == "system" and isinstance(scope.part, Contract) else field
        name = getattr(scope.part, path, None)
        if name is not None and name not in names:
            fix = f"Correct the name. An administrator can add the {field} under {CATALOG_PAGES[field]}."
            yield f"{field}-unknown", path, About(name, "is not in the catalog."), fix


@rule("event-consumer-unknown", Severity.WARNING, "Unknown consumer of an event", on=Event)
def check_event_consumer_unknown(scope: Scope[Event]) -> RuleResults:
    """A system that isn't in the catalog has no team, so no one can be asked before the event changes.

    Bad: consumed by notifcation-service. Good: notification-service, as in the catalog.

    Correct the name, or have the system added to the catalog.
    """
    if scope.catalog is None:
        return
    # An unknown party has a finding of its own.
    known_systems = scope.catalog.systems | get_systems(scope.record)
    for system in scope.part.consumed_by:
        if system not in known_systems:
            yield "consumed_by", About(system, "is not in the catalog."), "Correct the name, or add the system."


@rule("team-not-owner", Severity.WARNING, "Another team owns the system", on=Party)
def check_team_not_owner(scope: Scope[Party]) -> RuleResults:
    """The lead of the team that owns a system in the catalog signs for it, whichever team the record names. The named
    team still gets the party's rights, such as reading its dead letters, until a reorganisation moves them.

    Bad: checkout as the team of payment-service, which payments owns. Good: payments.

    Name the owner, or ask an administrator to correct the catalog.
    """
    system = scope.part.system
    team = scope.part.team
    if scope.catalog is None or system is None or team not in scope.catalog.teams:
        return
    owner = scope.catalog.owners.get(system, team)
    if owner == team:
        return
    system_name, team_name, owner_name = scope.name_system(system), scope.name_team(team), scope.name_team(owner)
    repair = set_value(f"Name {owner_name}", "team", owner)
    # Someone who edits a file has to write the slug.
    advice = f"Write {owner}" if owner_name == owner else f"Write {owner_name} ({owner})"
    if f"{system} {team} {owner}" in scope.catalog.handovers:
        message = About(system_name, f"was handed over from {team_name} to {owner_name}.")
        yield "team", message, f"{advice}.", Severity.HINT, repair
    else:
        message = About(system_name, f"belongs to {owner_name}, not {team_name}. A lead of {owner_name} signs for it.")
        yield "team", message, f"{advice}, or ask an administrator to correct the catalog.", repair


@rule(
    "environment-unnamed",
    Severity.ERROR,
    "Values without an environment",
    on=(BaseUrl, EnvironmentPolicy, Sampling, TestEnvironment),
)
def check_environment_unnamed(scope: Scope[Part]) -> RuleResults:
    """Values for one environment need its name. Without it, they have no effect.

    Bad: total timeout 5 s in an environment without a name. Good: in staging.

    Name the environment.
    """
    field = "name" if isinstance(scope.part, TestEnvironment) else "environment"
    if getattr(scope.part, field) is None:
        yield field, "The environment is not named.", "Name it, such as production."
