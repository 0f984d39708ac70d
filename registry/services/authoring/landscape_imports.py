"""Creates the teams, systems and draft integrations of a sheet or Backstage catalog."""

from collections import defaultdict
from collections.abc import Container, Iterator, Mapping
from dataclasses import dataclass, replace
from typing import Literal

from registry.access import permissions
from registry.design.attached_files import compute_digest
from registry.design.record.findings import Problem
from registry.formats.importers import landscape
from registry.formats.importers.landscape import Landscape, NewIntegration
from registry.formats.importers.landscape.editors import Editor
from registry.models import CustomField, Person, System, Team
from registry.services.authoring import (
    descriptions,
    integrations,
    landscape_corrections,
    landscape_differences,
    landscape_matching,
    revisions,
    uploads,
)
from registry.services.catalog import entries
from registry.support.errors import Invalid

FORMAT = landscape_corrections.FORMAT
MAX_PLACES = 3
Action = Literal["create", "exists", "not_allowed", "correct"]


@dataclass(frozen=True, slots=True)
class PlanItem:
    """A team, system or integration of the file, and what the import does with it."""

    slug: str
    name: str
    detail: str
    action: Action


@dataclass(frozen=True, slots=True)
class Plan:
    """What an import would create."""

    landscape: Landscape
    source: uploads.Source
    teams: list[PlanItem]
    systems: list[PlanItem]
    integrations: list[PlanItem]
    notes: list[str]
    corrections: dict[str, landscape_corrections.Correction]
    """What can be corrected, by its slug in the file. It only happens with `corrects`."""
    corrects: bool
    differences: dict[str, list[str]]
    """The labels of the values that existing integrations don't take, by the slug in the file. Empty in the API."""

    @property
    def count(self) -> int:
        return len(_filter_new([*self.teams, *self.systems, *self.integrations]))


def build_plan(
    content: bytes,
    filename: str,
    *,
    by: Person,
    answers: Mapping[str, str] | None = None,
    editor: Editor | None = None,
    corrects: bool = False,
    guesses_sides: bool = False,
) -> Plan:
    """Read a file, and compare it with the registry. Raises Invalid with the file and line."""
    permissions.require_landscape_importer(by)
    filename = uploads.clean_filename(filename) or "file"
    system_rows = System.objects.values_list("slug", "name", "team__slug")
    systems = {slug: name for slug, name, _ in system_rows}
    owners = {slug: team for slug, _, team in system_rows}
    teams = dict(Team.objects.values_list("slug", "name"))
    custom_fields = defaultdict(list)
    for custom_field in CustomField.objects.all():
        custom_fields[custom_field.subject].append(custom_field.definition)
    with uploads.convert_errors(filename):
        contents = landscape.read(
            content, filename, systems, teams, custom_fields, answers, editor, guesses_sides=guesses_sides
        )
    may_manage = permissions.may_manage_catalog(by)
    may_edit = permissions.may_edit(by)
    digest = compute_digest(content)
    matches = landscape_matching.match_integrations(contents, digest)
    corrections = {}
    if may_edit and (corrects or answers is not None):
        corrections = landscape_corrections.find_corrections(contents, matches.drafts, by=by)
    integration_items = []
    for slug, new in contents.integrations.items():
        action = _choose_action(slug, matches.existing_slugs, may_edit)
        plan_item = PlanItem(
            matches.existing_slugs.get(slug) or matches.new_slugs[slug], new.name, _summarize(new), action
        )
        if corrects and slug in corrections:
            plan_item = replace(plan_item, slug=matches.drafts[slug].integration.slug, action="correct")
        integration_items.append(plan_item)
    differences = {}
    if answers is not None:
        differences = _find_differences(contents, matches, corrections if corrects else {})
        _drop_unused_systems(contents, differences.keys() - (corrections if corrects else {}).keys())
    notes = [*_note_other_teams(contents, owners), *_format_notes(contents)]
    if not may_manage and contents.teams.keys() - teams.keys():
        notes.insert(
            0, "Only administrators can create teams. Ask one to import this file first, or its systems get no team."
        )
    if not may_edit and matches.new_slugs:
        notes.insert(0, "Only architects can create integrations. Ask one to import this file after you.")
    return Plan(
        contents,
        uploads.Source(filename, digest, FORMAT),
        [
            PlanItem(slug, team["name"], team.get("contact", ""), _choose_action(slug, teams, may_manage))
            for slug, team in contents.teams.items()
        ],
        [
            PlanItem(
                slug, system["name"], owners.get(slug, system.get("team")) or "", _choose_action(slug, systems, True)
            )
            for slug, system in contents.systems.items()
        ],
        integration_items,
        notes,
        corrections,
        corrects,
        differences,
    )


def _find_differences(
    contents: Landscape,
    matches: landscape_matching.Matches,
    corrections: Mapping[str, landscape_corrections.Correction],
) -> dict[str, list[str]]:
    differences = {}
    for slug, version in matches.versions.items():
        new = contents.integrations[slug]
        document = corrections[slug].document if slug in corrections else version.document
        if new.rows and (labels := landscape_differences.list_differences(new, version.integration.name, document)):
            differences[slug] = labels
    return differences


def _drop_unused_systems(contents: Landscape, untaken_slugs: Container[str]) -> None:
    """Leave out the systems that only rows name which aren't taken, and the teams that only those systems have."""
    used_systems = set(contents.listed_systems)
    for slug, new in contents.integrations.items():
        if slug not in untaken_slugs:
            used_systems.update(new.systems, new.parties)
    unused_teams = {contents.systems.pop(slug).get("team", "") for slug in contents.systems.keys() - used_systems}
    for team in unused_teams - {system.get("team") for system in contents.systems.values()}:
        contents.teams.pop(team, None)


def apply(plan: Plan, *, by: Person) -> None:
    """Create and correct all, or nothing. Raises Conflict if someone has edited a draft since the plan."""
    teams = {team.slug: plan.landscape.teams[team.slug] for team in _filter_new(plan.teams)}
    systems = {system.slug: plan.landscape.systems[system.slug] for system in _filter_new(plan.systems)}
    with entries.add_imported(teams, systems, by=by):
        _save_integrations(plan, by=by)


def _save_integrations(plan: Plan, *, by: Person) -> None:
    contents = plan.landscape
    rows = System.objects.filter(slug__in=contents.systems).values_list("slug", "team__slug", "team__contact")
    owners = {
        slug: {"team": team or contents.systems[slug].get("team"), "contact": contact} for slug, team, contact in rows
    }
    if plan.corrects:
        for correction in plan.corrections.values():
            parties = [owners[party["system"]] | party for party in correction.document["parties"]]
            document = correction.document | {"parties": parties}
            revisions.save(correction.draft, document, by=by, if_match=correction.draft.etag, source=plan.source)
    for plan_item, new in zip(plan.integrations, contents.integrations.values(), strict=True):
        if plan_item.action != "create":
            continue
        parties = [{"role": role or None, "system": system, **owners[system]} for system, role in new.parties.items()]
        try:
            integration = integrations.create(
                name=new.name,
                slug=plan_item.slug,
                document=new.document | {"parties": parties},
                by=by,
                source=plan.source,
            )
        except Invalid as error:
            raise Invalid([Problem(new.place.file, f"{new.place.position}: {error.message}", error.fix)]) from None
        assert integration.current is not None
        for description in new.descriptions:
            descriptions.save(integration.current, description, by=by)


def _filter_new(items: list[PlanItem]) -> list[PlanItem]:
    return [plan_item for plan_item in items if plan_item.action == "create"]


def _choose_action(slug: str, existing: Container[str], is_allowed: bool) -> Action:
    if slug in existing:
        return "exists"
    return "create" if is_allowed else "not_allowed"


def _summarize(new: NewIntegration) -> str:
    sides = (
        ", ".join(system for system, role in new.parties.items() if role == side) for side in ("consumer", "provider")
    )
    overview = new.document.get("overview", {})
    contracts = new.document.get("contracts", [])
    protocols = dict.fromkeys(contract.get("protocol") for contract in contracts)
    writers = {contract.get("definition", {}).get("written_by") for contract in contracts}
    direction = " → ".join(reversed(list(sides)) if writers == {"provider"} else sides)
    if not any(new.parties.values()):
        direction = f"{', '.join(new.parties)} (sides unknown)"
    facts = (direction, overview.get("type", "").replace("_", "-"), *protocols, overview.get("criticality"))
    values = [f"{field.label}: {words}" for field, words in new.values]
    return " · ".join(filter(None, (*facts, *values)))


def _note_other_teams(contents: Landscape, owners: Mapping[str, str | None]) -> Iterator[str]:
    slugs = [
        slug
        for slug, system in contents.systems.items()
        if slug in owners and system.get("team") not in (None, "", owners[slug])
    ]
    if slugs:
        names = ", ".join(slugs[:MAX_PLACES]) + (f" and {len(slugs) - MAX_PLACES:,} more" if slugs[MAX_PLACES:] else "")
        yield f"The file names another team for {names}. An import doesn't change existing systems: edit them."


def _format_notes(contents: Landscape) -> Iterator[str]:
    for text, repeated in contents.notes.items():
        places = list(dict.fromkeys(repeated))
        suffix = f"; and {len(places) - MAX_PLACES:,} more" if places[MAX_PLACES:] else ""
        yield f"{text} ({'; '.join(map(str, places[:MAX_PLACES]))}{suffix})"
