"""Sends HTTP requests to URLs entered by users. Internal addresses are blocked, whatever a host name resolves to."""

import ipaddress
import math
import socket
import ssl
import time
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from typing import Any
from urllib.parse import urlsplit

import httpcore

TIMEOUT_S = 15.0
MAX_ANSWER_SIZE = 64_000
Network = ipaddress.IPv4Network | ipaddress.IPv6Network
WRAPPING = (ipaddress.IPv6Network("64:ff9b::/96"), ipaddress.IPv6Network("::/96"))
"""NAT64 (RFC 6052) and IPv4-compatible addresses (RFC 4291)."""
INSIDE = (ipaddress.IPv6Network("64:ff9b:1::/48"), ipaddress.IPv6Network("fec0::/10"))
"""Local-use NAT64 addresses (RFC 8215), and the deprecated site-local addresses (RFC 3879)."""


class Refused(Exception):
    """Connecting to the address isn't allowed. The message says why."""


class Failed(Exception):
    """There was no valid response. The message says what happened."""


@dataclass(frozen=True, slots=True)
class Answer:
    """An HTTP response."""

    status: int
    body: bytes
    retry_after: str = ""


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
        return "is not https"
    return ""


def post(url: str, body: bytes, headers: Mapping[str, str], *, allowed: Iterable[Network] = ()) -> Answer:
    """Send a POST request, as `send` does."""
    return send("POST", url, body, headers, allowed=allowed)


def send(
    method: str,
    url: str,
    body: bytes,
    headers: Mapping[str, str],
    *,
    allowed: Iterable[Network] = (),
    timeout_s: float | None = None,
    tls: ssl.SSLContext | None = None,
    max_size: int = MAX_ANSWER_SIZE,
    ends_at: float = math.inf,
) -> Answer:
    """Send a request. Doesn't follow redirects, and only connects to public addresses or to `allowed` networks.

    Raises Refused or Failed, also if the body still arrives at the monotonic time `ends_at`.
    """
    backend = _Guarded(tuple(allowed))
    timeout = dict.fromkeys(("connect", "read", "write", "pool"), timeout_s or TIMEOUT_S)
    with httpcore.ConnectionPool(ssl_context=tls, network_backend=backend, retries=0, max_connections=1) as pool:
        try:
            with pool.stream(
                method, url, headers=list(headers.items()), content=body, extensions={"timeout": timeout}
            ) as response:
                asked_for = [value for name, value in response.headers if name.lower() == b"retry-after"]
                return Answer(
                    response.status,
                    _some(response.iter_stream(), max_size, ends_at),
                    b"".join(asked_for).decode("latin-1"),
                )
        except Refused:
            raise
        except (httpcore.NetworkError, httpcore.TimeoutException, httpcore.ProtocolError, OSError, ValueError) as why:
            raise Failed(f"{type(why).__name__}: {why}"[:500]) from None


class _Guarded(httpcore.NetworkBackend):
    """Resolves a host name once, checks the addresses, and connects to exactly these."""

    def __init__(self, allowed: tuple[Network, ...]) -> None:
        self.allowed = allowed
        self.real = httpcore.SyncBackend()

    def connect_tcp(
        self,
        host: str,
        port: int,
        timeout: float | None = None,
        local_address: str | None = None,
        socket_options: Any = None,
    ) -> httpcore.NetworkStream:
        address = checked_address(host, port, self.allowed)
        return self.real.connect_tcp(address, port, timeout, local_address, socket_options)

    def connect_unix_socket(self, path: str, timeout: float | None = None, socket_options: Any = None) -> Any:
        raise Refused("local sockets are not allowed")


def checked_address(host: str, port: int, allowed: tuple[Network, ...]) -> str:
    """Return the address to connect to, if all addresses of the host are allowed. Raises Refused or Failed."""
    addresses = resolved(host, port)
    for each in addresses:
        if not is_reachable(each, allowed):
            raise Refused(f"{host} is at {each}, which is not a public address")
    return addresses[0]


def resolved(host: str, port: int) -> list[str]:
    """Return the addresses of a host name, in the system's order."""
    try:
        found = socket.getaddrinfo(host, port, type=socket.SOCK_STREAM)
    except (OSError, UnicodeError) as why:
        raise Failed(f"{host} has no address: {why}") from None
    return list(dict.fromkeys(str(each[4][0]) for each in found))


def is_reachable(address: str, allowed: Iterable[Network] = ()) -> bool:
    """Whether the address is public, or in a network the operator allows."""
    place = place_of(address)
    if place is None:
        return False
    if any(place.version == each.version and place in each for each in allowed):
        return True
    return place.is_global and not place.is_multicast and not any(place in each for each in INSIDE)


def place_of(address: str) -> ipaddress.IPv4Address | ipaddress.IPv6Address | None:
    """Return the IP address, or the IPv4 address embedded in it. Return None if the text is a host name."""
    try:
        place = ipaddress.ip_address(address.partition("%")[0])
    except ValueError:
        return None
    if isinstance(place, ipaddress.IPv6Address):
        return place.ipv4_mapped or place.sixtofour or (place.teredo or (None, None))[1] or _translated(place) or place
    return place


def _translated(place: ipaddress.IPv6Address) -> ipaddress.IPv4Address | None:
    """Return the IPv4 address in the last 32 bits, if the prefix is one of NAT64 or of IPv4-compatible addresses."""
    wraps = any(place in each for each in WRAPPING) and int(place) > 1
    return ipaddress.IPv4Address(int(place) & 0xFFFF_FFFF) if wraps else None


def _is_literal_in(host: str, allowed: Iterable[Network]) -> bool:
    try:
        place = ipaddress.ip_address(host)
    except ValueError:
        return False
    return any(place.version == each.version and place in each for each in allowed)


def _some(chunks: Iterable[bytes], max_size: int, ends_at: float) -> bytes:
    """Return the beginning of a response. The rest isn't read."""
    kept = bytearray()
    for chunk in chunks:
        kept += chunk
        if len(kept) >= max_size:
            break
        if time.monotonic() > ends_at:
            raise Failed("the response takes too long")
    return bytes(kept[:max_size])
