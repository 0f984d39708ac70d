"""Renders the Markdown in API descriptions and comments."""

from django import template
from django.utils.html import linebreaks
from django.utils.safestring import SafeString
from markdown_it import MarkdownIt

from registry.design import secret_text
from registry.design.note_markup import keep_paths, keep_urls
from registry.models import Comment, PendingComment
from registry.support import advice

register = template.Library()
_MARKDOWN = MarkdownIt("js-default").disable("image").use(keep_urls).use(keep_paths)
_COMMENT_MARKDOWN = MarkdownIt("js-default", {"breaks": True}).disable("image").use(keep_urls).use(keep_paths)


@register.filter
def commonmark(text: str) -> SafeString:
    return _render(_MARKDOWN, text, heading_tag="h3")


@register.filter
def comment_html(comment: Comment | PendingComment) -> SafeString:
    """A comment keeps its line breaks, and adds nothing to the page's outline."""
    text = comment.current_text if isinstance(comment, Comment) else comment.text
    if not comment.is_markdown:
        return SafeString(linebreaks(text, autoescape=True))
    return _render(_COMMENT_MARKDOWN, text, heading_tag="p")


def _render(markdown: MarkdownIt, text: str, *, heading_tag: str) -> SafeString:
    """HTML is escaped, and images are not loaded."""
    tokens = markdown.parse(text)
    for token in tokens:
        token.attrs.pop("style", None)
        if token.type in ("heading_open", "heading_close"):
            token.tag = heading_tag
    return SafeString(markdown.renderer.render(tokens, markdown.options, {}))


@register.filter
def comment_advice(comment: Comment | PendingComment) -> str:
    """Return advice for the comment's writer if it contains a masked key or an IBAN, or else ""."""
    text = comment.current_text if isinstance(comment, Comment) else comment.text
    text += f" {comment.proposal}"
    if secret_text.MASK in text:
        return advice.ROTATE_KEY
    if secret_text.has_iban(text):
        return advice.IBAN
    return ""
