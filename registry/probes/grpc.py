"""Asks the standard health service of a gRPC server."""

from typing import Any
from urllib.parse import urlsplit

import grpc
from grpc_health.v1.health_pb2 import HealthCheckRequest, HealthCheckResponse
from grpc_health.v1.health_pb2_grpc import HealthStub

from registry.monitoring.synthetic_requests import SyntheticRequest
from registry.outgoing_http import Failed
from registry.probes.access import Access, authority

CAUSES = {
    "UNIMPLEMENTED": "The server has no health service (grpc.health.v1.Health).",
    "NOT_FOUND": "The health service doesn't know this service.",
}


def probe(request: SyntheticRequest, access: Access) -> None:
    metadata = [(name.lower(), value) for name, value in access.headers(request).items()]
    with _channel(request.url, access) as channel:
        try:
            asked = HealthCheckRequest(service=request.subject)
            answer = HealthStub(channel).Check(asked, timeout=request.limit_s, metadata=metadata)
        except grpc.RpcError as error:
            code = error.code().name
            # Only a failed connection is described by the library. Other details are the provider's text.
            cause = error.details() if code == "UNAVAILABLE" else CAUSES.get(code, "")
            raise Failed(f"Responded {code}, expected SERVING. {cause}".strip()) from None
    if answer.status != HealthCheckResponse.SERVING:
        raise Failed(f"Responded {HealthCheckResponse.ServingStatus.Name(answer.status)}, expected SERVING.")


def _channel(url: str, access: Access) -> Any:
    """Connect to the checked address. The certificate must be that of the host name."""
    parts = urlsplit(url)
    address, port = access.address(url)
    target = f"{'ipv6' if ':' in address else 'ipv4'}:{authority(address, port)}"
    name = authority(parts.hostname or "", port)
    options = [("grpc.default_authority", name), ("grpc.enable_http_proxy", 0), ("grpc.use_local_subchannel_pool", 1)]
    if parts.scheme == "http":
        return grpc.insecure_channel(target, options)
    own = access.secret.encode() if access.certificate else None
    credentials = grpc.ssl_channel_credentials(access.authorities and access.authorities.read_bytes(), own, own)
    return grpc.secure_channel(target, credentials, [*options, ("grpc.ssl_target_name_override", name)])
