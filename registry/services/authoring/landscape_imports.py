"""Creates the teams, systems and draft integrations of a sheet or Backstage catalog. Existing ones are not changed."""

from collections.abc import Container, Iterator
from dataclasses import dataclass
from typing import Literal

from registry import permissions
from registry.errors import Invalid
from registry.importers import landscape
from registry.importers.landscape import Landscape, NewIntegration
from registry.models import Integration, Person, System, Team
from registry.record.findings import Problem
from registry.services.authoring import descriptions, integrations, uploads
from registry.services.catalogue import entries

FORMAT = "landscape"
MAX_PLACES = 3
Action = Literal["create", "exists", "not_allowed"]


@dataclass(frozen=True, slots=True)
class Item:
    """A team, system or integration of the file, and what the import does with it."""

    slug: str
    name: str
    detail: str
    action: Action


@dataclass(frozen=True, slots=True)
class Plan:
    """What an import would create."""

    found: Landscape
    source: uploads.Source
    teams: list[Item]
    systems: list[Item]
    integrations: list[Item]
    notes: list[str]

    @property
    def count(self) -> int:
        return len(_new([*self.teams, *self.systems, *self.integrations]))


def plan(content: bytes, filename: str, *, by: Person) -> Plan:
    """Read a file, and compare it with the registry. Raises Invalid with the file and line."""
    permissions.require_landscape_importer(by)
    filename = uploads.plain_name(filename) or "file"
    systems, teams = dict(System.objects.values_list("slug", "name")), dict(Team.objects.values_list("slug", "name"))
    with uploads.as_invalid(filename):
        found = landscape.read(content, filename, systems, teams)
    existing = set(Integration.objects.filter(slug__in=found.integrations).values_list("slug", flat=True))
    may_manage, may_edit = permissions.may_manage_catalog(by), permissions.may_edit(by)
    notes = list(_notes(found))
    if not may_manage and found.teams.keys() - teams.keys():
        notes.insert(
            0, "Only administrators can create teams. Let one import this file first, or its systems get no team."
        )
    if not may_edit and found.integrations.keys() - existing:
        notes.insert(0, "Only architects can create integrations. Let one import this file after you.")
    return Plan(
        found,
        uploads.Source(filename, uploads.digest(content), FORMAT),
        [
            Item(slug, each["name"], each.get("contact", ""), _action(slug, teams, may_manage))
            for slug, each in found.teams.items()
        ],
        [
            Item(slug, each["name"], each.get("team", ""), _action(slug, systems, True))
            for slug, each in found.systems.items()
        ],
        [
            Item(slug, each.name, _summary(each), _action(slug, existing, may_edit))
            for slug, each in found.integrations.items()
        ],
        notes,
    )


def apply(planned: Plan, *, by: Person) -> None:
    """Create all that is new, or nothing."""
    teams = {each.slug: planned.found.teams[each.slug] for each in _new(planned.teams)}
    systems = {each.slug: planned.found.systems[each.slug] for each in _new(planned.systems)}
    with entries.adding(teams, systems, by=by):
        _create_integrations(planned, by=by)


def _create_integrations(planned: Plan, *, by: Person) -> None:
    found = planned.found
    rows = System.objects.filter(slug__in=found.systems).values_list("slug", "team__slug", "team__contact")
    owners = {
        slug: {"team": team or found.systems[slug].get("team"), "contact": contact} for slug, team, contact in rows
    }
    for each in _new(planned.integrations):
        new = found.integrations[each.slug]
        parties = [{"role": role, "system": system, **owners[system]} for system, role in new.parties.items()]
        try:
            made = integrations.create(
                name=new.name,
                slug=each.slug,
                document=new.document | {"parties": parties},
                by=by,
                source=planned.source,
            )
        except Invalid as invalid:
            raise Invalid([Problem(new.place.file, f"{new.place.position}: {invalid.message}", invalid.fix)]) from None
        assert made.current is not None
        for description in new.descriptions:
            descriptions.save(made.current, description, by=by)


def _new(items: list[Item]) -> list[Item]:
    return [each for each in items if each.action == "create"]


def _action(slug: str, existing: Container[str], is_allowed: bool) -> Action:
    if slug in existing:
        return "exists"
    return "create" if is_allowed else "not_allowed"


def _summary(new: NewIntegration) -> str:
    sides = (
        ", ".join(system for system, role in new.parties.items() if role == side) for side in ("consumer", "provider")
    )
    overview = new.document.get("overview", {})
    protocols = dict.fromkeys(each.get("protocol") for each in new.document.get("contracts", []))
    facts = (" → ".join(sides), overview.get("type", "").replace("_", "-"), *protocols, overview.get("criticality"))
    return " · ".join(filter(None, facts))


def _notes(found: Landscape) -> Iterator[str]:
    for text, repeated in found.notes.items():
        places = list(dict.fromkeys(repeated))
        more = f"; and {len(places) - MAX_PLACES:,} more" if places[MAX_PLACES:] else ""
        yield f"{text} ({'; '.join(map(str, places[:MAX_PLACES]))}{more})"
