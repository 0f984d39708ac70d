"""Calls a REST or GraphQL provider, and compares status and body with the contract."""

import json

from registry.design.definitions import schemas
from registry.design.synthetic_requests import SyntheticRequest
from registry.monitoring.probes.access import REFUSING_STATUSES, Access, RefusedError
from registry.outgoing.outgoing_http import RequestError


def probe(request: SyntheticRequest, access: Access) -> None:
    headers = access.headers(request)
    if request.body:
        headers["Content-Type"] = "application/json"
    response = access.send(request.method, request.url, request.body, headers, request.limit_s)
    if not (response.status in request.statuses if request.statuses else 200 <= response.status < 300):
        expected = " or ".join(map(str, request.statuses)) or "200 to 299"
        error_type = RefusedError if response.status in REFUSING_STATUSES else RequestError
        raise error_type(f"Responded {response.status}, expected {expected}.")
    if request.body_schema and request.method != "HEAD":
        body = response.unpack()
        if body is not None and (problem := find_difference(request.body_schema, body)):
            raise RequestError(problem)


def find_difference(schema: str, body: bytes | str) -> str:
    """Return how a body differs from its schema, without its values, or ""."""
    try:
        value = json.loads(body)
    except ValueError, RecursionError:
        return "The response is not JSON."
    comparison, _ = schemas.validate_value(
        schema, value, format_error=lambda error: schemas.describe_without_value(error, hides=bool)
    )
    return f"The response differs from its schema: {comparison}." if comparison.wrong else ""
