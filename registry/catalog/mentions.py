"""Records that name a system only in text. The registry can't tell whether they depend on it."""

import re
from dataclasses import dataclass
from itertools import combinations

from django.db.models import Exists, OuterRef, Q
from django.db.models.fields.json import KT
from django.db.models.functions import Concat

from registry.models.authoring.free_text import FREE_TEXT
from registry.models.authoring.index import IndexedSystem
from registry.models.catalog import System
from registry.support.shortening import shorten

from .map_rows import MapFilters

MAX_LISTED = 20
MAX_WORDS = 6
_SEPARATOR = "[ ._/-]*"


@dataclass(frozen=True, slots=True)
class Mention:
    integration_slug: str
    integration_name: str
    version: str
    is_gateway: bool


@dataclass(frozen=True, slots=True)
class UnmatchedName:
    integration_slug: str
    integration_name: str
    text: str


def list_unmatched_names(filters: MapFilters, *, with_groups: bool = True) -> list[UnmatchedName]:
    """Return the services, producers and groups of live versions that match no system. Each may be any of them."""
    return _list_unmatched(filters, Q() if with_groups else ~Q(role="group"))


def list_unknown_readers(writer: str, filters: MapFilters) -> list[UnmatchedName]:
    """Return the groups that match no system, in the live versions in which this one writes a topic."""
    topics = IndexedSystem.objects.filter(section="topics", needed=writer)
    return _list_unmatched(filters, Q(role="group", revision__in=topics.values("revision")))


def _list_unmatched(filters: MapFilters, condition: Q) -> list[UnmatchedName]:
    rows = (
        IndexedSystem.objects.unmatched().running().filter(condition, filters.is_in_environment()).order_by("revision")
    )
    names = rows.values_list("revision__integration__slug", "revision__integration__name", Concat("system", "subject"))
    return [UnmatchedName(*name) for name in dict.fromkeys(shorten(names, MAX_LISTED, "names that match no system"))]


def list_mentions(system: System, filters: MapFilters) -> list[Mention]:
    """Return one for each integration. Letter case, spaces and hyphens don't matter."""
    pattern = _build_pattern(system)
    is_involved = Exists(IndexedSystem.objects.filter(revision=OuterRef("pk"), system=system.slug))
    versions = filters.select_versions().annotate(text=FREE_TEXT).filter(~is_involved, text__iregex=pattern)
    columns = ("integration__slug", "integration__name", "major", "minor", KT("document__topology__gateway"), "text")
    rows = versions.order_by("-is_live", "integration__name", "-pk").values_list(*columns)
    mentions: dict[str, Mention] = {}
    for slug, name, major, minor, gateway, text in shorten(rows, MAX_LISTED, "mentions"):
        # Withheld text is only masked as it is read, and must not be found by a system's name.
        if re.search(pattern, text, re.IGNORECASE):
            is_gateway = re.search(pattern, f'["{gateway or ""}"]', re.IGNORECASE) is not None
            mentions.setdefault(slug, Mention(slug, name, f"{major}.{minor}", is_gateway))
    return list(mentions.values())


def _build_pattern(system: System) -> str:
    """A whole name counts anywhere. As the gateway, a part of it is enough: Kong for Kong Gateway."""
    names, parts = set(), set()
    for name in (system.name, system.slug):
        words = [re.escape(word) for word in re.findall("[^ ._/-]+", name.lower())]
        names.add(_SEPARATOR.join(words))
        for start, end in combinations(range(min(len(words), MAX_WORDS) + 1), 2):
            parts.add(_SEPARATOR.join(words[start:end]))
    return rf'\W({"|".join(sorted(names - {""}))})\W|^\["({"|".join(sorted(parts))})"'
