"""The guide at /api/docs/, and the same operations in Swagger UI."""

from django.http import HttpRequest, HttpResponse, JsonResponse
from django.shortcuts import render

from api.guide.contents import build_contents, index_operations
from api.guide.groups import load_groups
from api.openapi import build_description
from api.problems import read_only

# Swagger UI sets inline styles with JavaScript. Scripts are only loaded from this server, and none are inline.
PAGE_POLICY = (
    "default-src 'none'; script-src 'self'; style-src 'self' 'unsafe-inline'; img-src 'self' data:; font-src 'self'; "
    "connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"
)


@read_only
def guide(request: HttpRequest) -> HttpResponse:
    return render(request, "api/guide.html", build_contents())


@read_only
def grouped_description(request: HttpRequest) -> HttpResponse:
    """Return the description with the groups in place of its tags, for Swagger UI."""
    description = build_description()
    operations = index_operations(description)
    paths: dict[str, dict[str, object]] = {}
    for group in load_groups():
        for operation_id in group.operations:
            method, path, operation = operations[operation_id]
            paths.setdefault(path, {})[method] = operation | {"tags": [group.title]}
    tags = [{"name": group.title, "description": group.description} for group in load_groups()]
    return JsonResponse(description | {"paths": paths, "tags": tags})


@read_only
def swagger(request: HttpRequest) -> HttpResponse:
    """Show the description with Swagger UI, where users can send requests."""
    page = render(request, "api/swagger.html")
    page["Content-Security-Policy"] = PAGE_POLICY
    return page
