"""Previews an import: reads the file, adds the user's answers, merges the result with the draft, and compares them."""

import difflib
import re
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, field, replace
from typing import Any

from django.http import QueryDict

from console.authoring import progress
from registry import diff, importers, names, skeletons
from registry.importers import Description, Folder, ImportOptions, ImportResult, Note, Role, Sides, updates
from registry.merge import Conflict, Side
from registry.models import Revision, System, Upload
from registry.record import SECTIONS, DesignRecord, documents, labels
from registry.record.base import is_slug
from registry.record.findings import Finding, InvalidRecord, Severity
from registry.services.authoring import uploads

MAX_CHANGES = 300
MAX_ITEMS = 12
MAX_LINE_LENGTH = 160
MAX_LINES_OF_A_REASON = 5
LINES = ("name", "slug", "project", "purpose", "criticality", "impact", "rto", "rpo", "own", "other", "paths")
MENUS = ("described", "contract", "format", "main")
CHOICES = {
    "criticality": (
        ("critical", "Critical: the business stops"),
        ("high", "High: many people can't work"),
        ("medium", "Medium: noticed within a day"),
        ("low", "Low: it can wait"),
    ),
    "rto": (
        ("PT5M", "5 minutes"),
        ("PT15M", "15 minutes"),
        ("PT1H", "1 hour"),
        ("PT4H", "4 hours"),
        ("P1D", "1 day"),
        ("P3D", "3 days"),
    ),
    "rpo": (
        ("PT0S", "Nothing"),
        ("PT1M", "1 minute"),
        ("PT15M", "15 minutes"),
        ("PT1H", "1 hour"),
        ("P1D", "1 day"),
    ),
}
"""Questions with a single choice: the value in the record, and its label."""
MAX_ANSWER_LENGTH = 20_000
COMMON = ("api", "apis", "app", "service", "services", "kafka", "events", "rest", "grpc", "http", "svc", "server")
"""Words that are ignored when a system's name in a file is matched with the catalog."""


@dataclass(frozen=True, slots=True)
class Answers:
    """What the user answered in addition to the file. An empty string means no answer yet."""

    name: str = ""
    slug: str = ""
    project: str = ""
    criticality: str = ""
    purpose: str = ""
    impact: str = ""
    rto: str = ""
    rpo: str = ""
    own: str = ""
    other: str = ""
    described: str = ""
    contract: str = ""
    format: str = ""
    main: str = ""
    only: tuple[str, ...] = ()
    paths: str = ""
    """Tags or paths that were typed in addition to those in `only`."""
    usual: bool = True
    take: Mapping[str, Side] = field(default_factory=dict)

    @classmethod
    def of(cls, post: QueryDict) -> "Answers":
        """Read the answers from the preview's form."""
        given: dict[str, Any] = {
            name: post.get(name, "").replace("\x00", "").strip()[:MAX_ANSWER_LENGTH] for name in (*LINES, *MENUS)
        }
        given |= {name: suggested(given[name]) for name in ("own", "other", "contract")}
        for name, choices in CHOICES.items():
            given[name] = given[name] if given[name] in dict(choices) else ""
        only = tuple(each[:300].replace("\x00", "") for each in post.getlist("only")[:200])
        every = post.get("all")
        take: dict[str, Side] = {
            name.removeprefix("take:"): "theirs" if (every or value) == "theirs" else "mine"
            for name, value in post.items()
            if name.startswith("take:")
        }
        return cls(**given, only=only, usual="usual" in post, take=take)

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
    found: ImportResult
    asks_sides: bool
    before: DesignRecord | None
    imported: DesignRecord
    merged: DesignRecord
    record: DesignRecord
    conflicts: tuple[Conflict, ...]

    @property
    def document(self) -> dict[str, Any]:
        made: dict[str, Any] = documents.dump(self.record)
        return made

    @property
    def changes(self) -> list[diff.Change]:
        return diff.compare(self.before, self.record)

    @property
    def has_one_contract(self) -> bool:
        return _has_one_contract(self.found.document)

    @property
    def descriptions(self) -> list[Description]:
        """The API descriptions to keep, with the names that they have in the record."""
        guessed = importers.guess_sides(self.found) or Sides()
        name = self.answers.contract if self.has_one_contract else ""
        return [
            updates.adapt_description(each, guessed, self.answers.sides, name if "contracts" in each.document else "")
            for each in self.found.descriptions
        ]

    @property
    def usual(self) -> list[diff.Change]:
        """The default values, which neither the file nor the draft contains."""
        return diff.compare(self.merged, self.record)

    @property
    def source(self) -> uploads.Source:
        """The file, as recorded in the audit log."""
        touched = {each.section for each in self.changes}
        sections = tuple(each for each in SECTIONS if each in touched)
        return uploads.Source(self.upload.filename, self.upload.sha256, self.found.format, sections)


@uploads.convert_errors()
def preview(upload: Upload, answers: Answers | None, draft: Revision | None) -> Preview:
    """Preview the import with the answers so far, or with None when it is first opened. Raises Invalid for unreadable
    files.
    """
    before = draft.record if draft else None
    said = answers or Answers(format=upload.format, usual=draft is None)
    found = _read(upload, said)
    guessed = importers.guess_sides(found)
    document = found.document
    if guessed is not None:
        said = said if answers else _first_answers(said, guessed, found, before)
        known = _known(said)
        if (found.format == "asyncapi" or "events" in document) and _would_differ(said, guessed, known):
            found = _read(upload, said, known)
            guessed = importers.guess_sides(found) or guessed
        document = importers.apply_sides(found.document, guessed, said.sides, known)
    if answers is None:
        purpose = "" if draft else document.get("overview", {}).get("purpose", "")
        said = replace(said, name=found.title, purpose=purpose, contract=_target(document, before))
    document = _with_answers(document, said, before)
    merged = importers.merge(documents.dump(before) if before else {}, document, take=said.take)
    slug = draft.integration.slug if draft else said.slug or suggested(said.name) or "integration"
    whole = skeletons.apply_defaults(merged.document, slug, found.questions) if said.usual else merged.document
    return Preview(
        upload,
        said,
        found,
        guessed is not None,
        before,
        imported=documents.parse(document),
        merged=documents.parse(merged.document),
        record=documents.parse(whole),
        conflicts=merged.conflicts,
    )


def suggested(name: str) -> str:
    """Return a slug made from a name, or the name itself if it is a valid slug."""
    if is_slug(name):
        return name
    return names.slugify(name)


def _read(upload: Upload, said: Answers, known: Mapping[str, Mapping[str, str]] | None = None) -> ImportResult:
    contacts = [(known or {}).get(each, {}).get("contact", "") for each in (said.own, said.other)]
    domain = next((found for each in contacts if (found := importers.guess_domain(_mail(each), []))), "")
    only = (*said.only, *uploads.split_selection(said.paths))
    asked = ImportOptions(only=only, main=said.main, sides=said.sides if said.own else Sides(), domain=domain)
    return uploads.read(bytes(upload.content), upload.filename, said.format or upload.format, asked)


def _mail(contact: str) -> str:
    found = re.search(r"[\w.+-]{1,64}@[\w.-]{1,200}\w", contact)
    return found[0] if found else ""


def _would_differ(said: Answers, guessed: Sides, known: Mapping[str, Mapping[str, str]]) -> bool:
    """Whether the answers affect generated names of events, so that the file has to be read again."""
    return said.sides != guessed or any(each.get("contact") for each in known.values())


def _first_answers(said: Answers, guessed: Sides, found: ImportResult, before: DesignRecord | None) -> Answers:
    """Take the parties from the draft, or else guess them from the file and match them with the catalog."""
    role: Role = guessed.described or "provider"
    stated = {each.role: each.system or "" for each in reversed(before.parties)} if before else {}
    # If no slug can be made from the title, the importer's guess is a generic word, which names no system.
    guess = guessed.own if names.slugify(found.title) or not found.title else ""
    own = stated.get(role) or closest(guess, System.objects.values_list("slug", flat=True))
    other = stated.get("consumer" if role == "provider" else "provider", "")
    return replace(said, own=own, other=other, described=role)


def closest(guess: str, slugs: Iterable[str]) -> str:
    """Return the system in the catalog that best matches a guess, or the guess itself if none is close."""
    plain = {slug: _plain(slug) for slug in slugs}
    if guess in plain or not _plain(guess):
        return guess
    near = difflib.get_close_matches(_plain(guess), list(plain.values()), n=2, cutoff=0.85)
    named = [slug for slug, each in plain.items() if near and each == near[0]]
    return named[0] if len(named) == 1 else guess


def _plain(slug: str) -> str:
    return "-".join(each for each in slug.split("-") if each not in COMMON)


def _known(said: Answers) -> dict[str, dict[str, str]]:
    """Return the team and contact of the systems that are in the catalog."""
    rows = System.objects.filter(slug__in=[each for each in (said.own, said.other) if each]).select_related("team")
    return {
        each.slug: {"team": each.team.slug, **({"contact": each.team.contact} if each.team.contact else {})}
        for each in rows
        if each.team
    }


def _target(document: dict[str, Any], before: DesignRecord | None) -> str:
    """Find the draft's contract that matches the file's, by its name or else as the only one with its protocol."""
    contracts = document.get("contracts", [])
    if before is None or not _has_one_contract(document):
        return ""
    alike = [each.name or "" for each in before.contracts if each.protocol == contracts[0].get("protocol")]
    return contracts[0]["name"] if contracts[0]["name"] in alike else alike[0] if len(alike) == 1 else ""


def _with_answers(document: dict[str, Any], said: Answers, before: DesignRecord | None) -> dict[str, Any]:
    made = dict(document)
    overview = {"criticality": said.criticality, "impact_if_down": said.impact}
    if before is None:
        # The form was prefilled with the purpose from the file, so its value replaces that purpose even if it is empty.
        made["overview"] = {name: value for name, value in made.get("overview", {}).items() if name != "purpose"}
        overview["purpose"] = said.purpose
    for section, values in (("overview", overview), ("sla", {"rto": said.rto, "rpo": said.rpo})):
        given = {name: value for name, value in values.items() if value}
        made |= {section: {**made.get(section, {}), **given}} if given else {}
    return updates.rename_contract(made, said.contract) if _has_one_contract(made) else made


def _has_one_contract(document: dict[str, Any]) -> bool:
    """Whether the document has one contract, apart from that of its webhooks."""
    named = [each.get("name") for each in document.get("contracts", [])]
    return any(named[:1]) and named[1:] in ([], [f"{named[0]}-webhooks"])


# --- how it is shown --------------------------------------------------------------------------------------------------


class FileLines:
    """The lines of an uploaded file, or of the files in an archive. Files that can't be read have none."""

    def __init__(self, content: bytes) -> None:
        self._lines: dict[str, list[str]] = {}
        self._folder = Folder({})
        with suppress(InvalidRecord):
            self._folder = Folder.from_upload(content, "")

    def of(self, file: str) -> list[str]:
        path = file if self._folder.main is None else self._folder.main
        if path in self._folder.files and path not in self._lines:
            with suppress(InvalidRecord):
                self._lines[path] = self._folder.text(path).split("\n")
        return self._lines.get(path, [])


@dataclass(frozen=True, slots=True)
class Reason:
    """A reason why something was not imported, and the affected lines."""

    text: str
    kind: str
    count: int
    lines: tuple[tuple[int, str, str], ...]
    """The number, text and file of each line."""

    @property
    def more(self) -> int:
        """The number of lines that are not shown."""
        return self.count - len(self.lines)


def reasons(notes: Iterable[Note], files: FileLines) -> list[Reason]:
    """Group what was not imported by reason, each with its first lines from the file."""
    grouped: dict[tuple[str, str], list[tuple[str, int]]] = defaultdict(list)
    for note in notes:
        grouped[note.kind, note.text].append((note.file, note.line or 0))
    return [
        Reason(text, kind, len(set(at)), tuple(_shown_lines(sorted(set(at)), files)))
        for (kind, text), at in grouped.items()
    ]


def _shown_lines(places: list[tuple[str, int]], files: FileLines) -> Iterator[tuple[int, str, str]]:
    for file, number in places[:MAX_LINES_OF_A_REASON]:
        lines = files.of(file)
        text = lines[number - 1].strip() if number and number <= len(lines) else ""
        yield number, text if len(text) <= MAX_LINE_LENGTH else f"{text[:MAX_LINE_LENGTH]}…", file


@dataclass(frozen=True, slots=True)
class Understood:
    """What was imported into one section of the record, in the order of the file."""

    section: str
    label: str
    names: tuple[str, ...]
    notes: tuple[Note, ...]

    @property
    def guesses(self) -> tuple[Note, ...]:
        """Values that the user should check."""
        return tuple(each for each in self.notes if each.kind == "guessed")


def understood(found: ImportResult, record: DesignRecord) -> list[Understood]:
    """Return the sections that the file contributes to, each with its content."""
    notes: dict[str, list[Note]] = defaultdict(list)
    for note in found.understood:
        notes[re.split(r"[.\[]", note.target_pointer, maxsplit=1)[0]].append(note)
    return [
        Understood(each.section, each.label, each.names or _stated(record, each.section), tuple(notes[each.section]))
        for each in progress.outline(record)
    ]


def _stated(record: DesignRecord, section: str) -> tuple[str, ...]:
    """Return the stated fields of a section, unless the section is a list."""
    part = documents.dump(getattr(record, section))
    return tuple(labels.format_field(name) for name in part) if isinstance(part, dict) else ()


@dataclass(frozen=True, slots=True)
class Share:
    """A section with a short summary."""

    label: str
    count: int
    words: tuple[str, ...]


def by_section(changes: Iterable[diff.Change]) -> list[Share]:
    """Summarize the changes in each section. A field that changed in several items is listed once, with a count."""
    fields: dict[str, Counter[str]] = defaultdict(Counter)
    items: dict[str, list[str]] = defaultdict(list)
    for each in changes:
        name = each.label.rpartition(" › ")[2]
        fields[each.section][name] += 0 if isinstance(each.after, dict) else 1
        items[each.section] += [name] if isinstance(each.after, dict) else []
    return [
        Share(labels.format_field(section), counts.total() + len(items[section]), _counted(counts, items[section]))
        for section, counts in fields.items()
    ]


def _counted(fields: Counter[str], items: list[str]) -> tuple[str, ...]:
    counted = [
        f"{word} ({count} times)" if count > 1 else word for word, count in fields.most_common(MAX_ITEMS) if count
    ]
    named, more = ", ".join(items[:3]), len(items) - 3
    return (*counted, *([f"{named} and {more} more" if more > 0 else named] if items else []))


def missing(findings: Iterable[Finding], severity: Severity) -> list[Share]:
    """Summarize what is still missing in each section."""
    grouped: dict[str, list[str]] = defaultdict(list)
    for each in findings:
        if each.severity == severity:
            grouped[each.section].append(each.message)
    return [
        Share(labels.format_field(section) or "The whole", len(words), tuple(dict.fromkeys(words))[:MAX_ITEMS])
        for section, words in grouped.items()
    ]


@dataclass(frozen=True, slots=True)
class Line:
    """A line of the file, and how its content was imported."""

    number: int
    text: str
    notes: tuple[Note, ...]


def with_notes(found: ImportResult, file: str, lines: list[str], first: int, last: int) -> list[Line]:
    """The lines from `first` to `last`, each with its notes."""
    notes: dict[int | None, list[Note]] = defaultdict(list)
    for each in (*found.understood, *found.left_out):
        if each.file == file:
            notes[each.line].append(each)
    return [
        Line(number, lines[number - 1][:1_000], tuple(notes[number][:MAX_ITEMS])) for number in range(first, last + 1)
    ]
