"""Previews an import: reads the file, adds the user's answers, merges the result with the draft, and compares them."""

import copy
import re
from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass, replace
from typing import Any

from console.authoring.importing import dropped_items, event_answers, matching, operation_ticks, repeated_imports
from console.authoring.importing.answers import Answers
from console.authoring.importing.overruling import Overruling
from registry.design import diff
from registry.design.merge import Conflict
from registry.design.record import SECTIONS, DesignRecord, documents
from registry.design.record.findings import InvalidRecord, Problem
from registry.formats import importers
from registry.formats.importers import Description, ImportOptions, ImportResult, Role, Sides, updates
from registry.formats.importers.base_urls import PlacedUrl, drop_url_guesses, place_base_urls
from registry.formats.importers.keyless_writes import protect_merged
from registry.formats.importers.landscape.spellings import TYPE_OF_PROTOCOL
from registry.formats.importers.stated_values import keep_stated_values
from registry.models import Environment, Revision, System, Team, Upload
from registry.services.authoring import uploads
from registry.support.errors import Invalid

MAX_PARTS = 20
MAX_NAME_LENGTH = 200
_HEADING_PREFIX = re.compile(r"^[\d.]*\s*(?:Integration:\s*)?")


@dataclass(frozen=True, slots=True)
class Preview:
    """The record that an import would save, with the intermediate results that led to it."""

    upload: Upload
    answers: Answers
    parsed: ImportResult
    asked_roles: Collection[Role]
    before: DesignRecord | None
    imported: DesignRecord
    record: DesignRecord
    conflicts: tuple[Conflict, ...]
    contradictions: tuple[Conflict, ...]
    """Ticked suggestions for a field that already has another value."""
    urls: list[PlacedUrl]
    environments: dict[str, str]
    """The names of all environments, by slug."""
    dropped: dict[str, str]
    """By pointer, the names of the draft's items that only an earlier file had."""
    differences: list[str]
    """Sentences on where the file differs from what the person has typed."""
    has_too_many: bool
    """Whether fewer operations have to be chosen. Until then, nothing can be saved."""

    @property
    def document(self) -> dict[str, Any]:
        return dict(documents.dump(self.record))

    @property
    def changes(self) -> list[diff.Change]:
        return diff.compare(self.before, self.record)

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
    def has_unticked_settings(self) -> bool:
        for block in self.parsed.setting_blocks:
            if block.needs_ticks and any(setting.line not in self.answers.ticked_lines for setting in block.settings):
                return True
        return False

    @property
    def asks_for_purpose(self) -> bool:
        return _asks_for_purpose(self.parsed)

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
        return [
            updates.adapt_description(
                description, guessed, self.answers.sides, name if "contracts" in description.document else ""
            )
            for description in self.parsed.descriptions
        ]

    @property
    def source(self) -> uploads.Source:
        """The file, as recorded in the audit log."""
        touched = {change.section for change in self.changes}
        sections = tuple(section for section in SECTIONS if section in touched)
        return uploads.Source(self.upload.filename, self.upload.sha256, self.parsed.format, sections)


@uploads.convert_errors()
def build_preview(upload: Upload, answers: Answers, draft: Revision | None, *, is_first: bool = False) -> Preview:
    """Preview the import with the answers so far. Raises Invalid for unreadable files.

    When the preview `is_first` opened, the file and the draft propose the answers that are missing.
    """
    before = draft.record if draft else None
    effective = answers
    parsed = _read(upload, Answers(format=answers.format) if is_first else answers)
    if draft and is_first and parsed.offers and (ticks := operation_ticks.recall_ticks(draft, parsed)):
        ticked_part = _read(upload, replace(effective, only=ticks))
        if parsed.format == "graphql" or any(offer.is_selected for offer in ticked_part.offers):
            effective, parsed = replace(effective, only=ticks), ticked_part
    guessed = importers.guess_sides(parsed)
    document = parsed.document
    if guessed is not None:
        if is_first:
            sides = matching.match_sides(guessed, answers.sides, parsed, before)
            described = sides.described or ""
            effective = replace(effective, consumer=sides.consumer, provider=sides.provider, described=described)
        systems = matching.load_systems(effective.consumer, effective.provider)
        affects_event_names = effective.sides != guessed or any(system.get("contact") for system in systems.values())
        if (parsed.format == "asyncapi" or "events" in document) and affects_event_names:
            parsed = _read(upload, effective, systems)
            guessed = importers.guess_sides(parsed) or guessed
        document = importers.apply_sides(parsed.document, guessed, effective.sides, systems, guesses_groups=False)
        repeated_imports.drop_catalog_details(document, before, systems)
        document = event_answers.add_topic(document, effective.topic, effective.sides)
        document = event_answers.add_envelope(document, effective.envelope, before)
    if is_first:
        effective = _propose_answers(effective, parsed, document, before)
    overruling = Overruling(effective, parsed)
    ticked = [copy.deepcopy(offer.document) for offer in parsed.suggestions if offer.key in effective.accepted]
    matching.match_systems(document, parsed.spellings)
    answered = importers.merge(
        _apply_answers(document, effective, asks_for_purpose=not before and _asks_for_purpose(parsed)), *ticked
    )
    document = answered.document
    if not draft:
        if guessed is None:
            document = overruling.replace_parties(document)
        else:
            overruling.compare_title()
        overruling.compare_overview()
        document = overruling.apply_kind(document)
    asked_roles = matching.ROLES if guessed else ()
    if parsed.format == "markdown" or (not guessed and effective.from_first_form):
        stated = matching.find_stated_sides(parsed.document, before)
        asked_roles = tuple(role for role in matching.ROLES if role not in stated)
        stated |= {role: getattr(effective, role) for role in stated if not draft and getattr(effective, role)}
        document = matching.add_sides(document, stated, effective.sides) if asked_roles or ticked else document
    if matching.has_one_contract(document):
        document = updates.rename_contract(document, effective.contract)
    matching.assign_teams(document, effective.teams)
    previous = repeated_imports.follow_previous_imports(draft, parsed, document)
    document, effective = copy.deepcopy(previous.aligned), replace(effective, take=previous.take | dict(effective.take))
    environments = dict(Environment.objects.values_list("slug", "name"))
    urls = []
    if guessed or parsed.format == "markdown":
        stated_urls = parsed.stated_urls | previous.moved_urls
        urls = place_base_urls(
            document,
            before,
            stated_urls=stated_urls,
            choices=effective.environments,
            environments=environments,
            previous_documents=previous.documents,
        )
    if not draft:
        urls = overruling.apply_to_contracts(document, urls)
    if ticked and not (before and before.overview.type):
        document = _add_implied_type(document)
    ticked_record = before
    if before and (unticked := operation_ticks.list_unticked(before, parsed, effective.contract, effective.only)):
        ticked_record = dropped_items.remove_items(before, unticked)
    kept = documents.dump(ticked_record) if ticked_record else {}
    has_too_many = operation_ticks.selects_too_many(parsed)
    try:
        merged = importers.merge(kept, document, take=effective.take)
        documents.parse(merged.document)
    except InvalidRecord:
        if not (parsed.offers and operation_ticks.overfills(kept, document)):
            raise
        merged, has_too_many = importers.merge(kept, {}), True
    if before and parsed.descriptions:
        merged = replace(merged, document=protect_merged(merged.document, document))
    record = documents.parse(merged.document)
    dropped = dropped_items.find_dropped(record, previous.documents, previous.aligned)
    return Preview(
        upload,
        effective,
        drop_url_guesses(parsed, urls),
        asked_roles,
        before,
        imported=documents.parse(document),
        record=dropped_items.remove_items(record, dropped.keys() & effective.removed),
        conflicts=merged.conflicts,
        contradictions=answered.conflicts,
        urls=urls,
        environments=environments,
        dropped=dropped,
        differences=overruling.differences,
        has_too_many=has_too_many,
    )


def build_first_preview(upload: Upload, answers: Answers, draft: Revision | None) -> Preview:
    """If a newer file doesn't fit into the draft, the operations that the draft already has are ticked."""
    preview = build_preview(upload, answers, draft, is_first=True)
    if draft and preview.has_too_many and (ticks := operation_ticks.list_used(draft.record, preview.parsed)):
        return build_preview(upload, replace(preview.answers, only=ticks, take={}), draft)
    return preview


def _propose_answers(
    answers: Answers, parsed: ImportResult, document: dict[str, Any], before: DesignRecord | None
) -> Answers:
    purpose = "" if before else document.get("overview", {}).get("purpose", "")
    return replace(
        answers,
        name=answers.name or parsed.title,
        purpose=answers.purpose or purpose,
        contract=answers.contract or matching.find_target_contract(document, before),
    )


def build_split_previews(preview: Preview) -> list[Preview]:
    """Return one preview for each selected heading. The text outside all of them goes into each."""
    headings = preview.answers.only
    if len(headings) > MAX_PARTS:
        message = f"has more than {MAX_PARTS} headings"
        raise Invalid([Problem("The selection", message, "Import them in several steps.")])
    if nested := [group for group in preview.parsed.groups if group.name in headings and group.parent in headings]:
        raise Invalid([Problem(nested[0].name, f"is part of {nested[0].parent}", "Select only one of the two.")])
    previews = []
    for heading in headings:
        others = tuple(other for other in headings if other != heading)
        name = _HEADING_PREFIX.sub("", heading) or heading
        answers = replace(preview.answers, name=name, slug="", only=(), without=others, is_split=False)
        previews.append(build_preview(preview.upload, answers, None))
    return previews


def _read(upload: Upload, answers: Answers, systems: Mapping[str, Mapping[str, str]] | None = None) -> ImportResult:
    contacts = [(systems or {}).get(slug, {}).get("contact", "") for slug in (answers.sides.own, answers.sides.other)]
    emails = re.findall(r"[\w.+-]{1,64}@[\w.-]{1,200}\w", " ".join(contacts))
    domain = next((owner for email in emails if (owner := importers.guess_domain(email, []))), "")
    sides = answers.sides if answers.sides.own else Sides()
    options = ImportOptions(only=answers.only, without=answers.without, main=answers.main, sides=sides, domain=domain)
    options = replace(options, ticked_lines=answers.ticked_lines)
    parsed = uploads.read(bytes(upload.content), upload.filename, answers.format or upload.format, options)
    return keep_stated_values(parsed)


def _asks_for_purpose(parsed: ImportResult) -> bool:
    """Whether the preview asks for the purpose. An API description only proposes one, so it always does then."""
    return bool(parsed.descriptions) or "purpose" not in parsed.document.get("overview", {})


def _apply_answers(document: dict[str, Any], answers: Answers, *, asks_for_purpose: bool) -> dict[str, Any]:
    updated = dict(document)
    overview = {"type": answers.type, "criticality": answers.criticality, "impact_if_down": answers.impact}
    if asks_for_purpose or answers.purpose:
        # The form was prefilled with the purpose from the file, so its value replaces that purpose even if it is empty.
        updated["overview"] = {name: value for name, value in updated.get("overview", {}).items() if name != "purpose"}
        overview["purpose"] = answers.purpose
    for section, values in (("overview", overview), ("sla", {"rto": answers.rto, "rpo": answers.rpo})):
        answered = {name: value for name, value in values.items() if value}
        updated |= {section: {**updated.get(section, {}), **answered}} if answered else {}
    return updated


def _add_implied_type(document: dict[str, Any]) -> dict[str, Any]:
    """Suggestions fill one contract, so its protocol decides an open type."""
    protocol = next((contract.get("protocol") for contract in document.get("contracts", [])), "")
    if protocol not in TYPE_OF_PROTOCOL or "topics" in document or "events" in document:
        return document
    return document | {"overview": {"type": TYPE_OF_PROTOCOL[protocol]} | document.get("overview", {})}
