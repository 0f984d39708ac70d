"""Renders the Markdown in API descriptions."""

from django import template
from django.utils.safestring import SafeString
from markdown_it import MarkdownIt

register = template.Library()
_MARKDOWN = MarkdownIt("js-default").disable("image")


@register.filter
def commonmark(text: str) -> SafeString:
    """HTML is escaped, images are not loaded, and headings stay below those of the page."""
    tokens = _MARKDOWN.parse(text)
    for token in tokens:
        token.attrs.pop("style", None)
        if token.type in ("heading_open", "heading_close"):
            token.tag = "h3"
    return SafeString(_MARKDOWN.renderer.render(tokens, _MARKDOWN.options, {}))
