"""The progress of an import that runs in the worker, and then its outcome."""

import uuid
from collections.abc import Callable

from django.http import HttpResponse
from django.shortcuts import render
from django.urls import reverse
from django.views.decorators.http import require_safe

from console.current_user import get_user
from console.importing import imports, many_documents, sheets
from console.requests import PageRequest
from registry.authoring import uploads
from registry.importing import document_batches, runs, sheet_imports
from registry.models import ImportRun

_OUTCOME_PAGES: dict[str, Callable[[PageRequest, ImportRun], HttpResponse]] = {
    document_batches.FORMAT: many_documents.show_outcome,
    sheet_imports.FORMAT: sheets.show_outcome,
}
"""What each kind of import answers when its run has finished. A form in that answer has to name its `action`."""


@require_safe
def progress(request: PageRequest, upload: uuid.UUID) -> HttpResponse:
    own_upload = uploads.find(upload, by=get_user(request))
    run = runs.find(own_upload) if own_upload else None
    if request.htmx and (run is None or run.finished_at):
        return HttpResponse(headers={"HX-Refresh": "true"})
    if run is None:
        return imports.render_expired(request, reverse("integration-new"))
    if run.finished_at:
        return _OUTCOME_PAGES[run.kind](request, run)
    template = "progress.html" if request.htmx else "working.html"
    return render(request, f"console/importing/{template}", {"run": run, "done": runs.load_progress(run)})
