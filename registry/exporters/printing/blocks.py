"""Splits the document into headings, paragraphs, lists, tables, code and diagrams."""

import html
import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from functools import cache
from typing import Literal, NamedTuple

from markdown_it.tree import SyntaxTreeNode

from ...record import DesignRecord
from ...record.characters import reveal_hidden
from ..base import CannotExport
from ..html_page import CSS, get_parser, render_diagrams
from ..markdown import Cover, write_markdown

MAX_LINES = 20_000


class Run(NamedTuple):
    """Text in one style."""

    text: str
    is_bold: bool


@dataclass(frozen=True, slots=True)
class Block:
    """A part of the document. A paragraph is one row with one cell, and a list has one row for each item."""

    kind: Literal["heading", "paragraph", "list", "table", "code", "diagram"]
    text: str = ""
    rows: list[list[list[Run]]] = field(default_factory=list)
    level: int = 0
    svg: str = ""
    widths: list[float] = field(default_factory=list)
    """The share of each column of a table."""


def split_blocks(record: DesignRecord, cover: Cover) -> Iterator[Block]:
    text, pictures, section = reveal_hidden(write_markdown(record, cover)), render_diagrams(record), ""
    if text.count("\n") > MAX_LINES:
        raise CannotExport(f"The document has more than {MAX_LINES:,} lines.", "Export it as a web page.")
    for node in SyntaxTreeNode(get_parser().parse(text)).children:
        if node.type == "heading":
            title = _join_runs(_collect_runs(node))
            section = title.split(" ")[0].rstrip(".")
            yield Block("heading", title, level=int(node.tag[1]) - 1)
        elif node.type == "fence":
            yield _build_diagram(pictures[section]) if node.info == "mermaid" else Block("code", node.content.rstrip())
        elif node.type == "table":
            rows = [[_collect_runs(cell) for cell in row.children] for part in node.children for row in part.children]
            yield Block("table", rows=rows, widths=_compute_widths(rows))
        elif node.type == "bullet_list":
            yield Block("list", rows=[[_collect_runs(item)] for item in node.children])
        elif node.type == "ordered_list":
            for item in node.children:
                yield Block("paragraph", rows=[[[Run(f"{item.info}. ", False), *_collect_runs(item)]]])
        else:
            yield Block("paragraph", _join_runs(_collect_runs(node)), rows=[[_collect_runs(node)]])


def _collect_runs(node: SyntaxTreeNode, *, is_bold: bool = False) -> list[Run]:
    if node.type in ("text", "code_inline"):
        return [Run(node.content, is_bold)] if node.content else []
    if node.type in ("hardbreak", "softbreak", "html_inline"):
        return [Run("\n", False)]
    if node.type == "bullet_list":
        return [run for item in node.children for run in (Run("\n", False), *_collect_runs(item))]
    return [
        run for child in node.children for run in _collect_runs(child, is_bold=is_bold or node.type in ("strong", "th"))
    ]


def _join_runs(runs: list[Run]) -> str:
    return "".join(run.text for run in runs)


def _compute_widths(rows: list[list[list[Run]]]) -> list[float]:
    """Give each column room for its longest word, and some more if it has long texts."""
    needs = []
    for column in zip(*rows, strict=True):
        texts = [_join_runs(cell) for cell in column]
        longest_word = max((len(piece) for text in texts for piece in text.split()), default=0)
        needs.append(4 + min(longest_word, 16) + max(0, min(max(map(len, texts)), 100) - 16) / 4)
    return [need / sum(needs) for need in needs]


def _build_diagram(svg: str) -> Block:
    svg = reveal_hidden(svg)
    description = " ".join(html.unescape(text) for text in re.findall("<desc>(.*?)</desc>", svg))
    return Block("diagram", description, svg=svg.replace(">", f"><style>{_build_style()}</style>", 1))


@cache
def _build_style() -> str:
    """Return the light theme of diagrams without CSS variables, which only browsers support."""
    colors = dict(re.findall(r"(--[\w-]+): light-dark\((#\w+)", (CSS / "paper.css").read_text()))
    css = (CSS / "diagrams.css").read_text()
    colors |= {name: colors[source] for name, source in re.findall(r"(--d-\w+): var\((--[\w-]+)\)", css)}
    rules = "".join(re.findall(r"^\.(?:topo-|saga[- ]\.?\w)[^}]*}", css, re.MULTILINE))
    return re.sub(r"var\((--[\w-]+)\)", lambda match: colors[match[1]], rules) + "text{font-family:'Libertinus Serif'}"
