"""Live settings for Envoy, over xDS with REST: clusters and routes for the systems that a system calls. Records which
versions Envoy accepts.

A node is one Envoy. Over REST, it may refuse a version without saying so, and just ask again with its old one. So a
version that was sent several times without being accepted counts as refused.
"""

import hashlib
from dataclasses import dataclass, replace
from typing import Any

from django.http import HttpRequest, HttpResponse
from django.utils import timezone
from django.views.decorators.csrf import csrf_exempt

from api.releases import access, protocol_clients, xds_sent
from registry.delivery import wire
from registry.delivery.reports import IntegrationReport, Refusal
from registry.delivery.settings_query import Grant, ServedRelease
from registry.models import Environment, InstanceReport, System
from registry.releases import instances
from registry.releases.dialects import envoy
from registry.releases.file_settings import add_streams
from registry.support.errors import Invalid

TYPES = {"clusters": envoy.CLUSTER, "routes": envoy.ROUTES}
MAX_LENGTH = 200
ENVOY_FEATURES = frozenset({"operations", "retry-budget", "consecutive-failures", "concurrent-calls"})
KEPT_PREVIOUS_MESSAGE = "Envoy keeps its previous configuration. See Envoy's log for the reason."


@dataclass(frozen=True, slots=True)
class DiscoveryRequest:
    version: str
    """The version that Envoy uses now."""
    node: str
    agent: str
    names: tuple[str, ...]
    """The requested resources. Empty for all."""
    refusal: str
    """Why Envoy refused the last response, if it says so."""
    authorities: str
    """The file with the CA certificates by which this Envoy verifies providers. Empty for the default file."""


@csrf_exempt
def discover(request: HttpRequest, kind: str) -> HttpResponse:
    """Return the resources of one type, or 304 if Envoy has the current version."""
    if request.method != "POST":
        return build_error_response(405, "Send POST.", {"Allow": "POST"})
    try:
        body = protocol_clients.parse_body(request)
        discovery = _parse_request(body, TYPES[kind])
    except ValueError as unreadable:
        return build_error_response(400, f"{str(unreadable).capitalize()}.")
    try:
        # Envoy's REST client can't send custom headers, but it sends the metadata of its node.
        grant = protocol_clients.load_grant(
            protocol_clients.hash_request_token(request)
            or protocol_clients.hash_token(_get_metadata(body, "registry_token"))
        )
    except protocol_clients.AccessError as error:
        return build_error_response(error.status, error.detail, access.CHALLENGE if error.status == 401 else None)
    resources = _build_resources(grant, kind, discovery.authorities)
    digest = hashlib.sha256(protocol_clients.dump_json(resources)).hexdigest()
    version = f"{grant.newest_number}-{digest[:16]}"
    try:
        _record_node(grant, kind, discovery, version)
    except Invalid as invalid:
        return build_error_response(400, f"{invalid.problems[0].path} {invalid.problems[0].message}.")
    if discovery.version == version and not discovery.refusal:
        return HttpResponse(status=304, headers=wire.build_headers(f'"{version}"', retired=grant.retired_integrations))
    requested = [resource for resource in resources if not discovery.names or resource["name"] in discovery.names]
    response_body = protocol_clients.dump_json(
        {
            "version_info": version,
            "resources": requested,
            "type_url": TYPES[kind],
            "nonce": version,
            "control_plane": {"identifier": "integration-registry"},
        }
    )
    return protocol_clients.respond(request, grant, response_body, "application/json", f'"{version}"')


def _parse_request(body: dict[str, Any], type_url: str) -> DiscoveryRequest:
    """Parse a request with field names in snake case or camel case. Raise ValueError with a description of
    the problem.
    """
    node = body.get("node") or {}
    if not isinstance(node, dict):
        raise ValueError("the node is not an object")
    requested_type = body.get("type_url", body.get("typeUrl")) or type_url
    if requested_type != type_url:
        raise ValueError(f"this address has resources of type {type_url}")
    names = body.get("resource_names", body.get("resourceNames")) or []
    if not isinstance(names, list) or not all(isinstance(name, str) for name in names):
        raise ValueError("the resource_names are not a list of names")
    error = body.get("error_detail", body.get("errorDetail")) or {}
    if not isinstance(error, dict):
        raise ValueError("the error_detail is not an object")
    return DiscoveryRequest(
        str(body.get("version_info", body.get("versionInfo")) or "")[:MAX_LENGTH],
        str(node.get("id") or "")[:MAX_LENGTH],
        _describe_agent(node),
        tuple(name for name in names if name != "*"),
        str(error.get("message") or f"code {error.get('code')}")[:500] if error else "",
        _get_metadata(body, "trusted_ca")[:MAX_LENGTH],
    )


def _describe_agent(node: dict[str, Any]) -> str:
    name = str(node.get("user_agent_name") or node.get("userAgentName") or "envoy")
    build = node.get("user_agent_build_version") or node.get("userAgentBuildVersion") or {}
    version = build.get("version") if isinstance(build, dict) else None
    if isinstance(version, dict):
        major = version.get("major_number") or version.get("majorNumber") or 0
        minor = version.get("minor_number") or version.get("minorNumber") or 0
        name += f" {major}.{minor}.{version.get('patch', 0)}"
    return name[:100]


def _get_metadata(body: dict[str, Any], name: str) -> str:
    """Return a text from the node's metadata, or "" if it is missing."""
    node = body.get("node")
    metadata = node.get("metadata") if isinstance(node, dict) else None
    text = metadata.get(name) if isinstance(metadata, dict) else None
    return text if isinstance(text, str) else ""


def _build_resources(grant: Grant, kind: str, authorities: str) -> list[dict[str, Any]]:
    documents = [
        _keep_outgoing_contracts(grant, protocol_clients.parse_settings(release)) for release in grant.releases
    ]
    clusters, routes = envoy.build_resources(map(add_streams, documents), authorities=authorities)
    return clusters if kind == "clusters" else routes


def _keep_outgoing_contracts(grant: Grant, settings: dict[str, Any]) -> dict[str, Any]:
    """Keep only the contracts by which the token's system calls others, since these are the calls that its Envoy
    handles.
    """
    outgoing = {
        name: contract
        for name, contract in settings["contracts"].items()
        if contract.get("consumer") in (None, grant.system)
    }
    return settings | {"contracts": outgoing}


def _record_node(grant: Grant, kind: str, discovery: DiscoveryRequest, version: str) -> None:
    """Record whether a node accepted its version. Nodes without an ID are ignored, because they can't be told apart."""
    if not discovery.node or not grant.releases:
        return
    subscription = " ".join((grant.system, grant.environment, kind, discovery.node, *discovery.names))
    refusal = discovery.refusal
    if discovery.version == version and not refusal:
        xds_sent.forget(subscription)
    elif not refusal:
        # This counts the response that is about to be sent. It returns true once Envoy has had this version so often
        # that it must have refused it. Until then, there is nothing to report.
        if not xds_sent.record_sending(subscription, version):
            return
        refusal = KEPT_PREVIOUS_MESSAGE
    now = timezone.now()
    name = f"{discovery.node} {kind}"
    instances.report(
        system=System.objects.get(slug=grant.system),
        environment=Environment.objects.get(slug=grant.environment),
        instance=name,
        sdk=f"{discovery.agent}, xDS",
        features=ENVOY_FEATURES,
        started_at=now,
        integrations=_report_refused(grant, name, refusal)
        if refusal
        else {release.integration: _report_applied(release) for release in grant.releases},
        now=now,
    )


def _report_applied(release: ServedRelease) -> IntegrationReport:
    return IntegrationReport(release=release.number, content_hash=release.sha256)


def _report_refused(grant: Grant, name: str, reason: str) -> dict[str, IntegrationReport]:
    """Return the report for a refused version. A version contains all integrations, so the releases that are new in it
    count as refused, or all releases if none is new.
    """
    last_reports = _load_last_reports(grant, name)
    new_releases = [
        release
        for release in grant.releases
        if last_reports.get(release.integration, IntegrationReport()).release != release.number
    ]
    reports = {release.integration: _report_applied(release) for release in grant.releases}
    for release in new_releases or grant.releases:
        before = last_reports.get(release.integration, IntegrationReport()) if new_releases else IntegrationReport()
        reports[release.integration] = replace(before, refused=Refusal(release.number, reason))
    return reports


def _load_last_reports(grant: Grant, name: str) -> dict[str, IntegrationReport]:
    """Return the releases that the node uses, as last reported."""
    if "\x00" in name:
        return {}
    rows = InstanceReport.objects.filter(
        instance__system__slug=grant.system, instance__environment__slug=grant.environment, instance__name=name
    )
    values = rows.values_list("integration__slug", "release_number", "content_hash")
    return {slug: IntegrationReport(release=number, content_hash=content_hash) for slug, number, content_hash in values}


def build_error_response(status: int, detail: str, headers: dict[str, str] | None = None) -> HttpResponse:
    """Return an error with a message, which Envoy logs."""
    return protocol_clients.refuse(status, {"message": detail}, "Authorization", headers)
