"""Basic HTML elements of marked changes. All text from users is escaped here."""

from collections.abc import Iterable
from dataclasses import dataclass
from typing import Any

from django.utils.html import format_html
from django.utils.safestring import SafeString, mark_safe

from registry.design.record import base, labels


@dataclass(slots=True)
class LineBudget:
    """The number of lines that still fit on the page."""

    left: int = 3_000


def format_value(value: Any, unit: str = "", widget: str = "") -> str:
    """Format a value or a list of values for display, with labels for choices and words for durations."""
    if isinstance(value, bool):
        return "yes" if value else "no"
    if isinstance(value, list):
        return ", ".join(format_value(element, unit, widget) for element in value)
    if widget == "choice":
        return labels.format_choice(value)
    if widget == "duration":
        return base.format_duration(value)
    text = f"{value:,}" if isinstance(value, int) else str(value)
    return f"{text}\N{NO-BREAK SPACE}{unit}" if unit else text


def wrap_in(tag: str, text: str) -> SafeString:
    """Wrap text in an HTML element. An empty string stays empty."""
    return format_html("<{0}>{1}</{0}>", mark_safe(tag), text) if tag else format_html("{}", text)  # noqa: S308


def join_html(pieces: Iterable[SafeString], separator: str = "") -> SafeString:
    return mark_safe(separator.join(pieces))  # noqa: S308
