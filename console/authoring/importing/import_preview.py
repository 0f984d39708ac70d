"""Previews an import: reads the file, adds the user's answers, merges the result with the draft, and compares them."""

import copy
import difflib
import itertools
import re
from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, field, replace
from typing import Any, get_args

from django.http import QueryDict

from console.authoring.importing import event_answers, repeated_imports
from console.authoring.importing.outline import build_outline
from console.authoring.importing.setting_texts import describe_environments, describe_setting
from console.forms.numbers import parse_number
from registry.design import diff
from registry.design.merge import Conflict, Side
from registry.design.record import SECTIONS, DesignRecord, documents, labels
from registry.design.record.base import MAX_LIST_LENGTH, format_duration, is_slug
from registry.design.record.findings import Finding, InvalidRecord, Problem, Severity
from registry.design.record.overview import IntegrationType
from registry.formats import importers
from registry.formats.importers import Description, Folder, ImportOptions, ImportResult, Note, Role, Sides, updates
from registry.formats.importers.base import SettingBlock
from registry.formats.importers.base_urls import place_base_urls
from registry.formats.importers.keyless_writes import protect_merged
from registry.formats.importers.landscape.spellings import TYPE_OF_PROTOCOL
from registry.formats.importers.moved_urls import align_environments
from registry.formats.importers.stated_values import keep_stated_values
from registry.models import Revision, System, Team, Upload
from registry.services.authoring import starting, uploads
from registry.support import names
from registry.support.errors import Invalid
from registry.support.shortening import shorten

MAX_ITEMS = 12
MAX_PARTS = 20
MAX_NAME_LENGTH = 200
_HEADING_PREFIX = re.compile(r"^[\d.]*\s*(?:Integration:\s*)?")
MAX_LINE_LENGTH = 160
MAX_LINES_PER_REASON = 5
TEXT_FIELDS = (
    "name",
    "slug",
    "project",
    "purpose",
    "criticality",
    "impact",
    "rto",
    "rpo",
    "own",
    "other",
    "paths",
    "topic",
)
SELECT_FIELDS = ("type", "described", "contract", "format", "main", "envelope")
CHOICES = {
    "type": tuple((kind, labels.format_choice(kind)) for kind in get_args(IntegrationType)),
    "criticality": (
        ("critical", "Critical: the business stops"),
        ("high", "High: many people can't work"),
        ("medium", "Medium: noticed within a day"),
        ("low", "Low: it can wait"),
    ),
    "envelope": (("none", "None: messages are only the data"), ("cloudevents", "CloudEvents")),
    "rto": tuple((time, format_duration(time)) for time in ("PT5M", "PT15M", "PT1H", "PT4H", "P1D", "P3D")),
    "rpo": (("PT0S", "Nothing"), *((time, format_duration(time)) for time in ("PT1M", "PT15M", "PT1H", "P1D"))),
}
"""Questions with a single choice: the value in the record, and its label."""
MAX_ANSWER_LENGTH = 20_000
ROLES: tuple[Role, ...] = ("consumer", "provider")
COMMON_WORDS = ("api", "apis", "app", "service", "services", "kafka", "events", "rest", "grpc", "http", "svc", "server")
"""Words that are ignored when a system's name in a file is matched with the catalog."""


@dataclass(frozen=True, slots=True)
class Answers:
    """What the user answered in addition to the file. An empty string means no answer yet."""

    name: str = ""
    slug: str = ""
    project: str = ""
    type: str = ""
    criticality: str = ""
    purpose: str = ""
    impact: str = ""
    rto: str = ""
    rpo: str = ""
    topic: str = ""
    envelope: str = ""
    own: str = ""
    other: str = ""
    described: str = ""
    contract: str = ""
    format: str = ""
    main: str = ""
    only: tuple[str, ...] = ()
    paths: str = ""
    """Tags or paths that were typed in addition to those in `only`."""
    without: tuple[str, ...] = ()
    is_split: bool = False
    """Whether each heading in `only` becomes an integration of its own."""
    accepted: Collection[str] = ()
    """The keys of the ticked suggestions."""
    ticked_lines: Collection[int] = ()
    take: Mapping[str, Side] = field(default_factory=dict)
    spellings: dict[str, str] = field(default_factory=dict)
    """By slug, the typed names of systems that the slug can't spell."""
    teams: Mapping[str, str] = field(default_factory=dict)
    """The slugs of new systems, each with that of the chosen team."""

    @classmethod
    def from_post(cls, post: QueryDict) -> "Answers":
        """Read the answers from the preview's form."""
        values: dict[str, Any] = {
            name: post.get(name, "").replace("\x00", "").strip()[:MAX_ANSWER_LENGTH]
            for name in (*TEXT_FIELDS, *SELECT_FIELDS)
        }
        values |= {"contract": names.derive_slug(values["contract"]), "spellings": {}}
        for side in ("own", "other"):
            typed = values[side]
            values[side] = typed and names.derive_slug(_find_system_slug(typed))
            if typed != values[side]:
                values["spellings"][values[side]] = typed
        for name, choices in CHOICES.items():
            values[name] = values[name] if values[name] in dict(choices) else ""
        selectors = post.getlist("only")[:MAX_LIST_LENGTH]
        values["only"] = tuple(selector[:300].replace("\x00", "") for selector in selectors)
        values["accepted"] = set(post.getlist("accept"))
        values["ticked_lines"] = set(map(parse_number, post.getlist("setting")))
        values["teams"] = {name.removeprefix("team:"): post[name] for name in post if name.startswith("team:")}
        side_for_all = post.get("all")
        take: dict[str, Side] = {
            name.removeprefix("take:"): "theirs" if (side_for_all or value) == "theirs" else "mine"
            for name, value in post.items()
            if name.startswith("take:")
        }
        return cls(**values, is_split="split" in post, take=take)

    @property
    def chosen_slug(self) -> str:
        return self.slug or names.derive_slug(self.name)

    @property
    def sides(self) -> Sides:
        role: Role = "consumer" if self.described == "consumer" else "provider"
        provider, consumer = (self.own, self.other) if role == "provider" else (self.other, self.own)
        return Sides(provider, consumer, role)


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

    @property
    def setting_blocks(self) -> list[SettingBlock]:
        """Those that need a decision come first, and then retries, timeouts and limits."""
        return sorted(self.parsed.setting_blocks, key=lambda block: (not block.needs_ticks, not block.is_policy))

    @property
    def document(self) -> dict[str, Any]:
        return dict(documents.dump(self.record))

    @property
    def changes(self) -> list[diff.Change]:
        return diff.compare(self.before, self.record)

    def build_new_systems(self) -> list[System]:
        """Return the imported parties that the catalog lacks, unsaved. They get their team if the catalog has it."""
        spellings = self.parsed.spellings | self.answers.spellings
        team_slugs = {party.system: party.team for party in self.record.parties}
        slugs = {party.system for party in self.imported.parties if party.system and party.system in team_slugs}
        slugs -= set(System.objects.filter(slug__in=slugs).values_list("slug", flat=True))
        teams = Team.objects.in_bulk([team_slugs[slug] for slug in slugs if team_slugs[slug]], field_name="slug")
        return [
            System(slug=slug, name=spellings.get(slug, slug)[:MAX_NAME_LENGTH], team=teams.get(team_slugs[slug]))
            for slug in sorted(slugs)
        ]

    def build_new_teams(self, new_systems: Iterable[System]) -> dict[str, Team]:
        """Return the teams that the file names for these systems and that the catalog lacks, unsaved, by system."""
        slugs = {system.slug for system in new_systems if not system.team}
        return {
            party.system: Team(
                slug=party.team, name=self.parsed.spellings.get(party.team, party.team)[:MAX_NAME_LENGTH]
            )
            for party in self.record.parties
            if party.system in slugs and party.team
        }

    @property
    def has_unticked_settings(self) -> bool:
        for block in self.parsed.setting_blocks:
            if block.needs_ticks and any(setting.line not in self.answers.ticked_lines for setting in block.settings):
                return True
        return False

    @property
    def setting_texts(self) -> dict[int, str]:
        """What each line with live values was read as."""
        settings = itertools.chain.from_iterable(block.settings for block in self.parsed.setting_blocks)
        environments = describe_environments(self.record, self.parsed.understood)
        return {setting.line: describe_setting(setting, environments) for setting in settings}

    @property
    def asks_for_purpose(self) -> bool:
        return _asks_for_purpose(self.parsed)

    @property
    def asks_for_topic(self) -> bool:
        return bool(self.parsed.descriptions) and event_answers.lacks_topic(self.parsed.document)

    @property
    def has_one_contract(self) -> bool:
        return _has_one_contract(self.parsed.document)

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
def build_preview(upload: Upload, answers: Answers | None, draft: Revision | None) -> Preview:
    """Preview the import with the answers so far, or with None when it is first opened. Raises Invalid for unreadable
    files.
    """
    before = draft.record if draft else None
    effective = answers or Answers(format=upload.format)
    parsed = _read(upload, effective, before)
    guessed = importers.guess_sides(parsed)
    document = parsed.document
    if guessed is not None:
        effective = effective if answers else _guess_answers(effective, guessed, parsed, before)
        systems = _load_systems(effective.own, effective.other)
        affects_event_names = effective.sides != guessed or any(system.get("contact") for system in systems.values())
        if (parsed.format == "asyncapi" or "events" in document) and affects_event_names:
            parsed = _read(upload, effective, before, systems)
            guessed = importers.guess_sides(parsed) or guessed
        document = importers.apply_sides(parsed.document, guessed, effective.sides, systems)
        repeated_imports.drop_catalog_details(document, before, systems)
        document = event_answers.apply(document, effective.topic, effective.envelope, effective.sides)
    if answers is None:
        purpose = "" if draft else document.get("overview", {}).get("purpose", "")
        contract = _find_target_contract(document, before)
        effective = replace(effective, name=parsed.title, purpose=purpose, contract=contract)
    ticked = [copy.deepcopy(offer.document) for offer in parsed.suggestions if offer.key in effective.accepted]
    _match_systems(document, parsed.spellings)
    answered = importers.merge(
        _apply_answers(document, effective, asks_for_purpose=not before and _asks_for_purpose(parsed)), *ticked
    )
    document = answered.document
    asked_roles = ROLES if guessed else ()
    if parsed.format == "markdown":
        parties = (*documents.parse(parsed.document).parties, *(before.parties if before else ()))
        stated = {party.role: party.system for party in reversed(parties) if party.role and party.system}
        asked_roles = tuple(role for role in ROLES if role not in stated)
        document = _add_sides(document, stated, effective.sides) if asked_roles or ticked else document
    document = updates.rename_contract(document, effective.contract) if _has_one_contract(document) else document
    _assign_teams(document, effective.teams)
    document, effective = _follow_previous_imports(draft, parsed, document, effective)
    environments = starting.load_environments()
    draft_urls = {contract.name: contract.base_urls for contract in before.contracts} if before else {}
    for imported_contract in document.get("contracts", []):
        draft_rows = draft_urls.get(imported_contract.get("name"), ())
        parsed = place_base_urls(parsed, imported_contract, draft_rows, environments)
    if ticked and not (before and before.overview.type):
        document = _add_implied_type(document)
    merged = importers.merge(documents.dump(before) if before else {}, document, take=effective.take)
    if before and parsed.descriptions:
        merged = replace(merged, document=protect_merged(merged.document, document))
    return Preview(
        upload,
        effective,
        parsed,
        asked_roles,
        before,
        imported=documents.parse(document),
        record=documents.parse(merged.document),
        conflicts=merged.conflicts,
        contradictions=answered.conflicts,
    )


def _follow_previous_imports(
    draft: Revision | None, parsed: ImportResult, document: dict[str, Any], answers: Answers
) -> tuple[dict[str, Any], Answers]:
    """Servers keep their environments, and values that no one has edited follow the file unless the user objects."""
    if draft is None:
        return document, answers
    take = dict(answers.take)
    for stored in repeated_imports.load_previous_documents(draft, parsed, document):
        current = documents.dump(draft.record)
        previous, document = align_environments(current, stored, document)
        take = repeated_imports.choose_unedited(current, previous, document) | take
    return document, replace(answers, take=take)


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


def _read(
    upload: Upload,
    answers: Answers,
    before: DesignRecord | None,
    systems: Mapping[str, Mapping[str, str]] | None = None,
) -> ImportResult:
    contacts = [(systems or {}).get(slug, {}).get("contact", "") for slug in (answers.own, answers.other)]
    emails = re.findall(r"[\w.+-]{1,64}@[\w.-]{1,200}\w", " ".join(contacts))
    domain = next((owner for email in emails if (owner := importers.guess_domain(email, []))), "")
    only = (*answers.only, *uploads.split_selection(answers.paths))
    sides = answers.sides if answers.own else Sides()
    options = ImportOptions(only=only, without=answers.without, main=answers.main, sides=sides, domain=domain)
    options = replace(options, ticked_lines=answers.ticked_lines)
    parsed = uploads.read(bytes(upload.content), upload.filename, answers.format or upload.format, options)
    return keep_stated_values(parsed, [event.name for event in before.events] if before else ())


def _guess_answers(answers: Answers, guessed: Sides, parsed: ImportResult, before: DesignRecord | None) -> Answers:
    """Take the parties from the draft, or else guess them from the file and match them with the catalog."""
    role: Role = guessed.described or "provider"
    systems_by_role = {party.role: party.system or "" for party in reversed(before.parties)} if before else {}
    # If no slug can be made from the title, the importer's guess is a generic word, which names no system.
    guess = guessed.own if names.slugify(parsed.title) or not parsed.title else ""
    own_system = systems_by_role.get(role) or find_closest_system(guess, System.objects.values_list("slug", flat=True))
    other_system = systems_by_role.get("consumer" if role == "provider" else "provider", "")
    return replace(answers, own=own_system, other=other_system, described=role)


def find_closest_system(guess: str, slugs: Iterable[str]) -> str:
    """Return the system in the catalog that best matches a guess, or the guess itself if none is close."""
    stems = {slug: _strip_common_words(slug) for slug in slugs}
    if guess in stems or not _strip_common_words(guess):
        return guess
    close_stems = difflib.get_close_matches(_strip_common_words(guess), list(stems.values()), n=2, cutoff=0.85)
    matches = [slug for slug, stem in stems.items() if close_stems and stem == close_stems[0]]
    return matches[0] if len(matches) == 1 else guess


def _strip_common_words(slug: str) -> str:
    return "-".join(word for word in slug.split("-") if word not in COMMON_WORDS)


def _load_systems(*slugs: str) -> dict[str, dict[str, str]]:
    """Return the team and contact of the systems that are in the catalog."""
    rows = System.objects.filter(slug__in=list(filter(None, slugs))).select_related("team")
    return {
        system.slug: {"team": system.team.slug, **({"contact": system.team.contact} if system.team.contact else {})}
        for system in rows
        if system.team
    }


def _assign_teams(document: dict[str, Any], team_slugs: Mapping[str, str]) -> None:
    teams = Team.objects.in_bulk(list(filter(None, map(names.derive_slug, team_slugs.values()))), field_name="slug")
    for party in document.get("parties", []):
        if team := teams.get(team_slugs.get(party.get("system"), "")):
            party["team"] = team.slug
            party |= {"contact": team.contact} if team.contact and "contact" not in party else {}


def _match_systems(document: dict[str, Any], spellings: Mapping[str, str]) -> None:
    """Put in the slugs that the catalog has for these names, which need not follow from them."""
    for part, key in itertools.product(document.get("parties", []) + document.get("contracts", []), ("system", *ROLES)):
        if (name := spellings.get(part.get(key))) and (slug := _find_system_slug(name)) != name:
            part[key] = slug


def _find_target_contract(document: dict[str, Any], before: DesignRecord | None) -> str:
    """Find the draft's contract that matches the file's, by its name or else as the only one with its protocol."""
    contracts = document.get("contracts", [])
    if before is None or not _has_one_contract(document):
        return ""
    candidates = [
        contract.name or "" for contract in before.contracts if contract.protocol == contracts[0].get("protocol")
    ]
    matches = [name for name in candidates if name == contracts[0]["name"]] or candidates
    return matches[0] if len(matches) == 1 else ""


def _asks_for_purpose(parsed: ImportResult) -> bool:
    """The description of an API only proposes a purpose."""
    return bool(parsed.descriptions) or "purpose" not in parsed.document.get("overview", {})


def _apply_answers(document: dict[str, Any], answers: Answers, *, asks_for_purpose: bool) -> dict[str, Any]:
    updated = dict(document)
    overview = {"type": answers.type, "criticality": answers.criticality, "impact_if_down": answers.impact}
    if asks_for_purpose:
        # The form was prefilled with the purpose from the file, so its value replaces that purpose even if it is empty.
        updated["overview"] = {name: value for name, value in updated.get("overview", {}).items() if name != "purpose"}
        overview["purpose"] = answers.purpose
    for section, values in (("overview", overview), ("sla", {"rto": answers.rto, "rpo": answers.rpo})):
        answered = {name: value for name, value in values.items() if value}
        updated |= {section: {**updated.get(section, {}), **answered}} if answered else {}
    return updated


def _add_sides(document: dict[str, Any], stated: Mapping[Role, str], typed: Sides) -> dict[str, Any]:
    """Name the parties that a design document leaves open."""
    answered = {role: getattr(typed, role) for role in ROLES if getattr(typed, role) and role not in stated}
    parties = [party for party in document.get("parties", []) if party.get("role") not in answered]
    parties += [{"role": role, "system": system} for role, system in answered.items()]
    details = _load_systems(*(party.get("system", "") for party in parties))
    sides = {party["role"]: party.get("system") for party in reversed(parties) if "role" in party} | dict(stated)
    return document | {
        "parties": [details.get(party.get("system", ""), {}) | party for party in parties],
        "contracts": [sides | contract for contract in document.get("contracts", [])],
    }


def _add_implied_type(document: dict[str, Any]) -> dict[str, Any]:
    """Suggestions fill one contract, so its protocol decides an open type."""
    protocol = next((contract.get("protocol") for contract in document.get("contracts", [])), "")
    if protocol not in TYPE_OF_PROTOCOL or "topics" in document or "events" in document:
        return document
    return document | {"overview": {"type": TYPE_OF_PROTOCOL[protocol]} | document.get("overview", {})}


def _has_one_contract(document: dict[str, Any]) -> bool:
    """Whether the document has one contract, apart from that of its webhooks."""
    contract_names = [contract.get("name") for contract in document.get("contracts", [])]
    return any(contract_names[:1]) and contract_names[1:] in ([], [f"{contract_names[0]}-webhooks"])


# --- how it is shown --------------------------------------------------------------------------------------------------


class FileLines:
    """The lines of an uploaded file, or of the files in an archive. Files that can't be read have none."""

    def __init__(self, content: bytes) -> None:
        self._lines: dict[str, list[str]] = {}
        self._folder = Folder({})
        with suppress(InvalidRecord):
            self._folder = Folder.from_upload(content, "")

    def get(self, file: str) -> list[str]:
        path = file if self._folder.main is None else self._folder.main
        if path in self._folder.files and path not in self._lines:
            with suppress(InvalidRecord):
                self._lines[path] = self._folder.read_text(path).split("\n")
        return self._lines.get(path, [])


@dataclass(frozen=True, slots=True)
class Reason:
    """A reason why something was not imported, and the affected lines."""

    text: str
    kind: str
    lines: tuple[tuple[int, str, str], ...]
    """The number, text and file of each line."""
    more: int
    """The number of lines that are not shown."""


def group_by_reason(notes: Iterable[Note], files: FileLines) -> list[Reason]:
    """Group what was not imported by reason, each with its first lines from the file."""
    grouped: dict[tuple[str, str], set[tuple[str, int]]] = defaultdict(set)
    for note in notes:
        grouped[note.kind, note.text].add((note.file, note.line or 0))
    return [
        Reason(text, kind, tuple(_quote_lines(sorted(places), files)), max(len(places) - MAX_LINES_PER_REASON, 0))
        for (kind, text), places in grouped.items()
    ]


def _quote_lines(places: list[tuple[str, int]], files: FileLines) -> Iterator[tuple[int, str, str]]:
    for file, number in places[:MAX_LINES_PER_REASON]:
        lines = files.get(file)
        text = lines[number - 1].strip() if number and number <= len(lines) else ""
        yield number, text if len(text) <= MAX_LINE_LENGTH else f"{text[:MAX_LINE_LENGTH]}…", file


@dataclass(frozen=True, slots=True)
class ImportedSection:
    """What was imported into one section of the record, in the order of the file."""

    section: str
    label: str
    names: tuple[str, ...]
    notes: tuple[Note, ...]

    @property
    def guesses(self) -> tuple[Note, ...]:
        """Values that the user should check."""
        return tuple(note for note in self.notes if note.kind == "guessed")


def list_imported_sections(parsed: ImportResult, record: DesignRecord) -> list[ImportedSection]:
    """Return the sections that the file contributes to, each with its content."""
    notes: dict[str, list[Note]] = defaultdict(list)
    shown_lines: set[int] = set()
    for block in parsed.setting_blocks:
        shown_lines.update(setting.line for setting in block.settings)
    for note in parsed.understood:
        if note.kind == "guessed" or note.line not in shown_lines:
            notes[re.split(r"[.\[]", note.target_pointer, maxsplit=1)[0]].append(note)
    sections = []
    for entry in build_outline(record):
        part = documents.dump(getattr(record, entry.section))
        stated_fields = tuple(map(labels.format_field, part)) if isinstance(part, dict) else ()
        section_notes = tuple(notes[entry.section])
        sections.append(ImportedSection(entry.section, entry.label, entry.names or stated_fields, section_notes))
    return sections


@dataclass(frozen=True, slots=True)
class SectionSummary:
    """A section with a short summary."""

    label: str
    count: int
    words: tuple[str, ...]


def summarize_missing(findings: Iterable[Finding], severity: Severity) -> list[SectionSummary]:
    """Summarize what is still missing in each section."""
    grouped: dict[str, list[str]] = defaultdict(list)
    for finding in findings:
        if finding.severity == severity:
            grouped[finding.section].append(finding.message)
    return [
        SectionSummary(
            labels.format_field(section) or "The whole",
            len(messages),
            tuple(shorten(list(dict.fromkeys(messages)), MAX_ITEMS, "findings")),
        )
        for section, messages in grouped.items()
    ]


def annotate_lines(
    parsed: ImportResult, file: str, lines: list[str], numbers: range
) -> list[tuple[int, str, list[Note]]]:
    """Return the number, the text and the notes of each of these lines."""
    notes: dict[int | None, list[Note]] = defaultdict(list)
    for note in (*parsed.understood, *parsed.left_out):
        if note.file == file:
            notes[note.line].append(note)
    return [(number, lines[number - 1][:1_000], shorten(notes[number], MAX_ITEMS, "notes")) for number in numbers]


def _find_system_slug(name: str) -> str:
    systems = [] if is_slug(name) else list(System.objects.filter(name__iexact=name)[:2])
    return systems[0].slug if len(systems) == 1 else name
