"""What runs without a design, what is designed but silent, and what differs from its design."""

from datetime import datetime
from typing import Any, Literal

from rest_framework.request import Request

from api import query_params
from api.auth import get_person
from api.endpoints import Endpoint
from api.openapi_decorators import PAGING_PARAMETERS, describe, query_parameter
from api.shapes import Page, Shape
from registry.models import Environment, Observation, paginate

PARAMETERS = (
    query_parameter("state", "One of the lists. Default: all of them.", tuple(Observation.State.values)),
    query_parameter("environment", "The slug of an environment."),
    query_parameter("integration", "The slug of an integration."),
    *PAGING_PARAMETERS,
)


class ObservationEntry(Shape):
    """An entry of one of the lists."""

    id: int
    """Stays the same while the entry lasts."""
    state: Literal["undesigned", "silent", "different", "not_observed"]
    """The list. `not_observed` has what could not be compared, with the reason in `observed`."""
    kind: str
    """What was compared, such as `calls`, `timeout` or `partitions`."""
    title: str
    """The same in words."""
    environment: str
    """The slug of the environment."""
    integration: str | None
    """The slug of the integration. Null without a design."""
    subject: str
    """The name of the contract or topic."""
    consumer: str
    """The slug of the system that calls, or its name in the telemetry. Empty for topics."""
    provider: str
    """The same for the system that is called."""
    unknown_names: list[str]
    """Those of the two names that match no system."""
    designed: str
    """What the design says."""
    observed: str
    """What was measured."""
    evidence: str
    """The source, and how much was measured."""
    calls_per_minute: float
    """The usual load in the last 7 days."""
    fix: dict[str, Any]
    """The values that would make the design true, by their pointers in the record."""
    accepted_until: datetime | None
    """Until when someone accepted it, so that it isn't among the problems."""
    accepted_because: str
    """Who did, and why."""
    started_at: datetime
    """Since when it is listed."""


class TelemetryState(Shape):
    """Whether the calls of an environment are observed."""

    environment: str
    """The slug of the environment."""
    state: Literal["not_connected", "waiting", "working", "empty", "incomplete", "stale", "failing"]
    """Unless it is `working`, entries may be missing."""
    read_at: datetime | None
    """The last reading that succeeded."""


class ObservationPage(Page):
    """A page of observations."""

    telemetry: list[TelemetryState]
    """The state of each environment. Empty for external users."""
    items: list[ObservationEntry]
    """Up to 50 entries, or the number given as `size`."""


class ObservationList(Endpoint):
    """Designs compared with what runs."""

    @describe(ObservationPage, "invalid", parameters=PARAMETERS, operation_id="list_observations", tags=["monitoring"])
    def get(self, request: Request) -> ObservationPage:
        """List where designs and telemetry or brokers disagree, the most traffic first."""
        params = query_params.parse(request, query_params.to_choices(PARAMETERS))
        cursor, size = query_params.pop_paging(params)
        lookups = {"state": "state", "environment": "environment__slug", "integration": "integration__slug"}
        entries = Observation.objects.current().filter(**{lookups[name]: text for name, text in params.items() if text})
        page = paginate(entries.with_related(), order="-calls_per_minute", cursor=cursor, size=size)
        environments = (
            () if get_person(request).is_restricted else Environment.objects.select_related("telemetry_server")
        )
        return ObservationPage(
            telemetry=[_serialize_state(environment) for environment in environments],
            **query_params.serialize_page(request, page, _serialize_entry),
        )


def _serialize_state(environment: Environment) -> TelemetryState:
    server = getattr(environment, "telemetry_server", None)
    state = server.state if server else "not_connected"
    return TelemetryState(environment=environment.slug, state=state, read_at=server.read_at if server else None)


def _serialize_entry(entry: Observation) -> ObservationEntry:
    return ObservationEntry.from_attributes(
        entry,
        environment=entry.environment.slug,
        integration=entry.integration.slug if entry.integration else None,
        unknown_names=list(entry.unknown_names),
    )
