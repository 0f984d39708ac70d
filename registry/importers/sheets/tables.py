"""Reads the cells of CSV files and Excel workbooks."""

import csv
import io
import itertools
import re
import unicodedata
import warnings
from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from typing import Any

lazy import openpyxl
lazy from openpyxl.worksheet.cell_range import CellRange

from registry.design.record import characters
from registry.design.record.findings import InvalidRecord
from registry.support.names import derive_slug

from ..coercion import to_prose
from ..reading import archives
from ..reading.files import decode_text, refuse
from .cell_formats import format_cell
from .model import FilePosition, SheetContents
from .spellings import score_header

MAX_ROWS = 20_000
MAX_COLUMNS = 200
MAX_CELLS = 300_000
MAX_TITLE_ROWS = 30
SEPARATORS = ",;\t|"
OLD_EXCEL = b"\xd0\xcf\x11\xe0"
TOO_LARGE_FIX = "Copy the systems and integrations to a new file."
RESAVE_FIX = "Save it as an ordinary .xlsx workbook, or as CSV."
_RANGE = re.compile(rb"""\bref\s*=\s*["']([^"']*:[^"']*)["']""")
_SPANNING = re.compile(rb"<(?:\w+:)?(?:mergeCell|hyperlink)\s[^<>]*")
_THREAD_PREFACE = re.compile(r"^\[Threaded comment\].*?Comment:", re.DOTALL)
_UNCALCULATED = re.compile(rb'<c r="(\w+)"(?: s="\d+")?><f>[^<]*</f>(?:<v ?/>|<v></v>)?</c>')


@dataclass(slots=True)
class Table:
    """The rows of a file or sheet, each with its place."""

    place: FilePosition
    rows: list[tuple[FilePosition, list[str]]]
    sheet_name: str | None = None
    """None for a CSV file."""
    bands: dict[FilePosition, dict[int, str]] = field(default_factory=dict)
    """For a row with cells that are merged sideways, the text that spans each column."""
    comments: dict[FilePosition, list[str]] = field(default_factory=dict)
    words: dict[tuple[str, str], None] = field(default_factory=dict)
    """The texts outside its rows that may limit the settings of them all, each after the name of its place."""


def is_workbook(files: Mapping[str, bytes]) -> bool:
    return "[Content_Types].xml" in files or "META-INF/manifest.xml" in files


def read_tables(content: bytes, file: str, encoding: str, contents: SheetContents) -> list[Table]:
    if content.startswith(OLD_EXCEL):
        refuse("is an .xls workbook, or is protected by a password", "Save it as .xlsx without a password, or as CSV.")
    if archives.is_zip(content):
        return list(_read_sheets(content, file, contents))
    return [Table(FilePosition(file), list(_read_csv_rows(decode_text(content, encoding), file)))]


def _clean_cell(value: Any) -> str:
    text = characters.remove_hidden(unicodedata.normalize("NFC", "" if value is None else str(value)))
    return to_prose(re.sub(r"[^\S\n]+", " ", text.replace("_x000D_", ""))) or ""


def _read_csv_rows(text: str, file: str) -> Iterator[tuple[FilePosition, list[str]]]:
    head = [head_line[:10_000] for head_line in text.split("\n", MAX_TITLE_ROWS)[:MAX_TITLE_ROWS]]
    separator = max(SEPARATORS, key=lambda sign: max(score_header(head_line.split(sign)) for head_line in head))
    if not any(score_header(head_line.split(separator)) for head_line in head):
        separator = max(SEPARATORS, key=lambda sign: sum(sign in head_line for head_line in head))
    if re.search(rf'" +[{separator}] +"| [{separator}] ', head[0]):
        text = re.sub(rf'" +(?=[{separator}\n])', '"', text)
    lines = io.StringIO(text.rstrip(f"\n\x1a{separator}"))
    reader = csv.reader(lines, delimiter=separator, skipinitialspace=True, strict=True)
    line = 1
    try:
        for cells in reader:
            if line > MAX_ROWS or any(cells[MAX_COLUMNS:]):
                refuse(f"line {line}: the limit is {MAX_ROWS:,} lines and {MAX_COLUMNS} columns", TOO_LARGE_FIX)
            yield FilePosition(file, f"line {line}"), [cell and _clean_cell(cell) for cell in cells[:MAX_COLUMNS]]
            line = reader.line_num + 1
    except csv.Error:
        fix = "Close the quote right before the separator, and double the quotes inside the cell."
        refuse(f"line {line}: a quoted cell doesn't end properly, or is too long", fix)


def _read_sheets(content: bytes, file: str, contents: SheetContents) -> Iterator[Table]:
    cells_left = 10 * MAX_CELLS
    # openpyxl finds no sheets in the format Strict Open XML.
    for sheet in _load_workbook(content).worksheets or refuse("has no sheet that can be read", RESAVE_FIX):
        place = FilePosition(file, f"sheet {_clean_cell(sheet.title)}")
        if sheet.sheet_state != "visible":
            contents.note(place, "Hidden sheets are not imported.")
            continue
        # The public methods create every empty cell up to the last one that has a format.
        cells = {address: cell for address, cell in sheet._cells.items() if cell.value is not None or cell.comment}
        merges = [(merged, cells.get((merged.min_row, merged.min_col))) for merged in sheet.merged_cells.ranges]
        for merged, cell in merges:
            cells |= dict.fromkeys(merged.left, cell) if cell else {}
        height, width = (max((address[axis] for address in cells), default=0) for axis in (0, 1))
        cells_left -= height * width
        if height > MAX_ROWS or width > MAX_COLUMNS or cells_left < 0:
            refuse(f"{place.position}: the limit is {MAX_ROWS:,} rows and {MAX_COLUMNS} columns", TOO_LARGE_FIX)
        rows = [(FilePosition(file, f"{place.position}, row {number + 1}"), [""] * width) for number in range(height)]
        table = Table(place, rows, _clean_cell(sheet.title))
        for (row, column), cell in cells.items():
            row_place, texts = rows[row - 1]
            texts[column - 1] = _read_cell(cell, row_place, contents)
            if cell.comment and (comment := _clean_cell(_THREAD_PREFACE.sub("", cell.comment.text))):
                table.comments.setdefault(row_place, []).append(comment)
        for merged, cell in merges:
            for row_place, texts in rows[merged.min_row - 1 : merged.max_row] if cell else ():
                if len(columns := range(merged.min_col - 1, min(merged.max_col, width))) > 1:
                    table.bands.setdefault(row_place, {}).update(dict.fromkeys(columns, texts[columns[0]]))
        for lines, dimensions in (("and filtered rows", sheet.row_dimensions), ("columns", sheet.column_dimensions)):
            if any(dimension.hidden for dimension in dimensions.values()):
                contents.note(place, f"Hidden {lines} are imported too.")
        yield table


def _read_cell(cell: Any, place: FilePosition, contents: SheetContents) -> str:
    text = stored_text = _clean_cell(cell.value)
    # The workbook may lack the cell's style, or hold a number that no calendar has.
    with suppress(IndexError, ArithmeticError):
        if cell.font.strike:
            contents.note(place, "Struck rows and cells are imported too.")
        text = stored_text and _clean_cell(format_cell(cell.value, cell.number_format))
    if text and text != stored_text:
        contents.other_spellings[derive_slug(text)] = derive_slug(stored_text)
    return text


def _load_workbook(content: bytes) -> Any:
    parts = archives.unpack(content)
    try:
        _check_cells(parts)
        with warnings.catch_warnings(action="ignore"):
            return openpyxl.load_workbook(io.BytesIO(archives.pack(parts.items())), data_only=True, keep_links=False)
    except InvalidRecord:
        raise
    except Exception:  # openpyxl passes on the errors of all its parsers.
        refuse("is not an Excel workbook, or is damaged", RESAVE_FIX)


def _check_cells(parts: Mapping[str, bytes]) -> None:
    """Refuse a workbook with too many cells or an uncalculated formula, before openpyxl loads it."""
    count = 0
    for part in parts.values():
        spans = itertools.chain.from_iterable(map(_RANGE.findall, _SPANNING.findall(part)))
        sizes = (CellRange(span.decode()).size for span in spans)
        count += len(re.findall(rb"[<:]c[\s/>]", part)) + sum(size["rows"] * size["columns"] for size in sizes)
        if count > MAX_CELLS:
            refuse(f"has more than {MAX_CELLS:,} cells", TOO_LARGE_FIX)
        if match := _UNCALCULATED.search(part):
            refuse(f"cell {match[1].decode()} has a formula without a result", "Open the file in Excel, and save it.")
