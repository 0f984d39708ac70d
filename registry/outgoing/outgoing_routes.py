"""The operator's proxy and certificate authorities, for all outgoing requests."""

import base64
import ipaddress
import socket
import ssl
import tempfile
import time
from collections.abc import Iterable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from pathlib import Path
from urllib.parse import unquote, urlsplit

lazy import certifi

from registry.support import tls

MAX_PROXY_ANSWER_SIZE = 16_000


class ProxyError(OSError):
    """The proxy can't be reached, or refuses a connection."""


@dataclass(frozen=True, slots=True)
class Routes:
    """The OUTGOING_ settings."""

    proxy_url: str = field(default="", repr=False)
    direct_hosts: tuple[str, ...] = ()
    """Networks and domains that are reached without the proxy."""
    proxy_domains: tuple[str, ...] = ()
    """Domains that the operator trusts, whose names only the proxy resolves."""
    authorities: str = ""
    """Certificates in PEM that are trusted besides the public ones."""

    def is_resolved_by_proxy(self, host: str) -> bool:
        return bool(self.proxy_url) and _is_in_domains(host, self.proxy_domains)

    def uses_proxy(self, host: str, address: str) -> bool:
        if self.is_resolved_by_proxy(host):
            return True
        is_direct = _is_in_domains(host, self.direct_hosts) or _is_in_networks(address, self.direct_hosts)
        return bool(self.proxy_url) and not is_direct

    def choose_proxy(self, url: str) -> str:
        """Return the proxy, or "", for a URL from the operator's settings. Such a URL needs no address check."""
        host = urlsplit(url).hostname or ""
        if not self.proxy_url or self.is_resolved_by_proxy(host):
            return self.proxy_url
        address = host
        with suppress(OSError, UnicodeError):
            address = str(socket.getaddrinfo(host, None, type=socket.SOCK_STREAM)[0][4][0])
        return self.proxy_url if self.uses_proxy(host, address) else ""

    @property
    def proxy_address(self) -> tuple[str, int]:
        parts = urlsplit(self.proxy_url)
        return parts.hostname or "", parts.port or 80

    def open_socket(self, host: str, address: str, port: int, timeout_s: float) -> socket.socket:
        """Connect to the checked address of a host, through the proxy if it applies."""
        if not self.uses_proxy(host, address):
            return socket.create_connection((address, port), timeout_s)
        try:
            connection = socket.create_connection(self.proxy_address, timeout_s)
        except OSError as error:
            raise ProxyError(f"the proxy can't be reached: {error}") from None
        try:
            self.open_tunnel(connection, address, port, timeout_s)
        except BaseException:
            connection.close()
            raise
        return connection

    def open_tunnel(self, connection: socket.socket, address: str, port: int, timeout_s: float) -> None:
        """Have the proxy connect to exactly this address, so that it can't resolve a checked name to another one."""
        target = format_authority(address, port)
        proxy = urlsplit(self.proxy_url)
        lines = [f"CONNECT {target} HTTP/1.1", f"Host: {target}"]
        if proxy.username:
            login = f"{unquote(proxy.username)}:{unquote(proxy.password or '')}"
            lines.append(f"Proxy-Authorization: Basic {base64.b64encode(login.encode()).decode()}")
        connection.sendall("\r\n".join((*lines, "", "")).encode())
        status = _read_status(connection, time.monotonic() + timeout_s)
        if not status.startswith("2"):
            raise ProxyError(f"the proxy refuses the connection to {target}: {status}")

    def create_tls_context(self) -> ssl.SSLContext:
        """Trust the system's authorities, Mozilla's and the operator's."""
        context = tls.create_context()
        context.load_verify_locations(certifi.where(), cadata=self.authorities or None)
        return context

    def read_bundle(self) -> bytes | None:
        """Return all trusted certificates, for libraries that take no context. None if their default is enough."""
        if not self.authorities:
            return None
        files = filter(None, (ssl.get_default_verify_paths().cafile, certifi.where()))
        return b"\n".join((*(Path(file).read_bytes() for file in files), self.authorities.encode()))

    @contextmanager
    def write_bundle(self) -> Iterator[str | None]:
        """Yield the path of a temporary file with `read_bundle`."""
        bundle = self.read_bundle()
        if bundle is None:
            yield None
            return
        with tempfile.NamedTemporaryFile(suffix=".pem") as file:
            file.write(bundle)
            file.flush()
            yield file.name


current = Routes()
"""Set when Django starts, because the modules that connect don't import Django."""


def format_authority(host: str, port: int) -> str:
    return f"[{host}]:{port}" if ":" in host else f"{host}:{port}"


def _read_status(connection: socket.socket, ends_at: float) -> str:
    """Read byte by byte, because the greeting of an SSH or FTP server follows the proxy's answer at once."""
    head = bytearray()
    while not head.endswith((b"\r\n\r\n", b"\n\n")):
        if time.monotonic() > ends_at:
            raise TimeoutError("the proxy's answer takes too long")
        byte = connection.recv(1)
        if not byte or len(head) > MAX_PROXY_ANSWER_SIZE:
            raise ProxyError("the proxy did not answer with HTTP")
        head += byte
    return head.splitlines()[0].decode("latin-1").partition(" ")[2][:100]


def _is_in_domains(host: str, domains: Iterable[str]) -> bool:
    name = host.lower().rstrip(".")
    # The proxy must not read another host out of a name that only ends like a trusted one.
    if not all(character.isascii() and (character.isalnum() or character in ".-_") for character in name):
        return False
    return any(f".{name}".endswith(f".{domain}") for domain in domains)


def _is_in_networks(address: str, entries: Iterable[str]) -> bool:
    for entry in entries:
        with suppress(ValueError):
            if ipaddress.ip_address(address) in ipaddress.ip_network(entry):
                return True
    return False
