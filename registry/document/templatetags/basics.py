"""The tags and filters that the document and all pages have without `{% load %}`."""

from collections.abc import Iterable, Mapping
from typing import Any

from django import template
from django.utils.html import conditional_escape, format_html, format_html_join
from django.utils.safestring import SafeString, mark_safe

from registry.design.alerts.routes import format_receivers
from registry.design.phrases import join_words
from registry.design.record import labels
from registry.design.record.durations import UNIT_MS, format_amount
from registry.document import icons
from registry.document.text import highlight, visible_text

NOT_STATED = mark_safe('<span class="not-stated">Not stated<span class="yet"> yet</span></span>')

register = template.Library()
register.simple_tag(icons.render_icon, name="icon")
register.filter(highlight.keep_indents)
register.filter("receivers", format_receivers)


class _NumericColumn(SafeString):
    """The escaped heading of a column of numbers."""


@register.simple_block_tag
def fact(content: SafeString, term: str) -> SafeString:
    """Render a term and its value in a `<dl>`."""
    return format_html("<div>\n<dt>{}</dt>\n<dd>{}</dd>\n</div>", term, content)


@register.simple_tag
def columns(*headings: str) -> SafeString:
    """Render the head of a table. Mark a column of numbers as `"Calls"|numeric`."""
    cells = [
        (SafeString(' class="number"') if isinstance(heading, _NumericColumn) else "", heading) for heading in headings
    ]
    return format_html("<thead>\n<tr>\n{}</tr>\n</thead>", format_html_join("", '<th scope="col"{}>{}</th>\n', cells))


@register.filter
def numeric(heading: str) -> SafeString:
    return _NumericColumn(format_html("{}", heading))


@register.filter
def choice(value: str | None) -> str:
    """Return the label of a choice in a record."""
    return labels.format_choice(value) if value else ""


@register.filter("listed")
def format_word_list(words: Iterable[object] | None, conjunction: str = "and") -> SafeString:
    """Write a list as "A, B and C"."""
    return SafeString(join_words((conditional_escape(str(word)) for word in words or ()), conjunction))


@register.filter
def visible(text: str | None) -> SafeString:
    """Show external text with its invisible characters made visible."""
    return visible_text.make_visible(text or "")


@register.filter
def code(text: str | None, language: str = "json") -> SafeString:
    """Show source text with syntax highlighting."""
    return highlight.highlight_code(text or "", language)


@register.filter
def indent_json(text: str) -> SafeString:
    """Indent JSON without colouring it, which in a large record would add tens of thousands of elements."""
    return highlight.highlight_code(text, "json", max_length=0)


@register.filter
def or_not_stated(value: Any, unit: str = "") -> str | SafeString:
    """Show a value of the record with its unit, or the placeholder for a missing value."""
    if value is None or value == "" or value == ():
        return NOT_STATED
    if isinstance(value, bool):
        return "Yes" if value else "No"
    if isinstance(value, tuple):
        return ", ".join(str(element) for element in value)
    if isinstance(value, int) and unit in UNIT_MS:
        return format_amount(value, unit).replace(" ", "\N{NO-BREAK SPACE}")
    text = f"{value:,}" if isinstance(value, int) else str(value)
    return f"{text}\N{NO-BREAK SPACE}{unit}" if unit else text


@register.filter
def lookup(mapping: Mapping[Any, Any] | None, key: Any) -> Any:
    """Look up a key that the template has in a variable. Returns an empty string if it is missing."""
    return mapping.get(key, "") if mapping else ""
