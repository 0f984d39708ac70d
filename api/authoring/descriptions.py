"""API descriptions: list them, download their files, and send a new state from CI."""

import io
from datetime import datetime

from django.http import FileResponse, Http404
from django.shortcuts import get_object_or_404
from drf_spectacular.types import OpenApiTypes
from pydantic import Field, RootModel
from rest_framework.request import Request
from rest_framework.response import Response

from api import query_params
from api.auth import person
from api.authoring import imports
from api.authoring.exports import FormatFromPath
from api.endpoints import Endpoint, integration, named, said, url
from api.openapi_decorators import described, query
from api.shapes import Shape
from registry import permissions
from registry.importers import Folder
from registry.models import Description, Revision
from registry.services.authoring import description_updates, descriptions, uploads, verdicts

VERSION = query("version", "A version such as 1.0, `draft` or `in-force`. Default: the newest")


class ApiDescription(Shape):
    """The files that a contract or events were imported from."""

    name: str = Field(examples=["payments-api"])
    """The name of its contract, or else one made from its title."""
    title: str
    """The title given in the file."""
    format: str = Field(examples=["openapi"])
    """The format."""
    files: list[str]
    """The paths of the files, the main one first."""
    sha256: str
    """The SHA-256 of the download."""
    notes: list[str]
    """What was not imported, and conflicts with the record."""
    saved_at: datetime
    """When it was imported."""
    url: str
    """The URL of the download."""


class ApiDescriptions(Shape):
    """The API descriptions of a version."""

    version: str
    """The version."""
    breaking_changes: list[str]
    """For a version that is not approved yet: what can break consumers of the one in force. Includes
    `not_compared`.
    """
    not_compared: list[str]
    """The changes whose effect is unknown."""
    items: list[ApiDescription]
    """The descriptions, by name."""


class DescriptionUpdate(ApiDescriptions):
    """The API descriptions after an update."""

    changed: bool
    """Whether the files differed, and were saved to a draft."""


class DescriptionFile(RootModel[str]):
    """The file as it was imported, or a zip archive of several."""


class DescriptionList(Endpoint):
    """API descriptions of an integration."""

    @described(ApiDescriptions, "not-found", "invalid", parameters=(VERSION,), operation_id="list_descriptions")
    def get(self, request: Request, slug: str) -> Response:
        """List the API descriptions of a version."""
        return said(_listed(_revision(slug, query_params.of(request, {"version": ()})["version"])))

    @described(
        DescriptionUpdate,
        "not-found",
        "conflict",
        "too-large",
        "unsupported-type",
        "invalid",
        request=dict.fromkeys(imports.TYPES, OpenApiTypes.BINARY),
        parameters=(
            imports.FILENAME,
            imports.MAIN,
            query(
                "contract", "The contract to update. Default: the one with the same name or operations, or a new one"
            ),
            query("only", "Tags, path prefixes or channels, separated by commas. Default: those of the last import"),
        ),
        operation_id="update_description",
    )
    def post(self, request: Request, slug: str) -> Response:
        """Send an API description as a file or zip archive. If it has changed, the change is saved to a draft."""
        by, owner = person(request), integration(slug)
        permissions.require_writer(by, owner)
        wanted = query_params.of(request, {"filename": (), "main": (), "contract": (), "only": ()})
        with uploads.convert_errors(wanted["filename"]):
            folder = Folder.from_upload(imports.file_in(request), wanted["filename"])
        selection = description_updates.Selection(
            wanted["contract"], uploads.split_selection(wanted["only"]), wanted["main"]
        )
        draft = description_updates.apply(owner, description_updates.read(owner, folder, selection), by=by)
        return said(DescriptionUpdate(**dict(_listed(draft or _revision(slug, ""))), changed=draft is not None))


class OneDescription(Endpoint):
    """The files of an API description."""

    content_negotiation_class = FormatFromPath

    @described(
        DescriptionFile,
        "not-found",
        "invalid",
        parameters=(VERSION, query("file", "The path of one of its files")),
        media_types=imports.TYPES[:1],
        operation_id="download_description",
    )
    def get(self, request: Request, slug: str, name: str) -> FileResponse:
        """Download a description byte for byte as it was imported. Several files come as a zip archive."""
        wanted = query_params.of(request, {"version": (), "file": ()})
        kept = get_object_or_404(Description.objects.for_revision(_revision(slug, wanted["version"])), name=name)
        file = descriptions.get_file(kept, wanted["file"])
        if file is None:
            raise Http404
        return FileResponse(io.BytesIO(file[1]), as_attachment=True, filename=file[0], content_type=imports.TYPES[0])


def _revision(slug: str, version: str) -> Revision:
    owner = integration(slug)
    revision = named(owner, version).revision if version else owner.current
    assert revision is not None
    revision.integration = owner
    return revision


def _listed(revision: Revision) -> ApiDescriptions:
    items = [
        ApiDescription(
            name=each.name,
            title=each.title,
            format=each.format,
            files=each.paths,
            sha256=each.sha256,
            notes=each.notes,
            saved_at=each.saved_at,
            url=f"{url(revision.integration.slug)}/descriptions/{each.name}?version={revision.version}",
        )
        for each in Description.objects.for_revision(revision)
    ]
    verdict = verdicts.Verdict() if revision.approved_at else verdicts.judge_draft(revision.based_on, revision)
    not_compared = [f"Not compared: {sentence}" for sentence in verdict.not_compared]
    # Released clients only read `breaking_changes`, and must not take an unknown effect for a harmless one.
    breaking = verdict.breaking + not_compared
    return ApiDescriptions(version=revision.version, breaking_changes=breaking, not_compared=not_compared, items=items)
