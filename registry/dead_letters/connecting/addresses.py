"""Parses broker addresses. Client libraries interpret more than is checked here, so everything else is refused."""

import re
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from pathlib import Path
from urllib.parse import SplitResult, parse_qsl, quote, unquote, urlencode, urlsplit

from registry.dead_letters.brokers import BROKERS
from registry.dead_letters.brokers.description import SOCKET, AddressFormat, InvalidAddress

HOST = re.compile(r"[a-z0-9_]([a-z0-9._-]*)|[0-9a-f]*:[0-9a-f.:]+")


@dataclass(frozen=True, slots=True)
class Endpoint:
    """One host and port of a broker's address."""

    host: str
    port: int

    def __str__(self) -> str:
        return f"[{self.host}]:{self.port}" if ":" in self.host else f"{self.host}:{self.port}"


@dataclass(frozen=True, slots=True)
class Address:
    """A parsed broker address. Clients only receive addresses that are written from it."""

    scheme: str
    endpoints: tuple[Endpoint, ...]
    path: str
    options: Mapping[str, str]
    is_tls: bool

    @property
    def socket(self) -> Path | None:
        """Return the path of the local socket, or None if the address names hosts."""
        return Path(unquote(self.path)) if self.scheme == SOCKET else None

    def to_url(self, doors: Iterable[Endpoint], login: str = "", **more: str) -> str:
        """Return the address with `doors` as its hosts, and `more` as further options. `login` ends in @."""
        path = quote(str(self.socket)) if self.socket else self.path
        options = urlencode({**self.options, **more})
        hosts = ",".join(str(endpoint) for endpoint in doors)
        return f"{self.scheme}://{login}{hosts}{path}{'?' if options else ''}{options}"


def parse(kind: str, url: str) -> Address:
    """Parse an address of this kind of broker. Raises InvalidAddress."""
    description = BROKERS[kind]
    address_format = description.address
    fix = f"Write it as in {address_format.example}."
    try:
        hosts, parts = _split_hosts(url)
    except ValueError:
        raise InvalidAddress("is not a URL", fix) from None
    if "@" in hosts:
        raise InvalidAddress(
            "contains a password",
            "Enter the user and the password in their own fields, or enter where they are stored under credentials.",
        )
    if parts.scheme == SOCKET and description.socket_address:
        address_format = description.socket_address
    if parts.scheme not in address_format.ports:
        raise InvalidAddress(f"is not a URL of {description.label}", fix)
    endpoints = _parse_endpoints(hosts, address_format, parts.scheme)
    if "#" in url:
        raise InvalidAddress(
            "contains a #, and everything after it is ignored", "Write %23 where it is part of a name."
        )
    if not address_format.path.fullmatch(parts.path):
        raise InvalidAddress("has a path, which this kind of broker does not use", fix)
    path = "" if parts.path == "/" else parts.path
    options = _parse_options(parts.query, address_format)
    address_format.check_options(parts.scheme, options)
    return Address(parts.scheme, endpoints, path, options, is_tls=parts.scheme == address_format.tls_scheme)


def _split_hosts(url: str) -> tuple[str, SplitResult]:
    """Split off the hosts, because newer Python versions refuse a list of hosts that contains [::1]."""
    scheme, mark, rest = url.partition("://")
    hosts = re.split("[/?#]", rest, maxsplit=1)[0]
    return hosts, urlsplit(f"{scheme}{mark}{rest.removeprefix(hosts)}")


def _parse_endpoints(netloc: str, address_format: AddressFormat, scheme: str) -> tuple[Endpoint, ...]:
    fix = f"Write it as in {address_format.example}."
    if scheme == SOCKET:
        if netloc:
            raise InvalidAddress("names a host", fix)
        return ()
    hosts = netloc.split(",")
    if len(hosts) > 1 and not address_format.allows_several_hosts:
        raise InvalidAddress("names several hosts", "Enter one host.")
    return tuple(_parse_endpoint(host, address_format.ports[scheme], fix) for host in hosts)


def _parse_endpoint(netloc: str, default_port: int, fix: str) -> Endpoint:
    try:
        parts = urlsplit(f"//{netloc}")
        host, port = parts.hostname or "", parts.port or default_port
    except ValueError:
        raise InvalidAddress("is not a URL", fix) from None
    if not host:
        raise InvalidAddress("has no host", fix)
    if not HOST.fullmatch(host):
        raise InvalidAddress("is not a URL", fix)
    return Endpoint(host, port)


def _parse_options(query: str, address_format: AddressFormat) -> dict[str, str]:
    pairs = parse_qsl(query, keep_blank_values=True)
    for name, value in pairs:
        if name not in address_format.options:
            raise InvalidAddress(
                f"has the option {name[:40]}", f"Leave it out, or write it as in {address_format.example}."
            )
        if not address_format.options[name].values.fullmatch(value):
            raise InvalidAddress(f"has an option {name} that is not supported", address_format.options[name].fix)
    if len(dict(pairs)) < len(pairs):
        raise InvalidAddress("has an option twice", "Leave one of them out.")
    return dict(pairs)
