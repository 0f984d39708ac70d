"""Many design documents in one upload: stores them, and reads what the table shows of each."""

import re
import time
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field, replace
from functools import cache as memoize

from django.core.cache import cache
from django.db.models import QuerySet

from registry.access import permissions, withholding
from registry.authoring import uploads
from registry.catalog.catalog_names import find_slugs
from registry.design.phrases import keep_first
from registry.design.record import DesignRecord, documents
from registry.design.record.findings import InvalidRecord, Problem
from registry.design.writing import essentials
from registry.importers import Folder, ImportOptions, ImportResult, many_documents
from registry.importers.documents.design_document import MARKDOWN
from registry.importers.many_files import read_main_file
from registry.importers.reading import archives
from registry.importers.reading.folders import MainFile
from registry.importers.text_settings import list_text_settings
from registry.models import Event, Integration, Person, Upload
from registry.models.audit import IMPORTED
from registry.support.errors import Invalid
from registry.support.validation import truncate

FORMAT = "documents"
ROLES = ("consumer", "provider")
MAX_DOCUMENTS = 200
MAX_OTHER_FILES = 200
"""Further files that are no documents are only counted."""
MAX_REMARKS = 20
MAX_QUOTATION_LENGTH = 500
BEGINNING_LENGTH = 1_000
MAX_TEXT_LENGTH = 20_000
_LINK = re.compile(r"\[[^\[\]\n]*+\]\([^()\n]*+\)|<a\s.{0,500}?</a>|(?:https?://|data:)\S+")
_FRONT_MATTER = re.compile(r"(?s)---\s*\n(.*?)\n(?:---|\.\.\.)")
_ID_LINE = re.compile(r"(?im)^(?:id|key|(?:integration|interface)(?:[_ -]?id)?) *:(.*)")
MAX_SECONDS = 40
"""A request stops reading after this time, and the next one goes on. Proxies often wait for a minute."""


@dataclass(frozen=True, slots=True)
class StatedParty:
    """A party with the names that the document writes."""

    role: str
    system: str
    team: str


@dataclass(frozen=True, slots=True, kw_only=True)
class Outline:
    """What a file states, or the `problem` because of which it can't become a draft here."""

    name: str = ""
    parties: list[StatedParty] = field(default_factory=list)
    open_choices: list[str] = field(default_factory=list)
    """The names of the essential answers that the document doesn't give."""
    open_settings: dict[int, str] = field(default_factory=dict)
    """By line, the settings that stay text unless a person says that they always apply."""
    text_settings: list[str] = field(default_factory=list)
    """The settings that stay text in any case."""
    stated_ids: str = ""
    """What its front matter gives as its ID."""
    limiting_words: list[str] = field(default_factory=list)
    """The text that may limit those settings."""
    remarks: list[str] = field(default_factory=list)
    beginning: str = ""
    """The start of its text, from which a person can tell the systems."""
    text: str = ""
    """In which it may name its integration. Links are left out, because they name others."""
    problem: str = ""
    is_description: bool = False

    def find_system(self, role: str) -> str:
        return next((party.system for party in self.parties if party.role == role), "")


def store(files: Sequence[tuple[str, bytes]], *, by: Person, min_count: int = 2) -> Upload | None:
    """Store the files, or the one zip archive, if they have enough documents. Raises Invalid for too many."""
    permissions.require_creator(by)
    if len(files) == 1:
        name, content = files[0]
        with uploads.convert_errors(name):
            folder = Folder.from_upload(content, name)
    else:
        name, content = f"{len(files):,} files", b""
        folder = Folder(many_documents.number_namesakes(files))
        folder.is_upload = True
    count = sum(many_documents.is_document(folder, path) for path in folder.files)
    if count < min_count:
        return None
    if count <= MAX_DOCUMENTS:
        return uploads.store(content or archives.pack(folder.files.items()), filename=name, format=FORMAT, by=by)
    fix = "Import them in several parts, and API descriptions on their own."
    raise Invalid([Problem("The upload", f"has {count:,} documents; the limit is {MAX_DOCUMENTS}", fix)])


class Batch:
    """A stored upload, for the time of one request or one turn of the worker."""

    def __init__(self, upload: Upload, encoding: str) -> None:
        self.upload = upload
        self.folder = Folder.from_upload(bytes(upload.content), upload.filename, encoding)
        paths = sorted(self.folder.files)
        self.documents = [path for path in paths if many_documents.is_document(self.folder, path)]
        others = sorted(set(paths).difference(self.documents))
        others = [path for path in others if not path.lower().endswith(many_documents.ASSET_ENDINGS)]
        self.paths = self.documents + others[:MAX_OTHER_FILES]
        self._options = ImportOptions(find_slugs=memoize(find_slugs))

    def read(self, path: str, *, settings_apply: bool = False, draft: DesignRecord | None = None) -> ImportResult:
        """Read a document, with all its open settings or none. `draft` is the one that it fills. Raises Invalid."""
        options = self._options
        if draft and (len(draft.contracts) > 1 or (not draft.contracts and (draft.topics or draft.events))):
            options = replace(options, has_only_contract=False)
        with uploads.convert_errors():
            imported = read_main_file(MainFile(self.folder, path), MARKDOWN.name, options)
            if settings_apply and (ticked_lines := frozenset(find_open_settings(imported))):
                options = replace(options, ticked_lines=ticked_lines)
                imported = read_main_file(MainFile(self.folder, path), MARKDOWN.name, options)
        return imported

    def load_outlines(self) -> list[Outline | None]:
        """Return an outline for each path, or None if there was no time to read it yet."""
        prefix = withholding.build_cache_key(f"page-outlines:{self.upload.pk}:{self.folder.encoding}")
        keys = [f"{prefix}:{position}" for position in range(len(self.paths))]
        outlines = cache.get_many(keys)
        deadline = time.monotonic() + MAX_SECONDS
        new_outlines: dict[str, Outline] = {}
        for key, path in zip(keys, self.paths, strict=True):
            if key not in outlines and (time.monotonic() < deadline or not new_outlines):
                new_outlines[key] = self._build_outline(path)
        if new_outlines:
            cache.set_many(new_outlines, uploads.RETENTION.total_seconds())
        outlines |= new_outlines
        return [outlines.get(key) for key in keys]

    def _build_outline(self, path: str) -> Outline:
        if many_documents.is_description(self.folder, path):
            return Outline(problem="It is an API description or a record. Import it on its own.", is_description=True)
        try:
            if path not in self.documents:
                self.folder.decode(path)
                return Outline(problem="It is no document in Word, Markdown, HTML or text.")
            imported = self.read(path)
        except (Invalid, InvalidRecord) as error:
            problem = error.problems[0]
            return Outline(problem=f"The file {problem.message}. {problem.fix}")
        text = "\n\n".join(note.get("text") or "" for note in imported.document.get("notes", ()))
        record = documents.parse(imported.document)
        source = self.folder.decode(path)
        front_matter = _FRONT_MATTER.match(source[:MAX_TEXT_LENGTH])
        return Outline(
            name=imported.title,
            parties=list_parties(imported),
            open_choices=essentials.list_open_choices(record),
            open_settings=find_open_settings(imported),
            text_settings=omit_open_settings(list_text_settings(record), imported),
            stated_ids=" | ".join(_ID_LINE.findall(front_matter[1])) if front_matter else "",
            limiting_words=_cut_list(_list_limiting_words(imported)),
            remarks=_cut_list([note.text for note in imported.left_out if note.kind == "left"]),
            beginning=truncate(text.strip(), BEGINNING_LENGTH),
            text=_LINK.sub("|", source)[:MAX_TEXT_LENGTH],
        )

    def find_created(self, landed: Iterable[tuple[str, str]] = ()) -> dict[str, Integration]:
        """Return the integrations that the uploader has made or filled from these files, by path.

        A document that adds nothing to its draft leaves no event, so a run says where its documents have `landed`.
        """
        events = self._select_events().filter(kind__in=("integration.created", IMPORTED))
        slugs = {event.details.get("imported", {}).get("filename"): event.chain for event in events} | dict(landed)
        integrations = Integration.objects.only("slug", "name").in_bulk(slugs.values(), field_name="slug")
        return {path: integrations[slug] for path, slug in slugs.items() if slug in integrations}

    def find_new_slugs(self) -> set[str]:
        """Return the integrations that this upload has created."""
        events = self._select_events().filter(kind="integration.created", at__gte=self.upload.created_at)
        return set(events.values_list("chain", flat=True))

    def _select_events(self) -> QuerySet[Event]:
        return Event.objects.filter(actor=self.upload.person_id, data__contains=self.upload.sha256)


def list_parties(imported: ImportResult) -> list[StatedParty]:
    parties = []
    for party in imported.document.get("parties", ()):
        if system := party.get("system"):
            team = party.get("team") or ""
            system_name, team_name = imported.spellings.get(system, system), imported.spellings.get(team, team)
            parties.append(StatedParty(party.get("role") or "", system_name, team_name))
    return parties


def find_open_settings(imported: ImportResult) -> dict[int, str]:
    """Return the settings that nearby words may limit, by line."""
    quotations = {}
    for block in imported.setting_blocks:
        for setting in block.settings if block.needs_ticks else ():
            quotations[setting.line] = truncate(setting.quotation, MAX_QUOTATION_LENGTH)
    return quotations


def omit_open_settings(text_settings: list[str], imported: ImportResult) -> list[str]:
    """Return the settings that stay text, apart from those that only wait for a tick."""
    open_settings = set(find_open_settings(imported).values())
    quotations = [truncate(quotation, MAX_QUOTATION_LENGTH) for quotation in text_settings]
    return [quotation for quotation in quotations if quotation not in open_settings]


def _list_limiting_words(imported: ImportResult) -> list[str]:
    quotations = {}
    for block in imported.setting_blocks:
        for row in block.rows:
            if row.line in block.word_lines:
                quotations[row.line] = truncate(row.quotation, MAX_QUOTATION_LENGTH)
    return [quotations[line] for line in sorted(quotations)]


def _cut_list(texts: list[str]) -> list[str]:
    return keep_first(texts, MAX_REMARKS, "And {} more. Import it on its own to see all.")
