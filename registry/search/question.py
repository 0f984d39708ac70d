"""Parses search queries with words, "phrases", -exclusions, and filters such as in:contracts. No I/O."""

import re
from collections.abc import Mapping
from dataclasses import dataclass, replace
from typing import get_args

from registry.design.record.overview import Criticality, IntegrationType
from registry.search import words

MAX_LENGTH = 300
MAX_WORDS = 10
MIN_PREFIX_LENGTH = 2
"""The minimum length for finding words by their beginning. Words with digits need one more character."""

KINDS = {
    "integration": "integrations",
    "contract": "contracts",
    "operation": "operations",
    "error": "errors",
    "event": "events",
    "topic": "topics",
    "scenario": "scenarios",
    "alert": "alerts",
    "section": "sections",
    "system": "systems",
    "team": "teams",
    "environment": "environments",
    "tag": "tags",
    "person": "people",
    "revision": "revisions",
    "release": "releases",
    "act": "trail",
}
"""The kinds of results in the order in which they are shown, each with its name in filters."""
FILTERS: dict[str, tuple[str, ...]] = {
    "in": tuple(KINDS.values()),
    "type": get_args(IntegrationType),
    "criticality": get_args(Criticality),
    "team": (),
    "system": (),
}
"""The filters, with their values if there are only a few."""

_TOKEN = re.compile(r'(?P<minus>-?)(?:(?P<filter>[a-z]+):(?P<value>"[^"]*"?|\S+)|"(?P<phrase>[^"]*)"?|(?P<word>\S+))')
_QUOTES = str.maketrans("“”„«»", '"""""')
_PLAIN_VALUE = re.compile(r"[a-z0-9_.-]{1,100}")


@dataclass(frozen=True, slots=True)
class Term:
    """A required word or phrase. It matches if any of its readings does, each of which is a sequence of words."""

    text: str
    readings: tuple[tuple[str, ...], ...]
    is_exact: bool = False
    """Whether the last word must match completely, and not only its beginning."""

    @property
    def words(self) -> tuple[str, ...]:
        return self.readings[0]

    @property
    def is_phrase(self) -> bool:
        return len(self.words) > 1


@dataclass(frozen=True, slots=True)
class SearchQuery:
    """A parsed query. `problems` describes the filters that were not understood."""

    text: str = ""
    terms: tuple[Term, ...] = ()
    without: tuple[Term, ...] = ()
    """The excluded terms."""
    kinds: tuple[str, ...] = ()
    marks: tuple[str, ...] = ()
    """The filters other than `in:`, such as `@team=payments`."""
    without_marks: tuple[str, ...] = ()
    problems: tuple[str, ...] = ()

    @property
    def asks_nothing(self) -> bool:
        """Whether the query is empty, with neither words nor filters that restrict the results."""
        return not self.terms and not self.marks

    def with_corrections(self, corrections: Mapping[str, tuple[str, ...]]) -> SearchQuery:
        """Return the query with alternatives for mistyped words."""
        terms = (
            replace(term, readings=tuple((word,) for word in corrections[term.words[0]]))
            if term.words[0] in corrections
            else term
            for term in self.terms
        )
        return replace(self, terms=tuple(terms))


def parse(text: str) -> SearchQuery:
    """Parse a query. Every text is valid, and punctuation without words is ignored."""
    clean_text = text[:MAX_LENGTH].replace("\x00", " ").encode(errors="replace").decode()
    normalized = words.normalize(clean_text).translate(_QUOTES)
    parser = _QueryParser()
    for token in _TOKEN.finditer(normalized):
        parser.add_token(token)
    return parser.build_query(normalized.strip())


class _QueryParser:
    """Collects the parts of a query from its tokens."""

    def __init__(self) -> None:
        self.terms: list[Term] = []
        self.without: list[Term] = []
        self.kinds: list[str] = []
        self.marks: dict[bool, list[str]] = {True: [], False: []}
        self.problems: list[str] = []

    def add_token(self, token: re.Match[str]) -> None:
        include = not token["minus"]
        if token["filter"] in FILTERS:
            self._add_filter(token["filter"], token["value"].strip('"').lower(), include)
        elif token["phrase"] is not None:
            self._add_term(token["phrase"], include, is_exact=True)
        else:
            self._add_term(token[0].removeprefix("-"), include)

    def _add_filter(self, name: str, value: str, include: bool) -> None:
        if name == "in":
            self._add_kind(value, include)
            return
        value = value.replace("-", "_") if FILTERS[name] else value
        if not _PLAIN_VALUE.fullmatch(value) or (FILTERS[name] and value not in FILTERS[name]):
            allowed_values = ", ".join(FILTERS[name]) or "its slug"
            self.problems.append(f"{name}: takes {allowed_values}")
        else:
            self.marks[include].append(f"@{name}={value}")

    def _add_kind(self, value: str, include: bool) -> None:
        kinds = [kind for kind, filter_name in KINDS.items() if value in (kind, filter_name)]
        if not kinds or not include:
            self.problems.append(f"in: takes {', '.join(KINDS.values())}")
        self.kinds += kinds if include else []

    def _add_term(self, text: str, include: bool, *, is_exact: bool = False) -> None:
        term_words = words.tokenize(text)
        terms = self.terms if include else self.without
        if term_words and len(self.terms) + len(self.without) < MAX_WORDS:
            is_short = len(term_words[-1]) < MIN_PREFIX_LENGTH + (not term_words[-1].isalpha())
            terms.append(Term(text, (term_words,), is_exact or not include or is_short))

    def build_query(self, text: str) -> SearchQuery:
        return SearchQuery(
            text,
            tuple(self.terms),
            tuple(self.without),
            tuple(dict.fromkeys(self.kinds)),
            tuple(self.marks[True]),
            tuple(self.marks[False]),
            tuple(dict.fromkeys(self.problems)),
        )
