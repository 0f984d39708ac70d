"""Importing a file: upload it, preview the result, then create an integration or update a draft."""

import re
import uuid
from dataclasses import dataclass
from typing import Any

from django.contrib import messages
from django.db import transaction
from django.http import Http404, HttpResponse
from django.shortcuts import redirect, render
from django.urls import reverse
from django.views.decorators.http import require_http_methods, require_safe

from console.authoring import import_preview, progress
from console.authoring.editor import desk, no_draft
from console.authoring.import_preview import Answers, FileLines, Preview
from console.comparison import compared
from console.people import signed_in
from console.requests import PageRequest
from console.uploads import uploaded
from registry import importers, permissions
from registry.errors import Conflict, DomainError, Invalid
from registry.models import Revision, System, Upload
from registry.record.findings import Finding, InvalidRecord, Problem, Severity
from registry.rules import check
from registry.services.authoring import descriptions, integrations, revisions, uploads
from registry.services.catalogue import entries

MAX_SYSTEMS = 500
MAX_LENGTH_TO_MEND = 200_000
"""The maximum length, in characters, of an invalid file that is returned in the text box to be fixed there."""
LINES_BEFORE, LINES_AFTER = 12, 60
STALE = "Someone saved this draft in the meantime. This is the updated preview. Confirm again."


@dataclass(frozen=True, slots=True)
class Excerpt:
    """A few numbered lines of a file, one of them highlighted."""

    meant: int
    lines: tuple[tuple[int, str], ...]


@dataclass(frozen=True, slots=True)
class Brought:
    """The result of an upload: the stored file, or the problem and the pasted text."""

    upload: Upload | None
    text: str = ""
    filename: str = ""
    format: str = ""
    problems: tuple[Problem, ...] = ()
    excerpt: Excerpt | None = None


def received(request: PageRequest) -> Brought:
    """Store the uploaded file or the pasted text."""
    text, chosen = request.POST.get("text", "").replace("\r\n", "\n"), request.POST.get("format", "")
    filename, content = "", b""
    try:
        filename, content = uploaded(request) or ("", text.encode("utf-8", "surrogatepass"))
        return Brought(uploads.validate_and_store(content, filename=filename, format=chosen, by=signed_in(request)))
    except Invalid as invalid:
        readable = _readable(content) if filename else text
        shown = readable if len(readable) <= MAX_LENGTH_TO_MEND else ""
        first = invalid.problems[0]
        excerpt = _excerpt(first.message, FileLines(content).of(first.path))
        name = uploads.clean_filename(filename)
        return Brought(None, shown.replace("\x00", ""), name, chosen, tuple(invalid.problems), excerpt)


def _readable(content: bytes) -> str:
    try:
        return importers.decode_text(content)
    except InvalidRecord:
        return ""


def _excerpt(message: str, lines: list[str]) -> Excerpt | None:
    """Return the lines around the one that an error message names."""
    found = re.match(r"line (\d{1,7})\b", message)
    if found is None or not 1 <= int(found[1]) <= len(lines):
        return None
    at = int(found[1])
    first = max(at - 2, 1)
    return Excerpt(
        at, tuple(enumerate((each[: import_preview.MAX_LINE_LENGTH] for each in lines[first - 1 : at + 1]), first))
    )


# --- a new integration ------------------------------------------------------------------------------------------------


@require_http_methods(["GET", "HEAD", "POST"])
def new(request: PageRequest, upload: uuid.UUID) -> HttpResponse:
    """Preview a new integration made from a file, and ask for what the file does not contain."""
    kept = _kept(request, upload)
    if kept is None:
        return _gone(request, reverse("integration-new"))
    said = Answers.of(request.POST) if request.method == "POST" else None
    try:
        shown = import_preview.preview(kept, said, None)
    except Invalid as invalid:
        return _page(request, kept, None, said, problems=invalid.problems)
    return _created(request, shown) if _is_decided(request) else _page(request, kept, shown, said)


def _created(request: PageRequest, shown: Preview) -> HttpResponse:
    said = shown.answers
    try:
        with transaction.atomic():
            made = integrations.create(
                name=said.name,
                slug=said.slug or import_preview.suggested(said.name),
                project=said.project,
                document=shown.document,
                by=signed_in(request),
                source=shown.source,
            )
            assert made.current is not None
            for each in shown.descriptions:
                descriptions.save(made.current, each, by=signed_in(request))
    except Invalid as invalid:
        wrong = {each.path.split(".")[0]: each for each in invalid.problems}
        return _page(request, shown.upload, shown, said, wrong=wrong)
    errors = [
        each for each in check(shown.record, entries.load_catalog(shown.record)) if each.severity == Severity.ERROR
    ]
    messages.success(request, f"Draft 0.1 of {made.name} was created from {shown.upload.filename}. {_next(errors)}")
    return redirect(progress.field_url(made, errors[0].path) if errors else reverse("submit", args=[made.slug]))


def _next(errors: list[Finding]) -> str:
    """Say in one sentence what to do next."""
    if not errors:
        return "Nothing is missing. You can submit it for review."
    if len(errors) == 1:
        return "Fix this error before you submit it for review."
    return f"Fix {len(errors)} errors before you submit it for review. The section list shows where they are."


# --- into a draft -----------------------------------------------------------------------------------------------------


@require_http_methods(["GET", "HEAD", "POST"])
def bring(request: PageRequest, slug: str) -> HttpResponse:
    """Choose or paste a file to import into a draft."""
    integration, draft = desk(request, slug)
    if draft is None:
        return no_draft(request, integration)
    brought = received(request) if request.method == "POST" else None
    if brought and brought.upload:
        return redirect("import-into", slug, brought.upload.pk)
    context = {"integration": integration, "revision": draft, "formats": importers.IMPORTERS, "brought": brought}
    return render(request, "console/authoring/import/bring_page.html", context, status=422 if brought else 200)


@require_http_methods(["GET", "HEAD", "POST"])
def into(request: PageRequest, slug: str, upload: uuid.UUID) -> HttpResponse:
    """Preview what a file would change in a draft."""
    integration, draft = desk(request, slug)
    if draft is None:
        return no_draft(request, integration)
    kept = _kept(request, upload)
    if kept is None:
        return _gone(request, reverse("import", args=[slug]))
    said = Answers.of(request.POST) if request.method == "POST" else None
    try:
        shown = import_preview.preview(kept, said, draft)
    except Invalid as invalid:
        return _page(request, kept, None, said, draft, problems=invalid.problems)
    return _taken(request, shown, draft) if _is_decided(request) else _page(request, kept, shown, said, draft)


def _taken(request: PageRequest, shown: Preview, draft: Revision) -> HttpResponse:
    """Save the import like any edit. Nothing is saved if the draft changed after the preview."""
    changes, slug, by = shown.changes, draft.integration.slug, signed_in(request)
    try:
        with transaction.atomic():
            revisions.save(draft, shown.document, by=by, if_match=request.POST.get("etag", ""), source=shown.source)
            kept = [each for each in shown.descriptions if descriptions.save(draft, each, by=by)]
    except Conflict as refused:
        notice = STALE if draft.may_change else f"Nothing was saved. {refused.message} {refused.fix}"
        return _page(request, shown.upload, shown, shown.answers, draft, notice=notice)
    except DomainError as refused:
        return _page(request, shown.upload, shown, shown.answers, draft, notice=f"{refused.message} {refused.fix}")
    if kept and not changes:
        messages.success(request, "The API description is saved. The design record is the same.")
        return redirect("descriptions", slug)
    if not changes:
        messages.info(request, f"The draft already contains everything from {shown.upload.filename}. Nothing changed.")
        return redirect("edit", slug, "overview")
    count = "1 change" if len(changes) == 1 else f"{len(changes):,} changes"
    messages.success(request, f"{count} from {shown.upload.filename} are in the draft.")
    return redirect("edit", slug, changes[0].section)


# --- the pages --------------------------------------------------------------------------------------------------------


def _is_decided(request: PageRequest) -> bool:
    """Whether the user pressed the submit button. When htmx refreshes the preview, it also sends the last pressed
    button.
    """
    return "create" in request.POST and not request.htmx


def _kept(request: PageRequest, key: uuid.UUID) -> Upload | None:
    by = signed_in(request)
    permissions.require_importer(by)
    kept = uploads.find(key, by=by)
    return kept if kept and any(each.name == kept.format for each in importers.IMPORTERS) else None


def _gone(request: PageRequest, again: str) -> HttpResponse:
    return render(request, "console/authoring/import/gone.html", {"again": again}, status=404)


def _page(
    request: PageRequest,
    upload: Upload,
    shown: Preview | None,
    said: Answers | None,
    draft: Revision | None = None,
    *,
    problems: list[Problem] | None = None,
    wrong: dict[str, Problem] | None = None,
    notice: str = "",
) -> HttpResponse:
    context: dict[str, Any] = {
        "upload": upload,
        "shown": shown,
        "said": shown.answers if shown else said or Answers(format=upload.format),
        "formats": importers.IMPORTERS,
        "choices": import_preview.CHOICES,
        "problems": problems or [],
        "wrong": wrong or {},
        "notice": notice,
        "systems": System.objects.values_list("slug", "name")[:MAX_SYSTEMS],
    }
    if draft is not None:
        context |= {"integration": draft.integration, "revision": draft}
    if shown is not None:
        context |= _shown(shown, draft)
    status = 422 if problems or wrong else 409 if notice else 200
    return render(request, "console/authoring/import/preview.html", context, status=status)


def _shown(shown: Preview, draft: Revision | None) -> dict[str, Any]:
    left = import_preview.reasons(shown.found.left_out, FileLines(bytes(shown.upload.content)))
    known = entries.load_catalog(shown.imported)
    found = revisions.check_record(draft, shown.record) if draft else check(shown.record, known)
    return {
        "label": importers.get_label(shown.found.format),
        "understood": import_preview.understood(shown.found, shown.imported),
        "left": [each for each in left if each.kind == "left"],
        "passed": [each for each in left if each.kind == "passed"],
        "guesses": [each for each in shown.found.understood if each.kind == "guessed" and not each.target_pointer],
        "comparison": compared(shown.before, shown.record, limit=import_preview.MAX_CHANGES),
        "conflicts": [(each, shown.answers.take.get(each.path) == "theirs") for each in shown.conflicts],
        "usual": import_preview.by_section(shown.usual),
        "missing": import_preview.missing(found, Severity.ERROR),
        "doubtful": import_preview.missing(found, Severity.WARNING),
        "unknown": {shown.answers.own, shown.answers.other} - known.systems,
        "operations": sum(each.count for each in shown.found.groups),
        "contracts": [each.name for each in shown.before.contracts if each.name] if shown.before else [],
    }


@require_safe
def source(request: PageRequest, upload: uuid.UUID) -> HttpResponse:
    """Show the lines of the file around a given line, each with how it was imported."""
    kept = _kept(request, upload)
    if kept is None:
        return _gone(request, reverse("integration-new"))
    wanted, draft = request.GET.get("line", "1"), import_preview.suggested(request.GET.get("draft", "")[:100])
    found = uploads.read(bytes(kept.content), kept.filename, kept.format)
    file = request.GET.get("file") or next(iter(found.main_files), "")
    lines = FileLines(bytes(kept.content)).of(file)
    if not lines:
        raise Http404("The import has no such file.")
    at = min(int(wanted) if wanted.isascii() and wanted.isdigit() and len(wanted) < 9 else 1, len(lines)) or 1
    first, last = max(at - LINES_BEFORE, 1), min(at + LINES_AFTER, len(lines))
    context = {
        "upload": kept,
        "back": reverse("import-into", args=[draft, upload]) if draft else reverse("import-new", args=[upload]),
        "file": file,
        "at": at,
        "first": first,
        "last": last,
        "count": len(lines),
        "earlier": max(first - LINES_AFTER + LINES_BEFORE, 1) if first > 1 else None,
        "later": last + LINES_BEFORE if last < len(lines) else None,
        "lines": import_preview.with_notes(found, file, lines, first, last),
    }
    return render(request, "console/authoring/import/source.html", context)
