"""Limits connections to brokers and their other services to the operator's networks."""

import ipaddress
import time
from pathlib import Path
from urllib.parse import urlsplit

from django.conf import settings

from registry.dead_letters.brokers import BrokerError, Unreachable
from registry.dead_letters.connecting import broker_secrets
from registry.dead_letters.connecting.addresses import Address, Endpoint
from registry.models import Broker
from registry.outgoing import outgoing_http


class BlockedConnectionError(BrokerError):
    """The operator's settings don't allow this connection. The message says which setting to change."""


def check_endpoint(endpoint: Endpoint, *, starts_with_tls: bool = False) -> Endpoint:
    """Replace the host by its checked IP address, or keep its name if a certificate proves it."""
    ips = _resolve(endpoint)
    for ip in ips:
        if not _is_allowed(ip, endpoint.port):
            prefix = "" if ip == endpoint.host else f"{endpoint.host} is at {ip}. "
            raise BlockedConnectionError(
                f"{prefix}Connections there are not allowed: add {_format_network(ip, endpoint.port)} to "
                "BROKER_NETWORKS."
            )
    if starts_with_tls:
        return endpoint
    return Endpoint(outgoing_http.choose_listening_address(ips, endpoint.port), endpoint.port)


def list_missing(address: Address) -> list[str]:
    missing: list[str] = []
    for endpoint in address.endpoints:
        ips = [endpoint.host] if outgoing_http.parse_ip(endpoint.host) else _resolve(endpoint)
        missing += [_format_network(ip, endpoint.port) for ip in ips if not _is_allowed(ip, endpoint.port)]
    return missing


def send_request(
    broker: Broker, url: str, headers: dict[str, str], *, form: bytes = b"", max_size: int, ends_at: float
) -> outgoing_http.Response:
    """Get a URL with the broker's certificates, or post a form to it. Raises BrokerError."""
    parts = urlsplit(url)
    is_tls = parts.scheme == "https"
    endpoint = Endpoint(parts.hostname or "", parts.port or (443 if is_tls else 80))
    try:
        return outgoing_http.send(
            "POST" if form else "GET",
            parts._replace(netloc=str(check_endpoint(endpoint, starts_with_tls=is_tls))).geturl(),
            form,
            {"Host": parts.netloc, **headers},
            allowed=[network for network, _ in settings.BROKER_NETWORKS],
            timeout_s=max(ends_at - time.monotonic(), 0.01),
            tls=broker_secrets.create_https_context(broker) if is_tls else None,
            max_size=max_size,
            ends_at=ends_at,
        )
    except (outgoing_http.RequestError, outgoing_http.BlockedAddressError) as error:
        raise Unreachable(str(error)) from None


def _resolve(endpoint: Endpoint) -> list[str]:
    try:
        return outgoing_http.resolve_host(endpoint.host, endpoint.port)
    except outgoing_http.RequestError as error:
        raise Unreachable(str(error)) from None


def _is_allowed(address: str, port: int) -> bool:
    ip = outgoing_http.parse_ip(address)
    return ip is not None and any(
        ip.version == network.version and ip in network and allowed_port in (None, port)
        for network, allowed_port in settings.BROKER_NETWORKS
    )


def _format_network(address: str, port: int) -> str:
    ip = ipaddress.ip_address(address.partition("%")[0])
    return f"{ip}/{ip.max_prefixlen}:{port}" if ip.version == 4 else f"[{ip}/{ip.max_prefixlen}]:{port}"


def is_own_socket(path: Path) -> bool:
    return any(path.resolve().is_relative_to(Path(folder).resolve()) for folder in settings.BROKER_SOCKETS)
