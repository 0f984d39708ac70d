"""Deliveries of files, which the job that writes or reads them reports."""

from datetime import datetime

from django.http import Http404
from pydantic import AwareDatetime, Field
from rest_framework.permissions import BasePermission
from rest_framework.request import Request

from api import bodies
from api.auth import ServiceCaller
from api.endpoints import Endpoint, get_integration
from api.openapi_decorators import describe
from api.permissions import IsService
from api.shapes import Shape, Text
from registry.file_deliveries import recording
from registry.support.errors import NotAllowed


class NewFileDelivery(Shape):
    """A file that has arrived completely."""

    contract: Text = Field(default="", examples=["settlement-file"])
    """Only needed if the integration has several contracts for files."""
    file_name: Text = Field(default="", examples=["settlement-2027-01-04.csv"])
    """Shown on the overview. It has to fit the signed pattern, and may have a folder."""
    arrived_at: AwareDatetime | None = Field(default=None, strict=False)
    """With its offset from UTC. Default: now."""


class RecordedFileDelivery(Shape):
    """A delivery as it was stored."""

    environment: str
    """The token's environment."""
    contract: str
    """The contract that it counts for."""
    file_name: str
    """Empty if none was given."""
    arrived_at: datetime
    """The time that is compared with the deadline."""


class IsJob(IsService):
    message = "Only a service token reports a file, because it names the system and the environment."


class FileDeliveries(Endpoint):
    permission_classes: list[type[BasePermission]] = [IsJob]

    @describe(
        RecordedFileDelivery, "not-found", "conflict", request=NewFileDelivery, operation_id="report_file_delivery"
    )
    def post(self, request: Request, slug: str) -> RecordedFileDelivery:
        """Report that a file has arrived. After the first report, a deadline without one counts as missed.

        Needs a service token of a party of the version that the token's environment serves.
        """
        assert isinstance(request.user, ServiceCaller)
        system, environment = request.user.token.system, request.user.token.environment
        assert system is not None
        assert environment is not None
        report = bodies.parse_body(request, NewFileDelivery)
        try:
            delivery = recording.report(get_integration(slug), environment, **dict(report), by=system)
        except NotAllowed:
            raise Http404 from None
        return RecordedFileDelivery(
            environment=environment.slug,
            contract=delivery.feed.contract,
            file_name=delivery.name,
            arrived_at=delivery.arrived_at,
        )
