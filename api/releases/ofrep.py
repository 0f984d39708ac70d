"""Live settings for the OpenFeature Remote Evaluation Protocol. A flag is an integration, a contract or a single
setting.

`place` holds the URL's parameters: the flag's `key`, or nothing for all flags.
"""

from collections.abc import Iterator
from typing import Any

from django.http import HttpRequest, HttpResponse
from django.utils.decorators import method_decorator
from django.views import View
from django.views.decorators.csrf import csrf_exempt

from api.releases import access, protocol_clients
from registry.delivery.settings_query import Grant, ServedRelease

VARY = "Authorization, X-API-Key"


class Evaluation(View):
    """Base class of both evaluation views: only allows POST, and returns errors in the protocol's format."""

    http_method_names = ["post"]
    grant: Grant

    @method_decorator(csrf_exempt)
    def dispatch(self, request: HttpRequest, *args: Any, **place: Any) -> HttpResponse:
        if request.method != "POST":
            return build_error_response(405, "Send POST.", headers={"Allow": "POST"}, **place)
        try:
            grant = protocol_clients.load_grant(protocol_clients.hash_request_token(request, "X-API-Key"))
        except protocol_clients.AccessError as error:
            challenge = access.CHALLENGE if error.status == 401 else {}
            return build_error_response(error.status, error.detail, headers=challenge, **place)
        try:
            body = protocol_clients.parse_body(request)
        except ValueError as unreadable:
            return build_error_response(400, f"{str(unreadable).capitalize()}.", code="PARSE_ERROR", **place)
        if not isinstance(body.get("context"), dict | None):
            return build_error_response(400, "The context is not an object.", code="INVALID_CONTEXT", **place)
        self.grant = grant
        return super().dispatch(request, *args, **place)  # type: ignore[return-value]


class SingleEvaluation(Evaluation):
    """Evaluates one flag."""

    def post(self, request: HttpRequest, key: str) -> HttpResponse:
        for release in self.grant.releases:
            if key == release.integration or key.startswith(f"{release.integration}."):
                settings = protocol_clients.parse_settings(release)
                flag_value = next(
                    (value for name, value in list_flags(release.integration, settings) if name == key), None
                )
                if flag_value is not None:
                    body = protocol_clients.dump_json(build_flag(key, flag_value, release, settings))
                    return respond(request, self.grant.limit_to(release), body)
        return build_error_response(404, "No such setting is served to this token.", code="FLAG_NOT_FOUND", key=key)


class BulkEvaluation(Evaluation):
    """Evaluates all flags. The response names no event stream, because browsers can't authenticate with it, and a
    provider that has a stream never polls.
    """

    def post(self, request: HttpRequest) -> HttpResponse:
        grant = self.grant
        flags = []
        for release in grant.releases:
            settings = protocol_clients.parse_settings(release)
            flags += [
                build_flag(key, value, release, settings) for key, value in list_flags(release.integration, settings)
            ]
        metadata = {"system": grant.system, "environment": grant.environment}
        body = protocol_clients.dump_json({"flags": flags, "metadata": metadata, "eventStreams": []})
        return respond(request, grant, body)


def list_flags(integration: str, settings: dict[str, Any]) -> Iterator[tuple[str, Any]]:
    """Yield each key with its value: for the integration, each contract, each part of a contract and each setting."""
    yield integration, settings
    for name, contract in settings["contracts"].items():
        yield from _flatten(f"{integration}.{name}", contract)


def _flatten(key: str, value: Any) -> Iterator[tuple[str, Any]]:
    yield key, value
    if isinstance(value, dict):
        for name, child in value.items():
            yield from _flatten(f"{key}.{name}", child)


def build_flag(key: str, value: Any, release: ServedRelease, settings: dict[str, Any]) -> dict[str, Any]:
    """Return the evaluation of one flag. Its variant is the release."""
    return {
        "key": key,
        "value": value,
        "reason": "STATIC",
        "variant": f"release-{release.number}",
        "metadata": {
            "release": release.number,
            "revision": settings["revision"],
            "contentHash": settings["content_hash"],
            "environment": settings["environment"],
        },
    }


def respond(request: HttpRequest, grant: Grant, body: bytes) -> HttpResponse:
    return protocol_clients.respond(request, grant, body, "application/json", headers={"Vary": VARY})


def build_error_response(
    status: int, detail: str, *, code: str = "GENERAL", headers: dict[str, str] | None = None, **place: str
) -> HttpResponse:
    """Return an error in the protocol's format, with the flag's key if the request named one."""
    return protocol_clients.refuse(status, {**place, "errorCode": code, "errorDetails": detail}, VARY, headers)
