"""Recognizes tables and code without Markdown, as in text copied from a web page, by the columns of the template."""

import re
from collections.abc import Callable

from .blocks import MAX_VALUE_LENGTH, Block, Fence, Table, Text, strip_markdown
from .label_tables import is_header
from .spaced_rows import TABLES, Names, RowSplitter
from .synonyms import to_template_label
from .template import PAIRS, ROWS

_HEADS = {" ".join(head.split("|")).lower(): (tuple(head.split("|")), splitter) for head, splitter in TABLES.items()}
_FIRST = frozenset(head.partition("|")[0].lower() for head in TABLES)
_LABELS = frozenset[str]().union(*PAIRS.values(), *ROWS.values())
_DRAWING = re.compile(r"(?:flowchart|graph) [A-Z]{2}|sequenceDiagram")
_DRAWING_LINE = re.compile(r"(?:subgraph|participant|alt|else|end|Note over)\b|\w+(?:\\?\[| ?-[-.]*>)")
_PROSE_START = re.compile(r"[A-Z#*|]|\d\.[\d.]* ")
_INNER_END = re.compile(r"\s*\}\s*\\?[,}\]]")
_PROTO = re.compile(r"(?:service|message|enum) \S+ \{|syntax = .+;|package .+;|import .+;")


def find_copied_blocks(lines: list[str], index: int, *, system_names: Names) -> tuple[list[Block], int] | None:
    """Return the blocks that start at a line, and the number of the line after them, or None for an ordinary line."""
    line = lines[index].rstrip()
    if "\t" in line and _begins_table(line.split("\t")):
        return _read_tab_table(lines, index)
    if layout := _HEADS.get(" ".join(line.lower().split()).replace("topic / queue", "topic/queue")):
        return _read_space_table(lines, index, *layout, system_names)
    if line.startswith("{") and (line == "{" or line.startswith('{"')):
        end = index + 1 if line.endswith("}") else _find_json_end(lines, index)
        return [_build_fence("json", lines, index, end)], end
    if language := guess_language(line):
        code_line = _DRAWING_LINE if language == "mermaid" else _PROTO
        end = _find_end(lines, index, lambda text: text[:1] not in " \xa0\t}" and not code_line.match(text))
        return [_build_fence(language, lines, index, end)], end
    return None


def _begins_table(cells: list[str]) -> bool:
    first = cells[0].strip()
    if not first or first.endswith(":"):
        return False
    return first.lower() in _FIRST or to_template_label(first) in _LABELS or is_header(cells)


def guess_language(first_line: str) -> str:
    if _DRAWING.fullmatch(first_line):
        return "mermaid"
    return "proto" if _PROTO.fullmatch(first_line) else ""


def _find_json_end(lines: list[str], index: int) -> int:
    """Return the index of the line after the JSON.

    Code that was typed as paragraphs has no indents, so inner objects end at the start of a line too.
    """
    for number in range(index + 1, len(lines)):
        if _PROSE_START.match(lines[number]):
            return number
        if lines[number].lstrip().startswith("}") and not _INNER_END.match("".join(lines[number : number + 3])):
            return number + 1
    return len(lines)


def _find_end(lines: list[str], index: int, is_end: Callable[[str], bool]) -> int:
    return next((number for number in range(index + 1, len(lines)) if is_end(lines[number])), len(lines))


def _build_fence(language: str, lines: list[str], start: int, end: int) -> Fence:
    code = "\n".join(lines[start:end]).strip()
    paragraphs = re.split(r"\n\n|  \n", code)
    if len(paragraphs) > 1 and "\n" not in "".join(paragraphs):
        code = "\n".join(map(strip_markdown, paragraphs))
    return Fence(start + 1, language, code, last_line=end)


def _read_tab_table(lines: list[str], index: int) -> tuple[list[Block], int]:
    end = _find_end(lines, index, lambda line: "\t" not in line)
    head, *rows = [tuple(cell.strip() for cell in line.split("\t")) for line in lines[index:end]]
    return [Table(index + 1, head, tuple(enumerate(rows, index + 2)))], end


def _read_space_table(
    lines: list[str], index: int, head: tuple[str, ...], split_row: RowSplitter, system_names: Names
) -> tuple[list[Block], int]:
    """Read rows up to an empty line. A row that cannot be split with certainty becomes text."""
    end = _find_end(lines, index, lambda text: not text.strip())
    rows = []
    others = list[Block]()
    for number in range(index + 1, end):
        line = " ".join(lines[number].split())
        if len(line) <= MAX_VALUE_LENGTH and (cells := split_row(line, system_names)):
            rows.append((number + 1, cells))
        else:
            others.append(Text(number + 1, line, is_row=True))
    return [Table(index + 1, head, tuple(rows), is_split_at_spaces=True), *others], end
