"""API descriptions: list them, download their files, and send a new state from CI."""

import io
from datetime import datetime
from typing import Literal

from django.http import FileResponse, Http404
from django.shortcuts import get_object_or_404
from pydantic import Field, RootModel
from rest_framework.request import Request

from api import query_params
from api.auth import get_person
from api.authoring.record_responses import NOT_COMPARED, list_rewordings, serialize_effects
from api.authoring.shapes import Effect
from api.downloads import FormatFromPath
from api.endpoints import Endpoint, build_integration_url, get_integration, get_version
from api.importing import imports
from api.openapi_decorators import ANY_FILE, FILE_BODY, describe, query_parameter
from api.shapes import Shape
from api.uploads import read_file
from registry.access import permissions
from registry.authoring import consumers, descriptions, uploads, verdicts
from registry.importers import Folder
from registry.importing import description_updates
from registry.models import Description, Revision

BOOLEANS = ("true", "false")
VERSION = query_parameter("version", "A version such as 1.0, `draft` or `in-force`. Default: the newest")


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


class AffectedConsumer(Shape):
    """Another integration that uses changed operations or events."""

    integration: str | None
    """Its slug. Null if you can't see it."""
    teams: list[str]
    """The teams on its consuming side."""
    verdict: Literal["breaking", "not_compared", "harmless"]
    """The verdict for this integration."""
    uses: list[str]
    """The changed operations and events that it uses."""


class ApiDescriptions(Shape):
    """The API descriptions of a version."""

    version: str
    """The version."""
    breaking_changes: list[str]
    """For a version that is not approved yet: what can break consumers of the one in force, or of other
    integrations with the same provider. Includes `not_compared`.
    """
    not_compared: list[str]
    """The changes whose effect is unknown."""
    rewordings: list[str]
    """Those of them that are harmless if the new words mean the same."""
    effects: list[Effect]
    """The changes to what this integration uses, each with its verdict."""
    consumers: list[AffectedConsumer] | None
    """The other integrations that use what changed. Null if no API description has changes."""
    items: list[ApiDescription]
    """The descriptions, by name."""


class DescriptionUpdate(ApiDescriptions):
    """The API descriptions after an update."""

    changed: bool
    """Whether the files differed, and were saved to a draft."""


class DescriptionFile(RootModel[str]):
    """The file as it was imported, or a zip archive of several."""


class DescriptionList(Endpoint):
    @describe(ApiDescriptions, "not-found", "invalid", parameters=(VERSION,), operation_id="list_descriptions")
    def get(self, request: Request, slug: str) -> ApiDescriptions:
        """List the API descriptions of a version."""
        return _serialize_descriptions(_get_revision(slug, query_params.parse(request, {"version": ()})["version"]))

    @describe(
        DescriptionUpdate,
        "not-found",
        "conflict",
        request=FILE_BODY,
        parameters=(
            imports.FILENAME,
            imports.MAIN,
            query_parameter(
                "contract", "The contract to update. Default: the one with the same name or operations, or a new one"
            ),
            query_parameter(
                "only", "Tags, path prefixes or channels, separated by commas. Default: those of the last import"
            ),
            query_parameter("force", "Whether other people's edits in the draft may be replaced", BOOLEANS),
            *imports.ANSWERS,
        ),
        operation_id="update_description",
    )
    def post(self, request: Request, slug: str) -> DescriptionUpdate:
        """Send an API description as a file or zip archive. If it has changed, the change is saved to a draft."""
        by = get_person(request)
        owner = get_integration(slug)
        permissions.require_writer(by, owner)
        params = query_params.parse(
            request,
            {"filename": (), "main": (), "contract": (), "only": (), "force": BOOLEANS}
            | query_params.to_choices(imports.ANSWERS),
        )
        with uploads.convert_errors(params["filename"]):
            folder = Folder.from_upload(read_file(request), params["filename"], imports.read_encoding(request))
        selection = description_updates.Selection(
            params["contract"],
            uploads.split_selection(params["only"]),
            params["main"],
            params["topic"],
            params["envelope"],
        )
        incoming = description_updates.read(owner, folder, selection)
        draft = description_updates.apply(
            owner, incoming, by=by, force=params["force"] == "true", environments=imports.read_environments(request)
        )
        return DescriptionUpdate(
            **dict(_serialize_descriptions(draft or _get_revision(slug, ""))), changed=draft is not None
        )


class DescriptionDetail(Endpoint):
    """The files of an API description."""

    content_negotiation_class = FormatFromPath

    @describe(
        DescriptionFile,
        "not-found",
        "invalid",
        parameters=(VERSION, query_parameter("file", "The path of one of its files")),
        media_types=(ANY_FILE,),
        operation_id="download_description",
    )
    def get(self, request: Request, slug: str, name: str) -> FileResponse:
        """Download a description byte for byte as it was imported. Several files come as a zip archive."""
        params = query_params.parse(request, {"version": (), "file": ()})
        description = get_object_or_404(
            Description.objects.for_revision(_get_revision(slug, params["version"])), name=name
        )
        file = descriptions.get_file(description, params["file"])
        if file is None:
            raise Http404
        return FileResponse(io.BytesIO(file[1]), as_attachment=True, filename=file[0], content_type=ANY_FILE)


def _get_revision(slug: str, version: str) -> Revision:
    owner = get_integration(slug)
    revision = get_version(owner, version).revision if version else owner.current
    assert revision is not None
    revision.integration = owner
    return revision


def _serialize_descriptions(revision: Revision) -> ApiDescriptions:
    items = [
        ApiDescription.from_attributes(
            description,
            files=description.paths,
            url=f"{build_integration_url(revision.integration.slug)}/descriptions/{description.name}?version={revision.version}",
        )
        for description in Description.objects.for_revision(revision)
    ]
    # An approved version gets an empty verdict. `others` are the other integrations that use what has changed.
    verdict = verdicts.Verdict() if revision.approved_at else verdicts.judge_draft(revision.based_on, revision)
    others = consumers.find_visible(revision, revision.record, verdict) if verdict.described_effects else None
    breaking, not_compared = verdict.breaking, verdict.not_compared
    own_sentences = {*breaking, *not_compared}
    for consumer in others.affected if others else ():
        for effect in consumer.effects:
            if effect.verdict != "harmless" and str(effect) not in own_sentences:
                sentences = breaking if effect.verdict == "breaking" else not_compared
                sentences.append(f"For {consumer.slug or 'another integration'}: {effect}")
    if others and not others.is_complete:
        not_compared.append("The provider has more integrations than can be checked.")
    not_compared = [NOT_COMPARED + sentence for sentence in not_compared]
    return ApiDescriptions(
        version=revision.version,
        # Released clients only read `breaking_changes`, and must not take an unknown effect for a harmless one.
        breaking_changes=breaking + not_compared,
        not_compared=not_compared,
        rewordings=list_rewordings(verdict),
        effects=serialize_effects(verdict.effects),
        consumers=list(map(_serialize_consumer, others.affected)) if others else None,
        items=items,
    )


def _serialize_consumer(consumer: consumers.Consumer) -> AffectedConsumer:
    return AffectedConsumer.from_attributes(consumer, integration=consumer.slug or None)
