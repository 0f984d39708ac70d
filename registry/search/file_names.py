"""Finds the contracts whose pattern fits the name of a real file, which has a date or a number in it."""

import logging
import re
from fnmatch import fnmatchcase
from typing import NamedTuple

from django.contrib.postgres.search import SearchQuery

from registry.design.definitions import files
from registry.models import SearchEntry
from registry.search import words
from registry.search.question import MAX_WORDS

log = logging.getLogger(__name__)

CANDIDATES_PER_WORD = 200
_LETTERS = re.compile(r"[^\W\d_]+")
_SIGN_OF_FILE_NAME = re.compile(r"\w\.\w|\d{3}")


class FittingPattern(NamedTuple):
    entry: SearchEntry
    label: str
    anchor: str
    pattern: str


def find_patterns(path: str) -> list[FittingPattern]:
    """Return the patterns that fit a file's name.

    The pattern with the most fixed characters comes first. One without any, such as `*`, fits nothing.
    """
    name = re.split(r"[/\\]", path)[-1]
    if not _SIGN_OF_FILE_NAME.search(name):
        return []
    fitting = []
    for entry in _load_candidates(name):
        try:
            fitting += _list_fitting_patterns(entry, name)
        except Exception:
            log.exception("Search entry %s can't be read, and was left out", entry.pk)
    return sorted(fitting, key=lambda fit: (-_count_fixed(fit.pattern), fit.entry.pk))


def _list_fitting_patterns(entry: SearchEntry, name: str) -> list[FittingPattern]:
    fitting = []
    for label, anchor, text in entry.lines:
        if (
            anchor.endswith("-files")
            and _count_fixed(text)
            and fnmatchcase(name.lower(), files.read(text).glob.lower())
        ):
            fitting.append(FittingPattern(entry, label, anchor, text))
    return fitting


def _count_fixed(pattern: str) -> int:
    return sum(len(text.strip("._- ")) for kind, text in files.read(pattern).parts if kind == "plain")


def _load_candidates(name: str) -> list[SearchEntry]:
    """Return some file contracts for each word of the name, so that a common ending can't displace a rare word."""
    name_words = dict.fromkeys([*words.tokenize(name), *words.tokenize(" ".join(_LETTERS.findall(name)))])
    selections = []
    for word in ("file", *list(name_words)[:MAX_WORDS]):
        query = SearchQuery(f"'file' & '{word}'", search_type="raw", config="simple")
        selections.append(SearchEntry.objects.filter(kind="contract", vector=query).values("pk")[:CANDIDATES_PER_WORD])
    candidates = SearchEntry.objects.filter(pk__in=selections[0].union(*selections[1:], all=True))
    return list(
        candidates.select_related("integration").only(
            "pointer", "title", "lines", "integration__slug", "integration__name"
        )
    )
