"""LibreOffice judges what a workbook shows: its CSV reads the same, except that numbers keep their digits."""

import csv
import random
import re
import subprocess
from decimal import Decimal
from typing import Any

import pytest

from registry.importers.sheets import tables
from tests.programs import find_program
from tests.sheets import read_sheet, write_workbook

pytestmark = pytest.mark.long("formats")

NUMBERS = (0, 1, 7, 30, 2500, 1234567, -12, 0.5, 0.999, 0.99995, 1.1, 1.1 * 3, 2.75, 0.00001)
NUMBER_FORMATS = (
    *("General", "@", "0", "0.00", "000", "#", "#.##", "0.0#", "#,##0", "#,##0.00", "???0", "000\\-000", "0_)"),
    *("0%", "0.00%", "0\\ %", "0.00\\ %", "0.0%_)", "0.0%;[Red]\\-0.0%", '0.0" %"', "0\\%", '"at least "0.0%'),
    *('0" s"', "0\\ \\m\\s", '#,##0" ms"', 'General" s"', '0.000" s"', '0"/min"', '0" a; b"', '0.0,"k"', '0.0,," M"'),
    *('"IF-"000', '"IF2-"0"-A"', "\\I\\F0000", '"v"0.0', "[Blue]0", "[$-409]0", "[$€-407]\\ 0.00", "0;(0)"),
    *('0;-0;"none"', '"yes";"yes";"no"', ";;;", '[>=1000]0.0," s";0" ms"', '[=1]0" day";0" days"'),
    *('[<1]0%;[<100]0" s";0" ms"', '_-* #,##0_-;\\-* #,##0_-;_-* "-"_-;_-@_-', '0" s";@'),
)
MOMENTS = (46085, 46085.0868055556, 46387.75, 46023.5, 46085 + 30.2 / 86400)
DATE_FORMATS = (
    *("yyyy\\-mm\\-dd", "dd\\.mm\\.yyyy", "d/m/yy", "DD/MM/YYYY", "d\\-mmm\\-yy", "mmmm\\ yyyy", "ddd", "dddd"),
    *("[$-409]mmmm\\ d\\,\\ yyyy;@", "yyyy\\-mm\\-dd\\ hh:mm:ss", '"since "yyyy', "dd.mm.yyyy hh:mm"),
)
TIMES = (0, 30 / 86400, 2 / 24, 0.5, 14.5 / 24, 90 / 86400)
TIME_FORMATS = ("hh:mm", "h:mm", "hh:mm:ss", "mm:ss", "h:mm\\ AM/PM", 'hh:mm" UTC"', "mm:ss.000", "[h]:mm", '[s]" s"')
CELLS = [
    *((number, code) for number in NUMBERS for code in NUMBER_FORMATS),
    *((moment, code) for moment in MOMENTS for code in DATE_FORMATS),
    *((time, code) for time in TIMES for code in TIME_FORMATS),
    *((days, code) for days in (2, 1.25) for code in ("[h]:mm", "[hh]:mm:ss", "[mm]:ss")),
    *((text, code) for text in ("A7", "007") for code in ("General", "@", '"IF-"@', '0" s"', '0;0;0;@" ms"')),
    *((flag, "General") for flag in (True, False)),
]
NUMBER = re.compile(r"\d[\d,]*(?:\.\d*)?(?:E-\d+)?|\.\d*")


def convert_to_csv(workbooks, folder):
    paths = [folder / f"{number}.xlsx" for number in range(len(workbooks))]
    for path, workbook in zip(paths, workbooks, strict=True):
        path.write_bytes(workbook)
    as_shown = "csv:Text - txt - csv (StarCalc):44,34,76,1,,1033,false,true,true"
    profile = f"-env:UserInstallation={(folder / 'profile').as_uri()}"
    command = [find_program("soffice"), profile, "--headless", "--convert-to", as_shown, "--outdir", folder, *paths]
    subprocess.run(command, check=True, capture_output=True, timeout=120)
    return [path.with_suffix(".csv").read_text() for path in paths]


def count_zeros(digits):
    return len(digits) - len(digits.lstrip("0"))


def is_shown_with_all_digits(text, shown, value, code):
    """Whether `text` has the words of `shown`, and the stored digits of a number that rounds to the shown one."""
    if code not in NUMBER_FORMATS or isinstance(value, str | bool):
        return text == shown
    if code == "000\\-000":
        text, shown = (re.sub(r"(?<=\d)-", "", digits) for digits in (text, shown))
    text, shown = (words.replace("IF2-", "IF-").replace("- ", "-") for words in (text, shown))
    if not (number := NUMBER.search(text)):
        return text == shown
    exact = Decimal(number[0])
    has_all_digits = exact.normalize().as_tuple().digits == Decimal(f"{value:.15g}").normalize().as_tuple().digits
    if not (shown_number := NUMBER.search(shown)):
        return code.startswith("#") and not shown and has_all_digits
    rounded = Decimal("0" + shown_number[0].replace(",", ""))
    is_close = abs(exact - rounded) <= Decimal(10) ** int(rounded.as_tuple().exponent) / 2
    has_zeros = count_zeros(number[0]) >= count_zeros(shown_number[0]) or exact != rounded
    # LibreOffice drops the sign of a number that it rounds to zero.
    words, shown_words = (NUMBER.sub("N", cell).lstrip("" if rounded else "-") for cell in (text, shown))
    return has_all_digits and is_close and has_zeros and words == shown_words


def test_each_cell_is_what_libreoffice_shows(tmp_path):
    workbook = write_workbook({"Cells": [["cell", cell] for cell in CELLS]})
    [text] = convert_to_csv([workbook], tmp_path)
    [table] = tables.read_tables(workbook, "a.xlsx", "", read_sheet("System\nShop"))
    differences = []
    for (value, code), (_, cells), shown_cells in zip(CELLS, table.rows, csv.reader(text.splitlines()), strict=True):
        shown = " ".join(shown_cells[1].split())
        if not is_shown_with_all_digits(cells[1], shown, value, code):
            differences.append(f"{value!r} as {code}: {cells[1]!r}, not {shown!r}")
    assert not differences, "\n".join(differences)


COLUMNS: dict[str, list[Any]] = {
    "ID": [(7, '"IF-"000'), (7, "000"), ("A7", '"IF-"@'), (1.1, "0.00")],
    "Name": [("Orders", "@"), (42, '"Flow "0'), (42, "00000")],
    "Read timeout (ms)": [(30, '0" s"'), (250, '#,##0" ms"'), (1.1 * 3, 'General" s"'), (2500, '0.0," s"')],
    "Max retries": [(3, "0"), (3, "0.00"), (0, "General")],
    "Availability": [(0.999, "0.0\\ %"), (0.9995, "0.00%_)"), (99.5, '0.0" %"'), (1, "0\\ %")],
    "Criticality": [(1, '[=1]"High";"Low"'), (2, '[=1]"High";"Low"')],
    "Since": [(46085, "dd\\.mm\\.yyyy"), (2 / 24, "hh:mm")],
}


def generate_list(seed):
    chance = random.Random(seed)
    cells = {heading: chance.choice(COLUMNS[heading]) for heading in chance.sample(list(COLUMNS), 5)}
    cells |= {"Consumer": chance.choice(["Shop", (12, '"Store "00')]), "Provider": "Ledger", "Protocol": "REST"}
    tops: list[list[Any]] = [[], [["Interfaces"], []], [[None, "Staging only"]]]
    above = chance.choice(tops)
    return write_workbook({"List": [*above, list(cells), list(cells.values())]})


def test_a_workbook_gives_the_records_of_its_csv(tmp_path):
    workbooks = [generate_list(seed) for seed in range(24)]
    for workbook, text in zip(workbooks, convert_to_csv(workbooks, tmp_path), strict=True):
        for answers in ({}, {"words": "take"}):
            readings = []
            for content in (workbook, text):
                contents = read_sheet(content, answers=answers)
                [(slug, new)] = contents.integrations.items()
                readings.append((contents.systems, slug, new.name, new.sheet_id, new.document))
            assert readings[0] == readings[1], text
