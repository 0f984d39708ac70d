"""Matches the names in telemetry to systems. Only certain matches are made; people confirm the others."""

import re
from collections import defaultdict
from collections.abc import Container, Iterable
from typing import NamedTuple

from registry.support.names import slugify

_PORT = re.compile(r":\d{1,5}$")
_KUBERNETES_HOST = re.compile(r"([^.]+)\.([^.]+)\.svc(?:\..+)?")
_NAMESPACED = re.compile(r"(?:dns:///|([\w.-]+)/(?=.))?(.*)", re.DOTALL)
_IPV4 = re.compile(r"(\d+\.\d+)\.[\d*]+\.[\d*]+")
_POD = re.compile(r"(.+)-(?:[bcdfghj-np-tv-xz24-9]{6,10}-[bcdfghj-np-tv-xz24-9]{5}|\*)")
"""The name of a Deployment's pod. Kubernetes builds its two endings from these characters."""
_POD_HOST = re.compile(r"(\d+)-(\d+)-\d+-\d+\..+")
_ADDRESS = re.compile(r"[\d.]+|.*:.*")
NO_NAME = "(no name)"
_FILLER = re.compile(r"service|svc|api|app|server|www|prod|production|staging|internal|v\d+")


class Matcher:
    def __init__(self, systems: Iterable[tuple[str, str]]) -> None:
        """`systems` are slugs with their names."""
        names_by_slug = dict(systems)
        by_title = _keep_unique((slugify(name), slug) for slug, name in names_by_slug.items())
        self.slugs = by_title | {slug: slug for slug in names_by_slug}
        self.slugs_by_stem = _keep_unique((_to_stem(slug), slug) for slug in names_by_slug)

    def find_system(self, name: str) -> str:
        """Return the slug of the system, or ""."""
        plain = parse_address(name).name
        return self.slugs.get(plain) or self.slugs.get(slugify(plain), "")

    def suggest_system(self, name: str) -> str:
        """Return the slug of the only system with a similar name, or ""."""
        plain = parse_address(name).name
        if _ADDRESS.fullmatch(plain):
            return ""
        stems = (_to_stem(part) for part in plain.split("."))
        return self.slugs_by_stem.get(next(filter(None, stems), ""), "")


class Address(NamedTuple):
    """A bare service name, with the namespace and port that tell providers of the same name apart."""

    name: str
    namespace: str = ""
    port: str = ""

    def contradicts(self, other: Address) -> bool:
        return any(own and theirs and own != theirs for own, theirs in zip(self, other, strict=True))


def parse_address(text: str, namespaces: Container[str] = ()) -> Address:
    """Read a port, OpenTelemetry's `namespace/` and Kubernetes' hosts. A short host needs a known namespace."""
    namespace, host = _NAMESPACED.findall(text.lower())[0]
    port = match[0][1:] if host.count(":") == 1 and (match := _PORT.search(host)) else ""
    host = host.removesuffix(f":{port}")
    if match := _KUBERNETES_HOST.fullmatch(host):
        return Address(match[1], match[2], port)
    name, _, suffix = host.partition(".")
    return Address(name, suffix, port) if suffix in namespaces else Address(host, namespace, port)


def find_pattern(name: str) -> str:
    """Return the pattern of an IP address or of a pod's name, which change with each rollout. "" for other names."""
    if match := _POD_HOST.fullmatch(name):
        return f"{match[1]}.{match[2]}.*.*"
    if match := _IPV4.fullmatch(name):
        return f"{match[1]}.*.*"
    return f"{match[1]}-*" if (match := _POD.fullmatch(name)) else ""


def is_nameless(name: str) -> bool:
    """Whether the name identifies no system, such as localhost, an IP address or the name of a pod."""
    plain = parse_address(name).name
    return name == NO_NAME or plain == "localhost" or bool(find_pattern(plain) or _ADDRESS.fullmatch(plain))


def _to_stem(name: str) -> str:
    """Return a name without plural endings and without words such as "service", to compare it with similar names."""
    return "-".join(word.removesuffix("s") for word in slugify(name).split("-") if not _FILLER.fullmatch(word))


def _keep_unique(entries: Iterable[tuple[str, str]]) -> dict[str, str]:
    slugs_by_key = defaultdict(list)
    for key, slug in entries:
        slugs_by_key[key].append(slug)
    return {key: slugs[0] for key, slugs in slugs_by_key.items() if key and len(slugs) == 1}
