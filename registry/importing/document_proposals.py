"""What is proposed for the drafts of a batch before a person confirms it: names, systems and teams."""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass

from django.db.models import Q

from registry.access import permissions
from registry.catalog import entries
from registry.importing.document_batches import ROLES, Outline
from registry.models import Integration, Person, System, Team
from registry.support.names import derive_slug

RENAME = "Type another one, or untick the file."


@dataclass(frozen=True, slots=True)
class TeamlessSystem:
    slug: str
    name: str
    is_new: bool
    team: str
    """The team that a document states, if this person can choose it, or else the one that another record names."""


def propose_texts(outlines: Mapping[str, Outline], typed_systems: Mapping[str, str]) -> dict[str, dict[str, str]]:
    """Return the name and the two systems of each draft, by path. A typed system comes before the document's."""
    slugs: set[str] = set()
    for outline in outlines.values():
        slugs.update(party.system for party in outline.parties)
    catalog_names = dict(System.objects.filter(slug__in=slugs).values_list("slug", "name"))
    texts_by_path = {}
    for path, outline in outlines.items():
        texts = texts_by_path[path] = {"name": outline.name}
        for role in ROLES:
            stated = outline.find_system(role)
            texts[role] = typed_systems.get(role) or catalog_names.get(stated, stated)
    return texts_by_path


def find_name_conflicts(names: Mapping[str, str]) -> dict[str, str]:
    """Return why a draft can't have its name, by path."""
    slugs = {path: derive_slug(name) for path, name in names.items()}
    namesakes = Integration.objects.filter(Q(slug__in=slugs.values()) | Q(name__in=names.values()))
    taken_names = dict(namesakes.values_list("slug", "name"))
    first_paths: dict[str, str] = {}
    conflicts = {}
    for path, slug in slugs.items():
        if slug in taken_names or names[path] in taken_names.values():
            conflicts[path] = f"The name is taken. {RENAME}"
        elif slug and first_paths.setdefault(slug, path) != path:
            conflicts[path] = f"{first_paths[slug]} has the same name. {RENAME}"
    return conflicts


def list_teamless(drafts: Iterable[tuple[Outline, Mapping[str, str]]], *, by: Person) -> list[TeamlessSystem]:
    """Return the systems that need a team. Each of the `drafts` has the systems that were chosen for it, by role."""
    names: dict[str, str] = {}
    stated_teams: dict[str, str] = {}
    for outline, chosen_systems in drafts:
        names |= {derive_slug(chosen_systems[role]): chosen_systems[role] for role in ROLES}
        replaced_names = [outline.find_system(role) for role in ROLES]
        for party in outline.parties:
            if party.system not in replaced_names:
                names[derive_slug(party.system)] = party.system
            if party.team:
                stated_teams[derive_slug(party.system)] = party.team
    names.pop("", None)
    known_slugs = set()
    for system in System.objects.filter(Q(slug__in=names) | Q(name__in=names.values())):
        for slug in {system.slug, derive_slug(system.name)}:
            names.pop(slug, None)
        if not system.team_id and not system.is_external:
            names[system.slug] = system.name
            known_slugs.add(system.slug)
    team_names = dict(Team.objects.filter(slug__in=map(derive_slug, stated_teams.values())).values_list("slug", "name"))
    may_add_teams = permissions.may_manage_catalog(by)
    proposed_teams = entries.propose_teams(known_slugs)
    systems = []
    for slug, name in sorted(names.items()):
        stated = stated_teams.get(slug, "")
        team = team_names.get(derive_slug(stated), stated if may_add_teams else "") or proposed_teams.get(slug, "")
        systems.append(TeamlessSystem(slug, name, is_new=slug not in known_slugs, team=team))
    return systems
