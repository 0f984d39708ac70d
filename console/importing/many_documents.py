"""Many design documents become or fill many drafts: one table previews them, and one button imports them.

A document's outline is a summary of what was read from it. `typed` has the form's fields, whose names end with the
number of their row.
"""

import re
import time
import uuid
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import redirect, render
from django.urls import reverse
from django.views.decorators.http import require_http_methods, require_POST

from console.change_sets import blanks
from console.change_sets.blanks import Blank, TeamBlank
from console.current_user import get_user
from console.forms.action_forms import ActionForm
from console.forms.uploads import read_files
from console.importing import imports
from console.importing.answer_forms import changes_encoding, read_encoding
from console.lists.listings import clean_param, format_keys
from console.requests import PageRequest
from registry.access import permissions
from registry.authoring import uploads
from registry.design.merge import Conflict
from registry.design.phrases import format_count, join_words, keep_first
from registry.design.writing.essentials import CHOICES, Essentials
from registry.importers.reading import encodings
from registry.importing import (
    document_batches,
    document_drafts,
    document_landings,
    document_proposals,
    document_targets,
    runs,
)
from registry.importing.document_batches import ROLES, Batch, Outline
from registry.importing.document_drafts import NEW
from registry.importing.document_targets import Proposal, Target
from registry.models import ImportRun, Integration, Person, System, Team
from registry.support.errors import DomainError, Invalid

MAX_SUGGESTIONS = 500
MAX_OPTIONS = 20_000
"""In all menus of the table together. The drafts that match a document are always offered."""
MAX_NAMED_FILES = 5
MAX_TYPED_LENGTH = 1_000
ENCODING_CHANGED = "The names were read again in that encoding. Check them, and import them."
TARGET_CHANGED = "An integration already has the systems that you typed. Check where the documents go, and import them."
_READ_FROM_FILES = re.compile(r"(?:name|consumer|provider)-\d|team-of-")
TEXT_WARNINGS = {
    "settings": ("setting", "which services don't follow"),
    "urls": ("URL", "because the environment isn't known"),
    "differences": ("value", "because the draft has another"),
}


@dataclass(slots=True, kw_only=True)
class Row:
    """A file of the table. Without an `outline`, it isn't read yet."""

    number: int
    path: str
    outline: Outline | None
    created: Integration | None
    """The integration that the document has created or filled."""
    texts: dict[str, str] = field(default_factory=dict)
    """The name and the two systems."""
    blanks: list[Blank] = field(default_factory=list)
    is_ticked: bool = True
    settings_apply: bool = False
    """Whether the user has ticked that the settings which the text around them may restrict apply all the same."""
    problems: list[str] = field(default_factory=list)
    proposal: Proposal = field(default_factory=lambda: Proposal((), ""))
    target: str = NEW
    """A draft's slug, or empty while that is a question."""
    has_unseen_match: bool = False
    """Whether a draft matches now, although the page proposed a new integration."""
    other_targets: list[Target] = field(default_factory=list)
    differences: list[tuple[str, Conflict, bool]] = field(default_factory=list)
    """Each with its key, and whether the document's value is ticked."""
    party_remarks: list[str] = field(default_factory=list)
    text_settings: list[str] = field(default_factory=list)
    """The settings that stay text in any case."""

    @property
    def is_new(self) -> bool:
        return self.is_open and self.target == NEW

    @property
    def proposed_target(self) -> str:
        if self.proposal.is_question:
            return ""
        return self.proposal.candidates[0].slug if self.proposal.candidates else NEW

    @property
    def needs_attention(self) -> bool:
        return self.is_open and bool(self.problems or self.has_unseen_match or not self.target)

    @property
    def is_open(self) -> bool:
        """Whether the document is read, and still waits to be imported."""
        return bool(self.outline and not self.outline.problem and not self.created)

    @property
    def has_open_settings(self) -> bool:
        return bool(self.is_open and self.outline and self.outline.open_settings)


def receive(request: PageRequest, typed: Mapping[str, Any]) -> HttpResponse | None:
    """Lead to the table if several documents were chosen in *New integration*. Raises Invalid if they are too many."""
    upload = document_batches.store(read_files(request), by=get_user(request))
    if upload is None:
        return None
    query = {"criticality-all": typed.get("criticality"), **{role: typed.get(role) for role in ROLES}}
    if any(value for name, value in typed.items() if name not in ("start", "criticality", *ROLES)):
        messages.info(request, "Of what you typed, only the two systems and the criticality apply to many documents.")
    query = {name: clean_param(text) for name, text in query.items() if text}
    return redirect(reverse("import-documents", args=[upload.pk], query=query))


@require_http_methods(["GET", "HEAD", "POST"])
def preview(request: PageRequest, upload: uuid.UUID) -> HttpResponse:
    batch = _find_batch(request, upload)
    if batch is None:
        return imports.render_expired(request, reverse("integration-new"))
    run = runs.find(batch.upload)
    if run and run.finished_at is None:
        return redirect("import-run", upload)
    typed = _read_typed(request)
    rows = _build_rows(request, batch, typed)
    _mark_name_conflicts(rows)
    return _render_table(request, batch, rows, typed)


@require_POST
def create(request: PageRequest, upload: uuid.UUID) -> HttpResponse:
    """Create or fill the drafts of the ticked rows."""
    batch = _find_batch(request, upload)
    if batch is None:
        return imports.render_expired(request, reverse("integration-new"))
    typed = _read_typed(request)
    rows = _build_rows(request, batch, typed)
    if changes_encoding(typed):
        return _render_table(request, batch, rows, typed, DomainError(ENCODING_CHANGED))
    if any(row.is_ticked and row.has_unseen_match for row in rows):
        return _render_table(request, batch, rows, typed, DomainError(TARGET_CHANGED))
    ticked_rows = _read_ticked_rows(batch, typed)
    answers = document_drafts.dump_answers(ticked_rows, _read_owners(typed), batch.folder.encoding) | {"form": typed}
    run = runs.start(batch.upload, document_batches.FORMAT, answers, total=len(ticked_rows))
    if run.finished_at is None:
        return redirect("import-run", upload)
    return show_outcome(request, run)


def show_outcome(request: PageRequest, run: ImportRun) -> HttpResponse:
    """Lead to the new drafts. The table comes back if a document was refused."""
    batch, typed = Batch(run.upload, run.answers["encoding"]), run.answers["form"]
    rows = _build_rows(request, batch, typed, run)
    problems = run.outcome.get("problems", {})
    for row in rows:
        row.problems = problems.get(row.path, [])
    created = {row.created for row in rows if row.created}
    refusal = runs.build_refusal(run)
    if not run.total:
        refusal = DomainError("No document is ticked.")
    if refusal or not created or any(row.outline is None for row in rows):
        _warn_of_text(request, rows, run)
        return _render_table(request, batch, rows, typed, refusal)
    message = f"{_count_drafts(created, batch)} from {batch.upload.filename}."
    messages.success(request, message, extra_tags="moved-in")
    _warn_of_text(request, rows, run)
    if paths := [row.path for row in rows if not row.created]:
        messages.warning(request, f"Not imported: {_name_first(paths)}.")
    return redirect(_build_list_url(rows))


def _count_drafts(integrations: set[Integration], batch: Batch) -> str:
    new_count = len(batch.find_new_slugs() & {integration.slug for integration in integrations})
    counts = {"new draft": new_count, "filled draft": len(integrations) - new_count}
    return join_words([format_count(count, noun) for noun, count in counts.items() if count])


@require_POST
def import_descriptions(request: PageRequest, upload: uuid.UUID) -> HttpResponse:
    """Read the files as the API descriptions of one integration instead."""
    batch = _find_batch(request, upload)
    if batch is None:
        return imports.render_expired(request, reverse("integration-new"))
    content, filename = bytes(batch.upload.content), batch.upload.filename
    try:
        return redirect("import-new", uploads.validate_and_store(content, filename=filename, by=get_user(request)).pk)
    except Invalid as error:
        typed = _read_typed(request)
        return _render_table(request, batch, _build_rows(request, batch, typed), typed, error)


def _find_batch(request: PageRequest, key: uuid.UUID) -> Batch | None:
    by = get_user(request)
    permissions.require_creator(by)
    upload = uploads.find(key, by=by)
    if upload is None or upload.format != document_batches.FORMAT:
        return None
    return Batch(upload, read_encoding(_read_typed(request)) or uploads.propose_encoding(bytes(upload.content)))


def _read_typed(request: PageRequest) -> dict[str, str]:
    sent = request.GET.dict() | ActionForm(request.POST).collect_prefixed("")
    sent.pop("csrfmiddlewaretoken", None)
    if changes_encoding(sent):
        # The table's names were read in the other encoding.
        sent = {name: text for name, text in sent.items() if text.isascii() or not _READ_FROM_FILES.match(name)}
    return {name: clean_param(str(text), MAX_TYPED_LENGTH) for name, text in sent.items()}


def _build_rows(
    request: PageRequest, batch: Batch, typed: Mapping[str, str], run: ImportRun | None = None
) -> list[Row]:
    created = batch.find_created(run.outcome.get("landed", {}).items() if run else ())
    rows = []
    for number, (path, outline) in enumerate(zip(batch.paths, batch.load_outlines(), strict=True)):
        rows.append(Row(number=number, path=path, outline=outline, created=created.get(path)))
    outlines = {row.path: row.outline for row in rows if row.outline and row.is_open}
    proposals = document_proposals.propose_texts(outlines, {role: typed.get(role, "") for role in ROLES})
    for row in rows:
        if not row.is_open:
            continue
        row.texts = {name: typed.get(f"{name}-{row.number}", text) for name, text in proposals[row.path].items()}
        row.blanks = blanks.build_blanks(outlines[row.path].open_choices, row.number, typed)
        row.text_settings = outlines[row.path].text_settings
        row.is_ticked = f"name-{row.number}" not in typed or f"take-{row.number}" in typed
        row.settings_apply = f"settings-{row.number}" in typed or "tick-settings" in typed
    if outlines:
        _choose_targets(batch, rows, typed, get_user(request))
    return rows


def _choose_targets(batch: Batch, rows: list[Row], typed: Mapping[str, str], by: Person) -> None:
    targets = document_targets.load_targets(by=by)
    pages = {row.path: (row.outline, row.texts) for row in rows if row.outline and row.is_open}
    # Two documents of one upload may well describe two integrations between the same systems.
    new_slugs = batch.find_new_slugs()
    proposals = document_targets.propose_targets(pages, [target for target in targets if target.slug not in new_slugs])
    drafts = sorted((target for target in targets if not target.obstacle), key=lambda target: target.label)
    for row in rows:
        if not row.is_open:
            continue
        row.proposal = proposals[row.path]
        shown_target = typed.get(f"proposed-{row.number}", row.proposed_target)
        row.target = typed.get(f"target-{row.number}", shown_target)
        if row.target == shown_target == NEW and row.proposal.candidates:
            row.target, row.has_unseen_match = row.proposed_target, True
        offered = drafts[: MAX_OPTIONS // len(pages)]
        offered += [draft for draft in drafts[len(offered) :] if draft.slug == row.target]
        row.other_targets = [draft for draft in offered if draft not in row.proposal.candidates]


def _compare_with_drafts(batch: Batch, rows: list[Row], typed: Mapping[str, str], by: Person) -> None:
    """Fill in where each document differs from the draft that it goes to.

    A draft keeps its values without a tick, so nothing is lost if the time doesn't suffice for all rows.
    """
    deadline = time.monotonic() + document_batches.MAX_SECONDS / 4
    slugs = {row.path: row.target for row in rows if row.is_ticked and row.target not in ("", NEW)}
    slugs |= {row.path: row.created.slug for row in rows if row.created}
    for row in rows:
        if not row.is_open or row.target in ("", NEW) or time.monotonic() > deadline:
            continue
        try:
            draft = document_landings.find_draft(row.target, by=by)
            imported = batch.read(row.path, settings_apply=row.settings_apply, draft=draft.record)
            landing = document_landings.plan_landing(batch, row.path, imported, draft, slugs=slugs)
        except Invalid as error:
            row.problems = [document_drafts.describe_problem(problem) for problem in error.problems]
            continue
        taken = _read_taken(row.number, typed)
        row.differences = [(key, conflict, key in taken) for key, conflict in landing.differences.items()]
        row.party_remarks = landing.party_remarks
        row.text_settings = document_batches.omit_open_settings(landing.plan.text_settings, imported)


def _read_taken(number: int, typed: Mapping[str, str]) -> list[str]:
    """Return the keys of the differences in which the document's value is ticked."""
    prefix = f"value-{number}-"
    return [name.removeprefix(prefix) for name in typed if name.startswith(prefix)]


def _mark_name_conflicts(rows: list[Row]) -> None:
    names = {row.path: row.texts["name"] for row in rows if row.is_new and row.is_ticked}
    conflicts = document_proposals.find_name_conflicts(names)
    for row in rows:
        if row.path in conflicts:
            row.problems.append(conflicts[row.path])


def _read_ticked_rows(batch: Batch, typed: Mapping[str, str]) -> list[document_drafts.Row]:
    rows = []
    for number, path in enumerate(batch.documents):
        if f"take-{number}" not in typed:
            continue
        name = typed.get(f"name-{number}", "")
        systems = {role: typed.get(f"{role}-{number}", "") for role in ROLES}
        answers = Essentials(**blanks.read_answers(CHOICES, number, typed), teams={})
        rows.append(
            document_drafts.Row(
                path=path,
                name=name,
                systems=systems,
                answers=answers,
                settings_apply=f"settings-{number}" in typed,
                target=typed.get(f"target-{number}", NEW),
                taken=_read_taken(number, typed),
            )
        )
    return rows


def _read_owners(typed: Mapping[str, str]) -> document_drafts.Owners:
    return document_drafts.Owners(
        teams={name.removeprefix("team-of-"): text for name, text in typed.items() if name.startswith("team-of-")},
        other_team=typed.get("team", ""),
        external=[name.removeprefix("external-") for name in typed if name.startswith("external-")],
    )


def _list_teamless(rows: list[Row], typed: Mapping[str, str], by: Person) -> list[TeamBlank]:
    drafts = [(row.outline, row.texts) for row in rows if row.outline and row.is_new]
    team_blanks = []
    for system in document_proposals.list_teamless(drafts, by=by):
        team = typed.get(f"team-of-{system.slug}", system.team)
        is_external = f"external-{system.slug}" in typed if system.is_new else None
        team_blanks.append(TeamBlank(system.slug, system.name, team, is_external))
    return team_blanks


def _warn_of_text(request: PageRequest, rows: list[Row], run: ImportRun) -> None:
    counts_by_path = run.outcome.get("left_as_text", {})
    for kind, (noun, ending) in TEXT_WARNINGS.items():
        counts = {}
        for row in rows:
            if row.created and (count := counts_by_path.get(row.path, {}).get(kind)):
                counts[row.created.name] = count
        if counts:
            drafts = _name_first([f"{name} ({count})" for name, count in counts.items()])
            messages.warning(request, f"{format_count(sum(counts.values()), noun)} stayed text, {ending}: {drafts}.")


def _name_first(names: list[str]) -> str:
    return join_words(keep_first(names, MAX_NAMED_FILES))


def _build_list_url(rows: list[Row]) -> str:
    return reverse("integrations", query={"keys": format_keys(row.created.pk for row in rows if row.created)})


def _render_table(
    request: PageRequest, batch: Batch, rows: list[Row], typed: Mapping[str, str], refusal: DomainError | None = None
) -> HttpResponse:
    _compare_with_drafts(batch, rows, typed, get_user(request))
    undecided = [row for row in rows if row.is_open and row.target in ("", NEW)]
    context = {
        "upload": batch.upload,
        "rows": sorted(rows, key=lambda row: (bool(row.created), not row.needs_attention)),
        "document_count": len(batch.documents),
        "unlisted_count": len(batch.folder.files) - len(rows),
        "open_count": sum(row.is_open for row in rows),
        "may_create": bool(undecided),
        "unread_count": sum(row.outline is None for row in rows),
        "created_count": sum(bool(row.created) for row in rows),
        "unanswered_count": sum(row.has_open_settings and not row.settings_apply for row in rows),
        "refusal": refusal,
        "encoding_question": encodings.ask_for_encoding(batch.folder.files.values()),
        "encoding": batch.folder.encoding,
        "typed_systems": {role: typed[role] for role in ROLES if role in typed},
        "list_url": _build_list_url(rows),
        "has_descriptions": any(row.outline and row.outline.is_description for row in rows),
        "systems": System.objects.values_list("name", flat=True)[:MAX_SUGGESTIONS],
        "shared_blanks": blanks.build_shared_blanks(
            {blank.subject for row in undecided for blank in row.blanks}, typed
        ),
        "teamless": _list_teamless(rows, typed, get_user(request)),
        "typed_team": typed.get("team", ""),
        "teams": Team.objects.values_list("name", flat=True)[:MAX_SUGGESTIONS],
    }
    status = 400 if refusal else 200
    return render(request, "console/importing/documents.html", context, status=status)
