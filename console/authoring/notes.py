"""The frame in which Mermaid draws diagrams."""

import secrets

from django.http import HttpResponse
from django.shortcuts import render
from django.views.decorators.clickjacking import xframe_options_sameorigin
from django.views.decorators.http import require_safe

from console.requests import PageRequest

FRAME_POLICY = (
    "sandbox allow-scripts; default-src 'none'; script-src 'nonce-{nonce}'; style-src 'unsafe-inline'; "
    "base-uri 'none'; form-action 'none'; frame-ancestors 'self'"
)
"""Mermaid needs inline styles. It gets them in a frame that has no origin, no cookies and no network."""


@require_safe
@xframe_options_sameorigin
def diagram_frame(request: PageRequest) -> HttpResponse:
    nonce = secrets.token_urlsafe(16)
    response = render(request, "console/authoring/diagram_frame.html", {"nonce": nonce})
    response["Content-Security-Policy"] = FRAME_POLICY.format(nonce=nonce)
    return response
