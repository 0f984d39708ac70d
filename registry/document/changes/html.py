"""Basic HTML elements of marked changes. All text from users is escaped here."""

from collections.abc import Iterable
from dataclasses import dataclass

from django.utils.html import format_html
from django.utils.safestring import SafeString, mark_safe


@dataclass(slots=True)
class LineBudget:
    """The number of lines that still fit on the page."""

    left: int = 3_000


def wrap_in(tag: str, text: str) -> SafeString:
    """Wrap text in an HTML element. An empty string stays empty."""
    return format_html("<{0}>{1}</{0}>", mark_safe(tag), text) if tag else format_html("{}", text)  # noqa: S308


def join_html(pieces: Iterable[SafeString]) -> SafeString:
    return mark_safe("".join(pieces))  # noqa: S308
