"""Pact files, written from a version of a design record."""

from django.http import Http404, HttpResponse
from pydantic import BaseModel, ConfigDict, Field
from rest_framework.request import Request

from api import query_params
from api.endpoints import Endpoint, build_integration_url, get_integration, get_version
from api.openapi_decorators import describe, query_parameter
from api.shapes import Shape
from registry.exporting.pact import PactFile, build_pacts
from registry.models import Version

VERSION = (query_parameter("version", "A version such as 1.2, or draft or in-force. Default: the newest"),)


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
    @describe(Pacts, "not-found", "invalid", parameters=VERSION, operation_id="list_pacts")
    def get(self, request: Request, slug: str) -> Pacts:
        """List the Pact files, which describe what each consumer expects of its provider."""
        version, pact_files = _load_pacts(request, slug)
        summaries = [
            PactInBrief(
                consumer=pact.consumer,
                provider=pact.provider,
                interactions=len(pact.interactions),
                scenario=pact.title,
                url=f"{build_integration_url(slug)}/pacts/{'/'.join(pact.systems)}?version={version.number}",
            )
            for pact in pact_files
        ]
        return Pacts(version=version.number, pacts=summaries)


class PactDetail(Endpoint):
    @describe(PactContent, "not-found", "invalid", parameters=VERSION, operation_id="get_pact")
    def get(self, request: Request, slug: str, consumer: str, provider: str) -> HttpResponse:
        """Get the file for a consumer and a provider, both named by their slugs. Providers verify it in their CI."""
        _, pact_files = _load_pacts(request, slug)
        pact = next((candidate for candidate in pact_files if candidate.systems == (consumer, provider)), None)
        if pact is None:
            raise Http404
        headers = {"Content-Disposition": f'inline; filename="{consumer}-{provider}.json"'}
        return HttpResponse(pact.to_text(), content_type="application/json; charset=utf-8", headers=headers)


def _load_pacts(request: Request, slug: str) -> tuple[Version, list[PactFile]]:
    owner = get_integration(slug)
    version_name = query_params.parse(request, {"version": ()})["version"]
    version = get_version(owner, version_name or (owner.current.version if owner.current else "draft"))
    return version, build_pacts(version.record)
