"""A version of a design record in the formats of other tools."""

import hashlib

from django.http import HttpResponse
from drf_spectacular.types import OpenApiTypes
from drf_spectacular.utils import OpenApiParameter
from rest_framework.request import Request

from api import etags, ignored_params, query_params
from api.downloads import ExportedFile, FormatFromPath
from api.endpoints import Endpoint, get_integration, get_version
from api.openapi_decorators import ANY_FILE, ETAG, IF_NONE_MATCH, describe, query_parameter
from api.problems import ApiError
from registry import exporting
from registry.document import downloads

NAMES = [exporter.name for exporter in exporting.EXPORTERS]
PARAMETERS = (
    OpenApiParameter("name", OpenApiTypes.STR, "path", enum=NAMES, description="The format"),
    query_parameter(
        "version", "A version such as 1.2, or draft or in-force. Default: the one in force, or else the draft"
    ),
    query_parameter("contract", "For openapi, proto and graphql: the name of one contract"),
    IF_NONE_MATCH,
    ETAG,
)


class Export(Endpoint):
    """One file of a version."""

    content_negotiation_class = FormatFromPath

    @describe(
        ExportedFile,
        "not-found",
        "invalid",
        "conflict",
        parameters=PARAMETERS,
        media_types=(ANY_FILE, *(exporter.media_type for exporter in exporting.EXPORTERS)),
        not_modified=True,
        operation_id="get_export",
    )
    def get(self, request: Request, slug: str, name: str) -> HttpResponse:
        """Export a version. Anything that the record doesn't state is left out."""
        exporter = exporting.find(name)
        if exporter is None:
            raise ApiError("not-found", "There is no such export.", fix=f"Valid values: {', '.join(NAMES)}.")
        owner = get_integration(slug)
        params = query_params.parse(request, {"version": (), "contract": ()})
        if not exporter.protocol:
            ignored_params.note(request, "contract")
        version = get_version(owner, params["version"] or ("in-force" if owner.in_force_id else "draft"))
        file = downloads.build_download(version, exporter, params["contract"])
        if file is None:
            fix = "The Exports tab of the integration lists its files."
            raise ApiError("not-found", f"Version {version} has no content for this file.", fix=fix)
        cache_headers = {"ETag": f'"{hashlib.sha256(file.content).hexdigest()}"', "Cache-Control": "private, no-cache"}
        if etags.is_unchanged(request.headers.get("If-None-Match"), cache_headers["ETag"]):
            return HttpResponse(status=304, headers=cache_headers)
        return HttpResponse(file.content, headers=file.headers | cache_headers)
