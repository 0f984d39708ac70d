"""Starts an integration from a template or as a copy, and adds unknown systems and teams to the catalog."""

import difflib
import re
from dataclasses import dataclass, field, replace
from typing import Any

from django.db import transaction

from registry.access import permissions
from registry.authoring import integrations
from registry.catalog import entries
from registry.design import skeletons
from registry.design.change_sets.known_parts import KnownParts
from registry.design.record import DesignRecord
from registry.design.record.findings import Problem
from registry.design.writing import copies
from registry.models import Environment, Integration, Organisation, Person, ReviewMode, System, Team
from registry.search import system_index
from registry.support.errors import Invalid, NotAllowed
from registry.support.names import derive_slug
from registry.support.validation import MAX_LINE_LENGTH, Validator, is_storable

MISTYPED_SIMILARITY = 0.85


@dataclass(frozen=True, slots=True)
class Side:
    """A party or the middleware as typed: a system and its team, each by name or slug. Both may be empty."""

    role: str
    system: str = ""
    team: str = ""
    is_external: bool = False


@transaction.atomic
def start(
    *,
    name: str,
    slug: str,
    overview: dict[str, str],
    address: str,
    template: skeletons.Template | None,
    consumer: Side,
    provider: Side,
    provider_parts: KnownParts | None = None,
    contract_name: str = "",
    details: skeletons.ContractDetails = skeletons.NO_DETAILS,
    middleware: Side | None = None,
    by: Person,
) -> tuple[Integration, list[str]]:
    """Create an integration. Return it, and what was added to the catalog. Name and slug follow from the systems.

    `provider_parts` take the place of the template.
    """
    permissions.require_creator(by)
    if provider_parts:
        template = provider_parts.build_template()
    resolver = _Resolver(by)
    parties = resolver.resolve_all([consumer, provider, *filter(None, [middleware])])
    if address and not (template and template.protocols):
        resolver.validator.add_error("address", "doesn't apply to this kind", "Clear it, or choose another kind.")
    for side in () if name else (consumer, provider):
        if not side.system:
            resolver.validator.add_error(side.role, "is missing", "Name the system, or give the integration a name.")
    resolver.validator.raise_if_invalid()
    through = parties.pop().get("system") if middleware else None
    if through:
        resolver.systems.pop()
    if len(resolver.systems) == 2 and resolver.systems[0] == resolver.systems[1]:
        raise Invalid([Problem("provider", "is the same system as the consumer", "Name two systems.")])
    # Calls and uploads go from the consumer to the provider. Events and downloads go the other way.
    kind = template.name if template else ""
    is_reversed = kind in ("events", "amqp") or (kind == "files" and details.written_by == "provider")
    ends = resolver.systems[::-1] if is_reversed else resolver.systems
    if not name and len(ends) == 2:
        name = (" and " if kind == "two-way" else " to ").join(system.name for system in ends)[:MAX_LINE_LENGTH]
    slug = slug or derive_slug(name) or derive_slug(" to ".join(system.slug for system in ends))
    document: dict[str, Any] = {"parties": parties} if ends else {}
    if template:
        environment = choose_production() if address else ""
        document = template.build_document(
            slug or "new", parties=parties, environment=environment, address=address, details=details
        )
    document["overview"] = document.get("overview", {}) | overview
    if provider_parts:
        provider_parts.fill(document)
    if through:
        for contract in document.get("contracts", ()):
            contract["through"] = through
    if contract_name and document.get("contracts"):
        document["contracts"][0]["name"] = contract_name
    return integrations.create(name=name, slug=slug, document=document, by=by), resolver.additions


@transaction.atomic
def start_copy(
    original: DesignRecord,
    *,
    name: str,
    slug: str,
    overview: dict[str, str],
    address: str,
    consumer: Side,
    provider: Side,
    by: Person,
) -> tuple[Integration, list[str]]:
    """Like `start`, but from another record. A side that is left empty keeps its system."""
    permissions.require_creator(by)
    resolver = _Resolver(by)
    parties = [party for party in resolver.resolve_all([consumer, provider]) if "system" in party]
    document = copies.replace_parties(original, parties, system_index.load_names(original))
    slugs = [party.get("system") for party in document.get("parties", ())]
    for party in parties:
        if sum(other.role == party["role"] for other in original.parties) > 1:
            fix = "Leave it empty, and change the parties in the draft."
            resolver.validator.add_error(party["role"], "could replace several systems of the copy", fix)
        elif slugs.count(party["system"]) > 1:
            resolver.validator.add_error(party["role"], "would be on both sides", "Name two systems.")
    if address and len(original.contracts) != 1:
        resolver.validator.add_error("address", "only fits a copy with one contract", "Enter it in the draft.")
    resolver.validator.raise_if_invalid()
    if address:
        contract, production = document["contracts"][0], choose_production()
        other_urls = [row for row in contract.get("base_urls", ()) if row.get("environment") != production]
        contract["base_urls"] = [*other_urls, {"environment": production, "url": address}]
    document["overview"] = document.get("overview", {}) | overview
    if not name and len(resolver.systems) == 2:
        name = " and ".join(system.name for system in resolver.systems)[:MAX_LINE_LENGTH]
    return integrations.create(name=name, slug=slug or derive_slug(name), document=document, by=by), resolver.additions


def find_system(name: str) -> System | None:
    """Return the system that a typed name means, if that is clear."""
    try:
        return _find(System, name, "")
    except Invalid:
        return None


def find_team(name: str) -> Team | None:
    """Return the team that a typed name means, if that is clear."""
    try:
        return _find(Team, name, "")
    except Invalid:
        return None


@transaction.atomic
def find_or_add_team(name: str, *, path: str, by: Person) -> Team:
    """Return the team that a typed name means. A refusal is about `path`."""
    resolver = _Resolver(by)
    name = resolver.validator.clean_line(path, name)
    resolver.validator.raise_if_invalid()
    team = _find(Team, name, path) or resolver.add_team(path, name)
    resolver.validator.raise_if_invalid()
    assert team is not None
    return team


@transaction.atomic
def resolve_parties(sides: list[Side], *, by: Person) -> list[dict[str, str]]:
    """Return the sides as parties of a record, and add the systems and teams that are new."""
    resolver = _Resolver(by)
    parties = resolver.resolve_all(sides)
    resolver.validator.raise_if_invalid()
    return parties


def _find_only_team(systems: dict[Side, System | None]) -> str:
    """Return the team that is enough for both sides if the user works alone, or else an empty string."""
    teams = [side.team or (system.team.slug if system and system.team else "") for side, system in systems.items()]
    return next(filter(None, teams), "") if Organisation.load_review_mode() == ReviewMode.ALONE else ""


def choose_production() -> str:
    """Return the slug of the first production environment, or else of the first one."""
    environments = load_environments()
    return max(environments, key=environments.__getitem__, default="production")


def load_environments() -> dict[str, bool]:
    """Return the slugs of all environments, each with whether it is production."""
    return dict(Environment.objects.values_list("slug", "is_production"))


@dataclass(slots=True)
class _Resolver:
    """Turns what was typed into parties, and adds the systems and teams that are new."""

    by: Person
    validator: Validator = field(default_factory=Validator)
    systems: list[System] = field(default_factory=list)
    additions: list[str] = field(default_factory=list)

    def resolve_all(self, sides: list[Side]) -> list[dict[str, str]]:
        # All sides are looked up first, because after its first write a transaction sees what external users don't.
        systems = {side: _find(System, side.system, side.role) for side in sides}
        only_team = _find_only_team(systems)
        matches = []
        for side, system in systems.items():
            is_new_and_own = side.system and system is None and not side.is_external
            team_name = side.team or (only_team if is_new_and_own else "")
            matches.append((replace(side, team=team_name), system, _find(Team, team_name, f"{side.role}_team")))
        return [self._resolve(side, system, team) for side, system, team in matches]

    def _resolve(self, side: Side, system: System | None, team: Team | None) -> dict[str, str]:
        """Return the side as a party of the record. `system` and `team` are those that the catalog has."""
        team_path = f"{side.role}_team"
        problem_count = len(self.validator.problems)
        is_started = bool(side.team or side.is_external)
        system_name = self.validator.clean_line(side.role, side.system, required=is_started)
        team_name = self.validator.clean_line(team_path, side.team, required=False)
        if not system_name or len(self.validator.problems) > problem_count:
            return {"role": side.role}
        if team_name and not (team := team or self.add_team(team_path, team_name)):
            return {"role": side.role}
        system = system or self._add_system(side, system_name, team)
        if system is None:
            return {"role": side.role}
        self._check_against_catalog(side, system, team)
        if team and not system.team and entries.adopt_team(system.slug, team, by=self.by):
            self.additions.append(f"{team.name} as the team of {system.name}")
        self.systems.append(system)
        team = system.team or team
        contact = system.contact or (team.contact if team else "")
        party = {"role": side.role, "system": system.slug, "team": team.slug if team else "", "contact": contact}
        return {name: text for name, text in party.items() if text}

    def _check_against_catalog(self, side: Side, system: System, team: Team | None) -> None:
        if team and system.team and team != system.team:
            message = f"differs from the catalog, in which {system.team.name} has {system.name}"
            self.validator.add_error(f"{side.role}_team", message, "Leave it empty.")
        if side.is_external and not system.is_external:
            fix = "Clear the box, or ask an administrator to change the system."
            self.validator.add_error(side.role, "is in the catalog as one of your own systems", fix)

    def add_team(self, path: str, name: str) -> Team | None:
        if not permissions.may_manage_catalog(self.by):
            self.validator.add_error(path, "is not in the catalog", "Choose a team, or ask an administrator to add it.")
            return None
        if not (slug := self._derive_slug(path, name)):
            return None
        if added_team := Team.objects.filter(slug=slug).first():
            return added_team
        team_names = dict(Team.objects.values_list("slug", "name"))
        if similar := difflib.get_close_matches(slug, team_names, n=1, cutoff=MISTYPED_SIMILARITY):
            fix = f"Write {team_names[similar[0]]}, or add the new team under Teams first."
            self.validator.add_error(path, "looks mistyped", fix)
            return None
        self.additions.append(f"team {name}")
        return entries.save_team(slug=slug, name=name, by=self.by)

    def _add_system(self, side: Side, name: str, team: Team | None) -> System | None:
        if added_system := next((other for other in self.systems if other.slug == derive_slug(name)), None):
            return added_system
        if team is None and not side.is_external:
            fix = f"{name} is new to the catalog. Name its team, or correct its name."
            self.validator.add_error(f"{side.role}_team", "is missing", fix)
            return None
        if not (slug := self._derive_slug(side.role, name)):
            return None
        try:
            system = entries.save_system(slug=slug, name=name, team=team, is_external=side.is_external, by=self.by)
        except NotAllowed:
            # Someone else may have added it since it was looked up. An external user doesn't see every system.
            if not self.by.is_restricted and (added_system := _find(System, name, side.role)):
                return added_system
            self.validator.add_error(side.role, "belongs to other teams", "Leave it empty, and name it in the draft.")
            return None
        self.additions.append(f"external system {name}" if side.is_external else f"system {name}")
        return system

    def _derive_slug(self, path: str, name: str) -> str:
        slug = derive_slug(name)
        if not slug:
            self.validator.add_error(path, "gives no slug", "Use letters, or add it in the catalog first.")
        return slug


def _find[Entry: (System, Team)](model: type[Entry], name: str, path: str) -> Entry | None:
    if not name or not is_storable(name):
        return None
    rows = model._default_manager
    matches = list(rows.filter(slug=name) or rows.filter(name__iexact=name) or rows.filter(slug=derive_slug(name)))
    if len(matches) > 1:
        fix = f"Type its slug: {' or '.join(match.slug for match in matches)}."
        raise Invalid([Problem(path, "is in the catalog more than once", fix)])
    if matches and _strip_spacing(name) not in (_strip_spacing(matches[0].name), _strip_spacing(matches[0].slug)):
        fix = f"Type {matches[0].name} if you mean it. Otherwise add yours to the catalog, with a slug of its own."
        raise Invalid([Problem(path, f"would get the slug of {matches[0].name}", fix)])
    return matches[0] if matches else None


def _strip_spacing(name: str) -> str:
    """Return a name for comparing. Unlike a slug, it keeps C# Engine and C++ Engine apart."""
    return re.sub(r"[\s_.-]", "", name).casefold()
