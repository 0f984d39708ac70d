"""Importing systems and integrations from a sheet or a Backstage catalog: upload, preview, confirm."""

import uuid

from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import redirect, render
from django.urls import reverse
from django.views.decorators.http import require_http_methods

from console.authoring.importing.imports import PasteForm, render_expired
from console.current_user import get_user
from console.forms.uploads import read_upload
from console.requests import PageRequest
from registry.access import permissions
from registry.services.authoring import landscape_imports, uploads
from registry.support.errors import Invalid

CHOOSE_TEMPLATE = "console/authoring/import/landscape.html"


@require_http_methods(["GET", "HEAD", "POST"])
def choose(request: PageRequest) -> HttpResponse:
    by = get_user(request)
    permissions.require_landscape_importer(by)
    if request.method != "POST":
        return render(request, CHOOSE_TEMPLATE)
    text = PasteForm.read(request)["text"]
    try:
        filename, content = read_upload(request) or (uploads.PASTED, text.encode(errors="replace"))
        landscape_imports.build_plan(content, filename, by=by)
    except Invalid as error:
        return render(request, CHOOSE_TEMPLATE, {"refused": error, "text": text}, status=400)
    return redirect(
        "landscape-import-preview", uploads.store(content, filename=filename, format=landscape_imports.FORMAT, by=by).pk
    )


@require_http_methods(["GET", "HEAD", "POST"])
def preview(request: PageRequest, upload: uuid.UUID) -> HttpResponse:
    by = get_user(request)
    permissions.require_landscape_importer(by)
    stored_upload = uploads.find(upload, by=by)
    if stored_upload is None:
        return render_expired(request, reverse("landscape-import"))
    try:
        plan = landscape_imports.build_plan(bytes(stored_upload.content), stored_upload.filename, by=by)
        if request.method == "POST":
            landscape_imports.apply(plan, by=by)
            messages.success(request, f"{stored_upload.filename} was imported. New entries: {plan.count:,}.")
            return redirect("landscape" if any(row.action == "create" for row in plan.integrations) else "systems")
    except Invalid as error:
        return render(request, CHOOSE_TEMPLATE, {"refused": error}, status=400)
    tables = (
        ("Integrations", "Consumer → provider", plan.integrations),
        ("Systems", "Team", plan.systems),
        ("Teams", "Contact", plan.teams),
    )
    return render(request, "console/authoring/import/landscape_preview.html", {"plan": plan, "tables": tables})
