"""Sources that an integration follows: addresses of API descriptions in Git or in a schema registry."""

from datetime import datetime
from typing import Literal

from django.shortcuts import get_object_or_404
from pydantic import Field
from rest_framework.request import Request
from rest_framework.response import Response

from api import bodies
from api.auth import person
from api.endpoints import Endpoint, integration, said
from api.openapi_decorators import described
from api.shapes import Shape, Text
from registry import models, permissions
from registry.services.authoring import followed_sources
from registry.services.authoring.description_updates import Selection


class SourceSettings(Shape):
    """What to read, and when."""

    url: Text = Field(examples=["https://git.example.com/shop/payments/-/blob/main/openapi.yaml"])
    """A file on a Git host or web server, a Confluent subject, or an Apicurio artifact."""
    schedule: Literal["hourly", "daily", "manual"] = "hourly"
    """How often it is read."""
    contract: Text = ""
    """The contract to update. Default: the one with the same name or operations, or a new one."""
    only: list[Text] = []
    """Tags, path prefixes or channels. Default: those of the last import."""
    main_file: Text = ""
    """For a zip archive with several APIs: the file to read."""


class NewFollowedSource(SourceSettings):
    """A source to follow."""

    credential: Text = ""
    """A token, or user:password. It is stored encrypted, and never returned."""


class FollowedSource(SourceSettings):
    """A source with the outcome of its last reading."""

    id: int
    """The ID."""
    read_at: datetime
    """When it was last read."""
    outcome: Literal["unchanged", "changed", "waiting", "failed"]
    """`waiting` means that it changed while a version is in review."""
    detail: str
    """What happened, and what to do."""


class FollowedSources(Shape):
    """The sources of an integration."""

    items: list[FollowedSource]
    """The sources, oldest first."""


class FollowedSourceList(Endpoint):
    """Sources of an integration."""

    @described(FollowedSources, "not-found", operation_id="list_followed_sources")
    def get(self, request: Request, slug: str) -> Response:
        """List the sources that an integration follows."""
        return said(FollowedSources(items=[_shape(each) for each in integration(slug).followed_sources.all()]))

    @described(
        FollowedSource,
        "malformed",
        "not-found",
        "conflict",
        "too-large",
        "unsupported-type",
        "invalid",
        request=NewFollowedSource,
        operation_id="follow_source",
    )
    def post(self, request: Request, slug: str) -> Response:
        """Read a source and follow it. If the address is already followed, its settings and credential are replaced."""
        by, owner = person(request), integration(slug)
        permissions.require_writer(by, owner)
        asks = bodies.shaped(request, NewFollowedSource)
        selection = Selection(asks.contract, tuple(asks.only), asks.main_file)
        source = followed_sources.follow(
            owner, url=asks.url, credential=asks.credential, schedule=asks.schedule, selection=selection, by=by
        )
        return said(_shape(source))


class OneFollowedSource(Endpoint):
    """A source."""

    @described(FollowedSource, "not-found", operation_id="unfollow_source")
    def delete(self, request: Request, slug: str, key: int) -> Response:
        """Stop following a source. What was imported from it stays."""
        source = get_object_or_404(integration(slug).followed_sources, pk=key)
        followed_sources.unfollow(source, by=person(request))
        return said(_shape(source))


class ReadFollowedSource(Endpoint):
    """Read a source."""

    @described(FollowedSource, "not-found", operation_id="read_source")
    def post(self, request: Request, slug: str, key: int) -> Response:
        """Read a source now. A change is saved to a draft. The request has no body."""
        source = get_object_or_404(integration(slug).followed_sources, pk=key)
        return said(_shape(followed_sources.read_now(source, by=person(request))))


def _shape(source: models.FollowedSource) -> FollowedSource:
    return FollowedSource.model_validate({name: getattr(source, name) for name in FollowedSource.model_fields})
