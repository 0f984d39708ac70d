"""Reads the page's sentences and tables as styled text."""

import re
from collections.abc import Iterable, Iterator

from bs4.element import PageElement, Tag

from registry.document.reading.tables import MAX_COLUMNS
from registry.exporting.printing.blocks import PAIR_WIDTHS, Block, Cell, Run, build_table, trim_runs

PLAIN = Run("")
SCREEN_CLASSES = ("no-print", "visually-hidden", "fallbacks", "policy-picture")
"""The last two are calculated. On paper, they would read like something that people have signed."""
_SPACES = re.compile(r"[ \t\r\n]+")


def has_class(element: PageElement, *names: str) -> bool:
    return isinstance(element, Tag) and any(name in names for name in element.get_attribute_list("class"))


def is_for_screen(element: Tag) -> bool:
    return element.name == "svg" or element.has_attr("hidden") or has_class(element, *SCREEN_CLASSES)


def read_runs(elements: Iterable[PageElement], *, stresses_values: bool = False) -> Cell:
    """White space collapses as in a browser."""
    runs: Cell = []
    for element in elements:
        for run in _iter_runs(element, PLAIN, stresses_values=stresses_values):
            follows_space = bool(runs) and runs[-1].text.endswith((" ", "\n"))
            if text := run.text.lstrip(" ") if follows_space else run.text:
                runs.append(run._replace(text=text))
    return trim_runs(runs)


def _iter_runs(element: PageElement, style: Run, *, stresses_values: bool) -> Iterator[Run]:
    if not isinstance(element, Tag):
        yield style._replace(text=_SPACES.sub(" ", element.get_text()))
    elif has_class(element, "is-prose"):
        yield style._replace(text=element.get_text())
    elif not is_for_screen(element):
        is_code = element.name == "code" or has_class(element, "is-literal")
        is_italic = element.name == "em" or has_class(element, "is-answer", "not-stated")
        is_stressed = stresses_values and has_class(element, "value") and not (is_code or is_italic)
        url = str(element.get("href", ""))
        inner_style = style._replace(
            is_bold=style.is_bold or is_stressed or element.name == "strong",
            is_italic=style.is_italic or is_italic,
            is_code=style.is_code or is_code,
            # A partner can't open the console's pages.
            url=url if url.startswith(("https://", "http://")) else style.url,
        )
        if element.name == "p":
            yield Run("\n")
        for child in element.children:
            yield from _iter_runs(child, inner_style, stresses_values=stresses_values and not has_class(child, "soft"))
        if has_class(element, "section-number"):
            yield Run(" ")


def write_table(table: Tag) -> Iterator[Block]:
    """Empty columns are left out. If too many remain in a stacked table, each row becomes labels and values."""
    head, *rows = (list(map(_read_cell, row.find_all(("th", "td")))) for row in table.find_all("tr"))
    for block in build_table(head, rows):
        if len(block.rows[0]) <= MAX_COLUMNS or not table.find_parent(class_="is-stacked"):
            yield block
            continue
        for row in filter(any, rows):
            pairs = [[label, cell] for label, cell in zip(head, row, strict=True) if cell]
            yield Block("pairs", rows=pairs, widths=PAIR_WIDTHS)


def _read_cell(cell: Tag) -> Cell:
    return read_runs(child for child in cell.children if not has_class(child, "not-stated"))
