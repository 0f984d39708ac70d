"""Files for Prometheus, Alertmanager, Grafana and SLO tools, written from the served design records."""

from dataclasses import replace
from functools import partial

from django.http import Http404, HttpResponse
from drf_spectacular.utils import OpenApiParameter
from pydantic import BaseModel, ConfigDict
from rest_framework.request import Request

from api import bodies, etags, ignored_params
from api.endpoints import Endpoint
from api.openapi_decorators import ANY_FILE, ETAG, IF_NONE_MATCH, describe
from api.pins import SDK_AGENT
from api.problems import ApiError
from registry.design.record.base import is_slug
from registry.design.record.findings import Problem
from registry.models import Environment
from registry.monitoring import alerting_tokens, designs
from registry.monitoring.rendering import RENDERINGS, find
from registry.monitoring.rendering.alertmanager import render_alertmanager_routes
from registry.support.errors import Invalid

MEDIA_TYPES = (ANY_FILE, "application/yaml", "application/json")
SHARED_SLACK = OpenApiParameter(
    "shared_slack",
    str,
    enum=["true", "false"],
    default="false",
    description="For `alertmanager` and `alertmanager-routes`: whether all Slack routes use the webhook in the "
    "secret `slack`, instead of that of their channel.",
)
ENVIRONMENT = OpenApiParameter(
    "environment",
    str,
    description="For rules: the environment whose Prometheus loads them, if each has its own. For `openslo`: the "
    "environment whose calls count. Default: production.",
)


class MonitoringFile(BaseModel):
    """A file in the format of the tool."""

    model_config = ConfigDict(extra="allow")


described_file = partial(
    describe,
    MonitoringFile,
    "not-found",
    "invalid",
    "not-acceptable",
    parameters=(SHARED_SLACK, ENVIRONMENT, IF_NONE_MATCH, ETAG),
    media_types=MEDIA_TYPES,
    not_modified=True,
    tags=["monitoring"],
)


class AnyFileRenderer(bodies.VisibleJson):
    """Admits clients that ask for the first media type of the description."""

    media_type = ANY_FILE


class MonitoringFileEndpoint(Endpoint):
    """Base class of both endpoints."""

    renderer_classes = [bodies.VisibleJson, bodies.YamlRenderer, AnyFileRenderer]

    def answer(self, request: Request, name: str, slug: str = "") -> HttpResponse:
        """Return the file, or 304 if it hasn't changed. Then it isn't written."""
        rendering = find(name)
        if rendering is None:
            valid = ", ".join(option.name for option in RENDERINGS)
            raise ApiError("not-found", "There is no such file.", fix=f"Valid values: {valid}.")
        environment = parse_environment(request)
        # A file with routes is one for Alertmanager. Without a slug, the file is about all integrations.
        with_retired = rendering.has_routes and not slug
        # The fingerprint identifies the designs that the file is written from, and is empty if there are none.
        fingerprint = designs.compute_fingerprint(slug, environment, with_retired=with_retired)
        if slug and not fingerprint:
            raise Http404
        uses_shared_slack = _parse_flag(request, SHARED_SLACK)
        ignored_params.note(request, "format")
        if not rendering.has_routes:
            ignored_params.note(request, SHARED_SLACK.name)
        write, variant = rendering.write, "-shared-slack" if uses_shared_slack else ""
        if name == "alertmanager-routes" and request.headers.get("User-Agent", "").startswith(SDK_AGENT):
            # Released versions of sync-alerts put each route at the top, so the one that stops alerts would come first.
            write, variant = partial(render_alertmanager_routes, is_reversed=True), f"{variant}-reversed"
        etag = f'"{fingerprint or "none"}-{name}{variant}"'
        headers = {"ETag": etag, "Cache-Control": "private, no-cache"}
        if etags.is_unchanged(request.headers.get("If-None-Match"), etag):
            return HttpResponse(status=304, headers=headers)
        headers["Content-Disposition"] = f'inline; filename="{name}{rendering.ending}"'
        subjects = (
            replace(subject, uses_shared_slack=uses_shared_slack)
            for subject in designs.iter_subjects(slug, environment, with_retired=with_retired)
        )
        pieces = (piece.encode() for piece in write(subjects))
        return HttpResponse(pieces, content_type=f"{rendering.media_type}; charset=utf-8", headers=headers)


class IntegrationMonitoringFile(MonitoringFileEndpoint):
    """A file about one integration."""

    @described_file(operation_id="get_monitoring_file")
    def get(self, request: Request, slug: str, rendering: str) -> HttpResponse:
        """Get a file for a monitoring tool, written from the version that each environment serves.

        `rendering` is `prometheus-rules`, `prometheus-rule-tests`, `prometheus-rule-resources`, `alertmanager`,
        `alertmanager-routes`, `alertmanager-config-resources`, `openslo` or `grafana`.
        """
        return self.answer(request, rendering, slug)


class CombinedMonitoringFile(MonitoringFileEndpoint):
    """A file about all integrations."""

    @described_file(operation_id="get_monitoring_file_of_all")
    def get(self, request: Request, rendering: str) -> HttpResponse:
        """Get one file for all integrations that have a version in force.

        `rendering` is `prometheus-rules`, `prometheus-rule-tests`, `prometheus-rule-resources`, `alertmanager`,
        `alertmanager-routes`, `alertmanager-config-resources`, `openslo` or `grafana`.
        """
        if rendering in ("prometheus-rules", "prometheus-rule-resources"):
            alerting_tokens.record_use(alerting_tokens.Purpose.FETCHING, request.auth)
        return self.answer(request, rendering)


def _parse_flag(request: Request, parameter: OpenApiParameter) -> bool:
    choice = request.query_params.get(parameter.name, str(parameter.default))
    if choice not in ("true", "false"):
        raise Invalid([Problem(parameter.name, "is not a valid value", "Use true or false.")])
    return choice == "true"


def parse_environment(request: Request) -> str:
    slug = request.query_params.get(ENVIRONMENT.name, "")
    if slug and not (is_slug(slug) and Environment.objects.filter(slug=slug).exists()):
        raise Invalid([Problem(ENVIRONMENT.name, "is not an environment", "Use the slug of one, such as staging.")])
    return slug
