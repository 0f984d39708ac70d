"""What a probe may connect to, and the credential that it presents."""

import socket
import ssl
import time
from dataclasses import dataclass, field
from pathlib import Path
from urllib.parse import urlsplit

from registry.design.synthetic_requests import SyntheticRequest
from registry.outgoing import outgoing_http, outgoing_routes
from registry.outgoing.outgoing_http import Network, RequestError, resolve_allowed_address
from registry.support import tls

PORTS = {"http": 80, "https": 443, "amqp": 5672, "amqps": 5671, "sftp": 22, "ftp": 21, "ftps": 21}
REFUSING_STATUSES = (401, 403)


class RefusedError(RequestError):
    """The provider doesn't accept the check's credential."""


@dataclass(frozen=True, slots=True)
class Access:
    """The allowed internal networks, and the secret of one check."""

    networks: tuple[Network, ...]
    folder: Path
    """The integration's own folder of secrets, so that no check can send the secret of another."""
    name: str = ""
    secret: str = field(default="", repr=False)
    token: str = field(default="", repr=False)
    """What an issuer gave for the secret. The provider gets only this."""

    @classmethod
    def read(cls, networks: tuple[Network, ...], folder: Path, name: str) -> Access:
        """Read the secret with this name, if there is one. Raises OSError or ValueError."""
        return cls(networks, folder, name, (folder / name).read_text("utf-8").strip() if name else "")

    @property
    def certificate(self) -> Path | None:
        """The file of the secret, if it has a client certificate with its key."""
        return self.folder / self.name if "-----BEGIN CERTIFICATE-----" in self.secret else None

    @property
    def authorities(self) -> Path | None:
        """The certificates to trust instead of the system's."""
        file = self.folder / "ca.pem"
        return file if file.is_file() else None

    def resolve_address(self, url: str) -> tuple[str, int]:
        """Return the IP address and the port to connect to. Raises BlockedAddressError or RequestError."""
        port = get_port(url)
        return resolve_allowed_address(urlsplit(url).hostname or "", port, self.networks), port

    def open_socket(self, url: str, timeout_s: float) -> socket.socket:
        """Connect to the checked address, through the proxy if it applies."""
        return outgoing_routes.current.open_socket(urlsplit(url).hostname or "", *self.resolve_address(url), timeout_s)

    def send(
        self, method: str, url: str, body: bytes, headers: dict[str, str], timeout_s: float
    ) -> outgoing_http.Response:
        return outgoing_http.send(
            method,
            url,
            body,
            {"Accept": "application/json", "User-Agent": "integration-registry", **headers},
            allowed=self.networks,
            timeout_s=timeout_s,
            tls=self.create_tls_context() if self.certificate or self.authorities else None,
            ends_at=time.monotonic() + 2 * timeout_s,
        )

    def create_tls_context(self) -> ssl.SSLContext:
        if self.authorities:
            context = tls.create_context(authority_file=self.authorities)
        else:
            context = outgoing_routes.current.create_tls_context()
        if self.certificate:
            context.load_cert_chain(self.certificate, password="")
        return context

    def headers(self, request: SyntheticRequest) -> dict[str, str]:
        """Return the header with the credential, if the secret is a token."""
        if self.token:
            header = request.header or "Authorization"
            scheme = "Bearer" if header.lower() == "authorization" else request.scheme
            return {header: f"{scheme} {self.token}".strip()}
        if not self.secret or self.certificate:
            return {}
        # Libraries would quote an invalid value in their error.
        if not (self.secret.isascii() and self.secret.isprintable()):
            raise RequestError(f"The secret {self.name} must be one line of ASCII text, or a certificate with its key.")
        return {request.header or "Authorization": f"{request.scheme} {self.secret}".strip()}

    def login(self) -> tuple[str, str]:
        """Return the user name, and the password or key."""
        user, colon, password = self.secret.partition(":")
        if not colon or not user.isprintable():
            raise RequestError("The check needs a secret with user:password.")
        return user, password.strip("\r\n")


def get_port(url: str) -> int:
    parts = urlsplit(url)
    return parts.port or PORTS[parts.scheme]
