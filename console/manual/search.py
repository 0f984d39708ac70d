"""Finds the sections of the manual that have all the words of a query."""

import functools
import itertools
import textwrap
from dataclasses import dataclass, field

from console.manual import files, pages

MAX_WORDS = 10
EXCERPT_LENGTH = 220
TITLE_WEIGHT, HEADING_WEIGHT, BEGINNING_WEIGHT, MAX_TEXT_WEIGHT = 10, 8, 4, 4
HISTORY = ("docs/adr/", "CHANGELOG.md", "UPGRADING.md")
"""Parts of the paths of pages that explain the past. They come after the pages that say what to do."""


@dataclass
class Section:
    path: str
    url: str
    page_title: str
    heading: str
    """Empty for the beginning of a page."""
    lines: list[str] = field(default_factory=list)

    @property
    def label(self) -> str:
        return ": ".join(filter(None, (self.page_title, self.heading)))


@dataclass(frozen=True)
class Match:
    section: Section
    excerpt: str


def search(query: str) -> list[Match]:
    """Return the best section of each page that matches, best first."""
    words = query.lower().split()[:MAX_WORDS]
    scored_sections = [(score, section) for section in _list_sections() if (score := _score(section, words))]
    scored_sections.sort(key=lambda pair: (any(part in pair[1].path for part in HISTORY), -pair[0]))
    best_sections = dict[str, Section]()
    for _, section in scored_sections:
        best_sections.setdefault(section.path, section)
    return [Match(section, _build_excerpt(section, words)) for section in best_sections.values()]


def _score(section: Section, words: list[str]) -> int:
    text = " ".join(section.lines).lower()
    total = 0
    for word in words:
        score = min(text.count(word), MAX_TEXT_WEIGHT)
        if word in section.page_title.lower():
            score += TITLE_WEIGHT
            if not section.heading:
                score += BEGINNING_WEIGHT
        if word in section.heading.lower():
            score += HEADING_WEIGHT
        if not score:
            return 0
        total += score
    return total


def _build_excerpt(section: Section, words: list[str]) -> str:
    best_line = max(section.lines, key=lambda line: sum(word in line.lower() for word in words), default="")
    return textwrap.shorten(best_line, EXCERPT_LENGTH, placeholder=" …")


@functools.cache
def _list_sections() -> list[Section]:
    sections = list[Section]()
    for path in files.list_pages().values():
        if path != files.CONTENTS:
            sections += _split_page(path)
    return sections


def _split_page(path: str) -> list[Section]:
    """Split a page at its headings. A row of a table is one line."""
    tokens = pages.parse_page(path)
    url = files.find_url(path) or ""
    title = next(pages.get_text(token) for token in tokens if token.type == "inline")
    sections = [Section(path, url, title, heading="")]
    cells = list[str]()
    for previous, token in itertools.pairwise(tokens):
        if previous.type == "heading_open":
            if previous.tag != "h1":
                sections.append(Section(path, f"{url}#{previous.attrs['id']}", title, pages.get_text(token)))
        elif previous.type in ("th_open", "td_open"):
            cells.append(pages.get_text(token))
        elif token.type == "tr_close":
            sections[-1].lines.append(" · ".join(filter(None, cells)))
            cells = []
        elif token.type == "inline":
            sections[-1].lines.append(pages.get_text(token))
        elif token.type == "fence":
            sections[-1].lines.append(token.content)
    return sections
