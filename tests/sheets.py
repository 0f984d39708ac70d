"""Reads, plans and imports sheets without a page or the API."""

import io

import openpyxl
from openpyxl.comments import Comment

from registry.document.sheet_editor import SheetEditor, load_editor
from registry.importers import sheets
from registry.importing import sheet_imports

SOURCE_CALLS = {"caller": "source"}


def read_sheet(content, name="list.csv", *, systems=(), custom_fields=(), answers=()):
    content = content.encode() if isinstance(content, str) else content
    return sheets.read(content, name, dict(systems), {}, dict(custom_fields), dict(answers), SheetEditor({}))


def plan_sheet(content, person, answers=(), *, name="a.csv"):
    content = content.encode() if isinstance(content, str) else content
    return sheet_imports.plan_import(content, name, dict(answers), editor=load_editor(), by=person)


def save_sheet(content, person, answers=()):
    plan = plan_sheet(content, person, answers)
    sheet_imports.apply_import(plan, by=person)
    return plan


def write_workbook(sheets, *, merged=(), comments=()):
    """`sheets` has the rows by name, in which a pair is a value with its format. The rest is for the last sheet."""
    workbook, file = openpyxl.Workbook(), io.BytesIO()
    workbook.remove(workbook.worksheets[0])
    for name, rows in sheets.items():
        sheet = workbook.create_sheet(name)
        for row_number, row in enumerate(rows, 1):
            for column_number, cell in enumerate(row, 1):
                value, number_format = cell if isinstance(cell, tuple) else (cell, "General")
                sheet.cell(row_number, column_number, value).number_format = number_format
    for cell_range in merged:
        sheet.merge_cells(cell_range)
    for address, text in dict(comments).items():
        sheet[address].comment = Comment(text, "Ann")
    workbook.save(file)
    return file.getvalue()
