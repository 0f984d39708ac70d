"""Creating a new integration."""

from typing import Any

from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import redirect, render
from django.views.decorators.http import require_http_methods

from console.authoring.importing import import_preview
from console.authoring.importing import imports as bringing
from console.current_user import get_user
from console.requests import PageRequest
from registry.access import permissions
from registry.design import skeletons
from registry.design.record import documents
from registry.design.record.findings import Problem
from registry.formats import importers
from registry.models import Integration, Person, System, Team
from registry.services.authoring import integrations, starting
from registry.support.errors import Invalid

MAX_TO_COPY = 200
"""The most integrations offered in a menu to copy from. If there are more, the name is typed."""
MAX_SUGGESTIONS = 500
"""The most systems and teams that are suggested while typing. The others are found by their name too."""
FIELDS = (
    *("consumer", "consumer_team", "provider", "provider_team", "is_external"),
    *("name", "slug", "project", "start", "copy"),
)


@require_http_methods(["GET", "HEAD", "POST"])
def new(request: PageRequest) -> HttpResponse:
    """Start from a file, a template, a copy, or an empty record."""
    by = get_user(request)
    permissions.require_creator(by)
    if request.method != "POST":
        copy = request.GET.get("copy", "")
        return _render_page(request, {"copy": copy, "start": "copy" if copy else "rest"})
    if "bring" in request.POST:
        upload_result = bringing.receive_upload(request)
        return (
            redirect("import-new", upload_result.upload.pk)
            if upload_result.upload
            else _render_page(request, {}, upload_result=upload_result)
        )
    return _create(request)


def _create(request: PageRequest) -> HttpResponse:
    values = {name: request.POST.get(name, "").strip() for name in FIELDS}
    create = _create_copy if values["start"] == "copy" or values["copy"] else _create_from_template
    try:
        integration, additions = create(values, get_user(request))
    except Invalid as error:
        return _render_page(
            request, values, {problem.path.split(".")[0]: problem for problem in error.problems}, status=422
        )
    messages.success(request, f"Draft 0.1 of {integration.name} is open. Start with its purpose.")
    if additions:
        messages.info(request, f"Added to the catalog: {', '.join(additions)}.")
    return redirect("edit", integration.slug, "overview")


def _create_from_template(values: dict[str, str], by: Person) -> tuple[Integration, list[str]]:
    return starting.start(
        name=values["name"],
        slug=values["slug"],
        project=values["project"],
        template=skeletons.find_template(values["start"]),
        consumer=starting.Side("consumer", values["consumer"], values["consumer_team"]),
        provider=starting.Side("provider", values["provider"], values["provider_team"], bool(values["is_external"])),
        by=by,
    )


def _create_copy(values: dict[str, str], by: Person) -> tuple[Integration, list[str]]:
    if values["start"] not in ("copy", "") or not values["copy"]:
        fix = "Choose the one to copy." if values["start"] == "copy" else "Select “A copy”, or clear the menu."
        raise Invalid([Problem("copy", "doesn't match the selected option", fix)])
    if typed_sides := [name for name in ("consumer", "provider") if values[name]]:
        raise Invalid(Problem(name, "comes from the copy", "Clear it, or choose a template.") for name in typed_sides)
    integration = integrations.create(
        name=values["name"],
        slug=values["slug"] or import_preview.suggest_slug(values["name"]),
        project=values["project"],
        document=_copy_document(values["copy"]),
        by=by,
    )
    return integration, []


def _copy_document(slug: str) -> dict[str, Any]:
    source = Integration.objects.select_related("current").filter(slug=slug.replace("\x00", "")).first()
    if source is None or source.current is None:
        raise Invalid([Problem("copy", "no longer exists", "Choose another one, or start from a template.")])
    document: dict[str, Any] = documents.dump(source.current.record)
    return document


def _render_page(
    request: PageRequest,
    values: dict[str, str],
    problems: dict[str, Problem] | None = None,
    upload_result: bringing.UploadResult | None = None,
    *,
    status: int = 200,
) -> HttpResponse:
    others = list(Integration.objects.order_by("name").values_list("slug", "name")[: MAX_TO_COPY + 1])
    context = {
        "typed": {"start": "rest", **values},
        "problems": problems or {},
        "others": others,
        "is_copy_typed": len(others) > MAX_TO_COPY,
        "systems": System.objects.values_list("slug", "name")[:MAX_SUGGESTIONS],
        "teams": Team.objects.values_list("slug", "name")[:MAX_SUGGESTIONS],
        "templates": skeletons.TEMPLATES,
        "formats": importers.IMPORTERS,
        "brought": upload_result,
    }
    return render(request, "console/authoring/edit_new.html", context, status=422 if upload_result else status)
