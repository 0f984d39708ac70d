"""Accepts the valid, ordinary reports of instances.

All others go to a web process, so that only one piece of code words the refusals.
"""

from pydantic import ValidationError
from pydantic_core import to_json
from uvicorn._types import HTTPScope

from api.releases import access, report_bodies, report_shapes
from api.releases.report_bodies import is_clean_line
from registry.delivery.features import parse_features
from registry.delivery.reports import MAX_CONTRACTS, IntegrationReport, Report, shorten_reason
from registry.delivery.snapshot import Scope
from registry.design.record.findings import InvalidRecord
from registry.design.untrusted import parse_untrusted
from registry.support import null_collections
from server.front.shared_state import FrontState

PATH = b"/api/v1/instances"
MAX_BODY_SIZE = 100_000
CONTENT_TYPES = (b"application/json", b"application/json; charset=utf-8")
ACCEPTED_TYPES = (None, b"*/*", b"application/json")


def is_ordinary_request(scope: HTTPScope) -> bool:
    """Whether this is a report whose body is small enough to be read here."""
    if scope["raw_path"] != PATH or scope["method"] != "POST" or scope["query_string"]:
        return False
    all_headers = list(scope["headers"])
    headers = dict(all_headers)
    length = headers.get(b"content-length", b"")
    return (
        len(headers) == len(all_headers)
        and length.isdigit()
        and int(length) <= MAX_BODY_SIZE
        and headers.get(b"content-type", b"").lower() in CONTENT_TYPES
        and headers.get(b"accept") in ACCEPTED_TYPES
    )


async def accept(state: FrontState, headers: dict[bytes, bytes], body: bytes) -> bytes | None:
    """Store a report and return the body of its answer, or None if a web process must answer."""
    grant = access.find_grant(state.snapshot, headers.get(b"authorization", b""))
    if state.writer is None or state.stale_seconds or not grant or not grant.scope or grant.ends_at <= state.now:
        return None
    report = _parse_report(grant.scope, body, headers.get(b"x-settings-features", b"").decode("latin-1"))
    if report is None:
        return None
    grant.was_used = True
    allotments = await state.writer.store(report)
    return (
        None
        if allotments is None
        else to_json(report_bodies.build_answer(allotments, state.writer.interval_s, report.features))
    )


def _parse_report(scope: Scope, body: bytes, features: str) -> Report | None:
    try:
        shape = null_collections.validate(report_shapes.InstanceReport, parse_untrusted(body))
    except InvalidRecord, ValidationError:
        return None
    integrations = report_bodies.convert_integrations(shape)
    if not integrations.keys() <= scope.releases.keys() or not all(map(_is_ordinary, integrations.values())):
        return None
    if not is_clean_line(shape.instance) or not is_clean_line(shape.sdk):
        return None
    unserved = report_bodies.convert_unserved(shape)
    if report_bodies.list_warnings(shape, integrations, unserved):
        return None
    return Report(
        scope.system,
        scope.environment,
        shape.instance,
        shape.sdk,
        parse_features(features),
        shape.started_at,
        integrations,
        unserved,
    )


def _is_ordinary(reported: IntegrationReport) -> bool:
    names = reported.contract_names
    if len(names) > MAX_CONTRACTS or (reported.refused and not is_clean_line(shorten_reason(reported.refused.reason))):
        return False
    return all(map(report_bodies.is_clean_name, names))
