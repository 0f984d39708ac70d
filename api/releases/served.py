"""What services are served, for people: the settings of many integrations, with their overrides."""

from collections import defaultdict
from typing import Any

from django.db.models import QuerySet
from pydantic import Field
from rest_framework.request import Request

from api import query_params
from api.endpoints import Endpoint
from api.openapi_decorators import PAGING_PARAMETERS, describe, query_parameter
from api.problems import ApiError
from api.releases import shapes
from api.releases.releases import OVERRIDE_RELATIONS, serialize_override
from api.shapes import IntegrationState, Page, Shape
from registry.design.record.findings import Problem
from registry.models import Environment, Integration, Override, Release, System, Team, paginate

FILTER_PARAMETERS = (
    query_parameter("team", "The slug of a team that is a party."),
    query_parameter("system", "The slug of a system that is a party."),
    query_parameter("integration", "The slug of an integration."),
    query_parameter("environment", "The slug of an environment. Default: all."),
)
PARAMETERS = (
    *FILTER_PARAMETERS,
    query_parameter("overridden", "Only where an override runs.", ("true",)),
    *PAGING_PARAMETERS,
)
MODELS: dict[str, Any] = {"team": Team, "system": System, "integration": Integration, "environment": Environment}


class ServedEnvironment(Shape):
    """What one environment serves."""

    environment: str
    """The slug of the environment."""
    settings: dict[str, Any] = Field(json_schema_extra={"x-component": "LiveSettings"})
    """The settings as services get them, with the values of an override."""
    override: shapes.Override | None
    """The running override. Null if there is none."""


class ServedIntegration(Shape):
    """An integration that has been released."""

    slug: str
    """The name used in URLs."""
    name: str
    """The display name."""
    state: IntegrationState
    """The state. A retired integration still serves its last release."""
    environments: list[ServedEnvironment]
    """The environments that have a release."""


class ServedPage(Page):
    """A page of integrations with their served settings."""

    items: list[ServedIntegration]
    """The integrations by name."""


class ServedSettingsList(Endpoint):
    @describe(ServedPage, "invalid", parameters=PARAMETERS, operation_id="list_served_settings")
    def get(self, request: Request) -> ServedPage:
        """List the settings that services get now, such as a team's timeouts, with the overrides that run.

        This needs a personal token. Repeat a filter for any of its values. `?overridden=true` lists all running
        overrides.
        """
        params = query_params.parse(request, query_params.to_choices(PARAMETERS))
        filters = query_params.parse_repeated(request, query_params.to_choices(FILTER_PARAMETERS))
        _refuse_unknown_slugs(filters)
        releases = Release.objects.all()
        if "environment" in filters:
            releases = releases.filter(environment__slug__in=filters["environment"])
        if params["overridden"]:
            releases = releases.filter(override__in=Override.objects.running())
        integrations = Integration.objects.listing(team=filters.get("team", ()), system=filters.get("system", ()))
        integrations = integrations.filter(pk__in=releases.values("integration"))
        if "integration" in filters:
            integrations = integrations.filter(slug__in=filters["integration"])
        cursor, size = query_params.pop_paging(params)
        page = paginate(integrations.select_related(None), order="name", cursor=cursor, size=size)
        newest = Release.objects.filter(integration__in=page.rows).in_force().values("pk")
        environments = _serialize_releases(releases.filter(pk__in=newest))

        def serialize(integration: Integration) -> ServedIntegration:
            return ServedIntegration.from_attributes(integration, environments=environments[integration.pk])

        return ServedPage(**query_params.serialize_page(request, page, serialize))


def _refuse_unknown_slugs(filters: dict[str, list[str]]) -> None:
    """Refuse a filter that names nothing.

    An empty list for a misspelt team would say that none of its overrides runs.
    """
    for name, slugs in filters.items():
        known_slugs = MODELS[name].objects.filter(slug__in=slugs).values_list("slug", flat=True)
        if unknown_slugs := sorted(set(slugs) - set(known_slugs)):
            problem = Problem(name, f"{unknown_slugs[0][:100]!r} is unknown", f"Use a slug from /api/v1/{name}s.")
            raise ApiError("invalid", errors=[problem])


def _serialize_releases(releases: QuerySet[Release]) -> defaultdict[int, list[ServedEnvironment]]:
    """Return what the releases serve, by the ID of their integration."""
    environments = defaultdict(list)
    releases = releases.select_related("environment", *(f"override__{name}" for name in OVERRIDE_RELATIONS))
    for release in releases.order_by("environment__position", "environment_id"):
        override = serialize_override(release.override) if release.override and release.override.is_running else None
        environments[release.integration_id].append(
            ServedEnvironment(environment=release.environment.slug, settings=release.settings, override=override)
        )
    return environments
