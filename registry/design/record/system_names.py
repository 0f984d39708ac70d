"""Which system a name in a record means. A saga's services, a topic's producer and its groups are free text.

A *spelling* is a slug or a lower-case name that such a text may stand for. A *group* is a consumer group.
"""

import re
from collections import defaultdict
from collections.abc import Mapping
from functools import lru_cache

from . import DesignRecord
from .references import Reference, list_references

_WORD_START = re.compile(r"(?<=[a-z0-9])(?=[A-Z])")
_ENDINGS = ("service", "system")
_WORDS_OF_GROUPS = {*_ENDINGS, "cg", "consumer", "consumers", "group", "queue", "topic", "worker", "workers"}
MAX_WORDS = 12


def _split_words(name: str) -> list[str]:
    return re.findall(r"[^\W_]+", _WORD_START.sub(" ", name).lower())


@lru_cache(maxsize=1_000)
def list_spellings(name: str, *, is_group: bool = False) -> tuple[str, ...]:
    """Return the slugs, and the names in lower case, of the systems that a text may mean. The closest comes first."""
    words = _split_words(name)
    spellings = [name.lower(), "-".join(words), " ".join(words), "".join(words)]
    if is_group and (stem := "-".join(word for word in words if word not in _WORDS_OF_GROUPS)):
        spellings += [stem, *(f"{stem}-{ending}" for ending in _ENDINGS)]
        # A slug of several words is distinct enough to count anywhere: food.invoice-service.payments.
        for length in (4, 3, 2):
            starts = range(min(len(words), MAX_WORDS) - length + 1)
            spellings += ["-".join(words[start : start + length]) for start in starts]
    return tuple(dict.fromkeys(filter(None, spellings)))


def spell(reference: Reference) -> tuple[str, ...]:
    """Return the spellings of a name in the record."""
    if reference.is_slug:
        return (reference.text,)
    return list_spellings(reference.text, is_group=reference.meaning.names_system == "group")


def collect_spellings(record: DesignRecord) -> set[str]:
    """Return what to look up in the catalog for `SystemNames`."""
    spellings: set[str] = set()
    for reference in list_references(record, "names_system"):
        spellings.update(spell(reference))
    return spellings


class SystemNames:
    """The systems that one record names. `catalog` has the names of the catalog's systems by their slugs."""

    def __init__(self, record: DesignRecord, catalog: Mapping[str, str] | None = None) -> None:
        self.references = list_references(record, "names_system")
        self._catalog = catalog or {}
        self._own_slugs = {reference.text for reference in self.references if reference.is_slug}
        self._slugs_by_name = defaultdict(set)
        for slug, name in self._catalog.items():
            self._slugs_by_name[name.lower()].add(slug)
        first_parties = {party.role: party.system for party in reversed(record.parties) if party.system}
        self._slugs_by_service = {
            record.topology.consumer_service: first_parties.get("consumer", ""),
            record.topology.provider_service: first_parties.get("provider", ""),
            record.topology.worker: first_parties.get("provider", ""),
        }

    def identify(self, reference: Reference) -> str:
        """Return the slug of the system, or "" if the name matches none, or several."""
        if reference.meaning.names_system == "group":
            return self.find_for_group(reference.text)
        return self.find(reference.text)

    def find(self, name: str) -> str:
        """Return the slug for a name, or "". A service of the topology stands for the first party on its side."""
        return self._find_spelled(list_spellings(name)) or self._slugs_by_service.get(name, "")

    def to_slug_or_text(self, name: str | None) -> str:
        """Return the slug of the system with this name. A name that matches no system stands for itself."""
        if not name:
            return ""
        return self.find(name) or name

    def find_for_group(self, group: str) -> str:
        """Return the slug of a consumer group's system, or "".

        Within a record, a part of the group's name is enough: prod.payment.refunds for payment-service.
        """
        if slug := self.find(group):
            return slug
        spellings = list_spellings(group, is_group=True)
        if slug := self._find_spelled((*filter(self._own_slugs.__contains__, spellings), *spellings)):
            return slug
        text = f" {' '.join(_split_words(group))} "
        slugs = [slug for slug in self._own_slugs if f" {_to_stem(slug)} " in text]
        return slugs[0] if len(slugs) == 1 else ""

    def _find_spelled(self, spellings: tuple[str, ...]) -> str:
        for spelling in spellings:
            if spelling in self._own_slugs or spelling in self._catalog:
                return spelling
            namesakes = self._slugs_by_name.get(spelling, set())
            slugs = namesakes & self._own_slugs or namesakes
            if len(slugs) == 1:
                return min(slugs)
        return ""


def _to_stem(slug: str) -> str:
    return " ".join(word for word in _split_words(slug) if word not in _ENDINGS)
