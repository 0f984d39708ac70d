"""Says what the columns of a pasted table can hold in each table of the record.

A role is what a pasted column means, usually a field's name, and a target has the roles that a table offers. The list
`columns` is the layout of a file, whose fields have positions if they have a fixed width.
"""

from collections.abc import Sequence
from dataclasses import replace
from functools import partial

from console.document.editing.columns import list_combined_columns, parse_header
from registry.design.fields.specs import Spec
from registry.document import table_layouts
from registry.document.inputs.cells import normalize_label
from registry.document.nodes import Node
from registry.document.pasted import UnreadableText
from registry.document.pasted.cells import Row, count_filled
from registry.document.pasted.layout_headings import LAYOUT, POSITIONS
from registry.document.pasted.tables import Target
from registry.importers.documents.template import find_table_for_list
from registry.importers.documents.upright_tables import LISTS_OF_FIELDS
from registry.importers.sheets.flags import add_opposites, recognize_flags


def describe_target(items: Node) -> Target:
    labels = add_opposites({spec.name: spec.label for spec in table_layouts.list_columns(items)})
    if items.spec.name != "columns":
        labels |= list_combined_columns(items.spec)
        return Target(labels, partial(_recognize, items.spec), arrange=partial(_turn_upright_table, items.spec))
    if items.parent and items.parent.stored.file_format in (None, "fixed_width"):
        return LAYOUT
    return replace(LAYOUT, labels=labels | {"remark": LAYOUT.labels["remark"]}, recognize=_recognize_without_positions)


def _recognize(spec: Spec, headings: Row, rows_below: Sequence[Row]) -> list[str]:
    roles = [column.role for column in parse_header(spec, headings).columns]
    return recognize_flags(headings, roles, rows_below, spec.inner.model_fields)


def _recognize_without_positions(headings: Row, rows_below: Sequence[Row]) -> list[str]:
    """In other formats than fixed width, a position only numbers the columns, and a size is a maximum."""
    roles = []
    for heading, role in zip(headings, LAYOUT.recognize(headings, rows_below), strict=True):
        is_kept = role == "length" or role == normalize_label(heading) == "start"
        roles.append(role if is_kept or role not in POSITIONS else "")
    return roles


def _are_headings(spec: Spec, cells: Row) -> bool:
    """Return whether the cells name two roles or more, and at least half of the filled ones are recognized."""
    roles = _recognize(spec, cells, ())
    return len(set(roles) - {""}) >= 2 and 2 * count_filled(roles) >= count_filled(cells)


def _turn_upright_table(spec: Spec, rows: Sequence[Row]) -> Sequence[Row]:
    """Make headings and one row of a table that has its labels in the first column. Return any other as it is."""
    labels = [cells[0] for cells in rows]
    if len(rows[0]) < 2 or find_table_for_list(spec.name) in LISTS_OF_FIELDS:
        return rows
    if _are_headings(spec, rows[0]) or not _are_headings(spec, labels):
        return rows
    if len(set(labels)) < len(labels) or len(rows[0]) > 2:
        raise UnreadableText(
            "The pasted labels are in the first column. Paste them with the values of one row at a time."
        )
    return [labels, [cells[1] for cells in rows]]
