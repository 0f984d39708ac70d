"""Syntax highlighting for JSON, Protocol Buffers and GraphQL: keys, strings, numbers, keywords and comments."""

import json
import re
from html import escape

from django.utils.html import conditional_escape
from django.utils.safestring import SafeString, mark_safe

MAX_COLOURED_LENGTH = 40_000
_TOKENS = re.compile(
    r"""(?=["/#a-z\d-])(?:(?P<k>"(?:[^"\\\n]++|\\.)*+"(?=\s*:))"""
    r"""|(?P<s>"(?:[^"\\\n]++|\\.)*+")"""
    r"""|(?P<c>//[^\n]*|/\*.*?\*/|\#[^\n]*)"""
    r"""|(?P<w>\b(?:true|false|null|service|rpc|returns|message|enum|repeated|optional|stream|oneof|syntax|package"""
    r"""|import|type|query|mutation|subscription|input|interface|scalar|union|extend|schema|option)\b)"""
    r"""|(?P<n>(?<![\w.])-?\d+(?:\.\d+)?(?:[eE][+-]?\d+)?\b))""",
    re.DOTALL,
)


def coloured(text: str, language: str) -> SafeString:
    """Return `text` escaped, with its tokens in <span> elements. Valid JSON is formatted first."""
    if language == "json":
        text = _laid_out(text)
    if len(text) > MAX_COLOURED_LENGTH:
        return conditional_escape(text)
    # Without quotes, escaping adds nothing that looks like a token. The result is for an element, not an attribute.
    marked = _TOKENS.sub(lambda found: f'<span class="{found.lastgroup}">{found[0]}</span>', escape(text, quote=False))
    return mark_safe(marked)  # noqa: S308 - the text was escaped


def _laid_out(text: str) -> str:
    try:
        return json.dumps(json.loads(text), indent=2, ensure_ascii=False)
    except (ValueError, RecursionError):
        return text
