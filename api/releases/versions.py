"""What was live on a day, who had signed it, and where its data went."""

from datetime import datetime
from typing import Literal

from django.db.models import OuterRef
from django.utils import timezone
from rest_framework.request import Request

from api import query_params
from api.endpoints import Endpoint
from api.openapi_decorators import PAGING_PARAMETERS, describe, query_parameter
from api.releases.releases import get_environment
from api.shapes import Page, Shape
from registry.audit import data_flows
from registry.design.record.classification import FILTER_VALUES, UNCLASSIFIED
from registry.models import Integration, LivePeriod, paginate
from registry.models import Page as RowPage
from registry.models.releases.versions import SignedVersion, load_live_versions
from registry.models.sql import ExistsForRow
from registry.support.days import parse_day_until_today

PARAMETERS = (
    query_parameter("on", "A day in UTC, such as 2026-03-31. Default: today"),
    query_parameter("environment", "The slug of an environment. Default: all production environments"),
    query_parameter(
        "classification", "Only flows of such data. `personal` includes sensitive data.", tuple(FILTER_VALUES)
    ),
    *PAGING_PARAMETERS,
)


class ServedPeriod(Shape):
    """The time in which an environment served a version."""

    environment: str
    """The slug of the environment."""
    started_at: datetime
    """When the version was released, or its rollout began."""
    ended_at: datetime | None
    """When it was replaced or retired. Null while it is live."""


class VersionSignature(Shape):
    """A signature of an approved version."""

    role: str
    """The role in which it was given."""
    username: str
    """The signer's username at that time."""
    full_name: str
    """The signer's name, and for whom they signed."""
    signed_at: datetime
    """When it was given."""


class DataFlow(Shape):
    """A contract or an event."""

    kind: str
    """Either `contract` or `event`."""
    name: str
    """Its name in the record."""
    classification: str
    """The classification of its data, or `unclassified`."""
    source: str
    """The consumer of a contract, or the publisher of an event."""
    targets: list[str]
    """The provider of a contract, or the consumers of an event."""
    direction: Literal["both_ways", "to_targets", "to_source", "not_stated"]
    """Where the data goes. A file goes from its writer to its reader."""
    through: str | None
    """The gateway or middleware that it passes through."""


class LiveVersion(Shape):
    """A version that was live at some moment of the day."""

    integration: str
    """The slug of the integration."""
    version: str
    """The number of the version."""
    content_hash: str
    """The hash that was signed."""
    consumers: list[str]
    """The slugs of the consuming systems."""
    providers: list[str]
    """The slugs of the providing systems."""
    periods: list[ServedPeriod]
    """The periods that touch the day."""
    signatures: list[VersionSignature]
    """Who signed it."""
    flows: list[DataFlow]
    """Where its data went."""


class LiveVersionPage(Page):
    """A page of live versions."""

    items: list[LiveVersion]
    """The versions of up to 50 integrations, or of the number given as `size`."""


class LiveVersionList(Endpoint):
    @describe(LiveVersionPage, "invalid", parameters=PARAMETERS, operation_id="list_live_versions")
    def get(self, request: Request) -> LiveVersionPage:
        """List what was live on a day, with its signatures and data flows."""
        params = query_params.parse(request, query_params.to_choices(PARAMETERS))
        cursor, size = query_params.pop_paging(params)
        if params["environment"]:
            get_environment(params["environment"])
        day = parse_day_until_today("on", params["on"] or timezone.now().date().isoformat())
        periods = LivePeriod.objects.on(day, params["environment"])
        classifications = ["", *FILTER_VALUES]
        if params["classification"]:
            classifications = data_flows.expand_classification(params["classification"])
            periods = periods.filter(data_flows.has_data("revision", classifications))
        integrations = Integration.objects.filter(ExistsForRow(periods.filter(integration=OuterRef("pk"))))
        page = paginate(integrations.only("name"), order="name", cursor=cursor, size=size)
        versions = load_live_versions([integration.pk for integration in page.rows], periods)
        flows = data_flows.load_flows([version.revision.pk for version in versions], classifications)
        fields = query_params.serialize_page(
            request, RowPage(versions, page.previous, page.next), lambda row: _serialize(row, flows[row.revision.pk])
        )
        return LiveVersionPage(**fields)


def _serialize(version: SignedVersion, flows: list[data_flows.Flow]) -> LiveVersion:
    return LiveVersion(
        integration=version.revision.integration.slug,
        version=version.revision.version,
        content_hash=version.revision.content_hash,
        consumers=version.list_systems("consumer"),
        providers=version.list_systems("provider"),
        periods=[
            ServedPeriod.from_attributes(period, environment=period.environment.slug) for period in version.periods
        ],
        signatures=[VersionSignature.from_attributes(sign_off) for sign_off in version.sign_offs],
        flows=[_serialize_flow(flow) for flow in flows],
    )


def _serialize_flow(flow: data_flows.Flow) -> DataFlow:
    source, targets = flow.source, flow.targets
    direction = {"call": "both_ways", "message": "to_targets", "undirected": "not_stated"}[flow.direction]
    # The API's `source` is the consumer, even if the data comes from the provider.
    if flow.is_from_provider:
        source, targets, direction = targets[0], [source], "to_source"
    return DataFlow.from_attributes(
        flow,
        classification=flow.classification or UNCLASSIFIED,
        source=source.slug,
        targets=[system.slug for system in targets],
        direction=direction,
        through=flow.through.slug if flow.through else None,
    )
