"""Reads host names as people write them: alone, with a port, or as a URL."""

import ipaddress
import re

from server.config.environment import BadEnvironment

ALLOWED_HOST = re.compile(r"\*|[a-z0-9.-]+|\[[0-9a-f:.]+\]")


def parse_allowed_hosts(entries: list[str]) -> list[str]:
    """Return the hosts in the form that Django compares with requests."""
    hosts = [_parse_allowed_host(entry) for entry in entries]
    if hosts and not any(ALLOWED_HOST.fullmatch(host) for host in hosts):
        raise BadEnvironment("ALLOWED_HOSTS has no host name; write names such as registry.example.com, with commas.")
    return hosts


def parse_origins(entries: list[str]) -> list[str]:
    """Return the origins as browsers send them: with a scheme, and without a path or the default port."""
    origins = []
    for entry in entries:
        scheme = "https"
        if "://" in entry:
            scheme = entry.partition("://")[0].lower()
        default_port = {"https": ":443", "http": ":80"}.get(scheme, "")
        origins.append(f"{scheme}://{extract_host_and_port(entry).removesuffix(default_port)}")
    return origins


def extract_host_and_port(entry: str) -> str:
    """Drop the scheme, credentials and path of a URL. A network such as 10.0.0.0/8 keeps its length."""
    _, has_scheme, location = entry.lower().rpartition("://")
    location = location.rpartition("@")[2]
    if has_scheme:
        return re.split(r"[/?#]", location)[0]
    return location.rstrip("/")


def _parse_allowed_host(entry: str) -> str:
    host = extract_host_and_port(entry)
    try:
        return f"[{ipaddress.IPv6Address(host)}]"
    except ValueError:
        host = re.sub(r":\d+$", "", host)
    if host.startswith("*."):
        return host.removeprefix("*")
    return host
