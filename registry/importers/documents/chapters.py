"""The structure of a design document: whether it follows the template, its title, and its chapters."""

import re
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass

from ..base import Group
from ..reading.files import refuse
from .blocks import Heading, to_plain_text
from .headings import NAMED_HEADING, NUMBERS, find_place, normalize_label

MIN_NUMBERED_HEADINGS = 4
"""With this many headings that have the template's number and meaning, a document follows the template."""
_TEMPLATE_TITLE = re.compile(
    rf"integration overview (?:&|and) context|integration topology diagram|service contracts$|{NAMED_HEADING}"
    r"|event-driven integrations$|data consistency patterns$"
)
_STRUCK = re.compile(r"\\.|`[^`]*`|(?:~~|<s>|<del>)(.{1,300}?)(?:~~|</s>|</del>)")
GENERIC_TITLE = re.compile(r"^Integration Design(?: Document)?(?:$|\s*[:—–-]\s*)", re.IGNORECASE)
_STEP = re.compile(r"[0-9]{1,2}\. ")
_BARE_HEADING = re.compile(
    r"(?:\*\*)?(?:(\d{1,2}(?:\.\d{1,2}){0,3})\.?\s+[A-Z][^*|]{1,80}?|[A-Z][A-Z &/-]{3,60})(?<![.,:;])(?:\*\*)?"
    r"|\*\*[^*|]{3,80}(?<![.,;])\*\*"
)


@dataclass(frozen=True, slots=True)
class Chapter:
    """A heading with everything below it, up to the line before `end`."""

    title: str
    start: int
    end: int


def follows_template(headings: Sequence[Heading], marked_headings: Sequence[Heading]) -> bool:
    """Whether enough headings are the template's.

    Other documents have an “Overview” too. Their headings and numbers say nothing about fields.

    `headings` includes lines without a mark, which are only headings if the template knows them.
    """
    numbered = [heading for heading in headings if heading.number in NUMBERS]
    matching_count = sum(find_place(heading.title) == NUMBERS[heading.number] for heading in numbered)
    titles = (normalize_label(heading.title[:300]) for heading in headings)
    known_count = sum(find_place(heading.title) is not None for heading in marked_headings)
    if matching_count >= MIN_NUMBERED_HEADINGS or known_count > len(marked_headings) / 2:
        return True
    return any(map(_TEMPLATE_TITLE.match, titles))


def format_title(heading: Heading) -> str:
    """Return a heading as plain text. Struck-through words become `[deleted: …]`, as in the printed document."""
    title = _STRUCK.sub(lambda mark: rf"\[deleted: {mark[1]}\]" if mark[1] else mark[0], heading.title)
    return to_plain_text(f"{heading.number} {title}")


def find_title(headings: Sequence[Heading]) -> Heading | None:
    """Return the first heading, if all others are below it."""
    is_above_others = bool(headings) and all(other.level > headings[0].level for other in headings[1:])
    return headings[0] if is_above_others else None


def find_front_matter_title(lines: Sequence[str]) -> str:
    if not lines or lines[0].strip() != "---":
        return ""
    for line in lines[1:100]:
        if line.strip() in ("---", "..."):
            break
        if line.lower().startswith("title:"):
            return GENERIC_TITLE.sub("", line[6:206].strip(" \"'>|"))
    return ""


def find_name(lines: Sequence[str], headings: Sequence[Heading]) -> str:
    """Return the title that a line above the headings states, or else the first words of a title page."""
    end = min((heading.line for heading in headings if not GENERIC_TITLE.match(heading.title)), default=1)
    texts = [to_plain_text(line.lstrip("# ")) for line in lines[: min(end - 1, 100)]]
    for text in texts:
        if text.lower().startswith("title:"):
            return text[6:206].strip(" \"'>|")
    names = (GENERIC_TITLE.sub("", text) for text in texts)
    return next((name for name in names if re.fullmatch(r"\w[^:|]{2,100}(?<![.!?])", name)), "")


def mark_bare_headings(lines: Sequence[str], text_lines: Collection[int]) -> Iterator[str]:
    """Turn short lines of text between empty ones into headings, if they are numbered, bold or in capitals."""
    neighbors = zip(["", *lines], lines, [*lines[1:], ""], strict=False)
    for number, (previous, line, following) in enumerate(neighbors, 1):
        stands_alone = number in text_lines and not previous.strip() and not following.strip()
        match = _BARE_HEADING.fullmatch(line.rstrip()) if stands_alone else None
        if match is None or (match[1] and _is_list_item(lines, number - 1)):
            yield line
        else:
            yield f"##{'#' * (match[1] or '').count('.')} {line.strip()}"


def _is_list_item(lines: Sequence[str], index: int) -> bool:
    """A step stands next to another step, or next to the indented content of one."""
    if not _STEP.match(lines[index]):
        return False
    before, after = "".join(lines[max(index - 2, 0) : index]), "".join(lines[index + 1 : index + 3])
    number = int(lines[index].partition(".")[0])
    if before.startswith(f"{number - 1}. ") or after.startswith(f"{number + 1}. "):
        return True
    # Plain text may indent the paragraphs below its headings.
    content_start = "   " if lines[0].startswith("#") else "   ```"
    return before.startswith(content_start) or after.startswith(content_start)


def list_chapters(headings: Sequence[Heading], line_count: int) -> list[Chapter]:
    """Return the chapters of the two highest levels below the title. Titles that occur twice can't be selected."""
    candidates = headings[1:] if find_title(headings) else headings
    levels = sorted({heading.level for heading in candidates})[:2]
    chapters: dict[str, list[Chapter]] = {}
    ends = dict.fromkeys(levels, line_count + 1)
    for heading in reversed(candidates):
        if heading.level in ends:
            title = format_title(heading)[:200]
            chapters.setdefault(title, []).append(Chapter(title, heading.line, ends[heading.level]))
            ends |= {level: heading.line for level in levels if level >= heading.level}
    return [namesakes[0] for title, namesakes in reversed(chapters.items()) if title and len(namesakes) == 1]


def count_words(chapters: Sequence[Chapter], lines: Sequence[str]) -> Iterator[Group]:
    outer = Chapter("", 0, 0)
    for chapter in chapters:
        word_count = sum(len(line.split()) for line in lines[chapter.start : chapter.end - 1])
        is_inner = chapter.start < outer.end
        yield Group(chapter.title, word_count, outer.title if is_inner else "")
        outer = outer if is_inner else chapter


def find_excluded_lines(
    chapters: Sequence[Chapter], line_count: int, *, only: Collection[str], without: Collection[str]
) -> set[int]:
    """Return the lines outside the chapters in `only`, and those of the chapters in `without`."""
    spans = {chapter.title: range(chapter.start, chapter.end) for chapter in chapters}
    for title in (*only, *without):
        if title not in spans:
            refuse(f"has no heading “{title[:200]}”", "Choose headings of the two highest levels that occur once.")
    excluded = {line for title in without for line in spans[title]}
    if only:
        excluded |= set(range(1, line_count + 1)).difference(*(spans[title] for title in only))
    return excluded
