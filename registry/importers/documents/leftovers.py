"""Turns the lines of a document that filled no field into notes, under their own headings and in order."""

import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from textwrap import dedent
from urllib.parse import unquote

from registry.design.record.base import MAX_LIST_LENGTH

from .template import Values

MAX_TEXT_LENGTH = 190_000
MAX_TITLE_LENGTH = 280
MAX_NOTES = MAX_LIST_LENGTH - 20
"""Later headings stay within the last note. The rest is room for notes that are split for their length."""
LOWEST_LEVEL = 7
FIRST_TITLE = "Introduction"
_CONTROL = re.compile("[\x00-\x08\x0b\x0c\x0e-\x1f\x7f]")
_BLANK = re.compile(r"\s*(?:-{3,}|={3,}|\*{3,}|_{3,})?\s*")
_LINK_DEFINITION = re.compile(r"^\[([^\]\n]{1,200})\]:[ \t]*\S.*", re.MULTILINE)
_LABEL = re.compile(r"\[([^\[\]\n]{1,200})\]")
_INDENTED_START = re.compile(r"\A(?: {4}|\t)(?!\s*(?:[-*+]|\d+[.)]) ).*(?:\n+(?: {4}|\t).*)*")
_EXPORTED_NOTE = re.compile(
    r"<!-- (note (\d{1,3})-[0-9a-f]{8})(?: in (\w{1,20}))?(?: (about|below) (\S+))?( untitled)? -->"
)


@dataclass(eq=False, repr=False, slots=True)
class PlacedHeading:
    """A heading of the document, and the chapter of the record that it belongs to."""

    line: int
    level: int
    title: str
    section: str | None = None
    is_structure: bool = False
    """Whether it is the title or a heading of the template. It only gets a note if text remains below it."""
    has_own_words: bool = False
    """Whether it says more than the template's heading, and so gets a note in any case."""
    outer: tuple[PlacedHeading, ...] = ()
    """The headings that it stands below, the outermost first."""
    neighbors: list[PlacedHeading] = field(default_factory=list)
    """The next heading unless that is higher, and the previous one if it has the same level."""
    contract: str = ""
    word_lines: list[int] = field(default_factory=list)
    """Its lines that say more than the fields do."""
    about: str = ""
    """The block of the record whose paragraph its text becomes."""


@dataclass(slots=True)
class Leftover:
    """The lines of one note."""

    place: PlacedHeading
    lines: list[str] = field(default_factory=list)

    @property
    def is_empty(self) -> bool:
        return self.place.is_structure and not self.place.has_own_words and not self.text

    @property
    def text(self) -> str:
        filled = [index for index, line in enumerate(self.lines) if not _BLANK.fullmatch(line)]
        return _CONTROL.sub(" ", "\n".join(self.lines[filled[0] : filled[-1] + 1])) if filled else ""


def collect_leftovers(
    lines: Sequence[str],
    places: Sequence[PlacedHeading],
    used_lines: Collection[int],
    comments: Mapping[int, list[int]],
    limit: int = MAX_NOTES,
) -> list[Leftover]:
    """Group the lines that aren't used into notes. `comments` has the lines of Word's comments by their anchors.

    A heading starts a note, unless it is below the heading of the current one. A comment follows its line.
    """
    moved: dict[int, Leftover] = {}
    places_by_line = {place.line: place for place in places}
    leftovers = [Leftover(PlacedHeading(1, LOWEST_LEVEL, FIRST_TITLE, is_structure=True))]
    for number, line in enumerate(lines, 1):
        place = places_by_line.get(number)
        current = leftovers[-1]
        if place and _starts_note(place, current.place):
            if current.is_empty:
                leftovers.pop()
            if len(leftovers) < limit:
                leftovers.append(Leftover(place, _begin_note(place, lines)))
                continue
        is_after_gap = number - 1 in used_lines and not any(current.lines[-1:])
        if number in moved:
            moved[number].lines += ["", line]
            current.place = replace(current.place, is_structure=True)
        elif number not in used_lines and (line.strip() or not is_after_gap):
            leftovers[-1].lines.append(line)
            moved |= dict.fromkeys(comments.get(number, ()), leftovers[-1])
    leftovers = [leftover for leftover in leftovers if not leftover.is_empty]
    quoted = set[PlacedHeading]().union(*(leftover.place.outer for leftover in leftovers if leftover.place.about))
    return [leftover for leftover in leftovers if leftover.place not in quoted or leftover.text]


def _begin_note(place: PlacedHeading, lines: Sequence[str]) -> list[str]:
    """Return the first lines of a note. A paragraph has no title, so it begins with the author's own headings."""
    if place.about:
        return [f"**{own.title}**\n" for own in (*place.outer, place) if own.has_own_words or not own.is_structure]
    return [lines[place.line - 1]] if len(place.title) > MAX_TITLE_LENGTH else []


def _starts_note(place: PlacedHeading, current: PlacedHeading) -> bool:
    takes_inner_headings = not current.is_structure or ".policy." in current.about
    return place.is_structure or not takes_inner_headings or place.level <= current.level


def build_notes(leftovers: Sequence[Leftover], used_titles: Collection[str]) -> Iterator[tuple[int, Values]]:
    """Yield the notes with their first lines. Each has a title of its own, and the link definitions that it uses."""
    # A record strips the white space before a text, which would turn an indented code block into a paragraph.
    texts = [
        _INDENTED_START.sub(lambda code: f"````\n{dedent(code[0])}\n````", leftover.text) for leftover in leftovers
    ]
    definitions = {match[1].lower(): match[0] for text in texts for match in _LINK_DEFINITION.finditer(text)}
    titles = set(used_titles)
    for leftover, text in zip(leftovers, texts, strict=True):
        for piece in _split_text(_add_definitions(text, definitions)):
            title = _make_unique(_CONTROL.sub(" ", leftover.place.title[:MAX_TITLE_LENGTH]).strip() or "Note", titles)
            titles.add(title)
            name = {"title": "", "about": leftover.place.about} if leftover.place.about else {"title": title}
            yield leftover.place.line, {**name, "section": leftover.place.section, "text": piece}


def _add_definitions(text: str, definitions: dict[str, str]) -> str:
    own_labels = {label.lower() for label in _LINK_DEFINITION.findall(text)}
    labels = dict.fromkeys(label.lower() for label in _LABEL.findall(text))
    missing = [definitions[label] for label in labels if label in definitions and label not in own_labels]
    return "\n\n".join([text, *missing])


def _split_text(text: str) -> Iterator[str]:
    while len(text) > MAX_TEXT_LENGTH:
        ends = (text.rfind(gap, MAX_TEXT_LENGTH // 2, MAX_TEXT_LENGTH) for gap in ("\n#", "\n\n", "\n", " "))
        end = next((end for end in ends if end > 0), MAX_TEXT_LENGTH)
        yield text[:end]
        text = text[end:]
    yield text


def _make_unique(title: str, titles: Collection[str]) -> str:
    candidates = (title if number == 1 else f"{title} ({number})" for number in range(1, len(titles) + 2))
    return next(candidate for candidate in candidates if candidate not in titles)


def take_exported_notes(lines: list[str]) -> Iterator[tuple[int, int, str | None, str, str, str]]:
    """Yield the notes that the Markdown export has marked, and empty their lines.

    Each has its place in the list, its line, its section, what it is about, its heading and its text.
    """
    ends = {line: index for index, line in enumerate(lines) if line.startswith("<!-- end of note ")}
    for start, line in enumerate(lines):
        match = _EXPORTED_NOTE.fullmatch(line)
        end = ends.get(f"<!-- end of {match[1]} -->", 0) if match else 0
        if match and end > start:
            _, number, section, relation, about, untitled = match.groups("")
            heading, text = "", "\n".join(lines[start + 1 : end]).strip()
            lines[start : end + 1] = [""] * (end + 1 - start)
            if relation != "below" or not untitled:
                heading, _, text = text.partition("\n")
            if relation == "about" and text.lstrip().startswith("**About"):
                text = text.lstrip().partition("\n")[2]
            yield int(number), start + 1, section or None, unquote(about), "" if untitled else heading, text
