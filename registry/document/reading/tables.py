"""Draws a list as a table. For its authors, it ends with an empty row."""

from collections.abc import Callable

from django.utils.html import escape, format_html, format_html_join
from django.utils.safestring import SafeString

from registry.design.fields.specs import Spec
from registry.design.record.documents import end_answers
from registry.document import table_layouts
from registry.document.comparing import folding
from registry.document.icons import render_icon
from registry.document.nodes import NEW_ROW, Node
from registry.document.reading.drawing import Drawing

MAX_COLUMNS = 7
"""A row with more takes several lines, with a label above each value."""
DrawValue = Callable[[Node, str], SafeString]
_ROW_BUTTONS = (("up", "up", "Move up"), ("down", "down", "Move down"), ("delete", "cross", "Delete"))


def draw_table(drawing: Drawing, items: Node, draw_value: DrawValue, blank: str = "") -> SafeString:
    """`blank` names the first cell while the list is empty."""
    rows = list(items)
    if items.pattern == "answers" and drawing.form is None and drawing.view.before is None:
        # A program can save an answer beside its value. Only the value counts.
        standing_answers = end_answers(drawing.view.record).answers
        rows = [row for row in rows if row.stored in standing_answers]
    rows, folded_rows = folding.fold_rows(drawing.view, drawing.node, rows)
    is_edited = drawing.form is not None or drawing.view.is_editable
    if is_edited and len(rows) < items.spec.max_items and not drawing.node.block.takes_files:
        rows.append(items.build_row(identity=NEW_ROW))
    # In a form, the columns that nobody uses appear while *Add* is open.
    classes_by_column = {}
    for column in table_layouts.list_columns(items):
        # A hash tells nobody anything at a screen. On paper, it identifies the file that was signed.
        if column.name == "sha256" and not drawing.view.is_on_paper:
            continue
        is_asked_for = drawing.asks and drawing.node.block.asks_for_column(column.name, drawing.view.names)
        if is_asked_for or table_layouts.is_in_use(items, column):
            classes_by_column[column] = f"is-{column.name}"
        elif drawing.form:
            classes_by_column[column] = f"is-{column.name} is-offered"
    headings = [(classes, column.label) for column, classes in classes_by_column.items()]
    if _has_results(drawing):
        headings.append(("", "Last result"))
    if is_edited:
        headings.append(("row-buttons", SafeString('<span class="visually-hidden">Actions</span>')))
    if items.children or drawing.form:
        blank = ""
    # The positions of a file's fields are read down their column.
    is_grid = items.spec.name == "columns"
    is_too_wide = len(classes_by_column) > MAX_COLUMNS and not is_grid
    drawn_rows = [_draw_row(drawing, row, classes_by_column, draw_value, blank) for row in rows]
    return format_html(
        '<div class="table-wrap {}" tabindex="0" role="group" aria-label="{}" data-address="{}" data-list="{}">'
        '<table class="table {}"><thead><tr>{}</tr></thead><tbody>{}</tbody></table></div>{}',
        "is-stacked" if is_too_wide or drawing.node.block.is_stacked else "is-plain",
        items.label,
        items.address,
        items.id,
        "is-grid" if is_grid else "is-cards",
        format_html_join("", '<th scope="col" class="{}">{}</th>', headings),
        SafeString("\n".join(drawn_rows)),
        folded_rows,
    )


def _has_results(drawing: Drawing) -> bool:
    return not drawing.form and drawing.node.block.has_test_results and bool(drawing.view.scenario_results)


def _draw_row(
    drawing: Drawing, row: Node, columns: dict[Spec, str], draw_value: DrawValue, list_blank: str
) -> SafeString:
    items, is_new = row.parent, row.identity == NEW_ROW
    assert items is not None
    cells: list[tuple[str, str, str]] = []
    for column, classes in columns.items():
        if is_new:
            blank = "" if cells else list_blank
        else:
            blank = table_layouts.get_blank(items, row, column)
            if drawing.asks:
                blank = drawing.node.block.name_blank(row, column.name, blank, drawing.view.names)
        content = draw_value(row[column.name], blank)
        if not drawing.form and (mark := drawing.node.block.name_mark(row, column.name)) and drawing.may_use_sdk:
            content = format_html('{} <span class="badge is-derived">{}</span>', content, mark)
        if drawing.node.block.takes_files and not cells and row["sha256"].change == "changed":
            content = format_html('{} <ins id="{}">another file</ins>', content, row["sha256"].fragment)
        cells.append((classes, column.label, content))
    if _has_results(drawing):
        cells.append(("", "Last result", "" if is_new else drawing.view.render_test_result(row.stored.title)))
    if drawing.form and not is_new:
        cells.append(("row-buttons", "", draw_row_buttons(row)))
    elif drawing.form or drawing.view.is_editable:
        # The script fills it while its table has the focus.
        cells.append(("row-buttons", "", ""))
    return format_html(
        '<tr id="{}" data-row="{}" data-title="{}"{}>{}</tr>',
        row.anchor or f"row-{row.address}",
        row.id,
        row.label,
        SafeString(' class="is-new"' if is_new else ""),
        format_html_join("\n", '<td class="{}" data-label="{}">{}</td>', cells),
    )


def draw_row_buttons(row: Node) -> SafeString:
    buttons = []
    for verb, icon, label in _ROW_BUTTONS:
        classes, content = "row-button", render_icon(icon)
        if verb == "delete" and row.is_block:
            # A cross in the corner of a block would read as "close".
            classes, content = "button is-small is-quiet", escape(label)
        buttons.append((classes, verb, row.id, label, row.label, content))
    button = '<button class="{0}" name="act" value="{1}:{2}" title="{3}" aria-label="{3}: {4}">{5}</button>'
    return format_html_join("", button, buttons)
