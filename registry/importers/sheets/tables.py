"""Reads the cells of CSV files and Excel workbooks."""

import csv
import io
import itertools
import re
import unicodedata
import warnings
from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass
from decimal import Decimal
from typing import Any

lazy import openpyxl
lazy from openpyxl.worksheet.cell_range import CellRange

from registry.design.record import characters
from registry.design.record.findings import InvalidRecord
from registry.support.names import derive_slug

from ..coercion import to_prose
from ..reading import archives
from ..reading.files import decode_text, refuse
from .model import FilePosition, SheetContents
from .spellings import score_header

MAX_ROWS = 20_000
MAX_COLUMNS = 200
MAX_CELLS = 300_000
MAX_TITLE_ROWS = 30
SEPARATORS = ",;\t|"
OLD_EXCEL = b"\xd0\xcf\x11\xe0"
TOO_LARGE_FIX = "Copy the systems and integrations to a new file."
_RANGE = re.compile(rb"""\bref\s*=\s*["']([^"']*:[^"']*)["']""")
_SPANNING = re.compile(rb"<(?:\w+:)?(?:mergeCell|hyperlink)\s[^<>]*")
_UNCALCULATED = re.compile(rb'<c r="(\w+)"(?: s="\d+")?><f>[^<]*</f>(?:<v ?/>|<v></v>)?</c>')


@dataclass(frozen=True, slots=True)
class Table:
    """The rows of a file or sheet, each with its place."""

    place: FilePosition
    rows: list[tuple[FilePosition, list[str]]]
    is_text: bool
    """Whether it is from a CSV file."""


def is_workbook(files: Mapping[str, bytes]) -> bool:
    return "[Content_Types].xml" in files or "META-INF/manifest.xml" in files


def read_tables(content: bytes, file: str, encoding: str, contents: SheetContents) -> list[Table]:
    if content.startswith(OLD_EXCEL):
        refuse("is an .xls workbook, or is protected by a password", "Save it as .xlsx without a password, or as CSV.")
    if archives.is_zip(content):
        return list(_read_sheets(content, file, contents))
    return [Table(FilePosition(file), list(_read_csv_rows(decode_text(content, encoding), file)), is_text=True)]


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
    for sheet in _load_workbook(content).worksheets:
        place = FilePosition(file, f"sheet {_clean_cell(sheet.title)}")
        if sheet.sheet_state != "visible":
            contents.note(place, "Hidden sheets are not imported.")
            continue
        # The public methods create every empty cell up to the last one that has a format.
        cells = [cell for cell in sheet._cells.values() if cell.value is not None]
        values = {(cell.row, cell.column): _read_cell(cell, place, contents) for cell in cells}
        for merged in sheet.merged_cells.ranges:
            values |= dict.fromkeys(merged.left, values.get((merged.min_row, merged.min_col)))
        height, width = (max((coordinates[axis] for coordinates in values), default=0) for axis in (0, 1))
        cells_left -= height * width
        if height > MAX_ROWS or width > MAX_COLUMNS or cells_left < 0:
            refuse(f"{place.position}: the limit is {MAX_ROWS:,} rows and {MAX_COLUMNS} columns", TOO_LARGE_FIX)
        rows = [(FilePosition(file, f"{place.position}, row {number + 1}"), [""] * width) for number in range(height)]
        for (row, column), value in values.items():
            rows[row - 1][1][column - 1] = _clean_cell(value)
        if any(dimension.hidden for dimension in sheet.row_dimensions.values()):
            contents.note(place, "Hidden and filtered rows are imported too.")
        yield Table(place, rows, is_text=False)


def _read_cell(cell: Any, sheet: FilePosition, contents: SheetContents) -> Any:
    place = FilePosition(sheet.file, f"{sheet.position}, row {cell.row}")
    with suppress(IndexError):  # The workbook lacks the cell's style.
        if cell.font.strike:
            contents.note(place, "Struck rows and cells are imported too.")
        if type(cell.value) in (int, float) and re.fullmatch(r"[0#.,]+ ?%", cell.number_format):
            # The workbook stores 99.9 % as 0.999.
            return f"{(Decimal(f'{cell.value:.15g}') * 100).normalize():f}%"
        if type(cell.value) in (int, float) and (zeros := re.fullmatch(r"0{1,30}(?:\.(0{1,9}))?", cell.number_format)):
            bare_number = str(cell.value)
            padded_number = f"{Decimal(str(cell.value)):0{len(zeros[0])}.{len(zeros[1] or '')}f}"
            if bare_number != padded_number and float(padded_number) == cell.value:
                contents.other_spellings[derive_slug(padded_number)] = derive_slug(bare_number)
                if contents.system_names.find(bare_number) and not contents.system_names.find(padded_number):
                    return bare_number
                return padded_number
    return cell.value


def _load_workbook(content: bytes) -> Any:
    parts = archives.unpack(content)
    try:
        _check_cells(parts)
        with warnings.catch_warnings(action="ignore"):
            return openpyxl.load_workbook(io.BytesIO(archives.pack(parts.items())), data_only=True, keep_links=False)
    except InvalidRecord:
        raise
    except Exception:  # openpyxl passes on the errors of all its parsers.
        refuse("is not an Excel workbook, or is damaged", "Save it as .xlsx or CSV.")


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
