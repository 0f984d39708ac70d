"""The preview of a note, and the frame in which Mermaid draws diagrams."""

import secrets

from django.http import HttpResponse
from django.shortcuts import render
from django.views.decorators.clickjacking import xframe_options_sameorigin
from django.views.decorators.http import require_POST, require_safe

from console.document.notes import note_html
from console.forms.action_forms import ActionForm
from console.forms.form_pages import FormData
from console.integration import subject
from console.requests import PageRequest

MAX_PREVIEW_LENGTH = 200_000
FRAME_POLICY = (
    "sandbox allow-scripts; default-src 'none'; script-src 'nonce-{nonce}'; style-src 'unsafe-inline'; "
    "base-uri 'none'; form-action 'none'; frame-ancestors 'self'"
)
"""Mermaid needs inline styles. It gets them in a frame that has no origin, no cookies and no network."""


class PreviewForm(ActionForm):
    def clean(self) -> FormData:
        """The control's name is the address of the note, such as `notes.2.text`."""
        texts = [self.data[name] for name in self.data if name.endswith(".text")]
        return {"text": next(iter(texts), "")}


@require_POST
def preview(request: PageRequest, slug: str) -> HttpResponse:
    """Render the one note that the request contains."""
    newest = subject.find(slug).current
    assert newest is not None
    text = PreviewForm.read(request)["text"]
    return HttpResponse(note_html(text[:MAX_PREVIEW_LENGTH], newest.record.attachments, 3))


@require_safe
@xframe_options_sameorigin
def diagram_frame(request: PageRequest) -> HttpResponse:
    nonce = secrets.token_urlsafe(16)
    response = render(request, "console/authoring/diagram_frame.html", {"nonce": nonce})
    response["Content-Security-Policy"] = FRAME_POLICY.format(nonce=nonce)
    return response
