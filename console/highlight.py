"""Syntax highlighting for JSON, Protocol Buffers and GraphQL: keys, strings, numbers, keywords and comments."""

import json
import re
from html import escape

from django.utils.html import conditional_escape
from django.utils.safestring import SafeString, mark_safe

MAX_COLOURED_LENGTH = 40_000
_TOKENS = re.compile(
    r"""(?P<k>"(?:\\.|[^"\\\n])*"(?=\s*:))"""
    r"""|(?P<s>"(?:\\.|[^"\\\n])*")"""
    r"""|(?P<c>//[^\n]*|/\*.*?\*/|\#[^\n]*)"""
    r"""|(?P<w>\b(?:true|false|null|service|rpc|returns|message|enum|repeated|optional|stream|oneof|syntax|package"""
    r"""|import|type|query|mutation|subscription|input|interface|scalar|union|extend|schema|option)\b)"""
    r"""|(?P<n>(?<![\w.])-?\d+(?:\.\d+)?(?:[eE][+-]?\d+)?\b)""",
    re.DOTALL,
)


def coloured(text: str, language: str) -> SafeString:
    """Return `text` escaped, with its tokens in <span> elements. Valid JSON is formatted first."""
    if language == "json":
        text = _laid_out(text)
    if len(text) > MAX_COLOURED_LENGTH:
        return conditional_escape(text)
    pieces, end = [], 0
    for match in _TOKENS.finditer(text):
        pieces.append(escape(text[end : match.start()]))
        pieces.append(f'<span class="{match.lastgroup}">{escape(match[0])}</span>')
        end = match.end()
    pieces.append(escape(text[end:]))
    return mark_safe("".join(pieces))  # noqa: S308 - every piece was escaped


def _laid_out(text: str) -> str:
    try:
        return json.dumps(json.loads(text), indent=2, ensure_ascii=False)
    except (ValueError, RecursionError):
        return text
