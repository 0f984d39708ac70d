"""Turns spreadsheet cells that were pasted into a note into a Markdown table."""

import csv
import re

_CELL = r'(?:"(?:[^"\t]|"")*+"(?=[\t\n]|\Z)|[^\t\n]*+)'
_FENCE_OR_CELLS = re.compile(
    rf"^(?P<fence>```|~~~)(?s:.*?)(?:^(?P=fence)|\Z)|(?P<cells>(?:^(?>{_CELL})(?:\t(?>{_CELL}))++(?:\n|\Z)){{2,}})",
    re.MULTILINE,
)


def convert_cells(text: str, earlier_text: str) -> str:
    """Convert runs of lines with tabs between their cells. Code, and what the note had before, stay as they are."""

    def convert(run: re.Match[str]) -> str:
        cells = run["cells"]
        if not cells or cells.strip() in earlier_text:
            return run[0]
        try:
            rows = [row for row in csv.reader(cells.splitlines(keepends=True), "excel-tab", strict=True) if any(row)]
        except csv.Error:
            rows = [line.split("\t") for line in cells.splitlines()]
        is_indented_code = not any(row[0].strip() for row in rows)
        return run[0] if is_indented_code else f"\n{_write_table(rows)}\n"

    return _FENCE_OR_CELLS.sub(convert, text.replace("\r\n", "\n")) if "\t" in text else text


def _write_table(rows: list[list[str]]) -> str:
    width = max(map(len, rows))
    lines = []
    for row in (rows[0], ["---"] * width, *rows[1:]):
        cells = [re.sub(r"[\\|*`<\[]", r"\\\g<0>", " ".join(cell.split())) for cell in row]
        cells += [""] * (width - len(cells))
        lines.append(f"| {' | '.join(cells)} |\n")
    return "".join(lines)
