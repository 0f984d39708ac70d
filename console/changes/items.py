"""An item that was added or removed, with one line for each of its values."""

from collections.abc import Iterator, Sequence
from itertools import islice
from typing import Any

from django.utils.html import format_html, format_html_join
from django.utils.safestring import SafeString

from console.changes.html import LineBudget, format_value
from registry.design.record import labels

MAX_ROW_LENGTH = 160
MAX_VALUES = 12
"""The number of values shown at first. The others can be expanded, as far as the page has room."""


def is_item(value: Any) -> bool:
    """Whether a value contains other values."""
    return isinstance(value, dict) or (isinstance(value, list) and any(isinstance(element, dict) for element in value))


def render_item(kind: str, value: Any, room: LineBudget) -> SafeString:
    """Render the item. `kind` is its CSS class."""
    values = _flatten(value, "")
    visible, folded = list(islice(values, MAX_VALUES)), list(islice(values, room.left))
    room.left -= len(folded)
    omitted_count = sum(1 for _ in values)
    if not folded and not omitted_count:
        return _render_pairs(visible, kind)
    omitted_note = (
        format_html('<p class="more">{} more are in the document.</p>', f"{omitted_count:,}") if omitted_count else ""
    )
    return format_html(
        '{}<details class="fold"><summary>{} more values</summary><div>{}{}</div></details>',
        _render_pairs(visible, kind),
        f"{len(folded) + omitted_count:,}",
        _render_pairs(folded, kind),
        omitted_note,
    )


def _render_pairs(values: Sequence[tuple[str, str]], kind: str) -> SafeString:
    rows = format_html_join("", "<div><dt>{}</dt><dd>{}</dd></div>", values)
    return format_html('<dl class="pairs small {}">{}</dl>', kind, rows)


def _flatten(value: Any, name: str) -> Iterator[tuple[str, str]]:
    if isinstance(value, dict):
        for key, child in value.items():
            yield from _flatten(
                child, f"{name}, {labels.format_field(key).lower()}" if name else labels.format_field(key)
            )
    elif is_item(value):
        for position, child in enumerate(value, start=1):
            yield from (
                [(f"{name} {position}", _format_row(child))]
                if _is_row(child)
                else _flatten(child, f"{name} {position}")
            )
    else:
        yield name, format_value(value)


def _is_row(value: Any) -> bool:
    """Whether an item is short enough for one line."""
    return (
        isinstance(value, dict)
        and all(not isinstance(child, dict | list) for child in value.values())
        and (sum(len(str(child)) for child in value.values()) < MAX_ROW_LENGTH)
    )


def _format_row(value: dict[str, Any]) -> str:
    return " · ".join(_format_cell(key, child) for key, child in value.items())


def _format_cell(key: str, value: Any) -> str:
    if not isinstance(value, bool):
        return format_value(value)
    label = labels.format_field(key).lower()
    return label if value else f"not {label}"
