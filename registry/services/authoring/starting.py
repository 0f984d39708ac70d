"""Starts an integration between two systems from a template, and adds unknown systems and teams to the catalog."""

from dataclasses import dataclass, field
from typing import Any, TypeVar

from django.db import transaction

from registry.access import permissions
from registry.design import skeletons
from registry.design.record.base import is_slug
from registry.design.record.findings import Problem
from registry.models import Environment, Integration, Person, System, Team
from registry.services.authoring import integrations
from registry.services.catalog import entries
from registry.services.validation import MAX_LINE_LENGTH, Validator, is_storable
from registry.support import names
from registry.support.errors import Invalid, NotAllowed

Entry = TypeVar("Entry", System, Team)


@dataclass(frozen=True, slots=True)
class Side:
    """The consumer or the provider as typed: a system and its team, each by name or slug. Both may be empty."""

    role: str
    system: str = ""
    team: str = ""
    is_external: bool = False


@transaction.atomic
def start(
    *,
    name: str,
    slug: str,
    project: str,
    template: skeletons.Template | None,
    consumer: Side,
    provider: Side,
    by: Person,
) -> tuple[Integration, list[str]]:
    """Create an integration. Return it, and what was added to the catalog. Name and slug follow from the systems."""
    permissions.require_creator(by)
    resolver = _Resolver(by)
    # Both sides are looked up first, because after its first write a transaction sees what external users don't.
    matches = [(side, _find(System, side.system), _find(Team, side.team)) for side in (consumer, provider)]
    parties = [resolver.resolve(side, system, team) for side, system, team in matches]
    resolver.validator.raise_if_invalid()
    if len(resolver.systems) == 2 and resolver.systems[0] == resolver.systems[1]:
        raise Invalid([Problem("provider", "is the same system as the consumer", "Name two systems.")])
    if not name and len(resolver.systems) == 2:
        name = " to ".join(system.name for system in resolver.systems)[:MAX_LINE_LENGTH]
    slug = slug or _derive_slug(name) or _derive_slug(" to ".join(system.slug for system in resolver.systems))
    document: dict[str, Any] = {"parties": parties} if resolver.systems else {}
    if template:
        document = template.build_document(slug or "integration", parties=parties, environments=load_environments())
    return integrations.create(name=name, slug=slug, project=project, document=document, by=by), resolver.additions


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

    def resolve(self, side: Side, system: System | None, team: Team | None) -> dict[str, str]:
        """Return the side as a party of the record. `system` and `team` are those that the catalog has."""
        team_path = f"{side.role}_team"
        problem_count = len(self.validator.problems)
        is_started = bool(side.team or side.is_external)
        system_name = self.validator.clean_line(side.role, side.system, required=is_started)
        team_name = self.validator.clean_line(team_path, side.team, required=False)
        if not system_name or len(self.validator.problems) > problem_count:
            return {"role": side.role}
        if team_name and not (team := team or self._add_team(team_path, team_name)):
            return {"role": side.role}
        system = system or self._add_system(side, system_name, team)
        if system is None:
            return {"role": side.role}
        self._check_against_catalog(side, system, team)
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

    def _add_team(self, path: str, name: str) -> Team | None:
        if not permissions.may_manage_catalog(self.by):
            self.validator.add_error(path, "is not in the catalog", "Choose a team, or ask an administrator to add it.")
            return None
        if not (slug := self._require_slug(path, name)):
            return None
        if added_team := Team.objects.filter(slug=slug).first():
            return added_team
        self.additions.append(f"team {name}")
        return entries.save_team(slug=slug, name=name, by=self.by)

    def _add_system(self, side: Side, name: str, team: Team | None) -> System | None:
        if added_system := next((other for other in self.systems if other.slug == _derive_slug(name)), None):
            return added_system
        if team is None and not side.is_external:
            fix = f"{name} is new to the catalog. Name its team, or correct its name."
            self.validator.add_error(f"{side.role}_team", "is missing", fix)
            return None
        if not (slug := self._require_slug(side.role, name)):
            return None
        try:
            system = entries.save_system(slug=slug, name=name, team=team, is_external=side.is_external, by=self.by)
        except NotAllowed:
            self.validator.add_error(side.role, "belongs to other teams", "Leave it empty, and name it in the draft.")
            return None
        self.additions.append(f"external system {name}" if side.is_external else f"system {name}")
        return system

    def _require_slug(self, path: str, name: str) -> str:
        slug = _derive_slug(name)
        if not slug:
            self.validator.add_error(path, "gives no short name", "Use Latin letters, or add it in the catalog first.")
        return slug


def _find(model: type[Entry], name: str) -> Entry | None:
    if not name or not is_storable(name):
        return None
    rows = model._default_manager
    return (
        rows.filter(slug=name).first()
        or rows.filter(name__iexact=name).first()
        or rows.filter(slug=_derive_slug(name)).first()
    )


def _derive_slug(name: str) -> str:
    return name if is_slug(name) else names.slugify(name)
