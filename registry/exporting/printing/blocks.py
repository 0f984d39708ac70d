"""The elements that both layouts can print."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from typing import Literal, NamedTuple

from registry.design.record.characters import reveal_hidden


class Run(NamedTuple):
    """Text in one style."""

    text: str
    is_bold: bool = False
    is_italic: bool = False
    is_code: bool = False
    url: str = ""


Cell = list[Run]
PORTRAIT_MM, SIDEWAYS_MM = (178, 225), (265, 150)
"""The width and height of the room on a page."""
LINE_LENGTH, LINE_HEIGHT_MM = 100, 5
TABLE_FONT_PT = 8.5
PAIR_WIDTHS = [0.28, 0.72]


@dataclass(frozen=True, slots=True)
class Block:
    """A paragraph or list item is one row with one cell. "pairs" is a table whose first column has the labels."""

    kind: Literal["heading", "paragraph", "item", "table", "pairs", "code", "picture"]
    text: str = ""
    """A heading, code, the marker of an item, or the description of a picture."""
    rows: list[list[Cell]] = field(default_factory=list)
    level: int = 0
    widths: list[float] = field(default_factory=list)
    """The share of each column of a table."""
    font_pt: float = TABLE_FONT_PT
    picture: bytes = b""
    """SVG, PNG or JPEG."""
    size: tuple[float, float] = (0, 0)
    """The width and height of a picture in millimetres."""
    legend: str = ""
    """The small text below a picture, or beside a heading."""
    is_sideways: bool = False
    keeps_with_next: bool = False
    """Whether it stays on the page of the block that follows it."""

    def estimate_lines(self) -> int:
        line_count = int(self.size[1]) // LINE_HEIGHT_MM
        for text in (self.text, *(" ".join(map(join_runs, row)) for row in self.rows)):
            line_count += len(text.splitlines()) + len(text) // LINE_LENGTH
        return line_count


def to_cell(text: str, *, is_code: bool = False) -> Cell:
    return [Run(reveal_hidden(text), is_code=is_code)] if text else []


def join_runs(cell: Cell) -> str:
    return "".join(run.text for run in cell)


def trim_runs(runs: Cell) -> Cell:
    filled = [index for index, run in enumerate(runs) if run.text.strip()]
    cell = [run for run in runs[filled[0] : filled[-1] + 1] if run.text] if filled else []
    if cell:
        cell[0] = cell[0]._replace(text=cell[0].text.lstrip())
        cell[-1] = cell[-1]._replace(text=cell[-1].text.rstrip())
    return cell


def build_heading(level: int, title: str) -> Block:
    return Block("heading", reveal_hidden(title), level=level)


def build_paragraph(text: str, *, is_caption: bool = False) -> Block:
    return Block("paragraph", rows=[[[Run(reveal_hidden(text), is_bold=is_caption)]]], keeps_with_next=is_caption)


def build_code(text: str) -> Block:
    return Block("code", reveal_hidden(text))


def build_pairs(pairs: Iterable[tuple[str, str]]) -> Iterator[Block]:
    """Yield a table of those labels that have a value, if any do."""
    if rows := [[to_cell(label), to_cell(text)] for label, text in pairs if text]:
        yield Block("pairs", rows=rows, widths=PAIR_WIDTHS)


def build_table(head: Sequence[Cell], rows: Sequence[Sequence[Cell]]) -> Iterator[Block]:
    """Yield a table without its empty rows and columns, if anything remains."""
    filled_rows = [row for row in rows if any(row)]
    columns = [index for index in range(len(head)) if any(row[index] for row in filled_rows)]
    if columns:
        cells = [[row[index] for index in columns] for row in (head, *filled_rows)]
        yield Block("table", rows=cells)
