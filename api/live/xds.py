"""Live settings for Envoy, over xDS with REST: clusters and routes for the systems that a system calls. Records which
versions Envoy accepts.
"""

import hashlib
from dataclasses import dataclass, replace
from typing import Any

from django.http import HttpRequest, HttpResponse
from django.utils import timezone
from django.utils.decorators import method_decorator
from django.views import View
from django.views.decorators.csrf import csrf_exempt

from api.live import holders, xds_sent
from registry.dialects import envoy
from registry.errors import Invalid
from registry.live import wire
from registry.live.settings_query import Grant, ServedRelease
from registry.models import Environment, InstanceReport, System
from registry.services.live import instances
from registry.services.live.instances import IntegrationReport, Refusal

TYPES = {"clusters": envoy.CLUSTER, "routes": envoy.ROUTES}
MAX_LENGTH = 200
KEEPS_THE_OLD = "Envoy keeps its previous configuration. See Envoy's log for the reason."


@dataclass(frozen=True, slots=True)
class DiscoveryRequest:
    """A parsed discovery request."""

    version: str
    node: str
    agent: str
    names: tuple[str, ...]
    refusal: str
    authorities: str
    """The file with the CA certificates by which this Envoy verifies providers. Empty for the default file."""


class Discovery(View):
    """Returns the resources of one type, or 304 if Envoy has the current version."""

    http_method_names = ["post"]

    @method_decorator(csrf_exempt)
    def dispatch(self, request: HttpRequest, *args: Any, **place: Any) -> HttpResponse:
        if request.method != "POST":
            return refusal(405, "Send POST.", {"Allow": "POST"})
        return super().dispatch(request, *args, **place)  # type: ignore[return-value]

    def post(self, request: HttpRequest, kind: str) -> HttpResponse:
        try:
            body = holders.question(request)
            asked = _read(body, TYPES[kind])
        except ValueError as unreadable:
            return refusal(400, f"{str(unreadable).capitalize()}.")
        try:
            # Envoy's REST client can't send custom headers, but it sends the metadata of its node.
            grant = holders.grant(holders.digest(request) or holders.digest_of(_metadata(body, "registry_token")))
        except holders.NotHeard as refused:
            needed = {"WWW-Authenticate": 'Bearer realm="registry"'} if refused.status == 401 else {}
            return refusal(refused.status, refused.detail, needed)
        found = _resources(grant, kind, asked.authorities)
        version = f"{holders.newest(grant)}-{hashlib.sha256(holders.written(found)).hexdigest()[:16]}"
        try:
            _note(grant, kind, asked, version)
        except Invalid as wrong:
            return refusal(400, f"{wrong.problems[0].path} {wrong.problems[0].message}.")
        if asked.version == version and not asked.refusal:
            return HttpResponse(status=304, headers=wire.CACHING)
        wanted = [each for each in found if not asked.names or each["name"] in asked.names]
        answer = holders.written(
            {
                "version_info": version,
                "resources": wanted,
                "type_url": TYPES[kind],
                "nonce": version,
                "control_plane": {"identifier": "integration-registry"},
            }
        )
        return holders.answer(request, grant, answer, "application/json", f'"{version}"')


def _read(body: dict[str, Any], type_url: str) -> DiscoveryRequest:
    """Parse a request with field names in snake case or camel case. Raise ValueError with a description of
    the problem.
    """
    node = body.get("node") or {}
    if not isinstance(node, dict):
        raise ValueError("the node is not an object")
    told = body.get("type_url", body.get("typeUrl")) or type_url
    if told != type_url:
        raise ValueError(f"this address has resources of type {type_url}")
    names = body.get("resource_names", body.get("resourceNames")) or []
    if not isinstance(names, list) or not all(isinstance(each, str) for each in names):
        raise ValueError("the resource_names are not a list of names")
    error = body.get("error_detail", body.get("errorDetail")) or {}
    if not isinstance(error, dict):
        raise ValueError("the error_detail is not an object")
    return DiscoveryRequest(
        str(body.get("version_info", body.get("versionInfo")) or "")[:MAX_LENGTH],
        str(node.get("id") or "")[:MAX_LENGTH],
        _agent(node),
        tuple(each for each in names if each != "*"),
        str(error.get("message") or f"code {error.get('code')}")[:500] if error else "",
        _metadata(body, "trusted_ca")[:MAX_LENGTH],
    )


def _agent(node: dict[str, Any]) -> str:
    name = str(node.get("user_agent_name") or node.get("userAgentName") or "envoy")
    build = node.get("user_agent_build_version") or node.get("userAgentBuildVersion") or {}
    version = build.get("version") if isinstance(build, dict) else None
    if isinstance(version, dict):
        numbers = (version.get(part, 0) for part in ("major_number", "minor_number", "patch"))
        name += f" {'.'.join(map(str, numbers))}"
    return name[:100]


def _metadata(body: dict[str, Any], name: str) -> str:
    """Return a text from the node's metadata, or "" if it is missing."""
    node = body.get("node")
    metadata = node.get("metadata") if isinstance(node, dict) else None
    said = metadata.get(name) if isinstance(metadata, dict) else None
    return said if isinstance(said, str) else ""


def _resources(grant: Grant, kind: str, authorities: str) -> list[dict[str, Any]]:
    documents = [_called(grant, holders.settings(each)) for each in grant.releases]
    clusters, routes = envoy.build_resources(documents, authorities=authorities)
    return clusters if kind == "clusters" else routes


def _called(grant: Grant, settings: dict[str, Any]) -> dict[str, Any]:
    """Keep only the contracts by which the token's system calls others, since these are the calls that its Envoy
    handles.
    """
    own = {name: each for name, each in settings["contracts"].items() if each.get("consumer") in (None, grant.system)}
    return settings | {"contracts": own}


def _note(grant: Grant, kind: str, asked: DiscoveryRequest, version: str) -> None:
    """Record whether a node accepted its version. Nodes without an ID are ignored, because they can't be told apart."""
    if not asked.node or not grant.releases:
        return
    subscription = " ".join((grant.system, grant.environment, kind, asked.node, *asked.names))
    refusal = asked.refusal
    if asked.version == version and not refusal:
        xds_sent.taken(subscription)
    elif not refusal:
        if not xds_sent.again(subscription, version):
            return
        refusal = KEEPS_THE_OLD
    now = timezone.now()
    name = f"{asked.node} {kind}"
    instances.report(
        system=System.objects.get(slug=grant.system),
        environment=Environment.objects.get(slug=grant.environment),
        instance=name,
        sdk=f"{asked.agent}, xDS",
        started_at=now,
        integrations=_refused(grant, name, refusal)
        if refusal
        else {each.integration: _on(each) for each in grant.releases},
        now=now,
    )


def _on(release: ServedRelease) -> IntegrationReport:
    return IntegrationReport(release=release.number, content_hash=release.sha256)


def _refused(grant: Grant, name: str, reason: str) -> dict[str, IntegrationReport]:
    """Return the report for a refused version. A version contains all integrations, so the releases that are new in it
    count as refused, or all releases if none is new.
    """
    held = _held(grant, name)
    new = [each for each in grant.releases if held.get(each.integration, IntegrationReport()).release != each.number]
    said = {each.integration: _on(each) for each in grant.releases}
    for each in new or grant.releases:
        before = held.get(each.integration, IntegrationReport()) if new else IntegrationReport()
        said[each.integration] = replace(before, refused=Refusal(each.number, reason))
    return said


def _held(grant: Grant, name: str) -> dict[str, IntegrationReport]:
    """Return the releases that the node uses, as last reported."""
    if "\x00" in name:
        return {}
    rows = InstanceReport.objects.filter(
        instance__system__slug=grant.system, instance__environment__slug=grant.environment, instance__name=name
    )
    said = rows.values_list("integration__slug", "release_number", "content_hash")
    return {slug: IntegrationReport(release=number, content_hash=content_hash) for slug, number, content_hash in said}


def refusal(status: int, detail: str, headers: dict[str, str] | None = None) -> HttpResponse:
    """Return an error with a message, which Envoy logs."""
    said = {"Cache-Control": "private, no-store", "Vary": "Authorization", **(headers or {})}
    return HttpResponse(
        holders.written({"message": detail}), status=status, content_type="application/json", headers=said
    )
