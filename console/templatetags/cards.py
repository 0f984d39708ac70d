"""Tags for the parts that pages are made of. All templates have them, and their styles are in cards.css."""

import functools

from django import template
from django.utils.html import format_html
from django.utils.safestring import SafeString

register = template.Library()

_RING = '<circle cx="9" cy="9" r="7.75" stroke="currentColor" stroke-width="1.25" stroke-dasharray="2.6 2.27"/>'
MARKS = {
    "met": (
        "Met",
        '<circle cx="9" cy="9" r="8.5" fill="currentColor"/><path class="sign" d="m5.5 9.3 2.4 2.4 4.6-5"/>',
    ),
    "attention": (
        "Needs attention",
        '<path d="M9 2 16.6 15.6H1.4Z" fill="currentColor" stroke="currentColor"/>'
        '<path class="sign" d="M9 6.8v3.7M9 13.3v.01"/>',
    ),
    "broken": (
        "Broken",
        '<path d="M5.5.5h7l5 5v7l-5 5h-7l-5-5v-7Z" fill="currentColor"/>'
        '<path class="sign" d="m6.2 6.2 5.6 5.6m0-5.6-5.6 5.6"/>',
    ),
    "unknown": (
        "Not known",
        f'{_RING}<path d="M7 7.2a2 2 0 1 1 3 1.7c-.7.4-1 .8-1 1.4M9 12.8v.01" '
        'stroke="currentColor" stroke-width="1.5"/>',
    ),
    "unset": ("Not set up", _RING),
}
"""The word and the shape of each mark. No two differ only in their color."""


@register.simple_tag
@functools.lru_cache
def mark(state: str, word: str = "") -> SafeString:
    """Draw one of `MARKS`. `word` replaces what screen readers say, such as "Signed" for a signature."""
    usual_word, shape = MARKS[state]
    return format_html(
        '<span class="mark is-{state}" title="{word}"><svg viewBox="0 0 18 18" fill="none" stroke-width="1.75" '
        'stroke-linecap="round" stroke-linejoin="round" aria-hidden="true">{shape}</svg>'
        '<span class="visually-hidden">{word}: </span></span>',
        state=state,
        word=word or usual_word,
        shape=SafeString(shape),
    )


@register.simple_block_tag
def marked_row(
    content: SafeString, state: str, title: str, *, url: str = "", detail: str = "", word: str = "", link_id: str = ""
) -> SafeString:
    """Render an item of `<ul class="rows">`. With a `url`, the whole row is the link. The content stands at its end.

    A link with a `link_id` keeps the focus when the page renews the row.
    """
    heading = format_html("{}", title)
    if url:
        id_attribute = format_html(' id="{}"', link_id) if link_id else ""
        heading = format_html('<a class="row-link"{} href="{}">{}</a>', id_attribute, url, title)
    return format_html(
        '<li data-state="{state}">{mark}\n<div>{heading}{detail}</div>\n{end}</li>',
        state=state,
        mark=mark(state, word),
        heading=heading,
        detail=format_html("\n<p>{}</p>", detail) if detail else "",
        end=format_html('<div class="end meta">{}</div>', content) if content.strip() else "",
    )


@register.simple_block_tag
def marked_text(content: SafeString, state: str) -> SafeString:
    """Render an item of `<ul class="rows">` whose sentences all have to stay in sight, such as a warning."""
    return format_html('<li data-state="{}">{}\n<div>{}</div></li>', state, mark(state), content)


@register.simple_block_tag
def card(
    content: SafeString, heading_id: str, title: str, *, note: object = "", url: str = "", link: str = ""
) -> SafeString:
    """Render a card with a header. Each element of the content is one part of it, from edge to edge."""
    return format_html(
        '<section class="card" aria-labelledby="{id}">\n<header><h2 id="{id}">{title}</h2>{note}{link}</header>'
        "{content}</section>",
        id=heading_id,
        title=title,
        note=format_html(' <span class="meta">{}</span>', note) if note else "",
        link=format_html(' <a class="end" href="{}">{}</a>', url, link) if url else "",
        content=content,
    )


@register.simple_block_tag
def figure(content: SafeString, label: str, value: object = "", *, note: str = "") -> SafeString:
    """Render one cell of `<div class="figures">`: a label, a large value with its note, and the content below."""
    large_value = ""
    if value != "":
        large_value = format_html('<p><span class="large">{}</span> <span class="meta">{}</span></p>', value, note)
    return format_html('<div><p class="meta">{}</p>\n{}{}</div>', label, large_value, content)


@register.simple_block_tag
def menu(content: SafeString, label: str, *, name: str = "", classes: str = "", panel: str = "") -> SafeString:
    """Render a button that opens links and buttons, or a form with `panel="is-form"`. Nothing for an empty menu.

    `name` tells equal labels apart for screen readers.
    """
    if not content.strip():
        return SafeString()
    return format_html(
        '<details class="menu"><summary class="{classes}">{label}{name}</summary>\n'
        '<div class="{panel}">{content}</div></details>',
        classes=f"button {classes}".rstrip(),
        label=label,
        name=format_html('<span class="visually-hidden">: {}</span>', name) if name else "",
        panel=f"menu-panel {panel}".rstrip(),
        content=content,
    )


@register.simple_block_tag
def why(content: SafeString, label: str = "Why") -> SafeString:
    """Render a reason that is one click away. It can't stand inside a `<p>`."""
    return format_html(
        '<details class="menu is-why"><summary>{}</summary>\n'
        '<div class="menu-panel is-text"><div>{}</div></div></details>',
        label,
        content,
    )
