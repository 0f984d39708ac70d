"""Creates and updates teams, systems and environments. They are identified by their slug, which can't be changed."""

from collections.abc import Iterable, Iterator, Mapping
from contextlib import contextmanager
from typing import Any, TypeVar

from django.db import models, transaction

from registry import permissions
from registry.errors import NotAllowed
from registry.models import Environment, IndexedParty, Membership, Person, ReleaseCounter, System, Team
from registry.record import DesignRecord
from registry.rules import Catalog
from registry.services import locks, search_entries
from registry.services.audit import events
from registry.services.notifications import notices
from registry.services.text import Reading

Row = TypeVar("Row", Team, System, Environment)


@transaction.atomic
def save_team(
    *,
    slug: str,
    name: str,
    contact: str = "",
    is_platform: bool = False,
    leads: Iterable[Person] | None = None,
    members: Iterable[Person] | None = None,
    by: Person,
) -> Team:
    """Create or update a team. Leads and members replace the current ones; None keeps them."""
    permissions.require_catalog_editor(by)
    reading = Reading()
    fields = {
        "name": reading.line("name", name),
        "contact": reading.line("contact", contact, max_length=300, required=False),
        "is_platform": is_platform,
    }
    slug = reading.slug("slug", slug)
    reading.done()
    team, before, after = _save(Team, slug, fields)
    if leads is not None or members is not None:
        before["people"], after["people"] = _replace_people(team, leads, members)
    search_entries.keep(search_entries.of_team(team))
    _tell("team", slug, before, after, by=by)
    return team


@transaction.atomic
def save_system(*, slug: str, name: str, description: str = "", team: Team | None = None, by: Person) -> System:
    """Create or update a system. Records that mention it are linked to it. Architects can only create systems."""
    if not permissions.may_manage_catalog(by):
        _require_new_system(slug, by=by)
    reading = Reading()
    fields = {
        "name": reading.line("name", name),
        "description": reading.prose("description", description, required=False),
        "team_id": team and team.pk,
    }
    slug = reading.slug("slug", slug)
    reading.done()
    system, before, after = _save(System, slug, fields)
    if not before:
        IndexedParty.objects.filter(system_slug=slug).update(system=system)
    search_entries.keep(search_entries.of_system(system))
    _tell("system", slug, before, after, by=by)
    return system


@transaction.atomic
def save_environment(
    *,
    slug: str,
    name: str,
    position: int = 0,
    is_production: bool = False,
    purpose: str = "",
    promoted_from: Environment | None = None,
    by: Person,
) -> Environment:
    """Create or update an environment. The release numbers of a new one start at 1.

    With `promoted_from`, settings are promoted from that environment. Without it, each approved version is released
    here at once.
    """
    permissions.require_catalog_editor(by)
    reading = Reading()
    fields = {
        "name": reading.line("name", name),
        "position": position,
        "is_production": is_production,
        "purpose": reading.line("purpose", purpose, max_length=300, required=False),
        "promoted_from_id": promoted_from and promoted_from.pk,
        "release_policy": str(
            Environment.ReleasePolicy.PROMOTE if promoted_from else Environment.ReleasePolicy.AT_ONCE
        ),
    }
    slug = reading.slug("slug", slug)
    if promoted_from is not None and slug in _sources(promoted_from):
        reading.refuse("promoted_from", "is promoted from this one", "Choose an earlier environment.")
    if not 0 <= position <= 1_000:
        reading.refuse("position", "is not a valid position", "Write a number from 0 to 1,000.")
    reading.done()
    environment, before, after = _save(Environment, slug, fields)
    ReleaseCounter.objects.get_or_create(environment=environment)
    search_entries.keep(search_entries.of_environment(environment))
    _tell("environment", slug, before, after, by=by)
    return environment


@contextmanager
def adding(
    teams: Mapping[str, Mapping[str, str]], systems: Mapping[str, Mapping[str, str]], *, by: Person
) -> Iterator[None]:
    """Add imported teams and systems by slug, in one transaction with the block.

    Their events come after the block, because they lock the chain that every sign-in writes to.
    """
    (permissions.require_catalog_editor if teams else permissions.require_landscape_importer)(by)
    added: list[tuple[str, str, dict[str, Any]]] = []
    with transaction.atomic():
        for slug, each in teams.items():
            fields: dict[str, Any] = {"name": each["name"], "contact": each.get("contact", ""), "is_platform": False}
            team, is_new = Team.objects.get_or_create(slug=slug, defaults=fields)
            search_entries.keep(search_entries.of_team(team))
            added += [("team", slug, fields)] if is_new else []
        owners = dict(Team.objects.values_list("slug", "pk"))
        for slug, each in systems.items():
            fields = {
                "name": each["name"],
                "description": each.get("description", ""),
                "team_id": owners.get(each.get("team", "")),
            }
            system, is_new = System.objects.get_or_create(slug=slug, defaults=fields)
            IndexedParty.objects.filter(system_slug=slug).update(system=system)
            search_entries.keep(search_entries.of_system(system))
            added += [("system", slug, fields)] if is_new else []
        yield
        for noun, slug, fields in added:
            _tell(noun, slug, {}, fields, by=by)


def _require_new_system(slug: str, *, by: Person) -> None:
    permissions.require_system_adder(by)
    if System.objects.filter(slug=slug).exists():
        raise NotAllowed(
            f"The catalog has {slug} already, and only an administrator changes it.", "Choose another slug."
        )


def _sources(environment: Environment) -> list[str]:
    """Return the environment and its chain of `promoted_from`. All environments are locked, so that no concurrent
    change creates a cycle.
    """
    held = {each.pk: each for each in Environment.objects.select_for_update(no_key=True).order_by("pk")}
    found: list[str] = []
    at: Environment | None = held[environment.pk]
    while at is not None and at.slug not in found:
        found.append(at.slug)
        at = held.get(at.promoted_from_id or 0)
    return found


def _save(model: type[Row], slug: str, fields: dict[str, Any]) -> tuple[Row, dict[str, Any], dict[str, Any]]:
    """Save the row. Return it with its values before (empty if it is new) and after."""
    rows: models.QuerySet[Row] = model._default_manager.all()
    before = rows.select_for_update(no_key=True).filter(slug=slug).values(*fields).first() or {}
    row, _ = rows.update_or_create(slug=slug, defaults=fields)
    return row, dict(before), dict(fields)


def _replace_people(
    team: Team, leads: Iterable[Person] | None, members: Iterable[Person] | None
) -> tuple[list[str], list[str]]:
    kept = {each.person: each.is_lead for each in team.memberships.select_related("person")}
    wanted = dict.fromkeys((person for person, lead in kept.items() if not lead) if members is None else members, False)
    wanted |= dict.fromkeys((person for person, lead in kept.items() if lead) if leads is None else leads, True)
    locks.people(person.pk for person in {*kept, *wanted})
    team.memberships.all().delete()
    Membership.objects.bulk_create(
        Membership(team=team, person=person, is_lead=is_lead) for person, is_lead in wanted.items()
    )
    notices.now_asked(
        person for person, is_lead in wanted.items() if (is_lead or team.is_platform) and kept.get(person) != is_lead
    )
    return _named(kept), _named(wanted)


def _named(people: dict[Person, bool]) -> list[str]:
    return sorted(f"{person.username} (lead)" if is_lead else person.username for person, is_lead in people.items())


def _tell(noun: str, slug: str, before: dict[str, Any], after: dict[str, Any], *, by: Person) -> None:
    if before == after:
        # Nothing has changed.
        return
    kind = f"{noun}.changed" if before.get("name") else f"{noun}.added"
    events.record(kind, by=by, subject=f"{noun}/{slug}", data={"before": before, "after": after})


def names_in(record: DesignRecord) -> Catalog:
    """Return the systems and teams of a record that exist in the catalog, and all environments."""
    systems = {each.system for each in record.parties if each.system}
    teams = {each.team for each in record.parties if each.team}
    owners = dict(System.objects.filter(slug__in=systems).values_list("slug", "team__slug"))
    return Catalog(
        systems=frozenset(owners),
        owners={system: team for system, team in owners.items() if team},
        teams=frozenset(Team.objects.filter(slug__in=teams).values_list("slug", flat=True)),
        environments=frozenset(Environment.objects.values_list("slug", flat=True)),
    )
