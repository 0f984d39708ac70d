"""Splits Markdown into headings, tables, code blocks, labelled values and text. Nothing is dropped."""

import html
import re
from collections.abc import Callable, Iterator
from dataclasses import dataclass

MAX_PAIRS = 100
"""The maximum number of labelled values on one line. A line with more is treated as text."""
MAX_VALUE_LENGTH = 1_000
"""The maximum length, in characters, of a value that is parsed for numbers and words."""
EMPTY = "&#8203;"
_HEADING = re.compile(r" {0,3}(#{1,6})\s(.*)")
_TITLE = re.compile(r"(?:(\d+(?:\.\d+)*)(?:\\?[.)])?\s+)?(.*)", re.DOTALL)
_ANCHOR = re.compile(r"(?<!\\)\{#[^{}]*\}$")
_UNDERLINE = re.compile(r" {0,3}(?:(={3,})|-{3,})\s*")
_FENCE = re.compile(r" {0,3}(`{3,}|~{3,})\s*([\w+-]*)([^`]*)")
_BOLD_PAIR = re.compile(r"\*\*([^*:\\]{1,60})(?::\s?\*\*|\*\*\s?:)")
_PAIR = re.compile(r"(?:[-*•]\s+)?([A-Z][^:*|`{}\"<>\\]{0,60}?):(?:\s+(.*))?")
_RULE = re.compile(r"\|?\s*:?-{2,}:?\s*(?:\|\s*:?-{2,}:?\s*)*\|?")
_CELL = re.compile(r"((?:\\.|[^\\|])*)(?:\||$)")
_ITEM = re.compile(r"((?:\\.|&#?\w{1,31};|<(?!br\s*/?>)|[^\\,;<\n])*)(?:[,;\n]|<br\s*/?>|$)")
_MARKED = re.compile(r"\\([!-/:-@\[-`{-~])|(<br\s*/?>)|&(?:#\d{1,7}|#[xX][0-9a-fA-F]{1,6}|[A-Za-z]\w{1,31});")
_ADDRESS = re.compile(r"(?<!\\)(?:<(https?://[^\s<>]+|[\w.+-]+@[\w.-]+)>|\[([^\s\[\]]+)\]\((?:mailto:)?\2/?\))")
_FORMATTED = re.compile(r"\\.|`([^`]+)`|(\*{2,6}|\b__)(.+?)\2|(?<!!)\[([^\[\]]+)\]\([^()]*\)")


@dataclass(frozen=True, slots=True)
class Heading:
    """A heading, with its number, such as 3.1, separate from its title."""

    line: int
    level: int
    number: str
    title: str


@dataclass(frozen=True, slots=True)
class Fence:
    """A code block. `info` is the text after the language in its first line."""

    line: int
    language: str
    text: str
    info: str = ""
    last_line: int = 0
    first_text_line: int = 0
    """0 for code without ``` lines."""


@dataclass(frozen=True, slots=True)
class Table:
    """A table with its cells as written."""

    line: int
    head: tuple[str, ...]
    rows: tuple[tuple[int, tuple[str, ...]], ...]
    is_split_at_spaces: bool = False
    has_rule: bool = False
    """Whether a line of dashes follows the header."""
    raw_head: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class Pair:
    """A label with its value as written. `text` is the whole line if it contains nothing else.

    `more` contains the following lines that belong to the value.
    """

    line: int
    label: str
    value: str
    text: str = ""
    more: tuple[int, ...] = ()


@dataclass(frozen=True, slots=True)
class Text:
    """Any other line."""

    line: int
    text: str
    is_row: bool = False
    """Whether it stands in a table, but can't be split into cells."""


Block = Heading | Fence | Table | Pair | Text


BlockFinder = Callable[[list[str], int], tuple[list[Block], int] | None]
"""A function that looks for further blocks at a line, and returns them with the number of the line after them."""


def split_blocks(text: str, find_extra: BlockFinder) -> Iterator[Block]:
    lines = text.split("\n")
    index = 0
    front_matter_end = _find_front_matter_end(lines)
    while index < len(lines):
        line = lines[index].rstrip()
        next_line = lines[index + 1] if index + 1 < len(lines) else ""
        if fence := _FENCE.fullmatch(line):
            end = _find_fence_end(lines, index + 1, fence[1])
            first = next((number for number in range(index + 1, end) if lines[number].strip()), end)
            code = "\n".join(lines[first:end]).strip()
            yield Fence(index + 1, fence[2].lower(), code, fence[3].strip(), min(end + 1, len(lines)), first + 1)
            index = end + 1
        elif "|" in line and _RULE.fullmatch(next_line.strip()):
            end = index + 2
            while end < len(lines) and "|" in lines[end]:
                end += 1
            rows = tuple((number + 1, _split_cells(lines[number])) for number in range(index + 2, end))
            head = _split_cells(line)
            yield Table(index + 1, tuple(map(strip_markdown, head)), rows, has_rule=True, raw_head=head)
            index = end
        elif line and index > front_matter_end and (underline := _UNDERLINE.fullmatch(next_line)):
            yield _parse_heading(index + 1, 1 if underline[1] else 2, line.strip())
            index += 2
        elif line and (extra := find_extra(lines, index)):
            yield from extra[0]
            index = extra[1]
        else:
            yield from _parse_line(_strip_line_break(line), index + 1)
            index += 1


def _find_front_matter_end(lines: list[str]) -> int:
    """Return the last line of front matter at the start of the document, or -1 if there is none."""
    rules = [index for index, line in enumerate(lines[:MAX_PAIRS]) if line.rstrip() == "---"][:2]
    return rules[1] if len(rules) > 1 and rules[0] == 0 else -1


def _find_fence_end(lines: list[str], start: int, fence: str) -> int:
    close = re.compile(rf" {{0,3}}{re.escape(fence[0])}{{{len(fence)},}}\s*")
    return next((index for index in range(start, len(lines)) if close.fullmatch(lines[index])), len(lines))


def _strip_line_break(line: str) -> str:
    """Remove a backslash for a line break from the end of a line, unless the backslash itself is escaped."""
    backslashes = len(line) - len(line.rstrip("\\"))
    return line[:-1].rstrip() if backslashes % 2 and not line.startswith("#") else line


def _parse_heading(number: int, level: int, raw: str) -> Heading:
    """Return a heading without its anchor and without formatting of the whole text."""
    text = raw.strip()
    opened = text.rstrip("#")
    text = _ANCHOR.sub("", opened if opened[-1:].isspace() else text).strip()
    for mark in ("**", "__"):
        inner = text.removeprefix(mark).removesuffix(mark)
        text = inner if len(inner) == len(text) - 2 * len(mark) and mark not in inner else text
    title = _TITLE.fullmatch(text.strip())
    assert title is not None
    return Heading(number, level, title[1] or "", title[2])


def _parse_line(indented_line: str, number: int) -> Iterator[Block]:
    line = indented_line.strip()
    if not line or re.fullmatch(r"[-*_]{3,}", line):
        return
    if heading := _HEADING.fullmatch(indented_line):
        yield _parse_heading(number, len(heading[1]), heading[2])
    elif pairs := list(parse_pairs(line, number)):
        yield from pairs
    else:
        yield Text(number, line)


def parse_pairs(line: str, number: int) -> Iterator[Pair]:
    if line.count("**") > MAX_PAIRS or line.count(" | ") > MAX_PAIRS:
        return
    start = re.sub(r"^[-*•]\s+", "", line)
    bold = list(_BOLD_PAIR.finditer(start))
    if bold and bold[0].start() == 0:
        ends = [match.start() for match in bold[1:]] + [len(start)]
        for match, end in zip(bold, ends, strict=True):
            value = start[match.end() : end].strip()
            yield Pair(number, match[1].strip(), value.removesuffix(" |") if end < len(start) else value)
        return
    # `a: 1 | b: 2` are two values, but alternatives such as `Type: x | y` stay together.
    parts = [_PAIR.fullmatch(part.strip()) for part in line.split(" | ")]
    pairs = parts if all(parts) else [_PAIR.fullmatch(line.strip())]
    for pair in filter(None, pairs):
        yield Pair(number, pair[1].strip(), (pair[2] or "").strip(), line if len(pairs) == 1 else "")


def _split_cells(row: str) -> tuple[str, ...]:
    inner = row.strip().removeprefix("|")
    return tuple(match[1].strip() for match in _CELL.finditer(inner) if match[0])


def to_short_text(raw: str) -> str:
    """Return a short value without Markdown and with single spaces, or an empty string if it is too long."""
    text = " ".join(strip_markdown(raw[: 10 * MAX_VALUE_LENGTH]).split())
    return text if len(text) <= MAX_VALUE_LENGTH and len(raw) <= 10 * MAX_VALUE_LENGTH else ""


def strip_markdown(raw: str) -> str:
    """Return a cell or value without Markdown: formatting of the whole text, escapes and line breaks."""
    text = raw.strip()
    for mark in ("**", "`", "*"):
        if len(text) > 2 * len(mark) and text.startswith(mark) and text.endswith(mark):
            inner = text[len(mark) : -len(mark)]
            text = inner if mark[0] not in inner and not inner.endswith("\\") else text
    # Word turns every address into a link.
    return _MARKED.sub(_unescape, _ADDRESS.sub(r"\1\2", text)).strip()


def to_plain_text(raw: str) -> str:
    """Return the beginning of a heading or line on one line, also without the formatting of single words."""
    return " ".join(strip_markdown(_FORMATTED.sub(_unformat, raw[:MAX_VALUE_LENGTH])).split())


def _unformat(match: re.Match[str]) -> str:
    return match[1] or _FORMATTED.sub(_unformat, match[3] or match[4] or "") or match[0]


def _unescape(match: re.Match[str]) -> str:
    return match[1] or ("\n" if match[2] else html.unescape(match[0]))


def split_list(raw: str) -> list[str]:
    """Split a list at commas, semicolons and line breaks. Within an item, these characters are escaped with a
    backslash. An empty item is written as EMPTY.
    """
    entries = [entry.strip() for entry in _ITEM.findall(raw)]
    texts = []
    for entry in entries:
        if entry not in ("—", "-") and (text := strip_markdown(entry)):
            texts.append("" if entry == EMPTY else text)
    return texts
