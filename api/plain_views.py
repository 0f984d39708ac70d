"""Descriptions of the endpoints for other protocols, which are plain Django views."""

from typing import Any

from drf_spectacular.utils import OpenApiParameter, OpenApiResponse, extend_schema
from rest_framework.request import Request
from rest_framework.response import Response
from rest_framework.views import APIView

from api import shapes
from api.auth import TokenAuthentication
from api.converters import PATH_TYPES
from api.live import shapes as live_shapes
from api.openapi_decorators import ETAG, IF_NONE_MATCH
from api.problems import KINDS, MEDIA_TYPE
from registry.formats.dialects import DIALECTS

Endpoints = list[tuple[str, str, type[APIView]]]
OBJECT = {"type": "object"}
SLUG = OpenApiParameter("slug", PATH_TYPES["name"], OpenApiParameter.PATH, description="The integration.")
DIALECT = OpenApiParameter(
    "dialect",
    str,
    OpenApiParameter.PATH,
    enum=[dialect.name for dialect in DIALECTS],
    description="The library or proxy.",
)
CONTRACT = OpenApiParameter("contract", str, OpenApiParameter.QUERY, description="Only this contract.")
LINK = OpenApiParameter(
    "Link", str, OpenApiParameter.HEADER, response=[200], description="A link to the list of differences."
)
ERROR_RESPONSES = {
    (KINDS[name].status, MEDIA_TYPE): OpenApiResponse(shapes.Problem, KINDS[name].title)
    for name in ("token-needed", "not-allowed", "not-found")
}
NOT_MODIFIED = {304: OpenApiResponse(description="Not modified.")}
PATH_HELP = {
    "name": "The slug of an integration, or of the token's system for all its integrations.",
    "profiles": "Any profiles, separated by commas. They have no effect: the token determines the environment.",
    "label": "Returned in the response; has no effect.",
    "joined": "The name and a profile, joined by a hyphen.",
    "form": "The kind of file.",
    "key": "An integration, `<integration>.<contract>`, or a setting below that.",
}


def _path_parameter(name: str, **kwargs: Any) -> OpenApiParameter:
    return OpenApiParameter(name, str, OpenApiParameter.PATH, description=PATH_HELP[name], **kwargs)


def _describe_protocol_errors(*statuses: int) -> dict[int, OpenApiResponse]:
    """Describe refusals in the protocol's own format."""
    return {status: OpenApiResponse(OBJECT, "Refused, in the protocol's own format.") for status in statuses}


class PlainViewDescription(APIView):
    """Describes a plain view."""

    authentication_classes = [TokenAuthentication]


class DialectFile(PlainViewDescription):
    """Describes `api.live.renderings.file`."""

    @extend_schema(
        responses={
            (200, "application/json"): OBJECT,
            (200, "application/yaml"): OBJECT,
            (200, "text/plain"): str,
            **NOT_MODIFIED,
            **ERROR_RESPONSES,
        },
        parameters=[SLUG, DIALECT, CONTRACT, IF_NONE_MATCH, ETAG, LINK],
        operation_id="read_settings_as",
        tags=["settings"],
    )
    def get(self, request: Request, slug: str, dialect: str) -> Response:
        """Get the settings of an integration as a configuration file for a library or proxy."""
        raise NotImplementedError


class Losses(PlainViewDescription):
    """Describes `api.live.renderings.losses`."""

    @extend_schema(
        responses={200: live_shapes.DialectLosses, **NOT_MODIFIED, **ERROR_RESPONSES},
        parameters=[SLUG, DIALECT, CONTRACT, IF_NONE_MATCH, ETAG],
        operation_id="read_losses",
        tags=["settings"],
    )
    def get(self, request: Request, slug: str, dialect: str) -> Response:
        """List the differences between the settings and what the library does."""
        raise NotImplementedError


def _make_spring_view(operation: str, *path_names: str) -> type[PlainViewDescription]:
    class Environment(PlainViewDescription):
        """Describes `api.live.spring.environment`."""

        @extend_schema(
            responses={
                (200, "application/json"): OBJECT,
                (200, "application/vnd.spring-cloud.config-server.v2+json"): OBJECT,
                **NOT_MODIFIED,
                **_describe_protocol_errors(401, 403, 404),
            },
            parameters=[*map(_path_parameter, path_names), IF_NONE_MATCH, ETAG],
            operation_id=operation,
            tags=["spring cloud config"],
        )
        def get(self, request: Request, **kwargs: str) -> Response:
            """Property sources as Spring Cloud Config serves them. The token is sent as Bearer, as X-Config-Token,
            or as the password of Basic."""
            raise NotImplementedError

    return Environment


def _make_spring_file_view(operation: str, *path_names: str) -> type[PlainViewDescription]:
    class File(PlainViewDescription):
        """Describes `api.live.spring.file`."""

        @extend_schema(
            responses={
                (200, "text/plain"): str,
                (200, "application/json"): OBJECT,
                **NOT_MODIFIED,
                **_describe_protocol_errors(401, 403, 404),
            },
            parameters=[
                *map(_path_parameter, path_names),
                _path_parameter("form", enum=["yml", "yaml", "properties", "json"]),
                IF_NONE_MATCH,
                ETAG,
            ],
            operation_id=operation,
            tags=["spring cloud config"],
        )
        def get(self, request: Request, **kwargs: str) -> Response:
            """All properties as one file: YAML, properties or JSON."""
            raise NotImplementedError

    return File


class Flag(PlainViewDescription):
    """Describes `api.live.ofrep.One`."""

    @extend_schema(
        request=live_shapes.EvaluationAsked,
        responses={200: live_shapes.Evaluation, **NOT_MODIFIED, **_describe_protocol_errors(400, 401, 403, 404)},
        parameters=[_path_parameter("key"), IF_NONE_MATCH, ETAG],
        operation_id="evaluate_flag",
        tags=["openfeature"],
    )
    def post(self, request: Request, key: str) -> Response:
        """Evaluate one setting with OpenFeature's remote evaluation protocol. Send the token as Bearer or X-API-Key."""
        raise NotImplementedError


class Flags(PlainViewDescription):
    """Describes `api.live.ofrep.All`."""

    @extend_schema(
        request=live_shapes.EvaluationAsked,
        responses={200: live_shapes.Evaluations, **NOT_MODIFIED, **_describe_protocol_errors(400, 401, 403)},
        parameters=[IF_NONE_MATCH, ETAG],
        operation_id="evaluate_flags",
        tags=["openfeature"],
    )
    def post(self, request: Request) -> Response:
        """Evaluate all settings of the token's system with OpenFeature's remote evaluation protocol."""
        raise NotImplementedError


def _make_discovery_view(operation: str, kind: str) -> type[PlainViewDescription]:
    class Discovery(PlainViewDescription):
        """Describes `api.live.xds.Discovery`."""

        @extend_schema(
            request=live_shapes.DiscoveryAsked,
            responses={200: live_shapes.Discovered, **NOT_MODIFIED, **_describe_protocol_errors(400, 401, 403)},
            operation_id=operation,
            description=f"The {kind} for the contracts that the token's system calls, as Envoy's xDS over REST. A "
            "request with the returned version accepts it, and one with an error refuses it. Both are recorded. Send "
            "the token as Bearer, or as `registry_token` in the node's metadata.",
            tags=["envoy"],
        )
        def post(self, request: Request) -> Response:
            raise NotImplementedError

    return Discovery


ENDPOINTS: Endpoints = [
    ("/api/v1/settings/{slug}/as/{dialect}", "GET", DialectFile),
    ("/api/v1/settings/{slug}/as/{dialect}/losses", "GET", Losses),
    ("/spring/{name}/{profiles}", "GET", _make_spring_view("read_spring", "name", "profiles")),
    (
        "/spring/{name}/{profiles}/{label}",
        "GET",
        _make_spring_view("read_spring_of_label", "name", "profiles", "label"),
    ),
    ("/spring/{joined}.{form}", "GET", _make_spring_file_view("read_spring_file", "joined")),
    ("/spring/{label}/{joined}.{form}", "GET", _make_spring_file_view("read_spring_file_of_label", "label", "joined")),
    ("/ofrep/v1/evaluate/flags/{key}", "POST", Flag),
    ("/ofrep/v1/evaluate/flags", "POST", Flags),
    ("/v3/discovery:clusters", "POST", _make_discovery_view("discover_clusters", "clusters")),
    ("/v3/discovery:routes", "POST", _make_discovery_view("discover_routes", "routes")),
]
"""The path, the method, and the view that describes them."""
