"""Draws a list as a table. In a form, it ends with an empty row."""

from collections.abc import Callable

from django.template.loader import render_to_string
from django.utils.html import escape, format_html, format_html_join
from django.utils.safestring import SafeString

from console.document import table_layouts
from console.document.drawing import Drawing
from console.document.nodes import Node
from console.fields.specs import Spec
from console.icons import render_icon
from registry.design.record.base import MAX_LIST_LENGTH

DrawValue = Callable[[Drawing, Node, str], SafeString]
_ROW_BUTTONS = (("up", "up", "Move up"), ("down", "down", "Move down"), ("delete", "cross", "Delete"))


def draw_table(drawing: Drawing, items: Node, draw_value: DrawValue) -> SafeString:
    drawing.tables.append(items)
    rows = list(items)
    if drawing.form and len(rows) < MAX_LIST_LENGTH and items.pattern != "attachments":
        rows.append(items.build_row())
    # In a form, the columns that nobody uses appear while *Add* is open.
    classes_by_column = {}
    for column in table_layouts.list_columns(items):
        if table_layouts.is_in_use(items, column):
            classes_by_column[column] = f"is-{column.name}"
        elif drawing.form:
            classes_by_column[column] = f"is-{column.name} is-offered"
    headings = [(classes, column.label) for column, classes in classes_by_column.items()]
    if drawing.form:
        headings.append(("row-buttons", SafeString('<span class="visually-hidden">Actions</span>')))
    elif _has_results(drawing, items):
        headings.append(("", "Last result"))
    return format_html(
        '<div class="table-wrap" tabindex="0" role="group" aria-label="{}" data-address="{}">'
        '<table class="table is-cards"><thead><tr>{}</tr></thead><tbody>{}</tbody></table></div>',
        items.label,
        items.address,
        format_html_join("", '<th scope="col" class="{}">{}</th>', headings),
        SafeString("\n".join(_draw_row(drawing, items, row, classes_by_column, draw_value) for row in rows)),
    )


def _has_results(drawing: Drawing, items: Node) -> bool:
    sheet = drawing.sheet
    return items.pattern == "testing.scenarios" and sheet.scenario_results is not None


def _draw_row(drawing: Drawing, items: Node, row: Node, columns: dict[Spec, str], draw_value: DrawValue) -> SafeString:
    is_new = row not in items.children
    cells = []
    for column, classes in columns.items():
        question = "" if is_new else table_layouts.get_question(items, row, column)
        cells.append((classes, column.label, draw_value(drawing, row[column.name], question)))
    if drawing.form:
        cells.append(("row-buttons", "", SafeString() if is_new else draw_row_buttons(row)))
    elif _has_results(drawing, items):
        context = {"title": row.stored.title, "result": (drawing.sheet.scenario_results or {}).get(row.stored.title)}
        cells.append(("", "Last result", render_to_string("components/scenario_result.html", context)))
    return format_html(
        '<tr id="{}" data-row="{}">{}</tr>',
        table_layouts.get_layout(items).anchor.format(*row.numbers) or f"row-{row.address}",
        row.address,
        format_html_join("\n", '<td class="{}" data-label="{}">{}</td>', cells),
    )


def draw_row_buttons(row: Node) -> SafeString:
    buttons = []
    for verb, icon, label in _ROW_BUTTONS:
        classes, content = "row-button", render_icon(icon)
        if verb == "delete" and row.is_block:
            # A cross in the corner of a block would read as "close".
            classes, content = "button is-small is-quiet", escape(label)
        buttons.append((classes, verb, row.address, label, row.label, content))
    button = '<button class="{0}" name="act" value="{1}:{2}" title="{3}" aria-label="{3}: {4}">{5}</button>'
    return format_html_join("", button, buttons)
