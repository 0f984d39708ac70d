"""Asks the standard health service of a gRPC server."""

from typing import Any
from urllib.parse import urlsplit

import grpc
from grpc_health.v1.health_pb2 import HealthCheckRequest, HealthCheckResponse
from grpc_health.v1.health_pb2_grpc import HealthStub

from registry.design.synthetic_requests import SyntheticRequest
from registry.monitoring.probes.access import Access, RefusedError
from registry.outgoing import outgoing_routes
from registry.outgoing.outgoing_http import RequestError
from registry.outgoing.outgoing_routes import format_authority

CAUSES = {
    "UNIMPLEMENTED": "The server has no health service (grpc.health.v1.Health).",
    "NOT_FOUND": "The health service doesn't know this service.",
}
REFUSING_CODES = ("UNAUTHENTICATED", "PERMISSION_DENIED")


def probe(request: SyntheticRequest, access: Access) -> None:
    metadata = [(name.lower(), value) for name, value in access.headers(request).items()]
    with _open_channel(request.url, access) as channel:
        try:
            health_request = HealthCheckRequest(service=request.subject)
            response = HealthStub(channel).Check(health_request, timeout=request.limit_s, metadata=metadata)
        except grpc.RpcError as error:
            code = error.code().name
            # Only a failed connection is described by the library. Other details are the provider's text.
            cause = error.details() if code == "UNAVAILABLE" else CAUSES.get(code, "")
            error_type = RefusedError if code in REFUSING_CODES else RequestError
            raise error_type(f"Responded {code}, expected SERVING. {cause}".strip()) from None
    if response.status != HealthCheckResponse.SERVING:
        raise RequestError(f"Responded {HealthCheckResponse.ServingStatus.Name(response.status)}, expected SERVING.")


def _open_channel(url: str, access: Access) -> Any:
    """Connect to the checked address. The certificate must be that of the host name."""
    parts = urlsplit(url)
    address, port = access.resolve_address(url)
    target = f"{'ipv6' if ':' in address else 'ipv4'}:{format_authority(address, port)}"
    name = format_authority(parts.hostname or "", port)
    options: list[tuple[str, str | int]] = [("grpc.default_authority", name), ("grpc.use_local_subchannel_pool", 1)]
    routes = outgoing_routes.current
    if routes.uses_proxy(parts.hostname or "", address):
        target = f"dns:///{format_authority(address, port)}"
        options.append(("grpc.http_proxy", routes.proxy_url))
    else:
        options.append(("grpc.enable_http_proxy", 0))
    if parts.scheme == "http":
        return grpc.insecure_channel(target, options)
    client_pem = access.secret.encode() if access.certificate else None
    authorities = access.authorities.read_bytes() if access.authorities else routes.read_bundle()
    credentials = grpc.ssl_channel_credentials(authorities, client_pem, client_pem)
    return grpc.secure_channel(target, credentials, [*options, ("grpc.ssl_target_name_override", name)])
