"""Tags for the markup that many pages share. All templates have them without `{% load %}`.

Arguments are escaped like any variable. The content of a block was escaped when its own template rendered it.
"""

from collections.abc import Mapping

from django import template
from django.utils.html import format_html
from django.utils.safestring import SafeString
from django.utils.text import capfirst

from registry.design.record.findings import Problem
from registry.document.icons import render_icon

register = template.Library()

_NOTICE_ICONS = {"good": "done", "note": "hint", "warn": "warning", "bad": "error"}


@register.simple_block_tag
def notice(
    content: SafeString, tone: str, *, icon: str | None = None, element: str = "p", **attributes: str
) -> SafeString:
    """Render a box with the icon of its tone, or none for `icon=""`. Several paragraphs need `element="div"`."""
    icon_name = _NOTICE_ICONS[tone] if icon is None else icon
    return format_html(
        '<div class="notice is-{tone}"{attributes}>\n{icon}\n<{element}>{content}</{element}>\n</div>',
        tone=tone,
        attributes=_render_attributes(attributes),
        icon=render_icon(icon_name) if icon_name else "",
        element=element,
        content=content,
    )


@register.simple_block_tag
def section(content: SafeString, heading_id: str, title: str, *, count: object = None, classes: str = "") -> SafeString:
    """Render a section that is named by its heading."""
    return format_html(
        '<section{classes} aria-labelledby="{id}">\n'
        '<h2 class="section-title" id="{id}">{title}{count}</h2>{content}</section>',
        classes=_render_attributes({"class": classes or False}),
        id=heading_id,
        title=title,
        count="" if count is None else format_html(' <span class="count">{}</span>', count),
        content=content,
    )


@register.simple_block_tag
def setting(
    content: SafeString, title: str, value: str = "", *, action: str = "Change", is_open: object = False
) -> SafeString:
    """Render a row of a card that unfolds into a form. Without content, it only states the value."""
    label = format_html('<span><strong>{}</strong> <span class="soft">{}</span></span>', title, value)
    if not content.strip():
        return format_html('<div class="setting">{}</div>', label)
    return format_html(
        '<details class="setting"{}><summary>{} <span class="button is-small">{}</span></summary>{}</details>',
        _render_attributes({"open": bool(is_open)}),
        label,
        action,
        content,
    )


@register.simple_block_tag
def table(content: SafeString, classes: str = "", *, label: str = "Table, can be scrolled sideways") -> SafeString:
    """Render a table in a frame that can be scrolled with the keyboard."""
    return format_html(
        '<div class="table-wrap" tabindex="0" role="group" aria-label="{}">\n<table class="{}">{}</table>\n</div>',
        label,
        f"table {classes}".rstrip(),
        content,
    )


@register.simple_block_tag
def field(
    content: SafeString,
    control_id: str,
    label: str,
    *,
    optional: bool = False,
    problem: Problem | None = None,
    invalid: object = False,
    classes: str = "",
) -> SafeString:
    """Render the label and the problem around a control and its help, where no Django form has the field.

    `invalid` only marks the field, for a page that words the problem itself.
    """
    error = format_html('<p class="error">{}. {}</p>', capfirst(problem.message), problem.fix) if problem else ""
    return format_html(
        '<div class="{classes}{state}">\n<label for="{id}">{label}{optional}</label>{content}{error}</div>',
        classes=f"field {classes}".rstrip(),
        state=" has-error" if problem or invalid else "",
        id=control_id,
        label=label,
        optional=SafeString(' <span class="optional">optional</span>') if optional else "",
        content=content,
        error=error,
    )


@register.simple_tag(name="input")
def render_input(name: str, **attributes: object) -> SafeString:
    """Render an `<input>` whose id is its name, unless it has another. Write `data-key` as `data_key`."""
    defaults = {"class": "control", "type": False, "id": name, "name": name}
    return format_html("<input{}>", _render_attributes(defaults | attributes))


def _render_attributes(attributes: Mapping[str, object]) -> SafeString:
    """True is written as the bare name, and False is left out."""
    rendered = []
    for keyword, value in attributes.items():
        name = keyword.replace("_", "-")
        if value is True:
            rendered.append(format_html(" {}", name))
        elif value is not False:
            rendered.append(format_html(' {}="{}"', name, value))
    return SafeString("".join(rendered))
