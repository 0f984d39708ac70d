"""Importing systems and integrations from a sheet or a Backstage catalog: upload, preview, confirm."""

import uuid

from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import redirect, render
from django.urls import reverse
from django.views.decorators.http import require_http_methods

from console.people import signed_in
from console.requests import PageRequest
from console.uploads import uploaded
from registry import permissions
from registry.errors import Invalid
from registry.services.authoring import landscape_imports, uploads

CHOOSE = "console/authoring/import/landscape.html"


@require_http_methods(["GET", "HEAD", "POST"])
def choose(request: PageRequest) -> HttpResponse:
    by = signed_in(request)
    permissions.require_landscape_importer(by)
    if request.method != "POST":
        return render(request, CHOOSE)
    text = request.POST.get("text", "")
    try:
        filename, content = uploaded(request) or (uploads.PASTED, text.encode(errors="replace"))
        landscape_imports.build_plan(content, filename, by=by)
    except Invalid as refused:
        return render(request, CHOOSE, {"refused": refused, "text": text}, status=422)
    return redirect(
        "landscape-import-preview", uploads.store(content, filename=filename, format=landscape_imports.FORMAT, by=by).pk
    )


@require_http_methods(["GET", "HEAD", "POST"])
def preview(request: PageRequest, upload: uuid.UUID) -> HttpResponse:
    by = signed_in(request)
    permissions.require_landscape_importer(by)
    kept = uploads.find(upload, by=by)
    if kept is None:
        return render(request, "console/authoring/import/gone.html", {"again": reverse("landscape-import")}, status=404)
    try:
        plan = landscape_imports.build_plan(bytes(kept.content), kept.filename, by=by)
        if request.method == "POST":
            landscape_imports.apply(plan, by=by)
            messages.success(request, f"{kept.filename} was imported. New entries: {plan.count:,}.")
            return redirect("landscape" if any(each.action == "create" for each in plan.integrations) else "systems")
    except Invalid as refused:
        return render(request, CHOOSE, {"refused": refused}, status=422)
    tables = (
        ("Integrations", "Consumer → provider", plan.integrations),
        ("Systems", "Team", plan.systems),
        ("Teams", "Contact", plan.teams),
    )
    return render(request, "console/authoring/import/landscape_preview.html", {"plan": plan, "tables": tables})
