"""Importing a file: upload it, preview the result, then create an integration or update a draft.

`preview` is the plan of the import. Saving it raises `Unsettled` if its answers have to change first.
"""

import re
import uuid
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass
from typing import Any

from django.contrib import messages
from django.db import transaction
from django.http import Http404, HttpResponse
from django.shortcuts import redirect, render
from django.urls import reverse
from django.views.decorators.http import require_http_methods, require_POST, require_safe

from console.authoring.descriptions import build_list_url
from console.authoring.drafts import load_draft, render_no_draft
from console.comparisons.comparison import Comparison
from console.current_user import get_user
from console.document.links import build_field_url
from console.forms.action_forms import ActionForm, EtagForm, TextField
from console.forms.form_pages import Link
from console.forms.numbers import parse_number
from console.forms.uploads import read_upload
from console.importing import first_answers, live_settings, questions, summaries
from console.importing.answer_forms import CHOICES, changes_encoding, read_answers
from console.importing.summaries import FileLines
from console.requests import PageRequest
from registry import importers
from registry.access import permissions
from registry.authoring import labels, revisions, uploads, verdicts
from registry.catalog import entries
from registry.design.phrases import format_count, join_words
from registry.design.record.findings import InvalidRecord, Problem, Severity
from registry.design.record.pointers import format_key_step
from registry.design.rules import check, merge_equal_findings
from registry.design.rules.texts import unread_text
from registry.document.blocks.listing import build_tree
from registry.importers.text_settings import describe_text_settings
from registry.importing import applying, document_landings, operation_ticks, plans, proposals
from registry.importing.answers import Answers
from registry.importing.plans import ImportPlan
from registry.models import Revision, System, Team, Upload
from registry.support.errors import Conflict, DomainError, Invalid
from registry.support.names import derive_slug

MAX_SUGGESTIONS = 500
MAX_LENGTH_TO_FIX = 200_000
"""The maximum length, in characters, of an invalid file that is returned in the text box to be fixed there."""
LINES_BEFORE = 12
LINES_AFTER = 60
STALE = "Someone saved this draft in the meantime. This is the updated preview. Confirm again."
DISAGREES = "Where you kept the draft's values, the design record and the API description now disagree."
UNREAD = "Some text about settings was not understood. It is quoted in the margin: enter those values yourself."


@dataclass(frozen=True, slots=True)
class UploadResult:
    """The result of an upload: the stored file, or the problem and the pasted text."""

    upload: Upload | None
    text: str = ""
    filename: str = ""
    format: str = ""
    problems: tuple[Problem, ...] = ()
    excerpt: tuple[tuple[int, str, bool], ...] = ()
    """The number and text of a few lines, and whether the problem is in that line."""


class PasteForm(ActionForm):
    text = TextField()
    format = TextField()


def receive_upload(request: PageRequest) -> UploadResult:
    """Store the uploaded file or the pasted text."""
    typed = PasteForm.read(request)
    text = typed["text"].replace("\r\n", "\n")
    file_format = typed["format"]
    filename, content = "", b""
    try:
        filename, content = read_upload(request) or ("", text.encode("utf-8", "surrogatepass"))
        upload = uploads.validate_and_store(content, filename=filename, format=file_format, by=get_user(request))
        return UploadResult(upload)
    except Invalid as error:
        readable, encoding = "", uploads.propose_encoding(content)
        with suppress(InvalidRecord):
            readable = importers.decode_text(content) if filename else text
        editable_text = readable if len(readable) <= MAX_LENGTH_TO_FIX else ""
        first_problem = error.problems[0]
        excerpt = tuple(_build_excerpt(first_problem.message, FileLines(content, encoding).get(first_problem.path)))
        name = uploads.clean_filename(filename)
        return UploadResult(None, editable_text.replace("\x00", ""), name, file_format, tuple(error.problems), excerpt)


def _build_excerpt(message: str, lines: list[str]) -> Iterator[tuple[int, str, bool]]:
    """Yield the lines around the one that an error message names."""
    match = re.match(r"line (\d{1,7})\b", message)
    if match and 1 <= (named := int(match[1])) <= len(lines):
        for number in range(max(named - 2, 1), min(named + 1, len(lines)) + 1):
            yield number, lines[number - 1][: summaries.MAX_LINE_LENGTH], number == named


# --- a new integration ------------------------------------------------------------------------------------------------


@require_http_methods(["GET", "HEAD", "POST"])
def new(request: PageRequest, upload: uuid.UUID) -> HttpResponse:
    """Preview a new integration made from a file, and ask for what the file does not contain."""
    return _preview_or_save(request, upload, None, reverse("integration-new"))


@require_POST
def create(request: PageRequest, upload: uuid.UUID) -> HttpResponse:
    """Create an integration from the previewed file."""
    return _preview_or_save(request, upload, None, reverse("integration-new"), saves=True)


def _create_integration(request: PageRequest, preview: ImportPlan) -> HttpResponse:
    try:
        with transaction.atomic():
            integration, *others = applying.create_drafts(preview, by=get_user(request))
            if first_answers.recall_typed(request, preview.upload).get("is_running"):
                keys = [created.pk for created in (integration, *others)]
                labels.mark_running(keys, is_running=True, by=get_user(request))
    except applying.Unsettled as error:
        return _render_preview(request, preview, None, notice=f"{error.message} {error.fix}")
    except Invalid as error:
        field_problems = {problem.path.split(".")[0]: problem for problem in error.problems}
        if "name" in field_problems and not preview.answers.slug:
            # The slug was derived from that name.
            field_problems.pop("slug", None)
        return _render_preview(request, preview, None, wrong=field_problems)
    first_answers.forget(request, preview.upload)
    _warn_of_text_settings(request, preview)
    if preview.answers.is_split and preview.answers.only:
        names = join_words([created.name for created in (integration, *others)])
        messages.success(request, f"Drafts were created from {preview.upload.filename}: {names}.")
        return redirect(reverse("integrations", query={"order": "-created"}))
    findings = check(preview.record, entries.load_catalog(preview.record))
    errors = [finding for finding in findings if finding.severity == Severity.ERROR]
    created = f"Draft 0.1 of {integration.name} was created from {preview.upload.filename}."
    unread = [finding for finding in findings if finding.code in unread_text.CODES]
    if unread and not errors:
        messages.warning(request, f"{created} {UNREAD}")
        return redirect(build_field_url(integration, unread[0].path))
    if errors:
        messages.success(request, f"{created} Before you submit it, fix what its margin shows.")
        return redirect(build_field_url(integration, errors[0].path))
    messages.success(request, created)
    return redirect("design", integration.slug)


def _warn_of_text_settings(request: PageRequest, preview: ImportPlan) -> None:
    if quotations := preview.text_settings:
        messages.warning(request, describe_text_settings(quotations))


# --- into a draft -----------------------------------------------------------------------------------------------------


@require_http_methods(["GET", "HEAD", "POST"])
def choose_file(request: PageRequest, slug: str) -> HttpResponse:
    """Choose or paste a file to import into a draft."""
    integration, draft = load_draft(request, slug)
    if draft is None:
        return render_no_draft(request, integration, next_url=request.path)
    upload_result = receive_upload(request) if request.method == "POST" else None
    if upload_result and upload_result.upload:
        return redirect("import-into", slug, upload_result.upload.pk)
    context = {"integration": integration, "revision": draft, "formats": importers.IMPORTERS, "brought": upload_result}
    return render(request, "console/importing/bring_page.html", context, status=400 if upload_result else 200)


@require_http_methods(["GET", "HEAD", "POST"])
def into_draft(request: PageRequest, slug: str, upload: uuid.UUID) -> HttpResponse:
    """Preview what a file would change in a draft."""
    integration, draft = load_draft(request, slug)
    if draft is None:
        return render_no_draft(request, integration, next_url=request.path)
    return _preview_or_save(request, upload, draft, reverse("import", args=[slug]))


@require_POST
def save_into_draft(request: PageRequest, slug: str, upload: uuid.UUID) -> HttpResponse:
    """Save the previewed changes in the draft."""
    integration, draft = load_draft(request, slug)
    if draft is None:
        return render_no_draft(request, integration)
    return _preview_or_save(request, upload, draft, reverse("import", args=[slug]), saves=True)


def _save_import(request: PageRequest, preview: ImportPlan, draft: Revision) -> HttpResponse:
    """Save the import like any edit. Nothing is saved if the draft changed after the preview."""
    changes = preview.changes
    slug, filename = draft.integration.slug, preview.upload.filename
    try:
        etag = EtagForm.read(request)["etag"]
        has_description = applying.update_draft(preview, draft, etag=etag, by=get_user(request))
    except applying.Unsettled as error:
        return _render_preview(request, preview, draft, notice=f"{error.message} {error.fix}")
    except Conflict as error:
        notice = STALE if draft.may_change else f"Nothing was saved. {error.message} {error.fix}"
        return _render_preview(request, preview, draft, notice=notice)
    except DomainError as error:
        return _render_preview(request, preview, draft, notice=f"{error.message} {error.fix}")
    _warn_of_text_settings(request, preview)
    if has_description and any(preview.answers.take.get(conflict.path) != "theirs" for conflict in preview.conflicts):
        messages.warning(request, DISAGREES)
    if has_description and not changes:
        messages.success(request, "The API description is saved. The design record is the same.")
        return redirect(build_list_url(slug))
    if not changes:
        messages.info(request, f"The draft already contains everything from {filename}. Nothing changed.")
        return redirect("design", slug)
    verb = "is" if len(changes) == 1 else "are"
    messages.success(request, f"{format_count(len(changes), 'change')} from {filename} {verb} in the draft.")
    return redirect("design", slug)


# --- the pages --------------------------------------------------------------------------------------------------------


def _preview_or_save(
    request: PageRequest, key: uuid.UUID, draft: Revision | None, retry_url: str, *, saves: bool = False
) -> HttpResponse:
    upload = find_upload(request, key)
    if upload is None:
        return render_expired(request, retry_url)
    # The first preview proposes answers. So does one after the encoding has changed.
    is_first = request.method != "POST"
    if not is_first:
        answers = read_answers(request.POST)
        if draft is None and changes_encoding(request.POST):
            answers, is_first = proposals.drop_misread_texts(answers), True
    else:
        answers = Answers(format=upload.format) if draft else first_answers.recall_answers(request, upload)
    try:
        build = proposals.plan_with_proposals if is_first else plans.plan_import
        preview = build(upload, answers, draft)
    except Invalid as error:
        return _render_page(request, upload, answers, draft, problems=error.problems)
    # When htmx refreshes the preview, it also sends the last pressed button.
    if not saves or request.htmx:
        return _render_preview(request, preview, draft)
    try:
        return _save_import(request, preview, draft) if draft else _create_integration(request, preview)
    except applying.AlreadyImported as repeat:
        messages.info(request, f"{upload.filename} is already imported. This is its draft.")
        return redirect("design", repeat.slug)


def find_upload(request: PageRequest, key: uuid.UUID) -> Upload | None:
    by = get_user(request)
    permissions.require_importer(by)
    upload = uploads.find(key, by=by)
    return upload if upload and any(importer.name == upload.format for importer in importers.IMPORTERS) else None


def render_expired(request: PageRequest, retry_url: str) -> HttpResponse:
    context = {
        "title": "This import has expired",
        "message": "Imported files are kept for one day. Nothing was changed.",
        "link": Link("Import again", retry_url),
    }
    return render(request, "error.html", context, status=404)


def _render_page(
    request: PageRequest, upload: Upload, answers: Answers, draft: Revision | None, **context: Any
) -> HttpResponse:
    """`context` may have the `problems` of the file, the answers that are `wrong`, or a `notice` of a conflict."""
    context |= {
        "upload": upload,
        "answers": answers,
        "encoding_question": uploads.ask_for_encoding(bytes(upload.content)),
        "formats": importers.IMPORTERS,
        "choices": CHOICES,
        "questions": questions.arrange(answers, context.get("preview"), is_new=draft is None),
        "systems": System.objects.values_list("slug", "name")[:MAX_SUGGESTIONS],
    }
    if draft is not None:
        context |= {"integration": draft.integration, "revision": draft}
    status = 200
    if "problems" in context or "wrong" in context:
        status = 400
    elif "notice" in context:
        status = 409
    return render(request, "console/importing/preview.html", context, status=status)


def _render_preview(request: PageRequest, preview: ImportPlan, draft: Revision | None, **outcome: Any) -> HttpResponse:
    reasons = summaries.group_by_reason(
        summaries.list_unquoted(preview.parsed), FileLines(bytes(preview.upload.content), preview.answers.encoding)
    )
    record = preview.record
    if draft:
        findings = revisions.check_record(draft, record)
    else:
        findings = merge_equal_findings(check(record, entries.load_catalog(record)))
    # The files and new systems are only stored when the import is confirmed.
    files = preview.parsed.attachments
    names = (attachment.name or "" for attachment in preview.record.attachments if attachment.sha256 in files)
    new_systems = {system.slug: system for system in preview.build_new_systems()}
    pending = {f"attachments{format_key_step(name)}.sha256" for name in names}
    external_slugs = [slug for slug, system in new_systems.items() if system.is_external]
    pending |= {f"parties{format_key_step(slug)}.system" for slug in new_systems}
    pending |= {f"parties{format_key_step(slug)}.team" for slug in (*preview.typed_teams, *external_slugs)}
    findings = [finding for finding in findings if not {finding.path, *finding.further_paths} <= pending]
    verdict = verdicts.judge_import(draft, preview.record, preview.descriptions) if draft else None
    comparison = Comparison(
        preview.before, preview.record, verdict=verdict, slug=draft.integration.slug if draft else ""
    )
    comparison.view.stored_files = preview.before.attachments if preview.before else ()
    tree = build_tree(preview.before or record)
    setting_groups = live_settings.list_groups(preview)
    taken_settings = [group for group in setting_groups if not group.needs_ticks]
    context: dict[str, Any] = {
        "preview": preview,
        "similar_drafts": [] if draft else document_landings.list_drafts_between(record, by=get_user(request)),
        "open_settings": [group for group in setting_groups if group.needs_ticks],
        "taken_settings": taken_settings,
        "setting_count": sum(len(group.lines) for group in taken_settings),
        "guess_count": sum(note.kind == "guessed" for note in preview.parsed.understood),
        "verdict": verdict,
        "label": importers.get_label(preview.parsed.format),
        "understood": summaries.list_imported_sections(preview.parsed, preview.imported),
        # "left" wasn't imported, and "passed" isn't needed in a design record.
        "left": [reason for reason in reasons if reason.kind == "left"],
        "passed": [reason for reason in reasons if reason.kind == "passed"],
        "guesses": [note for note in preview.parsed.understood if note.kind == "guessed" and not note.target_pointer],
        "comparison": comparison,
        "conflicts": [
            (conflict, preview.answers.take.get(conflict.path) == "theirs") for conflict in preview.conflicts
        ],
        "dropped": {pointer: tree.find_nearest(pointer).full_name for pointer in preview.dropped},
        "missing": summaries.summarize_missing(findings, Severity.ERROR),
        "doubtful": summaries.summarize_missing(findings, Severity.WARNING),
        "new_systems": new_systems,
        "team_questions": questions.list_team_questions(preview, new_systems.values(), by=get_user(request)),
        "teams": Team.objects.values_list("name", flat=True)[:MAX_SUGGESTIONS],
        "choice": operation_ticks.build_choice(preview.parsed, preview.answers.only, had_ticks=preview.had_ticks),
    }
    return _render_page(request, preview.upload, preview.answers, draft, **context, **outcome)


@require_safe
def source(request: PageRequest, upload: uuid.UUID) -> HttpResponse:
    """Show the lines of the file around a given line, each with how it was imported."""
    stored_upload = find_upload(request, upload)
    if stored_upload is None:
        return render_expired(request, reverse("integration-new"))
    draft = derive_slug(request.GET.get("draft", "")[:100])
    encoding = uploads.propose_encoding(bytes(stored_upload.content))
    parsed = plans.read_file(stored_upload, Answers(encoding=encoding))
    file = request.GET.get("file") or next(iter(parsed.main_files), "")
    lines = FileLines(bytes(stored_upload.content), encoding).get(file)
    if not lines:
        raise Http404("The import has no such file.")
    line_number = min(parse_number(request.GET.get("line", "1")) or 1, len(lines))
    first, last = max(line_number - LINES_BEFORE, 1), min(line_number + LINES_AFTER, len(lines))
    context = {
        "upload": stored_upload,
        "back": reverse("import-into", args=[draft, upload]) if draft else reverse("import-new", args=[upload]),
        "file": file,
        "at": line_number,
        "first": first,
        "last": last,
        "count": len(lines),
        "earlier": max(first - LINES_AFTER + LINES_BEFORE, 1) if first > 1 else None,
        "later": last + LINES_BEFORE if last < len(lines) else None,
        "lines": summaries.annotate_lines(parsed, file, lines, range(first, last + 1)),
    }
    return render(request, "console/importing/source.html", context)
