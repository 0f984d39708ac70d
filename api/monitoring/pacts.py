"""Pact files, written from a version of a design record."""

from django.http import Http404, HttpResponse
from pydantic import BaseModel, ConfigDict, Field
from rest_framework.request import Request
from rest_framework.response import Response

from api import query_params
from api.endpoints import Endpoint, integration, named, said, url
from api.openapi_decorators import described, query
from api.shapes import Shape
from registry.exporters.pact import PactFile, build_pacts
from registry.models import Version

VERSION = (query("version", "A version such as 1.2, or draft or in-force. Default: the newest"),)


class PactInBrief(Shape):
    """A Pact file."""

    consumer: str = Field(examples=["order-service"])
    """The consumer's name in the Pact broker."""
    provider: str = Field(examples=["payment-service"])
    """The provider's name in the Pact broker."""
    interactions: int
    """The number of requests and messages."""
    scenario: str = Field(examples=["Pact of order-service with payment-service"])
    """The title under which CI reports the result of the verification."""
    url: str
    """The URL of the file."""


class Pacts(Shape):
    """The Pact files of a version."""

    version: str
    """The version."""
    pacts: list[PactInBrief]
    """One file for each consumer and provider."""


class PactContent(BaseModel):
    """A Pact file of specification 4."""

    model_config = ConfigDict(extra="allow")


class PactList(Endpoint):
    """Pact files of an integration."""

    @described(Pacts, "not-found", "invalid", parameters=VERSION, operation_id="list_pacts")
    def get(self, request: Request, slug: str) -> Response:
        """List the Pact files, which describe what each consumer expects of its provider."""
        version, found = _found(request, slug)
        listed = [
            PactInBrief(
                consumer=each.consumer,
                provider=each.provider,
                interactions=len(each.interactions),
                scenario=each.title,
                url=f"{url(slug)}/pacts/{'/'.join(each.systems)}?version={version.number}",
            )
            for each in found
        ]
        return said(Pacts(version=version.number, pacts=listed))


class OnePact(Endpoint):
    """A Pact file."""

    @described(PactContent, "not-found", "invalid", parameters=VERSION, operation_id="get_pact")
    def get(self, request: Request, slug: str, consumer: str, provider: str) -> HttpResponse:
        """Get the file for a consumer and a provider, both named by their slugs. Providers verify it in their CI."""
        _, listed = _found(request, slug)
        found = next((each for each in listed if each.systems == (consumer, provider)), None)
        if found is None:
            raise Http404
        named_so = {"Content-Disposition": f'inline; filename="{consumer}-{provider}.json"'}
        return HttpResponse(found.text(), content_type="application/json; charset=utf-8", headers=named_so)


def _found(request: Request, slug: str) -> tuple[Version, list[PactFile]]:
    owner = integration(slug)
    wanted = query_params.of(request, {"version": ()})["version"]
    version = named(owner, wanted or (owner.current.version if owner.current else "draft"))
    return version, build_pacts(version.record)
