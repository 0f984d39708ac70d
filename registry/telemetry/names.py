"""Matches the names in telemetry to systems. Only certain matches are made; people confirm the others."""

import re
from collections import defaultdict
from collections.abc import Iterable, Mapping

from registry.support.names import slugify

_PORT = re.compile(r":\d{1,5}$")
_KUBERNETES_HOST = re.compile(r"([^.]+)\.[^.]+\.svc(?:\..+)?")
_ADDRESS = re.compile(r"[\d.]+|.*:.*")
_FILLER = re.compile(r"service|svc|api|app|server|www|prod|production|staging|internal|v\d+")


class Matcher:
    def __init__(self, systems: Iterable[tuple[str, str]], aliases: Mapping[str, str]) -> None:
        """`systems` are slugs with their names, and `aliases` the confirmed names with their slugs."""
        names_by_slug = dict(systems)
        self.aliases = aliases
        by_title = _keep_unique((slugify(name), slug) for slug, name in names_by_slug.items())
        self.slugs = by_title | {slug: slug for slug in names_by_slug}
        self.slugs_by_stem = _keep_unique((_to_stem(slug), slug) for slug in names_by_slug)

    def find_system(self, name: str) -> str:
        """Return the slug of the system, or ""."""
        if name in self.aliases:
            return self.aliases[name]
        plain = strip_decoration(name)
        return self.slugs.get(plain) or self.slugs.get(slugify(plain), "")

    def suggest_system(self, name: str) -> str:
        """Return the slug of the only system with a similar name, or ""."""
        plain = strip_decoration(name)
        if _ADDRESS.fullmatch(plain):
            return ""
        stems = (_to_stem(part) for part in plain.split("."))
        return self.slugs_by_stem.get(next(filter(None, stems), ""), "")


def to_host(name: str) -> str:
    return _PORT.sub("", name.lower()) if name.count(":") == 1 else name.lower()


def strip_decoration(name: str) -> str:
    """Remove a port, OpenTelemetry's `namespace/` and Kubernetes' `.namespace.svc.cluster.local`."""
    host = to_host(name.rpartition("/")[2])
    match = _KUBERNETES_HOST.fullmatch(host)
    return match[1] if match else host


def _to_stem(name: str) -> str:
    return "-".join(word.removesuffix("s") for word in slugify(name).split("-") if not _FILLER.fullmatch(word))


def _keep_unique(entries: Iterable[tuple[str, str]]) -> dict[str, str]:
    slugs_by_key = defaultdict(list)
    for key, slug in entries:
        slugs_by_key[key].append(slug)
    return {key: slugs[0] for key, slugs in slugs_by_key.items() if key and len(slugs) == 1}
