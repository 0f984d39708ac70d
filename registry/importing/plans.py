"""The plan of an import: what it would store, and what it asks. The console shows it, and the API returns it."""

import copy
import itertools
import re
from collections.abc import Collection, Iterable
from dataclasses import dataclass, replace
from typing import Any

from registry import importers
from registry.authoring import uploads
from registry.design import diff
from registry.design.merge import Conflict
from registry.design.record import SECTIONS, DesignRecord, documents
from registry.design.record.findings import InvalidRecord, Problem
from registry.design.writing.removals import remove_items
from registry.importers import Description, ImportOptions, ImportResult, Role, Sides, event_answers, updates
from registry.importers.base_urls import PlacedUrl
from registry.importers.sheets.spellings import TYPE_OF_PROTOCOL
from registry.importers.text_settings import list_text_settings
from registry.importing import matching, operation_ticks, repeated_imports
from registry.importing.answers import Answers
from registry.importing.overruling import Overruling
from registry.models import Environment, Revision, System, Team, Upload
from registry.support.errors import Invalid

Values = dict[str, Any]
MAX_PARTS = 20
MAX_NAME_LENGTH = 200
_HEADING_PREFIX = re.compile(r"^[\d.]*\s*(?:Integration:\s*)?")


@dataclass(frozen=True, slots=True, kw_only=True)
class ImportPlan:
    """The record that an import would save, with the intermediate results that led to it."""

    upload: Upload
    answers: Answers
    parsed: ImportResult
    asked_roles: Collection[Role]
    """The sides whose system the file leaves to an answer."""
    before: DesignRecord | None
    """The record of the draft, or None for a new integration."""
    imported: DesignRecord
    """The file with the answers. `record` is the result of merging that into `before`."""
    record: DesignRecord
    conflicts: tuple[Conflict, ...]
    """The fields for which the draft and the file have different values."""
    contradictions: tuple[Conflict, ...]
    """Ticked suggestions for a field that already has another value."""
    urls: list[PlacedUrl]
    """The file's base URLs that the preview assigns to environments."""
    environments: dict[str, str]
    """The names of all environments, by slug."""
    dropped: list[str]
    """The pointers of the draft's items that only an earlier file had."""
    differences: list[str]
    """Sentences on where the file differs from what the person has typed."""
    has_too_many: bool
    """Whether fewer operations have to be chosen. Until then, nothing can be saved."""
    had_ticks: bool
    """Whether the last import took only a part of the file. Then the whole file needs a tick of its own."""

    @property
    def document(self) -> Values:
        return dict(documents.dump(self.record))

    @property
    def changes(self) -> list[diff.Change]:
        return diff.compare(self.before, self.record)

    @property
    def text_settings(self) -> list[str]:
        """The settings in the file's text that the record won't have."""
        return list_text_settings(self.record, self.imported.notes)

    def build_new_systems(self) -> list[System]:
        """Return the imported systems that the catalog lacks, unsaved. They get their team if the catalog has it."""
        spellings = self.parsed.spellings | self.answers.spellings
        team_slugs = self._map_teams()
        slugs = {party.system for party in self.imported.parties} | {self.answers.through}
        new_slugs = slugs.intersection(team_slugs).difference(
            System.objects.filter(slug__in=team_slugs).values_list("slug", flat=True)
        )
        teams = Team.objects.in_bulk([team_slugs[slug] for slug in team_slugs if slug in new_slugs], field_name="slug")
        return [
            System(
                slug=slug,
                name=spellings.get(slug, slug)[:MAX_NAME_LENGTH],
                team=teams.get(team_slugs[slug]),
                is_external=slug in self.answers.external,
            )
            for slug in sorted(team_slugs)
            if slug in new_slugs
        ]

    def name_new_teams(self, new_systems: Iterable[System]) -> dict[str, str]:
        """Return the names of these systems' teams that the catalog lacks, by system."""
        team_slugs = self._map_teams()
        team_names = {}
        for system in new_systems:
            if not system.team and (team := team_slugs[system.slug]):
                team_names[system.slug] = self.answers.teams.get(system.slug) or self.parsed.spellings.get(team, team)
        return team_names

    @property
    def typed_teams(self) -> dict[str, str]:
        """The teams that were typed for the record's systems, by system."""
        return {slug: self.answers.teams[slug] for slug in self._map_teams() if self.answers.teams.get(slug)}

    def _map_teams(self) -> dict[str, str]:
        """Return the slug of each party's team, and that of the typed middleware."""
        team_slugs = {party.system: party.team or "" for party in self.record.parties if party.system}
        if through := self.answers.through:
            team_slugs.setdefault(through, matching.find_team_slug(self.answers.teams.get(through, "")))
        return team_slugs

    @property
    def needs_choice(self) -> bool:
        """Whether nothing is chosen, although the last import had chosen some operations."""
        return self.had_ticks and not self.answers.only and not self.answers.takes_all

    @property
    def asks_for_purpose(self) -> bool:
        """An API description only proposes a purpose."""
        return bool(self.parsed.descriptions) or "purpose" not in self.parsed.document.get("overview", {})

    @property
    def asks_for_topic(self) -> bool:
        return bool(self.parsed.descriptions) and event_answers.lacks_topic(self.parsed.document)

    @property
    def open_envelopes(self) -> list[str]:
        """The events for which the preview asks whether they are CloudEvents."""
        return event_answers.list_open_envelopes(self.parsed.document, self.before) if self.parsed.descriptions else []

    @property
    def has_one_contract(self) -> bool:
        return matching.has_one_contract(self.parsed.document)

    @property
    def descriptions(self) -> list[Description]:
        """The API descriptions to keep, with the names that they have in the record."""
        guessed = importers.guess_sides(self.parsed) or Sides()
        name = self.answers.contract if self.has_one_contract else ""
        adapted = []
        for description in self.parsed.descriptions:
            options = replace(description.options, topic=self.answers.topic, envelope=self.answers.envelope)
            own_name = name if "contracts" in description.document else ""
            adapted.append(
                updates.adapt_description(replace(description, options=options), guessed, self.answers.sides, own_name)
            )
        return adapted

    @property
    def source(self) -> uploads.Source:
        """The file, as recorded in the audit log."""
        touched = {change.section for change in self.changes}
        sections = tuple(section for section in SECTIONS if section in touched)
        return uploads.Source(self.upload.filename, self.upload.sha256, self.parsed.format, sections)


@uploads.convert_errors()
def plan_import(
    upload: Upload, answers: Answers, draft: Revision | None, parsed: ImportResult | None = None
) -> ImportPlan:
    """What has no answer stays blank. `parsed` saves reading the file again. Raises Invalid for unreadable files."""
    before = draft.record if draft else None
    parsed = parsed or read_file(upload, answers)
    guessed = importers.guess_sides(parsed)
    if guessed and not answers.described:
        answers = replace(answers, described=guessed.described or "")
        if answers.described == "consumer":
            parsed = read_file(upload, answers)
    contract_name = answers.contract if matching.has_one_contract(parsed.document) else ""
    previous = repeated_imports.load_previous(draft, parsed, contract_name)
    answers = replace(answers, topic=answers.topic or repeated_imports.recall_answer(previous, "topic"))
    overruling = Overruling(answers, parsed)
    document, contradictions = _add_answers(parsed, answers, before)
    document, asked_roles = _name_parties(document, overruling, before)
    if matching.has_one_contract(document):
        document = updates.rename_contract(document, answers.contract)
    matching.assign_teams(document, answers.teams)
    if answers.accepted and not (before and before.overview.type):
        document = _add_implied_type(document)
    document = repeated_imports.drop_unchanged_sections(document, previous)
    environments = dict(Environment.objects.values_list("slug", "name"))
    update, has_too_many = _merge(
        parsed, answers, document, before, repeated_imports.join_documents(previous, contract_name), environments
    )
    merged, urls = update.document, update.urls
    if before is None:
        urls = overruling.apply_to_contracts(merged, urls)
    had_ticks = parsed.format != "graphql" and any(stored.options.get("only") for stored in previous)
    return ImportPlan(
        upload=upload,
        answers=answers,
        parsed=parsed,
        asked_roles=asked_roles,
        before=before,
        imported=documents.parse(document if before else merged),
        record=documents.parse(merged),
        conflicts=tuple(update.conflicts),
        contradictions=contradictions,
        urls=urls,
        environments=environments,
        dropped=update.dropped,
        differences=overruling.differences,
        has_too_many=has_too_many,
        had_ticks=had_ticks and bool(parsed.offers),
    )


def _add_answers(
    parsed: ImportResult, answers: Answers, before: DesignRecord | None
) -> tuple[Values, tuple[Conflict, ...]]:
    """Return the file's document with the answers and the ticked suggestions, and where those contradict it."""
    document = copy.deepcopy(parsed.document)
    if guessed := importers.guess_sides(parsed):
        systems = matching.load_systems(answers.consumer, answers.provider)
        document = importers.apply_sides(document, guessed, answers.sides, systems)
        repeated_imports.drop_catalog_details(document, before, systems)
        document = event_answers.add_topic(document, answers.topic, answers.sides)
        document = event_answers.add_envelope(document, answers.envelope, before)
    matching.match_systems(document, parsed.spellings)
    ticked = [offer.document for offer in parsed.suggestions if offer.key in answers.accepted]
    answered = importers.merge(_fill_overview(document, answers), *ticked)
    return answered.document, (*answered.conflicts, *_compare_servers(ticked))


def _compare_servers(suggested: list[Values]) -> list[Conflict]:
    """Return conflicts if ticked suggestions name different base URLs. One contract's operations share their server."""
    urls: dict[str, None] = {}
    for document in suggested:
        for contract in document.get("contracts", []):
            urls |= dict.fromkeys(row["url"] for row in contract.get("base_urls", []))
    return [Conflict("contracts", "The base URL", None, *pair) for pair in itertools.pairwise(urls)]


def _name_parties(
    document: Values, overruling: Overruling, before: DesignRecord | None
) -> tuple[Values, Collection[Role]]:
    """Return the document with its systems and its kind, and the roles that the file leaves to an answer."""
    parsed, answers = overruling.parsed, overruling.answers
    is_one_sided = importers.guess_sides(parsed) is not None
    if before is None:
        if is_one_sided:
            overruling.compare_title()
        else:
            document = overruling.replace_parties(document)
        overruling.compare_overview()
        document = overruling.apply_kind(document)
    if is_one_sided:
        return document, matching.ROLES
    if parsed.format != "markdown" and not answers.from_first_form:
        return document, ()
    stated = matching.find_stated_sides(parsed.document, before)
    asked_roles = tuple(role for role in matching.ROLES if role not in stated)
    stated |= {role: getattr(answers, role) for role in stated if before is None and getattr(answers, role)}
    if asked_roles or answers.accepted:
        document = matching.add_sides(document, stated, answers.sides)
    return document, asked_roles


def _merge(
    parsed: ImportResult,
    answers: Answers,
    document: Values,
    before: DesignRecord | None,
    old: Values,
    environments: Collection[str],
) -> tuple[updates.Update, bool]:
    """Merge the document into the draft. `old` is its last import. Also return whether it has too many operations."""
    record = before or DesignRecord()
    if parsed.format == "graphql" and answers.only:
        record = remove_items(record, operation_ticks.list_unticked(record, parsed, answers.contract, answers.only))
        old = repeated_imports.keep_listed_operations(old, record)
    current = documents.dump(record)
    decisions = updates.Decisions(take=answers.take, removed=answers.removed, environments=answers.environments)
    apply = updates.apply_description if parsed.descriptions else updates.apply_update
    # A design record names its own environments, and the rules check them.
    update = apply(current, old, document, decisions, None if parsed.format == "record" else environments)
    if parsed.format == "record":
        update = replace(update, urls=[])
    try:
        documents.parse(update.document)
    except InvalidRecord:
        if not (parsed.offers and operation_ticks.overfills(current, document)):
            raise
        return replace(update, document=current, conflicts=[]), True
    return update, operation_ticks.selects_too_many(parsed)


def split_plan(plan: ImportPlan) -> list[ImportPlan]:
    """Return one plan for each selected heading. The text outside all of them goes into each."""
    headings = plan.answers.only
    if len(headings) > MAX_PARTS:
        message = f"has more than {MAX_PARTS} headings"
        raise Invalid([Problem("The selection", message, "Import them in several steps.")])
    if nested := [group for group in plan.parsed.groups if group.name in headings and group.parent in headings]:
        raise Invalid([Problem(nested[0].name, f"is part of {nested[0].parent}", "Select only one of the two.")])
    plans = []
    for heading in headings:
        others = tuple(other for other in headings if other != heading)
        name = _HEADING_PREFIX.sub("", heading) or heading
        answers = replace(plan.answers, name=name, slug="", only=(), without=others, is_split=False)
        plans.append(plan_import(plan.upload, answers, None))
    return plans


def read_file(upload: Upload, answers: Answers) -> ImportResult:
    options = ImportOptions(
        only=answers.only,
        without=answers.without,
        main=answers.main,
        encoding=answers.encoding,
        sides=answers.sides if answers.consumer or answers.provider else Sides(),
        ticked_lines=answers.ticked_lines,
    )
    return uploads.read(bytes(upload.content), upload.filename, answers.format or upload.format, options)


def _fill_overview(document: Values, answers: Answers) -> Values:
    updated = dict(document)
    overview = {"type": answers.type, "criticality": answers.criticality, "impact_if_down": answers.impact}
    if answers.purpose is not None:
        # The form was prefilled with the purpose from the file, so its value replaces that purpose even if it is empty.
        updated["overview"] = {name: value for name, value in updated.get("overview", {}).items() if name != "purpose"}
        overview["purpose"] = answers.purpose
    for section, values in (("overview", overview), ("sla", {"rto": answers.rto, "rpo": answers.rpo})):
        answered = {name: value for name, value in values.items() if value}
        updated |= {section: {**updated.get(section, {}), **answered}} if answered else {}
    return updated


def _add_implied_type(document: Values) -> Values:
    """Suggestions fill one contract, so its protocol decides an open type."""
    protocol = next((contract.get("protocol") for contract in document.get("contracts", [])), "")
    if protocol not in TYPE_OF_PROTOCOL or "topics" in document or "events" in document:
        return document
    return document | {"overview": {"type": TYPE_OF_PROTOCOL[protocol]} | document.get("overview", {})}
