"""Whether what a served version promises is in force."""

from datetime import datetime
from typing import Literal

from django.conf import settings
from drf_spectacular.utils import OpenApiParameter
from rest_framework.request import Request

from api.auth import get_person
from api.endpoints import Endpoint, get_integration
from api.monitoring.rendered_files import parse_environment
from api.openapi_decorators import describe
from api.problems import ApiError
from api.shapes import Shape
from registry.models import Environment
from registry.monitoring.alerting.set_up import find_production
from registry.monitoring.promises.evidence import load_evidence
from registry.monitoring.promises.listing import list_visible
from registry.monitoring.promises.promise import Promise

ENVIRONMENT = OpenApiParameter("environment", str, description="The slug of the environment. Default: production.")


class PromiseEntry(Shape):
    """One statement of the record, with its evidence."""

    kind: str
    """Such as `settings`, `service_level`, `alert`, `synthetic_check`, `pact`, `scenario` or `topic`."""
    pointer: str
    """Its place in the record."""
    sentence: str
    """What was signed."""
    state: Literal["holds", "fails", "not_set_up", "not_known"]
    """Old evidence is `not_known`."""
    evidence: str
    """What was observed, or what is missing."""
    source: str
    """Where the evidence comes from. Empty if there is none."""
    observed_at: datetime | None
    """The time of the evidence."""
    is_installation_wide: bool
    """Whether the gap is a connection that all records lack."""
    next_step: str
    """What to do."""
    next_step_url: str
    """The page of the console for that."""


class Promises(Shape):
    """The promises of the version that an environment serves."""

    environment: str
    """The slug of the environment."""
    version: str
    """The served version."""
    items: list[PromiseEntry]
    """The worst first. External users get no alerts, topics and queues."""


class PromiseList(Endpoint):
    @describe(
        Promises, "not-found", "invalid", parameters=(ENVIRONMENT,), operation_id="list_promises", tags=["monitoring"]
    )
    def get(self, request: Request, slug: str) -> Promises:
        """List what the served version promises, and whether each promise holds."""
        integration, requested = get_integration(slug), parse_environment(request)
        environment = Environment.objects.get(slug=requested) if requested else find_production()
        evidence = load_evidence([integration], environment).get(integration.pk) if environment else None
        if evidence is None:
            raise ApiError("not-found", "This environment serves no version of it.", fix="Name one that does.")
        entries = [_serialize(promise) for promise in list_visible(evidence, get_person(request))]
        return Promises(environment=evidence.environment.slug, version=evidence.release.revision.version, items=entries)


def _serialize(promise: Promise) -> PromiseEntry:
    url = settings.PUBLIC_URL.rstrip("/") + promise.step.path
    return PromiseEntry.from_attributes(
        promise, kind=promise.kind.value, state=promise.state.value, next_step=promise.step.label, next_step_url=url
    )
