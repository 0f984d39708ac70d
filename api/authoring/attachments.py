"""Uploads and downloads the attachments of design records."""

from django.http import Http404, HttpResponse
from django.urls import reverse
from rest_framework.request import Request
from rest_framework.response import Response

from api import query_params
from api.auth import get_person
from api.authoring import shapes
from api.downloads import ExportedFile, FormatFromPath
from api.endpoints import Endpoint, build_json_response, get_revision
from api.openapi_decorators import FILE_BODY, describe, query_parameter
from api.uploads import read_file
from registry.authoring import attachments
from registry.design.attached_files import DOWNLOAD


class AttachmentList(Endpoint):
    """Attachments of a draft."""

    @describe(
        shapes.Attachment,
        "not-found",
        "conflict",
        status=201,
        request=FILE_BODY,
        parameters=(query_parameter("filename", "The name of the attachment"),),
        operation_id="attach_file",
    )
    def post(self, request: Request, slug: str) -> Response:
        """Attach the file in the request body to the draft. It replaces an attachment with the same name."""
        draft = get_revision(slug, "draft")
        filename = query_params.parse(request, {"filename": ()})["filename"]
        [(name, file)] = attachments.attach(draft, {filename: read_file(request)}, by=get_person(request))
        url = reverse("api-attachment", args=[file.sha256])
        shape = shapes.Attachment(name=name, sha256=file.sha256, size=file.size, media_type=file.media_type, url=url)
        return build_json_response(shape, status=201, headers={"Location": url})


class AttachmentContent(Endpoint):
    content_negotiation_class = FormatFromPath

    @describe(ExportedFile, "not-found", media_types=(DOWNLOAD,), operation_id="get_attachment")
    def get(self, request: Request, digest: str) -> HttpResponse:
        """Download an attachment by the hash in its record."""
        file = attachments.find(digest, by=get_person(request))
        if file is None:
            raise Http404
        return HttpResponse(bytes(file.content), content_type=DOWNLOAD, headers={"Content-Disposition": "attachment"})
