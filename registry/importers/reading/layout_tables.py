"""Turns tables that only arrange a page into ordinary blocks, so that the headings and tables in them are read."""

from bs4 import BeautifulSoup, Tag

HEADINGS = ("h1", "h2", "h3", "h4", "h5", "h6")
MAX_DEPTH = 10


def unwrap_layout_tables(page: BeautifulSoup) -> None:
    pending: list[tuple[Tag, int]] = [(page, 0)]
    while pending:
        element, depth = pending.pop()
        if element.name == "table":
            depth += 1
            if depth > MAX_DEPTH or not _unwrap(element):
                continue
        pending += [(child, depth) for child in element.children if isinstance(child, Tag)]


def _unwrap(table: Tag) -> bool:
    """Return whether it was a layout table."""
    groups = [table, *table.find_all(("thead", "tbody", "tfoot"), recursive=False)]
    rows: list[Tag] = []
    for group in groups:
        rows += group.find_all("tr", recursive=False)
    cells: list[Tag] = []
    for row in rows:
        cells += row.find_all(("td", "th"), recursive=False)
    is_frame = len(cells) == 1 and _is_frame(cells[0])
    is_strip = len(rows) in (1, len(cells))
    if not is_frame and not any(_holds_chapters(cell, is_strip=is_strip) for cell in cells):
        return False
    for element in (*groups, *rows, *cells):
        element.name = "div"
    return True


def _is_frame(cell: Tag) -> bool:
    """Word has no other way to draw a box around code."""
    if cell.pre is not None and cell.pre.text.strip() == cell.text.strip():
        return True
    return cell.find(HEADINGS) is not None


def _holds_chapters(cell: Tag, *, is_strip: bool) -> bool:
    """A table of data may have a heading in a cell too, to make its text large."""
    headings = cell.find_all(HEADINGS, limit=2)
    if len(headings) == 1:
        return is_strip and headings[0].find_next_sibling() is not None
    return bool(headings)
