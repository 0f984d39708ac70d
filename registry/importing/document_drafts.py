"""Creates or fills the drafts of a batch of documents, each in its own step."""

import copy
from collections.abc import Callable, Collection, Mapping
from dataclasses import asdict, dataclass, field, replace
from typing import Any

from django.db import transaction
from django.db.models import Q

from registry.access import permissions
from registry.authoring import attachments, integrations, revisions, starting, uploads
from registry.design.phrases import format_count
from registry.design.record import documents
from registry.design.record.findings import Problem
from registry.design.record.system_names import SystemNames
from registry.design.writing import essentials
from registry.design.writing.renames import rename_systems
from registry.importers import ImportResult
from registry.importers.documents.design_document import MARKDOWN
from registry.importers.text_settings import list_text_settings
from registry.importing import applying, document_landings, document_links
from registry.importing.document_batches import ROLES, Batch
from registry.importing.document_proposals import RENAME
from registry.models import Integration, Person, Upload, locks
from registry.support.errors import DomainError, Invalid
from registry.support.names import derive_slug
from registry.support.validation import clean_line

NEW = "~new"
"""The target of a document that becomes a new integration."""
Values = dict[str, Any]


@dataclass(frozen=True, slots=True, kw_only=True)
class Owners:
    """Who owns the systems that have no team in the catalog, by their slugs."""

    teams: Mapping[str, str] = field(default_factory=dict)
    other_team: str = ""
    external: Collection[str] = ()


@dataclass(frozen=True, slots=True, kw_only=True)
class Row:
    """What was typed for one document."""

    path: str
    name: str
    systems: Mapping[str, str]
    """By role."""
    answers: essentials.Essentials
    settings_apply: bool = False
    """Whether the document's open settings always apply, whatever the words around them say."""
    target: str = NEW
    """The slug of the draft that it fills. Empty if that question has no answer."""
    taken: Collection[str] = ()
    """The keys of the differences in which the document's value replaces the draft's."""


@dataclass(frozen=True, slots=True, kw_only=True)
class LeftAsText:
    """How many values of a document filled no field, because they needed a decision."""

    settings: int
    urls: int
    differences: int = 0


def dump_answers(rows: list[Row], owners: Owners, encoding: str) -> Values:
    """Return what `BatchImport` takes."""
    return {"rows": [asdict(row) for row in rows], "owners": asdict(owners), "encoding": encoding}


class BatchImport:
    """The steps of a run. A refused document doesn't stop the others.

    By path, the outcome has the `problems` of refused documents, what was `left_as_text` in the others, and the
    drafts in which they have `landed`.
    """

    def __init__(self, upload: Upload, answers: Values) -> None:
        self.batch = Batch(upload, answers["encoding"])
        self.rows = [Row(**row | {"answers": essentials.Essentials(**row["answers"])}) for row in answers["rows"]]
        self.owners = Owners(**answers["owners"])
        created = self.batch.find_created()
        self.created_paths = created.keys()
        self.slugs = {row.path: row.target for row in self.rows if row.target not in ("", NEW)}
        self.slugs |= {path: integration.slug for path, integration in created.items()}

    def do_step(self, outcome: Values, report_progress: Callable[[int], None], *, by: Person) -> bool:
        done = outcome.get("done", 0)
        problems = outcome.setdefault("problems", {})
        if done == len(self.rows) and not outcome.get("is_linked"):
            _link_drafts(self.batch, outcome.get("landed", {}), by=by)
            outcome["is_linked"] = True
            return True
        if done == len(self.rows):
            if problems:
                raise DomainError(f"{format_count(len(problems), 'document')} could not be imported.")
            return False
        report_progress(done)
        row = self.rows[done]
        if row.path not in self.created_paths:
            try:
                if row.target == NEW:
                    left_as_text = create(self.batch, row, self.owners, by=by)
                else:
                    left_as_text = fill(self.batch, row, self.slugs, by=by)
                    outcome.setdefault("landed", {})[row.path] = row.target
                outcome.setdefault("left_as_text", {})[row.path] = asdict(left_as_text)
            except Invalid as error:
                problems[row.path] = [describe_problem(problem) for problem in error.problems]
        outcome["done"] = done + 1
        return True


def _link_drafts(batch: Batch, landed: Mapping[str, str], *, by: Person) -> None:
    """Point the links between the documents at their records.

    This comes last, because only then is it known which documents have a record.
    """
    slugs = {path: integration.slug for path, integration in batch.find_created(landed.items()).items()}
    editable = document_landings.select_with_draft(by=by).filter(slug__in=slugs.values())
    drafts = {integration.slug: integration.current for integration in editable}
    for path, slug in slugs.items():
        draft = drafts.get(slug)
        if draft and document_links.link_records(draft.document, batch, path, slugs) != draft.document:
            _, draft = locks.lock_revision(draft.pk)
            document = document_links.link_records(draft.document, batch, path, slugs)
            source = uploads.Source(path, batch.upload.sha256, MARKDOWN.name, ("notes", "attachments"))
            revisions.save(draft, document, by=by, if_match=draft.etag, source=source)


def describe_problem(problem: Problem) -> str:
    subject = problem.path.replace("_team", "'s team") or "file"
    return f"The {subject} {problem.message}. {problem.fix}"


def create(batch: Batch, row: Row, owners: Owners, *, by: Person) -> LeftAsText:
    """Create the draft with its new systems and teams, or nothing. Raises Invalid."""
    permissions.require_creator(by)
    missing = [subject for subject, text in {"name": row.name, **row.systems}.items() if not text.strip()]
    if missing:
        raise Invalid(Problem(subject, "is missing") for subject in missing)
    name = clean_line("name", row.name)
    systems = {role: clean_line(role, row.systems[role]) for role in ROLES}
    slug = derive_slug(name) or derive_slug(" to ".join(systems.values()))
    imported = batch.read(row.path, settings_apply=row.settings_apply)
    with transaction.atomic():
        if Integration.objects.filter(Q(slug=slug) | Q(name=name)).exists():
            raise Invalid([Problem("name", "is taken", RENAME)])
        remarks: list[str] = []
        document = _place_parties(imported, systems, owners, remarks, by)
        url_remarks = document_landings.take_out_open_urls(document)
        document_landings.add_remarks(document, remarks + url_remarks)
        record = revisions.parse(document)
        attachments.store_imported(imported.attachments, record)
        document = essentials.fill(record, slug, _keep_asked(row.answers, imported))
        source = uploads.Source(row.path, batch.upload.sha256, imported.format, tuple(document))
        integrations.create(name=name, slug=slug, document=document, by=by, source=source)
    return LeftAsText(settings=len(list_text_settings(record)), urls=len(url_remarks))


@transaction.atomic
def fill(batch: Batch, row: Row, slugs: Mapping[str, str], *, by: Person) -> LeftAsText:
    """Fill the blanks of the row's draft. Raises Invalid."""
    if not row.target:
        raise Invalid([Problem("choice", "is missing", "Choose where the document goes, or untick the file.")])
    _, draft = locks.lock_revision(document_landings.find_draft(row.target, by=by).pk)
    imported = batch.read(row.path, settings_apply=row.settings_apply, draft=draft.record)
    landing = document_landings.plan_landing(batch, row.path, imported, draft, taken=row.taken, slugs=slugs)
    applying.update_draft(landing.plan, draft, etag=draft.etag, by=by)
    kept_count = len(landing.differences.keys() - row.taken)
    return LeftAsText(settings=len(landing.plan.text_settings), urls=landing.url_count, differences=kept_count)


def _keep_asked(answers: essentials.Essentials, imported: ImportResult) -> essentials.Essentials:
    """Return the answers to what this document leaves open.

    An answer for all documents only applies to those that were asked.
    """
    open_subjects = essentials.list_open_choices(documents.parse(imported.document))
    return essentials.Essentials(**{subject: getattr(answers, subject) for subject in open_subjects})


def _place_parties(
    imported: ImportResult, systems: Mapping[str, str], owners: Owners, remarks: list[str], by: Person
) -> Values:
    """Return the document with its parties as in the catalog, which gets the new ones. Adds to `remarks`.

    The typed system takes the place of the document's first one in that role.
    """
    stated = copy.deepcopy(imported.document.get("parties", []))
    names = [imported.spellings.get(party.get("system"), party.get("system") or "") for party in stated]
    for role, name in systems.items():
        roles = [party.get("role") for party in stated]
        if role not in roles:
            stated.append({"role": role})
            names.append(name)
            continue
        position = roles.index(role)
        if names[position] and identify_system(names[position]) != identify_system(name):
            remarks.append(f"As the {role}, the document names {names[position]}.")
        names[position] = name
    sides = [_build_side(party.get("role"), name, owners) for party, name in zip(stated, names, strict=True)]
    resolved = starting.resolve_parties(sides, by=by)
    slugs = {party["role"]: party.get("system") for party in reversed(resolved)}
    if slugs["consumer"] == slugs["provider"]:
        raise Invalid([Problem("provider", "is the same system as the consumer", "Name two systems.")])
    new_slugs, parties = {}, []
    for party, in_catalog in zip(stated, resolved, strict=True):
        if party.get("system") and in_catalog.get("system"):
            new_slugs[party["system"]] = in_catalog["system"]
        if party.get("team") and in_catalog.get("team") and party["team"] != in_catalog["team"]:
            remarks.append(f"As the team of {in_catalog['system']}, the document names {party['team']}.")
        own = {name: party[name] for name in ("role", "contact") if party.get(name)}
        parties.append(party | in_catalog | {"role": None} | own)
    record = revisions.parse(imported.document)
    document: Values = copy.deepcopy(documents.dump(rename_systems(record, SystemNames(record, None), new_slugs)))
    for contract in document.get("contracts", ()):
        if not any(contract.get(role) for role in ROLES):
            contract |= {role: slugs[role] for role in ROLES}
        for role, other in (ROLES, ROLES[::-1]):
            if not contract.get(role) and contract.get(other) == slugs[other]:
                contract[role] = slugs[role]
    return document | {"parties": parties}


def identify_system(name: str) -> str:
    """Return the slug that the system has, or would get."""
    system = starting.find_system(name)
    return system.slug if system else derive_slug(name)


def _build_side(role: str | None, name: str, owners: Owners) -> starting.Side:
    side = starting.Side(role or "system", name)
    system = starting.find_system(name)
    if not name or (system and (system.team_id or system.is_external)):
        return side
    slug = system.slug if system else derive_slug(name)
    if system is None and slug in owners.external:
        return replace(side, team=owners.teams.get(slug, ""), is_external=True)
    return replace(side, team=owners.teams.get(slug) or owners.other_team)
