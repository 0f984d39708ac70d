"""Reads, plans and imports sheets without a page or the API."""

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
