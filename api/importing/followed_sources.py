"""Sources that an integration follows: addresses of API descriptions in Git or in a schema registry."""

from datetime import datetime
from typing import Literal

from django.shortcuts import get_object_or_404
from pydantic import Field
from rest_framework.request import Request

from api import bodies
from api.auth import get_person
from api.endpoints import Endpoint, get_integration
from api.openapi_decorators import describe
from api.shapes import Shape, Text
from registry.access import permissions
from registry.importing import followed_sources
from registry.importing.description_updates import Selection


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
    @describe(FollowedSources, "not-found", operation_id="list_followed_sources")
    def get(self, request: Request, slug: str) -> FollowedSources:
        """List the sources that an integration follows."""
        sources = get_integration(slug).followed_sources.all()
        return FollowedSources(items=[FollowedSource.from_attributes(source) for source in sources])

    @describe(
        FollowedSource,
        "not-found",
        "conflict",
        request=NewFollowedSource,
        operation_id="follow_source",
    )
    def post(self, request: Request, slug: str) -> FollowedSource:
        """Read a source and follow it. If the address is already followed, its settings and credential are replaced."""
        by = get_person(request)
        owner = get_integration(slug)
        permissions.require_writer(by, owner)
        body = bodies.parse_body(request, NewFollowedSource)
        selection = Selection(body.contract, tuple(body.only), body.main_file)
        source = followed_sources.follow(
            owner, url=body.url, credential=body.credential, schedule=body.schedule, selection=selection, by=by
        )
        return FollowedSource.from_attributes(source)


class FollowedSourceDetail(Endpoint):
    @describe(FollowedSource, "not-found", operation_id="unfollow_source")
    def delete(self, request: Request, slug: str, key: int) -> FollowedSource:
        """Stop following a source. What was imported from it stays."""
        source = get_object_or_404(get_integration(slug).followed_sources, pk=key)
        followed_sources.unfollow(source, by=get_person(request))
        return FollowedSource.from_attributes(source)


class ReadFollowedSource(Endpoint):
    @describe(FollowedSource, "not-found", operation_id="read_source")
    def post(self, request: Request, slug: str, key: int) -> FollowedSource:
        """Read a source now. A change is saved to a draft. The request has no body."""
        source = get_object_or_404(get_integration(slug).followed_sources, pk=key)
        return FollowedSource.from_attributes(followed_sources.read_now(source, by=get_person(request)))
