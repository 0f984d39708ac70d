"""Plans and creates the teams, systems and draft integrations of a sheet or Backstage catalog."""

import hashlib
import itertools
from collections import defaultdict
from collections.abc import Callable, Container, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Literal

from registry.access import permissions
from registry.authoring import descriptions, integrations, labels, many_integrations, revisions, uploads
from registry.catalog import entries, taken_names
from registry.design.attached_files import compute_digest
from registry.design.phrases import format_count
from registry.design.record.findings import Problem
from registry.importers import sheets
from registry.importers.sheets import NewIntegration, SheetContents
from registry.importers.sheets.assignments import COLUMN, FIRST_ROW, UNIT, Question
from registry.importers.sheets.editors import Editor
from registry.importing import sheet_corrections, sheet_differences, sheet_marks, sheet_matching, sheet_notes
from registry.models import CustomField, Person, System, Team
from registry.support.errors import Invalid

FORMAT = sheet_corrections.FORMAT
BATCH_SIZE = 50
Action = Literal["create", "exists", "not_allowed", "correct"]
Owners = dict[str, dict[str, str | None]]
"""The team and its contact, by the slug of a system."""


@dataclass(frozen=True, slots=True)
class PlanItem:
    """A team, system or integration of the file, and what the import does with it."""

    slug: str
    name: str
    detail: str
    action: Action
    differences: Sequence[str] = ()
    """The labels of the file's values that an existing integration doesn't take."""
    joined_rows: Sequence[str] = ()
    """The positions of the rows, if several become this one integration."""


@dataclass(frozen=True, slots=True)
class Plan:
    """What an import would create."""

    contents: SheetContents
    source: uploads.Source
    teams: list[PlanItem]
    systems: list[PlanItem]
    integrations: list[PlanItem]
    notes: list[str]
    left_out: list[sheet_notes.LeftOut]
    corrections: dict[str, sheet_corrections.Correction]
    """What can be corrected, by its slug in the file. It only happens with `corrects`."""
    new_marks: list[sheet_marks.Mark]
    """The existing integrations that get another mark. That too needs `corrects`."""
    statusless_count: int
    """The number of new integrations whose status the file doesn't tell, except those of other environments."""
    corrects: bool
    """Whether the person has agreed to change existing integrations too."""

    @property
    def may_correct(self) -> bool:
        """Whether `corrects` would change anything."""
        return bool(self.corrections or self.new_marks)

    @property
    def count(self) -> int:
        return len(_filter_new([*self.teams, *self.systems, *self.integrations]))

    @property
    def draft_count(self) -> int:
        """The number of drafts that are created or corrected."""
        return sum(plan_item.action in ("create", "correct") for plan_item in self.integrations)

    @property
    def main_creation(self) -> str:
        """Such as `20 drafts`, or "" if nothing is created."""
        for noun, plan_items in (("draft", self.integrations), ("system", self.systems), ("team", self.teams)):
            if new_items := _filter_new(plan_items):
                return format_count(len(new_items), noun)
        return ""

    @property
    def questions(self) -> list[Question]:
        return list(self.contents.assignments.questions.values())

    @property
    def digest(self) -> str:
        """Changes when answers lead to something that their author hasn't seen, such as a new question."""
        readings = [question.answer for question in self.questions if question.subject in (FIRST_ROW, COLUMN, UNIT)]
        keys = [question.key for question in self.questions]
        counts = len(_filter_new(self.integrations)), len(self.contents.unread_cells)
        return hashlib.sha256(ascii((readings, keys, counts)).encode()).hexdigest()[:12]


def plan_import(
    content: bytes, filename: str, answers: Mapping[str, str], *, editor: Editor, corrects: bool = False, by: Person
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
        contents = sheets.read(content, filename, systems, teams, custom_fields, answers, editor)
    may_manage = permissions.may_manage_catalog(by)
    may_edit = permissions.may_edit(by)
    digest = compute_digest(content)
    matches = sheet_matching.match_integrations(contents, digest)
    corrections = sheet_corrections.find_corrections(contents, matches.drafts, by=by) if may_edit else {}
    for slug in matches.new_slugs.keys() - corrections.keys():
        if contents.integrations[slug].has_ended:
            del contents.integrations[slug]
    applied_corrections = corrections if corrects else {}
    differences = _find_differences(contents, matches, applied_corrections)
    marks = sheet_marks.compare(contents, matches.versions, by=by)
    new_marks = [mark for mark in marks.values() if not mark.was_set_by_hand]
    for slug, mark in marks.items():
        if mark.was_set_by_hand or not corrects:
            differences.setdefault(slug, []).append("Whether it runs")
    integration_items, new_rows = [], []
    for slug, new in contents.integrations.items():
        plan_item = PlanItem(
            matches.existing_slugs.get(slug) or matches.new_slugs[slug],
            new.name,
            _summarize(new),
            _choose_action(slug, matches.existing_slugs, may_edit),
            differences=differences.get(slug, ()),
            joined_rows=[place.position for place in new.rows] if len(new.rows) > 1 else (),
        )
        if corrects and slug in corrections:
            plan_item = replace(plan_item, slug=matches.drafts[slug].integration.slug, action="correct")
        integration_items.append(plan_item)
        if plan_item.action == "create":
            new_rows.append(new)
    statusless_count = sheet_marks.ask_about_missing_status(contents, new_rows)
    _drop_unused_systems(contents, differences.keys() - applied_corrections.keys())
    notes = taken_names.free_imported("system", contents.systems, systems)
    if may_manage:
        notes += taken_names.free_imported("team", contents.teams, teams)
    notes += sheet_notes.list_notes(contents, owners)
    if matches.existing_slugs and (missing := sheet_marks.describe_missing(matches.existing_slugs.values())):
        notes.insert(0, missing)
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
        sheet_notes.list_left_out(contents),
        corrections,
        new_marks,
        statusless_count,
        corrects,
    )


def _find_differences(
    contents: SheetContents,
    matches: sheet_matching.Matches,
    corrections: Mapping[str, sheet_corrections.Correction],
) -> dict[str, list[str]]:
    differences = {}
    for slug, version in matches.versions.items():
        new = contents.integrations[slug]
        document = corrections[slug].document if slug in corrections else version.document
        if new.rows and (fields := sheet_differences.list_differences(new, version.integration.name, document)):
            differences[slug] = fields
    return differences


def _drop_unused_systems(contents: SheetContents, untaken_slugs: Container[str]) -> None:
    """Leave out the systems that no imported row needs, and the teams that only those systems have.

    `untaken_slugs` are the rows that differ from their existing integration, and don't correct it.
    """
    used_systems = set(contents.listed_systems)
    for slug, new in contents.integrations.items():
        if slug not in untaken_slugs:
            used_systems.update(new.systems, new.parties)
    unused_teams = {contents.systems.pop(slug).get("team", "") for slug in contents.systems.keys() - used_systems}
    for team in unused_teams - {system.get("team") for system in contents.systems.values()}:
        contents.teams.pop(team, None)


def apply_import(plan: Plan, *, by: Person, report_progress: Callable[[int], None] = lambda _: None) -> None:
    """Create and correct all, or nothing. Raises Conflict if someone has edited a draft since the plan."""
    _require_complete(plan)
    teams = {team.slug: plan.contents.teams[team.slug] for team in _filter_new(plan.teams)}
    systems = {system.slug: plan.contents.systems[system.slug] for system in _filter_new(plan.systems)}
    with entries.add_imported(teams, systems, by=by):
        owners = _load_owners(plan.contents)
        done = _save_corrections(plan, owners, by=by) if plan.corrects else 0
        rows = zip(plan.integrations, plan.contents.integrations.values(), strict=True)
        new_rows = [(plan_item.slug, new) for plan_item, new in rows if plan_item.action == "create"]
        for batch in itertools.batched(new_rows, BATCH_SIZE, strict=False):
            report_progress(done)
            _create_drafts(dict(batch), owners, plan.source, by=by)
            done += len(batch)


def _require_complete(plan: Plan) -> None:
    """Refuse a plan that lacks an answer without which a table can't be read."""
    for question in plan.questions:
        if question.subject == FIRST_ROW and not question.answer:
            problem = Problem(question.text, "may be a header or data", "Say whether the first row is data.")
            raise Invalid([problem])
    if not (plan.teams or plan.systems or plan.integrations):
        fix = "Choose the columns for Consumer and Provider, for Source and Target, or for System."
        raise Invalid([Problem(plan.source.filename, "has no row that can be imported", fix)])


def _load_owners(contents: SheetContents) -> Owners:
    rows = System.objects.filter(slug__in=contents.systems).values_list("slug", "team__slug", "team__contact")
    return {
        slug: {"team": team or contents.systems[slug].get("team"), "contact": contact} for slug, team, contact in rows
    }


def _save_corrections(plan: Plan, owners: Owners, *, by: Person) -> int:
    for correction in plan.corrections.values():
        parties = [owners[party["system"]] | party for party in correction.document["parties"]]
        document = correction.document | {"parties": parties}
        revisions.save(correction.draft, document, by=by, if_match=correction.draft.etag, source=plan.source)
    many_integrations.note_as_untouched(correction.draft for correction in plan.corrections.values())
    for is_running in {mark.is_running for mark in plan.new_marks}:
        keys = [mark.integration.pk for mark in plan.new_marks if mark.is_running == is_running]
        labels.mark_running(keys, is_running=is_running, by=by, filename=plan.source.filename)
    return len(plan.corrections)


def _create_drafts(rows: Mapping[str, NewIntegration], owners: Owners, source: uploads.Source, *, by: Person) -> None:
    new_drafts = []
    for slug, new in rows.items():
        parties = [{"role": role or None, "system": system, **owners[system]} for system, role in new.parties.items()]
        try:
            new_draft = integrations.validate(name=new.name, slug=slug, document=new.document | {"parties": parties})
        except Invalid as error:
            raise Invalid([Problem(new.place.file, f"{new.place.position}: {error.message}", error.fix)]) from None
        new_drafts.append(replace(new_draft, sheet_id=new.sheet_id))
    drafts = many_integrations.create(new_drafts, by=by, source=source)
    many_integrations.note_as_untouched(drafts)
    running_keys = []
    for draft, new in zip(drafts, rows.values(), strict=True):
        if new.is_running:
            running_keys.append(draft.integration_id)
        for description in new.descriptions:
            descriptions.save(draft, description, by=by)
    if running_keys:
        labels.mark_running(running_keys, is_running=True, by=by, filename=source.filename)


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
