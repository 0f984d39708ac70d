"""Recognizes the header of a table of labels and values. Any other first row is content."""

from collections.abc import Sequence

from .synonyms import to_template_label

LABEL_COLUMNS = (
    *("", "setting", "settings", "parameter", "property", "field", "item", "name", "key", "attribute", "aspect"),
    *("option", "label", "method", "limit", "limit type", "timeout", "timeout type", "type", "policy", "topic"),
)
VALUE_COLUMNS = ("", "value", "values", "details", "detail", "description", "setting", "configuration", "duration")
REMARK_COLUMNS = (
    *("", "notes", "note", "remarks", "remark", "comments", "comment", "description", "reason", "rationale"),
    *("unit", "window", "action", "action when exceeded"),
)


def is_header(cells: Sequence[str]) -> bool:
    names = list(map(to_template_label, cells))
    return len(names) > 1 and names[0] in LABEL_COLUMNS and names[1] in VALUE_COLUMNS


def has_one_value_column(head: Sequence[str]) -> bool:
    """Whether the second column is the only one with values.

    Of columns such as Staging and Production, or Old and New, it isn't known which one applies.
    """
    names = list(map(to_template_label, head))
    if len(names) < 3 or names[2] in REMARK_COLUMNS:
        return True
    return names[1] in VALUE_COLUMNS and names[1] not in names[2:]
