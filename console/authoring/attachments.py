"""Uploads and serves attachments."""

from django.contrib import messages
from django.db import transaction
from django.http import Http404, HttpResponse
from django.shortcuts import redirect
from django.utils.http import content_disposition_header
from django.views.decorators.http import require_POST, require_safe

from console.authoring.drafts import load_draft, render_no_draft
from console.current_user import get_user
from console.forms.uploads import read_files
from console.requests import PageRequest
from registry.authoring import attachments, revisions, uploads
from registry.design.attached_files import SVG
from registry.support.errors import Invalid

INERT_POLICY = "sandbox; default-src 'none'; style-src 'unsafe-inline'; img-src data:"


@require_POST
def attach(request: PageRequest, slug: str) -> HttpResponse:
    integration, draft = load_draft(request, slug)
    if draft is None:
        return render_no_draft(request, integration)
    try:
        contents = dict(read_files(request))
        if not contents:
            messages.error(request, "Choose a file first.")
        with transaction.atomic():
            if contents and draft.pk == integration.in_force_id:
                draft = revisions.start_draft(integration, by=get_user(request))
            attached_files = attachments.attach(draft, contents, by=get_user(request)) if contents else []
        for name, file in attached_files:
            usage = f" A note shows it with ![]({name.replace(' ', '%20')})." if file.is_picture else ""
            messages.success(request, f"{name} is attached.{usage}")
    except Invalid as error:
        problem = error.problems[0]
        messages.error(request, f"Nothing was attached: {problem.path} {problem.message}. {problem.fix}")
    return redirect("design", slug)


@require_safe
def download(request: PageRequest, digest: str, name: str) -> HttpResponse:
    """Serve a file with the type of its content. Only pictures that can't contain scripts open in the browser."""
    file = attachments.find(digest, by=get_user(request))
    if file is None:
        raise Http404("There is no such attachment.")
    is_download = not file.is_picture or file.media_type == SVG
    headers = {
        "Content-Type": file.media_type,
        "Content-Disposition": content_disposition_header(is_download, uploads.clean_filename(name) or "file"),
        "Content-Security-Policy": INERT_POLICY,
        "Cache-Control": "private, max-age=86400, immutable",
    }
    return HttpResponse(bytes(file.content), headers=headers)
