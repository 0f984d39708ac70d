"""Sends HTTP requests to URLs entered by users. Internal addresses are blocked, whatever a host name resolves to."""

import ipaddress
import math
import socket
import ssl
import string
import time
from collections.abc import Iterable, Mapping
from contextlib import suppress
from dataclasses import dataclass
from typing import Any
from urllib.parse import quote, urlsplit

import httpcore2

from registry.outgoing import outgoing_routes
from registry.support import decompression

NOT_HTTPS = "is not https"
TIMEOUT_S = 15.0
MAX_RESPONSE_SIZE = 64_000
NEXT_ADDRESS_AFTER_S = 2.0
"""How long one address of a host gets to accept a connection, if the host has more."""
Network = ipaddress.IPv4Network | ipaddress.IPv6Network
IPV4_EMBEDDING_NETWORKS = (ipaddress.IPv6Network("64:ff9b::/96"), ipaddress.IPv6Network("::/96"))
"""NAT64 (RFC 6052) and IPv4-compatible addresses (RFC 4291)."""
INTERNAL_NETWORKS = (ipaddress.IPv6Network("64:ff9b:1::/48"), ipaddress.IPv6Network("fec0::/10"))
"""Local-use NAT64 addresses (RFC 8215), and the deprecated site-local addresses (RFC 3879)."""
_UNPACKERS = {
    "gzip": decompression.read_gzip,
    "x-gzip": decompression.read_gzip,
    "deflate": decompression.read_deflate,
    "zstd": decompression.read_zstd,
}


class BlockedAddressError(Exception):
    """Connecting to the address isn't allowed. The message says why."""


class RequestError(Exception):
    """There was no valid response. The message says what happened."""

    def __init__(self, message: str, cause: Exception | None = None) -> None:
        super().__init__(message)
        self.cause = cause


@dataclass(frozen=True, slots=True)
class Response:
    status: int
    body: bytes
    retry_after: str = ""
    encoding: str = ""

    def unpack(self) -> bytes | None:
        """Return the body without its compression, or None if either form is too long. Raises RequestError."""
        body = self.body
        if len(body) >= MAX_RESPONSE_SIZE:
            return None
        if self.encoding in _UNPACKERS:
            try:
                body = _UNPACKERS[self.encoding](body, MAX_RESPONSE_SIZE)
            except decompression.ERRORS:
                # Some servers label plain text as compressed.
                return body
        elif self.encoding == "br":
            raise RequestError("The response is compressed with Brotli. Only gzip, deflate and zstd are read.")
        return body if len(body) < MAX_RESPONSE_SIZE else None


def check_url(url: str, allowed: Iterable[Network] = ()) -> str:
    """Return what is wrong with a URL entered by a user, or "". It must be https with a host name, or http to an
    allowed address.
    """
    try:
        parts = urlsplit(url)
        port = parts.port
    except ValueError:
        return "is not a URL"
    if parts.scheme not in ("https", "http") or not parts.hostname or port == 0:
        return "is not a URL"
    if parts.username or parts.password or parts.fragment:
        return "contains a password or a fragment"
    if parts.scheme == "http" and not _is_literal_in(parts.hostname, allowed):
        return NOT_HTTPS
    return ""


def send(
    method: str,
    url: str,
    body: bytes,
    headers: Mapping[str, str],
    *,
    allowed: Iterable[Network] = (),
    timeout_s: float | None = None,
    tls: ssl.SSLContext | None = None,
    max_size: int = MAX_RESPONSE_SIZE,
    ends_at: float = math.inf,
    is_from_settings: bool = False,
) -> Response:
    """Send a request. Doesn't follow redirects, and only connects to public addresses or to `allowed` networks. A
    URL from the operator's settings may have any address.

    Raises BlockedAddressError or RequestError, also if the body still arrives at the monotonic time `ends_at`.
    """
    backend = _choose_unguarded_backend(url) if is_from_settings else _GuardedBackend(tuple(allowed))
    tls = tls or _create_tls_context(url)
    timeout = dict.fromkeys(("connect", "read", "write", "pool"), timeout_s or TIMEOUT_S)
    with httpcore2.ConnectionPool(ssl_context=tls, network_backend=backend, retries=0, max_connections=1) as pool:
        try:
            with pool.stream(
                method, _encode_url(url), headers=list(headers.items()), content=body, extensions={"timeout": timeout}
            ) as response:
                return Response(
                    response.status,
                    _read_limited(response.iter_stream(), max_size, ends_at),
                    _get_header(response, b"retry-after"),
                    _get_header(response, b"content-encoding").lower(),
                )
        except BlockedAddressError:
            raise
        except (
            httpcore2.NetworkError,
            httpcore2.TimeoutException,
            httpcore2.ProtocolError,
            OSError,
            ValueError,
        ) as error:
            raise RequestError(f"{type(error).__name__}: {error}"[:500], error) from None


def _get_header(response: httpcore2.Response, wanted_name: bytes) -> str:
    return b"".join(value for name, value in response.headers if name.lower() == wanted_name).decode("latin-1")


def _encode_url(url: str) -> str:
    """Return the URL in ASCII, as a browser sends it. What is encoded already stays as it is."""
    parts = urlsplit(url)
    if not parts.netloc.isascii():
        url = url.replace(parts.netloc, parts.netloc.encode("idna").decode(), 1)
    return quote(url, safe=string.punctuation)


def _choose_unguarded_backend(url: str) -> httpcore2.NetworkBackend:
    return _ProxyBackend() if outgoing_routes.current.choose_proxy(url) else httpcore2.SyncBackend()


def _create_tls_context(url: str) -> ssl.SSLContext | None:
    return outgoing_routes.current.create_tls_context() if url.lower().startswith("https:") else None


class _ProxyBackend(httpcore2.NetworkBackend):
    """Connects through a tunnel of the proxy."""

    def connect_tcp(
        self,
        host: str,
        port: int,
        timeout: float | None = None,
        local_address: str | None = None,
        socket_options: Any = None,
    ) -> httpcore2.NetworkStream:
        routes = outgoing_routes.current
        try:
            stream = httpcore2.SyncBackend().connect_tcp(*routes.proxy_address, timeout, local_address, socket_options)
        except (httpcore2.ConnectError, httpcore2.ConnectTimeout) as error:
            raise outgoing_routes.ProxyError(f"the proxy can't be reached: {error}") from None
        try:
            routes.open_tunnel(stream.get_extra_info("socket"), host, port, timeout or TIMEOUT_S)
        except BaseException:
            stream.close()
            raise
        return stream


class _GuardedBackend(httpcore2.NetworkBackend):
    """Resolves a host name once, checks the addresses, and connects to exactly these."""

    def __init__(self, allowed: tuple[Network, ...]) -> None:
        self.allowed = allowed

    def connect_tcp(
        self,
        host: str,
        port: int,
        timeout: float | None = None,
        local_address: str | None = None,
        socket_options: Any = None,
    ) -> httpcore2.NetworkStream:
        *earlier_addresses, last_address = _list_candidates(host, port, self.allowed)
        for address in earlier_addresses:
            with suppress(httpcore2.ConnectError, httpcore2.ConnectTimeout):
                short_timeout = min(timeout or TIMEOUT_S, NEXT_ADDRESS_AFTER_S)
                return httpcore2.SyncBackend().connect_tcp(address, port, short_timeout, local_address, socket_options)
        backend = _ProxyBackend() if outgoing_routes.current.uses_proxy(host, last_address) else httpcore2.SyncBackend()
        return backend.connect_tcp(last_address, port, timeout, local_address, socket_options)

    def connect_unix_socket(self, path: str, timeout: float | None = None, socket_options: Any = None) -> Any:
        raise BlockedAddressError("local sockets are not allowed")


def resolve_allowed_address(host: str, port: int, allowed: tuple[Network, ...]) -> str:
    """Return the address to connect to, if all addresses of the host are allowed.

    A name that the operator trusts the proxy to resolve is returned as it is. Raises BlockedAddressError or
    RequestError.
    """
    return choose_listening_address(_list_candidates(host, port, allowed), port)


def _list_candidates(host: str, port: int, allowed: tuple[Network, ...]) -> list[str]:
    """Return the addresses to try in turn. There is only one if the proxy connects."""
    routes = outgoing_routes.current
    if routes.is_resolved_by_proxy(host):
        return [host]
    addresses = list_allowed_addresses(host, port, allowed)
    if routes.uses_proxy(host, addresses[0]):
        # The system's order says nothing about the proxy, which may have no IPv6.
        return [min(addresses, key=lambda address: ":" in address)]
    return [address for address in addresses if not routes.uses_proxy(host, address)]


def choose_listening_address(addresses: list[str], port: int) -> str:
    """Return the first address that accepts a connection, or else the last. For clients that take only one."""
    *earlier_addresses, last_address = addresses
    for address in earlier_addresses:
        with suppress(OSError), socket.create_connection((address, port), NEXT_ADDRESS_AFTER_S):
            return address
    return last_address


def list_allowed_addresses(host: str, port: int, allowed: tuple[Network, ...]) -> list[str]:
    """Return the addresses of a host name. Raises BlockedAddressError unless all are allowed."""
    addresses = resolve_host(host, port)
    for address in addresses:
        if not is_reachable(address, allowed):
            raise BlockedAddressError(f"{host} is at {address}, which is not a public address")
    return addresses


def resolve_host(host: str, port: int) -> list[str]:
    """Return the addresses of a host name, in the system's order."""
    try:
        address_infos = socket.getaddrinfo(host, port, type=socket.SOCK_STREAM)
    except (OSError, UnicodeError) as error:
        raise RequestError(f"{host} has no address: {error}") from None
    return list(dict.fromkeys(str(info[4][0]) for info in address_infos))


def is_reachable(address: str, allowed: Iterable[Network] = ()) -> bool:
    """Whether the address is public, or in a network the operator allows."""
    ip = parse_ip(address)
    if ip is None:
        return False
    if any(ip.version == network.version and ip in network for network in allowed):
        return True
    return ip.is_global and not ip.is_multicast and not any(ip in network for network in INTERNAL_NETWORKS)


def parse_ip(address: str) -> ipaddress.IPv4Address | ipaddress.IPv6Address | None:
    """Return the IP address, or the IPv4 address embedded in it. Return None if the text is a host name."""
    try:
        ip = ipaddress.ip_address(address.partition("%")[0])
    except ValueError:
        return None
    if isinstance(ip, ipaddress.IPv6Address):
        return ip.ipv4_mapped or ip.sixtofour or (ip.teredo or (None, None))[1] or _extract_ipv4(ip) or ip
    return ip


def _extract_ipv4(ip: ipaddress.IPv6Address) -> ipaddress.IPv4Address | None:
    """Return the IPv4 address in the last 32 bits, if the prefix is one of NAT64 or of IPv4-compatible addresses."""
    wraps = any(ip in network for network in IPV4_EMBEDDING_NETWORKS) and int(ip) > 1
    return ipaddress.IPv4Address(int(ip) & 0xFFFF_FFFF) if wraps else None


def _is_literal_in(host: str, allowed: Iterable[Network]) -> bool:
    try:
        ip = ipaddress.ip_address(host)
    except ValueError:
        return False
    return any(ip.version == network.version and ip in network for network in allowed)


def _read_limited(chunks: Iterable[bytes], max_size: int, ends_at: float) -> bytes:
    """Return the beginning of a response. The rest isn't read."""
    body = bytearray()
    for chunk in chunks:
        body += chunk
        if len(body) >= max_size:
            break
        if time.monotonic() > ends_at:
            raise RequestError("the response takes too long")
    return bytes(body[:max_size])
