"""The plain text of a note, as its readers see it."""

import html
import re
from functools import lru_cache

from registry.design import secret_text
from registry.exporting.note_html import render_note

_LINK_TARGET = re.compile(r'<a href="([^"]*)"')
_INLINE_TAG = re.compile(r"</?(?:a|b|code|del|em|i|ins|kbd|mark|s|span|strong|sub|sup|u)\b[^>]*>")
_TAG = re.compile(r"<[^>]*>")


@lru_cache(maxsize=256)
def extract(markdown: str) -> str:
    """Return the text in one line, followed by the addresses of its links. Cached, as most edits change no note."""
    note_html = render_note(markdown, {}, heading_level=1)
    # Emphasis may begin or end within a word.
    text = _TAG.sub(" ", _INLINE_TAG.sub("", note_html))
    text = html.unescape(" ".join([text, *_LINK_TARGET.findall(note_html)]))
    # In the source, escapes can hide that a text is a key.
    return secret_text.mask_unfinished(" ".join(text.split()))
