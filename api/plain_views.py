"""Descriptions of the endpoints that plain Django views or the front answer, which the generator can't see."""

from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from typing import Any

from drf_spectacular.utils import OpenApiParameter, OpenApiResponse, extend_schema
from rest_framework.request import Request
from rest_framework.response import Response
from rest_framework.views import APIView

from api import shapes
from api.auth import TokenAuthentication
from api.converters import PATH_TYPES
from api.openapi_decorators import (
    ANY_FILE,
    ETAG,
    IF_NONE_MATCH,
    describe,
    query_parameter,
    request_header,
    response_header,
)
from api.problems import KINDS, MEDIA_TYPE
from api.releases import shapes as live_shapes
from api.releases.access import MAX_WAIT_S
from registry.releases.dialects import DIALECTS

Endpoints = list[tuple[str, str, str, Any]]
OBJECT = {"type": "object"}
SLUG = OpenApiParameter("slug", PATH_TYPES["name"], OpenApiParameter.PATH, description="The integration.")
DIALECT = OpenApiParameter(
    "dialect",
    str,
    OpenApiParameter.PATH,
    enum=[dialect.name for dialect in DIALECTS],
    description="The library or proxy.",
)
CONTRACT = query_parameter("contract", "Only this contract.")
NAMES = query_parameter(
    "names", "With `unique`, names that files share also have the integration.", ("short", "unique")
)
LINK = response_header("Link", "A link to the list of differences.")
CACHE_CONTROL = response_header(
    "Cache-Control",
    "Request it before each use. While the registry is down, keep using the last response for up to a day.",
    (200, 304),
)
AFTER = OpenApiParameter(
    "after", int, OpenApiParameter.QUERY, description="The release you have. The response is a newer one, or 304."
)
WAIT = OpenApiParameter(
    "wait",
    {"type": "integer", "minimum": 0, "maximum": MAX_WAIT_S},
    OpenApiParameter.QUERY,
    description="How many seconds to wait for a newer one before answering 304.",
)
KEY_ID = response_header(
    "X-Settings-Key-Id", "The ID of the key that signed the body. `/api/v1/keys` has the public key."
)
SIGNATURE = response_header("X-Settings-Signature", "The Ed25519 signature of the body's exact bytes, in base64.")
RETIRED = response_header("X-Settings-Retired", "Names up to 20 of these integrations that are retired.", (200, 304))
LAST_EVENT_ID = request_header("Last-Event-ID", "The last event ID you received. Newer releases are sent first.")
READ_PARAMETERS = (AFTER, WAIT, IF_NONE_MATCH, ETAG, CACHE_CONTROL, RETIRED)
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


@dataclass(frozen=True, slots=True)
class PlainView:
    method: str
    path: str
    describe: Callable[[Any], Any]
    """The decorator that would describe the endpoint's method."""
    needs_token: bool = True


describe_read = partial(describe, not_modified=True, tags=["settings"])


def _describe_spring(operation: str, *path_names: str) -> Callable[[Any], Any]:
    return extend_schema(
        description="Property sources as Spring Cloud Config serves them. The token is sent as Bearer, as "
        "X-Config-Token,\nor as the password of Basic.",
        responses={
            (200, "application/json"): OBJECT,
            (200, "application/vnd.spring-cloud.config-server.v2+json"): OBJECT,
            **NOT_MODIFIED,
            **_describe_protocol_errors(401, 403, 404),
        },
        parameters=[*map(_path_parameter, path_names), IF_NONE_MATCH, ETAG, RETIRED],
        operation_id=operation,
        tags=["spring cloud config"],
    )


def _describe_spring_file(operation: str, *path_names: str) -> Callable[[Any], Any]:
    extension = _path_parameter("form", enum=["yml", "yaml", "properties", "json"])
    return extend_schema(
        description="All properties as one file: YAML, properties or JSON.",
        responses={
            (200, "text/plain"): str,
            (200, "application/json"): OBJECT,
            **NOT_MODIFIED,
            **_describe_protocol_errors(401, 403, 404),
        },
        parameters=[*map(_path_parameter, path_names), extension, IF_NONE_MATCH, ETAG, RETIRED],
        operation_id=operation,
        tags=["spring cloud config"],
    )


def _describe_discovery(kind: str) -> Callable[[Any], Any]:
    return extend_schema(
        description=f"The {kind} for the contracts that the token's system calls, as Envoy's xDS over REST. A "
        "request with the returned version accepts it, and one with an error refuses it. Both are recorded. Send "
        "the token as Bearer, or as `registry_token` in the node's metadata.",
        request=live_shapes.DiscoveryAsked,
        responses={200: live_shapes.Discovered, **NOT_MODIFIED, **_describe_protocol_errors(400, 401, 403)},
        parameters=[RETIRED],
        operation_id=f"discover_{kind}",
        tags=["envoy"],
    )


ALL_SETTINGS = describe_read(
    live_shapes.AllLiveSettings,
    "invalid",
    description="Get the settings of all integrations of the token's system, in the token's environment.",
    parameters=READ_PARAMETERS,
    operation_id="read_all_settings",
)
SETTINGS = describe_read(
    live_shapes.LiveSettings,
    "not-found",
    "invalid",
    description="Get the settings of an integration in the token's environment, exactly as released.\n\n"
    "Send the ETag of your current settings as If-None-Match: 304 means that they are up to date. The response is 404\n"
    "if the token's system isn't a party, or if nothing is released in that environment. While the database is\n"
    "unavailable, `X-Settings-Stale` and `Age` tell how many seconds ago the settings were last confirmed.",
    parameters=(SLUG, *READ_PARAMETERS, KEY_ID, SIGNATURE),
    operation_id="read_settings",
)
STREAM = extend_schema(
    description="Follow the releases for the token's system as server-sent events. Fetch the settings after each "
    "one.\n\n"
    '`event: release` has the release as its `id` and the data `{"integration", "release", "etag"}`. `event:\n'
    "bookmark` only updates the ID. A comment follows every fifteen seconds. Clients that read too slowly are\n"
    "disconnected and can resume.",
    responses={
        (200, "text/event-stream"): {"type": "string", "description": "Server-sent events."},
        **{(status, MEDIA_TYPE): shapes.Problem for status in (401, 403, 503)},
    },
    parameters=[LAST_EVENT_ID],
    operation_id="follow_settings",
    tags=["settings"],
)
KEYS = extend_schema(
    description="Get the public keys for verifying signatures, the current one first.",
    responses={200: shapes.Keys},
    operation_id="list_keys",
    tags=["verify"],
)
RECORD_SCHEMA = extend_schema(
    description="Get the JSON Schema of a design record.",
    responses={
        (200, "application/schema+json"): {"type": "object", "description": "A JSON Schema (2020-12)."},
        304: None,
    },
    parameters=[IF_NONE_MATCH, ETAG],
    operation_id="read_record_schema",
    tags=["schemas"],
)
DIALECT_FILE = extend_schema(
    description="Get the settings of an integration as a configuration file for a library or proxy. It never has "
    "the values of an override.",
    responses={
        (200, ANY_FILE): bytes,
        (200, "application/json"): OBJECT,
        (200, "application/yaml"): OBJECT,
        (200, "text/plain"): str,
        **NOT_MODIFIED,
        **ERROR_RESPONSES,
    },
    parameters=[SLUG, DIALECT, CONTRACT, NAMES, IF_NONE_MATCH, ETAG, LINK, RETIRED],
    operation_id="read_settings_as",
    tags=["settings"],
)
LOSSES = extend_schema(
    description="List the differences between the settings and what the library does.",
    responses={200: live_shapes.DialectLosses, **NOT_MODIFIED, **ERROR_RESPONSES},
    parameters=[SLUG, DIALECT, CONTRACT, NAMES, IF_NONE_MATCH, ETAG, RETIRED],
    operation_id="read_losses",
    tags=["settings"],
)
FLAG = extend_schema(
    description="Evaluate one setting with OpenFeature's remote evaluation protocol. Send the token as Bearer or "
    "X-API-Key.",
    request=live_shapes.EvaluationAsked,
    responses={200: live_shapes.Evaluation, **NOT_MODIFIED, **_describe_protocol_errors(400, 401, 403, 404)},
    parameters=[_path_parameter("key"), IF_NONE_MATCH, ETAG, RETIRED],
    operation_id="evaluate_flag",
    tags=["openfeature"],
)
FLAGS = extend_schema(
    description="Evaluate all settings of the token's system with OpenFeature's remote evaluation protocol.",
    request=live_shapes.EvaluationAsked,
    responses={200: live_shapes.Evaluations, **NOT_MODIFIED, **_describe_protocol_errors(400, 401, 403)},
    parameters=[IF_NONE_MATCH, ETAG, RETIRED],
    operation_id="evaluate_flags",
    tags=["openfeature"],
)
PLAIN_VIEWS = (
    PlainView("GET", "/api/v1/settings", ALL_SETTINGS),
    PlainView("GET", "/api/v1/settings/stream", STREAM),
    PlainView("GET", "/api/v1/settings/{slug}", SETTINGS),
    PlainView("GET", "/api/v1/keys", KEYS, needs_token=False),
    PlainView("GET", "/api/schemas/design-record.json", RECORD_SCHEMA, needs_token=False),
    PlainView("GET", "/api/v1/settings/{slug}/as/{dialect}", DIALECT_FILE),
    PlainView("GET", "/api/v1/settings/{slug}/as/{dialect}/losses", LOSSES),
    PlainView("GET", "/spring/{name}/{profiles}", _describe_spring("read_spring", "name", "profiles")),
    PlainView(
        "GET",
        "/spring/{name}/{profiles}/{label}",
        _describe_spring("read_spring_of_label", "name", "profiles", "label"),
    ),
    PlainView("GET", "/spring/{joined}.{form}", _describe_spring_file("read_spring_file", "joined")),
    PlainView(
        "GET", "/spring/{label}/{joined}.{form}", _describe_spring_file("read_spring_file_of_label", "label", "joined")
    ),
    PlainView("POST", "/ofrep/v1/evaluate/flags/{key}", FLAG),
    PlainView("POST", "/ofrep/v1/evaluate/flags", FLAGS),
    PlainView("POST", "/v3/discovery:clusters", _describe_discovery("clusters")),
    PlainView("POST", "/v3/discovery:routes", _describe_discovery("routes")),
)


def add_plain_views(endpoints: Endpoints) -> Endpoints:
    return [*endpoints, *((view.path, f"^{view.path}$", view.method, _build_stub(view)) for view in PLAIN_VIEWS)]


def _build_stub(view: PlainView) -> Any:
    """Return a view of the REST framework that only carries the description. No URL leads to it."""

    def handle(self: APIView, request: Request, **kwargs: str) -> Response:
        raise NotImplementedError

    attributes = {view.method.lower(): view.describe(handle), "authentication_classes": [TokenAuthentication]}
    if not view.needs_token:
        attributes |= {"authentication_classes": (), "permission_classes": ()}
    stub: type[APIView] = type("Stub", (APIView,), attributes)
    return stub.as_view()
